"""Compares the replicas of a topic's partitions, byte by byte."""

import pathlib


def log_of(directory: pathlib.Path) -> bytes:
    return b"".join(segment.read_bytes() for segment in sorted(directory.glob("*.log")))


def differences(data_directories: list[pathlib.Path], topic: str, partitions: int) -> list[str]:
    """The partitions whose logs differ.  All replicas have stopped, and had everything."""
    found = []
    for partition in range(partitions):
        logs = [log_of(data / f"{topic}-{partition}") for data in data_directories]
        if any(log != logs[0] for log in logs):
            found.append(f"{topic}-{partition}: {[len(log) for log in logs]} bytes")
    return found
