"""Runs Apache Kafka 2.1, the oldest release that the proxy supports, with its ZooKeeper."""

import contextlib
import pathlib
import subprocess
import typing
from collections.abc import Iterator

from harness.broker_process import START_SECONDS_MAX, die_with_parent
from harness.free_ports import free_ports
from harness.java_jars import jars
from harness.polling import eventually
from harness.raw_connection import accepts_connections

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
LOGGING = """\
log4j.rootLogger=WARN,out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.SimpleLayout
"""


class OldCluster(typing.NamedTuple):
    plain: str  # Its clients may do everything.
    sasl: str  # The user proxy may do everything, and alice nothing.


@contextlib.contextmanager
def java_server(folder: pathlib.Path, address: str, *arguments: str) -> Iterator[None]:
    classes = f"{folder}:{jars(pathlib.Path(__file__).parent / 'kafka-2.1')}/*"
    command = ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.admin.enableServer=false", "-cp", classes]
    path = folder / "java.log"
    with open(path, "ab") as log:
        process = subprocess.Popen([*command, *arguments], cwd=folder, stdout=log, stderr=log, preexec_fn=die_with_parent)
    try:
        eventually(lambda: f"{arguments[0]} listens\n{path.read_text()}", lambda: accepts_connections(address), START_SECONDS_MAX,
                   process=process)
        yield
    finally:
        process.kill()
        process.wait()


@contextlib.contextmanager
def old_cluster(folder: pathlib.Path) -> Iterator[OldCluster]:
    ports = free_ports(3)
    zookeeper, plain, sasl = (f"127.0.0.1:{port}" for port in ports)
    (folder / "log4j.properties").write_text(LOGGING)
    (folder / "zoo.cfg").write_text(f"dataDir=zookeeper\nclientPortAddress=127.0.0.1\nclientPort={ports[0]}\nforceSync=no\n")
    settings = SETTINGS.format(zookeeper=zookeeper, plain=plain, sasl=sasl, module=PLAIN, partitions=PARTITIONS)
    (folder / "server.properties").write_text(settings)
    with (java_server(folder, zookeeper, "org.apache.zookeeper.server.ZooKeeperServerMain", "./zoo.cfg"),
          java_server(folder, plain, "kafka.Kafka", "server.properties")):
        yield OldCluster(plain, sasl)
