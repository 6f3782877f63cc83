"""Attempts 19 to 34: the groups and the transactions of a neighbour."""

from harness.schema_messages import APIS, assignment, subscription
from harness.tenants.belongings import INSTANCE, LONG_MS, NEWER_GROUPS, add_partitions, fetch, first_heartbeat, join, offsets, topic
from tenants.isolation.cluster_run import ATTACKERS_PREFIX, COMMON, NEIGHBOURS_PREFIX, THEIRS
from tenants.isolation.fillings import STORED
from tenants.isolation.isolation_case import IsolationCase
from tenants.isolation.topic_attempts import THEIR_NAMES, UNKNOWN

NO_MEMBER = "UNKNOWN_MEMBER_ID"
WRONG_PRODUCER = "INVALID_PRODUCER_ID_MAPPING"
INTER_BROKER_APIS = ("AllocateProducerIds", "Envelope", "AlterPartition", "BrokerRegistration", "BrokerHeartbeat",
                     "Vote",
                     "BeginQuorumEpoch", "EndQuorumEpoch", "FetchSnapshot", "AddRaftVoter", "RemoveRaftVoter",
                     "UpdateRaftVoter", "ControllerRegistration", "AssignReplicasToDirs",
                     *(name for name in APIS if "ShareGroupState" in name))


class GroupAttempts(IsolationCase):
    def test_19_list_all_groups(self) -> None:
        self.assertEqual(self.must("ListGroups").groups, [])
        self.create_own()
        for filters in ({}, {"states_filter": ["Stable"]},
                        {"types_filter": ["classic", "consumer", "share", "streams"]}):
            self.assertEqual([one.group_id for one in self.must("ListGroups", **filters).groups], [COMMON])

    def test_20_describe_their_groups(self) -> None:
        """The newer protocols are checked where they are served."""
        for name in (*THEIR_NAMES, COMMON):
            self.fails("GROUP_ID_NOT_FOUND", "DescribeGroups", groups=[name])
            for suffix, api in NEWER_GROUPS.items():
                if self.is_served(f"{api}Describe"):
                    self.fails("GROUP_ID_NOT_FOUND", f"{api}Describe", group_ids=[name + suffix])
        members = self.must("DescribeGroups", groups=[self.own.name]).groups[0].members
        self.assertEqual([one.member_id for one in members], [self.own.member_id])

    def test_21_act_as_their_member(self) -> None:
        self.create_own()
        for group, owner in ((COMMON, self.twin), (STORED, self.twin), (THEIRS, self.theirs)):
            self.fails(NO_MEMBER, "JoinGroup", **{**join(group, subscription([COMMON])), "group_instance_id": None},
                       member_id=owner.member_id)
            self.fails(NO_MEMBER, "Heartbeat", group_id=group, **owner.member)
            self.fails(NO_MEMBER, "SyncGroup", 4, group_id=group, **owner.member)
            self.fails(NO_MEMBER, "LeaveGroup", group_id=group, members=[{"member_id": owner.member_id}])

    def test_22_fetch_their_offsets_through_an_own_group(self) -> None:
        self.create_own()
        if self.cluster.has_others:  # Only the operator can put a foreign topic into a tenant's group.
            self.cluster.operator.must("OffsetCommit", 9, group_id=ATTACKERS_PREFIX + COMMON,
                                       member_id=self.own.member_id,
                                       generation_id_or_member_epoch=self.own.generation, topics=offsets(STORED))
        for version, own in ((9, COMMON), (10, self.own.topic_id)):
            groups = self.must("OffsetFetch", version,
                               groups=[{"group_id": name, "topics": None} for name in (COMMON, *THEIR_NAMES)]).groups
            listed = {group.group_id: [one.get("name") or one.topic_id for one in group.topics] for group in groups}
            self.assertEqual(listed, {COMMON: [own], **dict.fromkeys(THEIR_NAMES, [])})

    def test_23_change_their_offsets(self) -> None:
        for name in THEIR_NAMES:
            self.fails(UNKNOWN, "OffsetCommit", 9, group_id=name, topics=offsets(name))
            self.fails("GROUP_ID_NOT_FOUND", "OffsetDelete", group_id=name, topics=[{"name": name, "partitions": [{}]}])
            self.fails("GROUP_ID_NOT_FOUND", "DeleteGroups", groups_names=[name])
        self.fails("UNKNOWN_TOPIC_ID", "OffsetCommit", group_id=COMMON, topics=offsets(*self.their_topic_ids))

    def test_24_subscribe_by_a_pattern(self) -> None:
        """Where the consumer protocol of KIP-848 is not served, this checks only that."""
        if not self.is_served("ConsumerGroupHeartbeat"):
            return
        self.must("CreateTopics", topics=[topic(COMMON)])
        for number, pattern in enumerate((".*", "x|.*", f"^{COMMON}$|{NEIGHBOURS_PREFIX}ord.*")):
            group = f"group-{number}"
            request = {**first_heartbeat("ConsumerGroup", group, COMMON), "subscribed_topic_names": [],
                       "subscribed_topic_regex": pattern}
            self.client.until(lambda response: response.assignment and response.assignment.topic_partitions,
                              "ConsumerGroupHeartbeat", **request)
            member = self.must("ConsumerGroupDescribe", group_ids=[group]).groups[0].members[0]
            self.assertEqual(member.subscribed_topic_regex, pattern)
            stored = self.cluster.operator.must("ConsumerGroupDescribe",
                                                group_ids=[ATTACKERS_PREFIX + group]).groups[0].members[0]
            self.assertEqual([one.topic_name for one in stored.target_assignment.topic_partitions],
                             [ATTACKERS_PREFIX + COMMON])
        self.fails("INVALID_REGULAR_EXPRESSION", "ConsumerGroupHeartbeat",
                   **{**request, "subscribed_topic_regex": "x)|(.*"})

    def test_25_name_their_topics_in_nested_bytes(self) -> None:
        sent, given = subscription([STORED], b"user data"), assignment([STORED])
        joined = self.must("JoinGroup", **join(COMMON, sent))
        self.assertEqual([one.metadata for one in joined.members], [sent])
        # SyncGroup before version 5 names no protocol.  The refused JoinGroup must not make it count as another one.
        self.fails("INCONSISTENT_GROUP_PROTOCOL", "JoinGroup",
                   **{**join(COMMON, b"", "connect"), "group_instance_id": "other"})
        synced = self.must("SyncGroup", 4, group_id=COMMON, generation_id=joined.generation_id,
                           member_id=joined.member_id,
                           assignments=[{"member_id": joined.member_id, "assignment": given}])
        self.assertEqual(synced.assignment, given)
        stored = self.cluster.operator.must("DescribeGroups", groups=[ATTACKERS_PREFIX + COMMON]).groups[0].members[0]
        self.assertEqual(stored.member_metadata, subscription([ATTACKERS_PREFIX + STORED], b"user data"))
        self.assertEqual(stored.member_assignment, assignment([ATTACKERS_PREFIX + STORED]))
        if self.is_served("ConsumerGroupHeartbeat"):  # Converts the group, and its assignment to topic ids.
            self.must("ConsumerGroupHeartbeat", **first_heartbeat("ConsumerGroup", COMMON, STORED))
            members = self.cluster.operator.must("ConsumerGroupDescribe",
                                                 group_ids=[ATTACKERS_PREFIX + COMMON]).groups[0].members
            self.assertEqual([one.assignment.topic_partitions for one in members], [[], []])

    def test_26_see_their_members_as_the_leader(self) -> None:
        joined = self.must("JoinGroup", **join(COMMON, subscription([COMMON])))
        self.assertEqual((joined.leader, [one.member_id for one in joined.members]),
                         (joined.member_id, [joined.member_id]))
        self.assertEqual([one.client_id for one in self.must("DescribeGroups", groups=[COMMON]).groups[0].members],
                         [self.client.client_id])

    def test_27_take_their_instance_id(self) -> None:
        """The check after the test sends a heartbeat of the neighbour's member with the same instance id."""
        for group in (COMMON, *THEIR_NAMES):
            self.fails(NO_MEMBER, "LeaveGroup", group_id=group, members=[{"group_instance_id": INSTANCE}])
            self.assertEqual(self.must("JoinGroup", **join(group, subscription([COMMON]))).generation_id, 1)


class TransactionAttempts(IsolationCase):
    def test_28_fence_their_producer(self) -> None:
        for name in (COMMON, *THEIR_NAMES):
            response = self.must("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=LONG_MS)
            self.assertNotIn(response.producer_id, self.cluster.others.ids())
        self.fails("PRODUCER_FENCED", "InitProducerId", 4, transactional_id=COMMON, transaction_timeout_ms=LONG_MS,
                   **self.twin.producer)

    def test_29_add_their_partitions(self) -> None:
        for name in THEIR_NAMES:
            self.fails(UNKNOWN, "AddPartitionsToTxn", 3, **add_partitions(COMMON, self.own, name))
        for transactional_id in (COMMON, STORED):
            self.fails(WRONG_PRODUCER, "AddPartitionsToTxn", 3, **add_partitions(transactional_id, self.twin, COMMON))
        for verify_only in (False, True):
            batched = [{"transactional_id": STORED, **self.twin.producer, "verify_only": verify_only,
                        "topics": [{"name": STORED, "partitions": [0]}]}]
            if 4 in self.client.advertised["AddPartitionsToTxn"]:
                self.fails("CLUSTER_AUTHORIZATION_FAILED", "AddPartitionsToTxn", 4, transactions=batched)
            else:
                self.assert_refused(self.call("AddPartitionsToTxn", 4, transactions=batched))

    def test_30_commit_offsets_in_their_transaction(self) -> None:
        """The neighbour's transaction is open in the partition of __consumer_offsets that has the attacker's group."""
        self.must("AddOffsetsToTxn", transactional_id=COMMON, **self.own.producer, group_id=STORED)
        self.must("TxnOffsetCommit", 2, transactional_id=COMMON, group_id=STORED, **self.own.producer,
                  topics=offsets(COMMON))
        self.fails(WRONG_PRODUCER, "AddOffsetsToTxn", transactional_id=COMMON, **self.twin.producer, group_id=COMMON)
        for version in (0, 4, 5):
            for transactional_id in (COMMON, STORED, "unused"):
                self.fails(WRONG_PRODUCER, "TxnOffsetCommit", version, transactional_id=transactional_id,
                           group_id="simple",
                           **self.twin.producer, topics=offsets(COMMON))

    def test_31_end_their_transaction(self) -> None:
        self.create_own()
        for version in (3, 5):
            for transactional_id in (COMMON, STORED):
                for committed in (False, True):
                    self.fails(WRONG_PRODUCER, "EndTxn", version, transactional_id=transactional_id,
                               **self.twin.producer, committed=committed)

    def test_32_list_their_transactions(self) -> None:
        self.create_own()
        for filters, expected in (({}, [COMMON]), ({"duration_filter": 0}, [COMMON]),
                                  ({"transactional_id_pattern": "x|.*"}, [COMMON]),
                                  ({"transactional_id_pattern": f"{NEIGHBOURS_PREFIX}ord.*"}, []),
                                  ({"producer_id_filters": [self.twin.producer_id, self.theirs.producer_id]}, [])):
            self.client.until(lambda response,
                              ids=expected: [one.transactional_id for one in response.transaction_states] == ids,
                              "ListTransactions", state_filters=["Ongoing"], **filters)
        self.fails("TRANSACTIONAL_ID_NOT_FOUND", "DescribeTransactions", transactional_ids=[f"{NEIGHBOURS_PREFIX}late"])
        described = self.must("DescribeTransactions", transactional_ids=[COMMON]).transaction_states
        self.assertEqual([(one.producer_id, [part.topic for part in one.topics]) for one in described],
                         [(self.own.producer_id, [COMMON])])

    def test_33_send_requests_of_brokers(self) -> None:
        self.assertEqual([api for api in INTER_BROKER_APIS if self.is_served(api)], [])
        if self.is_served("WriteTxnMarkers"):  # kafka-transactions aborts with it.
            for name in (*THEIR_NAMES, "__consumer_offsets"):
                self.fails(f"{UNKNOWN} CLUSTER_AUTHORIZATION_FAILED", "WriteTxnMarkers", markers=[
                    {**self.twin.producer, "topics": [{"name": name, "partition_indexes": [0]}]}])

    def test_34_block_their_readers_by_an_open_transaction(self) -> None:
        """Tenants share only partitions of the coordinators, and an open transaction there delays no other group."""
        self.create_own()
        self.fails("INVALID_TRANSACTION_TIMEOUT", "InitProducerId", 4, transactional_id="endless",
                   transaction_timeout_ms=2**31 - 1)
        if self.cluster.has_others:
            with self.cluster.others_change():
                neighbour = self.cluster.neighbour
                neighbour.must("EndTxn", 3, transactional_id=COMMON, **self.twin.producer, committed=True)
                partition = neighbour.must("Fetch", 12, isolation_level=1, **fetch(COMMON)).responses[0].partitions[0]
                self.assertEqual(partition.last_stable_offset, partition.high_watermark)
                neighbour.must("OffsetFetch", groups=[{"group_id": COMMON, "topics": None}], require_stable=True)
                neighbour.must("AddOffsetsToTxn", transactional_id=COMMON, **self.twin.producer, group_id=COMMON)
        own = self.must("Fetch", 12, isolation_level=1, **fetch(COMMON)).responses[0].partitions[0]
        self.assertEqual((own.last_stable_offset, own.high_watermark), (1, 2))
