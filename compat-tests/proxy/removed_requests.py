"""Requests in the versions that Kafka 4.0 has removed.  wire/schema does not have these versions."""

import struct
import typing
import zlib

from harness.kafka_messages import string
from harness.raw_connection import RawConnection, request_header
from harness.schema_messages import APIS

TIMEOUT = struct.pack(">i", 30_000)
TOPIC, READ, ALLOW = b"\2", b"\3", b"\3"


class Request(typing.NamedTuple):
    api: str
    version: int
    body: bytes

    def frame(self, client_id: str = "old") -> bytes:
        return bytes(request_header(APIS[self.api].key, self.version, 1, client_id)) + self.body

    def call(self, connection: RawConnection, client_id: str = "old") -> bytes:
        response: bytes | None = connection.call(self.frame(client_id))
        if response is None:
            raise ConnectionError(f"the connection was closed on {self.api} v{self.version}")
        return response[4:]


def array(*elements: bytes) -> bytes:
    return struct.pack(">i", len(elements)) + b"".join(elements)


def sized(content: bytes) -> bytes:
    return struct.pack(">i", len(content)) + content


def partition_of(topic: str, fields: bytes = b"") -> bytes:
    """A topic with its partition 0."""
    return bytes(string(topic)) + array(bytes(4) + fields)


def message_set(value: bytes) -> bytes:
    """One message of format 0."""
    message = struct.pack(">bbi", 0, 0, -1) + sized(value)
    return bytes(8) + sized(struct.pack(">I", zlib.crc32(message)) + message)


def produce(version: int, topic: str, records: bytes, acks: int = 1) -> Request:
    return Request("Produce", version, struct.pack(">h", acks) + TIMEOUT + array(partition_of(topic, sized(records))))


def list_offsets(counts: dict[str, int]) -> Request:
    """Asks for so many of the latest offsets of each topic."""
    topics = [partition_of(topic, struct.pack(">qi", -1, count)) for topic, count in counts.items()]
    return Request("ListOffsets", 0, struct.pack(">i", -1) + array(*topics))


def of_applications(topic: str, group: str) -> list[Request]:
    """The topic exists."""
    def topics(fields: bytes = b"") -> bytes:
        return array(partition_of(topic, fields))

    limit = struct.pack(">i", 1 << 20)
    commit_with_time = struct.pack(">i", -1) + string("") + topics(struct.pack(">qq", 2, 1 << 42) + string("note"))
    return [
        *(produce(version, topic, message_set(b"line")) for version in range(3)),
        *(Request("Fetch", v, struct.pack(">iii", -1, 0, 0) + limit * (v == 3) + topics(bytes(8) + limit)) for v in range(4)),
        list_offsets({topic: 1}), list_offsets({topic: 5}),
        Request("OffsetCommit", 0, string(group) + topics(struct.pack(">q", 1) + string(""))),
        Request("OffsetCommit", 1, string(group) + commit_with_time),
        *(Request("OffsetFetch", version, string(group) + topics()) for version in range(2)),
    ]


def of_administrators(topic: str) -> list[Request]:
    def creation(name: str) -> bytes:
        return array(string(name) + struct.pack(">ih", 1, 1) + array() + array(string("retention.ms") + string("5"))) + TIMEOUT

    return [
        Request("CreateTopics", 0, creation(f"{topic}-new")), Request("CreateTopics", 1, creation(f"{topic}-tried") + b"\1"),
        *(Request("DescribeConfigs", 0, array(TOPIC + string(f"{topic}-new") + array(string(key))))
          for key in ("retention.ms", "flush.ms")),
        Request("DeleteTopics", 0, array(string(f"{topic}-new")) + TIMEOUT),
        *(Request("OffsetForLeaderEpoch", version, array(partition_of(topic, bytes(4)))) for version in range(2)),
        Request("WriteTxnMarkers", 0, array(struct.pack(">qh?", 7, 0, False) + array(partition_of(topic)) + bytes(4))),
    ]


def of_operators(topic: str) -> list[Request]:
    return [Request("DescribeLogDirs", 0, array(partition_of(topic))),
            Request("AlterReplicaLogDirs", 0, array(string("/missing") + array(partition_of(topic))))]


def of_acls(topic: str) -> list[Request]:
    """Creates, describes and deletes the ACL with which everybody may read the topic."""
    acl = TOPIC + string(topic) + string("User:*") + string("*") + READ + ALLOW
    return [Request("CreateAcls", 0, array(acl)), Request("DescribeAcls", 0, acl), Request("DeleteAcls", 0, array(acl))]


def of_tokens() -> list[Request]:
    return [Request("CreateDelegationToken", 0, array() + bytes(8)), Request("DescribeDelegationToken", 0, array()),
            *(Request(f"{verb}DelegationToken", 0, sized(b"hmac") + bytes(8)) for verb in ("Renew", "Expire"))]
