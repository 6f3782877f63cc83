#!/usr/bin/env python3
"""./dev bench transactions: Muir and Apache Kafka under 100 transactional producers, as ratios (docs/internals/benchmarks.md)."""

import argparse
import dataclasses
import json
import subprocess
import sys
from collections.abc import Callable
from typing import Any

import ratios
import steady_machine
from bench import machine, store, tell
from compare import interval
from subjects import BUILD, BenchFailed, BrokerSubject, KafkaSubject, fetch_kafka

LOAD = str(BUILD / "transaction_load")
PRODUCERS = 100
BLOCK_WARM_UP_SECONDS = 1
TOUCHED_BYTES = 2 << 30
# A driver that uses this share of one processor limits the rate.
DRIVER_BUSY_SHARE = 0.9

Block = dict[str, float]


@dataclasses.dataclass(frozen=True)
class Figure:
    """`at_least` and `at_most` limit Muir's value as a multiple of Kafka's."""

    name: str
    of: Callable[[Block], float]
    at_least: float | None = None
    at_most: float | None = None

    def verdict(self, ratio: dict[str, Any]) -> str:
        if self.at_least is not None:
            return f"at least {self.at_least}: {'met' if ratio['low'] >= self.at_least else 'MISSED'}"
        if self.at_most is not None:
            return f"at most {self.at_most}: {'met' if ratio['high'] <= self.at_most else 'MISSED'}"
        return "no limit"


FIGURES = [
    Figure("commits/s", lambda block: block["commits"] / block["elapsed_seconds"], at_least=2.0),
    Figure("ms at p99", lambda block: block["p99_seconds"] * 1e3, at_most=0.5),
    Figure("us of broker CPU a commit", lambda block: block["broker_cpu_seconds"] * 1e6 / block["commits"]),
]


def driver_share(block: Block) -> float:
    return block["driver_cpu_seconds"] / block["elapsed_seconds"]


def run_block(subject: BrokerSubject, seconds: float) -> Block:
    """Runs the load on a new topic.  The load verifies the log afterwards."""
    command = [LOAD, subject.address, subject.new_topic(), str(PRODUCERS), str(BLOCK_WARM_UP_SECONDS * 1000),
               str(round(seconds * 1000)), subject.group.usage_file]
    subject.resume()
    try:
        done = subprocess.run(command, capture_output=True, text=True, check=False)
    finally:
        subject.pause()
    if done.returncode != 0:
        raise BenchFailed(f"{subject.name}: {' '.join(command)}\n{done.stderr}")
    block: Block = json.loads(done.stdout)
    if block["commits"] == 0:
        raise BenchFailed(f"{subject.name} committed nothing in {seconds} s")
    return block


def describe(block: Block) -> str:
    figures = ", ".join(f"{figure.of(block):,.1f} {figure.name}" for figure in FIGURES)
    return (f"{figures}; {block['retries']} retries, driver at {driver_share(block):.0%} of a processor, "
            f"{block['verified_records']:,} records verified")


def measure(options: argparse.Namespace, directory: str) -> dict[str, list[Block]]:
    settings = dict(pair.split("=", 1) for pair in options.set)
    kafka, muir = KafkaSubject(directory, settings=settings), BrokerSubject("muir", directory, settings=settings)
    blocks: dict[str, list[Block]] = {"kafka": [], "muir": []}
    started = []
    try:
        # Muir has no compiler to warm up.
        for subject, seconds in ((muir, options.seconds), (kafka, options.warm_up)):
            subject.start()
            started.append(subject)
            tell(f"  warm-up: {subject.name} ({subject.group.kind}) {describe(run_block(subject, seconds))}")
        for pair, turn in enumerate(ratios.order([kafka, muir], options.pairs), 1):
            for subject in turn:
                blocks[subject.name].append(run_block(subject, options.seconds))
                tell(f"  pair {pair}: {subject.name} {describe(blocks[subject.name][-1])}")
    finally:
        for subject in started:
            subject.stop()
    return blocks


def judge(figure: Figure, blocks: dict[str, list[Block]]) -> dict[str, Any]:
    muir, kafka = ([figure.of(block) for block in blocks[name]] for name in ("muir", "kafka"))
    ratio = interval(ratios.pairwise(muir, kafka))
    return {"figure": figure.name, "muir": interval(muir), "kafka": interval(kafka), "ratio": ratio,
            "verdict": figure.verdict(ratio)}


def tell_results(rows: list[dict[str, Any]]) -> None:
    tell("\n== results")
    for row in rows:
        ratio = row["ratio"]
        tell(f"{row['figure']}: muir {row['muir']['median']:,.1f}, kafka {row['kafka']['median']:,.1f}; "
             f"muir/kafka {ratio['median']:.2f} [{ratio['low']:.2f}, {ratio['high']:.2f}]; {row['verdict']}")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=8)
    parser.add_argument("--seconds", type=float, default=4, help="measured in each run")
    parser.add_argument("--warm-up", type=float, default=70, help="seconds of load for Apache Kafka before the first pair")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of both brokers")
    return parser.parse_args()


def main() -> int:
    options = arguments()
    fetch_kafka()
    with steady_machine.prepared(TOUCHED_BYTES) as directory:
        result = {"plan": vars(options), "machine": machine(directory)}
        blocks = measure(options, directory)
    rows = [judge(figure, blocks) for figure in FIGURES]
    tell_results(rows)
    for name, measured in blocks.items():
        if any(driver_share(block) >= DRIVER_BUSY_SHARE for block in measured):
            tell(f"The driver used a whole processor: {name} may be faster than measured.")
    tell(f"raw data: {store({**result, 'rows': rows, 'blocks': blocks})}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
