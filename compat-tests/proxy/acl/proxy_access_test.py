#!/usr/bin/env python3
# test compat/proxy-access tier=deep seconds=300: {} {build}/trace_player
"""Checks what a proxy does differently from a broker to enforce ACLs and tenants: `proxy_access_test.py PLAYER`.

The upstream broker is of the kind BROKER_KIND.  The tests of share, streams and KIP-848 groups need Apache Kafka.
"""

import contextlib
import pathlib
import sys
import tempfile
import textwrap
import unittest
from typing import Any

from harness.broker_process import Broker, default_kind
from harness.differential.playing import Player
from harness.paths import ROOT
from harness.proxy_process import Proxy, ProxyRefusal, Settings

BROKER_SETTINGS = {
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "transaction.partition.verification.enable": "false",  # Only the proxy checks producer ids.
    "num.partitions": "2",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "share.coordinator.state.topic.num.partitions": "1",
}
# Clients are told apart by their address.  `admin` may do everything, and `user` has the rules of each test.
CLIENTS = 'admin: from "127.0.0.9"\nuser: from "127.0.0.5"\n'
ADMIN_RULE = "allow User:* to all on cluster topic:* group:* transactional-id:* from 127.0.0.9"
TENANT: Settings = {"muir.tenants.listeners": "PLAINTEXT"}
RECORD = "{index: 0, records: {records: [{value: secret}]}}"
PARTITION = "partitions: [{partition: 0, fetchOffset: 0, partitionMaxBytes: 1000}]"
FETCH = "Fetch v12 {replicaId: -1, maxWaitMs: 0, "
MEMBER = "memberId: AAAAAAAAAAAAAAAAAAAAAQ"

needs_kafka = unittest.skipIf(default_kind() == "muir", "Muir's broker does not serve these APIs")
resources = contextlib.ExitStack()


def produce(topic: str) -> str:
    return f"Produce v9 {{acks: 1, timeoutMs: 5000, topicData: [{{name: {topic}, partitionData: [{RECORD}]}}]}}"


def metadata(*topics: str, version: int = 12, create: bool = True) -> str:
    names = ", ".join(f"{{name: {topic}}}" for topic in topics)
    return f"Metadata v{version} {{topics: [{names}]{'' if create else ', allowAutoTopicCreation: false'}}}"


def create_topic(name: str, partitions: int = -1, more: str = "") -> str:
    return (f"CreateTopics v7 {{timeoutMs: 30000, topics: [{{name: {name}, numPartitions: {partitions}, "
            f"replicationFactor: -1{more}}}]}}")


def user_rules(*rules: str) -> Settings:
    """Returns the settings that give `user` these permissions, such as `read on topic:t`."""
    return {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "muir.proxy.acl.admin": ADMIN_RULE,
            **{f"muir.proxy.acl.{n}": f"allow User:* to {rule} from 127.0.0.5" for n, rule in enumerate(rules)}}


def tenant(name: str, settings: Settings | None = None) -> Settings:
    own: Settings = {"listeners": "PLAINTEXT", "secret": "a secret for this test", **(settings or {})}
    return TENANT | {f"muir.tenant.{name}.{key}": value for key, value in own.items()}


class ProxyTest(unittest.TestCase):
    player: Player
    folder: pathlib.Path
    broker: Broker

    def start(self, settings: Settings) -> None:
        self.proxy = Proxy(self.folder / self.id(), self.broker.address, settings)
        self.proxy.start()
        self.addCleanup(self.proxy.stop)

    def play(self, text: str, address: str = "") -> dict[str, Any]:
        """Checks the expected errors of a trace, and returns the responses that have a label."""
        trace = self.folder / "test.trace"
        trace.write_text(CLIENTS + textwrap.dedent(text), encoding="utf-8")
        steps = self.player.play(address or self.proxy.address, trace)
        for step in steps:
            self.assertEqual(step.get("expected", step["errors"]), step["errors"], step)
        return {step["label"]: step["answer"] for step in steps if "label" in step}

    def stored_topics(self, prefix: str) -> dict[str, int]:
        topics = self.play("@all Metadata v12 {topics: null}", self.broker.address)["all"]["topics"]
        return {topic["name"]: len(topic["partitions"]) for topic in topics if topic["name"].startswith(prefix)}


class Acls(ProxyTest):
    def test_the_example_of_the_manual_is_accepted(self) -> None:
        page = (ROOT / "docs" / "features" / "proxy.md").read_text(encoding="utf-8")
        lines = page.split("## Access rules\n")[1].split("```properties\n")[1].split("```")[0].splitlines()
        self.start({key: value for key, _, value in (line.partition("=") for line in lines) if key})
        self.play(f"user: {metadata('orders')} => TOPIC_AUTHORIZATION_FAILED")

    def test_a_reload_changes_the_permissions(self) -> None:
        self.start(user_rules())
        self.play(f"admin: topic reload 1\nuser: {produce('reload')} => TOPIC_AUTHORIZATION_FAILED")
        self.proxy.reload(user_rules("write on topic:reload"))
        self.play(f"user: {produce('reload')} => NONE")
        with self.assertRaisesRegex(ProxyRefusal, "acl.0: `wrte` is not an operation"):
            self.proxy.reload(user_rules("wrte on topic:reload"))

    def test_tenants_of_the_upstream_broker_need_the_permissions_of_a_broker(self) -> None:
        def change(key: str) -> str:
            return ("user: IncrementalAlterConfigs v1 {resources: [{resourceType: 84, resourceName: acme, "
                    f'configs: [{{name: "{key}", configOperation: 0, value: x}}]}}]}}')

        self.start(user_rules("alter_configs on cluster"))
        self.play(f"{change('state')} => CLUSTER_AUTHORIZATION_FAILED")
        self.proxy.reload(user_rules("alter on cluster"))
        self.play(f"{change('@user')} => CLUSTER_AUTHORIZATION_FAILED")
        self.play(f"{change('state')} => INVALID_REQUEST")  # From the broker, which has no tenants.

    def test_a_fetch_session_returns_no_denied_topic(self) -> None:
        self.start(user_rules("read on topic:fs-open"))
        both = f"topics: [{{topic: fs-open, {PARTITION}}}, {{topic: fs-closed, {PARTITION}}}]"
        responses = self.play(f"""
            admin: topic fs-open 1
            admin: topic fs-closed 1
            admin: {FETCH}sessionEpoch: 0, {both}}} -> $s = .sessionId => NONE
            admin: {produce('fs-closed')} => NONE
            @taken user: {FETCH}sessionId: $s, sessionEpoch: 1, topics: []}} => FETCH_SESSION_ID_NOT_FOUND
            @full user: {FETCH}sessionEpoch: 0, {both}}} => TOPIC_AUTHORIZATION_FAILED
            user: {FETCH}sessionEpoch: 0, topics: [{{topic: fs-open, {PARTITION}}}]}} -> $s = .sessionId => NONE
            user: {FETCH}sessionId: $s, sessionEpoch: 1, topics: []}} => NONE
            user: {FETCH}sessionId: $s, sessionEpoch: 2, {both}}} => FETCH_SESSION_ID_NOT_FOUND
            """)
        self.assertNotIn("secret", str(responses))
        self.assertEqual(responses["full"]["sessionId"], 0)
        self.assertEqual(len(responses["full"]["responses"]), 2)

    def test_a_denied_produce_without_a_response_appends_the_rest_and_closes(self) -> None:
        self.start(user_rules("write on topic:a0-open"))
        topics = ", ".join(f"{{name: {name}, partitionData: [{RECORD}]}}" for name in ("a0-open", "a0-closed"))
        end = "ListOffsets v7 {replicaId: -1, topics: [{name: NAME, partitions: [{timestamp: -1}]}]}"
        responses = self.play(f"""
            admin: topic a0-open 1
            admin: topic a0-closed 1
            user: Produce v9 {{acks: 0, timeoutMs: 5000, topicData: [{topics}]}} => closed
            @open admin: {end.replace('NAME', 'a0-open')} until .topics[0].partitions[0].offset = 1
            @closed admin: {end.replace('NAME', 'a0-closed')}
            """)
        offsets = {label: response["topics"][0]["partitions"][0]["offset"] for label, response in responses.items()}
        self.assertEqual(offsets, {"open": 1, "closed": 0})

    def test_metadata_creates_only_the_allowed_topics_in_every_version(self) -> None:
        self.start(user_rules("describe on topic:auto-*", "create on topic:auto-yes* topic:hidden-auto"))
        for version in (0, 3, 4, 12):
            names = (f"auto-yes{version}", f"auto-no{version}", "hidden-auto")
            responses = self.play(f"""
                @asked user: {metadata(*names, version=version)}
                admin: {metadata(names[0], create=False)} until ok
                """)
            errors = {topic["name"]: topic["errorCode"] for topic in responses["asked"]["topics"]}
            self.assertEqual([errors.pop(name) for name in names[1:]], ["TOPIC_AUTHORIZATION_FAILED"] * 2)
            self.assertEqual(list(errors), [names[0]])
        self.assertEqual(set(self.stored_topics("auto-")), {f"auto-yes{version}" for version in (0, 3, 4, 12)})
        self.assertEqual(self.stored_topics("hidden-"), {})

    def test_pages_of_all_topics_name_no_hidden_topic(self) -> None:
        self.start(user_rules("describe on topic:page-a topic:page-c"))
        page = "DescribeTopicPartitions v0 {topics: [], responsePartitionLimit: 1"
        responses = self.play(f"""
            admin: topic page-a 1
            admin: topic page-b 1
            admin: topic page-c 1
            @first user: {page}}} => NONE
            @second user: {page}, cursor: {{topicName: page-b, partitionIndex: 0}}}} => NONE
            """)
        self.assertEqual(responses["first"]["nextCursor"]["topicName"], "page-c")
        self.assertEqual([topic["name"] for topic in responses["second"]["topics"]], ["page-c"])
        self.assertIsNone(responses["second"]["nextCursor"])

    def test_users_and_quotas_are_those_of_the_proxy(self) -> None:
        self.start(user_rules() | {"muir.proxy.scram.a": "SCRAM-SHA-512=[name=alice,password=secret]",
                                   "muir.proxy.quota.a": "user=alice producer_byte_rate=1000"})
        responses = self.play("""
            @users admin: DescribeUserScramCredentials v0 {users: null} => NONE
            @quotas admin: DescribeClientQuotas v1 {components: []} => NONE
            @change admin: AlterUserScramCredentials v0 {deletions: [{name: alice, mechanism: 2}]} => POLICY_VIOLATION
            user: AlterUserScramCredentials v0 {deletions: [{name: alice, mechanism: 2}]} => CLUSTER_AUTHORIZATION_FAILED
            """)
        self.assertEqual([result["user"] for result in responses["users"]["results"]], ["alice"])
        self.assertEqual(responses["quotas"]["entries"][0]["values"], [{"key": "producer_byte_rate", "value": 1000}])
        self.assertIn("muir.proxy.scram.", responses["change"]["results"][0]["errorMessage"])

    @needs_kafka
    def test_a_regular_expression_assigns_no_hidden_topic(self) -> None:
        self.start(user_rules("read on group:regex topic:re-open"))
        join = (f"ConsumerGroupHeartbeat v1 {{groupId: regex, {MEMBER}, memberEpoch: 0, rebalanceTimeoutMs: 60000, "
                'subscribedTopicRegex: "re-.*", topicPartitions: []}')
        describe = "ConsumerGroupDescribe v1 {groupIds: [regex]}"
        responses = self.play(f"""
            admin: topic re-open 1
            admin: topic re-closed 2
            admin: {join} until .assignment.topicPartitions[1].partitions[0] = 0
            @joined user: {join} until .assignment.topicPartitions[0].partitions[0] = 0
            @all admin: {describe} => NONE
            @own user: {describe} => NONE
            """)
        self.assertEqual([topic["partitions"] for topic in responses["joined"]["assignment"]["topicPartitions"]], [[0]])
        self.assertIn("re-closed", str(responses["all"]))
        self.assertNotIn("re-closed", str(responses["own"]))

    @needs_kafka
    def test_a_share_session_returns_no_denied_topic(self) -> None:
        self.start(user_rules("read on group:share"))
        fetch = f"ShareFetch v1 {{groupId: share, {MEMBER}, maxWaitMs: 5000, minBytes: 1, maxRecords: 9, batchSize: 9"
        topics = "topics: [{topicId: $id, partitions: [{partitionIndex: 0}]}]"
        responses = self.play(f"""
            admin: topic sh-closed 1 -> $id = .topics[0].topicId
            admin: AlterShareGroupOffsets v0 {{groupId: share, topics: [{{topicName: sh-closed,
                partitions: [{{partitionIndex: 0, startOffset: 0}}]}}]}} within 30000 until ok
            admin: {fetch}, shareSessionEpoch: 0, {topics}}} until ok
            admin: {produce('sh-closed')} => NONE
            @taken user: {fetch}, shareSessionEpoch: 1}} => SHARE_SESSION_NOT_FOUND
            admin: {fetch}, shareSessionEpoch: 2}} => SHARE_SESSION_NOT_FOUND
            @opened user: {fetch}, shareSessionEpoch: 0, {topics}}} => TOPIC_AUTHORIZATION_FAILED
            @again user: {fetch}, shareSessionEpoch: 1}} => TOPIC_AUTHORIZATION_FAILED
            user: {fetch}, shareSessionEpoch: 2, forgottenTopicsData: [{{topicId: $id, partitions: [0]}}]}} => NONE
            @released admin: {fetch}, shareSessionEpoch: 0, {topics}}} => NONE
            """)
        self.assertIn("secret", str(responses.pop("released")))
        self.assertNotIn("secret", str(responses))

    @needs_kafka
    def test_streams_creates_internal_topics_only_with_permission(self) -> None:
        self.start(user_rules("read on group:st-*", "describe on topic:st-*", "create on topic:st-yes"))
        join = (f"StreamsGroupHeartbeat v0 {{groupId: NAME, {MEMBER}, memberEpoch: 0, rebalanceTimeoutMs: 60000, "
                'processId: p, activeTasks: [], standbyTasks: [], warmupTasks: [], topology: {subtopologies: '
                '[{subtopologyId: "0", sourceTopics: [st-in], stateChangelogTopics: [{name: NAME}]}]}}')
        self.play(f"""
            admin: topic st-in 1
            user: {join.replace('NAME', 'st-no')} => TOPIC_AUTHORIZATION_FAILED
            user: {join.replace('NAME', 'st-yes')} => NONE
            admin: {metadata('st-yes', create=False)} until ok
            """)
        self.assertEqual(set(self.stored_topics("st-")), {"st-in", "st-yes"})


class Tenants(ProxyTest):
    def test_topics_get_the_defaults_and_keep_the_limits(self) -> None:
        self.start(tenant("limited", {"max.topics": 3, "max.partitions": 8, "num.partitions": 3,
                                      "topic.retention.ms": 7777}))
        responses = self.play(f"""
            {create_topic('a')} => NONE
            {create_topic('bad', 1, ', configs: [{name: unknown, value: x}]')} => INVALID_CONFIG
            {metadata('b')} until ok
            @partitions {create_topic('c')} => POLICY_VIOLATION
            {metadata('c')} => POLICY_VIOLATION
            {create_topic('c', 1)} => NONE
            @topics {create_topic('d', 1)} => POLICY_VIOLATION
            {create_topic('a', 9)} => TOPIC_ALREADY_EXISTS
            CreatePartitions v3 {{timeoutMs: 30000, topics: [{{name: a, count: 5, assignments: null}}]}} => POLICY_VIOLATION
            CreatePartitions v3 {{timeoutMs: 30000, topics: [{{name: a, count: 4, assignments: null}}]}} => NONE
            @configs DescribeConfigs v4 {{resources: [{{resourceType: 2, resourceName: b,
                configurationKeys: [retention.ms]}}]}} => NONE
            DeleteTopics v5 {{timeoutMs: 30000, topicNames: [c]}} => NONE
            {create_topic('d', 1)} until ok
            {metadata('d', create=False)} until ok
            """)
        self.assertEqual(self.stored_topics("limited__"), {"limited__a": 4, "limited__b": 3, "limited__d": 1})
        self.assertIn("may have 8 partitions", responses["partitions"]["topics"][0]["errorMessage"])
        self.assertIn("may have 3 topics", responses["topics"]["topics"][0]["errorMessage"])
        self.assertEqual(responses["configs"]["results"][0]["configs"][0]["value"], "7777")

    def test_concurrent_requests_keep_the_limits(self) -> None:
        self.start(tenant("racing", {"max.partitions": 6}))
        sends = "".join(f"c{n}: send {create_topic(f't{n}')}\n" for n in range(10))
        responses = self.play(sends + "".join(f"@r{n} c{n}: await\n" for n in range(10)))
        errors = sorted(response["topics"][0]["errorCode"] for response in responses.values())
        self.assertEqual(errors, ["NONE"] * 3 + ["POLICY_VIOLATION"] * 7)  # The broker's default is 2 partitions.

    def test_nothing_of_the_whole_cluster_is_shown_or_changed(self) -> None:
        self.start(tenant("curious"))
        alter = "IncrementalAlterConfigs v1 {resources: [{resourceType: %d, resourceName: %s, configs: [%s]}]}"
        responses = self.play(f"""
            topic own 1
            @broker DescribeConfigs v4 {{includeSynonyms: true, resources: [{{resourceType: 4, resourceName: "2",
                configurationKeys: null}}]}} => NONE
            DescribeConfigs v4 {{resources: [{{resourceType: 8, resourceName: "2"}}]}} => CLUSTER_AUTHORIZATION_FAILED
            {alter % (4, '""', '{name: log.retention.ms, value: "1"}')} => CLUSTER_AUTHORIZATION_FAILED
            {alter % (8, '"2"', '{name: root, value: TRACE}')} => CLUSTER_AUTHORIZATION_FAILED
            {alter % (16, 'all', '{name: interval.ms, value: "100"}')} => CLUSTER_AUTHORIZATION_FAILED
            {alter % (2, 'own', '{name: preallocate, value: "true"}')} => POLICY_VIOLATION
            {create_topic('large', 1, ', configs: [{name: preallocate, value: "true"}]')} => POLICY_VIOLATION
            FindCoordinator v6 {{keyType: 2, coordinatorKeys: [key]}} => CLUSTER_AUTHORIZATION_FAILED
            Fetch v12 {{replicaId: 2, topics: [{{topic: own, {PARTITION}}}]}} => TOPIC_AUTHORIZATION_FAILED
            @elected ElectLeaders v2 {{electionType: 0, topicPartitions: null}} => NONE
            client "__admin_client"
            {produce('__consumer_offsets')} => UNKNOWN_TOPIC_OR_PARTITION
            """)
        keys = {config["name"] for config in responses["broker"]["results"][0]["configs"]}
        self.assertIn("num.partitions", keys)
        self.assertFalse(keys & {"listeners", "log.dirs", "node.id"})
        self.assertEqual([topic["topic"] for topic in responses["elected"]["replicaElectionResults"]], ["own"])

    def test_offsets_are_committed_only_with_the_own_producer_id(self) -> None:
        self.start(tenant("owner"))
        commit = ("TxnOffsetCommit v3 {transactionalId: %s, groupId: g, producerId: %s, topics: [{name: t, "
                  "partitions: [{partitionIndex: 0, committedOffset: 1}]}]}")
        commits = f"""
            {commit % ('a', '$a')} => NONE
            {commit % ('a', '$b')} => INVALID_PRODUCER_ID_MAPPING
            {commit % ('a', '987654321')} => INVALID_PRODUCER_ID_MAPPING
            {commit % ('unknown', '$b')} => INVALID_PRODUCER_ID_MAPPING
            """
        self.play("""
            topic t 1
            InitProducerId v4 {transactionalId: a, transactionTimeoutMs: 60000} until ok -> $a = .producerId
            InitProducerId v4 {transactionalId: b, transactionTimeoutMs: 60000} until ok -> $b = .producerId
            """ + commits)
        self.proxy.stop()
        self.proxy.start()
        self.play("""
            DescribeTransactions v0 {transactionalIds: [a]} -> $a = .transactionStates[0].producerId
            DescribeTransactions v0 {transactionalIds: [b]} -> $b = .transactionStates[0].producerId
            """ + commits)

    def test_a_suspended_tenant_can_only_describe(self) -> None:
        self.start(tenant("late"))
        self.play("topic t 1")
        self.proxy.reload(tenant("late", {"state": "suspended"}))
        responses = self.play(f"""
            {metadata('t')} => NONE
            @refused {produce('t')} => POLICY_VIOLATION
            {FETCH}topics: [{{topic: t, {PARTITION}}}]}} => TOPIC_AUTHORIZATION_FAILED
            {create_topic('u')} => TOPIC_AUTHORIZATION_FAILED
            """)
        self.assertIn("suspended", str(responses["refused"]))

    def test_the_acls_of_a_tenant_have_its_own_names(self) -> None:
        self.start(tenant("guarded", {"super.users": "User:root", "acl.admin": ADMIN_RULE,
                                      "acl.user": "allow User:* to write on topic:open"}))
        responses = self.play(f"""
            admin: topic open 1
            admin: topic closed 1
            user: {produce('open')} => NONE
            user: {produce('closed')} => TOPIC_AUTHORIZATION_FAILED
            @acls admin: DescribeAcls v3 {{resourceTypeFilter: 2, resourceNameFilter: open, patternTypeFilter: 3,
                principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}} => NONE
            """)
        self.assertEqual([resource["resourceName"] for resource in responses["acls"]["resources"]], ["open"])

    def test_settings_that_need_a_broker_are_refused(self) -> None:
        for key, value, reason in (("max.stored.bytes", "1", "max.stored.bytes"), ("encryption", "true", "encrypt")):
            with self.assertRaisesRegex(ProxyRefusal, reason):
                Proxy(self.folder / key, self.broker.address, tenant("t", {key: value})).start()


def setUpModule() -> None:
    ProxyTest.folder = pathlib.Path(resources.enter_context(tempfile.TemporaryDirectory(prefix="proxy-access-")))
    ProxyTest.broker = resources.enter_context(Broker(ProxyTest.folder / "broker", settings=BROKER_SETTINGS))
    ProxyTest().play("""
        FindCoordinator v1 {key: g, keyType: 0} until .errorCode = NONE
        FindCoordinator v1 {key: g, keyType: 1} until .errorCode = NONE
        OffsetFetch v5 {groupId: g, topics: null} until ok
        """, ProxyTest.broker.address)


if __name__ == "__main__":
    ProxyTest.player = Player(sys.argv.pop(1))
    with resources:
        unittest.main()
