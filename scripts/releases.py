"""Builds an example as the last release had it, from the Git history and into this tree's target directory."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from kv_harness import ROOT, build

RELEASE = (ROOT / ".ci/last-release").read_text().strip()


def require_release() -> None:
    command = ["git", "cat-file", "-e", f"{RELEASE}^{{commit}}"]
    if not shutil.which("git") or subprocess.run(command, cwd=ROOT, capture_output=True, check=False).returncode:
        sys.exit(
            f"nothing was tested: the commit {RELEASE} is not in the Git history of {ROOT}. "
            "Use a clone with the whole history: `git fetch --unshallow` completes a shallow one."
        )


def unpack(package: str, example: str, folder: Path) -> None:
    unfinished = folder.with_suffix(".new")
    shutil.rmtree(unfinished, ignore_errors=True)
    unfinished.mkdir(parents=True)
    archive = subprocess.check_output(["git", "archive", RELEASE], cwd=ROOT)
    subprocess.run(["tar", "-x", "-C", unfinished], input=archive, check=True)
    # With equal names, one program would replace the other.
    for source in list((unfinished / package / "examples").glob(f"{example}*")):
        if source.stem == example:
            source.rename(source.with_stem(f"{example}-released"))
    shutil.rmtree(folder, ignore_errors=True)
    unfinished.rename(folder)


def build_released(package: str, example: str, from_today: str | None = None) -> str:
    """Returns the path of the program. `from_today` names a file of the example that replaces the release's."""
    require_release()
    command = ["cargo", "metadata", "--no-deps", "--format-version=1"]
    target = json.loads(subprocess.check_output(command, cwd=ROOT))["target_directory"]
    os.environ["CARGO_TARGET_DIR"] = target
    folder = Path(target) / f"release-{RELEASE}-{example}"
    # A cache may keep the folder without its files.
    if not (folder / "Cargo.toml").exists():
        unpack(package, example, folder)
    if from_today:
        examples = Path(package) / "examples"
        shutil.copy2(ROOT / examples / example / from_today, folder / examples / f"{example}-released")
    return build(f"{example}-released", ["-p", package], folder)
