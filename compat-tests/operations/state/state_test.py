#!/usr/bin/env python3
# test compat/state/restore tier=deep seconds=600: {} undelete rotation restore restore
# test compat/state/standby tier=deep seconds=600: {} undelete-beside-standby drill restore
"""state_test.py CARRIER... | pairs | years COUNT: each kind of state under these carriers, one after the other.

`pairs` runs each ordered pair on a new host, and `years` so many random orders of all carriers.
"""

import itertools
import random
import sys

from operations.state.carriers import CARRIERS, carry


def orders_of(words: list[str]) -> list[list[str]]:
    if words == ["pairs"]:
        return [list(pair) for pair in itertools.product(CARRIERS, repeat=2)]
    if words[0] == "years":
        return [random.Random(seed).sample(list(CARRIERS), len(CARRIERS)) for seed in range(int(words[1]))]
    return [words]


if __name__ == "__main__":
    for order in orders_of(sys.argv[1:]):
        print(" ".join(order), flush=True)
        carry(order)
