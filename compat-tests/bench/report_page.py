"""Makes the blocks of the README and of the manual from the raw data of `./dev bench report`."""

import pathlib
import textwrap
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

import report_rules as rules
from findings import Figure, hardware, number, replace_block
from report_rules import KAFKA_DEFAULT, KAFKAS, MUIR, RELEASE

PAGE, README = "docs/reference/performance.md", "README.md"
CPU_RATIO_MAX = 0.2
LINE_CHARACTERS_MAX = 125
ROWS = (("CPU time of a record", "cpu_us", "µs"), ("p50 end to end", "p50_ms", "ms"), ("p99 end to end", "p99_ms", "ms"),
        ("p99.9 end to end", "p999_ms", "ms"))  # The title, the field of a Result, and its unit.


def table(titles: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    first, *others = ("| " + " | ".join(row) + " |" for row in (titles, *rows))
    return "\n".join((first, "|---|" + "--:|" * (len(titles) - 1), *others))


def paragraph(*sentences: str) -> str:
    return textwrap.fill(" ".join(filter(None, sentences)), LINE_CHARACTERS_MAX, break_on_hyphens=False)


def summary(steps: Sequence[rules.Step]) -> str:
    result = rules.result_of(steps)
    return f"{number(result.cpu_us)} µs, p99 {number(result.p99_ms)} ms, {int(result.idle_percent)} % idle"


class Report:
    """The results of a complete run.  `subjects` are the columns, and Apache Kafka is the last."""

    def __init__(self, stored: dict[str, Any]) -> None:
        self.machine, self.conditions = stored["machine"], stored["raw"]["conditions"]
        self.starts: list[rules.Start] = stored["raw"]["starts"]
        self.rates: list[int] = self.conditions["rates"]
        self.kafka = rules.better_kafka(self.starts)
        self.subjects = [*self.conditions["builds"], self.kafka]
        self.titles = [*self.subjects[:-1], f"Apache Kafka {self.conditions['kafka']}"]
        self.busy_rates = rules.busy_rates(self.starts, self.subjects)
        self.results = {rate: [rules.result_of(rules.steps_of(self.starts, subject, rate)) for subject in self.subjects]
                        for rate in self.rates}

    def values(self, rate: int, field: str) -> list[float]:
        return [getattr(result, field) for result in self.results[rate]]

    def figures(self) -> Iterator[Figure]:
        for rate in self.rates:
            for title, field, unit in ROWS:
                *builds, theirs = self.values(rate, field)
                for build, ours in zip(self.subjects, builds, strict=False):
                    yield Figure(f"{build} at {rate:,} records a second: {title}, against Kafka", ours / theirs,
                                 limit=CPU_RATIO_MAX if field == "cpu_us" else None,
                                 detail=f"{number(ours)} against {number(theirs)} {unit}")

    def table_of(self, rate: int) -> str:
        def row(title: str, field: str, unit: str) -> list[str]:
            values = self.values(rate, field)
            return [title, *(f"{number(value)} {unit}" for value in values), number(values[0] / values[-1])]

        return table([f"real load, {rate:,} records a second", *self.titles, f"{MUIR} ÷ Kafka"], (row(*one) for one in ROWS))

    def table_of_starts(self) -> str:
        def row(start: rules.Start) -> list[str]:
            minutes = f"{sum(step['elapsed'] for step in start['warm_up']) / 60:.0f} min"
            is_kafka = start["subject"] in KAFKAS
            verdict = "" if not is_kafka else ", test met" if rules.is_warm(start["warm_up"]) else ", test not met"
            return [start["subject"] + ("" if start["subject"] in self.subjects else " (not counted)"), minutes + verdict,
                    f"{rules.compiler_share(start['measured']) * 100:.1f} % of a CPU" if is_kafka else "",
                    *(summary(rules.steps_of([start], start["subject"], rate)) for rate in self.rates)]

        return table(["start", "warm-up", "JIT afterwards", *(f"{rate:,} records a second" for rate in self.rates)], map(row, self.starts))

    def notes(self, rates: Sequence[int]) -> list[str]:
        """Returns the sentences that a reader of the tables for these rates needs."""
        warm = [rules.is_warm(start["warm_up"]) for start in self.starts if start["subject"] == self.kafka]
        return [f"Three nodes share {self.machine['processors']} CPUs with the clients. {MUIR} is the build of `./dev run`.",
                "Its release is trained on this load." if RELEASE in self.subjects else "",
                f"Kafka runs on Java {self.conditions['java']} with {'its default' if self.kafka == KAFKA_DEFAULT else 'fewer'} threads.",
                "It met the test for a warm JVM in every start." if all(warm) else
                f"It did not meet the test for a warm JVM in {warm.count(False)} of {len(warm)} starts, which can favour Muir.",
                *(f"At {rate:,} records a second less than half of the machine was idle, so the latencies include waiting for a CPU."
                  for rate in rates if rate in self.busy_rates)]

    def headline_rate(self) -> int:
        return max(set(self.rates) - self.busy_rates, default=min(self.rates))

    def write(self, tree: pathlib.Path) -> None:
        """Rewrites the two pages below `tree`."""
        rate, seconds = self.headline_rate(), self.conditions["seconds"] / len(self.rates)
        replace_block(tree / README, "report", "\n\n".join((self.table_of(rate), paragraph(*self.notes([rate])))))
        starts = paragraph(f"Each start measured {seconds:g} s at each rate. A cell has the CPU time of a record, the p99 end to end, and "
                           f"the idle share of the machine. Measured on {hardware(self.machine)}.")
        replace_block(tree / PAGE, "report",
                      "\n\n".join((*map(self.table_of, self.rates), paragraph(*self.notes(self.rates)), self.table_of_starts(), starts)))
