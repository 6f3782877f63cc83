#!/usr/bin/env python3
"""./dev suites ageing: three nodes with tiered storage and tenants, and the source of their link, go through a year in an hour.

The time of day jumps after each round, so retention and expiry have their defaults.  The third node restarts again and again.
No figure may be more than 10 % higher in the last quarter of the run than in the third.  Only __remote_log_metadata may
grow, because Apache Kafka needs all of it.
"""

import argparse
import collections
import contextlib
import os
import pathlib
import re
import statistics
import sys
import tempfile
import time
from collections.abc import Iterator

from harness import tiering
from harness.broker_process import Broker, muir_program
from harness.cluster.cluster import Cluster, Node
from harness.exposition import get
from harness.free_ports import free_ports
from harness.meter import cpu_seconds
from harness.schema_client import Client
from harness.shifted_clock import ShiftedClock
from harness.tenants.hosting import Host
from harness.test_cache import step
from operations.ageing.churn import DAY_MS, PLACED, churn

ROUND_SECONDS, ROUND_HOURS, RESTART_ROUNDS, SCRAPE_ROUNDS = 3600 / 1460, 6, 20, 6
GROWTH_MAX = 1.1
# Timers do not follow the time of day, so they are shortened.  Sizes are as much smaller as the load is.  A log
# shrinks after each snapshot, so a quarter of the run needs many of them.
SETTINGS = {
    **dict.fromkeys(["offsets.retention.check.interval.ms", "producer.id.expiration.check.interval.ms", "log.cleaner.backoff.ms",
                     "transaction.remove.expired.transaction.cleanup.interval.ms", "muir.tenants.usage.interval.ms"], "2000"),
    "metadata.log.max.record.bytes.between.snapshots": "10000", "log.segment.delete.delay.ms": "0", "muir.shards": "2",
    "group.consumer.session.timeout.ms": "1000", "group.consumer.min.session.timeout.ms": "1000",
    "group.consumer.heartbeat.interval.ms": "500", "group.consumer.min.heartbeat.interval.ms": "500",
    "group.min.session.timeout.ms": "100", "group.initial.rebalance.delay.ms": "0",
    "muir.tiered.orphan.delay.ms": "10000", "max.incremental.fetch.session.cache.slots": "100", "auto.leader.rebalance.enable": "false"}


def figures_of(node: Broker, name: str) -> Iterator[tuple[str, float]]:
    process = pathlib.Path(f"/proc/{node.process.pid}")
    status = dict(re.findall(r"(\w+):\s*(\d+)", (process / "status").read_text(encoding="ascii")))
    yield f"{name}: heap, KiB", int(status["RssAnon"])
    yield f"{name}: threads", int(status["Threads"])
    yield f"{name}: descriptors", len(os.listdir(process / "fd"))
    sizes = collections.Counter[str]()
    for folder, _, files in os.walk(node.directory):
        sizes["files"] += len(files)
        if own := re.search(r"/(__[^/]+)-\d+$", folder):
            for file in files:
                with contextlib.suppress(FileNotFoundError):
                    sizes[f"{own[1]}, bytes"] += os.path.getsize(f"{folder}/{file}")
    yield from ((f"{name}: {what}", size) for what, size in sizes.items())


def restart(cluster: Cluster, node: Node) -> float:
    """Returns CPU time, which other work on the machine changes least."""
    node.stop()
    node.start()
    seconds = cpu_seconds(node.process.pid)
    cluster.wait_until_whole("plain", len(PLACED))
    return 1000 * seconds


def judge(history: dict[str, list[float]]) -> int:
    failures = 0
    for name, values in sorted(history.items()):
        quarters = [statistics.mean(values[len(values) * index // 4:len(values) * (index + 1) // 4] or [0]) for index in range(4)]
        has_grown = quarters[3] > GROWTH_MAX * quarters[2]
        failures += has_grown and tiering.METADATA_TOPIC not in name
        print(f"{'GROWS' if has_grown else 'level'} {name:50}", *(f"{one:12,.0f}" for one in quarters))
    return failures


def run(folder: pathlib.Path, rounds: int, stack: contextlib.ExitStack) -> dict[str, list[float]]:
    clock = ShiftedClock(folder)
    cluster = Cluster(folder, tiering.quick_settings(3, 1000) | tiering.file_store(folder / "store"), ["muir"] * 3)
    hosts = [Host(node) for node in cluster.nodes]
    source = Broker(folder / "source", "muir", tiering.quick_settings(1, 1000))
    for node in *cluster.nodes, source:
        node.settings |= SETTINGS | {"muir.admin.listener": str(free_ports(1)[0])}
        node.environment = clock.environment
    stack.enter_context(cluster)
    stack.enter_context(source)
    history, began = collections.defaultdict(list), time.monotonic()
    for number in range(rounds):
        seconds = number * ROUND_HOURS * 3600
        clock.shift(seconds)
        churn(hosts[0], source.address, number, round((time.time() + seconds) * 1000))
        if number == 0:
            hosts[0].create("moved", "listeners=TWO")
            step(muir_program(), "link", "create", "move", "-b", cluster.bootstrap, "--source", source.address, "--tenant", "moved")
        if number == RESTART_ROUNDS:  # Bills are kept for more than a year by default.
            with contextlib.closing(Client(cluster.nodes[0].address)) as client:
                tiering.alter_configs(client, tiering.TOPIC_RESOURCE, "__muir_usage", {"retention.ms": str(7 * DAY_MS)})
        time.sleep(max(began + (number + 1) * ROUND_SECONDS - time.monotonic(), 0))
        for name, node in ("node 1", cluster.nodes[0]), ("node 2", cluster.nodes[1]), ("source", source):
            for what, value in figures_of(node, name):
                history[what].append(value)
            if number % SCRAPE_ROUNDS == 0:
                get(f"http://127.0.0.1:{node.settings['muir.admin.listener']}/metrics")
        if (number + 1) % RESTART_ROUNDS == 0:
            history["node 3: CPU time of a start, ms"].append(restart(cluster, cluster.nodes[2]))
            print(f"day {(number + 1) * ROUND_HOURS // 24}: heap", *(history[what][-1] for what in history if "heap" in what), flush=True)
    step(muir_program(), "link", "status", "move", "-b", cluster.bootstrap, "--wait")
    return history


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--folder", type=pathlib.Path, help="an empty folder for the nodes, which is kept")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        folder = options.folder or pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ageing-")))
        return int(judge(run(folder, round(options.minutes * 60 / ROUND_SECONDS), stack)) > 0)


if __name__ == "__main__":
    sys.exit(main())
