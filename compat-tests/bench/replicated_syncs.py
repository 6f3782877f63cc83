#!/usr/bin/env python3
"""./dev bench syncs: how many syncs a durable Produce to many partitions waits for (docs/internals/benchmarks.md).

Three nodes have a topic with flush.messages=1, and a preloaded library makes each of their syncs slower.
"""

import contextlib
import os
import pathlib
import statistics
import sys
import time
from collections.abc import Sequence

import cluster_topics
from findings import Findings, benchmark, median_of, number, parser_for, tell
from harness.cluster.cluster import Cluster, Node
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import errors_in, request_frame
from harness.schema_messages import APIS, Codec
from steady_machine import write_back
from subjects import BUILD, BenchFailed

SYNCS_MAX = 3
RECORD = bytes(1024)
PRODUCE_VERSION = 8
ROUNDS_MIN = 3
ROW_SECONDS_MAX = 8
LEADERS = {"one leader": 1, "three leaders": 3}


def slow_down_syncs(node: Node, library: pathlib.Path, delay_ms: int) -> None:
    count = node.directory / "syncs.txt"
    count.touch()
    node.environment = {**os.environ, "LD_PRELOAD": str(library), "SYNC_DELAY_MS": str(delay_ms), "SYNC_COUNT_FILE": str(count)}


def sync_calls(cluster: Cluster) -> int:
    return sum((node.directory / "syncs.txt").stat().st_size for node in cluster.nodes)


def plain_sync_ms(folder: pathlib.Path) -> float:
    """Returns the median time of the disk for an append and its sync."""
    times = []
    with open(folder / "appended", "wb", buffering=0) as file:
        for _ in range(21):
            began = time.monotonic()
            file.write(RECORD)
            os.fdatasync(file.fileno())
            times.append((time.monotonic() - began) * 1e3)
    return statistics.median(times)


def produce_request(topic: str, partitions: Sequence[int], acks: int) -> bytes:
    batch = record_batch([RECORD], int(time.time() * 1000))
    data = [{"name": topic, "partition_data": [{"index": index, "records": batch} for index in partitions]}]
    return request_frame("Produce", PRODUCE_VERSION, transactional_id=None, acks=acks, timeout_ms=30_000, topic_data=data)


def round_ms(requests: dict[RawConnection, bytes]) -> float:
    """Sends all requests at once, and returns the time until the last response."""
    began = time.monotonic()
    for connection, request in requests.items():
        connection.send(request)
    responses = [connection.receive() for connection in requests]
    took = (time.monotonic() - began) * 1e3
    for response in responses:
        if response is None:
            raise BenchFailed("a leader closed the connection")
        if errors := errors_in(Codec(APIS["Produce"].response, PRODUCE_VERSION).decode(response[4:])):
            raise BenchFailed(f"a Produce failed with {errors}")
    return took


def measure(findings: Findings, cluster: Cluster, layout: str, sync_ms: float) -> None:
    options, leaders = findings.options, cluster.nodes[:LEADERS[layout]]
    topic, ids = f"led-by-{len(leaders)}", [node.node_id for node in cluster.nodes]
    replicas = [(ids * 2)[index % len(leaders):][:len(ids)] for index in range(options.partitions)]
    cluster_topics.create_placed(leaders[0], topic, replicas, {"flush.messages": "1"})
    cluster_topics.wait_for(cluster.nodes, [(topic, options.partitions)])
    cluster_topics.replicate_to(cluster.nodes, (topic, options.partitions))
    write_back(cluster.folder)
    with contextlib.ExitStack() as stack:
        connections = [stack.enter_context(cluster_topics.connect(node)) for node in leaders]
        requests = {connection: produce_request(topic, range(first, options.partitions, len(leaders)), acks=-1)
                    for first, connection in enumerate(connections)}
        round_ms(requests)
        times = findings.raw[layout] = []
        calls = sync_calls(cluster)
        while len(times) < options.rounds and (len(times) < ROUNDS_MIN or sum(times) < ROW_SECONDS_MAX * 1e3):
            times.append(round_ms(requests))
        calls = (sync_calls(cluster) - calls) / len(times)
    if min(times) < options.delay_ms:
        raise BenchFailed(f"records were acknowledged after {min(times):.1f} ms, before a sync of {options.delay_ms} ms could end")
    detail = f"{number(statistics.median(times))} ms with syncs of {number(sync_ms)} ms; {calls:.0f} sync calls on all nodes"
    findings.add(median_of(f"acks=all into {options.partitions} partitions with {layout}", [one / sync_ms for one in times], "syncs",
                           SYNCS_MAX, detail))


def main() -> int:
    parser = parser_for(__doc__, touched_gib=0.5)
    parser.add_argument("--partitions", type=int, default=100)
    parser.add_argument("--delay-ms", type=int, default=20, help="added to each sync")
    parser.add_argument("--library", type=pathlib.Path, default=BUILD / "slow_syncs", help="built from slow_syncs.cc")
    parser.add_argument("--rounds", type=int, default=40)
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE", help="a setting of all nodes")
    options = parser.parse_args()
    with benchmark("syncs", options) as (findings, folder):
        cluster = Cluster(folder, dict(setting.split("=", 1) for setting in options.set), kinds=["muir"] * 3)
        for node in cluster.nodes:
            slow_down_syncs(node, options.library, options.delay_ms)
        sync_ms = findings.raw["sync_ms"] = options.delay_ms + plain_sync_ms(folder)
        tell(f"starting three nodes whose syncs take {number(sync_ms)} ms")
        with cluster:
            cluster_topics.wait_for_brokers(cluster.nodes)
            for layout in LEADERS:
                with findings.part(f"{options.partitions} partitions with {layout}"):
                    measure(findings, cluster, layout, sync_ms)
        return findings.finish()


if __name__ == "__main__":
    sys.exit(main())
