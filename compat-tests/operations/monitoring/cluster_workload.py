"""Groups of each protocol, transactions and clients with quotas, on three nodes.  Node 1 leads the topic."""

from harness import share_member
from harness.cluster.cluster import Cluster
from harness.commands import kcat
from harness.schema_client import Client
from harness.tenants.belongings import fetch, produce

SETTINGS = {"offsets.topic.num.partitions": "3", "transaction.state.log.num.partitions": "3",
            "share.coordinator.state.topic.num.partitions": "3", "group.initial.rebalance.delay.ms": "0",
            "group.consumer.session.timeout.ms": "600000", "group.consumer.max.session.timeout.ms": "600000",
            "group.share.session.timeout.ms": "600000", "group.share.max.session.timeout.ms": "600000"}
TOPIC = "orders"
GROUP_KEY, TRANSACTION_KEY = 0, 1


def set_quotas(client: Client, entity: dict[str, str | None], **bounds: float) -> None:
    client.must("AlterClientQuotas", entries=[{"entity": [{"entity_type": kind, "entity_name": name} for kind, name in entity.items()],
                                               "ops": [{"key": key, "value": bound} for key, bound in bounds.items()]}])


def coordinator_of(client: Client, key: str, key_type: int = GROUP_KEY) -> Client:
    found = client.until(lambda response: response.error_code == "NONE", "FindCoordinator", 3, key=key, key_type=key_type)
    return Client(f"{found.host}:{found.port}")


def create_topic(client: Client, name: str) -> None:
    client.must("CreateTopics", timeout_ms=60000, topics=[{"name": name, "num_partitions": -1, "replication_factor": -1,
                                                           "assignments": [{"broker_ids": [1, 2, 3]}]}])


def run_groups(cluster: Cluster, client: Client) -> None:
    """Leaves an empty classic group, and a consumer group and a share group with one member each."""
    kcat(client.address, "-G", "classic", "-c", "1", "-X", "auto.offset.reset=earliest", TOPIC)
    coordinator = coordinator_of(client, "consumer")
    coordinator.must("ConsumerGroupHeartbeat", group_id="consumer", member_id="one", rebalance_timeout_ms=600000,
                     subscribed_topic_names=[TOPIC], topic_partitions=[])
    coordinator.close()
    share_member.configure_group([node.address for node in cluster.nodes], "share", {"share.auto.offset.reset": "earliest"})
    member = share_member.Member(client.address, "share", share_member.join(client.address, "share", TOPIC), "joiner")
    assert member.acknowledge(member.fetch(1)[0].first_offset, [share_member.ACCEPT]) == "NONE"
    member.client.close()


def use_quotas(cluster: Cluster, client: Client) -> None:
    """Sets quotas for a client id, for a user, and for both, and uses each."""
    entities: list[dict[str, str | None]] = [{"client-id": "client"}, {"user": "ANONYMOUS"}, {"user": "ANONYMOUS", "client-id": "client"}]
    for number, entity in enumerate(entities):
        set_quotas(client, entity, producer_byte_rate=1e9, consumer_byte_rate=1e9, request_percentage=1e4, controller_mutation_rate=1e4)
        for name in (f"first-{number}", f"second-{number}"):  # A node that knows the first topic has applied the quota.
            create_topic(client, name)
            cluster.wait_until_whole(name, 1)
        client.must("Produce", 9, **produce(TOPIC))
        client.must("Fetch", 12, **fetch(TOPIC))


def run(cluster: Cluster) -> None:
    client = Client(cluster.node(1).address)
    client.until(lambda response: len(response.brokers) == len(cluster.nodes), "Metadata", topics=[])
    create_topic(client, TOPIC)
    cluster.wait_until_whole(TOPIC, 1)
    for transactional_id in "abc":  # Each partition of the coordinator has one.
        coordinator_of(client, transactional_id, TRANSACTION_KEY).close()
        kcat(client.address, "-P", "-t", TOPIC, "-X", f"transactional.id={transactional_id}", text="x\n")
    run_groups(cluster, client)
    use_quotas(cluster, client)
    client.close()
