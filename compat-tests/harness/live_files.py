"""Reads files that a running process may rename or remove.  The result is that of one whole listing, sorted by path."""

import contextlib
import pathlib
from collections.abc import Callable
from typing import TypeVar

Value = TypeVar("Value")
RETRIES_MAX = 100


def _read_all(folder: pathlib.Path, pattern: str, read: Callable[[pathlib.Path], Value]) -> list[Value]:
    def attempt() -> list[Value]:
        return [read(file) for file in sorted(folder.glob(pattern))]

    for _ in range(RETRIES_MAX):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The second is for an ended thread in /proc.
            return attempt()
    return attempt()


def file_sizes(folder: pathlib.Path, pattern: str) -> list[int]:
    return _read_all(folder, pattern, lambda file: file.stat().st_size)


def file_contents(folder: pathlib.Path, pattern: str) -> list[bytes]:
    return _read_all(folder, pattern, pathlib.Path.read_bytes)
