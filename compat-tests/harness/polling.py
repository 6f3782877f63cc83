"""Waits for something that a test can only observe by asking again."""

import subprocess
import time
from collections.abc import Callable
from typing import Any, TypeVar

SECONDS_MAX = 60
POLL_SECONDS = 0.02

T = TypeVar("T")


def last_result(attempt: Callable[[], T], is_done: Callable[[T], object] = bool, seconds: float = SECONDS_MAX,
                pause: float = POLL_SECONDS) -> T:
    """Repeats `attempt` until `is_done` accepts its result or `seconds` have passed.  The caller checks the result."""
    deadline = time.monotonic() + seconds
    while not is_done(result := attempt()) and time.monotonic() < deadline:
        time.sleep(pause)
    return result


def eventually(what: str | Callable[[], str], is_so: Callable[[], object], seconds: float = SECONDS_MAX,
               pause: float = POLL_SECONDS, process: subprocess.Popen[Any] | None = None) -> float:
    """Blocks until `is_so()` is true, and returns how long that took.

    Raises AssertionError after `seconds`, or as soon as `process` has ended.  If `what` is a function, it is called only then.
    """
    def has_ended() -> bool:
        return process is not None and process.poll() is not None

    began = time.monotonic()
    if not last_result(is_so, lambda result: result or has_ended(), seconds, pause):
        limit = f"before the process ended with {process.returncode}" if process and has_ended() else f"within {seconds} s"
        raise AssertionError(f"not {limit}: {what() if callable(what) else what}")
    return time.monotonic() - began
