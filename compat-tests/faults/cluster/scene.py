"""A cluster under load on machines that can fail, and which of its nodes the current fault harms."""

import random
import time

from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_load import PARTITIONS, TOPIC, Load
from harness.cluster.machines import SeparateMachine

RECORDS = 300  # Acknowledged after a fault has begun, and again after it has ended.


class Scene:
    silence_seconds = (0.5, 4.0)  # Shorter and longer than the session of a broker.

    def __init__(self, cluster: Cluster, load: Load, chance: random.Random) -> None:
        self.cluster, self.load, self.chance = cluster, load, chance
        self.harmed: set[int] = set()  # The other nodes are healthy.
        self.has_too_few_replicas = False  # No partition can acknowledge before the fault ends.

    def any_broker(self) -> Node:
        return self.chance.choice(self.cluster.nodes)

    def any_node(self) -> Node:
        return self.chance.choice(self.cluster.all_nodes)

    def harm(self, *nodes: Node) -> Node:
        """Notes that the nodes are not healthy during this fault.  Returns the first."""
        self.harmed.update(node.node_id for node in nodes)
        return nodes[0]

    def wait_until_whole(self) -> None:
        self.cluster.wait_until_whole(TOPIC, PARTITIONS)

    def silence(self) -> None:
        time.sleep(self.chance.uniform(*self.silence_seconds))


def machine_of(node: Node) -> SeparateMachine:
    assert isinstance(node.machine, SeparateMachine)
    return node.machine
