"""A client that sends any request of any version, and reports each exchange."""

import dataclasses
import functools
import ssl
import time
from collections.abc import Callable
from typing import Any

from harness.raw_connection import RawConnection, request_header
from harness.schema_messages import APIS, Api, Codec, Fields, is_flexible

WAIT_SECONDS_MAX = 120.0
POLL_SECONDS = 0.005

# A request is repeated while its response has one of these errors, for at most RETRY_SECONDS_MAX.
TRANSIENT_ERRORS = {"COORDINATOR_LOAD_IN_PROGRESS", "COORDINATOR_NOT_AVAILABLE", "NOT_COORDINATOR",
                    "CONCURRENT_TRANSACTIONS", "NOT_LEADER_OR_FOLLOWER"}
RETRY_SECONDS_MAX = 20.0


@dataclasses.dataclass
class Exchange:
    api: Api
    version: int
    request: dict[str, Any]
    sent: bytes
    response: Fields | None  # None if the server has closed the connection.
    received: bytes
    is_repeated: bool = False  # The client has sent the request again, because it was waiting for something.

    def __str__(self) -> str:
        return f"{self.api.name} v{self.version} {shortened(self.request)} -> {shortened(self.response)}"


def shortened(value: Any, size_max: int = 700) -> str:
    text = repr(value)
    return text if len(text) <= size_max else f"{text[:size_max // 2]}...{text[-size_max // 2:]}"


def errors_in(value: Any) -> set[str]:
    """Returns the names of all errors in a response or a part of one."""
    if isinstance(value, list):
        return set().union(*map(errors_in, value))
    if not isinstance(value, dict):
        return set()
    own = {code for name, code in value.items() if name.endswith("error_code")} - {"NONE"}
    return own.union(*(errors_in(part) for part in value.values() if isinstance(part, (list, dict))))


def one_batch(topic: str, records: bytes, partition: int = 0, **fields: Any) -> dict[str, Any]:
    """Returns the fields of a Produce request for one partition."""
    data = [{"name": topic, "partition_data": [{"index": partition, "records": records}]}]
    return {"transactional_id": None, "acks": -1, "timeout_ms": 60_000, "topic_data": data, **fields}


def request_frame(name: str, version: int, correlation_id: int = 1, client_id: str = "raw", /, **request: Any) -> bytes:
    """Returns a request with its header, without its length."""
    api = APIS[name]
    header = request_header(api.key, version, correlation_id, client_id)
    return header + b"\0" * is_flexible(api.request, version) + Codec(api.request, version).encode(request)


def response_to(sent: bytes, api: Api, version: int, received: bytes) -> Fields:
    if received[:4] != sent[4:8]:
        raise AssertionError(f"{api.name} v{version} got the response to another request: {shortened(received)}")
    body = received[5 if is_flexible(api.response, version) and api.name != "ApiVersions" else 4:]
    is_unsupported = api.name == "ApiVersions" and body.startswith(b"\x00\x23")  # That response has version 0.
    return Codec(api.response, 0 if is_unsupported else version).decode(body)


def try_call(connection: RawConnection, name: str, version: int, /, **request: Any) -> Fields | None:
    """Sends a request once, on a connection that the test controls.  Returns None if the server closes it."""
    api = APIS[name]
    sent = request_frame(name, version, api.key, **request)  # With this correlation id, a response of another API is noticed.
    received = connection.call(sent)
    return None if received is None else response_to(sent, api, version, received)


def call_once(connection: RawConnection, name: str, version: int, /, **request: Any) -> Fields:
    """Like try_call(), but raises ConnectionError if the server closes the connection."""
    response = try_call(connection, name, version, **request)
    if response is None:
        raise ConnectionError(f"the server closed the connection on {name} v{version}")
    return response


class Client:
    """One connection, which is opened again after the server has closed it."""

    def __init__(self, address: str, client_id: str = "client", observer: Callable[[Exchange], None] | None = None,
                 tls: ssl.SSLContext | None = None, server_name: str | None = None) -> None:
        self.address, self.client_id, self.observer = address, client_id, observer
        self.tls, self.server_name = tls, server_name
        self._connection: RawConnection | None = None
        self._correlation_id = 0

    @property
    def connection(self) -> RawConnection:
        if self._connection is None:
            self._connection = RawConnection(self.address, WAIT_SECONDS_MAX)
            if self.tls:
                self._connection.socket = self.tls.wrap_socket(self._connection.socket,
                                                               server_hostname=self.server_name)
        return self._connection

    def close(self) -> None:
        if self._connection is not None:
            self._connection.socket.close()
        self._connection = None

    @functools.cached_property
    def advertised(self) -> dict[str, range]:
        """Leaves out the versions that Kafka 4 has removed, which the schemas lack."""
        names = {api.key: name for name, api in APIS.items()}
        rows = self._exchange(APIS["ApiVersions"], 0, {}).response.api_keys
        named = {names[row.api_key]: row for row in rows}
        return {name: range(max(row.min_version, APIS[name].versions.start), row.max_version + 1) for name, row in named.items()}

    def frame(self, name: str, version: int, /, **request: Any) -> bytes:
        """Returns a request with its header and a new correlation id."""
        self._correlation_id += 1
        return request_frame(name, version, self._correlation_id, self.client_id, **request)

    def call(self, name: str, version: int | None = None, /, **request: Any) -> Fields | None:
        """Returns the response, or None if the server closes the connection.  The default version is the highest."""
        return self._repeat(name, version, request, lambda response: not errors_in(response) & TRANSIENT_ERRORS,
                            RETRY_SECONDS_MAX)

    def must(self, name: str, version: int | None = None, /, **request: Any) -> Fields:
        """Like call(), but fails unless there is a response without errors."""
        response = self.call(name, version, **request)
        if response is None or errors_in(response):
            raise AssertionError(f"{name} failed: {shortened(request)} -> {shortened(response)}")
        return response

    def until(self, is_done: Callable[[Fields], Any], name: str, version: int | None = None, /,
              **request: Any) -> Fields:
        """Repeats a request until `is_done` accepts its response."""
        response = self._repeat(name, version, request, lambda one: one is not None and is_done(one), WAIT_SECONDS_MAX)
        if response is None or not is_done(response):
            raise AssertionError(f"timed out waiting for {name}: {shortened(request)} -> {shortened(response)}")
        return response

    def _repeat(self, name: str, version: int | None, request: dict[str, Any], is_done: Callable[[Any], Any],
                seconds: float) -> Fields | None:
        if version is None:
            version = self.advertised.get(name, APIS[name].versions)[-1]
        deadline, pause = time.monotonic() + seconds, POLL_SECONDS
        while True:
            exchange = self._exchange(APIS[name], version, request)
            exchange.is_repeated = not is_done(exchange.response) and time.monotonic() < deadline
            if self.observer:
                self.observer(exchange)
            if not exchange.is_repeated:
                return exchange.response
            time.sleep(pause)
            pause = min(pause * 1.5, 0.2)

    def _exchange(self, api: Api, version: int, request: dict[str, Any]) -> Exchange:
        sent = self.frame(api.name, version, **request)
        try:
            received = self.connection.call(sent)
        except (ConnectionResetError, BrokenPipeError, ssl.SSLError):
            received = None
        except TimeoutError:
            self.close()
            raise AssertionError(f"no response to {api.name} v{version} {shortened(request)}") from None
        if received is None:
            self.close()
            return Exchange(api, version, request, sent, None, b"")
        return Exchange(api, version, request, sent, response_to(sent, api, version, received), received)
