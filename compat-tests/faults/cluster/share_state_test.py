#!/usr/bin/env python3
# test compat/cluster/share_state tier=deep seconds=600
"""The state of a share group on three nodes: it is created, altered, pruned, moved to other coordinators and deleted.

KINDS="kafka muir muir" chooses the nodes.  The first one is killed.
"""

import os
import pathlib
import tempfile
import time
import typing
from collections.abc import Callable

from faults.cluster import share_requests as share
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import partitions_of
from harness.kafka_messages import EARLIEST, create_topic, offset_at, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once

GROUP, TOPIC, STATE_TOPIC = "queue", "jobs", "__share_group_state"
PARTITIONS, STATE_PARTITIONS, RECORDS = 12, 3, 10
INVALID_REQUEST, ACKNOWLEDGED = 42, 2
COORDINATOR_ERRORS, NOT_YET_LEADER = (14, 15, 16), (3, 6)
SETTINGS = {
    "muir.shards": "2",
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": str(STATE_PARTITIONS),
    "share.coordinator.state.topic.prune.interval.ms": "200",
    "share.coordinator.cold.partition.snapshot.interval.ms": "200",
    "group.share.assignment.interval.ms": "0",
    "broker.heartbeat.interval.ms": "500",
    "broker.session.timeout.ms": "4000",
}

Value = typing.TypeVar("Value")


class Scenario:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.alive, self.topic_id = cluster, list(cluster.nodes), b""
        self.states: dict[int, share.State] = {}

    def at_coordinator(self, request: Callable[..., tuple[int, Value]], *arguments: object, error: int = 0) -> Value:
        """Sends a request to each node until one is its coordinator, which must respond with `error`."""
        responses: list[tuple[int, Value]] = []

        def is_served() -> bool:
            attempts = (request(node.address, GROUP, *arguments) for node in self.alive)
            served = next((response for response in attempts if response[0] not in COORDINATOR_ERRORS), None)
            responses.extend([served] if served else [])
            return served is not None

        eventually(f"a coordinator serves {request.__name__}", is_served)
        assert responses[0][0] == error, (request.__name__, responses)
        return responses[0][1]

    def leader(self, topic: str, partition: int) -> Node:
        return self.cluster.node(partitions_of(self.alive[0].address, topic)[partition].leader)

    def fill_topic(self) -> None:
        with RawConnection(self.alive[0].address, share.SECONDS_MAX) as connection:
            assert create_topic(connection, TOPIC, PARTITIONS, replicas=3) == 0
            call_once(connection, "FindCoordinator", 0, key="g")  # Creates __consumer_offsets.
        self.cluster.wait_until_whole(TOPIC, PARTITIONS)
        for partition in range(PARTITIONS):
            def is_written(partition: int = partition) -> bool:
                with RawConnection(self.leader(TOPIC, partition).address, share.SECONDS_MAX) as connection:
                    error = produce(connection, TOPIC, partition, record_batch([b"job"] * RECORDS, int(time.time() * 1000))).error
                assert error == 0 or error in NOT_YET_LEADER, error
                return bool(error == 0)

            eventually(f"partition {partition} has its records", is_written)

    def join_and_leave(self) -> None:
        def has_all_partitions() -> bool:
            response = self.at_coordinator(share.heartbeat, 0, TOPIC)
            self.topic_id = response.topic_id
            return response.partitions == list(range(PARTITIONS))

        eventually("the member has all partitions", has_all_partitions)
        self.at_coordinator(share.heartbeat, -1, TOPIC)

    def expect_offsets(self, expected: dict[int, tuple[int, int]]) -> None:
        for node in self.alive:
            def describes(node: Node = node) -> bool:
                return share.describe_offsets(node.address, GROUP, TOPIC, PARTITIONS) == expected

            eventually(f"node {node.node_id} describes {expected}", describes)

    def alter_and_write(self) -> None:
        self.expect_offsets(dict.fromkeys(range(PARTITIONS), (-1, -1)))
        assert self.at_coordinator(share.alter_offsets, TOPIC, dict.fromkeys(range(PARTITIONS), 2)) == [0] * PARTITIONS
        self.expect_offsets(dict.fromkeys(range(PARTITIONS), (2, RECORDS - 2)))
        for partition in range(PARTITIONS):
            epoch = self.at_coordinator(share.read_state, self.topic_id, partition).epoch
            self.states[partition] = share.State(epoch, 3, [(5, 6, ACKNOWLEDGED, 1)])
            self.at_coordinator(share.write_state, self.topic_id, partition, self.states[partition])

    def wait_for_pruning(self) -> None:
        def is_pruned() -> bool:
            deleted = 0
            for partition in range(STATE_PARTITIONS):
                with RawConnection(self.leader(STATE_TOPIC, partition).address, share.SECONDS_MAX) as connection:
                    deleted += offset_at(connection, STATE_TOPIC, partition, EARLIEST)[1]
            return deleted >= PARTITIONS

        eventually("the first snapshots are deleted", is_pruned)

    def kill_and_read(self) -> None:
        self.alive.pop(0).kill()
        for partition, state in self.states.items():
            assert self.at_coordinator(share.read_state, self.topic_id, partition) == state
        self.expect_offsets(dict.fromkeys(range(PARTITIONS), (3, RECORDS - 3 - 2)))

    def delete(self) -> None:
        self.at_coordinator(share.delete_group)
        for partition in range(PARTITIONS):
            self.at_coordinator(share.read_state, self.topic_id, partition, error=INVALID_REQUEST)


def main() -> None:
    kinds = os.environ.get("KINDS", "").split() or [None] * 3
    with tempfile.TemporaryDirectory() as folder, Cluster(pathlib.Path(folder), SETTINGS, kinds) as cluster:
        scenario = Scenario(cluster)
        for step in (scenario.fill_topic, scenario.join_and_leave, scenario.alter_and_write, scenario.wait_for_pruning,
                     scenario.kill_and_read, scenario.delete):
            step()
            print(f"ok {step.__name__}", flush=True)
        for node in scenario.alive:
            node.stop()


if __name__ == "__main__":
    main()
