#!/usr/bin/env python3
"""Runs seeds, and lists the lines of server/ and storage/ that none of them reaches.

A line counts if the optimized program has an instruction for it.  It is reached if one of these has run.
"""

import argparse
import collections
import itertools
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Iterator

Line = tuple[str, int]
PRODUCT_FILE = re.compile(r"(?:^|/)((?:server|storage)/[\w/]+\.(?:cc|h)):")
FIRST_ADDRESS = 1 << 16  # The linker puts the lines of discarded functions at address 0.
UNREACHED, REACHED = b"?!"
SUBJECTS = {
    "replication": ("storage/replication/", "server/replica/partitions/", "server/replica/fetching/"),
    "KRaft": ("storage/raft/", "server/kraft/"),
    "coordinators": ("server/coordinator/",),
    "lifecycle of the broker": ("server/broker/cluster/",),
    "all": ("",),
}


def statements(program: str) -> Iterator[tuple[Line, int]]:
    with subprocess.Popen(["readelf", "--wide", "--debug-dump=decodedline", program], stdout=subprocess.PIPE, text=True) as table:
        assert table.stdout is not None
        path = None
        for row in table.stdout:
            if row.endswith((":\n", ":[++]\n")):
                path = found[1] if (found := PRODUCT_FILE.search(row)) else None
            elif path and len(columns := row.split()) >= 3 and columns[1].isdigit() and path.endswith("/" + columns[0]):
                yield (path, int(columns[1])), int(columns[2], 16)


def unreached_ranges(lines: list[tuple[Line, bool]]) -> Iterator[str]:
    for is_reached, run in itertools.groupby(lines, key=lambda line: line[1]):
        numbers = [number for (_, number), _ in run]
        if not is_reached:
            yield str(numbers[0]) if len(numbers) == 1 else f"{numbers[0]}-{numbers[-1]}"


def report(reached: dict[Line, bool]) -> None:
    for path, lines in itertools.groupby(sorted(reached.items()), key=lambda line: line[0][0]):
        of_file = list(lines)
        if missed := sum(not is_reached for _, is_reached in of_file):
            print(f"{path}: {missed} of {len(of_file)} not reached: {' '.join(unreached_ranges(of_file))}")
    for subject, folders in SUBJECTS.items():
        counted = [is_reached for (path, _), is_reached in reached.items() if path.startswith(folders)]
        print(f"{subject}: {sum(counted)} of {len(counted)} lines reached, {sum(counted) / len(counted):.1%}")


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for name in ("program", "first", "count"):
        parser.add_argument(name)
    options = parser.parse_args()
    addresses: dict[Line, list[int]] = collections.defaultdict(list)
    for line, address in statements(options.program):
        if address >= FIRST_ADDRESS:
            addresses[line].append(address)
    marks = bytearray(max(map(max, addresses.values())) + 1)
    for address in itertools.chain.from_iterable(addresses.values()):
        marks[address] = UNREACHED
    with tempfile.NamedTemporaryFile(buffering=0) as file:
        file.write(marks)
        status = subprocess.call([options.program, "list", options.first, options.count],
                                 env=os.environ | {"MUIR_BREAKPOINTS": file.name})
        file.seek(0)
        result = file.read()
    report({line: any(result[address] == REACHED for address in own) for line, own in addresses.items()})
    return status


if __name__ == "__main__":
    sys.exit(main())
