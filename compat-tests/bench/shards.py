#!/usr/bin/env python3
"""./dev bench shards: the CPU time of one steady load with eight shards, against one shard (docs/internals/benchmarks.md)."""

import argparse
import contextlib
import dataclasses
import sys

import ratios
from findings import Findings, benchmark, column, kernel_share, parser_for, ratio_of, tell
from harness.meter import metered
from subjects import BrokerSubject

CONNECTIONS = PARTITIONS = 64
CPU_RATIO_MAX = 1.25
# The mode of `muir bench`, the name of the load, and its target.
LOADS = (("produce", "Produce", CPU_RATIO_MAX), ("both", "Produce with waiting consumers", None))


def one_slice(broker: BrokerSubject, mode: str, options: argparse.Namespace) -> dict[str, float]:
    """The first part of a slice does not count for `cpu_us`: its connections are new."""
    broker.resume()
    try:
        with metered([broker.pid]) as usage:
            measured = broker.drive("--topic", mode, "--create-topic", PARTITIONS, "--mode", mode, "--connections", CONNECTIONS,
                                    "--rate", options.rate, "--record-size", 100, "--records-per-request", 1,
                                    "--warmup", options.seconds / 3, "--duration", options.seconds)
    finally:
        broker.pause()
    produced = measured["produce"]
    return {**dataclasses.asdict(usage), "cpu_us": measured["broker_cpu_seconds"] * 1e6 / produced["requests"],
            "p50_us": produced["latency"]["p50_us"], "rate": produced["requests"] / options.seconds,
            "requests": measured["acknowledged_records"]}


def compare(findings: Findings, brokers: list[BrokerSubject], mode: str, load: str, limit: float | None) -> None:
    options = findings.options
    slices = findings.raw[mode] = {broker.name: [] for broker in brokers}
    for broker in brokers:
        one_slice(broker, mode, options)
    for turn in ratios.order(brokers, options.pairs if limit else max(options.pairs // 2, 1)):
        for broker in turn:
            slices[broker.name].append(one_slice(broker, mode, options))
    one, many = slices.values()
    if (rate := min(column(one + many, "rate"))) < 0.95 * options.rate:
        tell(f"  warning: a slice reached only {rate:,.0f} of {options.rate:,} requests a second")
    shards = f"{options.shards} shards against one"
    findings.add(ratio_of(f"CPU time of a {load}, {shards}", column(many, "cpu_us"), column(one, "cpu_us"), "µs", limit,
                          kernel_share(many)))
    findings.add(ratio_of(f"p50 of a {load}, {shards}", column(many, "p50_us"), column(one, "p50_us"), "µs"))
    if many[0]["instructions"]:
        counts = [ratios.pairwise(column(each, "instructions"), column(each, "requests")) for each in (many, one)]
        findings.add(ratio_of(f"instructions of a {load}, {shards}", *counts, "instructions"))


def main() -> int:
    parser = parser_for(__doc__, touched_gib=1)
    parser.add_argument("--shards", type=int, default=8)
    parser.add_argument("--rate", type=int, default=8000, help="Produce requests a second")
    parser.add_argument("--pairs", type=int, default=10, help="half as many with consumers")
    parser.add_argument("--seconds", type=float, default=0.75, help="of one slice")
    options = parser.parse_args()
    with benchmark("shards", options) as (findings, folder), contextlib.ExitStack() as stack:
        brokers = [BrokerSubject("muir", folder, name, {"muir.shards": str(shards)})
                   for name, shards in (("one", 1), ("many", options.shards))]
        for broker in brokers:
            broker.start()
            stack.callback(broker.stop)
            broker.pause()
        for mode, load, limit in LOADS:
            with findings.part(f"{load}: {CONNECTIONS} connections, {PARTITIONS} partitions, {options.rate:,} requests a second"):
                compare(findings, brokers, mode, load, limit)
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())
