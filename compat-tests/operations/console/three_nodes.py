"""A cluster of three nodes, and the console of the first."""

import contextlib
import pathlib
import tempfile
import time

from harness.cluster.cluster import Cluster
from harness.console_node import GROUPS, WRITABLE, Console
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in, one_batch
from harness.tenants.belongings import first_heartbeat, produce
from harness.tenants.described_client import OPERATOR, DescribedClient

SETTINGS = {**WRITABLE, **GROUPS, "muir.shards": "2", "transaction.state.log.num.partitions": "3",
            "broker.session.timeout.ms": "600000", "auto.leader.rebalance.enable": "false"}


class ConsoleCluster(DescribedClient):
    """Partition P of a topic from create_topics() has its leader on node P % 3 + 1.  No broker is fenced for a pause."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self.stack = stack
        self.cluster = Cluster(pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="console-"))))
        self.nodes = self.cluster.nodes
        for node in self.nodes:
            node.settings = {**SETTINGS, "muir.admin.listener": Console().address}
        self.clients = [stack.enter_context(contextlib.closing(Client(node.address, "worker"))) for node in self.nodes]
        super().__init__(self.nodes[0].settings["muir.admin.listener"], *OPERATOR)

    def start(self) -> None:
        self.stack.enter_context(self.cluster)
        eventually("all brokers run", lambda: self.is_ready() and self.get("cluster/health")["broker_count"] == 3)

    def create_topics(self, names: list[str], partitions: int, replicas: int = 1) -> None:
        places = [{"partition_index": index, "broker_ids": [(index + step) % 3 + 1 for step in range(replicas)]}
                  for index in range(partitions)]
        self.clients[0].must("CreateTopics", topics=[
            {"name": name, "num_partitions": -1, "replication_factor": -1, "assignments": places} for name in names])
        eventually("the leaders serve", lambda: self.call("GET", f"topics/{names[-1]}")[1].get("warnings") == [], pause=0.1)

    def produce(self, name: str, partition: int, values: list[bytes], timestamp: int | None = None) -> None:
        self.clients[partition % 3].must("Produce", 12, **one_batch(name, record_batch(values, timestamp or int(time.time() * 1000)),
                                                                    partition))

    def coordinator(self, key: str, key_type: int = 0) -> Client:
        found = self.clients[0].until(lambda response: not errors_in(response), "FindCoordinator", 3, key=key, key_type=key_type)
        return self.clients[found.node_id - 1]

    def commit(self, group: str, name: str, offsets: list[int]) -> None:
        partitions = [{"partition_index": index, "committed_offset": offset} for index, offset in enumerate(offsets)]
        self.coordinator(group).until(lambda response: not errors_in(response), "OffsetCommit", 9, group_id=group,
                                      topics=[{"name": name, "partitions": partitions}])

    def join(self, group: str, name: str, kind: str = "ConsumerGroup") -> None:
        self.coordinator(group).must(f"{kind}Heartbeat", **first_heartbeat(kind, group, name))

    def add_producer(self, transactional_id: str, name: str | None = None) -> None:
        """With the name of a topic, it also begins a transaction in its partition 0."""
        found = self.coordinator(transactional_id, 1).must("InitProducerId", 4, transactional_id=transactional_id,
                                                           transaction_timeout_ms=900_000)
        if name:
            self.clients[0].must("Produce", 12, **produce(name, producer=(found.producer_id, found.producer_epoch, 0),
                                                          transactional_id=transactional_id))

    def move(self, name: str, partition: int, replicas: list[int]) -> None:
        self.clients[0].must("AlterPartitionReassignments",
                             topics=[{"name": name, "partitions": [{"partition_index": partition, "replicas": replicas}]}])
