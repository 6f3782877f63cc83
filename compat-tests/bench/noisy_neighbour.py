#!/usr/bin/env python3
"""Measures how tenants on one shard affect each other.

First a quiet tenant produces on a fixed schedule: alone, beside a tenant that offers ten times its produce limit and
fetches as fast as it may, and beside the same load without limits.  The phases are interleaved.  Then two tenants
without limits saturate the shard, and their throughput is compared with their weights.
"""

import argparse
import json
import pathlib
import statistics
import subprocess
import sys
import tempfile
from typing import Any

from harness.tenants.capacity_broker import CapacityBroker
from ratios import median_interval, order, pairwise
from subjects import MUIR, BenchFailed

RATIO_MAX = 1.5
LIMIT = 5_000_000  # Bytes per second, in each direction.
OFFERED = 10 * LIMIT
NOISY_RECORDS = 64  # Each request has this many records of 1 KiB.
QUIET_REQUESTS_PER_SECOND = 2000
WARM_UP_SECONDS = 1
WEIGHT = 3
SATURATING = {"checked on the shard": 4, "checked on the thread pool, which has no weights": 64}  # Records of 1 KiB.
TENANTS: dict[str, dict[str, int]] = {
    "quiet": {}, "limited": {"max.produce.bytes.per.second": LIMIT, "max.fetch.bytes.per.second": LIMIT},
    "unlimited": {}, "heavy": {"weight": WEIGHT}}
SETTINGS = {"muir.shards": 1, "log.segment.delete.delay.ms": 500}

Report = dict[str, Any]


def run_together(broker: CapacityBroker, *loads: tuple[str, list[object]]) -> list[Report]:
    """Runs `muir bench` once for each pair of tenant and options, all at the same time."""
    drivers = [subprocess.Popen([MUIR, "bench", "--json", "-b", broker.addresses[tenant], *map(str, options)],
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True) for tenant, options in loads]
    outputs = [driver.communicate() for driver in drivers]
    if any(driver.returncode != 0 for driver in drivers):
        raise BenchFailed("".join(errors for _, errors in outputs))
    return [json.loads(output) for output, _ in outputs]


def phase(broker: CapacityBroker, neighbour: str, number: int, seconds: float) -> list[Report]:
    """Returns the reports of the quiet tenant and of the neighbour's producer and consumer."""
    topic: list[object] = ["-t", f"load-{number}", "--create-topic", 8, "--delete-topic"]
    loads = [("quiet", [*topic, "-w", WARM_UP_SECONDS, "-d", seconds, "-r", QUIET_REQUESTS_PER_SECOND, "-c", 2,
                        "--records-per-request", 1])]
    if neighbour:
        # No warm-up: a throttled producer never gets to the requests that are due after it.
        longer = ["-d", seconds + 2 * WARM_UP_SECONDS, "-c", 8]
        loads.append((neighbour, [*topic, *longer, "-r", OFFERED // (NOISY_RECORDS * 1024),
                                  "--records-per-request", NOISY_RECORDS]))
        loads.append((neighbour, ["-t", "backlog", "-m", "fetch", *longer]))
    return run_together(broker, *loads)


def interval(values: list[float]) -> str:
    return "{:.2f} (95 % interval {:.2f} to {:.2f})".format(*median_interval(values))


def noisy_neighbour(broker: CapacityBroker, options: argparse.Namespace) -> bool:
    for topic in ("limited__backlog", "unlimited__backlog"):
        subprocess.run([MUIR, "bench", "-b", broker.address, "-t", topic, "--create-topic", "8", "-c", "8",
                        "-n", "100000"], check=True, capture_output=True)
    phases: dict[str, list[list[Report]]] = {"": [], "limited": [], "unlimited": []}
    for number, neighbour in enumerate(one for turn in order(list(phases), options.pairs) for one in turn):
        phases[neighbour].append(phase(broker, neighbour, number, options.seconds))
    p99 = {name: [reports[0]["produce"]["latency"]["p99_us"] for reports in runs] for name, runs in phases.items()}
    print(f"produce p99 of the quiet tenant alone: {statistics.median(p99['']):.0f} us")
    for name in ("limited", "unlimited"):
        produced = statistics.median(reports[1]["produce"]["bytes_per_second"] for reports in phases[name])
        fetched = statistics.median(reports[2]["fetch"]["bytes_per_second"] for reports in phases[name])
        print(f"beside the {name} tenant: {statistics.median(p99[name]):.0f} us, ratio {interval(pairwise(p99[name], p99['']))}")
        print(f"  it offered {OFFERED / 1e6:.0f} MB/s, produced {produced / 1e6:.2f} MB/s and fetched {fetched / 1e6:.2f} MB/s")
    is_met = statistics.median(pairwise(p99["limited"], p99[""])) <= RATIO_MAX
    print(f"limits {LIMIT / 1e6:.0f} MB/s each way, ratio at most {RATIO_MAX}: {'ok' if is_met else 'NOT MET'}", flush=True)
    return is_met


def fair_shares(broker: CapacityBroker, options: argparse.Namespace) -> None:
    """The broker decompresses the batches to check them, so it is saturated long before the drivers."""
    print(f"throughput of weight {WEIGHT} on 4 connections to weight 1 on 32 connections:")
    for where, records in SATURATING.items():
        ratios = []
        for number in range(options.pairs):
            load: list[object] = ["-t", f"full-{records}-{number}", "--create-topic", 32, "--delete-topic", "-z", "gzip",
                                  "--records-per-request", records, "--in-flight", 50, "-w", WARM_UP_SECONDS,
                                  "-d", options.seconds / 2]
            heavy, light = run_together(broker, ("heavy", [*load, "-c", 4]), ("unlimited", [*load, "-c", 32]))
            ratios.append(heavy["produce"]["requests_per_second"] / light["produce"]["requests_per_second"])
        print(f"  batches of {records} KiB, {where}: {interval(ratios)}", flush=True)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seconds", type=float, default=4, help="length of a phase")
    parser.add_argument("--pairs", type=int, default=8)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="noisy-neighbour-") as name:
        with CapacityBroker(pathlib.Path(name), TENANTS, SETTINGS) as broker:
            is_met = noisy_neighbour(broker, options)
            fair_shares(broker, options)
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
