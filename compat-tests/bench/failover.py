#!/usr/bin/env python3
"""Compares the failover time of this build with that of another, in interleaved pairs.

Each build runs three nodes with both roles and default time-outs.  The time runs from kill -9 of a leader until another
node acknowledges a record with acks=all.  Both other nodes get requests in turn, so no client's backoff counts.
"""

import argparse
import contextlib
import pathlib
import statistics
import tempfile
import time
from collections.abc import Sequence

import ratios
from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.kafka_messages import create_topic, produce
from harness.polling import eventually, last_result
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

TOPIC, PARTITIONS = "probed", 3
SETTLE_SECONDS, PROBE_INTERVAL_SECONDS = 2, 0.001


class BuildCluster(Cluster):
    def __init__(self, folder: pathlib.Path, program: pathlib.Path) -> None:
        self.program = program.resolve(strict=True)
        super().__init__(folder)

    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        node.program = self.program
        super().prepare(node, format_options)

    def start(self) -> None:
        super().start()
        with RawConnection(self.nodes[0].address, timeout=60) as connection:
            eventually("the topic is created", lambda: create_topic(connection, TOPIC, PARTITIONS, replicas=3) == 0)
        self.wait_until_whole(TOPIC, PARTITIONS)


def failover_ms(cluster: Cluster, is_controller: bool) -> float:
    active = last_result(lambda: active_controller(cluster.nodes[0].address), lambda node_id: node_id > 0)
    leader = next(node for node in cluster.nodes if (node.node_id == active) == is_controller)
    cluster.lead_by_preference(TOPIC, leader)
    time.sleep(SETTLE_SECONDS)
    partition = [one.leader for one in partitions_of(leader.address, TOPIC)].index(leader.node_id)
    batch = record_batch([b"probe"], int(time.time() * 1000))
    with contextlib.ExitStack() as stack:
        others = [stack.enter_context(RawConnection(node.address, timeout=60)) for node in cluster.nodes if node is not leader]
        began = time.monotonic()
        leader.kill()
        eventually("another node acknowledges", lambda: any(produce(one, TOPIC, partition, batch, -1).error == 0 for one in others),
                   pause=PROBE_INTERVAL_SECONDS)
        seconds = time.monotonic() - began
    leader.start()
    cluster.wait_until_whole(TOPIC, PARTITIONS)
    return seconds * 1000


def print_ratio(clusters: dict[str, Cluster], is_controller: bool, pairs: int) -> None:
    times: dict[str, list[float]] = {name: [] for name in clusters}
    for turn in ratios.order(clusters, pairs):
        for name in turn:
            times[name].append(failover_ms(clusters[name], is_controller))
    median, low, high = ratios.median_interval(ratios.pairwise(times["this"], times["other"]))
    print(f"kill a leader{' that is the active controller' * is_controller}: this/other {median:.2f} [{low:.2f}, {high:.2f}]")
    for name, values in times.items():
        print(f"  {name}: median {statistics.median(values):.0f} ms of {' '.join(f'{one:.0f}' for one in values)}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", type=pathlib.Path, help="the other build of muir")
    parser.add_argument("--pairs", type=int, default=12)
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="failover-")))
        clusters = {name: stack.enter_context(BuildCluster(folder / name, program))
                    for name, program in (("this", pathlib.Path(muir_program())), ("other", options.program))}
        for is_controller in False, True:
            print_ratio(clusters, is_controller, options.pairs)


if __name__ == "__main__":
    main()
