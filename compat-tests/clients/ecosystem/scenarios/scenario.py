"""What the scenarios share: a cluster of three nodes, a program under test, records through kcat, and the printed line."""

import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import time
import typing
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable, Mapping, Sequence

from harness import commands, kafka_messages
from harness.broker_process import die_with_parent
from harness.cluster.cluster import Cluster
from harness.group_messages import committed_offsets, coordinator_of
from harness.paths import HARNESS
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.test_cache import CannotPrepare, kafka_jars, made_once, step, unpacked_archive

HERE = pathlib.Path(__file__).resolve().parent
NODES = 3
PARTITIONS = 3
SETTINGS = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3"}
WAIT_SECONDS_MAX = 300
REQUEST_SECONDS_MAX = 120
POLL_SECONDS = 0.5
LOG_LINES = 40


class Record(typing.NamedTuple):
    partition: int
    offset: int
    timestamp: int
    key: str | None
    value: str | None
    headers: tuple[str, ...]  # Names and values in turn.


class Program:
    """A process whose output goes to NAME.log in `folder`.  It runs inside a `with` block and can be started again."""

    def __init__(self, folder: pathlib.Path, name: str, command: Sequence[str | pathlib.Path]) -> None:
        self.folder, self.name, self.command = folder, name, [str(word) for word in command]
        self.log = folder / f"{name}.log"

    def __enter__(self) -> "Program":
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.kill()

    def start(self) -> None:
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(self.command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            preexec_fn=die_with_parent)

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        self.process.send_signal(signal.SIGTERM)
        self.process.wait(WAIT_SECONDS_MAX)

    def wait_for(self, what: str, condition: Callable[[], object]) -> None:
        """Blocks until the condition holds.  Fails as soon as the process ends."""
        eventually(f"{what} ({self.name})", condition, WAIT_SECONDS_MAX, POLL_SECONDS, self.process)


def three_nodes(folder: pathlib.Path) -> Cluster:
    return Cluster(folder / "cluster", SETTINGS, [None] * NODES)


def one_kafka_node(folder: pathlib.Path) -> Cluster:
    keys = ("offsets.topic.replication.factor", "transaction.state.log.replication.factor", "transaction.state.log.min.isr",
            "default.replication.factor", "min.insync.replicas")
    return Cluster(folder / "kafka", SETTINGS | dict.fromkeys(keys, "1"), ["kafka"])


def create_topic(cluster: Cluster, topic: str, configs: dict[str, str] | None = None) -> None:
    """Returns when every node knows the topic, which has a replica on each."""
    with RawConnection(cluster.nodes[0].address, timeout=REQUEST_SECONDS_MAX) as connection:
        error = kafka_messages.create_topic(connection, topic, PARTITIONS, configs, len(cluster.nodes))
    assert error == 0, f"failed to create {topic}: error {error}"
    cluster.wait_until_whole(topic, PARTITIONS, len(cluster.nodes))


def kcat(cluster: Cluster, *arguments: str, text: str = "") -> str:
    return commands.kcat(cluster.bootstrap, *arguments, text=text)


def write(cluster: Cluster, topic: str, records: Iterable[tuple[str, str]], *options: str) -> None:
    """Writes keys and values.  `options` are those of kcat."""
    kcat(cluster, "-P", "-t", topic, "-K", "\t", "-X", "enable.idempotence=true", *options,
         text="".join(f"{key}\t{value}\n" for key, value in records))


def read(cluster: Cluster, topic: str, isolation: str = "read_committed") -> list[Record]:
    """Returns the records of a topic, ordered by partition and offset."""
    printed = kcat(cluster, "-C", "-t", topic, "-o", "beginning", "-e", "-J", "-X", f"isolation.level={isolation}",
                   "-X", "fetch.wait.max.ms=1")
    return sorted(Record(one["partition"], one["offset"], one["ts"], one["key"], one["payload"], tuple(one.get("headers", ())))
                  for one in map(json.loads, printed.splitlines()))


def consume(cluster: Cluster, group: str, topic: str, count: int) -> list[str]:
    """Reads `count` records as the only member of a group, commits, and returns their values."""
    return kcat(cluster, "-G", group, "-c", str(count), "-X", "auto.offset.reset=earliest", topic).splitlines()


def next_offsets(records: list[Record]) -> dict[int, int]:
    """Returns the offset behind the last record of each partition."""
    return {record.partition: record.offset + 1 for record in records}


def group_offsets(cluster: Cluster, group: str, topic: str) -> dict[int, int]:
    """Returns the committed offset of each partition that has one.  Empty while the group has no coordinator."""
    try:
        offsets = committed_offsets(coordinator_of(cluster.nodes[0].address, group), group, topic, PARTITIONS)
    except OSError:
        return {}
    return {partition: offset for partition, offset in offsets.items() if offset >= 0}


def expect_same(what: str, seen: Sequence[object], wanted: Sequence[object]) -> None:
    for place, (one, other) in enumerate(zip(seen, wanted, strict=False)):
        assert one == other, f"{what}: item {place} is {one}, not {other}"
    assert len(seen) == len(wanted), f"{what}: {len(seen)} items, not {len(wanted)}"


def http(method: str, url: str, body: object = None) -> tuple[int, typing.Any]:
    """Sends JSON.  Returns the status and the JSON of a successful response; the status is 0 without a response."""
    request = urllib.request.Request(url, None if body is None else json.dumps(body).encode(),
                                     {"Content-Type": "application/json"}, method=method)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=REQUEST_SECONDS_MAX) as response:
            return response.status, json.loads(response.read() or "null")
    except urllib.error.HTTPError as refusal:
        return refusal.code, None
    except OSError:
        return 0, None


def properties(file: pathlib.Path, settings: Mapping[str, object]) -> str:
    """Writes a file of Java properties, and returns its path."""
    file.write_text("".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8")
    return str(file)


def install_packages(name: str) -> None:
    """Installs what is missing of a set of harness/packages.sh.  sudo may ask for a password."""
    command = ["bash", "-ec", '. "$0"; install_packages "$1"', str(HARNESS / "packages.sh"), name]
    if subprocess.run(command, check=False).returncode != 0:
        raise CannotPrepare(f"failed to install the Debian packages of the set {name}")


def version_of(jars: pathlib.Path, artifact: str) -> str:
    """Returns the version in the name of a jar below `jars`."""
    return next(jars.rglob(f"{artifact}-[0-9]*.jar")).stem.removeprefix(f"{artifact}-")


def unpacked(name: str) -> pathlib.Path:
    """Returns the contents of the archive that NAME/pom.xml names."""
    return unpacked_archive(f"ecosystem-{name}", HERE / name)


def compiled(name: str) -> pathlib.Path:
    """Returns the classes of NAME/*.java, compiled against the jars of NAME/pom.xml."""
    sources = sorted((HERE / name).glob("*.java"))
    return made_once(f"ecosystem-{name}", [HERE / name / "pom.xml", *sources], lambda folder: step(
        "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", folder, "-cp", f"{kafka_jars(HERE / name)}/*", *sources))


def run(check: Callable[[pathlib.Path], str], verdict: str = "ok") -> None:
    """Runs the check in a new folder, prints the summary that it returns, and ends the process."""
    name, began = pathlib.Path(sys.argv[0]).stem, time.monotonic()
    with tempfile.TemporaryDirectory(prefix=f"{name}-") as folder:
        try:
            summary = check(pathlib.Path(folder))
        except (AssertionError, CannotPrepare, RuntimeError, subprocess.SubprocessError) as failure:
            for log in sorted(pathlib.Path(folder).glob("*.log")):
                print(f"-- the end of {log.name}", *log.read_text(errors="replace").splitlines()[-LOG_LINES:], sep="\n")
            print(f"FAILED {name}: {failure}")
            sys.exit(1)
    print(f"{verdict} {name}: {summary} ({time.monotonic() - began:.0f} s)")
    sys.exit(0)
