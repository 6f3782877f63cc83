"""Waits for something that a test can only observe by asking again."""

import time
from collections.abc import Callable

SECONDS_MAX = 60
POLL_SECONDS = 0.02


def eventually(what: str, is_so: Callable[[], object], seconds: float = SECONDS_MAX) -> float:
    """Blocks until `is_so()` is true, and returns how long that took.  Raises AssertionError after `seconds`."""
    began = time.monotonic()
    while not is_so():
        assert time.monotonic() - began < seconds, f"not within {seconds} s: {what}"
        time.sleep(POLL_SECONDS)
    return time.monotonic() - began
