"""Random choices from which a generator makes a schema and its variants."""

import os
import random
import zlib
from collections.abc import Sequence
from typing import TypeVar

T = TypeVar("T")
FIRST_SEED = int(os.environ.get("SEED", 0))


class Choices:
    """Each choice depends only on its name, so a variant differs in a few places.  Variant 0 is the original."""

    def __init__(self, seed: int, variant: int = 0, change_percent: int = 10) -> None:
        self.seed, self.variant, self.change_percent = seed, variant, change_percent

    def __call__(self, name: str, options: Sequence[T]) -> T:
        is_changed = zlib.crc32(f"{self.seed} {self.variant} {name}".encode()) % 101 < self.change_percent
        return random.Random(f"{self.seed} {self.variant * is_changed} {name}").choice(options)
