"""The rules of `./dev bench report`: when Apache Kafka is warm, which cluster starts next, and which measurements count."""

import dataclasses
from collections.abc import Sequence
from typing import TypedDict

import ratios

MUIR, RELEASE = "Muir", "Muir, release"
KAFKA_DEFAULT, KAFKA_FEWER = "Apache Kafka, default threads", "Apache Kafka, fewer threads"
KAFKAS = (KAFKA_DEFAULT, KAFKA_FEWER)
COMPILER_SHARE_MAX, STEADY_STEPS, STEADY_SPREAD_MAX = 0.01, 3, 0.03
IDLE_SHARE_MIN = 0.5


class Step(TypedDict):
    """An uninterrupted load at one rate.  Times are in seconds, and `cpu` leaves out `compiler`."""

    rate: int
    records: int
    elapsed: float
    cpu: float
    compiler: float
    idle_share: float  # Of all CPUs of the machine.
    latencies_us: list[int]  # End to end, of each record.  A step of the warm-up keeps none.


class Start(TypedDict):
    """The life of one cluster."""

    subject: str
    warm_up: list[Step]
    measured: list[Step]


@dataclasses.dataclass(frozen=True)
class Result:
    """The figures of some steps together."""

    cpu_us: float  # Of a record.
    p50_ms: float
    p99_ms: float
    p999_ms: float
    idle_percent: float  # The lowest of a step.


def cpu_us(steps: Sequence[Step]) -> float:
    return sum(step["cpu"] for step in steps) / sum(step["records"] for step in steps) * 1e6


def compiler_share(steps: Sequence[Step]) -> float:
    return sum(step["compiler"] for step in steps) / sum(step["elapsed"] for step in steps)


def is_warm(warm_up: Sequence[Step]) -> bool:
    last = warm_up[-STEADY_STEPS:]
    return (len(last) == STEADY_STEPS and compiler_share(last[-1:]) < COMPILER_SHARE_MAX
            and ratios.moved([cpu_us([step]) for step in last]) <= STEADY_SPREAD_MAX)


def percentile(ordered: Sequence[int], per_mille: int) -> int:
    """Returns the lowest value that at least this share of the values does not exceed."""
    return ordered[(len(ordered) * per_mille - 1) // 1000]


def result_of(steps: Sequence[Step]) -> Result:
    ordered = sorted(latency for step in steps for latency in step["latencies_us"])
    p50, p99, p999 = (percentile(ordered, per_mille) / 1e3 for per_mille in (500, 990, 999))
    return Result(cpu_us(steps), p50, p99, p999, min(step["idle_share"] for step in steps) * 100)


def steps_of(starts: Sequence[Start], subject: str, rate: int) -> list[Step]:
    return [step for start in starts if start["subject"] == subject for step in start["measured"] if step["rate"] == rate]


def better_kafka(starts: Sequence[Start]) -> str:
    """Returns the Kafka whose first start took less CPU time for a record.  Later starts do not change the choice."""
    return min(KAFKAS, key=lambda kafka: cpu_us(next(start["measured"] for start in starts if start["subject"] == kafka)))


def next_subject(starts: Sequence[Start], builds: Sequence[str], rounds: int) -> str | None:
    """Returns nothing after the last start.  The first round has both Kafkas, and the others have the better one."""
    order = [KAFKA_DEFAULT, *builds, KAFKA_FEWER]
    if len(starts) >= len(order):
        order += [*builds, better_kafka(starts)] * (rounds - 1)
    return order[len(starts)] if len(starts) < len(order) else None


def busy_rates(starts: Sequence[Start], subjects: Sequence[str]) -> set[int]:
    """Returns the rates at which a start of one of the subjects left too little of the machine idle."""
    return {step["rate"] for start in starts if start["subject"] in subjects for step in start["measured"]
            if step["idle_share"] < IDLE_SHARE_MIN}
