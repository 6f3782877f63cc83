"""One run of the tests: a fresh cluster, the objects of the others or none, and the checks that follow every test."""

import contextlib
import dataclasses
import uuid
from collections.abc import Iterator
from typing import Any

from harness.schema_client import Client, Exchange, errors_in
from harness.schema_messages import scalars
from harness.tenants.belongings import (BROKER, CLIENT_METRICS, LONG_MS, TOPIC, Objects, create_access_rules, create_newer_groups,
                                        create_objects, describe_objects, scram_user, topic)
from tenants.isolation.canaries import Canaries, id_text, uuid_of
from tenants.isolation.deployment import ATTACKER, FENCED_NODE_ID, HOST, NEIGHBOUR, NODE_ID, OPERATOR, RACK, Deployment, password_of
from tenants.isolation.masks import first_difference, masked

COMMON = "orders"  # Every owner has objects of this name.
THEIRS = "late_invoices"  # The neighbour and the operator have objects of this name, and the attacker has none.
ATTACKERS_PREFIX, NEIGHBOURS_PREFIX = f"{ATTACKER}__", f"{NEIGHBOUR}__"

# The effects of these requests appear after their responses.
METADATA_CHANGES = {"CreateTopics", "DeleteTopics", "CreatePartitions", "AlterConfigs", "IncrementalAlterConfigs",
                    "CreateAcls", "DeleteAcls", "AlterClientQuotas", "AlterUserScramCredentials",
                    "AlterPartitionReassignments"}
TRANSACTION_ENDS = {"EndTxn", "InitProducerId"}
BARRIER_TOPIC = f"barrier-{OPERATOR}"


@dataclasses.dataclass
class Others:
    """The ids of the neighbour's and the operator's objects.  The run without these objects sends the same ids."""

    neighbour: dict[str, Objects]
    operator: dict[str, Objects]
    real_topic_ids: dict[str, bytes]  # By stored name.
    neighbours_cluster_id: str

    def ids(self) -> set[Any]:
        everything = [*self.neighbour.values(), *self.operator.values()]
        topic_ids = {one.topic_id for one in everything} | set(self.real_topic_ids.values())
        return {self.neighbours_cluster_id, *topic_ids, *map(id_text, topic_ids)} | {
            id_ for one in everything for id_ in (one.producer_id, one.member_id, one.session_id)}


class ClusterRun:
    """`first` is the earlier run, which had the objects of the others.  Without it, this run creates them."""

    def __init__(self, deployment: Deployment, first: "ClusterRun | None", listener: str = "FIRST") -> None:
        self.deployment, self.first, self.listener = deployment, first, listener
        self.has_others = first is None
        self.exchanges: list[Exchange] = []  # The attacker's requests and responses in the current test.
        self.transcripts: dict[str, list[tuple[str, Any]]] = {}
        self.request_count = 0
        self._barrier = 1_000_000_000
        self.operator = Client(deployment.address("PLAINTEXT"), OPERATOR, self._wait_for_effects)
        self.neighbour = Client(deployment.address("SECOND"), NEIGHBOUR, self._wait_for_effects)
        self._wait_until_ready()
        self.others = first.others if first else self._create_others()
        if first:
            self._use_up_producer_ids()
        self.canaries = self._canaries()
        self._state = self._state_of_others()

    def attacker(self, listener: str | None = None, **options: Any) -> Client:
        """Returns a new client whose exchanges are checked."""
        return Client(self.deployment.address(listener or self.listener), observer=self._record, **options)

    def findings(self, test: str) -> list[str]:
        """Returns the leaks, the differences from the first run, and the damage since the last call."""
        exchanges, self.exchanges = self.exchanges, []
        self.request_count += len(exchanges)
        self._add_topic_ids()
        return [*self.canaries.search(exchanges), *self._differences(test, exchanges), *self._damage()]

    @contextlib.contextmanager
    def others_change(self) -> Iterator[None]:
        """The neighbour or the operator may change their own objects in this block."""
        if damage := list(self._damage()):
            raise AssertionError("\n".join(damage))
        yield
        self._state = self._state_of_others()

    def stored_topics(self) -> dict[str, bytes]:
        return {one.name: one.topic_id for one in self.operator.must("Metadata", topics=None).topics}

    def wait_for_metadata(self) -> None:
        """Returns when the broker has applied all changes that the controller has made so far."""
        self._barrier += 1
        resource = {"resource_type": TOPIC, "resource_name": BARRIER_TOPIC}
        self._quiet.must("IncrementalAlterConfigs", resources=[
            {**resource, "configs": [{"name": "retention.ms", "value": str(self._barrier)}]}])
        self._quiet.until(lambda response: [one.value for one in response.results[0].configs] == [str(self._barrier)],
                          "DescribeConfigs", resources=[{**resource, "configuration_keys": ["retention.ms"]}])

    def _wait_until_ready(self) -> None:
        self._quiet = Client(self.operator.address, OPERATOR)
        self._quiet.until(lambda response: response.brokers, "Metadata", topics=[])
        self.operator.must("CreateTopics", topics=[topic(BARRIER_TOPIC)])
        for key_type in (0, 1):
            self.operator.until(lambda response: not errors_in(response), "FindCoordinator", key_type=key_type,
                                coordinator_keys=[OPERATOR])
        if "ShareFetch" in self.operator.advertised:
            self.operator.until(lambda response: not errors_in(response), "FindCoordinator", key_type=2,
                                coordinator_keys=[f"{OPERATOR}:{self.deployment.cluster_id}:0"])
        for listener in ("FIRST", "SECOND"):  # A broker closes the connections of a tenant that it has not loaded yet.
            with contextlib.closing(Client(self.deployment.address(listener))) as client:
                client.until(lambda response: response.brokers, "Metadata", 12, topics=[])
        if "__muir_tenants" in self.stored_topics():  # Such a broker creates this topic in the background.
            self._quiet.until(lambda response: "__muir_usage" in {one.name for one in response.topics}, "Metadata", topics=None)
        self._register_fenced_broker()

    def _register_fenced_broker(self) -> None:
        """Registers a second broker, which never starts.  A reassignment to it stays in progress."""
        with contextlib.closing(Client(self.deployment.address("CONTROLLER"))) as controller:
            features = [{"name": one.name, "min_supported_version": one.min_version,
                         "max_supported_version": one.max_version}
                        for one in controller.must("ApiVersions", 4, client_software_name="test",
                                                   client_software_version="1").supported_features]
            listener = {"name": "PLAINTEXT", "host": HOST, "port": self.deployment.operator_ports["FENCED"]}
            controller.must("BrokerRegistration", broker_id=FENCED_NODE_ID, cluster_id=self.deployment.cluster_id,
                            incarnation_id=uuid.uuid4().bytes, listeners=[listener], features=features, rack=RACK,
                            log_dirs=[uuid.uuid4().bytes])
        self.wait_for_metadata()

    def _create_others(self) -> Others:
        owned = []
        for client, mark in ((self.neighbour, NEIGHBOUR), (self.operator, OPERATOR)):
            # The attacker never sends the last name, so that every list that contains it shows a canary.
            names = (COMMON, THEIRS, f"only-{mark}")
            owned.append({name: create_objects(client, name, mark, partitions=2) for name in names})
            for name in names:
                create_newer_groups(client, name)
                if client is self.operator or not self.deployment.has_proxy:
                    create_access_rules(client, name, mark)
        if not self.deployment.has_proxy:
            self.neighbour.must("AlterUserScramCredentials",
                                upsertions=[scram_user("alice", password_of(NEIGHBOUR, "alice"))])
        self.operator.must("IncrementalAlterConfigs", resources=[
            {"resource_type": CLIENT_METRICS, "resource_name": OPERATOR,
             "configs": [{"name": "metrics", "value": OPERATOR}]}])
        self.operator.must("AlterPartitionReassignments", topics=[
            {"name": NEIGHBOURS_PREFIX + THEIRS,
             "partitions": [{"partition_index": 1, "replicas": [NODE_ID, FENCED_NODE_ID]}]}])
        return Others(*owned, self.stored_topics(), self.neighbour.must("DescribeCluster").cluster_id)

    def _use_up_producer_ids(self) -> None:
        """Keeps the attacker's own producer ids different from the foreign ones that it sends."""
        highest = max(one.producer_id for one in (*self.others.neighbour.values(), *self.others.operator.values()))
        while self.operator.must("InitProducerId", 4, transactional_id=None,
                                 transaction_timeout_ms=LONG_MS).producer_id < highest:
            pass

    def _canaries(self) -> Canaries:
        deployment = self.deployment
        canaries = Canaries(set(deployment.broker_ports.values()))
        for what, mark in (("stored prefix", ATTACKER), ("neighbour's name", NEIGHBOUR), ("operator's name", OPERATOR)):
            canaries.add_mark(what, mark)
        for what, text in (("host", HOST), ("rack", RACK), ("directory", deployment.folder.name)):
            canaries.add_text(what, text)
        for port in deployment.operator_ports.values():
            canaries.add_text("port", f":{port}")
        for node_id in (NODE_ID, FENCED_NODE_ID):
            canaries.add_node_id(node_id)
        for cluster_id in (deployment.cluster_id, self.others.neighbours_cluster_id):
            canaries.add_uuid("cluster id", uuid_of(cluster_id))
        for one in self.others.neighbour.values():
            canaries.add_uuid("neighbour's topic id", one.topic_id)
        return canaries

    def _add_topic_ids(self) -> None:
        for topic_id in self.stored_topics().values():
            self.canaries.add_uuid("real topic id", topic_id)

    def _record(self, exchange: Exchange) -> None:
        self.exchanges.append(exchange)
        self._wait_for_effects(exchange)
        if exchange.api.name == "CreateTopics":  # The topic may not exist any more at the end of the test.
            self._add_topic_ids()

    def _wait_for_effects(self, exchange: Exchange) -> None:
        name, response = exchange.api.name, exchange.response
        if response is None:
            return
        if name in METADATA_CHANGES:
            codes = [code for field, code in scalars(exchange.api.response.body, response) if field.is_error_code]
            if "NONE" in codes:
                self.wait_for_metadata()
        elif name == "Metadata" and errors_in(response) and (exchange.version < 4
                                                             or exchange.request.get("allow_auto_topic_creation",
                                                                                     True)):
            self.wait_for_metadata()
        elif name in TRANSACTION_ENDS:
            self._quiet.until(lambda listed: not listed.transaction_states, "ListTransactions",
                              state_filters=["PrepareCommit", "PrepareAbort", "PrepareEpochFence"])

    def _differences(self, test: str, exchanges: list[Exchange]) -> Iterator[str]:
        foreign_ids = self.others.ids()
        compared = [one for one in exchanges if not one.is_repeated]
        responses = [(f"{one.api.name} v{one.version}", masked(one.api.response.body, one.response, foreign_ids))
                     for one in compared]
        self.transcripts[test] = responses
        earlier = self.first.transcripts.get(test, []) if self.first else responses
        for exchange, (request, with_others), (same_request, without) in zip(compared, earlier, responses,
                                                                             strict=False):
            if request != same_request:
                yield f"difference: the runs continue with {request} and {same_request}"
                return
            if with_others != without:
                yield f"difference, with and without the others: {first_difference(with_others, without)}: {exchange}"
        if len(earlier) != len(responses):
            yield f"difference: the runs have {len(earlier)} and {len(responses)} requests"

    def _state_of_others(self) -> dict[str, Any]:
        """Returns everything in the cluster that the attacker must not be able to change."""
        operator = self.operator
        resources = operator.must("ListConfigResources", resource_types=[CLIENT_METRICS]).config_resources
        state = {
            "topics": {name: id_ for name, id_ in self.stored_topics().items()
                       if not name.startswith(ATTACKERS_PREFIX)},
            "groups": sorted(one.group_id for one in operator.must("ListGroups").groups
                             if not one.group_id.startswith(ATTACKERS_PREFIX)),
            "transactions": sorted(one.transactional_id for one in operator.must("ListTransactions").transaction_states
                                   if not one.transactional_id.startswith(ATTACKERS_PREFIX)),
            "brokers": operator.must("DescribeCluster", include_fenced_brokers=True),
            "broker defaults": operator.must("DescribeConfigs", resources=[
                {"resource_type": BROKER, "resource_name": "", "configuration_keys": None},
                {"resource_type": BROKER, "resource_name": str(NODE_ID), "configuration_keys": ["log.retention.ms"]}]),
            "metrics subscriptions": sorted(one.resource_name for one in resources),
            "features": operator.must("ApiVersions", 4, client_software_name="test",
                                      client_software_version="1").finalized_features,
            "reassignments": operator.must("ListPartitionReassignments").topics,
        }
        if self.has_others:
            state["neighbour"] = describe_objects(self.neighbour, list(self.others.neighbour.values()))
            state["operator"] = describe_objects(operator, list(self.others.operator.values()))
        return state

    def _damage(self) -> Iterator[str]:
        try:
            before, self._state = self._state, self._state_of_others()
        except AssertionError as failure:
            yield f"damage: {failure}"
            return
        if before != self._state:
            yield f"damage, before and after the test: {first_difference(before, self._state)}"
