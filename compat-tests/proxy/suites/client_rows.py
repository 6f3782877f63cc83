"""The rows in which the client suites run unchanged, through the proxy or inside a tenant of the broker.

The suites were written for one broker whose address is the bootstrap address.  The bootstrap address is therefore the
one that clients are given for node 1.  With three nodes, librdkafka and kcat find their partitions on all of them.  The
other suites send every request to the bootstrap address, so nodes 2 and 3 are cordoned before they run, and node 1 is
the only controller.
"""

import contextlib
import dataclasses
import itertools
import pathlib
import time
from collections.abc import Sequence

from harness.cluster.cluster import BOTH_ROLES, Cluster
from harness.cluster.cluster_state import delete_topic, partitions_of
from harness.kafka_messages import alter_broker_config, create_topic
from harness.polling import eventually
from harness.raw_connection import RawConnection
from proxy.suites.access import Access, Way, started_cluster
from proxy.suites.client_suites import Outcome, Suite
from proxy.suites.network import Network
from proxy.suites.operator_requests import brokers_of

# The tests that cannot pass with three brokers.  Each must fail at the same lines on a direct connection.
ONE_BROKER_ONLY = {
    ("librdkafka", "Metadata.NamesBrokerControllerTopic"): "asserts that Metadata lists one broker",
    ("kcat", "the list names the broker and the topic"): "asserts that Metadata lists one broker",
    ("every-version", "EveryVersion.Metadata"): "asserts that Metadata lists one broker",
}
# These tests read a setting directly after they have changed it.  Apache Kafka responds before its broker has applied
# the change, so they sometimes fail on a direct connection too.  In front of Kafka they are repeated.
RACING_WITH_KAFKA = {"OperatorVersions.QuotasAndCredentials", "OperatorVersions.AlterConfigsReplacesEverySetting"}
REPEATS_MAX = 10
SHOWN_LINES_MAX = 80


def settings_for(suite: Suite, nodes: int) -> dict[str, str]:
    """Returns what compat-tests/CMakeLists.txt gives the suite, and replication factors that suit the cluster."""
    internal_replicas = str(nodes if not suite.creates_topics_automatically else 1)
    return {"auto.create.topics.enable": str(suite.creates_topics_automatically).lower(),
            "group.initial.rebalance.delay.ms": "0",
            "transaction.abort.timed.out.transaction.cleanup.interval.ms":
                "10000" if suite.creates_topics_automatically else "500",
            "default.replication.factor": "1", "min.insync.replicas": "1", "transaction.state.log.min.isr": "1",
            "offsets.topic.replication.factor": internal_replicas,
            "transaction.state.log.replication.factor": internal_replicas}


def place_on_first_node(cluster: Cluster) -> None:
    """Returns when new partitions, including those of the coordinators, are placed on node 1 only."""
    first, *others = cluster.nodes
    for node in others:
        with RawConnection(node.address, 60) as connection:
            error, message = alter_broker_config(connection, {"cordoned.log.dirs": str(node.data)}, str(node.node_id))
            assert error == 0, f"failed to cordon node {node.node_id}: {message}"
    names = (f"placement-{number}" for number in itertools.count())

    def is_placed_there() -> bool:
        topic = next(names)
        with RawConnection(first.address, 60) as connection:
            assert create_topic(connection, topic, len(cluster.nodes)) == 0
        eventually(f"{topic} is known", lambda: bool(partitions_of(first.address, topic)))
        leaders = {partition.leader for partition in partitions_of(first.address, topic)}
        assert delete_topic(first.address, topic) == 0
        time.sleep(0.5)  # The nodes report their cordoned directories with a heartbeat.
        return leaders == {first.node_id}
    eventually("new partitions are placed on node 1", is_placed_there)


def passes_when_repeated(suite: Suite, test: str, access: Access) -> bool:
    for repeat in range(1, REPEATS_MAX + 1):
        outcome = suite.run(access, [test])
        if outcome.is_complete and not outcome.failed:
            print(f"    repeated: '{test}' reads a change that Kafka applies late; it passed in repeat {repeat}")
            return True
    return False


@dataclasses.dataclass(frozen=True)
class ClientRow:
    way: Way
    kind: str
    nodes: int
    suites: Sequence[Suite]

    def __call__(self, network: Network, folder: pathlib.Path) -> bool:
        passed = True
        for _, group in itertools.groupby(self.suites, lambda suite: suite.creates_topics_automatically):
            suites = list(group)
            passed &= self.run_on_new_cluster(network, folder / suites[0].name, suites)
        return passed

    def run_on_new_cluster(self, network: Network, folder: pathlib.Path, suites: Sequence[Suite]) -> bool:
        others_role = BOTH_ROLES if all(suite.follows_leaders for suite in suites) else "broker"
        roles = [BOTH_ROLES, *[others_role] * (self.nodes - 1)]
        passed, is_spread = True, self.nodes > 1
        with contextlib.ExitStack() as stack:
            cluster = stack.enter_context(
                started_cluster(network, folder, self.kind, roles, settings_for(suites[0], self.nodes), self.way))
            access = stack.enter_context(self.way.open(network, cluster))
            access = dataclasses.replace(access, bootstrap=brokers_of(access.bootstrap)[1])
            for suite in suites:
                if is_spread and not suite.follows_leaders:
                    place_on_first_node(cluster)
                    is_spread = False
                passed &= self.run_suite(suite, access, Access(cluster.nodes[0].address))
        return passed

    def run_suite(self, suite: Suite, access: Access, direct: Access) -> bool:
        began = time.monotonic()
        outcome = suite.run(access)
        print(f"  {suite.name}: {outcome.tests - len(outcome.failed)} of {outcome.tests} tests passed "
              f"in {time.monotonic() - began:.0f} s", flush=True)
        if not outcome.is_complete:
            print(f"    FAILED: {suite.program.name} did not run to its end")
        passed = outcome.is_complete
        for test in sorted(RACING_WITH_KAFKA & set(outcome.failed)) if self.kind == "kafka" else ():
            if passes_when_repeated(suite, test, access):
                del outcome.failed[test]
        if outcome.failed:
            passed &= self.compare(suite, outcome, suite.run(direct, list(outcome.failed)))
        if not passed:
            print("\n".join(f"    | {line}" for line in outcome.output.splitlines()[-SHOWN_LINES_MAX:]), flush=True)
        return passed

    def compare(self, suite: Suite, outcome: Outcome, direct: Outcome) -> bool:
        """Prints a line for each failed test.  Returns whether all of them are known not to pass in this cluster."""
        passed = True
        for test, places in outcome.failed.items():
            reason = ONE_BROKER_ONLY.get((suite.name, test)) if self.nodes > 1 else None
            where = f" at {', '.join(places)}" if places else ""
            if reason and direct.failed.get(test) == places:
                print(f"    cannot pass: '{test}' {reason}; it fails{where} on a direct connection, too")
                continue
            passed = False
            directly = "passes" if test not in direct.failed else f"fails too {' '.join(direct.failed[test])}"
            directly = directly if direct.is_complete else "did not run"
            print(f"    FAILED: '{test}'{where}; on a direct connection it {directly}")
        return passed
