"""A broker with a console, for tests."""

import base64
import http.client
import json
import pathlib
import tempfile
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

from harness.broker_process import Broker
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in, one_batch
from harness.tenants.belongings import first_heartbeat, topic
from harness.tenants.hosting import Host

SECONDS_MAX = 120
MARKUP = "<script>window.injected=1</script><img/src=x>"
BEYOND_DOUBLE = 2**53 + 1
WRITABLE = {"muir.admin.console.writable": "true"}
AUTHORIZER = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS"}
GROUPS = {"offsets.topic.num.partitions": "3", "group.consumer.session.timeout.ms": "3600000",
          "group.consumer.max.session.timeout.ms": "3600000"}


class Console:
    """A free address for an admin listener, and requests to it."""

    def __init__(self) -> None:
        self.address = f"127.0.0.1:{free_ports(1)[0]}"
        self.headers = {"Content-Type": "application/json"}

    def is_ready(self) -> bool:
        try:
            return self.exchange("GET", "/readyz")[0].status == 200
        except OSError:
            return False

    def exchange(self, method: str, target: str, body: bytes | None = None) -> tuple[http.client.HTTPResponse, bytes]:
        connection = http.client.HTTPConnection(self.address, timeout=SECONDS_MAX)
        try:
            connection.request(method, target, body, self.headers)
            response = connection.getresponse()
            return response, response.read()
        finally:
            connection.close()

    def call(self, method: str, path: str, body: Any = None, **query: Any) -> tuple[int, Any]:
        """Returns the status and the JSON of a response of the API.  A body of bytes is sent as it is."""
        target = f"/api/v1/{path}" + (f"?{urllib.parse.urlencode(query, quote_via=urllib.parse.quote)}" if query else "")
        response, text = self.exchange(method, target, body if body is None or isinstance(body, bytes) else json.dumps(body).encode())
        return response.status, json.loads(text.decode())

    def must(self, method: str, path: str, body: Any = None, **query: Any) -> Any:
        status, result = self.call(method, path, body, **query)
        assert status == 200, f"{method} {path}: {status} {result}"
        return result

    def get(self, path: str, **query: Any) -> Any:
        return self.must("GET", path, **query)

    def pages(self, name: str, **query: Any) -> Iterator[Any]:
        """Yields the responses that read or search a range of a topic."""
        while True:
            page = self.must("POST", f"topics/{name}/search", query)
            yield page
            if not page["remaining"]:
                return
            query["end_cursor"] = page["end_cursor"]
            if query.get("offset") != "newest":
                query["cursor"] = page["cursor"]


class ConsoleNode(Console):
    """Formats a broker, which has the listeners of `Host` if `has_tenants`."""

    def __init__(self, settings: dict[str, str], has_tenants: bool = False) -> None:
        super().__init__()
        self.temporary = tempfile.TemporaryDirectory(prefix="console-")
        self.directory = pathlib.Path(self.temporary.name)
        self.broker = Broker(self.directory, "muir", {"muir.admin.listener": self.address, "muir.shards": "1", **GROUPS, **settings})
        self.broker.format()
        self.host = Host(self.broker, **settings) if has_tenants else None
        self.client = Client(self.broker.address)

    def start(self) -> None:
        self.broker.start()
        eventually("the node is ready", self.is_ready)

    def close(self) -> None:
        """Fails if the broker does not stop cleanly."""
        self.client.close()
        with self.temporary:
            if self.broker.process:
                self.broker.stop()

    def require_login(self) -> None:
        file = self.directory / "admin-users"
        file.write_text("ada=a-long-secret\n")
        file.chmod(0o600)
        self.broker.settings["muir.admin.users.file"] = str(file)
        self.headers["Authorization"] = "Basic " + base64.b64encode(b"ada:a-long-secret").decode()

    def connect_with(self, client_settings: str) -> None:
        file = self.directory / "console.properties"
        file.write_text(client_settings)
        self.broker.settings["muir.admin.console.client.config"] = str(file)

    def create_topic(self, name: str, partitions: int = 1) -> None:
        self.client.must("CreateTopics", topics=[topic(name, partitions)])
        ends = [{"partition_index": index, "timestamp": -1} for index in range(partitions)]
        self.client.until(lambda response: not errors_in(response), "ListOffsets", replica_id=-1,
                          topics=[{"name": name, "partitions": ends}])

    def produce(self, name: str, partition: int, values: list[bytes], timestamp: int | None = None) -> None:
        self.produce_batch(name, partition, record_batch(values, timestamp or int(time.time() * 1000)))

    def produce_batch(self, name: str, partition: int, records: bytes, transactional_id: str | None = None) -> None:
        self.client.must("Produce", 12, **one_batch(name, records, partition, transactional_id=transactional_id))

    def commit(self, group: str, name: str, offsets: list[int]) -> None:
        self.client.until(lambda response: not errors_in(response), "FindCoordinator", 3, key=group)
        partitions = [{"partition_index": index, "committed_offset": offset} for index, offset in enumerate(offsets)]
        self.client.must("OffsetCommit", 9, group_id=group, topics=[{"name": name, "partitions": partitions}])

    def join(self, group: str, name: str, client_id: str) -> None:
        """Adds a member that stays until the end of the test."""
        member = Client(self.broker.address, client_id)
        member.must("ConsumerGroupHeartbeat", **first_heartbeat("ConsumerGroup", group, name))
        member.close()
