#!/usr/bin/env python3
"""./dev bench groups: the group coordinators of Muir and Apache Kafka, as ratios (docs/internals/benchmarks.md)."""

import argparse
import contextlib
import json
import subprocess
import sys
from collections.abc import Callable
from typing import Any

import ratios
import steady_machine
from bench import machine, store, tell
from harness.group_messages import configure_group
from subjects import BUILD, BenchFailed, BrokerSubject, KafkaSubject, fetch_kafka
from transactions import TOUCHED_BYTES, Block, Figure, judge, tell_results

LOAD = str(BUILD / "group_load")
PROTOCOLS = ("classic", "consumer")
# Short sessions shorten the wait for a member that has crashed.  That wait is not measured.
SESSION_MS = 2500
SETTINGS = {"group.initial.rebalance.delay.ms": "0", "group.min.session.timeout.ms": str(SESSION_MS),
            "group.consumer.min.session.timeout.ms": str(SESSION_MS), "group.consumer.min.heartbeat.interval.ms": "1000"}
SHORT_SESSIONS = {"consumer.session.timeout.ms": str(SESSION_MS), "consumer.heartbeat.interval.ms": "1000"}
STABLE_INTERVALS = 3

Blocks = dict[str, list[Block]]


def rebalance_figures(protocol: str) -> list[Figure]:
    def time_after(event: str) -> Figure:
        return Figure(f"{protocol}: ms to a stable assignment, {event}", lambda block: block[f"{event}_seconds"] * 1e3, at_most=0.5)
    return [*map(time_after, ("join", "leave", "crash")),
            Figure(f"{protocol}: ms of CPU for all three", lambda block: block["broker_cpu_seconds"] * 1e3, at_most=0.3)]


COMMIT_FIGURES = [
    Figure("OffsetCommit a CPU-second", lambda block: block["requests"] / block["broker_cpu_seconds"], at_least=3.0),
    Figure("OffsetCommit/s", lambda block: block["requests"] / block["elapsed_seconds"]),
]
STABLE_FIGURES = [
    Figure("large group: us of CPU a heartbeat", lambda block: block["broker_cpu_seconds"] * 1e6 / block["requests"], at_most=0.3),
    Figure("large group: ms to a stable assignment, join", lambda block: block["join_seconds"] * 1e3),
]


class Load:
    """Runs the scenarios of group_load, each in a new group.  A subject is stopped between them."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.groups = 0

    def run(self, subject: BrokerSubject, scenario: str, protocol: str, members: int, duration_ms: float,
            configs: dict[str, str] | None = None) -> dict[str, Any]:
        self.groups += 1
        group = f"bench-{self.groups}"
        command = [LOAD, scenario, subject.address, "bench", str(self.options.partitions), group, protocol, str(members),
                   str(round(duration_ms)), subject.group.usage_file]
        subject.resume()
        try:
            if configs:
                configure_group(subject.address, group, configs)
            done = subprocess.run(command, capture_output=True, text=True, check=False)
        finally:
            subject.pause()
        if done.returncode != 0:
            raise BenchFailed(f"{subject.name}: {' '.join(command)}\n{done.stderr}")
        measured = json.loads(done.stdout)
        if measured["removals"]:
            tell(f"  {subject.name} removed {measured['removals']} members that had not crashed: the machine is too busy")
        return {**measured.pop("work", {}), **measured}

    def warm_up(self, subject: BrokerSubject, seconds: float) -> None:
        for protocol in PROTOCOLS:
            self.run(subject, "warm-up", protocol, self.options.members, seconds * 400, {"consumer.assignment.interval.ms": "0"})
        self.run(subject, "commits", "consumer", self.options.members, seconds * 200)

    def rebalances(self, subject: BrokerSubject, protocol: str) -> Block:
        return self.run(subject, "rebalances", protocol, self.options.members, SESSION_MS, SHORT_SESSIONS)

    def commits(self, subject: BrokerSubject) -> Block:
        return self.run(subject, "commits", "consumer", self.options.members, self.options.seconds * 1000)

    def stable(self, subject: BrokerSubject) -> list[Block]:
        """Returns a block for each heartbeat interval."""
        measured = self.run(subject, "stable", "consumer", self.options.large_group, self.options.heartbeat_seconds * 1000)
        return [{**measured[f"interval_{i}"], "join_seconds": measured["join_seconds"]} for i in range(STABLE_INTERVALS)]


def tell_block(subject: BrokerSubject, figures: list[Figure], block: Block) -> None:
    tell(f"  {subject.name}: {' / '.join(f'{figure.of(block):,.1f}' for figure in figures)}; {block['requests']:,} requests, "
         f"{block['driver_cpu_seconds'] * 1e3:,.0f} ms of the driver's CPU")


def measure(subjects: list[BrokerSubject], pairs: int, figures: list[Figure], run: Callable[[BrokerSubject], list[Block]]) -> Blocks:
    tell(f"== {' / '.join(figure.name for figure in figures)}")
    blocks: Blocks = {subject.name: [] for subject in subjects}
    for turn in ratios.order(subjects, pairs):
        for subject in turn:
            for block in run(subject):
                blocks[subject.name].append(block)
                tell_block(subject, figures, block)
    return blocks


def measure_all(options: argparse.Namespace, directory: str) -> list[tuple[list[Figure], Blocks]]:
    settings, load = {**SETTINGS, **dict(pair.split("=", 1) for pair in options.set)}, Load(options)
    subjects = [KafkaSubject(directory, settings=settings), BrokerSubject("muir", directory, settings=settings)]
    parts: list[tuple[int, list[Figure], Callable[[BrokerSubject], list[Block]]]] = [
        (options.pairs, rebalance_figures("classic"), lambda subject: [load.rebalances(subject, "classic")]),
        (options.pairs, rebalance_figures("consumer"), lambda subject: [load.rebalances(subject, "consumer")]),
        (options.pairs, COMMIT_FIGURES, lambda subject: [load.commits(subject)]),
        (1, STABLE_FIGURES, load.stable),  # Last, because its members do not leave.
    ]
    with contextlib.ExitStack() as stack:
        # Muir has no compiler to warm up.
        for subject, seconds in zip(subjects, (options.warm_up, 1), strict=True):
            subject.start()
            stack.callback(subject.stop)
            tell(f"== warm-up: {subject.name} ({subject.group.kind})")
            load.warm_up(subject, seconds)
        return [(figures, measure(subjects, pairs, figures, run)) for pairs, figures, run in parts]


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--pairs", type=int, default=5)
    parser.add_argument("--members", type=int, default=500, help="of the groups that rebalance and commit, at most 500")
    parser.add_argument("--large-group", type=int, default=10_000, help="members of the group that stays stable")
    parser.add_argument("--partitions", type=int, default=1000, help="at least as many as --members")
    parser.add_argument("--seconds", type=float, default=1.5, help="measured in each run of commits")
    parser.add_argument("--heartbeat-seconds", type=float, default=5, help="the heartbeat interval of the large group")
    parser.add_argument("--warm-up", type=float, default=45, help="seconds of load for Apache Kafka before the first pair")
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of both brokers")
    options = parser.parse_args()
    if options.members > min(500, options.partitions):
        parser.error("--members must be at most 500, and at most --partitions")
    return options


def main() -> int:
    options = arguments()
    fetch_kafka()
    with steady_machine.prepared(TOUCHED_BYTES) as directory:
        result = {"plan": vars(options), "machine": machine(directory)}
        parts = measure_all(options, directory)
    rows = [judge(figure, blocks) for figures, blocks in parts for figure in figures]
    tell_results(rows)
    tell(f"raw data: {store({**result, 'rows': rows, 'blocks': [blocks for _, blocks in parts]})}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
