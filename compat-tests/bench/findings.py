"""The results of one benchmark: its figures beside their targets, its raw data, and its block in the manual."""

import argparse
import contextlib
import dataclasses
import datetime
import json
import pathlib
import statistics
import time
import traceback
from collections.abc import Iterator, Sequence
from typing import Any

import ratios
import steady_machine
from harness.paths import ROOT

METHODS_PAGE = ROOT / "docs" / "internals" / "benchmarks.md"
KERNEL_SHARE_SECONDS_MIN = 0.4
BEGAN = time.monotonic()

Slices = Sequence[dict[str, float]]  # The figures of one subject, for each of its turns.


def tell(text: str) -> None:
    print(f"[{time.monotonic() - BEGAN:4.0f} s] {text}", flush=True)


def number(value: float) -> str:
    """Returns two or three significant digits, without an exponent."""
    decimals = 0 if abs(value) >= 100 else 1 if abs(value) >= 10 else 2 if abs(value) >= 0.1 else 3
    return f"{value:,.{decimals}f}"


def column(slices: Slices, key: str) -> list[float]:
    return [one[key] for one in slices]


def kernel_share(slices: Slices) -> str:
    """Returns nothing if the time is too short for ticks of the clock."""
    cpu = sum(column(slices, "cpu"))
    return f"{min(sum(column(slices, 'kernel')) / cpu, 1) * 100:.0f} % in the kernel" if cpu >= KERNEL_SHARE_SECONDS_MIN else ""


@dataclasses.dataclass(frozen=True)
class Figure:
    """`limit` is the target: the highest acceptable value.  `interval` has the 95 % interval of a median."""

    what: str
    value: float
    unit: str = ""
    limit: float | None = None
    interval: tuple[float, float] | None = None
    detail: str = ""

    @property
    def verdict(self) -> str:
        """A target is met if the whole interval meets it, and missed if none of it does."""
        low, high = self.interval or (self.value, self.value)
        return "" if self.limit is None else "met" if high <= self.limit else "MISSED" if low > self.limit else "UNSURE"

    @property
    def measured(self) -> str:
        interval = f"[{number(self.interval[0])}, {number(self.interval[1])}]" if self.interval else ""
        return " ".join(filter(None, (number(self.value), interval, self.unit)))

    @property
    def target(self) -> str:
        return "" if self.limit is None else f"at most {self.limit:g} {self.unit}".rstrip()

    def __str__(self) -> str:
        return f"{self.verdict:6} {self.what}: " + "; ".join(filter(None, (self.measured, self.target, self.detail)))


def median_of(what: str, values: Sequence[float], unit: str = "", limit: float | None = None, detail: str = "") -> Figure:
    median, low, high = ratios.median_interval(values)
    return Figure(what, median, unit, limit, (low, high) if len(values) > 1 else None, detail)


def ratio_of(what: str, over: Sequence[float], under: Sequence[float], unit: str, limit: float | None = None, note: str = "") -> Figure:
    """Returns the median ratio of the pairs.  `unit` is that of the values."""
    medians = f"{number(statistics.median(over))} against {number(statistics.median(under))} {unit}"
    return median_of(what, ratios.pairwise(over, under), "", limit, ", ".join(filter(None, (medians, note))))


def replace_block(page: pathlib.Path, command: str, text: str) -> None:
    """Replaces the lines of the page that `./dev bench COMMAND` writes."""
    begin, end = f"<!-- Written by ./dev bench {command}. -->\n", f"<!-- End of ./dev bench {command}. -->\n"
    before, has_begin, rest = page.read_text(encoding="utf-8").partition(begin)
    _, has_end, after = rest.partition(end)
    if not has_begin or not has_end:
        raise ValueError(f"{page} lacks one of the lines {begin.strip()} and {end.strip()}")
    page.write_text(f"{before}{begin}\n{text}\n\n{end}{after}", encoding="utf-8")


def hardware(machine: dict[str, Any]) -> str:
    return (f"{machine['processors']} CPUs ({machine['processor']}), {machine['memory_gib']} GiB, Linux {machine['kernel']}, "
            f"{machine['file system']}")


def parser_for(description: str | None, touched_gib: float, may_publish: bool = True) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=description, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--touch", type=float, default=touched_gib, metavar="GIB", help="the memory that is touched first")
    parser.add_argument("--raw", type=pathlib.Path, metavar="FILE", help="the file for the raw data; by default a new one in build/bench")
    parser.add_argument("--keep", action="store_true", help="leave the nodes' directories and logs; removing many can take minutes")
    if may_publish:
        parser.add_argument("--publish", type=pathlib.Path, nargs="?", const=METHODS_PAGE, metavar="PAGE",
                            help="write the figures into docs/internals/benchmarks.md")
    return parser


class Findings:
    """Collects the results of `./dev bench COMMAND`.  The file with the raw data is up to date after each part."""

    def __init__(self, command: str, options: argparse.Namespace, directory: str) -> None:
        self.command, self.options = command, options
        self.machine = steady_machine.facts(directory)
        self.raw: dict[str, Any] = {}
        self.figures: list[Figure] = []
        self.failures: list[str] = []
        self.path = options.raw or ROOT / "build" / "bench" / f"{command}-{datetime.datetime.now():%Y%m%d-%H%M%S}.json"
        self.path.parent.mkdir(parents=True, exist_ok=True)

    def add(self, figure: Figure) -> None:
        self.figures.append(figure)
        tell(str(figure))

    @contextlib.contextmanager
    def part(self, title: str) -> Iterator[None]:
        """A failure ends the block and is noted.  The benchmark goes on."""
        tell(title)
        try:
            yield
        except Exception as failure:
            traceback.print_exc()
            self.failures.append(f"{title}: {failure}")
        finally:
            self.path.write_text(json.dumps(self.stored(), indent=1, default=str), encoding="utf-8")

    def stored(self) -> dict[str, Any]:
        return {"machine": self.machine, "options": vars(self.options), "failures": self.failures,
                "figures": [{**dataclasses.asdict(figure), "verdict": figure.verdict} for figure in self.figures], "raw": self.raw}

    def table(self, as_range: bool = False) -> str:
        rows = [f"| {one.what} | {one.measured} | {one.detail} |" for one in self.figures]
        if as_range:
            ends = {"lowest": min(self.figures, key=lambda one: one.value), "highest": max(self.figures, key=lambda one: one.value)}
            rows = [f"| {end} of {len(self.figures)}: {one.what} | {one.measured} | {one.detail} |" for end, one in ends.items()]
        return "\n".join(("| | measured | |", "|---|---|---|", *rows, "", f"Measured on {hardware(self.machine)}."))

    def finish(self, as_range: bool = False) -> int:
        """Prints all figures again.  Returns the exit status, which is 1 if a part failed.  A missed target is no failure.

        With `as_range`, the page gets only the lowest and the highest figure.
        """
        print("\n== results", *self.figures, *(f"FAILED {failure}" for failure in self.failures), f"raw data: {self.path}",
              sep="\n", flush=True)
        if getattr(self.options, "publish", None) and self.figures:
            replace_block(self.options.publish, self.command, self.table(as_range))
        return int(bool(self.failures))


@contextlib.contextmanager
def benchmark(command: str, options: argparse.Namespace) -> Iterator[tuple[Findings, pathlib.Path]]:
    """Prepares the machine, and yields the findings and a temporary directory."""
    with steady_machine.prepared(max(int(options.touch * 2**30), steady_machine.STRIDE_BYTES), options.keep) as directory:
        steady_machine.write_back(pathlib.Path(directory))
        yield Findings(command, options, directory), pathlib.Path(directory)
