#!/usr/bin/env python3
# test compat/monitoring/connections tier=deep seconds=600
"""The metrics of a proxy's upstream connections, and the expiry of the certificates of brokers and proxies."""

import contextlib
import pathlib
import ssl
import subprocess
import tempfile
import unittest
import urllib.request

from harness.broker_process import Broker
from harness.exposition import Metrics, scrape
from harness.fake_broker import FakeBroker
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.proxy_process import Proxy, Settings
from harness.schema_client import Client
from harness.security.certificate_maker import AUTHORITY, CertificateMaker
from harness.tenants.belongings import fetch, produce, topic

UPSTREAM, EXPIRY = "muir_proxy_upstream_", "muir_certificate_expiry_timestamp_seconds"


class ConnectionMetrics(unittest.TestCase):
    def setUp(self) -> None:
        (self.port,) = free_ports(1)
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.maker = CertificateMaker(self.folder)

    def client_of_proxy(self, upstream: str, settings: Settings | None = None) -> Client:
        proxy = self.enterContext(Proxy(self.folder / "proxy", upstream, {
            "muir.admin.listener": self.port, "muir.shards": 2, **(settings or {})}))
        return self.enterContext(contextlib.closing(Client(proxy.address)))

    def expect(self, name: str, value: float, **labels: str) -> None:
        eventually(f"{name} {labels} is {value}", lambda: scrape(self.port).total(name, **labels) == value)

    def expiry_of(self, name: str) -> int:
        line = subprocess.check_output(["openssl", "x509", "-noout", "-enddate", "-in", self.maker.path(name)], text=True)
        return ssl.cert_time_to_seconds(line.strip().removeprefix("notAfter="))

    def key_store(self, name: str, days: int, prefix: str) -> dict[str, str]:
        """Writes a new key with its chain, and returns the settings that name it."""
        if not self.maker.path("ca").exists():
            self.maker.make("ca", "/CN=ca", extensions=[AUTHORITY], days=20000)
        both = self.maker.with_key(self.maker.make(name, f"/CN={name}", "ca", ["subjectAltName=DNS:localhost"], days=days))
        both.write_text(both.read_text() + self.maker.path("ca").read_text())
        return {f"{prefix}ssl.keystore.type": "PEM", f"{prefix}ssl.keystore.location": str(both.replace(self.folder / f"{name}.store")),
                f"{prefix}ssl.truststore.type": "PEM", f"{prefix}ssl.truststore.location": str(self.maker.path("ca"))}

    def test_a_proxy_counts_its_traffic_with_a_broker(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir"))
        client, labels = self.client_of_proxy(broker.address), {"listener": "PLAINTEXT", "broker": broker.address}
        client.must("CreateTopics", topics=[topic("orders")])
        client.must("Produce", 9, **produce("orders"))
        before = scrape(self.port)
        frames = [client.frame("Produce", 9, **produce("orders")), client.frame("Fetch", 12, **fetch("orders"))]
        responses = [client.connection.call(frame) for frame in frames]
        for name, gain in {"requests_total": 2, "response_time_ms_count_total": 1, "sent_bytes_total": 8 + sum(map(len, frames)),
                           "received_bytes_total": 8 + sum(map(len, responses))}.items():
            self.expect(UPSTREAM + name, before.total(UPSTREAM + name) + gain, **labels)
        self.assertGreater(before.total(UPSTREAM + "response_time_ms", quantile="0.50"), 0)
        self.expect(UPSTREAM + "connections", 1, **labels)
        client.close()
        for name in ("connections", "requests_in_flight", "failures_total"):
            self.expect(UPSTREAM + name, 0)

    def test_a_proxy_tells_failures_apart(self) -> None:
        broker = FakeBroker(self)
        client = self.client_of_proxy(f"127.0.0.1:{broker.port}")
        for reason, response in {"disconnected": b"", "invalid_response": b"\xff" * 4}.items():
            client.connection.send(client.frame("ApiVersions", 0))
            with broker.accept() as accepted:
                accepted.receive()
                self.expect(UPSTREAM + "requests_in_flight", 1)
                accepted.send_raw(response)
            self.expect(UPSTREAM + "failures_total", 1, reason=reason)
            self.expect(UPSTREAM + "requests_in_flight", 0)
            client.close()
        broker.listener.close()
        client.call("ApiVersions", 0)
        self.expect(UPSTREAM + "failures_total", 1, reason="unreachable")

    def test_a_proxy_counts_a_response_that_takes_too_long(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir"))
        with contextlib.closing(Client(broker.address)) as direct:
            direct.must("CreateTopics", topics=[topic("orders")])
            direct.must("Produce", 9, **produce("orders"))
        client = self.client_of_proxy(broker.address, {"muir.proxy.upstream.response.timeout.ms": 50})
        client.call("Fetch", 12, max_wait_ms=60_000, min_bytes=100_000, **fetch("orders"))
        self.expect(UPSTREAM + "failures_total", 1, reason="timeout")

    def test_a_proxy_has_its_client_certificate_and_counts_a_failed_handshake(self) -> None:
        broker = self.enterContext(Broker(self.folder / "broker", "muir", self.key_store("broker", 30, ""), listeners={"TLS": "SSL"}))
        unnamed = broker.addresses["TLS"].replace("localhost", "127.0.0.1")  # The certificate has only the name.
        client = self.client_of_proxy(unnamed, {"muir.proxy.upstream.security.protocol": "SSL",
                                                **self.key_store("proxy", 9, "muir.proxy.upstream.")})
        self.expect(EXPIRY, self.expiry_of("proxy"), listener="PLAINTEXT", use="client", subject="CN=proxy")
        client.call("ApiVersions", 0)
        self.expect(UPSTREAM + "failures_total", 1, reason="authentication")

    def test_a_broker_has_the_certificates_in_use(self) -> None:
        self.enterContext(Broker(self.folder / "broker", "muir", {
            "muir.admin.listener": f"https://127.0.0.1:{self.port}", "muir.ssl.files.check.interval.ms": "50",
            "inter.broker.listener.name": "TLS",
            **self.key_store("broker", 3, ""), **self.key_store("admin", 5, "listener.name.muir_admin.")}, listeners={"TLS": "SSL"}))
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.load_verify_locations(self.maker.path("ca"))
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=tls))

        def is_current() -> bool:
            with opener.open(f"https://localhost:{self.port}/metrics?prefix={EXPIRY}", timeout=60) as response:
                found = {tuple(one.labels.values()): one.value for one in Metrics(response.read().decode()).samples}
            uses = [("TLS", "server", "broker"), ("TLS", "client", "broker"), ("MUIR_ADMIN", "server", "admin")]
            return found == {(listener, use, f"CN={name}"): self.expiry_of(name) for listener, use, own in uses for name in (own, "ca")}

        eventually("each chain is exported", is_current)
        self.key_store("broker", 90, "")
        eventually("the renewal shows", is_current)


if __name__ == "__main__":
    unittest.main()
