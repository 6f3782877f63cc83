"""The data directory that a released version wrote: two log directories, ACLs, users and what was served from it."""

import pathlib
import typing

from harness.broker_process import Broker
from harness.free_ports import free_ports

OPEN_TOPIC = "several-partitions"


class User(typing.NamedTuple):
    name: str
    password: str


ADMIN, ALICE = User("admin", "admin secret="), User("alice", "wonder land=")

SETTINGS = """\
process.roles=broker,controller
node.id=1
listeners=SASL_PLAINTEXT://127.0.0.1:{sasl_port},PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}
advertised.listeners=SASL_PLAINTEXT://127.0.0.1:{sasl_port},PLAINTEXT://127.0.0.1:{port}
listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:{controller_port}
sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512
log.dirs={log_dirs}
offsets.topic.replication.factor=1
offsets.topic.num.partitions=3
offsets.retention.minutes=2000000000
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
metadata.log.max.record.bytes.between.snapshots=4000
group.initial.rebalance.delay.ms=0
"""


class ReleasedDirectory:
    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.log_dirs = (folder / "first", folder / "second")
        self.served, self.security = folder / "served.txt", folder / "security.txt"
        self.sasl_address = ""

    def write_settings(self) -> None:
        port, controller_port, sasl_port = free_ports(3)
        self.sasl_address = f"127.0.0.1:{sasl_port}"
        (self.folder / "server.properties").write_text(SETTINGS.format(
            port=port, controller_port=controller_port, sasl_port=sasl_port, log_dirs=",".join(map(str, self.log_dirs))))

    def format(self) -> None:
        self.write_settings()
        self.broker("muir").format_for("4L6g3nShT-eMCtK--X86sw", [
            "--standalone", "--add-scram", f"SCRAM-SHA-512=[name={ADMIN.name},password={ADMIN.password}]"])

    def broker(self, kind: str | None = None, **settings: str) -> Broker:
        """A broker on the directory, with the settings that are written there."""
        broker = Broker(self.folder, kind, settings)
        broker.data = ",".join(map(str, self.log_dirs))
        return broker
