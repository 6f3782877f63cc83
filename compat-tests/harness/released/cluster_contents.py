"""Writes state of every kind into a cluster, describes it, and continues the work that it has left open."""

import json
import subprocess
import time
from typing import Any

from harness.polling import eventually, last_result
from harness.record_batch import NO_PRODUCER, record_batch
from harness.record_reader import batches_of
from harness.released.released_cluster import TENANT, ReleasedCluster
from harness.released.routing_client import TRANSACTION, RoutingClient
from harness.schema_client import one_batch
from harness.schema_messages import Fields, assignment, subscription
from harness.tenants.belongings import (ANY_ACL, GROUP, INSTANCE, LONG_MS, MEMBER, NEWER_GROUPS, TOPIC, TRANSACTIONAL, acl, first_heartbeat,
                                        join, quota, scram_user)

ORDERS, QUEUE, SECRETS = "orders", "queue", "secrets"
PARTITIONS = 3  # Of ORDERS and SECRETS.  Each node is the preferred leader of one.
SECRET = b"a secret of the tenant"
CLASSIC, SHARE, IN_TRANSACTION = "group-classic", "group-share", "group-in-transaction"
TRANSACTIONS = {"committed": True, "aborted": False, "open": None}  # Each transactional id, and how it ends.
ACCEPT, RELEASE, REJECT = 1, 2, 3
ACKNOWLEDGEMENTS = [ACCEPT, ACCEPT, RELEASE, REJECT, RELEASE, ACCEPT]  # Of the records in QUEUE.


def now_ms() -> int:
    return int(time.time() * 1000)


def create_topic(client: RoutingClient, name: str, partitions: int = PARTITIONS) -> None:
    replicas = [{"partition_index": index, "broker_ids": [(index + i) % 3 + 1 for i in range(3)]} for index in range(partitions)]
    client.must(client.any_node, "CreateTopics", 7, timeout_ms=60_000, topics=[{
        "name": name, "num_partitions": -1, "replication_factor": -1, "assignments": replicas,
        "configs": [{"name": "max.message.bytes", "value": "777000"}]}])


def produce(client: RoutingClient, topic: str, partition: int, values: list[bytes], producer: tuple[int, int, int] = NO_PRODUCER,
            transactional_id: str | None = None) -> int:
    """Returns the offset of the first record."""
    records = record_batch(values, now_ms(), producer, TRANSACTIONAL if transactional_id else 0)
    response = client.must(client.leader(topic, partition), "Produce", 12, **one_batch(topic, records, partition,
                                                                                       transactional_id=transactional_id))
    return int(response.responses[0].partition_responses[0].base_offset)


def fetch(client: RoutingClient, topic: str, partition: int, is_committed: bool = False, offset: int = 0) -> Fields:
    wanted = [{"topic": topic, "partitions": [{"partition": partition, "fetch_offset": offset, "partition_max_bytes": 1 << 20}]}]
    response = client.must(client.leader(topic, partition), "Fetch", 12, isolation_level=int(is_committed), topics=wanted)
    return response.responses[0].partitions[0]


def values_in(client: RoutingClient, topic: str, partition: int) -> dict[int, bytes]:
    """A fetch ends with its segment, and a record begins a new one when the stored files are older than segment.ms."""
    found: dict[int, bytes] = {}
    while more := {offset: value for *_, values in batches_of(fetch(client, topic, partition, offset=max(found, default=-1) + 1).records)
                   for offset, value in values}:
        found |= more
    return found


def offsets_of(topic: str, offset: int) -> list[dict[str, Any]]:
    return [{"name": topic, "partitions": [{"partition_index": 0, "committed_offset": offset, "committed_metadata": "note"}]}]


def committed_offsets(client: RoutingClient, group: str) -> list[int]:
    found = client.must(client.coordinator(group), "OffsetFetch", 9, groups=[{"group_id": group, "topics": None}])
    return [partition.committed_offset for topic in found.groups[0].topics for partition in topic.partitions]


def describe_transaction(client: RoutingClient, name: str) -> Fields:
    def has_settled(response: Fields) -> bool:
        return not response.transaction_states[0].transaction_state.startswith("Prepare")
    route = client.coordinator(name, TRANSACTION)
    return client.must(route, "DescribeTransactions", 0, has_settled, transactional_ids=[name]).transaction_states[0]


def describe_group(client: RoutingClient, suffix: str) -> Fields:
    group, api = "group" + suffix, NEWER_GROUPS[suffix]
    return client.must(client.coordinator(group), f"{api}Describe", 0 if api == "StreamsGroup" else 1, group_ids=[group]).groups[0]


def heartbeat(client: RoutingClient, suffix: str, **request: Any) -> Fields:
    group, api = "group" + suffix, NEWER_GROUPS[suffix]
    return client.must(client.coordinator(group), f"{api}Heartbeat", 0 if api == "StreamsGroup" else 1,
                       **{"group_id": group, "member_id": MEMBER, **request})


def write_transactions(client: RoutingClient) -> None:
    for number, (name, is_committed) in enumerate(TRANSACTIONS.items()):
        route = client.coordinator(name, TRANSACTION)
        given = client.must(route, "InitProducerId", 5, transactional_id=name, transaction_timeout_ms=LONG_MS)
        producer = {"transactional_id": name, "producer_id": given.producer_id, "producer_epoch": given.producer_epoch}
        for partition in range(PARTITIONS):
            produce(client, ORDERS, partition, [name.encode()], (given.producer_id, given.producer_epoch, 0), name)
        client.must(client.coordinator(IN_TRANSACTION), "TxnOffsetCommit", 5, group_id=IN_TRANSACTION, **producer,
                    topics=offsets_of(ORDERS, number + 1))
        if is_committed is not None:
            client.must(route, "EndTxn", 5, **producer, committed=is_committed)
        describe_transaction(client, name)


def write_classic_group(client: RoutingClient, topic: str) -> None:
    route = client.coordinator(CLASSIC)
    client.must(route, "OffsetCommit", 9, group_id=CLASSIC, topics=offsets_of(topic, 1))
    joined = client.must(route, "JoinGroup", 9, **join(CLASSIC, subscription([topic])))
    client.must(route, "SyncGroup", 5, group_id=CLASSIC, member_id=joined.member_id, generation_id=joined.generation_id,
                group_instance_id=INSTANCE, protocol_type="consumer", protocol_name="range",
                assignments=[{"member_id": joined.member_id, "assignment": assignment([topic])}])


def join_newer_group(client: RoutingClient, suffix: str, api: str) -> int:
    """Returns the epoch of the member when it has an assignment."""
    request = first_heartbeat(api, "group" + suffix, QUEUE if api == "ShareGroup" else ORDERS)

    def has_assignment() -> bool:
        nonlocal request
        response = heartbeat(client, suffix, **request)
        request = {"member_epoch": response.member_epoch}
        return bool(response.get("active_tasks") or (response.get("assignment") or {}).get("topic_partitions"))
    eventually(f"an assignment in group{suffix}", has_assignment, pause=0.1)
    return int(request["member_epoch"])


def write_newer_groups(client: RoutingClient) -> None:
    """Returns when the member of each group has an assignment."""
    client.must(client.any_node, "IncrementalAlterConfigs", 1, resources=[{
        "resource_type": GROUP, "resource_name": SHARE, "configs": [{"name": "share.auto.offset.reset", "value": "earliest"}]}])
    for suffix, api in NEWER_GROUPS.items():
        epoch = join_newer_group(client, suffix, api)
        if api != "ShareGroup":
            client.must(client.coordinator("group" + suffix), "OffsetCommit", 9, group_id="group" + suffix, member_id=MEMBER,
                        generation_id_or_member_epoch=epoch, topics=offsets_of(ORDERS, 2))


def consume_queue(client: RoutingClient, types: list[int]) -> list[int]:
    """Acknowledges each record that the share group gets by the type at its offset.  Returns their offsets."""
    topic_id = client.must(client.any_node, "Metadata", 12, topics=[{"name": QUEUE}]).topics[0].topic_id

    def acquired(response: Fields) -> list[Fields]:
        return [one for topic in response.responses for partition in topic.partitions for one in partition.acquired_records]

    route = client.leader(QUEUE)
    response = client.must(route, "ShareFetch", 1, acquired, group_id=SHARE, member_id=MEMBER, max_wait_ms=500, min_bytes=1,
                           max_records=100, batch_size=100, topics=[{"topic_id": topic_id, "partitions": [{}]}])
    offsets = [offset for one in acquired(response) for offset in range(one.first_offset, one.last_offset + 1)]
    batches = [{"first_offset": offset, "last_offset": offset, "acknowledge_types": [types[offset]]} for offset in offsets]
    client.must(route, "ShareAcknowledge", 1, group_id=SHARE, member_id=MEMBER, share_session_epoch=-1,
                topics=[{"topic_id": topic_id, "partitions": [{"acknowledgement_batches": batches}]}])
    return offsets


def run_muir(cluster: ReleasedCluster, *arguments: str) -> str:
    node = cluster.nodes[0]
    done = subprocess.run([node.program, *arguments, "-b", node.address], capture_output=True, text=True, timeout=90, check=False)
    assert done.returncode == 0, f"muir {' '.join(arguments)}: {done.stdout}{done.stderr}"
    return done.stdout


def wait_for_all_brokers(client: RoutingClient) -> None:
    for address in client.addresses:
        client.must(lambda address=address: address, "Metadata", 12, lambda response: len(response.brokers) == 3, topics=[])


def write_contents(cluster: ReleasedCluster) -> None:
    client = cluster.operator
    wait_for_all_brokers(client)
    run_muir(cluster, "tenant", "create", TENANT, "--set", "encryption=true", "--set", "listeners=TENANT",
             "--set", "super.users=User:ANONYMOUS")
    client.must(client.any_node, "CreateAcls", 3, creations=[acl(ORDERS, "User:alice")])
    client.must(client.any_node, "AlterUserScramCredentials", 0, upsertions=[scram_user("alice", "wonderland")])
    client.must(client.any_node, "AlterClientQuotas", 1, entries=[quota("user", "alice")])
    create_topic(client, ORDERS)
    create_topic(client, QUEUE, 1)
    wait_for_all_brokers(cluster.tenant)  # The numbers by which tenants know the brokers can arrive after the first tenant.
    create_topic(cluster.tenant, SECRETS)
    for partition in range(PARTITIONS):
        produce(client, ORDERS, partition, [b"first", b"second"])
        produce(cluster.tenant, SECRETS, partition, [SECRET, SECRET])
    produce(client, QUEUE, 0, [b"job"] * len(ACKNOWLEDGEMENTS))
    write_transactions(client)
    write_classic_group(client, ORDERS)
    write_classic_group(cluster.tenant, SECRETS)
    write_newer_groups(client)
    assert consume_queue(client, ACKNOWLEDGEMENTS) == list(range(len(ACKNOWLEDGEMENTS)))


def describe_topic(client: RoutingClient, name: str) -> dict[str, Any]:
    topic = client.must(client.any_node, "Metadata", 12, topics=[{"name": name}]).topics[0]
    replicas = {one.partition_index: one.replica_nodes for one in topic.partitions}
    setting = client.must(client.any_node, "DescribeConfigs", 4, resources=[
        {"resource_type": TOPIC, "resource_name": name, "configuration_keys": ["max.message.bytes"]}]).results[0].configs[0]
    return {"id": topic.topic_id, "max.message.bytes": setting.value, **{
        f"partition {index}": {"replicas": replicas[index], "all": fetch(client, name, index),
                               "committed": fetch(client, name, index, is_committed=True)} for index in sorted(replicas)}}


def describe_classic_group(client: RoutingClient) -> Fields:
    return client.must(client.coordinator(CLASSIC), "DescribeGroups", 5, groups=[CLASSIC]).groups[0]


def describe_contents(cluster: ReleasedCluster) -> dict[str, Any]:
    """Returns all that write_contents() has written, as JSON.  It has no addresses, leaders or other changing facts."""
    client, tenant = cluster.operator, cluster.tenant
    features = client.must(client.any_node, "ApiVersions", 3, client_software_name="test", client_software_version="1")
    share_offsets = [{"group_id": SHARE, "topics": [{"topic_name": QUEUE, "partitions": [0]}]}]
    share = client.must(client.coordinator(SHARE), "DescribeShareGroupOffsets", 1, groups=share_offsets).groups[0].topics[0].partitions[0]
    found = {
        "features": {one.name: one.max_version_level for one in features.finalized_features},
        "ACLs": client.must(client.any_node, "DescribeAcls", 3, **ANY_ACL).resources,
        "users": client.must(client.any_node, "DescribeUserScramCredentials", 0, users=None).results,
        "quotas": client.must(client.any_node, "DescribeClientQuotas", 1).entries,
        **{f"topic {name}": describe_topic(client, name) for name in (ORDERS, QUEUE)},
        **{f"transaction {name}": describe_transaction(client, name) for name in TRANSACTIONS},
        **{f"group{suffix}": describe_group(client, suffix) for suffix in NEWER_GROUPS},
        CLASSIC: describe_classic_group(client),
        "offsets": {group: committed_offsets(client, group) for group in (CLASSIC, IN_TRANSACTION, "group-consumer", "group-streams")},
        "share partition": {"start": share.start_offset, "lag": share.lag},
        "cluster id of the tenant": tenant.must(tenant.any_node, "Metadata", 12, topics=[]).cluster_id,
        "topic of the tenant": describe_topic(tenant, SECRETS),
        "group of the tenant": [describe_classic_group(tenant), committed_offsets(tenant, CLASSIC)],
    }
    return dict(json.loads(json.dumps(found, default=bytes.hex)))


def check_contents(cluster: ReleasedCluster, expected: dict[str, Any]) -> None:
    """A new leader raises its high watermark when its followers have fetched, so a difference must last."""
    found = last_result(lambda: describe_contents(cluster), lambda contents: contents == expected, 30, pause=0.2)
    assert found == expected, "\n".join(
        f"{key}:\n  was {value}\n  is  {found.get(key)}" for key, value in expected.items() if found.get(key) != value)


def continue_work(cluster: ReleasedCluster) -> None:
    """Goes on as the clients of write_contents() would.  The contents change."""
    client = cluster.operator
    open_one = describe_transaction(client, "open")
    assert open_one.transaction_state == "Ongoing", open_one
    produce(client, ORDERS, 0, [b"later"], (open_one.producer_id, open_one.producer_epoch, 1), "open")
    client.must(client.coordinator("open", TRANSACTION), "EndTxn", 5, transactional_id="open", producer_id=open_one.producer_id,
                producer_epoch=open_one.producer_epoch, committed=True)
    assert describe_transaction(client, "open").transaction_state == "CompleteCommit"
    assert committed_offsets(client, IN_TRANSACTION) == [len(TRANSACTIONS)]
    for partition in range(PARTITIONS):
        read = fetch(client, ORDERS, partition, is_committed=True)
        assert read.last_stable_offset == read.high_watermark and len(read.aborted_transactions) == 1, read
        offset = produce(cluster.tenant, SECRETS, partition, [SECRET + b", later"])
        assert values_in(cluster.tenant, SECRETS, partition)[offset] == SECRET + b", later"

    given = client.must(client.coordinator("new", TRANSACTION), "InitProducerId", 5, transactional_id="new", transaction_timeout_ms=LONG_MS)
    assert given.producer_id not in {describe_transaction(client, name).producer_id for name in TRANSACTIONS}
    member = describe_classic_group(client).members[0]
    client.must(client.coordinator(CLASSIC), "Heartbeat", 4, group_id=CLASSIC, member_id=member.member_id, generation_id=1,
                group_instance_id=INSTANCE)
    for suffix in NEWER_GROUPS:
        epoch = describe_group(client, suffix).members[0].member_epoch
        assert heartbeat(client, suffix, member_epoch=epoch).member_epoch >= epoch
    released = [offset for offset, how in enumerate(ACKNOWLEDGEMENTS) if how == RELEASE]
    assert consume_queue(client, [ACCEPT] * len(ACKNOWLEDGEMENTS)) == released
    in_clear = [path for node in cluster.nodes for path in node.data.glob("*/*.log") if SECRET in path.read_bytes()]
    assert not in_clear, f"records of the tenant are not encrypted in {in_clear}"


def wait_until_in_sync(cluster: ReleasedCluster) -> None:
    """Returns when every partition of every topic has all its replicas in sync."""
    def is_whole(metadata: Fields) -> bool:
        return len(metadata.brokers) == 3 and all(len(one.isr_nodes) == len(one.replica_nodes)
                                                  for topic in metadata.topics for one in topic.partitions)
    for node in cluster.nodes:
        cluster.operator.must(lambda node=node: node.address, "Metadata", 12, is_whole, topics=None)
