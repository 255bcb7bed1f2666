"""Builds an example as an earlier release had it, from the Git history and into this tree's target directory."""

import json
import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from kv_harness import ROOT, build


def require_commit(commit: str) -> None:
    command = ["git", "cat-file", "-e", f"{commit}^{{commit}}"]
    if not shutil.which("git") or subprocess.run(command, cwd=ROOT, capture_output=True).returncode:
        sys.exit(
            f"nothing was tested: the commit {commit} is not in the Git history of {ROOT}. "
            "Use a clone with the whole history: `git fetch --unshallow` completes a shallow one."
        )


def unpack(commit: str, package: str, example: str, folder: Path) -> None:
    unfinished = folder.with_suffix(".new")
    shutil.rmtree(unfinished, ignore_errors=True)
    unfinished.mkdir(parents=True)
    archive = subprocess.check_output(["git", "archive", commit], cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", unfinished], input=archive, check=True)
    # With equal versions, cargo would take the crates of another release for these.
    manifest = unfinished / "Cargo.toml"
    version = re.compile(r'^version = "[\d.]+', re.MULTILINE)
    manifest.write_text(version.sub(rf"\g<0>+{commit}", manifest.read_text(), 1))
    # With equal names, one program would replace the other.
    for source in list((unfinished / package / "examples").glob(f"{example}*")):
        if source.stem == example:
            source.rename(source.with_stem(f"{example}-released"))
    shutil.rmtree(folder, ignore_errors=True)
    unfinished.rename(folder)


def build_released(commit: str, package: str, example: str) -> str:
    """Returns the path of the program."""
    require_commit(commit)
    command = ["cargo", "metadata", "--no-deps", "--format-version=1"]
    target = json.loads(subprocess.check_output(command, cwd=ROOT))["target_directory"]
    os.environ["CARGO_TARGET_DIR"] = target
    folder = Path(target) / f"release-{commit}-{example}"
    # A cache may keep the folder without its files.
    if not (folder / "Cargo.toml").exists():
        unpack(commit, package, example, folder)
    return build(f"{example}-released", ["-p", package], folder)
