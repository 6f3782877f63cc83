"""What an operator does with the commands of `muir`.  The same steps run against Muir and against Apache Kafka."""

import pathlib
import re
import shlex

from harness.broker_process import Broker
from harness.free_ports import free_ports
from harness.kafka_messages import produce
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from operations.cli.group_members import SESSION_MS, Member
from operations.cli.session import INVALID_ARGUMENT, REFUSED, UNREACHABLE, Session

NOON = 1_769_860_800_000  # 2026-01-31T12:00:00Z
KINDS = ("classic", "consumer", "share", "streams")
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule"
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
    "super.users": "User:ANONYMOUS",
    "sasl.enabled.mechanisms": "SCRAM-SHA-256,SCRAM-SHA-512",
    **{f"listener.name.sasl_plaintext.scram-sha-{bits}.sasl.jaas.config": f"{SCRAM_MODULE} required;" for bits in (256, 512)},
    "offsets.topic.num.partitions": "1",
    "share.coordinator.state.topic.num.partitions": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "group.initial.rebalance.delay.ms": "0",
    "group.streams.initial.rebalance.delay.ms": "0",
    **{f"group.{kind}.{key}session.timeout.ms": str(SESSION_MS) for kind in KINDS[1:] for key in ("max.", "")},
}


def offsets(*rows: tuple[int | None, int | None]) -> list[dict[str, object]]:
    """Takes the offset and the lag of each partition of `orders`."""
    return [{"topic": "orders", "partition": i, "offset": offset, "lag": lag} for i, (offset, lag) in enumerate(rows)]


class Scenario(Session):
    def __init__(self, folder: pathlib.Path, kind: str) -> None:
        self.broker = Broker(folder / kind, kind)
        self.broker.format()
        super().__init__(self.broker.address)
        self.login_address = f"127.0.0.1:{free_ports(1)[0]}"
        self.broker.settings = dict(SETTINGS)
        for key, value in re.findall(r"^(.*listeners)=(.*)$", self.broker.file.read_text(), re.MULTILINE):
            self.broker.settings[key] = f"{value},SASL_PLAINTEXT://{self.login_address}"
        self.varying = {str(self.broker.directory): "DIRECTORY"}  # Maps text that differs by cluster to a placeholder.

    def play(self) -> list[str]:
        """Runs on the launched broker.  Returns the lines of the transcript, without ids, ports and paths."""
        self.broker.wait_until_ready()
        for step in (self.topics, self.cluster, self.configs, self.groups, self.resets, self.acls, self.users, self.quotas,
                     self.deletions):
            step()
        return [line for command, output in self.transcript for line in self.normalize(command, output).splitlines()]

    def normalize(self, command: str, output: str) -> str:
        text = f"$ muir {command}\n{output}"
        text = re.sub(r"muir: Waiting for .*; retrying\n", "", text)
        for value, name in self.varying.items():
            text = text.replace(value, name)
        text = re.sub(r'(127\.0\.0\.1(:| +|","port":))\d{4,5}\b', r"\1PORT", text)
        if command.startswith("cluster describe"):  # The metadata log grows with time.
            text = re.sub(r'("high_watermark":|"log_end_offset":|High watermark: +|DIRECTORY-ID +(?=\d))\d+ *', r"\1N ", text)
        if command.startswith("cluster log-dirs"):  # So does the use of the disk.
            text = re.sub(r'("usable_bytes":|"total_bytes":)\d+|\b[\d.]+ [MGT]iB', r"\1N", text)
            text = re.sub(" +", " ", text)
        return text

    def topics(self) -> None:
        self.shows("topic list", {"topics": []}, "TOPIC PARTITIONS")
        self.does("topic create orders -c retention.ms=-1 -c segment.bytes=2000000", "orders: partitions 1, replication factor 1.")
        self.does("topic add-partitions orders --total 2", "now has 2 partitions")
        with RawConnection(self.address) as connection:
            for partition, seconds in (0, 0), (0, 1), (0, 2), (1, 0):
                assert produce(connection, "orders", partition, record_batch([b"a", b"b"], NOON + 1000 * seconds)).error == 0
        size = len(record_batch([b"a", b"b"], NOON))
        partitions = [{"partition": i, "leader": 1, "replicas": [1], "isr": [1], "start_offset": 0, "end_offset": 2 * batches,
                       "size_bytes": size * batches} for i, batches in enumerate((3, 1))]
        wanted = {"partitions": partitions, "size_bytes": 4 * size, "configs": {"retention.ms": "-1", "segment.bytes": "2000000"}}
        self.varying[self.shows("topic describe orders", wanted, f"0 1 1 1 0 6 {3 * size} B")["id"]] = "TOPIC-ID"
        self.shows("topic list", {"topics": [{"name": "orders", "partition_count": 2, "offline_count": 0}]}, "orders 2 1 0 0")
        self.shows("topic create orders", {"error": {"name": "TOPIC_ALREADY_EXISTS"}}, "already exists", REFUSED)
        self.fails("topic create wide -r 2", "INVALID_REPLICATION_FACTOR")
        self.fails("topic create 'a\x1b[2Jb'", "a\\u001b[2Jb")
        self.fails("topic create odd -c no.such.key=1", "INVALID_CONFIG")
        self.fails("topic create odd -c retention.ms", "Expected KEY=VALUE", INVALID_ARGUMENT)
        self.fails("topic add-partitions orders --total 1", "INVALID_PARTITIONS")
        self.fails("topic describe missing", "The topic missing does not exist")

    def cluster(self) -> None:
        broker = {"id": 1, "host": "127.0.0.1", "port": int(self.address.split(":")[1]), "rack": None, "is_fenced": False}
        wanted = {"brokers": [broker], "quorum": {"leader_id": 1, "voters": [{"id": 1, "lag": 0}], "observers": []}, "warnings": []}
        described = self.shows("cluster describe", wanted, "Quorum leader: 1")
        assert f"cluster.id={described['cluster_id']}\n" in (self.broker.data / "meta.properties").read_text()
        assert {"name": "kraft.version", "level": 1, "supported_min": 0, "supported_max": 1} in described["features"]
        self.varying |= {described["cluster_id"]: "CLUSTER-ID", described["quorum"]["voters"][0]["directory_id"]: "DIRECTORY-ID"}
        self.shows("cluster health", {"is_healthy": True, "topic_count": 1, "partition_count": 2}, "Healthy: yes")
        replicas = [{"topic": "orders", "partition": partition, "is_future": False} for partition in (0, 1)]
        wanted = {"log_dirs": [{"broker_id": 1, "path": str(self.broker.data), "error": None, "replicas": replicas}]}
        self.shows("cluster log-dirs", wanted, f"1 {self.broker.data} 2")

    def configs(self) -> None:
        self.does("config delete --topic orders segment.bytes", "Deleted segment.bytes for topic orders.")
        kept = [{"name": "retention.ms", "value": "-1"}]
        for resource, key, value, source, others in (
                ("--topic orders", "cleanup.policy", "compact,delete", "TOPIC", kept),
                ("--broker 1", "log.cleaner.threads", "2", "BROKER", []),
                ("--broker-defaults", "message.max.bytes", "2000000", "DEFAULT_BROKER", [{"name": "min.insync.replicas"}]),
                ("--group billing", "share.auto.offset.reset", "earliest", "GROUP", []),
                ("--client-metrics all", "interval.ms", "5000", "CLIENT_METRICS", [])):
            self.does(f"config set {resource} {key}={value} --yes", f"Set {key} for")
            config = {"name": key, "value": value, "source": f"DYNAMIC_{source}_CONFIG"}
            self.shows(f"config describe {resource}", {"configs": [config, *others]}, f"{key} DYNAMIC_{source}_CONFIG {value}")
            self.does(f"config delete {resource} {key}", f"Deleted {key} for")
            self.shows(f"config describe {resource}", {"configs": others})
        self.does("config describe --topic orders --all", "cleanup.policy DEFAULT_CONFIG delete")
        self.fails("config set --topic orders retention.ms=soon", "INVALID_CONFIG")
        self.fails("config describe --topic missing", "UNKNOWN_TOPIC_OR_PARTITION")
        self.fails("config describe --broker 7", "No running broker has the id 7")

    def groups(self) -> None:
        self.fails("group describe missing", "The group missing does not exist")  # The coordinator is ready afterwards.
        for kind in KINDS:
            member = Member(self.address, kind, "orders", 2)
            member.heartbeat()
            if kind == "classic":
                self.varying[member.id] = "MEMBER-ID"
            members = [{"member_id": member.id, "client_id": "raw", "assignment": [{"topic": "orders", "partitions": [0, 1]}]}]
            lags = (None, None, None) if kind == "share" else (8, 6, 2)
            wanted = {"type": kind, "state": "Stable", "members": members, "lag": lags[0],
                      "offsets": offsets((None, lags[1]), (None, lags[2]))}
            self.shows(f"group describe {kind}", wanted, f"orders 0 - 6 {lags[1] or 'unknown'} {member.id}", before=member.heartbeat)
            self.fails(f"group reset-offsets {kind} --topic orders --to-latest --execute", "has members")
            self.fails(f"group delete {kind} --yes", "NON_EMPTY_GROUP")
            member.leave()
            self.does(f"group reset-offsets {kind} --topic orders --to-offset 3 --execute", "orders 0 - 3 orders 1 - 2")
            wanted = {"type": kind, "state": "Empty", "members": [], "lag": 3, "offsets": offsets((3, 3), (2, 0))}
            self.shows(f"group describe {kind}", wanted, "orders 0 3 6 3 -")
        self.shows("group list", {"groups": [{"group_id": kind, "type": kind, "state": "Empty"} for kind in KINDS]}, "share share Empty")

    def resets(self) -> None:
        for position, first, second in (("--to-earliest", 0, 0), ("--to-latest", 6, 2), (f"--to-time {NOON}", 0, 0),
                                        ("--to-time 2026-01-31T12:00:01", 2, 2), ("--to-time 2026-01-31T13:00:01.5+01:00", 4, 2)):
            wanted = [{"old_offset": 3, "new_offset": first}, {"old_offset": 2, "new_offset": second}]
            self.shows(f"group reset-offsets classic --all-topics {position}", {"offsets": wanted}, "Nothing was changed")
        self.does("group reset-offsets classic --topic orders:1 --to-earliest --execute", "NEW-OFFSET orders 1 2 0 Reset")
        self.shows("group describe classic", {"lag": 5, "offsets": offsets((3, 3), (0, 2))})
        self.fails("group reset-offsets classic --topic orders:2 --to-earliest", "has no partition 2")
        self.fails("group reset-offsets missing --all-topics --to-earliest", "GROUP_ID_NOT_FOUND")
        for wrong in "--topic orders: --to-latest", "--all-topics --to-time 2026-02-30T00:00:00", "--all-topics --to-offset 1x":
            self.fails(f"group reset-offsets classic {wrong} --execute", "needs", INVALID_ARGUMENT)
        name = "a\x1b]0;x\x07\n\x9b\u202eé"
        self.does(f"group reset-offsets {shlex.quote(name)} --topic orders --to-latest --execute", "Reset")
        self.shows(f"group describe {shlex.quote(name)}", {"group_id": name}, r"a\u001b]0;x\u0007\u000a\u009b\u202eé")
        assert all(output.replace("\n", "").isprintable() for _, output in self.transcript)
        self.does(f"group delete {shlex.quote(name)} --yes", "Deleted the group")

    def acls(self) -> None:
        self.does("acl add --principal User:alice --operation Write --operation Read --resource topic:ord --pattern-type prefixed",
                  "TOPIC ord PREFIXED User:alice * READ ALLOW TOPIC ord PREFIXED User:alice * WRITE ALLOW")
        self.does("acl add --principal User:bob --operation all --resource cluster --host 10.0.0.1 --permission deny",
                  "CLUSTER kafka-cluster LITERAL User:bob 10.0.0.1 ALL DENY")
        read, write = ({"principal": "User:alice", "operation": operation} for operation in ("READ", "WRITE"))
        self.shows("acl list", {"acls": [{"principal": "User:bob"}, read, write]}, "User:bob 10.0.0.1")
        self.shows("acl list --resource topic:orders", {"acls": []})
        self.shows("acl list --resource topic:orders --pattern-type match", {"acls": [read, write]})
        self.fails("acl remove --principal User:alice", "2 in all. Add --yes", INVALID_ARGUMENT)
        self.fails("acl remove --resource topic: --yes", "TYPE:NAME", INVALID_ARGUMENT)
        self.fails("acl add --principal alice --operation Read --resource topic:t", "User:alice", INVALID_ARGUMENT)
        self.fails("acl add --principal User:a --operation Fly --resource topic:t", "one of ALL, READ", INVALID_ARGUMENT)
        self.does("acl remove --principal User:alice --operation write --yes", "Removed these ACLs")
        self.shows("acl list --principal User:alice", {"acls": [read]})
        # With several ACLs, this command keeps their order in the response, which is random in Kafka.
        self.does("acl explain --principal User:alice --operation Read --resource topic:orders", "ALLOWED: User:alice may READ")

    def log_in(self, mechanism: str, password: str) -> str:
        """Returns the option with which a command logs in as alice."""
        file = self.broker.directory / "client.properties"
        file.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config="
                        f'{SCRAM_MODULE} required username="alice" password="{password}";\n')
        return f"--command-config {file}"

    def users(self) -> None:
        self.does("user set alice", "SCRAM-SHA-256,SCRAM-SHA-512", text="first secret\n")
        (self.broker.directory / "password").write_bytes(b"\xef\xbb\xbfsecond\r\n")
        self.does(f"user set alice --mechanism scram-sha-512 --iterations 8192 --password-file {self.broker.directory}/password", "512")
        credentials = [{"mechanism": "SCRAM-SHA-256", "iterations": 4096}, {"mechanism": "SCRAM-SHA-512", "iterations": 8192}]
        self.shows("user list", {"users": [{"name": "alice", "credentials": credentials}]}, "SCRAM-SHA-512 (8192 iterations)")
        alice = Session(self.login_address)
        alice.transcript = self.transcript
        alice.shows(f"topic list {self.log_in('SCRAM-SHA-256', 'second')}", {"topics": [{"name": "orders"}]})
        alice.fails(f"topic list {self.log_in('SCRAM-SHA-256', 'first secret')}", "invalid credentials", UNREACHABLE)
        self.does("user set alice --mechanism SCRAM-SHA-256 --keep-other", "for SCRAM-SHA-256.", text="third\n")
        login = self.log_in("SCRAM-SHA-512", "second")
        partial = alice.shows(f"topic describe orders {login}", {"configs": None, "size_bytes": None}, "0 1 1 1 0 6 -")
        assert [text.split(":")[0] for text in partial["warnings"]] == ["CLUSTER_AUTHORIZATION_FAILED", "TOPIC_AUTHORIZATION_FAILED"]
        alice.fails(f"topic delete orders --yes {login}", "TOPIC_AUTHORIZATION_FAILED")
        alice.fails(f"group describe classic {login}", "GROUP_AUTHORIZATION_FAILED")
        alice.fails(f"topic list {self.log_in('SCRAM-SHA-512', 'first secret')}", "invalid credentials", UNREACHABLE)
        self.fails("user set bob", "must not be empty", INVALID_ARGUMENT)
        self.does("user set bob", "longer than 4096 bytes", text="x" * 4097, code=INVALID_ARGUMENT)
        self.does("user delete alice --mechanism SCRAM-SHA-256", "for SCRAM-SHA-256.")
        self.does("user delete alice", "for SCRAM-SHA-512.")
        self.fails("user delete alice", "RESOURCE_NOT_FOUND")
        self.shows("user list", {"users": []})

    def quotas(self) -> None:
        self.does("quota set --user alice producer_byte_rate=1048576 request_percentage=12.5", "for user=alice.")
        self.does("quota set --user alice --default-client-id consumer_byte_rate=1000", "for default-client-id user=alice.")
        self.does("quota set --ip 10.0.0.1 connection_creation_rate=5", "for ip=10.0.0.1.")
        user = {"type": "user", "name": "alice"}
        quotas = [{"entity": [{"type": "client-id", "name": None}, user], "values": {"consumer_byte_rate": 1000}},
                  {"entity": [{"type": "ip", "name": "10.0.0.1"}], "values": {"connection_creation_rate": 5}},
                  {"entity": [user], "values": {"producer_byte_rate": 1048576, "request_percentage": 12.5}}]
        self.shows("quota list", {"quotas": quotas}, "user=alice producer_byte_rate=1048576 request_percentage=12.5")
        self.does("quota delete --user alice producer_byte_rate request_percentage", "Deleted")
        self.shows("quota list --user alice", {"quotas": quotas[:1]})
        self.fails("quota set --user alice speed=1", "INVALID_REQUEST")
        self.fails("quota set --user alice producer_byte_rate=1MB", "needs a number", INVALID_ARGUMENT)
        self.fails("quota set producer_byte_rate=1", "Name a user", INVALID_ARGUMENT)

    def deletions(self) -> None:
        self.fails("group delete classic", "Add --yes", INVALID_ARGUMENT)
        for kind in KINDS:
            self.does(f"group delete {kind} --yes", f"Deleted the group {kind}.")
        self.shows("group list", {"groups": []})
        self.fails("topic delete orders", "Add --yes", INVALID_ARGUMENT)
        self.does("topic delete orders --yes", "Deleted the topic orders.")
        self.fails("topic delete orders --yes", "UNKNOWN_TOPIC_OR_PARTITION")
        self.shows("topic list", {"topics": []})
        self.does("topic list --internal", "__consumer_offsets 1 1 0 0")
