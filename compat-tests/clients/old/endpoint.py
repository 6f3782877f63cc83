"""A broker for old clients, and what current clients see of it."""

import contextlib
import dataclasses
import json
import pathlib
import subprocess
import typing
from collections.abc import Callable, Iterator, Sequence

from harness.broker_process import muir_program
from harness.polling import eventually
from harness.schema_client import Client, errors_in
from harness.schema_messages import Fields
from harness.security.sasl_broker import PASSWORD, PLAIN_MODULE, SaslBroker

USER = "alice"
PARTITIONS = 2
SECONDS_MAX = 120
POLL_SECONDS = 0.05
SUPER_USERS = f"User:ANONYMOUS;User:{USER}"
SETTINGS = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": SUPER_USERS,
            "auto.create.topics.enable": "false", "group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1",
            "transaction.state.log.num.partitions": "1"}
TENANT_LISTENERS = {"TENANT": "PLAINTEXT", "TENANT_SASL": "SASL_PLAINTEXT"}


class Record(typing.NamedTuple):
    partition: int
    offset: int
    key: str
    value: str


def run(command: Sequence[str | pathlib.Path], given: str = "") -> str:
    """Returns the output of a command, which has to succeed."""
    words = [str(word) for word in command]
    try:
        done = subprocess.run(words, input=given, capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
    except subprocess.TimeoutExpired as late:
        raise AssertionError(f"{' '.join(words)} did not end\n{(late.stderr or b'').decode()[-2000:]}") from None
    assert done.returncode == 0, f"{' '.join(words)} ended with {done.returncode}\n{done.stderr[-2000:]}"
    return done.stdout


@dataclasses.dataclass
class Endpoint:
    """The addresses of a cluster of one node, or of a tenant in it.  The methods use versions that Kafka 3.9 and 4 have."""

    name: str
    address: str
    sasl_address: str = ""

    def until(self, is_done: Callable[[Fields], object], name: str, version: int, /, **request: typing.Any) -> Fields:
        with contextlib.closing(Client(self.address)) as client:
            return client.until(is_done, name, version, **request)

    def must(self, name: str, version: int, /, **request: typing.Any) -> Fields:
        """Repeats a request until its response has no error."""
        return self.until(lambda response: not errors_in(response), name, version, **request)

    def topics(self) -> dict[str, int]:
        """Returns the number of partitions of each topic."""
        return {one.name: len(one.partitions) for one in self.must("Metadata", 7, topics=None).topics}

    def create_topic(self, topic: str) -> None:
        """Returns when the partitions have a leader, and groups a coordinator.  Some old clients do not wait for them."""
        self.must("CreateTopics", 4, timeout_ms=60_000, topics=[{"name": topic, "num_partitions": PARTITIONS, "replication_factor": 1}])
        partitions = [{"partition_index": partition, "timestamp": -1} for partition in range(PARTITIONS)]
        self.must("ListOffsets", 2, replica_id=-1, topics=[{"name": topic, "partitions": partitions}])
        self.must("FindCoordinator", 2, key=topic)
        self.committed(topic, topic)

    def write(self, topic: str, partition: int, pairs: Sequence[tuple[str, str]], *options: str) -> None:
        """Writes keys and values in format 2.  `options` are those of kcat."""
        run(["kcat", "-b", self.address, "-m", str(SECONDS_MAX), "-P", "-t", topic, "-p", str(partition), "-K", " ", *options],
            "".join(f"{key} {value}\n" for key, value in pairs))

    def read(self, topic: str) -> list[Record]:
        """Returns all records, ordered by partition and offset."""
        printed = run(["kcat", "-b", self.address, "-m", str(SECONDS_MAX), "-C", "-t", topic, "-o", "beginning", "-e", "-q", "-J",
                       "-X", "fetch.wait.max.ms=1", "-X", "check.crcs=true", "-X", "isolation.level=read_uncommitted"])
        return sorted(Record(one["partition"], one["offset"], one["key"], one["payload"]) for one in map(json.loads, printed.splitlines()))

    def committed(self, group: str, topic: str) -> dict[int, int]:
        """Returns the committed offset of each partition that has one."""
        response = self.must("OffsetFetch", 5, group_id=group, topics=[{"name": topic, "partition_indexes": range(PARTITIONS)}])
        return {row.partition_index: row.committed_offset for row in response.topics[0].partitions if row.committed_offset >= 0}

    def wait_for_commit(self, group: str, topic: str, offsets: dict[int, int], consumer: "subprocess.Popen[bytes]") -> None:
        eventually(lambda: f"the group {group} has committed {offsets}, not {self.committed(group, topic)}",
                   lambda: self.committed(group, topic) == offsets, SECONDS_MAX, POLL_SECONDS, consumer)


@contextlib.contextmanager
def endpoints(folder: pathlib.Path) -> Iterator[list[Endpoint]]:
    """Runs a broker of BROKER_KIND.  Yields its own endpoint, and for Muir also that of a tenant."""
    broker = SaslBroker(folder, settings=dict(SETTINGS))
    has_tenant = broker.kind == "muir"
    if has_tenant:
        broker.more_listeners |= TENANT_LISTENERS
        broker.settings["muir.tenants.listeners"] = ",".join(TENANT_LISTENERS)
        broker.lines = [f'listener.name.tenant_sasl.plain.sasl.jaas.config={PLAIN_MODULE} required user_{USER}="{PASSWORD}";']
    with broker:
        found = [Endpoint("cluster", broker.address, broker.sasl_address)]
        if has_tenant:
            run([muir_program(), "tenant", "create", "acme", "-b", broker.address, "--user", USER,
                 "--set", f"listeners={','.join(TENANT_LISTENERS)}", "--set", f"super.users={SUPER_USERS}"], PASSWORD)
            found.append(Endpoint("tenant", broker.addresses["TENANT"], broker.addresses["TENANT_SASL"]))
        yield found
