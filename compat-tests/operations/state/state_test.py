#!/usr/bin/env python3
# test compat/state/restore tier=deep seconds=600: {} undelete rotation restore restore
# test compat/state/standby tier=deep seconds=600: {} undelete-beside-standby drill restore
# test compat/state/power-cut tier=deep seconds=900: {} power-cut
# test compat/state/year tier=deep seconds=600 cpus=1: {} year way-back offboarding restore
"""state_test.py [year] CARRIER... | pairs | years COUNT [FIRST_SEED]: each kind of state under these carriers, one after the other.

`pairs` runs each ordered pair on a new host, and `years` so many random orders of all carriers.  A year has two tenants
with stock clients.  A power cut needs root and loop devices.
"""

import itertools
import random
import sys

from harness.disk import loop_disk
from harness.private_machine import SKIPPED
from operations.state.carriers import CARRIERS, carry


def orders_of(words: list[str]) -> list[list[str]]:
    if words == ["pairs"]:
        return [list(pair) for pair in itertools.product(CARRIERS, repeat=2)]
    if words[0] == "years":
        first = int(words[2]) if words[2:] else 0
        return [["year", *random.Random(first + one).sample(list(CARRIERS), len(CARRIERS))] for one in range(int(words[1]))]
    return [words]


if __name__ == "__main__":
    for order in orders_of(sys.argv[1:]):
        print(" ".join(order), flush=True)
        if "power-cut" in order and not loop_disk.is_possible():
            sys.exit(SKIPPED)
        carry([name for name in order if name != "year"], is_year=order[0] == "year")
