"""What the tests of single connections share: a broker whose file they change, and its clients."""

import pathlib
import struct
import tempfile
import unittest

from harness.broker_process import Broker
from harness.raw_connection import RawConnection
from harness.schema_client import request_frame
from harness.security.raw_login import metadata_request
from operations.upgrade.installation import SECONDS_MAX, Installation, Upgraded


def framed(*requests: bytes) -> bytes:
    return b"".join(struct.pack(">i", len(request)) + request for request in requests)


def is_served(connection: RawConnection) -> bool:
    """Sends a request that needs authentication."""
    try:
        return connection.call(metadata_request()) is not None
    except ConnectionError:
        return False


def fetch_request(topic: str, wait_ms: int, correlation_id: int) -> bytes:
    topics = [{"topic": topic, "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 50 << 20}]}]
    return request_frame("Fetch", 4, correlation_id, max_wait_ms=wait_ms, min_bytes=1, max_bytes=50 << 20, topics=topics)


class UpgradeCase(unittest.TestCase):
    folder: pathlib.Path
    installation: Installation
    broker: Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="upgrade-")))
        cls.installation = cls.enterClassContext(Installation(cls.folder / "bin"))

    def start(self, listeners: dict[str, str] | None = None, settings: dict[str, str] | None = None) -> None:
        self.installation.install(self.installation.copies[0])
        self.launch(listeners, settings)

    def launch(self, listeners: dict[str, str] | None = None, settings: dict[str, str] | None = None) -> None:
        """Starts a broker with the program that is installed."""
        self.broker = Broker(self.folder / self.id(), listeners=listeners or {}, kind="muir")
        self.broker.format()
        self.configure({"muir.shards": "2", "offsets.topic.num.partitions": "1", "muir.authentication.timeout.ms": "0",
                        "muir.shutdown.drain.timeout.ms": "60000", **(settings or {})})
        self.addCleanup(self.broker.kill)
        self.broker.start()

    def configure(self, settings: dict[str, str]) -> None:
        kept = [line for line in self.broker.file.read_text().splitlines() if line.split("=")[0] not in settings]
        self.broker.file.write_text("\n".join([*kept, *(f"{key}={value}" for key, value in settings.items()), ""]))

    def setting(self, key: str) -> str:
        return str(dict(line.split("=", 1) for line in self.broker.file.read_text().splitlines())[key])

    def connect(self, listener: str | None = None) -> RawConnection:
        address = self.broker.addresses[listener].replace("localhost", "127.0.0.1") if listener else self.broker.address
        return self.enterContext(RawConnection(address, SECONDS_MAX))

    def served(self, listener: str | None = None) -> RawConnection:
        connection = self.connect(listener)
        self.assertTrue(is_served(connection))
        return connection

    def upgrade(self) -> Upgraded:
        return self.installation.upgrade(self.broker)
