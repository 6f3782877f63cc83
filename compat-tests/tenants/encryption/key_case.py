"""The base of the test cases that follow the key of one encrypted tenant."""

import pathlib
import tempfile
import unittest
import urllib.error
import urllib.request

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.disk.marked_records import TENANT, marked, read, write
from harness.polling import eventually
from harness.security.transit_server import TransitServer

SETTINGS = {"muir.shards": "2", "broker.heartbeat.interval.ms": "200", "muir.tenants.usage.interval.ms": "200",
            "replica.fetch.backoff.ms": "100", "log.cleaner.backoff.ms": "100"}


def admin_page(broker: Broker, path: str) -> str:
    """Fails unless the status is 200."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{broker.settings['muir.admin.listener']}{path}", timeout=60) as response:
            return str(response.read().decode())
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{path} has status {error.code}: {error.read().decode()}\n{broker.log_tail()}") from None


class KeyTest(unittest.TestCase):
    address: str
    tenant = TENANT

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="rotation-")))
        self.records: dict[str, list[str]] = {}

    def described(self) -> str:
        return try_muir("tenant", "describe", self.tenant, "-b", self.address).stdout

    def wait_for(self, text: str) -> None:
        eventually(lambda: f"{text} is in {self.described()}", lambda: text in self.described(), pause=0.2)

    def wait_for_metric(self, broker: Broker, name: str, is_set: bool = True) -> None:
        series = f'muir_encryption_key_{name}{{tenant="{self.tenant}"}} 1'
        eventually(f"{series} is {is_set}", lambda: (series in admin_page(broker, "/metrics")) == is_set, pause=0.2)

    def write_and_read(self, topic: str) -> None:
        records = self.records.setdefault(topic, [])
        more = marked(range(len(records), len(records) + 5))
        write(self.address, topic, more, "-X", "enable.idempotence=true")
        records += more
        self.assertEqual(read(self.address, topic), records)


class TransitTest(KeyTest):
    server: TransitServer

    @classmethod
    def setUpClass(cls) -> None:
        folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="transit-")))
        cls.server = cls.enterClassContext(TransitServer(folder))
        cls.server.start()
