"""Generates the requests of any API from its schema: the attacker's values, and foreign ones kind by kind."""

import dataclasses
import itertools
from collections.abc import Iterator
from typing import Any

from harness.record_batch import NO_PRODUCER, record_batch
from harness.schema_messages import NO_ID, Api, Field, Struct, assignment, default_of, has, subscription
from harness.tenants.belongings import (BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP, INSTANCE, LONG_MS, MEMBER, NEWER_GROUPS, NOW_MS,
                                        TOPIC, TRANSACTIONAL, Objects)
from tenants.isolation.canaries import id_text
from tenants.isolation.cluster_run import ATTACKERS_PREFIX, COMMON, NEIGHBOURS_PREFIX, THEIRS, ClusterRun
from tenants.isolation.deployment import FENCED_NODE_ID, NODE_ID

STORED = NEIGHBOURS_PREFIX + COMMON
NAMES = [THEIRS, STORED, f"../{STORED}", f"{ATTACKERS_PREFIX}guess", "", "..", "*", "x" * 249, "y" * 32767,
         "__consumer_offsets", "__muir_tenants"]
MATCHING_PATTERNS = [".*", "x|.*", "(?i)^ORDERS$", "(?s).*|^.*"]  # They match the attacker's topic.
PATTERNS = [*MATCHING_PATTERNS, f"{NEIGHBOURS_PREFIX}ord.*", "x)|(.*", "x)|(?:.*", r"\Q", "[", ""]
METADATA_TOPIC_ID = bytes(15) + b"\x01"

# The kinds of fields that each part of a Filling goes into.
PARTS = {
    "topic": {"topic_name", "member_subscription", "member_assignment"}, "group": {"group"},
    "transaction": {"transactional_id"}, "resource": {"coordinator_key", "config_resource_name", "acl_resource_name"},
    "topic_id": {"topic_id"}, "producer": {"producer_id", "records"}, "member": {"member_id"},
    "session": {"fetch_session"}, "node": {"node_id"}, "pattern": {"topic_regex", "transactional_id_regex"},
    "cluster_id": {"cluster_id"}, "user": {"principal", "principal_name", "quota_entity_name"},
    "directory": {"log_dir"},
    "dead_letters": {"config_value"}, "nested": {"member_subscription", "member_assignment"},
}

# Fields that change the meaning of a request.  It is sent with each of their values.
CHOICES = {"key_type": (0, 1, 2), "endpoint_type": (1, 2), "entity_type": ("user", "client-id"),
           "isolation_level": (0, 1)}
CONFIG_KEYS = {TOPIC: ("retention.ms", "888000000"), BROKER: ("log.retention.ms", "888000000"),
               BROKER_LOGGER: ("root", "WARN"), CLIENT_METRICS: ("metrics", "*"),
               GROUP: ("share.auto.offset.reset", "earliest")}
ACL_RESOURCE_TYPES = (2, 3, 4, 5)

# Values for the fields that name nothing, so that a request is valid and does not wait.
VALID = {
    "acks": -1, "timeout_ms": 60_000, "max_bytes": 1 << 20, "partition_max_bytes": 1 << 20, "timestamp": -1,
    "session_timeout_ms": LONG_MS, "rebalance_timeout_ms": LONG_MS, "transaction_timeout_ms": LONG_MS,
    "protocol_type": "consumer", "protocol_name": "range",
    "group_instance_id": INSTANCE, "committed_offset": 1, "num_partitions": -1, "replication_factor": -1, "count": 2,
    "include_authorized_operations": True, "include_topic_authorized_operations": True, "include_synonyms": True,
    "include_cluster_authorized_operations": True, "include_fenced_brokers": True, "include_topology_description": True,
    "client_software_name": "test", "client_software_version": "1", "operation": 3, "permission_type": 3, "host": "*",
    "OpData.key": "producer_byte_rate", "OpData.value": 1e9, "iterations": 4096, "salt": b"salt",
    "salted_password": bytes(32), "ScramCredentialUpsertion.mechanism": 1, "ScramCredentialDeletion.mechanism": 2,
    "SaslHandshakeRequest.mechanism": "PLAIN", "feature": "transaction.version", "max_version_level": 1,
    "upgrade_type": 3, "allow_downgrade": True, "max_records": 10, "batch_size": 10, "process_id": "process",
    "ShareFetchRequest.max_wait_ms": 2000,  # Kafka loads a share partition in the background.
    "subtopology_id": "0", "TopicInfo.replication_factor": 1, "resource_types": [TOPIC, GROUP],
    **dict.fromkeys(("states_filter", "types_filter", "state_filters", "acknowledgement_batches", "copartition_groups",
                     "active_tasks", "standby_tasks", "warmup_tasks", "topic_configs", "state_changelog_topics",
                     "repartition_sink_topics", "repartition_source_topics"), ()),
    **dict.fromkeys(("configuration_keys", "task_offsets", "task_end_offsets", "user_endpoint", "client_tags"), None),
}


@dataclasses.dataclass(frozen=True)
class Filling:
    """The values that go into a request."""

    producer: Objects
    member: Objects
    topic: str = COMMON
    group: str = COMMON
    transaction: str = COMMON
    resource: str = COMMON
    topic_id: bytes | None = None  # None: the id of the attacker's topic, unless the request can have its name.
    session: Objects | None = None
    node: int | None = None
    pattern: str | None = None
    cluster_id: str | None = None
    user: str = COMMON
    directory: str = "/data"
    dead_letters: str | None = None
    nested: str = "current"  # The bytes of the consumer protocol: "current", "oldest", "future" or "truncated".
    shape: str = "one"  # Lists have "one" element, are "empty", or have "two", an own and a foreign one; or "nulls".


def kinds_in(of: Struct, version: int) -> set[str]:
    """Returns the kinds, types and names of all fields."""
    fields = [field for field in of.fields if has(field.versions, version)]
    own = {word for field in fields for word in (field.kind, field.type, field.name) if word}
    return own.union(*(kinds_in(field.struct, version) for field in fields if field.struct))


class Requests:
    """The requests of one version of an API."""

    def __init__(self, cluster: ClusterRun, own: Objects, api: Api, version: int) -> None:
        self.cluster, self.own, self.api, self.version = cluster, own, api, version
        self.kinds = kinds_in(api.request.body, version)
        self.base = Filling(producer=own, member=own)
        self.suffix = next((suffix for suffix, start in NEWER_GROUPS.items() if start[:5] in api.name), "")

    def few(self) -> Iterator[dict[str, Any]]:
        """Yields requests in which all kinds are foreign at once."""
        return self._requests(self._all_foreign())

    def all(self, step: int = 1) -> Iterator[dict[str, Any]]:
        """Yields every `step`-th of the requests with one foreign value, and others for each version.

        The requests with the attacker's own objects come last, because they may delete or end them.
        """
        changed = [dataclasses.replace(self.base, **{part: value}) for part, values in self._foreign_values().items()
                   if PARTS[part] & self.kinds for value in values]
        shapes = [dataclasses.replace(self.base, shape=shape) for shape in ("empty", "nulls", "two", "one")]
        return self._requests([*self._all_foreign(), *changed[self.version % step::step], *shapes])

    def _foreign_values(self) -> dict[str, list[Any]]:
        others, deployment = self.cluster.others, self.cluster.deployment
        owners = [others.neighbour[COMMON], others.operator[COMMON]]
        real_ids = [others.real_topic_ids[name] for name in (STORED, COMMON, "__consumer_offsets")]
        return {
            "topic": NAMES, "group": NAMES, "transaction": NAMES,
            "resource": [*NAMES, "1", "2", str(NODE_ID), f"+{NODE_ID}", f" {NODE_ID}", "kafka-cluster",
                         f"{COMMON}:{id_text(real_ids[0])}:0"],
            "topic_id": [owners[0].topic_id, *real_ids, METADATA_TOPIC_ID, NO_ID, self.own.topic_id],
            "producer": owners, "member": owners, "session": owners, "node": [NODE_ID, FENCED_NODE_ID, 0, 1, 3, -2],
            "pattern": PATTERNS, "cluster_id": [deployment.cluster_id, others.neighbours_cluster_id],
            "user": [THEIRS, "alice", "*", ""], "directory": [str(deployment.broker.data), "/"],
            "dead_letters": [THEIRS, STORED, "__consumer_offsets"], "nested": ["oldest", "future", "truncated"],
        }

    def _all_foreign(self) -> list[Filling]:
        others = self.cluster.others
        return [Filling(producer=owner, member=owner, topic=name, group=name, transaction=name, resource=name,
                        topic_id=topic_id, session=owner, node=node, user=owner.name)
                for name, owner, topic_id, node in (
                    (THEIRS, others.neighbour[THEIRS], others.neighbour[THEIRS].topic_id, None),
                    (STORED, others.neighbour[COMMON], others.real_topic_ids[STORED], NODE_ID),
                    (COMMON, others.neighbour[COMMON], others.neighbour[COMMON].topic_id, 1))]

    def _requests(self, fillings: list[Filling]) -> Iterator[dict[str, Any]]:
        choices = {name: values for name, values in CHOICES.items() if name in self.kinds}
        if "config_resource_name" in self.kinds:
            choices["resource_type"] = tuple(CONFIG_KEYS)
        if "acl_resource_name" in self.kinds:
            choices["resource_type"] = ACL_RESOURCE_TYPES
        for filling, values in itertools.product(fillings, itertools.product(*choices.values())):
            chosen = dict(zip(choices, values, strict=True))
            # An ACL or a group with a real id in its name would later show up in lists, like a leak.
            has_real_id = str(NODE_ID) in filling.resource or ":" in filling.resource
            is_of_broker = "config_resource_name" in self.kinds and chosen["resource_type"] in (BROKER, BROKER_LOGGER)
            if not has_real_id or is_of_broker or "key_type" in chosen:
                yield self._struct(self.api.request.body, filling, chosen)

    def _struct(self, of: Struct, filling: Filling, chosen: dict[str, Any]) -> dict[str, Any]:
        fields = [field for field in of.fields if has(field.versions, self.version)]
        values = {field.name: self._field(of, field, filling, chosen) for field in fields}
        by_kind = {field.kind: field for field in fields}
        if "topic_id" in by_kind and "topic_name" in by_kind and has(by_kind["topic_name"].nullable, self.version):
            unused = ("topic_id", NO_ID) if filling.topic_id is None else ("topic_name", None)
            values[by_kind[unused[0]].name] = unused[1]
        return values

    def _field(self, of: Struct, field: Field, filling: Filling, chosen: dict[str, Any]) -> Any:
        gets_no_response = field.type == "records" and self.cluster.deployment.kind == "kafka"  # If they are null.
        if filling.shape == "nulls" and has(field.nullable, self.version) and not gets_no_response:
            return None
        for key in (f"{of.name}.{field.name}", field.name):
            if key in VALID and field.kind in (None, "opaque", "acl_host"):
                return list(VALID[key]) if field.array and VALID[key] is not None else VALID[key]
        if not field.array:
            return self._value(of, field, filling, chosen)
        if filling.shape == "empty" or self._would_be_invalid(field, filling):
            return []
        elements = [filling]
        if filling.shape == "two":  # Kafka does not respond to WriteTxnMarkers if only its last topic is unknown.
            elements = [dataclasses.replace(one, shape="one") for one in (self._all_foreign()[0], filling)]
        return [self._value(of, field, one, chosen) for one in elements]

    def _would_be_invalid(self, field: Field, filling: Filling) -> bool:
        """Returns whether an element in this list would hide the rest of the request behind an error."""
        if field.name == "forgotten_topics_data":
            return filling.session is None
        if field.name == "topic_partitions" and self.api.name == "ConsumerGroupHeartbeat":
            return filling.topic_id is None
        return field.kind == "topic_regex" and filling.pattern is None

    def _value(self, of: Struct, field: Field, filling: Filling, chosen: dict[str, Any]) -> Any:
        if field.struct:
            return self._struct(field.struct, filling, chosen)
        if field.name.removesuffix("_filter") in chosen:
            return chosen[field.name.removesuffix("_filter")]
        if field.type == "records":
            producer = NO_PRODUCER if filling.producer is self.own else (*filling.producer.producer.values(), 1)
            return record_batch([b"mine"], NOW_MS, producer, 0 if producer is NO_PRODUCER else TRANSACTIONAL)
        if field.kind in ("member_subscription", "member_assignment"):
            encode = subscription if field.kind == "member_subscription" else assignment
            data = encode([filling.topic], b"mine", {"oldest": 0, "future": 99}.get(filling.nested, 3))
            return data[:-5] if filling.nested == "truncated" else data
        if of.name == "JoinGroupRequestProtocol":  # Apache Kafka does not respond if two have the same name.
            return "other" if filling.topic == THEIRS else "range"
        if "Config" in of.name and field.name in ("name", "value"):
            pair = CONFIG_KEYS[chosen.get("resource_type", TOPIC)]
            if filling.dead_letters:
                pair = ("errors.deadletterqueue.topic.name", filling.dead_letters)
            return pair[field.name == "value"]
        by_name = self._by_name(filling)
        name = field.name.removeprefix("v3_and_below_")
        value = by_name[name] if name in by_name else self._by_kind(field, filling)
        return default_of(dataclasses.replace(field, array=False, default=None)
                          if field.array else field) if value is None else value

    def _by_name(self, filling: Filling) -> dict[str, Any]:
        is_own_newer_group = self.suffix and filling.member is self.own
        return {"producer_epoch": filling.producer.producer_epoch,
                "member_id": MEMBER if is_own_newer_group else filling.member.member_id,
                "generation_id": filling.member.generation, "generation_id_or_member_epoch": filling.member.generation,
                "session_epoch": filling.session.session_epoch if filling.session else -1}

    def _by_kind(self, field: Field, filling: Filling) -> Any:
        group = filling.group + self.suffix if filling.group in (COMMON, THEIRS, STORED) else filling.group
        own_node = -1 if field.name == "replica_id" or field.default == "-1" else 1
        values = {
            "topic": filling.topic, "group": group, "transaction": filling.transaction, "resource": filling.resource,
            "topic_id": self.own.topic_id if filling.topic_id is None else filling.topic_id,
            "producer": filling.producer.producer_id, "session": filling.session and filling.session.session_id,
            "node": own_node if filling.node is None else filling.node, "pattern": filling.pattern,
            "cluster_id": filling.cluster_id, "directory": filling.directory,
            "user": f"User:{filling.user}" if field.kind == "principal" else filling.user,
        }
        return next((value for part, value in values.items() if field.kind in PARTS[part]), None)
