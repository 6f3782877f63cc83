"""Shifts the time of day of the processes that get an environment."""

import os
import pathlib
import struct

from harness.paths import HARNESS
from harness.test_cache import step

DAY_SECONDS = 86400


class ShiftedClock:
    def __init__(self, folder: pathlib.Path) -> None:
        self.file = folder / "shift"
        self.file.write_bytes(bytes(8))
        step("c++", "-O2", "-shared", "-fPIC", HARNESS / "shifted_clock.cc", "-o", folder / "clock.so")
        self.environment = {**os.environ, "LD_PRELOAD": str(folder / "clock.so"), "CLOCK_SHIFT_FILE": str(self.file)}

    def shift(self, seconds: int) -> None:
        """Applies at once, also to processes that run."""
        with self.file.open("r+b") as file:
            file.write(struct.pack("q", seconds))
