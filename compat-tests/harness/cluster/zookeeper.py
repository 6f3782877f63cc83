"""Releases of Apache Kafka that need ZooKeeper: the folders of compat-tests/harness/zookeeper_releases."""

import contextlib
import pathlib
import subprocess
from collections.abc import Iterator

from harness.broker_process import START_SECONDS_MAX, die_with_parent
from harness.cluster.cluster import Cluster, Node
from harness.cluster.machines import LOOPBACK
from harness.free_ports import free_ports
from harness.java_jars import jars
from harness.paths import HARNESS
from harness.polling import eventually
from harness.raw_connection import accepts_connections

RELEASES = HARNESS / "zookeeper_releases"
LOGGING = """\
log4j.rootLogger=WARN,out
log4j.appender.out=org.apache.log4j.ConsoleAppender
log4j.appender.out.layout=org.apache.log4j.SimpleLayout
"""


def java_command(release: str, folder: pathlib.Path) -> list[str]:
    """Returns the command that a main class follows.  `folder` has log4j.properties."""
    return ["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-Dzookeeper.admin.enableServer=false",
            "-cp", f"{folder}:{jars(RELEASES / release)}/*"]


@contextlib.contextmanager
def java_server(release: str, folder: pathlib.Path, address: str, *arguments: str) -> Iterator[None]:
    path = folder / "java.log"
    with open(path, "ab") as log:
        process = subprocess.Popen([*java_command(release, folder), *arguments], cwd=folder, stdout=log, stderr=log,
                                   preexec_fn=die_with_parent)
    try:
        eventually(lambda: f"{arguments[0]} listens\n{path.read_text()}", lambda: accepts_connections(address), START_SECONDS_MAX,
                   process=process)
        yield
    finally:
        process.kill()
        process.wait()


def zookeeper_server(release: str, folder: pathlib.Path, port: int) -> contextlib.AbstractContextManager[None]:
    (folder / "log4j.properties").write_text(LOGGING)
    (folder / "zoo.cfg").write_text(f"dataDir=zookeeper\nclientPortAddress=127.0.0.1\nclientPort={port}\nforceSync=no\n")
    return java_server(release, folder, f"127.0.0.1:{port}", "org.apache.zookeeper.server.ZooKeeperServerMain", "./zoo.cfg")


class ZooKeeperNode(Node):
    def command(self) -> list[str]:
        overrides = [word for key, value in self.settings.items() for word in ("--override", f"{key}={value}")]
        return [*java_command(self.kind.removeprefix("kafka-"), self.directory.parent), "kafka.Kafka", str(self.file), *overrides]


class ZooKeeperCluster(Cluster):
    """Brokers with ids from 0, and one ZooKeeper server."""

    def __init__(self, folder: pathlib.Path, release: str, size: int, settings: dict[str, str]) -> None:
        super().__init__(folder, settings, kinds=())
        self.release = release
        self.zookeeper = contextlib.ExitStack()
        self.zookeeper_port, *ports = free_ports(1 + size)
        for node_id, port in enumerate(ports):
            node = ZooKeeperNode(folder, LOOPBACK, node_id, f"kafka-{release}", settings, (port, 0), "broker")
            node.directory.mkdir(parents=True)
            node.file.write_text(f"broker.id={node_id}\nlisteners={node.listeners}\nlog.dirs={node.data}\n"
                                 f"zookeeper.connect=127.0.0.1:{self.zookeeper_port}\nzookeeper.session.timeout.ms=60000\n")
            self.nodes.append(node)

    def __enter__(self) -> Cluster:
        self.zookeeper.enter_context(zookeeper_server(self.release, self.folder, self.zookeeper_port))
        return super().__enter__()

    def __exit__(self, failure: object, *_: object) -> None:
        super().__exit__(failure)
        self.zookeeper.close()
