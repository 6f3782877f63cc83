#!/usr/bin/env python3
# test compat/proxy/forwarding tier=first seconds=300
"""The proxy in front of real brokers: addresses, credentials, tenants, quotas and reloading."""

import pathlib
import ssl
import struct
import tempfile
import time
import unittest

from harness.broker_process import Broker
from harness.commands import kcat
from harness.cursor import Cursor
from harness.kafka_messages import create_topic, produce_request
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import RELOADED, Proxy, ProxyRefusal, Settings
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once, request_frame
from harness.security.certificates import Authority
from harness.security.raw_login import SASL_AUTHENTICATION_FAILED, Scram, handshake, log_in, metadata_request
from proxy.proxy_requests import is_closed, metadata

NODE_ID = 2**30 + 7
SESSION_MS = 2000
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
PASSTHROUGH: Settings = {"muir.proxy.credentials": "passthrough", "muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT"}


def tenant(name: str, **keys: str) -> Settings:
    return {f"muir.tenant.{name}.{key.replace('_', '.')}": value for key, value in {"secret": name * 16, **keys}.items()}


class Forwarding(unittest.TestCase):
    folder: pathlib.Path
    authority: Authority
    broker: Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        cls.authority = Authority(cls.folder / "certificates")
        users = f'{PLAIN} user_proxy="proxy-secret" user_alice="alice-secret";'
        cls.broker = Broker(cls.folder / "broker", listeners={"SAFE": "SASL_SSL", "LOGIN": "SASL_PLAINTEXT"}, settings={
            **cls.authority.server("broker").key_settings("PEM"), "sasl.enabled.mechanisms": "PLAIN",
            "listener.name.safe.plain.sasl.jaas.config": users, "listener.name.login.plain.sasl.jaas.config": users,
            "listener.name.safe.plain.connections.max.reauth.ms": SESSION_MS, "group.initial.rebalance.delay.ms": 0,
            "offsets.topic.num.partitions": 1, "listener.name.login.sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256"})
        cls.broker.format_options = ["--add-scram", "SCRAM-SHA-256=[name=bob,password=bob-secret]"]
        cls.broker.node_id = NODE_ID
        cls.enterClassContext(cls.broker)

    def new_proxy(self, settings: Settings | None = None, listeners: dict[str, str] | None = None,
                  upstream: str | None = None) -> Proxy:
        return Proxy(tempfile.mkdtemp(dir=self.folder), upstream or self.broker.address,
                     {"muir.proxy.node.ids": f"1,{NODE_ID}", **(settings or {})}, listeners)

    def start(self, settings: Settings | None = None, listeners: dict[str, str] | None = None,
              upstream: str | None = None) -> Proxy:
        return self.enterContext(self.new_proxy(settings, listeners, upstream))

    def connect(self, address: str, server_name: str | None = None) -> RawConnection:
        connection = RawConnection(address, SECONDS_MAX)
        if server_name:
            context = ssl.create_default_context(cafile=self.authority.certificate)
            context.verify_flags &= ~ssl.VERIFY_X509_STRICT
            connection.socket = context.wrap_socket(connection.socket, server_hostname=server_name)
        return self.enterContext(connection)

    def test_kcat_produces_and_consumes_in_a_group(self) -> None:
        proxy = self.start()
        lines = "".join(f"{i} {'x' * 900}\n" for i in range(5000))
        kcat(proxy.address, "-P", "-t", "plain", text=lines)
        self.assertEqual(kcat(proxy.address, "-G", "readers", "-X", "auto.offset.reset=earliest", "-e", "plain"), lines)
        self.assertEqual(metadata(self.connect(proxy.address)).brokers, {NODE_ID: proxy.broker_address(NODE_ID)})

    def test_the_port_of_a_broker_works_right_after_a_start(self) -> None:
        proxy = self.start()
        self.assertIn(NODE_ID, metadata(self.connect(proxy.broker_address(NODE_ID))).brokers)
        self.assertTrue(is_closed(self.connect(proxy.broker_address(1)), metadata_request()))

    def test_each_listener_has_its_own_cluster_whose_restart_is_followed(self) -> None:
        other = self.enterContext(Broker(self.folder / "other"))
        proxy = self.start({"muir.proxy.listener.b.upstream.bootstrap.servers": other.address}, {"A": "PLAINTEXT", "B": "PLAINTEXT"})
        first, second = self.connect(proxy.address_of("A")), self.connect(proxy.broker_address(1, "B"))
        self.assertEqual(metadata(second).brokers, {1: proxy.broker_address(1, "B")})
        other.stop()
        self.assertIsNone(second.receive())
        self.assertEqual(metadata(first).brokers, {NODE_ID: proxy.broker_address(NODE_ID, "A")})
        other.start()
        self.assertEqual(list(metadata(self.connect(proxy.broker_address(1, "B"))).brokers), [1])

    def test_the_server_name_selects_the_broker(self) -> None:
        identity = self.authority.issue("wildcard", "/CN=proxy", extensions=["subjectAltName=DNS:*.kafka.test"])
        proxy = self.start({**identity.key_settings("PEM"), "muir.proxy.routing": "sni", "muir.proxy.node.ids": "1",
                            "muir.proxy.broker.host": "b{node}.kafka.test"}, {"TLS": "SSL"})
        expected = {NODE_ID: f"b{NODE_ID}.kafka.test:{proxy.ports['TLS']}"}
        for name in (f"b{NODE_ID}.kafka.test", "bootstrap.kafka.test"):
            self.assertEqual(metadata(self.connect(proxy.address, name)).brokers, expected)
        self.assertTrue(is_closed(self.connect(proxy.address, "b5.kafka.test"), metadata_request()))

    def own_login(self, password: str) -> Settings:
        keys = {**self.authority.trust_settings("PEM"), "security.protocol": "SASL_SSL", "sasl.mechanism": "PLAIN",
                "sasl.jaas.config": f'{PLAIN} username="proxy" password="{password}";'}
        return {f"muir.proxy.upstream.{key}": value for key, value in keys.items()}

    def test_the_proxy_logs_in_over_tls_and_renews_its_session(self) -> None:
        proxy = self.start(self.own_login("proxy-secret"), upstream=self.broker.addresses["SAFE"])
        kcat(proxy.address, "-P", "-t", "safe", text="hello\n")
        client = self.connect(proxy.address)
        end = time.monotonic() + 1.2 * SESSION_MS / 1000
        while time.monotonic() < end:
            self.assertIn("safe", metadata(client).topics)
            time.sleep(0.05)
        self.assertIn("safe", metadata(client).topics)

    def test_a_wrong_password_of_the_proxy_is_logged(self) -> None:
        proxy = self.start(self.own_login("wrong-secret"), upstream=self.broker.addresses["SAFE"])
        self.assertTrue(is_closed(self.connect(proxy.address), metadata_request()))
        eventually("the failure is logged", lambda: "Invalid username or password" in proxy.log.read_text())
        self.assertNotIn("wrong-secret", proxy.log.read_text())

    def test_credentials_are_passed_through(self) -> None:
        proxy = self.start(PASSTHROUGH, {"LOGIN": "SASL_PLAINTEXT"}, self.broker.addresses["LOGIN"])
        client = self.connect(proxy.broker_address(NODE_ID))
        self.assertEqual(log_in(client, "PLAIN", "alice", "alice-secret")[0], 0)
        self.assertEqual(metadata(client).brokers, {NODE_ID: proxy.broker_address(NODE_ID)})
        login = ["-X", "security.protocol=SASL_PLAINTEXT", "-X", "sasl.mechanism=PLAIN", "-X", "sasl.username=alice",
                 "-X", "sasl.password=alice-secret", "-t", "passed"]
        kcat(proxy.address, *login, "-P", text="hello\n")
        self.assertEqual(kcat(proxy.address, *login, "-C", "-e"), "hello\n")
        client = self.connect(proxy.address)
        self.assertEqual(log_in(client, "PLAIN", "alice", "wrong")[0], SASL_AUTHENTICATION_FAILED)
        self.assertIsNone(client.receive())
        self.assertTrue(is_closed(self.connect(proxy.address), metadata_request()))

    def test_tokens_without_a_header_are_passed_through(self) -> None:
        settings = PASSTHROUGH | {"muir.tenants.listeners": "LOGIN", **tenant("raw", listeners="LOGIN")}
        proxy = self.start(settings, {"LOGIN": "SASL_PLAINTEXT"}, self.broker.addresses["LOGIN"])
        right, wrong, early = (self.connect(proxy.address) for _ in range(3))
        finals = []
        for client, password in ((right, "bob-secret"), (wrong, "wrong"), (early, "bob-secret")):
            scram = Scram("SCRAM-SHA-256", "bob", password)
            self.assertEqual(handshake(client, "SCRAM-SHA-256", 0)[0], 0)
            finals.append(scram.final(client.call(scram.first())))
        self.assertTrue(right.call(finals[0]).startswith(b"v="))
        self.assertEqual(metadata(right).brokers, {2: proxy.broker_address(NODE_ID)})
        self.assertTrue(is_closed(wrong, finals[1]))
        self.assertTrue(is_closed(early, metadata_request()))
        with self.assertRaisesRegex(ProxyRefusal, "cannot enforce the max.logins.per.second"):
            proxy.reload(proxy.settings | {"muir.tenant.raw.max.logins.per.second": 5})

    def test_the_changes_of_a_tenant_are_throttled(self) -> None:
        limited = tenant("slow", listeners="PLAINTEXT", max_topic_mutations_per_second="1", max_changes_per_second="1")
        proxy = self.start({"muir.tenants.listeners": "PLAINTEXT", **limited})
        names = [f"missing{number}" for number in range(100)]
        deleted = call_once(self.connect(proxy.address), "DeleteTopics", 1, topic_names=names, timeout_ms=30_000)
        self.assertGreater(deleted.throttle_time_ms, 0)
        resources = [{"resource_type": 2, "resource_name": name} for name in names]
        self.assertGreater(call_once(self.connect(proxy.address), "AlterConfigs", 1, resources=resources).throttle_time_ms, 0)

    def test_a_tenant_cannot_set_a_dead_letter_topic_but_can_remove_one(self) -> None:
        proxy = self.start({"muir.tenants.listeners": "A", **tenant("a", listeners="A")}, {"A": "PLAINTEXT", "OPERATOR": "PLAINTEXT"})

        def alter(listener: str, api: str, **config: object) -> str:
            group = {"resource_type": 32, "resource_name": "workers", "configs": [{"name": "errors.deadletterqueue.topic.name", **config}]}
            result = call_once(self.connect(proxy.address_of(listener)), api, 1, resources=[group]).responses[0]
            return f"{result.error_code} {result.error_message}"

        for api in ("AlterConfigs", "IncrementalAlterConfigs"):
            self.assertRegex(alter("A", api, value="dlq.jobs"), "^POLICY_VIOLATION .*cannot deliver dead letters")
            self.assertRegex(alter("A", api, value=""), "^NONE")
            self.assertRegex(alter("OPERATOR", api, value="dlq.jobs"), "^NONE")
        self.assertRegex(alter("A", "IncrementalAlterConfigs", value="dlq.jobs", config_operation=1), "^NONE")

    def test_tenants_have_their_own_topics_and_node_ids(self) -> None:
        proxy = self.start({"muir.tenants.listeners": "A,B", **tenant("a", listeners="A"), **tenant("b", listeners="B")},
                           {"A": "PLAINTEXT", "B": "PLAINTEXT"})
        for name in "AB":
            kcat(proxy.address_of(name), "-P", "-t", "orders", text=f"of {name}\n")
        for name in "AB":
            self.assertEqual(kcat(proxy.address_of(name), "-G", "g", "-X", "auto.offset.reset=earliest", "-e", "orders"), f"of {name}\n")
        seen, stored = metadata(self.connect(proxy.address)), metadata(self.connect(self.broker.address))
        self.assertEqual((seen.brokers, seen.topics), ({2: proxy.broker_address(NODE_ID)}, ["orders"]))
        self.assertNotEqual(seen.cluster_id, stored.cluster_id)
        self.assertLessEqual({"a__orders", "b__orders"}, set(stored.topics))

    def test_quotas_set_the_throttle_time_of_produce_and_fetch(self) -> None:
        proxy = self.start({"muir.proxy.quota.all": "user=ANONYMOUS producer_byte_rate=1000 consumer_byte_rate=1000"})
        self.assertEqual(create_topic(self.connect(proxy.address), "limited"), 0)
        batch = record_batch([bytes(50_000)], int(time.time() * 1000))
        eventually("the broker knows the topic", lambda: "limited" in metadata(self.connect(self.broker.address)).topics)
        response = self.connect(proxy.address).call(produce_request("limited", 0, batch))
        self.assertGreater(struct.unpack(">i", response[-4:])[0], 0)
        response = self.fetch(proxy.address)
        self.assertGreater(Cursor(response).take("ii")[1], 0)
        self.assertGreater(len(response), len(batch))

    def fetch(self, address: str) -> bytes:
        topics = [{"topic": "limited", "partitions": [{"partition": 0, "fetch_offset": 0, "partition_max_bytes": 1 << 20}]}]
        response: bytes = self.connect(address).call(request_frame("Fetch", 4, max_bytes=1 << 20, topics=topics))
        return response

    def test_a_reload_adds_ports_and_keeps_connections(self) -> None:
        proxy = self.start({"muir.proxy.node.ids": "1"})
        client = self.connect(proxy.address)
        self.assertEqual(metadata(client).brokers, {})
        proxy.reload({"muir.proxy.node.ids": f"1,{NODE_ID}"})
        self.assertEqual(metadata(client).brokers, {NODE_ID: proxy.broker_address(NODE_ID)})
        of_broker = self.connect(proxy.broker_address(NODE_ID))
        self.assertIn(NODE_ID, metadata(of_broker).brokers)
        proxy.reload({"muir.proxy.node.ids": f"{NODE_ID},1"})
        self.assertTrue(is_closed(of_broker, metadata_request()))

    def test_an_invalid_file_keeps_the_old_configuration(self) -> None:
        proxy = self.start()
        invalid: list[tuple[Settings, str]] = [
            ({"muir.proxy.node.ids": "1", "muir.proxy.routing": "dns"}, "muir.proxy.routing"),
            ({"muir.proxy.node.ids": "1", "muir.shards": 3}, "muir.shards needs a restart"),
            ({"muir.proxy.node.ids": "1", "muir.proxy.broker.first.port": self.broker.address.split(":")[1]}, "Cannot listen")]
        for settings, reason in invalid:
            with self.assertRaisesRegex(ProxyRefusal, reason):
                proxy.reload(settings)
            self.assertEqual(metadata(self.connect(proxy.address)).brokers, {NODE_ID: proxy.broker_address(NODE_ID)})

    def test_a_changed_file_is_noticed_and_users_change(self) -> None:
        key = "listener.name.login.plain.sasl.jaas.config"
        proxy = self.start({"muir.proxy.reload.interval.ms": 20, "sasl.enabled.mechanisms": "PLAIN", key: f'{PLAIN} user_a="1";'},
                           {"LOGIN": "SASL_PLAINTEXT"})
        proxy.settings[key] = f'{PLAIN} user_b="2";'
        proxy.write()
        proxy.wait_for_line(0, RELOADED)
        address = proxy.broker_address(NODE_ID)
        self.assertEqual(log_in(self.connect(address), "PLAIN", "a", "1")[0], SASL_AUTHENTICATION_FAILED)
        self.assertEqual(log_in(self.connect(address), "PLAIN", "b", "2")[0], 0)

    def test_an_override_replaces_a_key_and_a_bad_one_prevents_the_start(self) -> None:
        proxy = self.new_proxy()
        proxy.arguments = ["--override", "muir.proxy.upstream.bootstrap.server=x:1"]
        with self.assertRaisesRegex(ProxyRefusal, r"status 1\n.*did you mean muir.proxy.upstream.bootstrap.servers\?"):
            proxy.start()
        proxy.arguments = ["--override", "muir.proxy.broker.host=outside.test"]
        self.assertRegex(metadata(self.connect(self.enterContext(proxy).address)).brokers[NODE_ID], "^outside.test:")


if __name__ == "__main__":
    unittest.main()
