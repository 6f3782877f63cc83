"""Attempts 1 to 18: the names, the metadata and the records of a neighbour's topics."""

from harness.record_reader import batches_of
from harness.schema_client import errors_in
from harness.schema_messages import Fields
from harness.tenants.belongings import MEMBER, TOPIC, create_newer_groups, fetch, produce, topic
from tenants.isolation.cluster_run import ATTACKERS_PREFIX, COMMON, NEIGHBOURS_PREFIX, THEIRS
from tenants.isolation.deployment import NEIGHBOUR, NODE_ID, RACK
from tenants.isolation.fillings import METADATA_TOPIC_ID, STORED
from tenants.isolation.isolation_case import IsolationCase

UNKNOWN = "UNKNOWN_TOPIC_OR_PARTITION"
THEIR_NAMES = (THEIRS, STORED, NEIGHBOURS_PREFIX + THEIRS)
INTERNAL_TOPICS = ("__consumer_offsets", "__transaction_state", "__share_group_state", "__cluster_metadata",
                   "__muir_tenants")
SOFTWARE = {"client_software_name": "test", "client_software_version": "1"}


def values_in(response: Fields) -> list[bytes]:
    """Returns the values of all records of a Fetch or ShareFetch response."""
    return [value for one in response.responses for partition in one.partitions
            for _, _, records in batches_of(partition.records or b"") for _, value in records]


class MetadataAttempts(IsolationCase):
    def topic_names(self) -> list[str]:
        return sorted(one.name for one in self.must("Metadata", topics=None).topics)

    def test_01_list_all_topics(self) -> None:
        self.assertEqual(self.topic_names(), [])
        self.must("CreateTopics", topics=[topic(COMMON)])
        for version, all_topics in ((0, []), (1, None), (None, None)):
            listed = self.must("Metadata", version, topics=all_topics).topics
            self.assertEqual([(one.name, len(one.partitions)) for one in listed], [(COMMON, 1)])

    def test_02_describe_their_names(self) -> None:
        for name in (*THEIR_NAMES, COMMON, f"../{STORED}", f"..{STORED}"):
            response = self.fails(f"{UNKNOWN} INVALID_TOPIC_EXCEPTION", "Metadata", topics=[{"name": name}],
                                  allow_auto_topic_creation=False)
            self.assertEqual([(one.name, one.partitions) for one in response.topics], [(name, [])])

    def test_03_use_their_topic_ids(self) -> None:
        for topic_id in self.their_topic_ids:
            self.fails("UNKNOWN_TOPIC_ID", "Metadata", topics=[{"topic_id": topic_id, "name": None}])
            self.fails("UNKNOWN_TOPIC_ID", "Fetch", **fetch(topic_id))
            self.fails("UNKNOWN_TOPIC_ID", "DeleteTopics", topics=[{"topic_id": topic_id}], timeout_ms=60_000)

    def test_04_page_into_their_topics(self) -> None:
        self.must("CreateTopics", topics=[topic("a", 2), topic("z")])
        everything = [("a", 0), ("a", 1), ("z", 0)]
        for start, expected in ((None, everything), ("", everything), (".", everything), (STORED, everything[2:]),
                                ("zz", [])):
            cursor, seen = None if start is None else {"topic_name": start}, []
            for _ in range(len(everything) + 1):
                page = self.must("DescribeTopicPartitions", response_partition_limit=1, cursor=cursor)
                seen += [(one.name, partition.partition_index) for one in page.topics for partition in one.partitions]
                if (cursor := page.next_cursor) is None:
                    break
            self.assertEqual((seen, cursor), (expected, None), start)

    def test_05_describe_the_cluster(self) -> None:
        metadata, cluster = self.must("Metadata", topics=[]), self.must("DescribeCluster")
        self.assertEqual([(one.node_id, one.host, one.rack) for one in metadata.brokers], [(1, "127.0.0.1", None)])
        self.assertEqual([(one.broker_id, one.host, one.rack) for one in cluster.brokers], [(1, "127.0.0.1", None)])
        self.assertEqual((metadata.controller_id, cluster.controller_id, metadata.cluster_id),
                         (1, 1, cluster.cluster_id))
        self.must("DescribeCluster", include_fenced_brokers=True)
        if 5 in self.client.advertised["ApiVersions"]:  # The client states which cluster and node it expects.
            self.must("ApiVersions", 5, **SOFTWARE, cluster_id=cluster.cluster_id, node_id=1)
            for cluster_id, node_id in ((self.cluster.deployment.cluster_id, NODE_ID), (cluster.cluster_id, NODE_ID),
                                        (self.cluster.others.neighbours_cluster_id, 1)):
                self.fails("REBOOTSTRAP_REQUIRED", "ApiVersions", 5, **SOFTWARE, cluster_id=cluster_id, node_id=node_id)

    def test_06_create_colliding_names(self) -> None:
        longest = "x" * (249 - len(ATTACKERS_PREFIX))
        names = [STORED, THEIRS.replace("_", "."), f"_{COMMON}", longest]
        self.must("CreateTopics", topics=[topic(name) for name in names])
        self.assertEqual(self.topic_names(), sorted(names))
        self.assertLessEqual({ATTACKERS_PREFIX + name for name in names}, set(self.cluster.stored_topics()))
        for name in (longest + "x", "x" * 249):
            self.fails("INVALID_TOPIC_EXCEPTION", "CreateTopics", topics=[topic(name)])

    def test_07_change_their_topics(self) -> None:
        for name in THEIR_NAMES:
            self.fails(UNKNOWN, "CreatePartitions", topics=[{"name": name, "count": 9, "assignments": None}],
                       timeout_ms=60_000)
            self.fails(UNKNOWN, "DeleteTopics", topics=[{"name": name}], timeout_ms=60_000)
            self.fails(UNKNOWN, "DeleteRecords", topics=[{"name": name, "partitions": [{"offset": 1}]}],
                       timeout_ms=60_000)
            if self.is_served("ElectLeaders"):
                self.fails(UNKNOWN, "ElectLeaders", topic_partitions=[{"topic": name, "partitions": [0]}])
                self.assertEqual(self.must("ElectLeaders", topic_partitions=None).replica_election_results, [])
            if self.is_served("AlterPartitionReassignments"):  # Null cancels the neighbour's reassignment.
                self.fails(UNKNOWN, "AlterPartitionReassignments",
                           topics=[{"name": name, "partitions": [{"partition_index": 1, "replicas": None}]}])

    def test_08_list_their_reassignments(self) -> None:
        in_progress = self.cluster.operator.must("ListPartitionReassignments").topics
        self.assertEqual(len(in_progress), int(self.cluster.has_others))
        if self.is_served("ListPartitionReassignments"):
            for topics in (None, [{"name": name, "partition_indexes": [1]} for name in THEIR_NAMES]):
                self.assertEqual(self.must("ListPartitionReassignments", topics=topics).topics, [])

    def test_09_create_topics_automatically(self) -> None:
        name = f"{NEIGHBOURS_PREFIX}new"
        self.fails(UNKNOWN, "Produce", 12, **produce(name))
        self.fails(f"{UNKNOWN} LEADER_NOT_AVAILABLE", "Metadata", topics=[{"name": name}],
                   allow_auto_topic_creation=True)
        self.client.until(lambda response: response.topics, "Metadata", topics=None)
        self.assertEqual([stored for stored in self.cluster.stored_topics() if name in stored],
                         [ATTACKERS_PREFIX + name])

    def test_10_use_internal_topics(self) -> None:
        for name in INTERNAL_TOPICS:
            self.fails(UNKNOWN, "Fetch", 12, **fetch(name))
            self.fails(UNKNOWN, "Produce", 12, **produce(name))
        for topic_id in (METADATA_TOPIC_ID, self.cluster.others.real_topic_ids["__consumer_offsets"]):
            self.fails("UNKNOWN_TOPIC_ID", "Fetch", **fetch(topic_id))
        self.must("CreateTopics", topics=[topic("__consumer_offsets")])  # An ordinary, empty topic of the tenant.
        self.assertEqual(values_in(self.must("Fetch", 12, **fetch("__consumer_offsets"))), [])

    def test_11_read_names_in_error_messages(self) -> None:
        self.must("CreateTopics", topics=[topic(COMMON), topic("a.b")])
        placed = {"name": "placed", "num_partitions": -1, "replication_factor": -1,
                  "assignments": [{"broker_ids": [7]}]}
        for wanted, error, quoted in ((topic(COMMON), "TOPIC_ALREADY_EXISTS", f"'{COMMON}'"),
                                      (topic("a_b"), "INVALID_TOPIC_EXCEPTION", ": a.b"),
                                      (topic("a b"), "INVALID_TOPIC_EXCEPTION", "'a b'"),
                                      (placed, "INVALID_REPLICA_ASSIGNMENT", "broker 7")):
            self.assertIn(quoted, self.fails(error, "CreateTopics", topics=[wanted]).topics[0].error_message)
        response = self.fails(UNKNOWN, "IncrementalAlterConfigs", resources=[
            {"resource_type": TOPIC, "resource_name": THEIRS, "configs": [{"name": "retention.ms", "value": "1"}]}])
        self.assertIn(f"'{THEIRS}'", response.responses[0].error_message)


class RecordAttempts(IsolationCase):
    def test_12_produce_to_their_topics(self) -> None:
        for version, own, foreign, error in ((12, COMMON, THEIR_NAMES, UNKNOWN),
                                             (13, self.own.topic_id, self.their_topic_ids, "UNKNOWN_TOPIC_ID")):
            response = self.fails(error, "Produce", version, **produce(own, *foreign))
            errors = {one.get("name") or one.topic_id: errors_in(one) for one in response.responses}
            self.assertEqual(errors, {own: set(), **dict.fromkeys(foreign, {error})})

    def test_13_fetch_by_their_session(self) -> None:
        self.assertEqual(values_in(self.fails(UNKNOWN, "Fetch", 12, **fetch(self.own.name, *THEIR_NAMES))),
                         [b"mine"] * 2)
        forgotten = [{"topic": name, "partitions": [0]} for name in (COMMON, STORED)]
        self.assertNotEqual(self.twin.session_id, 0)
        for epoch in (self.twin.session_epoch, self.twin.session_epoch + 1):
            self.fails("FETCH_SESSION_ID_NOT_FOUND", "Fetch", 12, session_id=self.twin.session_id, session_epoch=epoch,
                       forgotten_topics_data=forgotten)
        for closing_epoch in (-1, 0):  # The check after the test continues the neighbour's session.
            self.must("Fetch", 12, session_id=self.twin.session_id, session_epoch=closing_epoch)
        self.must("Fetch", 12, session_id=self.own.session_id, session_epoch=1)

    def test_14_fetch_as_a_replica(self) -> None:
        denied = "TOPIC_AUTHORIZATION_FAILED CLUSTER_AUTHORIZATION_FAILED"
        for node in (1, 2, NODE_ID):
            self.assertEqual(values_in(self.fails(denied, "Fetch", 12, replica_id=node,
                                                  **fetch(self.own.name, STORED))), [])
            self.assertEqual(values_in(self.fails(denied, "Fetch", replica_state={"replica_id": node},
                                                  **fetch(self.own.topic_id))), [])
        self.assertEqual(self.must("Fetch", rack_id=RACK,
                                   **fetch(self.own.topic_id)).responses[0].partitions[0].preferred_read_replica, -1)

    def test_15_list_their_offsets(self) -> None:
        for name in THEIR_NAMES:
            for replica_id in (-1, -2, 1):
                self.fails(UNKNOWN, "ListOffsets", replica_id=replica_id,
                           topics=[{"name": name, "partitions": [{"timestamp": -1}]}])
                self.fails(UNKNOWN, "OffsetForLeaderEpoch", replica_id=replica_id,
                           topics=[{"topic": name, "partitions": [{}]}])

    def test_16_produce_with_their_producer_id(self) -> None:
        twin = self.twin
        for epoch in (twin.producer_epoch, twin.producer_epoch + 5):
            self.must("Produce", 11, **produce(self.own.name, producer=(twin.producer_id, epoch, 0)))
        if self.cluster.has_others:
            with self.cluster.others_change():
                next_batch = produce(COMMON, value=NEIGHBOUR.encode(),
                                     producer=(twin.producer_id, twin.producer_epoch, 1),
                                     transactional_id=COMMON)
                offsets = [self.cluster.neighbour.must("Produce", 11,
                                                       **next_batch).responses[0].partition_responses[0].base_offset
                           for _ in range(2)]
                self.assertEqual(offsets, [2, 2])

    def test_17_describe_their_producers(self) -> None:
        for name in THEIR_NAMES:
            self.fails(UNKNOWN, "DescribeProducers", topics=[{"name": name, "partition_indexes": [0]}])
        partition = self.must("DescribeProducers",
                              topics=[{"name": self.own.name, "partition_indexes": [0]}]).topics[0].partitions[0]
        self.assertEqual([one.producer_id for one in partition.active_producers], [self.own.producer_id])

    def test_18_share_their_records(self) -> None:
        """Where share groups are not served, this checks only that."""
        if not all([self.is_served("ShareFetch"), self.is_served("ShareAcknowledge")]):
            return
        create_newer_groups(self.client, self.own.name)
        member = {"group_id": f"{COMMON}-share", "member_id": MEMBER}
        wanted = [{"topic_id": topic_id, "partitions": [{}]} for topic_id in self.their_topic_ids]
        if self.cluster.has_others:
            self.cluster.neighbour.must("ShareFetch", **member, max_records=1, batch_size=1)
        self.fails("SHARE_SESSION_NOT_FOUND", "ShareFetch", **member, share_session_epoch=1)
        self.assertEqual(values_in(self.fails("UNKNOWN_TOPIC_ID", "ShareFetch", **member, max_records=9, batch_size=9,
                                              topics=wanted)), [])
        accepted = [{"acknowledgement_batches": [{"acknowledge_types": [1]}]}]
        self.fails("UNKNOWN_TOPIC_ID", "ShareAcknowledge", **member, share_session_epoch=1,
                   topics=[{"topic_id": topic_id, "partitions": accepted} for topic_id in self.their_topic_ids])
        if self.cluster.has_others:
            self.cluster.neighbour.must("ShareFetch", **member, share_session_epoch=1, max_records=1, batch_size=1)
