"""A member of a share group that sends each request itself."""

import time
import typing
from typing import Any

from harness.schema_client import Client

ACCEPT, RELEASE, REJECT = 1, 2, 3
GROUP_RESOURCE, GROUP_COORDINATOR = 32, 0
SECONDS_MAX = 120


class Delivery(typing.NamedTuple):
    first_offset: int
    last_offset: int
    delivery_count: int


def configure_group(addresses: list[str], group: str, settings: dict[str, str]) -> None:
    """Returns when each of the brokers knows the settings."""
    resource = {"resource_type": GROUP_RESOURCE, "resource_name": group}
    configs = [{"name": name, "value": value} for name, value in settings.items()]

    def is_known(response: Any) -> bool:
        return settings.items() <= {one.name: one.value for one in response.results[0].configs}.items()

    for address in addresses:
        client = Client(address)
        if address == addresses[0]:
            client.must("IncrementalAlterConfigs", resources=[{**resource, "configs": configs}])
        client.until(is_known, "DescribeConfigs", resources=[{**resource, "configuration_keys": None}])
        client.close()


def join(address: str, group: str, topic: str) -> bytes:
    """Subscribes the group to the topic, so that its state is initialized.  Returns the id of the topic."""
    client = Client(address)
    found = client.until(lambda response: response.coordinators[0].error_code == "NONE", "FindCoordinator",
                         key_type=GROUP_COORDINATOR, coordinator_keys=[group]).coordinators[0]
    client.close()
    client = Client(f"{found.host}:{found.port}")
    joined = client.until(lambda response: response.assignment and response.assignment.topic_partitions,
                          "ShareGroupHeartbeat", group_id=group, member_id="joiner", subscribed_topic_names=[topic])
    client.close()
    return bytes(joined.assignment.topic_partitions[0].topic_id)


class Member:
    """One share session with partition 0 of one topic."""

    def __init__(self, address: str, group: str, topic_id: bytes, member_id: str, client_id: str = "client") -> None:
        self.client = Client(address, client_id)
        self.identity = {"group_id": group, "member_id": member_id}
        self.topic_id, self.epoch = topic_id, 0
        self.last_response: Any = None

    def fetch(self, records_max: int = 500) -> list[Delivery]:
        """Waits for records.  Acquires no more than `records_max`."""
        deadline = time.monotonic() + SECONDS_MAX
        while time.monotonic() < deadline:
            response = self._send("ShareFetch", [], max_wait_ms=500, min_bytes=1, max_records=records_max,
                                  batch_size=records_max, share_acquire_mode=1)
            acquired = [Delivery(one.first_offset, one.last_offset, one.delivery_count) for topic in response.responses
                        for partition in topic.partitions for one in partition.acquired_records]
            if acquired:
                return acquired
        raise AssertionError(f"no records: {self.last_response}")

    def acknowledge(self, first_offset: int, types: list[int]) -> str:
        """Returns the error."""
        batch = {"first_offset": first_offset, "last_offset": first_offset + len(types) - 1, "acknowledge_types": types}
        return str(self._send("ShareAcknowledge", [batch]).responses[0].partitions[0].error_code)

    def _send(self, api: str, batches: list[dict[str, Any]], **fields: int) -> Any:
        topics = [{"topic_id": self.topic_id, "partitions": [{"acknowledgement_batches": batches}]}]
        self.last_response = self.client.until(lambda _: True, api, share_session_epoch=self.epoch, topics=topics,
                                               **self.identity, **fields)
        assert self.last_response.error_code == "NONE", self.last_response
        self.epoch += 1
        return self.last_response
