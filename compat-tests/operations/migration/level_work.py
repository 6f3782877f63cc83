"""The work that a cluster of two brokers does at one metadata level.  It makes the controller write every record type."""

import time
import uuid
from typing import Any

from harness.broker_process import new_cluster_id
from harness.cluster.replicas import log_of
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import one_batch
from operations.migration.mixed_nodes import Client, Fields, Node, api_versions, call, connect, errors_in, finalized_levels, must

TOPIC_RESOURCE, GROUP_RESOURCE = 2, 32
ACCEPT = 1
GROUP, TRANSACTION = 0, 1
TRANSACTIONAL_BATCH = 0x10
SHA_256 = 1
USER, PASSWORD = "operator", "secret"
ABSENT_NODE = 9


class LevelWork:
    """`nodes` are the brokers 1 and 2.  Node 1 is the controller, so that node 2 forwards every change."""

    def __init__(self, nodes: list[Node], cluster_id: str, sasl_address: str, level: int, name: str) -> None:
        self.nodes, self.cluster_id, self.sasl_address, self.level = nodes, cluster_id, sasl_address, level
        self.name = name  # Names the topic and the user, and begins the names of the groups.
        self.features = finalized_levels(nodes[0].address)
        self.groups: dict[str, str] = {}  # The type of each.
        self.committed_groups: list[str] = []
        self.transactional_ids: list[str] = []

    def change(self, api: str, **request: Any) -> Fields:
        return must(self.nodes[1].address, api, **request)

    def run(self) -> None:
        self.change_topics()
        self.change_access()
        self.use_token()
        self.register_absent_nodes()
        for node in self.nodes:
            self.check_metadata(node)
        for node in self.nodes:
            self.run_transaction(node)
            self.join_groups(node)
        self.compare_replicas()

    def partitions(self, node: Node, topic: str) -> list[Fields]:
        found = call(node.address, "Metadata", topics=[{"name": topic}], allow_auto_topic_creation=False).topics[0]
        return sorted(found.partitions, key=lambda partition: partition.partition_index)

    def wait_for_replicas(self, topic: str, replicas: list[list[int]]) -> None:
        wanted = [(one, sorted(one)) for one in replicas]
        for node in self.nodes:
            eventually(f"node {node.node_id} has the replicas {replicas} of {topic}", lambda node=node: wanted == [
                (one.replica_nodes, sorted(one.isr_nodes)) for one in self.partitions(node, topic)])

    def change_topics(self) -> None:
        """Each kind of leader adds a replica of the other kind to the ISR."""
        removed = f"{self.name}-removed"
        self.change("CreateTopics", topics=[
            {"name": name, "num_partitions": -1, "replication_factor": -1, "assignments": [{"broker_ids": [1]}]}
            for name in (self.name, removed)])
        self.change("CreatePartitions", timeout_ms=60000,
                    topics=[{"name": self.name, "count": 2, "assignments": [{"broker_ids": [2]}]}])
        self.change("AlterPartitionReassignments", topics=[{"name": self.name, "partitions": [
            {"partition_index": 0, "replicas": [1, 2]}, {"partition_index": 1, "replicas": [2, 1]}]}])
        self.wait_for_replicas(self.name, [[1, 2], [2, 1]])
        self.change("IncrementalAlterConfigs", resources=[{"resource_type": TOPIC_RESOURCE, "resource_name": self.name,
                                                           "configs": [{"name": "min.insync.replicas", "value": "2"}]}])
        self.change("IncrementalAlterConfigs", resources=[
            {"resource_type": GROUP_RESOURCE, "resource_name": group, "configs": [{"name": "share.auto.offset.reset", "value": "earliest"}]}
            for group in self.keys("share")])
        self.change("DeleteTopics", topics=[{"name": removed}], timeout_ms=60000)

    def change_access(self) -> None:
        names = [self.name, f"{self.name}-removed"]
        self.change("AlterClientQuotas", entries=[{"entity": [{"entity_type": "user", "entity_name": self.name}],
                                                   "ops": [{"key": "producer_byte_rate", "value": self.level}]}])
        self.change("CreateAcls", creations=[{"resource_type": TOPIC_RESOURCE, "resource_name": name, "principal": "User:a",
                                              "host": "*", "operation": 3, "permission_type": 3} for name in names])
        self.change("DeleteAcls", filters=[acl_filter(names[1])])
        self.change("AlterUserScramCredentials", upsertions=[
            {"name": name, "mechanism": SHA_256, "iterations": 4096, "salt": b"salt", "salted_password": bytes(32)}
            for name in names])
        # Apache Kafka may lose the first user too if it applies both changes at once.
        for node in self.nodes:
            with connect(node.address) as client:
                client.until(lambda users: users.results[0].credential_infos, "DescribeUserScramCredentials", users=[{"name": self.name}])
        self.change("AlterUserScramCredentials", deletions=[{"name": names[1], "mechanism": SHA_256}])

    def use_token(self) -> None:
        with connect(self.sasl_address) as client:
            client.must("SaslHandshake", 1, mechanism="PLAIN")
            client.must("SaslAuthenticate", 2, auth_bytes=f"\0{USER}\0{PASSWORD}".encode())
            token = client.must("CreateDelegationToken", 2, max_lifetime_ms=-1)
            client.until(lambda listed: listed.tokens, "DescribeDelegationToken", 3, owners=None)
            client.until(succeeded, "ExpireDelegationToken", 2, hmac=token.hmac, expiry_time_period_ms=-1)

    def register_absent_nodes(self) -> None:
        """Acts as a broker from its start to its removal, and as a controller.  No JVM has to start for these records."""
        address = self.nodes[0].controller
        features = [{"name": row.name, "min_supported_version": row.min_version, "max_supported_version": row.max_version}
                    for row in api_versions(address).supported_features]
        common = {"incarnation_id": uuid.uuid4().bytes, "features": features,
                  "listeners": [{"name": "UNUSED", "host": "127.0.0.1", "port": self.nodes[0].port}]}
        directories = [uuid.uuid4().bytes for _ in range(3)]
        epoch = must(address, "BrokerRegistration", broker_id=ABSENT_NODE, cluster_id=self.cluster_id, rack=None,
                     log_dirs=directories, **common).broker_epoch
        for news in ({}, {"offline_log_dirs": directories[:1]}, {"cordoned_log_dirs": directories[1:2]}, {"want_fence": True}):
            must(address, "BrokerHeartbeat", broker_id=ABSENT_NODE, broker_epoch=epoch, current_metadata_offset=epoch, **news)
        self.change("UnregisterBroker", broker_id=ABSENT_NODE)
        must(address, "ControllerRegistration", controller_id=ABSENT_NODE, **common)
        if self.level >= 33:
            self.change("UnregisterController", controller_id=ABSENT_NODE)

    def check_metadata(self, node: Node) -> None:
        """Waits until the node has applied the changes of this level."""
        removed = f"{self.name}-removed"
        with connect(node.address) as client:
            client.until(lambda users: [one.error_code for one in users.results if one.user == removed] == ["RESOURCE_NOT_FOUND"]
                         and any(one.credential_infos for one in users.results),
                         "DescribeUserScramCredentials", users=[{"name": self.name}, {"name": removed}])
            client.until(lambda acls: acls.resources, "DescribeAcls", **acl_filter(self.name))
            client.until(lambda acls: not acls.resources, "DescribeAcls", **acl_filter(removed))
            quotas = client.must("DescribeClientQuotas", components=[{"entity_type": "user", "match": self.name}])
            assert [value.value for entry in quotas.entries for value in entry["values"]] == [self.level], quotas
            configs = client.must("DescribeConfigs", resources=[
                {"resource_type": TOPIC_RESOURCE, "resource_name": self.name, "configuration_keys": ["min.insync.replicas"]}])
            assert configs.results[0].configs[0].value == "2", configs
        assert not self.partitions(node, removed)

    def keys(self, purpose: str) -> list[str]:
        return [f"{self.name}-{purpose}-{number}" for number in range(2)]

    def key_of(self, node: Node, key_type: int, purpose: str) -> str:
        """Returns an id whose coordinator is `node`."""
        def own(found: Fields) -> list[str]:
            return [one.key for one in found.coordinators if one.node_id == node.node_id]
        with connect(node.address) as client:
            return own(client.until(own, "FindCoordinator", key_type=key_type, coordinator_keys=self.keys(purpose)))[0]

    def run_transaction(self, coordinator: Node) -> None:
        """Writes to both leaders, which verify with the coordinator and get its markers."""
        key = self.key_of(coordinator, TRANSACTION, "transaction")
        is_version_2 = self.features.get("transaction.version") == 2
        with connect(coordinator.address) as client:
            given = client.must("InitProducerId", 5, transactional_id=key, transaction_timeout_ms=600000)
            if not is_version_2:
                client.must("AddPartitionsToTxn", 3, v3_and_below_transactional_id=key, v3_and_below_producer_id=given.producer_id,
                            v3_and_below_producer_epoch=given.producer_epoch,
                            v3_and_below_topics=[{"name": self.name, "partitions": [0, 1]}])
            batch = record_batch([key.encode()], int(time.time() * 1000), (given.producer_id, given.producer_epoch, 0),
                                 TRANSACTIONAL_BATCH)
            for index, leader in enumerate(self.nodes):
                with connect(leader.address) as producer:
                    producer.until(succeeded, "Produce", 12 if is_version_2 else 11, **one_batch(self.name, batch, index,
                                                                                                 transactional_id=key))
            client.must("EndTxn", 5 if is_version_2 else 4, transactional_id=key, producer_id=given.producer_id,
                        producer_epoch=given.producer_epoch, committed=True)
            client.until(is_committed, "DescribeTransactions", transactional_ids=[key])
        self.transactional_ids.append(key)

    def join_groups(self, coordinator: Node) -> None:
        """Commits an offset, and joins a group of each type.  A type whose feature has level 0 must be refused."""
        key = self.key_of(coordinator, GROUP, "classic")
        must(coordinator.address, "OffsetCommit", 9, group_id=key,
             topics=[{"name": self.name, "partitions": [{"committed_offset": self.level}]}])
        self.committed_groups.append(key)
        topology = {"subtopologies": [{"subtopology_id": "0", "source_topics": [self.name]}]}
        joins: dict[str, tuple[str, str, dict[str, Any]]] = {
            "consumer": ("group.version", "ConsumerGroupHeartbeat",
                         {"rebalance_timeout_ms": 60000, "subscribed_topic_names": [self.name], "topic_partitions": []}),
            "share": ("share.version", "ShareGroupHeartbeat", {"subscribed_topic_names": [self.name]}),
            "streams": ("streams.version", "StreamsGroupHeartbeat",
                        {"rebalance_timeout_ms": 60000, "topology": topology, "process_id": "p", "client_tags": [],
                         "active_tasks": [], "standby_tasks": [], "warmup_tasks": []})}
        for group_type, (feature, api, fields) in joins.items():
            key = self.key_of(coordinator, GROUP, group_type)
            with connect(coordinator.address) as client:
                if feature not in self.features and api not in client.advertised:
                    continue
                response = client.call(api, group_id=key, member_id="member", **fields)
                assert errors_in(response) == (set() if feature in self.features else {"UNSUPPORTED_VERSION"}), (api, response)
                if feature in self.features:
                    self.groups[key] = group_type
                if feature in self.features and group_type == "share":
                    self.acquire_records(client, key, response.member_epoch)

    def acquire_records(self, coordinator: Client, group: str, epoch: int) -> None:
        """Both leaders read the state of their partition from a share coordinator, and write it."""
        def has_assignment() -> bool:
            nonlocal epoch
            response = coordinator.must("ShareGroupHeartbeat", group_id=group, member_id="member", member_epoch=epoch)
            epoch = response.member_epoch
            return bool(response.assignment and response.assignment.topic_partitions)
        eventually(f"{group} has an assignment", has_assignment)
        topic_id = coordinator.must("Metadata", topics=[{"name": self.name}]).topics[0].topic_id
        for index, leader in enumerate(self.nodes):
            with connect(leader.address) as client:
                member = {"group_id": group, "member_id": new_cluster_id()}
                client.until(has_acquired, "ShareFetch", max_records=10, batch_size=10, min_bytes=1, max_wait_ms=5000,
                             topics=[{"topic_id": topic_id, "partitions": [{"partition_index": index}]}], **member)
                accepted = {"partition_index": index, "acknowledgement_batches": [{"acknowledge_types": [ACCEPT]}]}
                client.must("ShareAcknowledge", share_session_epoch=1, topics=[{"topic_id": topic_id, "partitions": [accepted]}],
                            **member)

    def compare_replicas(self) -> None:
        for index in range(2):
            logs = [node.data / f"{self.name}-{index}" for node in self.nodes]
            eventually(f"the replicas of {logs[0].name} are equal", lambda logs=logs: log_of(logs[0]) == log_of(logs[1]))
            assert all(key.encode() in log_of(logs[0]) for key in self.transactional_ids)

    def check_coordinators(self, only_broker: Node) -> None:
        """Waits until the broker has loaded what the coordinators of both kinds have written."""
        with connect(only_broker.address) as client:
            for key in self.transactional_ids:
                client.until(is_committed, "DescribeTransactions", transactional_ids=[key])
            for key in self.committed_groups:
                fetched = client.until(succeeded, "OffsetFetch", 7, group_id=key, topics=None)
                assert fetched.topics[0].partitions[0].committed_offset == self.level, fetched
            for key, group_type in self.groups.items():
                described = client.until(succeeded, f"{group_type.title()}GroupDescribe", group_ids=[key])
                assert [member.member_id for member in described.groups[0].members] == ["member"], described
                if group_type == "share":
                    client.until(has_start_offsets, "DescribeShareGroupOffsets",
                                 groups=[{"group_id": key, "topics": [{"topic_name": self.name, "partitions": [0, 1]}]}])


def acl_filter(topic: str) -> dict[str, Any]:
    return {"resource_type_filter": TOPIC_RESOURCE, "resource_name_filter": topic, "principal_filter": None,
            "host_filter": None, "operation": 1, "permission_type": 1}


def succeeded(response: Fields) -> bool:
    return not errors_in(response)


def has_acquired(response: Fields) -> bool:
    return any(one.acquired_records for topic in response.responses for one in topic.partitions)


def is_committed(response: Fields) -> bool:
    return bool(response.transaction_states[0].transaction_state == "CompleteCommit")


def has_start_offsets(response: Fields) -> bool:
    return succeeded(response) and all(one.start_offset >= 0 for one in response.groups[0].topics[0].partitions)
