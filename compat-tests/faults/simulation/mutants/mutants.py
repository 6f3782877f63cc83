#!/usr/bin/env python3
# test compat/mutant-sources tier=deep seconds=60: {} write mutant-sources
"""Puts the deliberate bugs of catalog.py into copies of the sources, and searches for seeds that notice them.

mutants.py run PROGRAM NAME                fails unless a seed notices the bug; begins at the seed in first-seeds.txt
mutants.py search PROGRAM COUNT [NAME...]  tries up to COUNT seeds from 0 on for each bug, and updates first-seeds.txt
mutants.py list simulation|transactions    prints the names of the bugs as a CMake list
mutants.py list sources                    the same for the sources that have bugs
mutants.py write FOLDER                    writes the copies that have changed

PROGRAM is mutant_simulation.  `MUIR_MUTANT=NAME PROGRAM shrink SEED` shows how a seed notices a bug.
"""

import os
import pathlib
import re
import signal
import subprocess
import sys
from collections.abc import Iterator
from typing import NamedTuple

from catalog import SIMULATION_MUTANTS, TRANSACTION_MUTANTS

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[3]
FIRST_SEEDS = HERE / "first-seeds.txt"
ORDERS_PER_TEST = 20
SEEDS_PER_TEST = 3000
SEEDS_OF_ONE_KIND = 10_000_000_000  # Each such range has other faults.
MUTANTS = SIMULATION_MUTANTS | TRANSACTION_MUTANTS
SOURCES = sorted({source for mutant in MUTANTS.values() for source in mutant})
LISTS = {"simulation": list(SIMULATION_MUTANTS), "transactions": list(TRANSACTION_MUTANTS), "sources": SOURCES}
INSERTION = re.compile(r"\{\+(.*?)\+\}")
FAILURE = re.compile(r"seed (\d+) failed: ([^:]*): (.*)")


class Failure(NamedTuple):
    seed: int
    rule: str
    details: str


def insertions(name: str, source: str, text: str) -> Iterator[tuple[int, str]]:
    """Yields the position in `text` and the code of each insertion of one mutant."""
    for excerpt in MUTANTS[name].get(source, []):
        parts = INSERTION.split(excerpt)
        original = "".join(parts[::2])
        if text.count(original) != 1:
            sys.exit(f"{source} does not contain this once, so the mutant {name} needs a change: {original}")
        position = text.index(original)
        for kept, inserted in zip(parts[:-1:2], parts[1::2], strict=True):
            position += len(kept)
            yield position, inserted.replace("MUTANT", f'is_mutant("{name}")')


def mutated(source: str) -> str:
    """The copy keeps the line numbers and the name of its source, which also selects the logger."""
    text = (ROOT / source).read_text(encoding="utf-8")
    for position, code in sorted((insertion for name in MUTANTS for insertion in insertions(name, source, text)), reverse=True):
        text = text[:position] + code + text[position:]
    return f'#include "{HERE.relative_to(ROOT)}/is_mutant.h"\n#line 1 "{ROOT / source}"\n{text}'


def write_copies(folder: pathlib.Path) -> None:
    for source in SOURCES:
        copy, text = folder / source, mutated(source)
        if not copy.exists() or copy.read_text(encoding="utf-8") != text:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(text, encoding="utf-8")


def passes_without_bug(program: str, seed: int | str) -> bool:
    environment = {key: value for key, value in os.environ.items() if key != "MUIR_MUTANT"}
    return subprocess.run([program, "run", str(seed)], env=environment, stdout=subprocess.DEVNULL, check=False).returncode == 0


def find_failure(program: str, name: str, first: int, count: int) -> Failure | None:
    """Returns the first reported seed that fails with the bug and passes without it."""
    with subprocess.Popen([program, "list", str(first), str(count)], env={**os.environ, "MUIR_MUTANT": name},
                          stdout=subprocess.PIPE, text=True, errors="replace", start_new_session=True) as simulation:
        assert simulation.stdout is not None
        try:
            for match in filter(None, map(FAILURE.match, simulation.stdout)):
                failure = Failure(int(match[1]), match[2], match[3])
                if passes_without_bug(program, failure.seed):
                    return failure
                print(f"seed {failure.seed} also fails without a mutant", file=sys.stderr)
            if simulation.wait() not in (0, 1):
                sys.exit(f"{program} ended with status {simulation.returncode}")
        finally:
            if simulation.returncode is None:
                os.killpg(simulation.pid, signal.SIGKILL)
    return None


def read_first_seeds() -> dict[str, int]:
    rows = [line.split() for line in FIRST_SEEDS.read_text(encoding="utf-8").splitlines() if line and not line.startswith("#")]
    return {name: int(seed) for name, seed in rows}


def store_first_seed(name: str, seed: int) -> None:
    seeds = read_first_seeds() | {name: seed}
    rows = "".join(f"{known} {seeds[known]}\n" for known in SIMULATION_MUTANTS if known in seeds)
    FIRST_SEEDS.write_text(f"# The seed at which each test begins.  Written by `mutants.py search`.\n{rows}", encoding="utf-8")


def is_noticed_by_seed(program: str, name: str, seed: int) -> bool:
    """A change of the product shifts the timing.  Another order of the same seed is then quicker than a new search."""
    for order in range(ORDERS_PER_TEST):
        result = subprocess.run([program, "run", f"{seed}/{order}"], env={**os.environ, "MUIR_MUTANT": name},
                                stdout=subprocess.PIPE, text=True, errors="replace", check=False)
        if " failed: " in result.stdout and passes_without_bug(program, f"{seed}/{order}"):
            print(f"{name}: {result.stdout}", end="")
            return True
    return False


def run(program: str, name: str) -> bool:
    first = read_first_seeds().get(name, 0)
    if is_noticed_by_seed(program, name, first):
        return True
    failure = find_failure(program, name, first, SEEDS_PER_TEST)
    if failure:
        print(f"{name} took {failure.seed - first + 1} seeds from {first} on: {failure.rule}: {failure.details}")
    else:
        print(f"{name} was not noticed in {SEEDS_PER_TEST} seeds from {first} on")
    return failure is not None


def search(program: str, count: int, names: list[str]) -> bool:
    print("| Mutant | Seeds | Rule |\n|---|---|---|", flush=True)
    are_all_noticed = True
    for name in names:
        first = read_first_seeds().get(name, 0) // SEEDS_OF_ONE_KIND * SEEDS_OF_ONE_KIND
        if failure := find_failure(program, name, first, count):
            store_first_seed(name, failure.seed)
            print(f"| `{name}` | {failure.seed - first + 1} | {failure.rule} |", flush=True)
        else:
            are_all_noticed = False
            print(f"| `{name}` | over {count} | not noticed |", flush=True)
    return are_all_noticed


def checked(name: str) -> str:
    if name not in SIMULATION_MUTANTS:
        sys.exit(f"{name} is not a mutant of the simulation: see catalog.py")
    return name


def main() -> int:
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # The exception ends the simulation too.
    match sys.argv[1:]:
        case ["run", program, name]:
            return 0 if run(program, checked(name)) else 1
        case ["search", program, count, *names] if count.isdecimal():
            return 0 if search(program, int(count), [checked(name) for name in names or SIMULATION_MUTANTS]) else 1
        case ["list", which] if which in LISTS:
            print(";".join(LISTS[which]), end="")
        case ["write", folder]:
            write_copies(pathlib.Path(folder))
        case _:
            print(__doc__)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
