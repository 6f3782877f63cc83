"""A broker on which one new tenant after another gets the listener ONE."""

import pathlib

from harness.broker_process import Broker
from harness.schema_client import Client, errors_in
from harness.tenants.belongings import topic
from harness.tenants.hosting import Host

MIB = 1 << 20
TOPIC, PARTITIONS = "jobs", 4
SETTINGS = {
    "share.coordinator.state.topic.num.partitions": "2",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "group.streams.topology.description.plugin.class": "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin",
}


def prepare_topic(client: Client) -> bytes:
    """Creates TOPIC and the topics of the coordinators.  Returns the id of TOPIC."""
    client.until(lambda response: not response.topics, "Metadata", 12, topics=None)
    topic_id: bytes = client.must("CreateTopics", topics=[topic(TOPIC, PARTITIONS)]).topics[0].topic_id
    client.until(lambda response: not errors_in(response), "ListOffsets", replica_id=-1,
                 topics=[{"name": TOPIC, "partitions": [{"timestamp": -1}]}])
    for key_type in (0, 1):
        client.must("FindCoordinator", 3, key="any", key_type=key_type)
    return topic_id


class StateHost(Host):
    def __init__(self, directory: pathlib.Path, settings: dict[str, str]) -> None:
        broker = Broker(directory, "muir")
        broker.format()
        super().__init__(broker, **SETTINGS, **settings)
        self.tenants = 0
        self.topic_id = b""

    @property
    def name(self) -> str:
        return f"tenant-{self.tenants}"

    def next_tenant(self, *settings: str) -> Client:
        """The previous tenant keeps its state."""
        if self.tenants:
            self.alter("listeners=")
        self.tenants += 1
        self.create(self.name, "listeners=ONE", *settings)
        client = self.client("ONE")
        self.topic_id = prepare_topic(client)
        return client

    def alter(self, setting: str) -> None:
        self.tenant("alter", self.name, "--set", setting)

    def usage(self, figure: str = "state.bytes") -> int:
        return int(self.describe(self.name)[f"usage.{figure}"])
