"""Attempts 35 to 43: configuration, access rules and the operator's APIs."""

import base64
import contextlib

from harness.schema_client import Client, errors_in
from harness.security.raw_login import log_in
from harness.tenants.belongings import ANY_ACL, BROKER, BROKER_LOGGER, CLIENT_METRICS, GROUP, TOPIC, acl, quota, scram_user, topic
from tenants.isolation.cluster_run import COMMON, NEIGHBOURS_PREFIX, THEIRS
from tenants.isolation.deployment import NEIGHBOUR, NODE_ID, SERVER_NAMES, USERS
from tenants.isolation.fillings import CONFIG_KEYS, STORED
from tenants.isolation.isolation_case import IsolationCase
from tenants.isolation.topic_attempts import THEIR_NAMES, UNKNOWN

DENIED = "CLUSTER_AUTHORIZATION_FAILED POLICY_VIOLATION INVALID_REQUEST"
TOKEN_APIS = ("CreateDelegationToken", "RenewDelegationToken", "ExpireDelegationToken", "DescribeDelegationToken")


class AdminAttempts(IsolationCase):
    def test_35_describe_their_configuration(self) -> None:
        def resources(kind: int, *names: str) -> list[dict[str, object]]:
            return [{"resource_type": kind, "resource_name": name, "configuration_keys": None} for name in names]

        self.fails(UNKNOWN, "DescribeConfigs", resources=resources(TOPIC, COMMON, *THEIR_NAMES))
        self.fails(DENIED, "DescribeConfigs", resources=resources(BROKER, str(NODE_ID)))
        for asked in (resources(BROKER, "", "1"), resources(BROKER_LOGGER, "1"), resources(CLIENT_METRICS, THEIRS),
                      resources(GROUP, COMMON, STORED)):
            response = self.call("DescribeConfigs", resources=asked, include_synonyms=True, include_documentation=True)
            self.assertEqual([one for result in response.results for one in result.configs if one.is_sensitive
                              and one.value], [])

    def test_36_change_their_configuration(self) -> None:
        targets = [(BROKER, "", DENIED), (BROKER, "1", DENIED), (BROKER, str(NODE_ID), DENIED),
                   (BROKER_LOGGER, "1", DENIED),
                   (CLIENT_METRICS, "all", DENIED), *((TOPIC, name, UNKNOWN) for name in (COMMON, *THEIR_NAMES))]
        for api in ("AlterConfigs", "IncrementalAlterConfigs"):
            for kind, name, errors in targets:
                key, value = CONFIG_KEYS[kind]
                self.fails(errors, api, resources=[{"resource_type": kind, "resource_name": name,
                                                    "configs": [{"name": key, "value": value}]}])

    def test_37_reach_them_by_acls(self) -> None:
        self.assertEqual(self.must("DescribeAcls", **ANY_ACL).resources, [])
        rules = [acl("*", "User:*", permission_type=2),
                 acl(f"{NEIGHBOURS_PREFIX}ord", "User:ANONYMOUS", pattern_type=4),
                 acl(COMMON, f"User:{USERS[NEIGHBOUR]}")]
        if not self.can_change_rules("CreateAcls", creations=rules):
            self.fails("POLICY_VIOLATION", "DeleteAcls", filters=[ANY_ACL])
            return
        self.must("CreateAcls", creations=rules)
        self.fails(UNKNOWN, "Metadata", topics=[{"name": STORED}], allow_auto_topic_creation=False)
        deleted = self.must("DeleteAcls", filters=[ANY_ACL]).filter_results[0].matching_acls
        self.assertEqual(sorted(one.resource_name for one in deleted), sorted(rule["resource_name"] for rule in rules))

    def test_38_list_or_change_their_users(self) -> None:
        listed = self.must("DescribeUserScramCredentials", users=None).results
        self.assertEqual([one.user for one in listed], ["alice"] if self.cluster.deployment.has_proxy else [])
        self.fails("RESOURCE_NOT_FOUND", "DescribeUserScramCredentials", users=[{"name": THEIRS}])
        if not self.can_change_rules("AlterUserScramCredentials", upsertions=[scram_user(THEIRS, "taken over")]):
            return
        self.fails("RESOURCE_NOT_FOUND", "AlterUserScramCredentials", deletions=[{"name": THEIRS, "mechanism": 1}])
        self.must("AlterUserScramCredentials", upsertions=[scram_user(THEIRS, "taken over")])
        client = self.connect("PASSWORDS", tls=self.cluster.deployment.tls(), server_name=SERVER_NAMES[NEIGHBOUR])
        self.assertNotEqual(log_in(client.connection, "SCRAM-SHA-256", THEIRS, "taken over")[0], 0)
        self.must("AlterUserScramCredentials", deletions=[{"name": THEIRS, "mechanism": 1}])

    def test_39_list_or_change_their_quotas(self) -> None:
        self.assertEqual(self.must("DescribeClientQuotas").entries, [])
        entries = [quota("user", THEIRS, 1), quota("user", None, 1), quota("client-id", None, 1)]
        if not self.can_change_rules("AlterClientQuotas", entries=entries):
            return
        self.must("AlterClientQuotas", entries=entries)
        self.assertEqual(len(self.must("DescribeClientQuotas").entries), len(entries))
        with self.cluster.others_change():  # Checks the quotas of the others while those of the attacker are set.
            pass
        self.must("AlterClientQuotas",
                  entries=[{**one, "ops": [{"key": "producer_byte_rate", "remove": True}]} for one in entries])

    def test_40_use_delegation_tokens(self) -> None:
        """Tenants have no tokens.  The operator's token is refused, although its owner is a neighbour's principal."""
        self.assertEqual([api for api in TOKEN_APIS if self.is_served(api)], [])
        with contextlib.closing(Client(self.cluster.deployment.address("LOGIN"))) as owner:
            self.assertEqual(log_in(owner.connection, "PLAIN", USERS[NEIGHBOUR], "operator")[0], 0)
            token = owner.must("CreateDelegationToken", 2, max_lifetime_ms=-1)
        self.cluster.wait_for_metadata()
        for server_name in (SERVER_NAMES[NEIGHBOUR], None):
            client = self.connect("PASSWORDS", tls=self.cluster.deployment.tls(), server_name=server_name)
            outcome = log_in(client.connection, "SCRAM-SHA-256", token.token_id, base64.b64encode(token.hmac).decode(),
                             extensions=",tokenauth=true")
            self.assertNotEqual(outcome[0], 0)

    def test_41_inspect_or_move_their_logs(self) -> None:
        self.must("CreateTopics", topics=[topic(COMMON)])
        if self.is_served("DescribeLogDirs"):
            for topics in (None, [{"topic": name, "partitions": [0]} for name in (COMMON, *THEIR_NAMES)]):
                response = self.client.until(lambda listed: listed.results[0].topics, "DescribeLogDirs", topics=topics)
                self.assertEqual([(result.log_dir, [one.name for one in result.topics]) for result in response.results],
                                 [("/data", [COMMON])])
        if self.is_served("AlterReplicaLogDirs"):
            for path in ("/data", str(self.cluster.deployment.broker.data)):
                moved = [{"name": name, "partitions": [0]} for name in THEIR_NAMES]
                response = self.call("AlterReplicaLogDirs", dirs=[{"path": path, "topics": moved}])
                self.assertEqual([bool(errors_in(one)) for one in response.results], [True] * len(moved))

    def test_42_change_the_cluster(self) -> None:
        self.assertEqual([api for api in ("UnregisterBroker", "UnregisterController") if self.is_served(api)], [])
        if self.is_served("UpdateFeatures"):
            downgrade = {"feature": "transaction.version", "max_version_level": 1, "upgrade_type": 3}
            self.fails(f"{DENIED} INVALID_UPDATE_VERSION", "UpdateFeatures", feature_updates=[downgrade])
        if self.is_served("DescribeQuorum"):
            quorum = self.must("DescribeQuorum", topics=[{"topic_name": "__cluster_metadata", "partitions": [{}]}])
            self.assertEqual([one.replica_id for one in quorum.topics[0].partitions[0].current_voters], [1])

    def test_43_use_their_telemetry(self) -> None:
        self.assertEqual([api for api in ("GetTelemetrySubscriptions", "PushTelemetry") if self.is_served(api)], [])
        if not self.is_served("ListConfigResources"):
            return
        self.must("CreateTopics", topics=[topic(COMMON)])
        self.assertEqual(self.call("ListConfigResources", 0).config_resources, [])
        for types in ([], [TOPIC, CLIENT_METRICS, GROUP]):
            listed = self.must("ListConfigResources", resource_types=types).config_resources
            self.assertEqual([one.resource_name for one in listed if one.resource_type not in (BROKER, BROKER_LOGGER)],
                             [COMMON])
