"""Keeps the files of a failed run of a cluster."""

import pathlib
import shutil
import subprocess
import tempfile


def copy_sparse(source: str, target: str) -> None:
    """Each index of an active segment is a hole of 10 MiB."""
    subprocess.run(["cp", "--sparse=always", "--preserve=timestamps", source, target], check=True)


def keep_evidence(folder: pathlib.Path) -> None:
    """Copies the history, the logs of the nodes and their data, without the images of the disks."""
    kept = tempfile.mkdtemp(prefix="faults-evidence-")
    shutil.copytree(folder, kept, ignore=shutil.ignore_patterns("image-*"), copy_function=copy_sparse, dirs_exist_ok=True)
    print(f"history, logs and data are in {kept}", flush=True)
