#!/usr/bin/env python3
# test compat/old-versions/features tier=deep seconds=300
"""The versions that Kafka 4.0 has removed, together with what only Muir has.  differential_test.py has their edges."""

import contextlib
import pathlib
import re
import tempfile
import unittest
from collections.abc import Iterator

from harness import tiering
from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.disk.marked_records import MARK, files_with_marks, key_settings, new_key
from harness.proxy_process import Proxy
from harness.record_batch import record
from harness.schema_client import errors_in
from harness.schema_messages import APIS
from harness.tenants.hosting import Host
from protocol.old_versions.admin_cases import ANY, SETTINGS_OF_KAFKA_3, acl, acl_filter
from harness.old_versions.compressors import LZ4, NONE, OLD_CODECS, lz4_frame
from harness.old_versions.messages import OLD_VERSIONS, frame
from protocol.old_versions.offset_cases import committed, listed
from harness.old_versions.records import TIME, Record, batch_around, message, message_set
from harness.old_versions.session import EARLIEST, FETCH, LATEST, TOPIC, Session, new_topic, produce_request, wanted

MIB = 1 << 20
PARTITIONS = 4  # More than there are shards.
SHARDS = {"muir.shards": "3", "auto.create.topics.enable": "false"}


class OldClientCase(unittest.TestCase):
    def folder(self) -> pathlib.Path:
        return pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="old-versions-")))

    def session(self, address: str) -> Session:
        return self.enterContext(Session(address))

    def minimum_versions(self, session: Session) -> dict[str, int]:
        rows = {row.api_key: row.min_version for row in session.must("ApiVersions", 0).api_keys}
        return {api: rows[APIS[api].key] for api in OLD_VERSIONS if APIS[api].key in rows}

    def write_and_read(self, session: Session, topic: str) -> None:
        """Writes each old format and codec to all partitions of a new topic in one request, and reads them with each version."""
        session.must("CreateTopics", 0, topics=[new_topic(topic, partitions=PARTITIONS)])
        session.await_topic(topic, PARTITIONS)
        written: list[list[tuple[int, bytes]]] = [[] for _ in range(PARTITIONS)]
        for version, magic in ((0, 0), (1, 0), (2, 1)):
            for codec in OLD_CODECS:
                values = [f"{MARK} {topic} {index} {version} {codec}".encode() for index in range(PARTITIONS)]
                data = [{"index": index, "records": message_set(magic, codec, [value])} for index, value in enumerate(values)]
                response = session.must("Produce", version, acks=-1, timeout_ms=30_000,
                                        topic_data=[{"name": topic, "partition_data": data}])
                self.assertEqual([one.name for one in response.responses], [topic])
                for records, value in zip(written, values, strict=True):
                    records.append((TIME if magic else -1, value))
        for version, magic in ((0, 0), (1, 0), (2, 1), (3, 1), (FETCH, 2)):
            (result,) = session.must("Fetch", version, topics=[wanted(topic, partitions=range(PARTITIONS))]).responses
            self.assertEqual((result.topic, [one.partition_index for one in result.partitions]), (topic, list(range(PARTITIONS))))
            for index, first in enumerate(session.records(one.records) for one in result.partitions):
                self.assertTrue(first, f"Fetch v{version} has no records of partition {index}")
                read = first + session.consume(version, topic, len(first), partition=index)[0]
                self.assertEqual([(one.offset, one.magic, one.timestamp, one.value) for one in read],
                                 [(at, magic, time if magic else None, value) for at, (time, value) in enumerate(written[index])])
        for index, records in enumerate(written):
            self.assertEqual(self.old_offsets(session, topic, LATEST, index), [len(records), 0])

    def old_offsets(self, session: Session, topic: str, timestamp: int, partition: int = 0) -> list[int]:
        (result,) = session.must("ListOffsets", 0, replica_id=-1, topics=[listed(topic, timestamp, partition=partition)]).topics
        self.assertEqual(result.name, topic)
        return list(result.partitions[0].old_style_offsets)

    def commit(self, session: Session, group: str, topic: str) -> None:
        session.until_ok("FindCoordinator", 0, key=group)
        session.until_ok("OffsetCommit", 1, group_id=group, topics=[committed(topic, 3, commit_timestamp=TIME)])
        self.assertEqual(self.commits_of(session, group), [(topic, 3, -1)])

    def commits_of(self, session: Session, group: str) -> list[tuple[str, int, int]]:
        return [(topic.name, one.committed_offset, one.committed_leader_epoch)
                for topic in session.must("OffsetFetch", 5, group_id=group, topics=None).topics for one in topic.partitions]


class OneBroker(OldClientCase):
    """The tenant acme is encrypted, and the tenant other is not."""

    root: pathlib.Path
    host: Host

    @classmethod
    def setUpClass(cls) -> None:
        cls.root = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="old-versions-")))
        new_key(cls.root / "keys")
        broker = Broker(cls.root / "broker", "muir")
        broker.format()
        cls.host = Host(broker, **tiering.quick_settings() | tiering.file_store(cls.root / "store") | key_settings(cls.root / "keys")
                        | SHARDS | {"log.retention.ms": "-1"})
        cls.enterClassContext(broker)
        cls.host.create("acme", "listeners=ONE", "encryption=true")
        cls.host.create("other", "listeners=TWO")

    def setUp(self) -> None:
        self.operator = self.session(self.host.broker.address)
        self.acme, self.other = (self.session(self.host.addresses[listener]) for listener in ("ONE", "TWO"))

    def test_a_tenant_has_its_own_names(self) -> None:
        self.assertEqual(set(self.minimum_versions(self.other).values()), {0})
        self.write_and_read(self.other, "orders")
        self.commit(self.other, "readers", "orders")
        self.assertEqual(self.operator.consume(0, "other__orders"), self.other.consume(0, "orders"))
        self.assertEqual(self.commits_of(self.operator, "other__readers"), [("other__orders", 3, -1)])
        described = self.other.must("DescribeConfigs", 0, resources=[{"resource_type": TOPIC, "resource_name": "orders"}])
        self.assertEqual(described.results[0].resource_name, "orders")
        self.assertEqual(self.other.must("DeleteTopics", 0, topic_names=["orders"], timeout_ms=30_000).responses[0].name, "orders")
        self.operator.await_no_topic("other__orders")

    def test_the_topics_of_others_are_invisible_to_a_tenant(self) -> None:
        self.other.create(new_topic("private"))
        self.operator.create(new_topic("private"))
        self.acme.until_ok("FindCoordinator", 0, key="curious")
        self.acme.until_ok("OffsetFetch", 2, group_id="curious", topics=None)
        for name in ("private", "other__private"):
            responses = [
                *(self.acme.call("Produce", version, **produce_request(name, message(0, b"a"))) for version in range(3)),
                *(self.acme.call("Fetch", version, topics=[wanted(name)]) for version in range(4)),
                self.acme.call("ListOffsets", 0, replica_id=-1, topics=[listed(name, LATEST)]),
                self.acme.call("OffsetCommit", 1, group_id="curious", topics=[committed(name, 1)]),
                self.acme.call("DescribeConfigs", 0, resources=[{"resource_type": TOPIC, "resource_name": name}]),
                self.acme.call("DeleteTopics", 0, topic_names=[name], timeout_ms=30_000)]
            self.assertEqual(list(map(errors_in, responses)), [{"UNKNOWN_TOPIC_OR_PARTITION"}] * len(responses))
            self.assertEqual(self.operator.offset(name), 0)

    def test_old_records_are_stored_encrypted(self) -> None:
        self.write_and_read(self.acme, "secrets")
        self.other.create(new_topic("readable"))
        self.other.append("readable", message(0, MARK.encode()), version=0)
        readable = {path.parent.name for path in files_with_marks(self.host.broker.data)}
        self.assertIn("other__readable-0", readable)
        self.assertEqual([name for name in readable if name.startswith("acme")], [])

    def read_remote(self, session: Session, version: int, offset: int, end: int) -> list[Record]:
        """A response is empty if the store is slow."""
        read: list[Record] = []
        while offset < end:
            response = session.until(lambda one: one.responses[0].partitions[0].records or errors_in(one), "Fetch", version,
                                     max_wait_ms=1000, min_bytes=1, topics=[wanted("tiered", offset)])
            new = [one for one in session.records(response.responses[0].partitions[0].records) if one.offset >= offset]
            self.assertTrue(new, response)
            read += new
            offset = new[-1].offset + 1
        return read

    def test_remote_records_are_converted(self) -> None:
        for name, session, prefix in (("plain", self.operator, ""), ("encrypted", self.acme, "acme_aes_")):
            with self.subTest(name), contextlib.closing(tiering.Topic(self.operator.address, f"{prefix}tiered")) as topic:
                topic.create({"segment.ms": "1000"})
                session.await_topic("tiered")
                values = [b"%d" % offset for offset in range(len(OLD_CODECS) * 2)]
                for codec in OLD_CODECS:
                    session.append("tiered", message_set(1, codec, values[2 * codec:2 * codec + 2]), version=2)
                session.append("tiered", message(1, b"local", timestamp=TIME + 5000), version=2)
                topic.wait_for(tiering.EARLIEST_LOCAL, len(values))
                self.assertEqual(self.old_offsets(session, "tiered", EARLIEST), [0])
                self.assertEqual(self.old_offsets(session, "tiered", LATEST)[0], len(values) + 1)
                for version in range(4):
                    for offset in (0, 1, 3):
                        read = self.read_remote(session, version, offset, len(values) + 1)
                        self.assertEqual([(one.offset, one.magic, one.value) for one in read],
                                         [(at, version // 2, value) for at, value in enumerate([*values, b"local"])][offset:])
                # Fetch 0-2 get nothing if the batch exceeds their limit.
                small = session.must("Fetch", 2, max_wait_ms=100, min_bytes=1, topics=[wanted("tiered", limit=20)])
                self.assertEqual(session.records(small.responses[0].partitions[0].records), [])

    def test_the_proxy_passes_old_versions(self) -> None:
        settings = {"muir.shards": 2, "muir.tenants.listeners": "GUEST", "muir.tenant.guest.listeners": "GUEST",
                    "muir.tenant.guest.secret": "s" * 16}
        with Proxy(self.folder(), self.operator.address, settings, {"OPEN": "PLAINTEXT", "GUEST": "PLAINTEXT"}) as proxy:
            for listener, stored in (("OPEN", "proxied"), ("GUEST", "guest__proxied")):
                with self.subTest(listener), Session(proxy.broker_address(1, listener)) as session:
                    self.assertEqual(set(self.minimum_versions(session).values()), {0})
                    self.write_and_read(session, "proxied")
                    self.commit(session, "proxied", "proxied")
                    self.assertEqual(self.operator.consume(2, stored), session.consume(2, "proxied"))


class DedicatedController(OldClientCase):
    def test_old_versions_are_forwarded(self) -> None:
        settings = SHARDS | {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "min.insync.replicas": "1",
                             "super.users": "User:ANONYMOUS", "delegation.token.secret.key": "secret"}
        cluster = self.enterContext(Cluster(self.folder(), settings, ["muir"] * 2, roles=["controller", "broker"]))
        session = self.session(cluster.nodes[0].address)
        session.until_ok("CreateTopics", 1, topics=[new_topic("validated")], validate_only=True)
        self.write_and_read(session, "forwarded")
        session.must("CreateTopics", 1, topics=[new_topic("of-kafka-3", SETTINGS_OF_KAFKA_3)])
        self.assertEqual(session.call("CreateTopics", 0, topics=[new_topic("forwarded")]),
                         {"topics": [{"name": "forwarded", "error_code": "TOPIC_ALREADY_EXISTS"}]})
        deleted = session.call("DeleteTopics", 0, topic_names=["forwarded", "validated"], timeout_ms=30_000)
        self.assertEqual({one.name: one.error_code for one in deleted.responses},
                         {"forwarded": "NONE", "validated": "UNKNOWN_TOPIC_OR_PARTITION"})
        session.await_no_topic("forwarded")

        session.must("CreateAcls", 1, creations=[acl("prefix", resource_pattern_type=4)])
        session.must("CreateAcls", 0, creations=[acl("literal")])
        described = session.until(lambda response: response.resources, "DescribeAcls", 0, **acl_filter(None, ANY))
        self.assertEqual([one.resource_name for one in described.resources], ["literal"])
        deleted = session.must("DeleteAcls", 0, filters=[acl_filter(None, ANY)])
        self.assertEqual([one.resource_name for one in deleted.filter_results[0].matching_acls], ["literal"])
        for verb in ("Create", "Renew", "Expire"):
            self.assertEqual(errors_in(session.call(f"{verb}DelegationToken", 0)), {"DELEGATION_TOKEN_REQUEST_NOT_ALLOWED"})


class Strictness(OldClientCase):
    def test_old_versions_are_neither_advertised_nor_served(self) -> None:
        broker = self.enterContext(Broker(self.folder(), "muir", SHARDS | {"muir.old.clients.enable": "false"}))
        proxy = self.enterContext(Proxy(self.folder(), broker.address))
        self.session(broker.address).create(new_topic("strict"))
        for session in map(self.session, (broker.address, proxy.broker_address(1))):
            # Like Kafka 4, Muir advertises Produce from 0, because librdkafka otherwise does not compress.
            self.assertEqual(self.minimum_versions(session), {api: old.stop for api, old in OLD_VERSIONS.items()} | {"Produce": 0})
            for api, versions in OLD_VERSIONS.items():
                for version in versions:
                    request = produce_request("strict", message_set(2, NONE, [b"a"])) if api == "Produce" else {}
                    self.assertIsNone(session.call(api, version, **request), f"{api} v{version} at {session.address}")
            self.assertEqual(session.offset("strict"), 0)


def expanding_batch(mebibytes: int) -> bytes:
    """A batch of format 2 with so many records of 1 MiB.  It is 200 times smaller than they are."""
    return batch_around(lz4_frame((record(index, bytes(MIB)) for index in range(mebibytes)), 2), mebibytes, LZ4)


class Memory(OldClientCase):
    """Without limits, each test would need at least twice GROWTH_MIB_MAX."""

    GROWTH_MIB_MAX = 120
    BATCH_MIB, HUGE_MIB, CLIENTS = 6, 240, 48
    LIMITS = {"muir.decompressed.batch.max.bytes": 8 * MIB, "muir.held.response.max.bytes": 16 * MIB, "fetch.max.bytes": 8 * MIB}

    def setUp(self) -> None:
        self.broker = Broker(self.folder(), "muir", SHARDS | self.LIMITS | {"message.max.bytes": 4 * MIB})
        self.addCleanup(self.broker.kill)

    @contextlib.contextmanager
    def bounded_memory(self) -> Iterator[None]:
        def status_mib(name: str) -> int:
            return int(re.findall(rf"{name}:\s+(\d+)", pathlib.Path(f"/proc/{self.broker.process.pid}/status").read_text())[0]) >> 10

        before = status_mib("VmRSS")
        yield
        self.assertLess(status_mib("VmHWM") - before, self.GROWTH_MIB_MAX)

    def test_a_huge_wrapper_is_rejected(self) -> None:
        session = self.session(self.broker.start())
        session.create(new_topic("huge"))
        with self.bounded_memory():
            for magic in range(2):
                content = lz4_frame([message(magic, bytes(MIB))] * self.HUGE_MIB, magic)
                response = session.call("Produce", 2, **produce_request("huge", message(magic, content, attributes=LZ4)))
                self.assertEqual(errors_in(response), {"MESSAGE_TOO_LARGE"})
        self.assertEqual(session.offset("huge"), 0)

    def test_a_huge_stored_batch_is_not_expanded(self) -> None:
        limited = self.broker.settings
        self.broker.settings = limited | {"muir.decompressed.batch.max.bytes": 2 * self.HUGE_MIB * MIB}
        with self.broker, Session(self.broker.address) as session:
            session.create(new_topic("huge"))
            session.append("huge", expanding_batch(self.HUGE_MIB))
        self.broker.settings = limited
        session = self.session(self.broker.start())
        session.await_topic("huge")
        with self.bounded_memory():
            for version in (0, 3):
                response = session.call("Fetch", version, topics=[wanted("huge", limit=4 * MIB)])
                result = response.responses[0].partitions[0]
                self.assertTrue(result.error_code != "NONE" or session.records(result.records), "the consumer waits without an error")

    def test_small_fetches_of_expanding_batches_are_bounded(self) -> None:
        session, one = self.session(self.broker.start()), expanding_batch(self.BATCH_MIB)
        session.create(new_topic("long"), new_topic("wide", partitions=self.CLIENTS))
        for partition in range(self.CLIENTS):
            session.append("long", one)
            session.append("wide", one, partition=partition)
        with self.subTest("many batches"), self.bounded_memory():
            result = session.must("Fetch", 0, topics=[wanted("long", limit=4 * MIB)]).responses[0].partitions[0]
            self.assertTrue(result.records)
        with self.subTest("many partitions"), self.bounded_memory():
            unread = set(range(self.CLIENTS))
            while unread:
                results = session.must("Fetch", 2, topics=[wanted("wide", partitions=sorted(unread))]).responses[0].partitions
                served = {result.partition_index for result in results if result.records}
                self.assertTrue(served, f"no records of {unread}")
                unread -= served
        with self.subTest("many clients that do not read"), self.bounded_memory():
            clients = [self.session(session.address).connection for _ in range(self.CLIENTS)]
            for partition, client in enumerate(clients):
                client.send(frame("Fetch", partition % 4, topics=[wanted("wide", limit=len(one), partitions=[partition])]))
            first_bytes = b""
            for client in clients:
                with contextlib.suppress(ConnectionResetError):  # The broker may close those that hold its memory.
                    first_bytes += client.socket.recv(1)
            self.assertTrue(first_bytes, "no client has a response")
        self.assertEqual(len(session.consume(3, "wide")[0]), self.BATCH_MIB)


if __name__ == "__main__":
    unittest.main()
