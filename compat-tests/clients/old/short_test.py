#!/usr/bin/env python3
# test compat/old-client-releases tier=first seconds=600 cpus=1
"""Two clients that Apache Kafka 4 rejects.  BROKER_KIND=kafka-3.9 runs them against a release that accepts them."""

import pathlib
import tempfile
import unittest

from clients.old.drivers import DRIVERS
from clients.old.endpoint import Endpoint, endpoints
from clients.old.scenarios import Application, produce_consume


class OldClients(unittest.TestCase):
    folder: pathlib.Path
    endpoint: Endpoint

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="old-clients-")))
        cls.endpoint = cls.enterClassContext(endpoints(cls.folder / "broker"))[0]

    def test_kcat_authenticates_with_scram(self) -> None:
        """librdkafka before 2.6.1, which Debian 12 has, repeats its nonce."""
        Application(DRIVERS["kcat"], self.endpoint, self.folder, "SCRAM-SHA-256").produce(("none",))

    def test_java_0_10_2_produces_consumes_and_commits(self) -> None:
        produce_consume(Application(DRIVERS["java-0.10.2"], self.endpoint, self.folder))


if __name__ == "__main__":
    unittest.main()
