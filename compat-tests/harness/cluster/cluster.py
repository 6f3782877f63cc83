"""Several nodes that are one cluster.  By default each is a controller and a broker."""

import pathlib
import signal
from collections.abc import Sequence

from harness.broker_process import Broker, new_cluster_id
from harness.cluster.cluster_state import elect_preferred_leaders, partitions_of
from harness.cluster.machines import LOOPBACK, Machine
from harness.disk.loop_disk import LoopDisk
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.raw_connection import accepts_connections

BOTH_ROLES = "broker,controller"

SETTINGS = """\
process.roles={roles}
node.id={node_id}
listeners={listeners}
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers={controllers}
log.dirs={data}
metadata.log.dir={metadata}
offsets.topic.replication.factor=3
default.replication.factor=3
min.insync.replicas=2
"""

new_directory_id = new_cluster_id  # Both are UUIDs that do not begin with a dash.


class Node(Broker):
    """A node whose directories the cluster formats."""

    has_tls_in_file = False

    def __init__(self, folder: pathlib.Path, machine: Machine, node_id: int, kind: str | None,
                 settings: dict[str, str] | None, ports: Sequence[int], roles: str = BOTH_ROLES) -> None:
        super().__init__(folder / f"node-{node_id}", kind=kind, settings=settings, node_id=node_id)
        self.machine, self.runner = machine, machine.runner
        disk = machine.disk or self.directory
        self.data = disk / "data"
        self.metadata = (disk if machine.has_metadata_on_disk else self.directory) / "metadata"
        self.roles = roles
        self.port, self.controller_port = ports
        self.controller = f"{machine.name}:{self.controller_port}"

    def write_settings(self, controllers: Sequence[str]) -> None:
        self.directory.mkdir(parents=True)
        self.file.write_text(SETTINGS.format(roles=self.roles, node_id=self.node_id, listeners=self.listeners,
                                             controllers=",".join(controllers), data=self.data, metadata=self.metadata))

    @property
    def listeners(self) -> str:
        by_role = {"broker": f"PLAINTEXT://{self.address}", "controller": f"CONTROLLER://{self.controller}"}
        return ",".join(by_role[role] for role in self.roles.split(","))

    @property
    def address(self) -> str:
        return f"{self.machine.name}:{self.port}" if "broker" in self.roles else self.controller

    def format(self) -> None:
        raise RuntimeError("the cluster formats its nodes")

    def answers(self) -> bool:
        """A listener with TLS does not answer the plain request of the base class; that it is open must do."""
        if "SSL" not in self.settings.get("listener.security.protocol.map", "") and not self.has_tls_in_file:
            return bool(super().answers())
        return accepts_connections(self.address)


def start_all(nodes: Sequence[Node]) -> None:
    """Starts the nodes at once: none is ready before most of them run."""
    for node in nodes:
        node.launch()
    for node in nodes:
        node.wait_until_ready()


def kill_all(nodes: Sequence[Node], shows_logs: bool = False) -> None:
    for node in nodes:
        if shows_logs:
            print(f"-- the end of the log of node {node.node_id}, {node.kind}\n{node.log_tail()}")
        node.kill()


def cut_power(nodes: Sequence[Node], disks: Sequence[LoopDisk]) -> None:
    """Ends all nodes in the same moment.  Their disks lose what is not synced."""
    for node in nodes:
        node.process.send_signal(signal.SIGSTOP)
    for node, disk in zip(nodes, disks, strict=True):
        disk.cut_power(node.kill)


class Cluster:
    """One node of each of `kinds`, in folders below `folder`.  Each runs on its own of `machines`, or all on this one.

    `nodes` are those with the role of a broker, `pure_controllers` the others.
    """

    def __init__(self, folder: pathlib.Path, settings: dict[str, str] | None = None,
                 kinds: Sequence[str | None] = (None,) * 3, machines: Sequence[Machine] = (),
                 roles: Sequence[str] = (), format_options: Sequence[str] = (), first_id: int = 1) -> None:
        self.first_id = first_id
        self.folder, self.settings, self.cluster_id = folder, settings, new_cluster_id()
        machines = machines or [LOOPBACK] * len(kinds)
        roles = roles or [BOTH_ROLES] * len(kinds)
        nodes = self.new_nodes(kinds, machines, roles)
        self.nodes = [node for node in nodes if "broker" in node.roles]
        self.pure_controllers = [node for node in nodes if node not in self.nodes]
        voters = [node for node in nodes if "controller" in node.roles]
        self.controllers = [node.controller for node in voters]
        initial = ",".join(f"{node.node_id}@{node.controller}:{new_directory_id()}" for node in voters)
        for node in nodes:
            voting = ["--initial-controllers", initial] if node in voters else []
            self.prepare(node, [*format_options, *voting])

    def new_nodes(self, kinds: Sequence[str | None], machines: Sequence[Machine], roles: Sequence[str]) -> Sequence[Node]:
        ports = free_ports(2 * len(kinds))
        return [Node(self.folder, machines[i], self.first_id + i, kind, self.settings, ports[2 * i:2 * i + 2], roles[i])
                for i, kind in enumerate(kinds)]

    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        node.write_settings(self.controllers)
        node.format_for(self.cluster_id, format_options)

    @property
    def all_nodes(self) -> list[Node]:
        return self.pure_controllers + self.nodes

    def __enter__(self) -> "Cluster":
        try:
            self.start()
        except BaseException as failure:
            self.__exit__(failure)
            raise
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        kill_all(self.all_nodes, shows_logs=bool(failure))

    def start(self) -> None:
        start_all(self.all_nodes)

    def join(self) -> Node:
        """Starts one more node.  Its controller is no voter yet."""
        node = Node(self.folder, LOOPBACK, max(node.node_id for node in self.nodes) + 1, None, self.settings,
                    free_ports(2))
        node.write_settings(self.controllers)
        node.format_for(self.cluster_id, ["--no-initial-controllers"])
        node.start()
        self.nodes.append(node)
        return node

    def node(self, node_id: int) -> Node:
        return next(node for node in self.all_nodes if node.node_id == node_id)

    def is_whole(self, topic: str, partitions: int, replicas: int = 3) -> bool:
        """Every node says that every partition has a leader, and all its replicas in sync."""
        try:
            states = [partitions_of(node.address, topic) for node in self.nodes]
        except OSError:
            return False
        return all(len(state) == partitions and all(len(one.in_sync) == replicas and one.leader >= 0 for one in state)
                   for state in states)

    def wait_until_whole(self, topic: str, partitions: int, replicas: int = 3) -> None:
        eventually("all replicas are in sync", lambda: self.is_whole(topic, partitions, replicas), 90)

    def lead_by_preference(self, topic: str, node: Node) -> None:
        """Elects the preferred leaders, and returns when `node` knows that it leads a partition of the topic."""
        def leads() -> bool:
            elect_preferred_leaders(node.address)
            return any(one.leader == node.node_id for one in partitions_of(node.address, topic))
        eventually(f"node {node.node_id} leads", leads)

    @property
    def bootstrap(self) -> str:
        return ",".join(node.address for node in self.nodes)
