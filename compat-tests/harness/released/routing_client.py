"""A client that sends each request to the leader or the coordinator, and looks for it again after an error."""

import functools
from collections.abc import Callable, Sequence
from typing import Any

from harness.polling import last_result
from harness.schema_client import TRANSIENT_ERRORS, WAIT_SECONDS_MAX, Client, errors_in, shortened
from harness.schema_messages import Fields

GROUP, TRANSACTION = 0, 1  # Types of coordinators.
RETRIABLE = TRANSIENT_ERRORS | {"LEADER_NOT_AVAILABLE", "UNKNOWN_TOPIC_OR_PARTITION", "UNKNOWN_TOPIC_ID", "NOT_ENOUGH_REPLICAS",
                                "NOT_ENOUGH_REPLICAS_AFTER_APPEND", "OFFSET_NOT_AVAILABLE", "REQUEST_TIMED_OUT"}
PAUSE_SECONDS = 0.05

Route = Callable[[], str]  # Returns the address of a node.


class NotYet(Exception):
    """The request has to be sent again."""


class RoutingClient:
    """Keeps one connection to each node."""

    def __init__(self, addresses: Sequence[str]) -> None:
        self.addresses, self.turn = addresses, 0
        self.clients = {address: Client(address) for address in addresses}

    def close(self) -> None:
        for client in self.clients.values():
            client.close()

    def any_node(self) -> str:
        self.turn += 1
        return self.addresses[self.turn % len(self.addresses)]

    def leader(self, topic: str, partition: int = 0) -> Route:
        return functools.partial(self._find_leader, topic, partition)

    def coordinator(self, key: str, key_type: int = GROUP) -> Route:
        return functools.partial(self._find_coordinator, key, key_type)

    def must(self, route: Route, name: str, version: int, is_done: Callable[[Fields], Any] = lambda _: True, /,
             **request: Any) -> Fields:
        """Repeats the request until `is_done` accepts a response without errors.  Fails on an error that lasts."""
        def attempt() -> Fields | str:
            """Returns the accepted response, or the reason to repeat the request."""
            try:
                response = self._exchange(route(), name, version, request)
                return response if is_done(response) else shortened(response)
            except (NotYet, ConnectionError) as failure:
                return str(failure)
        last = last_result(attempt, lambda result: not isinstance(result, str), WAIT_SECONDS_MAX, PAUSE_SECONDS)
        assert not isinstance(last, str), f"timed out waiting for {name} {shortened(request)}: {last}"
        return last

    def _exchange(self, address: str, name: str, version: int, request: dict[str, Any]) -> Fields:
        if address not in self.clients:
            raise NotYet(f"{address} is the address of an earlier run")
        response = self.clients[address].until(lambda _: True, name, version, **request)
        errors = errors_in(response)
        assert errors <= RETRIABLE, f"{name} failed: {shortened(request)} -> {shortened(response)}"
        if errors:
            raise NotYet(f"{name} at {address}: {shortened(response)}")
        return response

    def _find_leader(self, topic: str, partition: int) -> str:
        metadata = self._exchange(self.any_node(), "Metadata", 12, {"topics": [{"name": topic}], "allow_auto_topic_creation": False})
        leader = next(one.leader_id for one in metadata.topics[0].partitions if one.partition_index == partition)
        for broker in metadata.brokers:
            if broker.node_id == leader:
                return f"{broker.host}:{broker.port}"
        raise NotYet(f"{topic}-{partition} has no leader")

    def _find_coordinator(self, key: str, key_type: int) -> str:
        found = self._exchange(self.any_node(), "FindCoordinator", 3, {"key": key, "key_type": key_type})
        return f"{found.host}:{found.port}"
