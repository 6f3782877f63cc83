"""The rows in which the cluster behind the proxy changes.

The same load runs directly and through the proxy at the same time, on two topics with the same replicas and leaders.
A row fails if either history has a complaint or a failed send, or if a load stops.  Pauses are printed and not judged,
because they depend on the load of the machine.
"""

import contextlib
import dataclasses
import pathlib
import time
from collections.abc import Callable, Sequence

from harness.cluster.cluster import BOTH_ROLES, Cluster, Node
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.cluster.kafka_tools import KafkaTools
from harness.free_ports import free_ports
from harness.history import check_history
from harness.kafka_version import KAFKA_RELEASE
from harness.paths import HARNESS
from harness.polling import eventually
from proxy.suites.access import Access, ThroughProxy, started_cluster
from proxy.suites.network import Network
from proxy.suites.operator_requests import Placement, create_placed_topic, reassign
from proxy.suites.watched_load import PARTITIONS, Event, Period, WatchedLoad, counts_of, longest_pause_s

TOPICS = ("direct", "proxied")
ON_THREE_NODES: Placement = ((1, 2, 3), (2, 3, 1), (3, 1, 2))
WITH_NODE_FOUR: Placement = ((4, 2, 3), (2, 3, 1), (3, 1, 4))
RECORDS = 50  # Each partition must get this many new records during a change, and again after it.
SETTINGS = {"broker.session.timeout.ms": "4000", "broker.heartbeat.interval.ms": "500",
            "replica.lag.time.max.ms": "6000", "leader.imbalance.check.interval.seconds": "1",
            "offsets.topic.num.partitions": "3"}
RELEASES = HARNESS / "releases"


def previous_release() -> str:
    """Returns the release of Apache Kafka before the one that this tree follows."""
    return max((folder.name for folder in RELEASES.iterdir()), key=lambda name: [*map(int, name.split("."))])


class Scene:
    """A cluster under both loads.  Each change returns with all nodes running."""

    def __init__(self, network: Network, cluster: Cluster, loads: Sequence[WatchedLoad]) -> None:
        self.network, self.cluster, self.loads = network, cluster, loads
        self.placement = ON_THREE_NODES

    def wait_for_records(self) -> None:
        for load in self.loads:
            load.wait_for_records(RECORDS)

    def settle(self) -> None:
        """Waits until the controller has elected the preferred leaders, and both loads use them."""
        wanted = [(replicas[0], sorted(replicas)) for replicas in self.placement]

        def is_as_placed(topic: str) -> bool:
            time.sleep(0.1)
            try:
                return all([(one.leader, sorted(one.in_sync)) for one in partitions_of(node.address, topic)] == wanted
                           for node in self.cluster.nodes)
            except TimeoutError:
                return False

        eventually("all replicas are in sync, and the preferred ones lead", lambda: all(map(is_as_placed, TOPICS)), 180)
        self.wait_for_records()

    def restart_in_turn(self, kind: str | None = None) -> None:
        for node in self.cluster.nodes:
            node.stop()
            self.wait_for_records()
            node.kind = kind or node.kind
            node.start()
            self.settle()

    def upgrade_in_turn(self) -> None:
        self.restart_in_turn("kafka")
        KafkaTools(self.cluster).ask("FeatureCommand", "upgrade", "--release-version", KAFKA_RELEASE)

    def kill(self, node: Node) -> None:
        node.kill()
        self.wait_for_records()
        node.start()

    def controller(self) -> int:
        address = self.cluster.nodes[0].address
        eventually("a controller is active", lambda: active_controller(address) >= 0)
        return active_controller(address)

    def kill_leader(self) -> None:
        controller = self.controller()
        self.kill(next(node for node in self.cluster.nodes if node.node_id != controller))

    def kill_controller(self) -> None:
        self.kill(self.cluster.node(self.controller()))

    def restart_all(self) -> None:
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start()

    def add_broker(self) -> None:
        first = self.cluster.nodes[0]
        machine = self.network.brokers[3]
        node = Node(self.cluster.folder, machine, 4, first.kind, first.settings, free_ports(2), "broker")
        node.write_settings(self.cluster.controllers)
        node.format_for(self.cluster.cluster_id, [])
        self.cluster.nodes.append(node)
        node.start()
        self.placement = WITH_NODE_FOUR
        for topic in TOPICS:
            eventually(f"{topic} moves", lambda topic=topic: reassign(first.address, topic, self.placement))

    def move_broker(self) -> None:
        """Node 4 comes back with another host and port."""
        node = self.cluster.node(4)
        node.stop()
        self.wait_for_records()
        node.machine = self.network.brokers[4]
        node.runner, node.port = node.machine.runner, free_ports(1)[0]
        node.settings = {**node.settings, "listeners": node.listeners}
        node.start()


Change = tuple[str, Callable[[Scene], None]]
UPGRADE: Change = (f"rolling upgrade to {KAFKA_RELEASE}", Scene.upgrade_in_turn)
RESTART: Change = ("rolling restart", Scene.restart_in_turn)
CHANGES: Sequence[Change] = (
    ("kill -9 of a leader", Scene.kill_leader), ("kill -9 of the active controller", Scene.kill_controller),
    ("kill -9 of all nodes", Scene.restart_all), ("a new broker", Scene.add_broker),
    ("a broker on another address", Scene.move_broker))


def print_row(name: str, *columns: object) -> None:
    print(f"  {name:44}" + "".join(f"{column:>16}" for column in columns), flush=True)


def report(histories: Sequence[list[Event]], periods: Sequence[Period]) -> bool:
    complaints = [list(check_history.complaints(history)) for history in histories]
    counts = [counts_of(*pair) for pair in zip(histories, complaints, strict=True)]
    print_row("", *TOPICS)
    for name in counts[0]:
        print_row(name, *(one[name] for one in counts))
    print_row("longest pause in s, producers / consumer")
    for period in periods:
        print_row(f"  {period.name}", *(" / ".join(f"{longest_pause_s(history, operation, period):.2f}"
                                                   for operation in ("ok", "poll")) for history in histories))
    for topic, found in zip(TOPICS, complaints, strict=True):
        for complaint in found[:check_history.SHOWN_MAX]:
            print(f"  FAILED: {topic}: {complaint}")
    return not any(complaints) and not any(one["failed sends"] for one in counts)


@dataclasses.dataclass(frozen=True)
class ChangesRow:
    kind: str
    changes: Sequence[Change]
    load_program: pathlib.Path

    def __call__(self, network: Network, folder: pathlib.Path) -> bool:
        way = ThroughProxy()
        with contextlib.ExitStack() as stack:
            cluster = stack.enter_context(started_cluster(network, folder, self.kind, [BOTH_ROLES] * 3, SETTINGS, way))
            for topic in TOPICS:
                create_placed_topic(cluster.nodes[0].address, topic, ON_THREE_NODES)
                cluster.wait_until_whole(topic, PARTITIONS)
            accesses = Access(cluster.bootstrap), stack.enter_context(way.open(network, cluster))
            loads = [stack.enter_context(WatchedLoad(topic, self.load_program, folder, access))
                     for topic, access in zip(TOPICS, accesses, strict=True)]
            periods = self.apply_changes(Scene(network, cluster, loads))
            histories = [load.finish() for load in loads]
        return report(histories, periods)

    def apply_changes(self, scene: Scene) -> list[Period]:
        scene.settle()
        periods = []
        for name, change in self.changes:
            print(f"  {name} ...", flush=True)
            began_ns = time.monotonic_ns()
            change(scene)
            scene.settle()
            periods.append(Period(name, began_ns, time.monotonic_ns()))
        return periods
