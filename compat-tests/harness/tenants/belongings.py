"""Creates, describes and removes the objects of one tenant, or of the operator."""

import dataclasses
import hashlib
import time
from typing import Any

from harness.record_batch import NO_PRODUCER, record_batch
from harness.schema_client import Client, errors_in
from harness.schema_messages import Fields, assignment, subscription

NOW_MS = int(time.time() * 1000)
LONG_MS = 900_000  # No session and no transaction expires during a test.
TRANSACTIONAL = 0x10
TOPIC, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP = 2, 4, 8, 16, 32  # Types of configuration resources.
ANY_ACL = {"resource_type_filter": 1, "resource_name_filter": None, "pattern_type_filter": 1, "principal_filter": None,
           "host_filter": None, "operation": 1, "permission_type": 1}
INSTANCE, MEMBER = "instance", "member"

# The groups of the newer protocols have these suffixes, and their APIs have these beginnings.
NEWER_GROUPS = {"-consumer": "ConsumerGroup", "-share": "ShareGroup", "-streams": "StreamsGroup"}


@dataclasses.dataclass
class Objects:
    """A topic, a classic group with one member, an open transaction and a fetch session, all with the same name."""

    name: str
    topic_id: bytes = b""
    producer_id: int = -1
    producer_epoch: int = -1
    member_id: str = ""
    generation: int = -1
    session_id: int = 0
    session_epoch: int = 1

    @property
    def producer(self) -> dict[str, int]:
        return {"producer_id": self.producer_id, "producer_epoch": self.producer_epoch}

    @property
    def member(self) -> dict[str, Any]:
        return {"member_id": self.member_id, "generation_id": self.generation}


def topic(name: str, partitions: int = 1, **configs: str) -> dict[str, Any]:
    """Returns an element of CreateTopics."""
    return {"name": name, "num_partitions": partitions, "replication_factor": 1,
            "configs": [{"name": key.replace("_", "."), "value": value} for key, value in configs.items()]}


def named(name: str | bytes, name_field: str = "name") -> dict[str, Any]:
    return {"topic_id": name} if isinstance(name, bytes) else {name_field: name}


def produce(*topics: str | bytes, value: bytes = b"value", producer: tuple[int, int, int] = NO_PRODUCER,
            transactional_id: str | None = None) -> dict[str, Any]:
    """Returns a Produce request with one record for partition 0 of each topic, given by its name or id."""
    records = record_batch([value], NOW_MS, producer, TRANSACTIONAL if transactional_id else 0)
    return {"transactional_id": transactional_id, "acks": -1, "timeout_ms": 60_000,
            "topic_data": [{**named(one), "partition_data": [{"records": records}]} for one in topics]}


def fetch(*topics: str | bytes) -> dict[str, Any]:
    return {"topics": [{**named(one, "topic"), "partitions": [{"partition_max_bytes": 1 << 20}]} for one in topics]}


def offsets(*topics: str | bytes) -> list[dict[str, Any]]:
    """Returns the topics of OffsetCommit and TxnOffsetCommit."""
    return [{**named(one), "partitions": [{"committed_offset": 1, "committed_metadata": ""}]} for one in topics]


def join(group: str, metadata: bytes, protocol_type: str = "consumer") -> dict[str, Any]:
    """Returns the JoinGroup request of a static member, which needs no second request for its id."""
    return {"group_id": group, "session_timeout_ms": LONG_MS, "rebalance_timeout_ms": LONG_MS,
            "group_instance_id": INSTANCE, "protocol_type": protocol_type,
            "protocols": [{"name": "range", "metadata": metadata}]}


def first_heartbeat(api: str, group: str, source: str) -> dict[str, Any]:
    """Returns the request with which MEMBER joins a group of a newer protocol."""
    request: dict[str, Any] = {"group_id": group, "member_id": MEMBER}
    if api == "StreamsGroup":
        topology = {"subtopologies": [{"subtopology_id": "0", "source_topics": [source]}]}
        return {**request, "rebalance_timeout_ms": LONG_MS, "process_id": "process", "topology": topology,
                "active_tasks": [], "standby_tasks": [], "warmup_tasks": []}
    request["subscribed_topic_names"] = [source]
    return request if api == "ShareGroup" else {**request, "rebalance_timeout_ms": LONG_MS, "topic_partitions": []}


def scram_user(name: str, password: str) -> dict[str, Any]:
    salted = hashlib.pbkdf2_hmac("sha256", password.encode(), b"salt", 4096)
    return {"name": name, "mechanism": 1, "iterations": 4096, "salt": b"salt", "salted_password": salted}


def acl(name: str, principal: str, pattern_type: int = 3, permission_type: int = 3) -> dict[str, Any]:
    """Returns an ACL for all operations on topics.  By default it is literal, and allows."""
    return {"resource_type": 2, "resource_name": name, "resource_pattern_type": pattern_type, "principal": principal,
            "host": "*", "operation": 2, "permission_type": permission_type}


def quota(entity_type: str, name: str | None, bytes_per_second: float = 1e9) -> dict[str, Any]:
    return {"entity": [{"entity_type": entity_type, "entity_name": name}],
            "ops": [{"key": "producer_byte_rate", "value": bytes_per_second}]}


def create_objects(client: Client, name: str, mark: str, partitions: int = 1) -> Objects:
    """`mark` is written into the records and into the user data of the group."""
    made, data = Objects(name), mark.encode()
    made.topic_id = client.must("CreateTopics",
                                topics=[topic(name, partitions, retention_ms="777000000")]).topics[0].topic_id
    client.until(lambda response: not errors_in(response), "ListOffsets",
                 replica_id=-1, topics=[{"name": name, "partitions": [{"timestamp": -1}]}])
    client.must("Produce", 12, **produce(name, value=data))
    client.must("OffsetCommit", 9, group_id=name, topics=offsets(name))
    joined = client.must("JoinGroup", **join(name, subscription([name], data)))
    made.member_id, made.generation = joined.member_id, joined.generation_id
    client.must("SyncGroup", group_id=name, **made.member, group_instance_id=INSTANCE, protocol_type="consumer",
                protocol_name="range",
                assignments=[{"member_id": made.member_id, "assignment": assignment([name], data)}])
    _begin_transaction(client, made, data)
    made.session_id = client.must("Fetch", 12, session_epoch=0, **fetch(name)).session_id
    return made


def _begin_transaction(client: Client, made: Objects, data: bytes) -> None:
    name = made.name
    producer = client.must("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=LONG_MS)
    made.producer_id, made.producer_epoch = producer.producer_id, producer.producer_epoch
    client.must("AddPartitionsToTxn", 3, **add_partitions(name, made, name))
    client.must("Produce", 11, **produce(name, value=data, producer=(made.producer_id, made.producer_epoch, 0),
                                         transactional_id=name))
    client.must("AddOffsetsToTxn", transactional_id=name, **made.producer, group_id=name)
    client.must("TxnOffsetCommit", 2, transactional_id=name, group_id=name, **made.producer, topics=offsets(name))


def add_partitions(transactional_id: str, producer: Objects, name: str) -> dict[str, Any]:
    """Returns a request of version 3, the last one for clients."""
    return {"v3_and_below_transactional_id": transactional_id, "v3_and_below_producer_id": producer.producer_id,
            "v3_and_below_producer_epoch": producer.producer_epoch,
            "v3_and_below_topics": [{"name": name, "partitions": [0]}]}


def create_newer_groups(client: Client, name: str) -> None:
    for suffix, api in NEWER_GROUPS.items():
        if f"{api}Heartbeat" in client.advertised:
            client.must(f"{api}Heartbeat", **first_heartbeat(api, name + suffix, name))


def create_access_rules(client: Client, name: str, password: str) -> None:
    """Creates an ACL, a user and a quota with the name."""
    client.must("CreateAcls", creations=[acl(name, f"User:{name}")])
    client.must("AlterUserScramCredentials", upsertions=[scram_user(name, password)])
    client.must("AlterClientQuotas", entries=[quota("user", name)])


def describe_access_rules(client: Client) -> dict[str, Fields | None]:
    requests = {"DescribeAcls": ANY_ACL, "DescribeUserScramCredentials": {"users": None}, "DescribeClientQuotas": {}}
    return {api: client.call(api, **request) for api, request in requests.items()}


def describe_objects(client: Client, all_objects: list[Objects]) -> dict[str, Any]:
    """Returns all that the owner can see of the objects.  Fails if a member or a fetch session has been disturbed."""
    names = [one.name for one in all_objects]
    for one in all_objects:
        client.must("Heartbeat", group_id=one.name, **one.member, group_instance_id=INSTANCE)
        client.must("Fetch", 12, session_id=one.session_id, session_epoch=one.session_epoch)
        one.session_epoch += 1
    resources = [{"resource_type": kind, "resource_name": name, "configuration_keys": [key]} for name in names
                 for kind, key in ((TOPIC, "retention.ms"), (GROUP, "share.auto.offset.reset"))]
    requests = {
        "Metadata": {"topics": [{"name": name} for name in names], "allow_auto_topic_creation": False},
        "Fetch": fetch(*(one.topic_id for one in all_objects)),
        "DescribeConfigs": {"resources": resources},
        "DescribeProducers": {"topics": [{"name": name, "partition_indexes": [0]} for name in names]},
        "DescribeGroups": {"groups": names},
        "OffsetFetch": {"groups": [{"group_id": name, "topics": None} for name in names]},
        "DescribeTransactions": {"transactional_ids": names},
        **{f"{api}Describe": {"group_ids": [name + suffix for name in names]} for suffix, api in NEWER_GROUPS.items()
           if f"{api}Describe" in client.advertised},
    }
    return {**{api: client.must(api, **request) for api, request in requests.items()}, **describe_access_rules(client)}


def remove_everything(client: Client) -> None:
    """Ends the transactions, and deletes the groups and topics, that the client can list."""
    for one in client.must("ListTransactions", state_filters=["Ongoing"]).transaction_states:
        client.call("InitProducerId", 4, transactional_id=one.transactional_id, transaction_timeout_ms=LONG_MS)
    groups = sorted(client.must("ListGroups").groups, key=lambda group: group.group_id)
    for group in groups:
        _remove_members(client, group.group_id, group.group_type.capitalize())
    if groups:
        client.call("DeleteGroups", groups_names=[group.group_id for group in groups])
    if names := sorted(one.name for one in client.must("Metadata", topics=None).topics):
        client.must("DeleteTopics", 5, topic_names=names, timeout_ms=60_000)


def _remove_members(client: Client, group: str, group_type: str) -> None:
    if group_type == "Classic":
        members = client.call("DescribeGroups", groups=[group]).groups[0].members
        if members:
            client.call("LeaveGroup", group_id=group, members=[{"member_id": one.member_id} for one in members])
        return
    for one in client.call(f"{group_type}GroupDescribe", group_ids=[group]).groups[0].members:
        if one.get("member_type") == 0:  # A classic member of a group of the newer protocol.
            client.call("LeaveGroup", group_id=group, members=[{"member_id": one.member_id}])
        else:
            client.call(f"{group_type}GroupHeartbeat", group_id=group, member_id=one.member_id, member_epoch=-1)
