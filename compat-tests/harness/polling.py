"""Waits for something that a test can only observe by asking again."""

import time
from collections.abc import Callable

SECONDS_MAX = 60


def wait_until(condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"the condition was not true within {SECONDS_MAX} s")
        time.sleep(0.02)
