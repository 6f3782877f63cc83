"""Generates the requests of a greedy tenant from the schemas: new names in each, and the largest accepted fields."""

import dataclasses
import itertools
from typing import Any

from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in
from harness.schema_messages import APIS, Field, Struct, assignment, default_of, has, subscription
from harness.tenants.belongings import GROUP, INSTANCE, LONG_MS, MEMBER, NOW_MS, first_heartbeat, join
from tenants.isolation.fillings import VALID
from tenants.state.state_host import PARTITIONS, TOPIC

# The sizes that are tried for each field.  The first two leave room for a tenant's prefix and the suffix of a member id.
TEXT_SIZES = (32_700, 4096, 230, 64, 36)
BYTES_SIZES = (200_000, *TEXT_SIZES)
SMALL = 12
CLOSED, NO_SESSION = "connection closed", "no fetch session"

# The values of the isolation tests, without those that a greedy tenant chooses itself.
FREE = {"group_instance_id", "process_id", "subtopology_id", "client_software_name", "client_software_version", "salt",
        "user_endpoint", "client_tags", "task_offsets", "task_end_offsets"}
FIXED = {
    **{key: value for key, value in VALID.items() if key not in FREE},
    "ShareFetchRequest.max_wait_ms": 0, "session_epoch": 0, "server_assignor": None, "cluster_id": None, "node_type": 2,
    "JoinGroupRequest.member_id": "", "ProduceRequest.transactional_id": None, "CreatePartitionsTopic.assignments": None,
    "entity_type": "client-id", "AclCreation.resource_type": 2, "AlterConfigsResource.resource_type": GROUP,
    "AlterableConfig.name": "share.auto.offset.reset", "AlterableConfig.value": "earliest",
    "CreatableTopicConfig.name": "segment.ms", "CreatableTopicConfig.value": "1", "MetadataRequestTopic.topic_id": bytes(16),
    "DeleteTopicState.topic_id": bytes(16), "replica_id": -1,
    **dict.fromkeys(("CreatableTopic.assignments", "forgotten_topics_data", "source_topic_regex", "deletions", "global_stores",
                     "ConsumerGroupHeartbeatRequest.topic_partitions"), ()),
}
WITH_NEW_TOPICS = {"CreateTopics", "Metadata", "DeleteTopics", "Fetch"}
VERSIONS = {"Fetch": 12}  # The last one with names, which a session keeps.
IN_TRANSACTION = {"AddPartitionsToTxn", "AddOffsetsToTxn", "TxnOffsetCommit", "EndTxn"}

numbers = itertools.count(1)


class GreedyRequests:
    """The requests of one API."""

    def __init__(self, name: str, client: Client) -> None:
        self.name = name
        self.version = VERSIONS.get(name, client.advertised[name][-1])
        self.sizes: dict[str, int] = {}  # By field.  The others are SMALL.
        self.choices: dict[str, tuple[int, ...]] = {}
        self.usual_errors: set[str] = set()  # Of a request with small fields, for example because its group is unknown.
        self.topic_id = b""
        self.sent = 0
        self.entries = 1  # ACLs, users or quotas in one request.

    def find_sizes(self, client: Client, topic_id: bytes) -> None:
        """Enlarges one field after the other, as far as that causes no further error."""
        self.usual_errors = self.send(client, topic_id)
        if self.name == "ShareFetch":  # A group without state keeps its session, and may get this for its partitions.
            self.usual_errors.add("UNKNOWN_SERVER_ERROR")
        for key, sizes in list(self.choices.items()):
            for size in (*sizes, SMALL):
                self.sizes[key] = size
                if self.send(client, topic_id) <= self.usual_errors:
                    break

    def send(self, client: Client, topic_id: bytes) -> set[str]:
        """Sends the next request after those that it needs, and returns the errors."""
        self.topic_id = topic_id
        self.sent += 1
        request = self._struct(APIS[self.name].request.body, 0)
        if errors := errors_in(self._prepare(client, request)):
            return errors
        response = client.call(self.name, self.version, **request)
        if response is None:
            return {CLOSED}
        return errors_in(response) | ({NO_SESSION} if response.get("session_id") == 0 else set())

    def _prepare(self, client: Client, request: dict[str, Any]) -> Any:
        """Creates the producer or member that the request needs, and returns that response."""
        made: Any = None
        if self.name in IN_TRANSACTION:
            start = "v3_and_below_" if self.name == "AddPartitionsToTxn" else ""
            made = client.call("InitProducerId", transactional_id=request[f"{start}transactional_id"], transaction_timeout_ms=LONG_MS)
            request |= {f"{start}producer_id": made.producer_id, f"{start}producer_epoch": made.producer_epoch}
        elif self.name == "Produce":
            made = client.call("InitProducerId", transactional_id=None)
            records = record_batch([bytes(2000)], NOW_MS + 10 * self.sent, (made.producer_id, 0, 0))
            for partition in request["topic_data"][0]["partition_data"]:
                partition["records"] = records
        elif self.name == "SyncGroup":
            made = client.call("JoinGroup", **join(request["group_id"], subscription([TOPIC])))
            request |= {"member_id": made.member_id, "generation_id": made.generation_id, "group_instance_id": INSTANCE}
            request["assignments"][0]["member_id"] = made.member_id
        elif self.name == "StreamsGroupTopologyDescriptionUpdate":
            made = client.call("StreamsGroupHeartbeat", **first_heartbeat("StreamsGroup", request["group_id"], TOPIC))
            request["member_id"] = MEMBER
        elif self.name == "CreatePartitions":
            request["topics"][0]["count"] = PARTITIONS + self.sent
        return made

    def _struct(self, of: Struct, index: int) -> dict[str, Any]:
        return {field.name: self._field(f"{of.name}.{field.name}", field, index) for field in of.fields
                if has(field.versions, self.version)}

    def _field(self, key: str, field: Field, index: int) -> Any:
        for name in (key, field.name):
            if name in FIXED:
                return FIXED[name]
        if not field.array:
            return self._value(key, field, index)
        count = self.entries if field.name in ("creations", "upsertions", "entries") else 1
        return [self._value(key, field, one) for one in range(PARTITIONS if field.name.startswith("partition") else count)]

    def _value(self, key: str, field: Field, index: int) -> Any:
        if field.struct:
            return self._struct(field.struct, index)
        if field.kind == "topic_id":
            return self.topic_id
        if field.kind == "topic_name" and self.name not in WITH_NEW_TOPICS:
            return TOPIC
        if field.type in ("string", "bytes"):
            return self._new_name(key, field)
        if field.name in ("index", "partition", "partition_index", "partitions"):
            return index
        return default_of(dataclasses.replace(field, array=False, default=None) if field.array else field)

    def _new_name(self, key: str, field: Field) -> str | bytes:
        self.choices[key] = TEXT_SIZES if field.type == "string" else BYTES_SIZES
        text = f"{'User:' if field.kind == 'principal' else 'n'}{next(numbers)}".ljust(self.sizes.get(key, SMALL), "x")
        if field.kind == "member_subscription":
            return subscription([TOPIC], text.encode())
        if field.kind == "member_assignment":
            return assignment([TOPIC], text.encode())
        return text if field.type == "string" else text.encode()
