#!/usr/bin/env python3
# test compat/monitoring/listener tier=deep seconds=600
"""muir.admin.listener: health checks, who may use it, and what it does with bad requests."""

import base64
import contextlib
import gzip
import http.client
import pathlib
import socket
import ssl
import tempfile
import unittest

from harness.broker_process import Broker
from harness.cluster.cluster import Cluster
from harness.exposition import get, scrape
from harness.free_ports import free_ports
from harness.muir_version import muir_version
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.security.certificates import Authority, Identity
from harness.security.raw_login import log_in
from operations.monitoring import workload

CONNECTIONS_MAX = 64
LISTENERS = "kafka_server_socket_server_metrics_"


def basic(credentials: str) -> dict[str, str]:
    return {"Authorization": "Basic " + base64.b64encode(credentials.encode()).decode()}


class ListenerTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.port,) = free_ports(1)

    def start(self, settings: dict[str, str] | None = None) -> Broker:
        broker = self.enterContext(Broker(self.folder / "broker", "muir", {"muir.admin.listener": str(self.port), **(settings or {})}))
        eventually("the broker is running", lambda: "Kafka Server started" in broker.log_tail())
        return broker

    def get(self, path: str, headers: dict[str, str] | None = None) -> tuple[int, str]:
        try:
            return get(f"http://127.0.0.1:{self.port}{path}", headers)
        except OSError as failure:
            return 0, str(failure)

    def status_line(self, request: bytes) -> bytes:
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as connection:
            connection.sendall(request)
            with connection.makefile("rb") as response:
                return response.readline().strip()

    def test_reports_its_version_and_commit(self) -> None:
        self.start()
        self.assertEqual(scrape(self.port).total("muir_build_info", **muir_version()), 1)

    def test_is_alive_before_it_is_ready_and_unhealthy_without_a_controller(self) -> None:
        cluster = Cluster(self.folder)
        first = cluster.nodes[0]
        first.settings = {"muir.admin.listener": str(self.port), "broker.session.timeout.ms": "5000"}
        self.addCleanup(cluster.__exit__, None)
        first.launch()
        eventually("it is alive", lambda: self.get("/livez") == (200, "ok\n"))
        self.assertEqual(self.get("/readyz"), (503, "starting\n"))
        self.assertEqual(self.get("/v1/ready")[0], 503)
        self.assertEqual(self.get("/v1/broker-state"), (200, '{"brokerState":1}'))
        self.assertEqual(scrape(self.port).value("kafka_server_kafkaserver_brokerstate"), 1)
        cluster.nodes[1].start()
        eventually("it is healthy", lambda: self.get("/healthz") == (200, "ok\n"))
        self.assertEqual(self.get("/readyz"), (200, "ok\n"))
        self.assertEqual(self.get("/v1/ready"), (204, ""))
        self.assertEqual(self.get("/v1/broker-state"), (200, '{"brokerState":3}'))
        applied = "kafka_server_brokermetadatametrics_last_applied_record_offset"
        offset = scrape(self.port).total(applied)
        eventually("an idle controller writes records", lambda: scrape(self.port).total(applied) > offset + 3)
        cluster.nodes[1].kill()
        eventually("it misses the controller",
                   lambda: self.get("/healthz") == (503, "there is no contact with an active controller\n"))
        self.assertEqual(self.get("/readyz")[0], 200)

    def test_refuses_bad_requests_and_other_sites(self) -> None:
        self.start()
        for request, status in [
            (b"\x16\x03\x01 no HTTP\r\n\r\n", b"400"),
            (b"GET /%zz HTTP/1.1\r\n\r\n", b"400"),
            (b"GET / HTTP/1.1\r\nX: " + b"x" * 20000 + b"\r\n\r\n", b"413"),
            (b"POST /metrics HTTP/1.1\r\nContent-Length: 3000000\r\n\r\n", b"413"),
            (b"GET /metrics HTTP/1.1\r\nHost: other.example\r\n\r\n", b"403"),
            (b"POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/plain\r\n\r\n", b"415"),
            (b"POST /metrics HTTP/1.1\r\nHost: localhost\r\nOrigin: http://other.example\r\n"
             b"Content-Type: application/json\r\n\r\n", b"403"),
            (b"POST /metrics HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n\r\n", b"405"),
            (b"POST /metrics HTTP/1.1\r\nHost: LocalHost\r\nOrigin: http://localhost\r\nContent-Type: application/json\r\n\r\n", b"405"),
            (b"GET HTTP://LOCALHOST:1/metrics?prefix=muir HTTP/1.1\r\nHost: other.example\r\n\r\n", b"200"),
            (b"GET http://localhost HTTP/1.1\r\n\r\n", b"200"),
            (b"GET http://other.example/metrics HTTP/1.1\r\nHost: localhost\r\n\r\n", b"403"),
            (b"GET http://localhost:1@other.example/metrics HTTP/1.1\r\n\r\n", b"400"),
            (b"GET ftp://localhost/metrics HTTP/1.1\r\n\r\n", b"400"),
            (b"POST /metrics HTTP/1.1\r\nExpect: 100-continue\r\nContent-Length: 3000000\r\n\r\n", b"413"),
            (b"HEAD /metrics HTTP/1.0\r\n\r\n", b"200"),
        ]:
            self.assertEqual(self.status_line(request).split()[1], status, request[:60])

    def test_requests_a_body_and_compresses_scrapes(self) -> None:
        self.start()
        with socket.create_connection(("127.0.0.1", self.port), timeout=60) as raw, raw.makefile("rb") as lines:
            raw.sendall(b"POST /metrics HTTP/1.1\r\nExpect: 100-Continue\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n")
            self.assertEqual(lines.readline() + lines.readline(), b"HTTP/1.1 100 Continue\r\n\r\n")
            raw.sendall(b"{}")
            self.assertIn(b" 405 ", lines.readline())
        connection = self.enterContext(contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)))
        for accepted, coding in (("gzip", "gzip"), ("br;q=1.0, GZIP; q=0.5", "gzip"), ("gzip;q=0.0", None), ("identity", None), ("", None)):
            connection.request("GET", "/metrics", headers={"Accept-Encoding": accepted})
            response = connection.getresponse()
            self.assertEqual(response.headers["Content-Encoding"], coding, accepted)
            self.assertIn(b"muir_build_info", gzip.decompress(response.read()) if coding else response.read())

    def test_answers_probes_while_all_connections_are_taken(self) -> None:
        self.start()
        for _ in range(2 * CONNECTIONS_MAX):
            self.enterContext(socket.create_connection(("127.0.0.1", self.port), timeout=60)).sendall(b"GET /metr")
        self.assertEqual(self.get("/livez"), (200, "ok\n"))

    def test_refuses_to_start_unprotected(self) -> None:
        (self.folder / "users").write_text("alice=secret\nhunter2\n")
        for number, (settings, reason) in enumerate([
            ({"muir.admin.listener": f"0.0.0.0:{self.port}"}, "needs https://"),
            ({"muir.admin.listener": f"https://0.0.0.0:{self.port}"}, "muir.admin.users.file or"),
            ({"muir.admin.listener": "localhost:web"}, "Expected [http://"),
            ({"muir.admin.listener": f"https://{self.port}"}, "Failed to set up TLS for muir.admin.listener"),
            ({"muir.admin.listener": str(self.port), "muir.admin.users.file": str(self.folder / "users")}, "line 2 is not"),
        ]):
            with self.assertRaises(RuntimeError) as refusal:
                Broker(self.folder / str(number), "muir", settings).start()
            self.assertIn(reason, str(refusal.exception))
            self.assertNotIn("hunter2", str(refusal.exception))

    def test_serves_only_metrics_and_health_when_insecure(self) -> None:
        self.start({"muir.admin.listener": f"0.0.0.0:{self.port}", "muir.admin.allow.insecure.metrics": "true"})
        self.assertEqual(self.get("/metrics", {"Host": "broker-1.example"})[0], 200)
        self.assertEqual(self.get("/livez")[0], 200)
        for path in ("/", "/api/v1/topics"):
            self.assertEqual(self.get(path)[0], 403)

    def test_authenticates_by_password_or_certificate(self) -> None:
        authority = Authority(self.folder / "certificates")
        (self.folder / "users").write_bytes("\ufeff# Operators\r\nalice = pa=ss:wörd\r\n".encode())
        stores = {**authority.server("admin").key_settings("PEM"), **authority.trust_settings("PEM")}
        self.start({"muir.admin.listener": f"https://0.0.0.0:{self.port}", "muir.admin.users.file": str(self.folder / "users"),
                    "muir.admin.principals": "User:CN=prometheus",
                    "muir.admin.metrics.principals": "User:CN=agent", "muir.admin.viewer.principals": "User:CN=support",
                    **{f"listener.name.muir_admin.{key}": value for key, value in stores.items()}})

        def status(path: str, headers: dict[str, str] | None = None, identity: Identity | None = None) -> int:
            context = ssl.create_default_context(cafile=authority.certificate)
            if identity:
                context.load_cert_chain(identity.certificate, identity.key)
            with contextlib.closing(http.client.HTTPSConnection("localhost", self.port, timeout=60, context=context)) as connection:
                connection.request("GET", path, headers=headers or {})
                return connection.getresponse().status

        self.assertEqual(status("/livez"), 200)
        self.assertEqual(status("/metrics"), 401)
        self.assertEqual(status("/metrics", basic("alice:wrong")), 401)
        self.assertEqual(status("/metrics", basic("alice:pa=ss:wörd")), 200)
        self.assertEqual(status("/metrics", identity=authority.issue("prometheus", "/CN=prometheus")), 200)
        self.assertEqual(status("/metrics", identity=authority.issue("customer", "/CN=customer")), 401)
        for name, expected in (("agent", [200, 403, 403]), ("support", [200, 200, 403])):
            identity = authority.issue(name, f"/CN={name}")
            paths = ("/metrics", "/", "/api/v1/topics/__muir_tenants/messages")
            self.assertEqual([status(path, identity=identity) for path in paths], expected, name)

    def test_a_proxy_has_metrics_of_its_requests_and_logins(self) -> None:
        upstream = self.enterContext(Broker(self.folder / "upstream", "muir"))
        jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="secret";'
        proxy = self.enterContext(Proxy(self.folder / "proxy", upstream.address, {
            "muir.admin.listener": self.port, "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.users.plain.sasl.jaas.config": jaas}, {"OPEN": "PLAINTEXT", "USERS": "SASL_PLAINTEXT"}))
        workload.kcat(proxy.address, "-P", "-t", "through", text="a\n")
        for password in ("secret", "wrong", "secret"):
            with RawConnection(proxy.address_of("USERS"), timeout=60) as connection:
                log_in(connection, "PLAIN", "alice", password)
        self.assertEqual(self.get("/healthz"), (200, "ok\n"))
        metrics = scrape(self.port)
        self.assertGreaterEqual(metrics.total("muir_request_duration_seconds_count", request="Produce"), 1)
        self.assertEqual(metrics.total(LISTENERS + "successful_authentication_total", listener="USERS"), 2)
        self.assertEqual(metrics.total(LISTENERS + "failed_authentication_total", listener="USERS"), 1)


if __name__ == "__main__":
    unittest.main()
