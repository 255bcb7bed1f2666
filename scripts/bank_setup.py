"""The program, the folder and the small disk of the scripts that run the example bank."""

import argparse
import errno
import shutil
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from kv_harness import build

NOBODY = 65534


def find_program(parser: argparse.ArgumentParser, given: Path | None) -> Path:
    if given and not given.is_file():
        parser.error(f"{given} is not a file")
    return Path(given or build("bank", ["-p", "zctor-durable"])).resolve()


@contextmanager
def scratch_folder(prefix: str) -> Iterator[Path]:
    """Makes a temporary folder. After a failure it prints the ends of its logs, and keeps it."""
    folder = Path(tempfile.mkdtemp(prefix=prefix))
    # Processes and mounts would outlive the script.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
    try:
        yield folder
    except SystemExit:
        for log in sorted([*folder.glob("*.log"), *folder.glob("*/*.log")]):
            lines = log.read_text(errors="replace").splitlines()[-15:]
            print(f"--- {log}", *(line[:400] for line in lines), sep="\n", file=sys.stderr)
        raise
    shutil.rmtree(folder)


@contextmanager
def small_disk(folder: Path) -> Iterator[str | None]:
    """Mounts a tmpfs on a new folder. Yields the reason if that is not possible."""
    folder.mkdir()
    command = ["mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", str(folder)]
    try:
        subprocess.run(command, check=True, capture_output=True, text=True)
    except (OSError, subprocess.CalledProcessError) as error:
        yield " ".join(getattr(error, "stderr", str(error)).split())
        return
    try:
        yield None
    finally:
        subprocess.run(["umount", str(folder)], check=True)


@contextmanager
def full(disk: Path) -> Iterator[None]:
    """Fills a small disk, and frees the space afterwards."""
    ballast = disk / "ballast"
    with ballast.open("wb", buffering=0) as file:
        try:
            while True:
                file.write(bytes(1 << 16))
        except OSError as error:
            if error.errno != errno.ENOSPC:
                raise
    try:
        yield
    finally:
        ballast.unlink()
