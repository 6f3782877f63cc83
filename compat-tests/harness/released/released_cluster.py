"""Three nodes, each with a program of its own: that of a release, or the one under test."""

import pathlib
import shutil
from collections.abc import Sequence

from harness.cluster.cluster import Cluster, Node
from harness.cluster.machines import LOOPBACK, Machine
from harness.free_ports import free_ports
from harness.released.routing_client import RoutingClient

CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw"
TENANT = "acme"
FOR_EVER = 2_000_000_000  # Nothing expires, however old the files are when they are opened.

SETTINGS = f"""\
process.roles=broker,controller
controller.listener.names=CONTROLLER
inter.broker.listener.name=PLAINTEXT
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TENANT:PLAINTEXT
log.dirs=data
muir.shards=2
muir.tenants.listeners=TENANT
muir.encryption.key.dir=keys
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
auto.create.topics.enable=false
default.replication.factor=3
min.insync.replicas=2
offsets.topic.num.partitions=3
transaction.state.log.num.partitions=3
share.coordinator.state.topic.num.partitions=1
metadata.log.max.record.bytes.between.snapshots=4000
broker.heartbeat.interval.ms=300
broker.session.timeout.ms=4000
replica.fetch.backoff.ms=100
group.initial.rebalance.delay.ms=0
group.streams.initial.rebalance.delay.ms=0
log.retention.ms=-1
offsets.retention.minutes={FOR_EVER}
transaction.abort.timed.out.transaction.cleanup.interval.ms={FOR_EVER}
transaction.remove.expired.transaction.cleanup.interval.ms={FOR_EVER}
""" + "".join(f"group.{kind}.{key}=900000\n" for kind in ("consumer", "share", "streams")
              for key in ("session.timeout.ms", "max.session.timeout.ms"))


class ReleasedNode(Node):
    """Its folder has all that it needs: `data`, `keys`, and `common.properties`, the settings without addresses."""

    def __init__(self, folder: pathlib.Path, machine: Machine, node_id: int, ports: Sequence[int]) -> None:
        super().__init__(folder, machine, node_id, "muir", None, ports[:2])
        self.tenant_address = f"{machine.host}:{ports[2]}"
        self.program = self.directory / "muir"
        self.common = self.directory / "common.properties"

    def create(self) -> None:
        (self.directory / "keys").mkdir(parents=True)
        (self.directory / "keys" / f"{TENANT}.key").write_text(str(self.node_id) * 64 + "\n")
        self.common.write_text(f"node.id={self.node_id}\n{SETTINGS}")

    def write_addresses(self, quorum: str) -> None:
        self.file.write_text(f"{self.common.read_text()}{quorum}\nlisteners={self.listeners},TENANT://{self.tenant_address}\n"
                             .replace("=data\n", f"={self.data}\n").replace("=keys\n", f"={self.directory / 'keys'}\n"))

    def install(self, program: pathlib.Path) -> None:
        """Replaces the file of the program, as a package manager does."""
        new = self.directory / "muir.new"
        try:
            new.hardlink_to(program.resolve())
        except OSError:
            shutil.copy(program, new)
        new.replace(self.program)
        new.unlink(missing_ok=True)  # A rename does nothing if both are the same file.


class ReleasedCluster(Cluster):
    """Only a static quorum can start at other addresses than those with which its files were written."""

    def __init__(self, folder: pathlib.Path, machine: Machine = LOOPBACK, is_static: bool = True) -> None:
        self.is_static = is_static
        super().__init__(folder, machines=[machine] * 3)
        self.cluster_id = CLUSTER_ID
        self.operator = RoutingClient([node.address for node in self.nodes])
        self.tenant = RoutingClient([node.tenant_address for node in self.nodes])

    def new_nodes(self, kinds: Sequence[str | None], machines: Sequence[Machine], roles: Sequence[str]) -> Sequence[Node]:
        ports = free_ports(3 * len(machines))
        return [ReleasedNode(self.folder, machine, i + 1, ports[3 * i:3 * i + 3]) for i, machine in enumerate(machines)]

    def prepare(self, node: Node, format_options: Sequence[str]) -> None:
        node.format_options = [] if self.is_static else list(format_options)

    def __enter__(self) -> "ReleasedCluster":
        """Starts nothing: create() or open() follows."""
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.operator.close()
        self.tenant.close()
        super().__exit__(failure)

    def create(self, program: pathlib.Path) -> None:
        """Formats new directories, and starts the nodes."""
        for node in self.nodes:
            node.create()
        self._install(program)
        for node in self.nodes:
            node.format_for(self.cluster_id, node.format_options)
        self.start()

    def open(self, program: pathlib.Path) -> None:
        """Starts the nodes on directories that exist."""
        self._install(program)
        self.start()

    def stop(self) -> None:
        """Stops all nodes at once, and fails unless each ends cleanly."""
        for node in self.nodes:
            node.process.terminate()
        for node in self.nodes:
            node.stop()

    def _install(self, program: pathlib.Path) -> None:
        if self.is_static:
            quorum = "controller.quorum.voters=" + ",".join(f"{node.node_id}@{node.controller}" for node in self.nodes)
        else:
            quorum = "controller.quorum.bootstrap.servers=" + ",".join(self.controllers)
        for node in self.nodes:
            node.write_addresses(quorum)
            node.install(program)
