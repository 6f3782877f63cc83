"""Crashes, pauses, cut links and lost disks.  Each fault harms a cluster for a while, heals it, and returns."""

import os
import shutil
import signal

from faults.cluster.scene import RECORDS, Scene, machine_of
from harness.cluster.cluster import Node
from harness.cluster.cluster_load import TOPIC
from harness.cluster.cluster_state import active_controller, delete_topic, partitions_of
from harness.commands import try_muir
from harness.kafka_messages import create_topic
from harness.polling import eventually
from harness.raw_connection import RawConnection


def lose(scene: Scene, node: Node) -> None:
    scene.harm(node)
    node.kill()
    scene.load.wait_for_records(RECORDS)
    node.start()


def kill_leader(scene: Scene) -> None:
    lose(scene, scene.cluster.node(partitions_of(scene.any_broker().address, TOPIC)[0].leader))


def kill_controller(scene: Scene) -> None:
    lose(scene, scene.cluster.node(active_controller(scene.any_broker().address)))


def kill_all(scene: Scene) -> None:
    scene.harm(*scene.cluster.all_nodes)
    scene.has_too_few_replicas = True
    for node in scene.cluster.all_nodes:
        node.kill()
    scene.cluster.start()


def restart_in_turn(scene: Scene) -> None:
    for node in scene.cluster.all_nodes:
        scene.harm(node)
        node.stop()
        node.start()
        scene.wait_until_whole()


def freeze(scene: Scene) -> None:
    node = scene.harm(scene.any_node())
    os.kill(node.process.pid, signal.SIGSTOP)
    scene.silence()
    os.kill(node.process.pid, signal.SIGCONT)


def cut(scene: Scene, directions: list[tuple[Node, Node]]) -> None:
    for sender, receiver in directions:
        machine_of(sender).stop_sending_to(receiver.machine)
    scene.silence()
    for node in scene.cluster.all_nodes:
        machine_of(node).heal()


def cut_one_way(scene: Scene) -> None:
    sender, receiver = scene.chance.sample(scene.cluster.all_nodes, 2)
    scene.harm(sender, receiver)
    cut(scene, [(sender, receiver)])


def cut_pair(scene: Scene) -> None:
    """Two nodes do not reach each other, and the third reaches both: each has a majority."""
    one, other = scene.chance.sample(scene.cluster.all_nodes, 2)
    scene.harm(one, other)
    cut(scene, [(one, other), (other, one)])


def isolate(scene: Scene) -> None:
    """One node reaches clients, but no other node."""
    lonely = scene.harm(scene.any_node())
    others = [node for node in scene.cluster.all_nodes if node is not lonely]
    cut(scene, [(lonely, node) for node in others] + [(node, lonely) for node in others])


def wipe(scene: Scene) -> None:
    """The disk with the records is replaced by an empty one."""
    node = scene.harm(scene.any_broker())
    node.kill()
    shutil.rmtree(node.data)
    node.data.mkdir()
    node.format_for(scene.cluster.cluster_id, ["--ignore-formatted", "--no-initial-controllers"])
    node.start()


def cut_power(scene: Scene) -> None:
    node = scene.harm(scene.any_node())
    os.kill(node.process.pid, signal.SIGSTOP)
    machine_of(node).loop_disk.cut_power(node.kill)
    node.start()


def recreate_topic(scene: Scene) -> None:
    """A topic is deleted and created again: nothing of the old one is there."""
    def muir(*arguments: str, given: str = "") -> str:
        done = try_muir(*arguments, "-q", "-b", scene.cluster.bootstrap, "-t", "recreated", given=given)
        return done.stdout + done.stderr

    for text in "old\n" * 3, "new\n":
        address = scene.any_broker().address
        with RawConnection(address, 30) as connection:
            eventually("the topic can be created", lambda: create_topic(connection, "recreated", replicas=3) == 0)
        assert muir("produce", given=text) == ""
        found = muir("consume", "-e")
        assert found.startswith(text) and found.count("\n") <= text.count("\n") + 1, f"expected {text!r}, found {found!r}"
        assert delete_topic(address, "recreated") == 0
