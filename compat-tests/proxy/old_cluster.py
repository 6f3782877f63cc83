"""Runs Apache Kafka 2.1, the oldest release that the proxy supports, with its ZooKeeper."""

import contextlib
import pathlib
import typing
from collections.abc import Iterator

from harness.cluster.zookeeper import java_server, zookeeper_server
from harness.free_ports import free_ports

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
PARTITIONS = 2
SETTINGS = """\
broker.id=1
zookeeper.connect={zookeeper}
zookeeper.session.timeout.ms=60000
log.dirs=data
listeners=PLAINTEXT://{plain},SASL_PLAINTEXT://{sasl}
sasl.enabled.mechanisms=PLAIN
listener.name.sasl_plaintext.plain.sasl.jaas.config={module} user_proxy="secret" user_alice="secret";
authorizer.class.name=kafka.security.auth.SimpleAclAuthorizer
super.users=User:ANONYMOUS;User:proxy
num.partitions={partitions}
log.cleaner.enable=false
group.initial.rebalance.delay.ms=0
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
"""


class OldCluster(typing.NamedTuple):
    plain: str  # Its clients may do everything.
    sasl: str  # The user proxy may do everything, and alice nothing.


@contextlib.contextmanager
def old_cluster(folder: pathlib.Path) -> Iterator[OldCluster]:
    ports = free_ports(3)
    zookeeper, plain, sasl = (f"127.0.0.1:{port}" for port in ports)
    settings = SETTINGS.format(zookeeper=zookeeper, plain=plain, sasl=sasl, module=PLAIN, partitions=PARTITIONS)
    (folder / "server.properties").write_text(settings)
    with zookeeper_server("2.1", folder, ports[0]), java_server("2.1", folder, plain, "kafka.Kafka", "server.properties"):
        yield OldCluster(plain, sasl)
