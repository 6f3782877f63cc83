#!/usr/bin/env python3
"""./dev bench proxy [ROW ...]: the cost of the proxy, of tenants and of encryption at rest (docs/internals/benchmarks.md).

  produce fetch   the proxy's processor time, passing through and with a tenant
  latency         the time that the proxy adds to a small request
  tenancy         the broker's instructions for a Produce of a tenant
  encryption      the broker's processor time for encryption at rest
  neighbour       the latency of a tenant beside one that exceeds its limits

Without a ROW all of them run.
"""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Sequence
from typing import Any

import bench
import compare
import ratios
import steady_machine
from harness.proxy_process import Proxy
from rows import FILLING, Row
from subjects import BrokerSubject, Subject

HERE = pathlib.Path(__file__).resolve().parent
DIRECT, PASSING, RENAMING = "direct", "passing through", "with a tenant"
MILLICORES_MAX = {PASSING: 2, RENAMING: 4}  # For 1 MB/s.  The same number is seconds of processor time for 1 GB.
ADDED_US_MAX = 50
TENANT = {"muir.tenants.listeners": "PLAINTEXT", "muir.tenant.acme.listeners": "PLAINTEXT",
          "muir.tenant.acme.secret": "only-for-this-benchmark"}
OTHER_PROGRAMS = {"tenancy": "tenancy_cost.py", "encryption": "encryption.py", "neighbour": "noisy_neighbour.py"}

Blocks = dict[str, list[dict[str, Any]]]  # The results of `muir bench` for each subject, in the order of the pairs.


def load(name: str, partitions: int, *options: object, fetches: bool = False) -> Row:
    mode = ("--mode", "fetch" if fetches else "produce")
    return Row(name, (*mode, *map(str, options)), partitions, "GB", of_kafka_max=0, fetches=fetches)


BULK = ("--connections", 4, "--in-flight", 5, "--record-size", 1024, "--records-per-request")
SMALL = ("--connections", 1, "--in-flight", 1, "--record-size", 100, "--records-per-request", 1)
LOADS = {
    "produce": [load("produce, requests of 16 KiB", 4, *BULK, 16), load("produce, requests of 64 KiB", 4, *BULK, 64)],
    "fetch": [load("fetch, 4 partitions", 4, "--connections", 4, fetches=True)],
    "latency": [load("latency, one request after another", 1, *SMALL),
                load("latency, 2,000 requests a second", 1, *SMALL, "--rate", 2000)],
}


class SharedBroker(BrokerSubject):
    """The broker behind both proxies.  It is never paused."""

    def pause(self) -> None:
        pass


@contextlib.contextmanager
def running_proxy(name: str, folder: pathlib.Path, upstream: str) -> Iterator[Subject]:
    subject = Subject(name.replace(" ", "-"), folder)
    with Proxy(subject.directory, upstream, TENANT if name == RENAMING else {}) as proxy:
        subject.started(proxy.running().pid, proxy.address)
        subject.pause()
        try:
            yield subject
        finally:
            subject.resume()
    subject.group.remove()


@contextlib.contextmanager
def running_subjects(touched_bytes: int) -> Iterator[dict[str, Subject]]:
    with contextlib.ExitStack() as stack:
        temporary = tempfile.TemporaryDirectory(prefix="bench-", dir=os.environ.get("BENCH_DIRECTORY"))
        folder = pathlib.Path(stack.enter_context(temporary))
        stack.enter_context(steady_machine.backed_memory(touched_bytes))
        broker = SharedBroker("muir", folder)
        broker.start()
        stack.callback(broker.stop)
        proxies = {name: stack.enter_context(running_proxy(name, folder, broker.address)) for name in MILLICORES_MAX}
        yield {DIRECT: broker, **proxies}


def measure(row: Row, subjects: dict[str, Subject], options: argparse.Namespace) -> Blocks:
    def new_topic(subject: Subject) -> str:
        return f"{subject.name}-{subject.new_topic()}"

    filled = {name: new_topic(subject) for name, subject in subjects.items() if row.fetches}
    for name, topic in filled.items():
        subjects[name].resume()
        subjects[name].drive(*FILLING, "--topic", topic, "--create-topic", row.partitions)
        subjects[name].pause()
    blocks: Blocks = {name: [] for name in subjects}
    for turn in ratios.order(subjects, options.pairs):
        for name in turn:
            topic = filled.get(name) or new_topic(subjects[name])
            blocks[name].append(compare.block(row, subjects[name], topic, options.seconds))
    return blocks


def print_target(values: Sequence[float], limit: float, what: str) -> bool:
    median, low, high = ratios.median_interval(values)
    is_met = bool(high <= limit)
    bench.tell(f"  {'met   ' if is_met else 'MISSED'} {median:.2f} [{low:.2f}, {high:.2f}] {what}; limit {limit}")
    return is_met


def print_processor_time(row: Row, blocks: Blocks) -> bool:
    bench.tell(row.name)
    verdicts = []
    for name, measured in blocks.items():
        speed = statistics.median(compare.throughput(row, block) for block in measured) / 1e6
        verdicts.append(print_target([compare.per_unit(row, block) for block in measured], MILLICORES_MAX[name],
                                     f"millicores per MB/s {name}, at {speed:,.0f} MB/s"))
    return all(verdicts)


def print_added_latency(row: Row, blocks: Blocks) -> bool:
    p50 = {name: [block["produce"]["latency"]["p50_us"] for block in measured] for name, measured in blocks.items()}
    bench.tell(f"{row.name}: p50 of a direct connection {statistics.median(p50[DIRECT]):.0f} us, "
               f"which moved by {ratios.moved(p50[DIRECT]):.0%}")
    if ratios.moved(p50[DIRECT]) > bench.FLOOR_MOVED_MAX:
        bench.tell(f"  VOID: that is more than {bench.FLOOR_MOVED_MAX:.0%}; the machine was busy with something else")
    return all([print_target([ours - direct for ours, direct in zip(p50[name], p50[DIRECT], strict=True)], ADDED_US_MAX,
                             f"us of added p50 {name}") for name in MILLICORES_MAX])


def proxy_rows(names: Sequence[str], options: argparse.Namespace) -> bool:
    raw, is_met = {}, True
    with running_subjects(options.touched_mib << 20) as subjects:
        proxies = {name: subjects[name] for name in MILLICORES_MAX}
        bench.tell(f"the proxy in front of one Muir node, without TLS; times by {subjects[PASSING].group.kind}")
        for name in names:
            measured = subjects if name == "latency" else proxies
            print_row = print_added_latency if name == "latency" else print_processor_time
            for row in LOADS[name]:
                raw[row.name] = measure(row, measured, options)
                is_met &= print_row(row, raw[row.name])
    bench.tell(f"raw data: {bench.store({'machine': bench.machine(), 'proxy': raw})}")
    return is_met


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW")
    parser.add_argument("--pairs", type=int, default=8, help="of the proxy's rows")
    parser.add_argument("--seconds", type=float, default=0.8, help="the length of one run in the proxy's rows")
    parser.add_argument("--touched-mib", type=int, default=2048, help="memory that is kept backed for them")
    options = parser.parse_intermixed_args()
    known = [*LOADS, *OTHER_PROGRAMS]
    if unknown := set(options.rows) - set(known):
        parser.error(f"unknown row {', '.join(sorted(unknown))}; choose from {', '.join(known)}")
    chosen = options.rows or known
    ours = [name for name in LOADS if name in chosen]
    is_met = not ours or proxy_rows(ours, options)
    for name, program in OTHER_PROGRAMS.items():
        if name in chosen:
            bench.tell(f"== {name}")
            is_met &= subprocess.run([sys.executable, HERE / program], check=False).returncode == 0
    return 0 if is_met else 1


if __name__ == "__main__":
    sys.exit(main())
