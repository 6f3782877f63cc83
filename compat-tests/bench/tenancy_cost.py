#!/usr/bin/env python3
"""Counts the broker's user-space instructions for a Produce, with a tenant and without one.

Callgrind counts them while `muir bench` produces.  Each figure is the difference between a long and a short run, which
leaves out connecting and the first requests.  Work that the broker does every 10 ms for a tenant is spread over fewer
requests under callgrind, and over still fewer on a loaded machine, so the share is somewhat too high.
"""

import argparse
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile

from authorization import control, under_callgrind
from harness.tenants.capacity_broker import CapacityBroker
from subjects import MUIR

SHARE_MAX = 0.03
SHORT_RUN_REQUESTS = 200
# Records in a request, bytes of each, and requests in flight.
LOADS = {"64 records of 1 KiB": (64, 1024, 5), "1 record of 100 B": (1, 100, 1), "1 record of 100 B, 5 in flight": (1, 100, 5)}


def count(broker: CapacityBroker, directory: pathlib.Path, target: list[str], load: tuple[int, int, int],
          requests: int) -> int:
    """Returns the instructions of all threads during one run."""
    records, size, in_flight = load
    control(broker.process.pid, "-z")
    subprocess.run([MUIR, "bench", *target, "-n", str(records * requests), "-d", "600", "-s", str(size),
                    "--records-per-request", str(records), "--in-flight", str(in_flight)], check=True, capture_output=True)
    before = set(directory.glob("counts.*"))
    control(broker.process.pid, "-d")
    dump = max(set(directory.glob("counts.*")) - before, key=lambda file: file.stat().st_size)
    return int(re.findall(r"^totals: (\d+)", dump.read_text(errors="replace"), re.MULTILINE)[0])


def measure(broker: CapacityBroker, directory: pathlib.Path, options: argparse.Namespace) -> bool:
    """Prints a line for each load.  Returns whether all are within the limit."""
    targets = [["-b", broker.address, "-t", "acme__orders"], ["-b", broker.addresses["acme"], "-t", "orders"]]
    subprocess.run([MUIR, "bench", *targets[0], "--create-topic", "1", "-n", "64"], check=True, capture_output=True)
    control(broker.process.pid, "-i", "on")
    print(f"{'instructions of a Produce':<32} {'no tenant':>10} {'tenant':>10} {'tenancy':>8}  share (least, most)")
    shares = []
    for name, load in LOADS.items():
        pairs = [[(count(broker, directory, target, load, SHORT_RUN_REQUESTS + options.requests) -
                   count(broker, directory, target, load, SHORT_RUN_REQUESTS)) / options.requests for target in targets]
                 for _ in range(options.pairs)]
        pairs.sort(key=lambda pair: 1 - pair[0] / pair[1])
        of_pairs = [1 - without / within for without, within in pairs]
        without, within = pairs[len(pairs) // 2]
        shares.append(statistics.median_high(of_pairs))
        verdict = "ok" if shares[-1] < SHARE_MAX else f"ABOVE {SHARE_MAX:.0%}"
        print(f"{name:<32} {without:>10,.0f} {within:>10,.0f} {within - without:>8,.0f}  {shares[-1]:.1%} "
              f"({of_pairs[0]:.1%}, {of_pairs[-1]:.1%})  {verdict}", flush=True)
    return max(shares) < SHARE_MAX


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--requests", type=int, default=4000, help="requests by which the two runs differ")
    parser.add_argument("--pairs", type=int, default=3)
    options = parser.parse_args()
    if shutil.which("valgrind") is None:
        raise SystemExit("tenancy_cost: valgrind is not installed")
    with tempfile.TemporaryDirectory(prefix="tenancy-cost-") as name:
        directory = pathlib.Path(name)
        broker = CapacityBroker(directory / "broker", {"acme": {}}, {"muir.shards": 1})
        os.environ["MUIR"] = under_callgrind(directory)
        with broker:
            return 0 if measure(broker, directory, options) else 1


if __name__ == "__main__":
    sys.exit(main())
