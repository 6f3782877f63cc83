"""Prints how long the steps of a test took."""

import contextlib
import time
from collections.abc import Iterator


@contextlib.contextmanager
def timed(what: str) -> Iterator[None]:
    began = time.monotonic()
    yield
    print(f"{time.monotonic() - began:7.1f} s  {what}", flush=True)
