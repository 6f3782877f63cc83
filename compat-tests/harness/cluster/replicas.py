"""Compares the replicas of a topic's partitions, byte by byte."""

import pathlib

from harness.live_files import file_contents


def log_of(directory: pathlib.Path) -> bytes:
    return b"".join(file_contents(directory, "*.log"))


def differences(data_directories: list[pathlib.Path], topic: str, partitions: int) -> list[str]:
    """The partitions whose logs differ.  All replicas have stopped, and had everything."""
    found = []
    for partition in range(partitions):
        logs = [log_of(data / f"{topic}-{partition}") for data in data_directories]
        if any(log != logs[0] for log in logs):
            found.append(f"{topic}-{partition}: {[len(log) for log in logs]} bytes")
    return found
