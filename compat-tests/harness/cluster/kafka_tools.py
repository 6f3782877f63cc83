"""Apache Kafka's tools, as an operator uses them on a cluster."""

import json
import re
import subprocess
from collections.abc import Sequence

from harness.cluster.cluster import Cluster, Node
from harness.cluster.cluster_state import active_controller, partitions_of
from harness.paths import HARNESS
from harness.polling import eventually

JAVA = str(HARNESS / "run-java")
PACKAGE = "org.apache.kafka.tools"


class KafkaTools:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def run(self, name: str, *arguments: str) -> str:
        """Returns what the tool prints.  Fails if the tool does."""
        command = [JAVA, f"{PACKAGE}.{name}", *arguments]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == 0, f"{name} {' '.join(arguments)}: {done.stdout}{done.stderr}"
        return done.stdout

    def ask(self, name: str, *arguments: str) -> str:
        return self.run(name, "--bootstrap-server", self.cluster.bootstrap, *arguments)

    def replicas_of_quorum(self) -> dict[int, tuple[str, str]]:
        """{node: (directory id, Leader, Follower or Observer)}

        The former disk of a voter stays an observer for some minutes; then the voter counts.
        """
        described = self.ask("MetadataQuorumCommand", "describe", "--replication")
        rows = re.findall(r"(?m)^(\d+)\s+(\S+).*\s(Leader|Follower|Observer)\s*$", described)
        rows.sort(key=lambda row: row[2] != "Observer")
        return {int(node): (directory, state) for node, directory, state in rows}

    def add_controller(self, node: Node) -> None:
        self.ask("MetadataQuorumCommand", "--command-config", str(node.file), "add-controller")
        assert self.replicas_of_quorum()[node.node_id][1] in ("Leader", "Follower")

    def remove_controller(self, node_id: int, directory_id: str, others: Sequence[Node]) -> None:
        self.ask("MetadataQuorumCommand", "remove-controller", "--controller-id", str(node_id),
                 "--controller-directory-id", directory_id)

        def another_leads() -> bool:
            return all(active_controller(node.address) not in (-1, node_id) for node in others)
        eventually("another controller leads", another_leads)

    def reassign(self, topics: dict[str, int], replicas: Sequence[int]) -> None:
        """Moves the partitions of `topics`, of which it knows the number, to the brokers `replicas`."""
        plan = self.cluster.folder / "plan.json"
        plan.write_text(json.dumps({"version": 1, "partitions": [
            {"topic": topic, "partition": i, "replicas": [*replicas[i % len(replicas):], *replicas[:i % len(replicas)]]}
            for topic, count in topics.items() for i in range(count)]}))
        where = ["--reassignment-json-file", str(plan)]
        self.ask("reassign.ReassignPartitionsCommand", *where, "--execute")
        for topic in topics:
            eventually(f"{topic} has moved", lambda topic=topic: all(
                sorted(one.in_sync) == sorted(replicas) for one in partitions_of(self.cluster.nodes[-1].address, topic)))
        verified = self.ask("reassign.ReassignPartitionsCommand", *where, "--verify")
        assert "in progress" not in verified, verified
