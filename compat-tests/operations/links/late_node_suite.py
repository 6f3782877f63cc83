#!/usr/bin/env python3
"""Shows that a node of Apache Kafka can join after a switch, and then prevents new links.  An argument names an earlier Muir instead."""

import sys

from harness.cluster.cluster import LOOPBACK, Node
from harness.free_ports import free_ports
from harness.links import Linked


def join(linked: Linked, program: str | None) -> Node:
    """The node has both roles, so its controller replays the records too."""
    side = linked.destination
    node = Node(side.cluster.folder, LOOPBACK, 2, "muir" if program else "kafka", side.cluster.settings, free_ports(2))
    node.program = program
    side.cluster.prepare(node, ["--no-initial-controllers"])
    side.nodes.append(node)
    side.addresses[node.node_id] = node.address
    node.start()
    side.wait_for_brokers()
    return node


def main(program: str | None = None) -> None:
    with Linked() as linked:
        linked.source.create_topic("orders")
        linked.source.produce("orders", [b"one"])
        linked.create()
        linked.switch()
        linked.link("delete", "--yes")
        node = join(linked, program)
        client = linked.destination.client()
        client.must("AlterPartitionReassignments", 0, topics=[{"name": "orders", "partitions": [{"partition_index": 0, "replicas": [2]}]}])
        client.until(lambda found: found.topics[0].partitions[0].leader_id == 2, "Metadata", 7, topics=[{"name": "orders"}])
        assert linked.destination.produce("orders", [b"two"]) == 1
        linked.assert_same_batches(may_have_more=True)
        faults = [line for line in node.log.read_text().splitlines() if " fault" in line or ("@" in line and "ERROR" in line)]
        assert not faults, faults

        linked.destination.nodes.remove(node)  # Commands go to the other node.
        linked.cleanup.callback(node.kill)
        linked.name = "second"
        refused = linked.try_link("create", *linked.definition({"topics.exclude": "orders"}))
        assert "broker 2 does not support links" in refused.stderr, refused
    print("The node has joined, and leads a former copy.")


if __name__ == "__main__":
    main(*sys.argv[1:])
