"""Faults that report no error: packets vanish, look-ups and disks hang, and a process that was given up wakes again."""

import contextlib
import os
import random
import signal
import subprocess

from faults.cluster.firewall import dropping, open_connections, sent_by
from faults.cluster.name_server import NameServer
from faults.cluster.scene import Scene, machine_of
from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_load import Load
from harness.cluster.machines import SeparateMachine
from harness.freezing import freeze
from harness.polling import eventually

LOSS_PERCENT = 10
STOP_SECONDS_MAX = 60


class SceneWithNames(Scene):
    """The nodes know each other by name.  `spare` is a machine without a node."""

    silence_seconds = (0.5, 8.0)  # Also longer than the time after which a partition has to acknowledge again.

    def __init__(self, cluster: Cluster, load: Load, chance: random.Random, names: NameServer,
                 spare: SeparateMachine) -> None:
        super().__init__(cluster, load, chance)
        self.names, self.spare = names, spare
        self.replacements = 0

    def others(self, node: Node) -> list[Node]:
        return [other for other in self.cluster.all_nodes if other is not node]


def drop_all_packets(scene: SceneWithNames) -> None:
    """The packets between one node and the others vanish.  Clients still reach it."""
    node = scene.harm(scene.any_node())
    with contextlib.ExitStack() as stack:
        stack.enter_context(dropping(node.machine, [sent_by(other.machine) for other in scene.others(node)]))
        for other in scene.others(node):
            stack.enter_context(dropping(other.machine, [sent_by(node.machine)]))
        scene.silence()


def drop_some_packets(scene: SceneWithNames) -> None:
    node = scene.harm(scene.any_node())
    with dropping(node.machine, [f"meta l4proto tcp numgen random mod 100 < {LOSS_PERCENT}"]):
        scene.silence()


def forget_connections(scene: SceneWithNames) -> None:
    """A firewall forgets the connections of one node or of all.  New connections work, so every node is healthy."""
    nodes = scene.chance.choice([[scene.any_node()], scene.cluster.all_nodes])
    with contextlib.ExitStack() as stack:
        for node in scene.cluster.all_nodes:
            peers = [peer for peer in scene.others(node) if node in nodes or peer in nodes]
            matches = [match for peer in peers for match in open_connections(node.machine, peer.machine)]
            stack.enter_context(dropping(node.machine, matches))
        scene.silence()


def lose_name(scene: SceneWithNames) -> None:
    """A node ends, and each look-up of its name hangs."""
    node = scene.harm(scene.any_node())
    with scene.names.ignoring(node.machine.name):
        node.kill()
        scene.silence()
    node.start()


def hang_lookups(scene: SceneWithNames) -> None:
    """Each look-up of one node hangs, and it needs new connections."""
    node = scene.harm(scene.any_node())
    matches = [match for peer in scene.others(node) for match in open_connections(node.machine, peer.machine)]
    with scene.names.ignoring(node.machine.host), dropping(node.machine, matches):
        scene.silence()


def hang_disk(scene: SceneWithNames) -> None:
    node = scene.harm(scene.any_node())
    with machine_of(node).loop_disk.hanging():
        scene.silence()


def replace_hung_broker(scene: SceneWithNames) -> None:
    """A broker hangs, and an empty machine gets its id and its name.  Then the old process wakes up, and has to stop."""
    cluster = scene.cluster
    old = scene.harm(scene.chance.choice(replaceable_brokers(cluster)))
    freeze(old.process.pid)
    scene.replacements += 1
    scene.names.give_name(scene.spare, old.machine.name)
    new = Node(cluster.folder / f"replacement-{scene.replacements}", scene.spare, old.node_id, old.kind, old.settings,
               (old.port, old.controller_port), old.roles)
    cluster.prepare(new, [])
    cluster.nodes[cluster.nodes.index(old)] = new
    try:
        new.launch()
        eventually("the replacement copies records", lambda: any(new.data.glob("*/*.log")), 90)
        os.kill(old.process.pid, signal.SIGCONT)
        new.wait_until_ready()
        old.process.wait(STOP_SECONDS_MAX)
    except subprocess.TimeoutExpired:
        raise AssertionError(f"the replaced process does not stop:\n{old.log_tail()}") from None
    finally:
        old.kill()
    scene.spare = machine_of(old)
    scene.spare.loop_disk.erase()


def replaceable_brokers(cluster: Cluster) -> list[Node]:
    """A controller is replaced by a change of the voters, and a process of Apache Kafka does not stop by itself."""
    return [node for node in cluster.nodes if node.roles == "broker" and node.kind == "muir"]
