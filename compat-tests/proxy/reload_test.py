#!/usr/bin/env python3
# test compat/proxy/reload tier=deep seconds=300
"""Reloads of a proxy that remove access or change its own credentials, and its readiness."""

import pathlib
import tempfile
import unittest

from harness.broker_process import Broker
from harness.commands import must_muir
from harness.exposition import get, scrape
from harness.free_ports import free_ports
from harness.kafka_messages import create_topic
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import RELOADED, Proxy, ProxyRefusal, Settings
from harness.raw_connection import RawConnection
from harness.schema_client import call_once, errors_in
from harness.security.certificates import Authority
from harness.security.raw_login import log_in, metadata_request
from proxy.proxy_requests import is_closed

SCRAM = "SCRAM-SHA-256"
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
PLAIN_USERS = "listener.name.login.plain.sasl.jaas.config"
OPEN_BY_DEFAULT = "allow.everyone.if.no.acl.found"
FILE_PROVIDER = "org.apache.kafka.common.config.provider.FileConfigProvider"
BROKEN: Settings = {"muir.proxy.routing": "dns"}
ONE_TENANT: Settings = {"muir.tenants.listeners": "A", "muir.tenant.a.secret": "a" * 16, "muir.tenant.a.listeners": "A"}
Changes = dict[str, str | int | None]


def user(name: str, beginning: str = "muir.proxy.", password: str = "secret") -> Settings:
    return {f"{beginning}scram.{name}": f"{SCRAM}=[name={name},password={password}]"}


def tenant(name: str) -> Settings:
    beginning = f"muir.tenant.{name}."
    return {f"{beginning}secret": name * 16, f"{beginning}listeners": name.upper(), **user("eve", beginning), **user("tom", beginning)}


def own_login(name: str, password: str) -> Settings:
    return {"muir.proxy.upstream.security.protocol": "SASL_PLAINTEXT", "muir.proxy.upstream.sasl.mechanism": SCRAM,
            "muir.proxy.upstream.sasl.jaas.config":
            f'org.apache.kafka.common.security.scram.ScramLoginModule required username="{name}" password="{password}";'}


class ReloadCase(unittest.TestCase):
    folder: pathlib.Path
    broker: Broker

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="proxy-")))
        cls.broker = cls.enterClassContext(Broker(cls.folder / "broker", "muir", {"sasl.enabled.mechanisms": SCRAM},
                                                  listeners={"LOGIN": "SASL_PLAINTEXT"}))

    def start(self, upstream: str, settings: Settings, listeners: dict[str, str] | None = None) -> None:
        (self.admin,) = free_ports(1)
        settings = {"muir.admin.listener": self.admin, "muir.shards": 2, "connection.failed.authentication.delay.ms": 0, **settings}
        self.proxy = self.enterContext(Proxy(tempfile.mkdtemp(dir=self.folder), upstream, settings, listeners))

    def connect(self, listener: str = "PLAINTEXT") -> RawConnection:
        return self.enterContext(RawConnection(self.proxy.address_of(listener), SECONDS_MAX))

    def reload(self, changes: Changes | Settings) -> None:
        self.proxy.reload({key: value for key, value in {**self.proxy.settings, **changes}.items() if value is not None})

    def reject(self, changes: Changes | Settings, reason: str = "") -> None:
        self.assertRaisesRegex(ProxyRefusal, reason, self.reload, changes)
        self.assertEqual(scrape(self.admin).value("muir_troubles", kind="unapplied-file"), 1)

    def check(self, path: str) -> tuple[int, str]:
        result: tuple[int, str] = get(f"http://127.0.0.1:{self.admin}/{path}")
        return result


class Removals(ReloadCase):
    def setUp(self) -> None:
        self.key_store = Authority(pathlib.Path(tempfile.mkdtemp(dir=self.folder)) / "ca").server("proxy").key_settings("PKCS12")
        self.start(self.broker.address, {
            "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ada;User:bob",
            "sasl.enabled.mechanisms": f"PLAIN,{SCRAM}", "muir.tenants.listeners": "A,B", "muir.proxy.tenants.topic": "",
            "listener.name.a.sasl.enabled.mechanisms": SCRAM, "listener.name.b.sasl.enabled.mechanisms": SCRAM,
            PLAIN_USERS: f'{PLAIN} user_pia="secret" user_pat="secret";', **self.key_store,
            **user("ada"), **user("bob"), **user("cat"), **user("dan"), **tenant("a"), **tenant("b"),
            "muir.proxy.acl.team": "allow User:cat User:dan to describe on topic:orders topic:logs",
            "muir.proxy.acl.guard": "deny User:dan to describe on topic:logs"},
            {**dict.fromkeys(("LOGIN", "A", "B"), "SASL_PLAINTEXT"), "TLS": "SSL"})

    def logs_in(self, name: str, listener: str = "LOGIN", password: str = "secret", mechanism: str = SCRAM) -> bool:
        try:
            return bool(log_in(self.connect(listener), mechanism, name, password)[0] == 0)
        except (AssertionError, TypeError, ConnectionError):  # A listener without a tenant closes the connection.
            return False

    def client(self, name: str) -> RawConnection:
        connection = self.connect("LOGIN")
        self.assertEqual(log_in(connection, SCRAM, name, "secret")[0], 0)
        return connection

    @staticmethod
    def sees(client: RawConnection, topic: str = "orders") -> bool:
        response = call_once(client, "Metadata", 4, topics=[{"name": topic}], allow_auto_topic_creation=False)
        return "TOPIC_AUTHORIZATION_FAILED" not in errors_in(response)

    def test_super_users_and_the_default_change_for_open_connections(self) -> None:
        ada, cat = self.client("ada"), self.client("cat")
        self.assertEqual((self.sees(ada, "other"), self.sees(cat, "other")), (True, False))
        self.reload({"super.users": "User:cat"})
        self.assertEqual((self.sees(ada, "other"), self.sees(cat, "other")), (False, True))
        self.reload({OPEN_BY_DEFAULT: "true"})
        self.assertTrue(self.sees(ada, "other"))
        self.reject({OPEN_BY_DEFAULT: None, **BROKEN})
        self.assertFalse(self.sees(ada, "other"))

    def test_users_leave_whatever_else_is_wrong(self) -> None:
        faults: list[Settings] = [BROKEN, {"muir.shards": 3}, {"muir.proxy.acl.x": "allow nobody"}, {"muir.tenant.b.max.topics": "many"},
                                  {"ssl.keystore.password": "wrong"}]
        for fault in faults:
            with self.subTest(fault):
                bob = self.client("bob")
                self.assertTrue(self.sees(bob))
                self.reject({**fault, "muir.proxy.scram.ada": None, "super.users": "User:ada;User:dan", "muir.tenant.a.scram.eve": None,
                             PLAIN_USERS: f'{PLAIN} user_pat="secret";', **user("cat", password="next"), **user("new")})
                self.assertEqual([self.logs_in("ada"), self.logs_in("eve", "A"), self.logs_in("pia", mechanism="PLAIN"),
                                  self.logs_in("cat"), self.logs_in("new"), self.sees(bob),
                                  self.sees(self.client("dan"), "logs")], [False] * 7)
                self.assertEqual([self.logs_in("tom", "A"), self.logs_in("eve", "B"), self.logs_in("pat", mechanism="PLAIN"),
                                  self.logs_in("cat", password="next")], [True] * 4)
                self.assertIn("trouble unapplied-file", self.check("healthz")[1])
                self.proxy.reload()

    def test_a_user_leaves_while_the_key_store_is_missing(self) -> None:
        pathlib.Path(self.key_store["ssl.keystore.location"]).unlink()
        self.reject({"muir.proxy.scram.ada": None}, "TLS")
        self.assertFalse(self.logs_in("ada"))

    def test_rules_only_become_stricter(self) -> None:
        cat, dan = self.client("cat"), self.client("dan")

        def seen() -> list[bool]:
            return [self.sees(client, topic) for client in (cat, dan) for topic in ("orders", "logs", "other")]

        self.reject({"muir.proxy.acl.team": "allow User:cat User:dan to describe on topic:*", "muir.proxy.acl.guard": None,
                     "muir.proxy.acl.new": "allow User:cat to describe on topic:other", **BROKEN})
        self.assertEqual(seen(), [True, True, False, True, False, False])
        self.reject({"muir.proxy.acl.team": "allow User:cat to describe on topic:orders topic:logs",
                     "muir.proxy.acl.new": "deny User:cat to describe on topic:logs", **BROKEN})
        self.assertEqual(seen(), [True, False, False, False, False, False])
        self.reject({"muir.proxy.acl.team": None, **BROKEN})
        self.assertEqual(seen(), [False] * 6)

    def test_a_removed_rule_opens_no_resource(self) -> None:
        self.reload({OPEN_BY_DEFAULT: "true", "super.users": None})
        self.reject({"muir.proxy.acl.team": None, "muir.proxy.acl.crew": "allow User:cat to describe on topic:orders", **BROKEN})
        self.assertFalse(self.sees(self.client("ada")))

    def test_tenants_leave_beside_an_invalid_removal(self) -> None:
        self.reject({**dict.fromkeys(tenant("a")), "muir.tenant.b.state": "deleted", "muir.proxy.scram.bob": "nonsense"})
        self.assertEqual([self.logs_in("eve", "A"), self.logs_in("eve", "B"), self.logs_in("bob")], [False, False, True])
        self.assertNotIn("Cannot delete the data", self.proxy.log.read_text())

    def test_the_same_value_elsewhere_does_not_keep_access(self) -> None:
        self.reload({OPEN_BY_DEFAULT: "true", "super.users": "User:ada", "muir.tenant.b.scram.tom": None})
        self.reject({OPEN_BY_DEFAULT: None, "muir.connections.close.on.removal": "true",
                     "super.users": None, "muir.tenant.b.super.users": "User:ada",
                     "muir.tenant.a.scram.tom": None, **user("tom", "muir.tenant.b.")})
        self.assertEqual([self.sees(self.client("cat"), "other"), self.sees(self.client("ada")), self.logs_in("tom", "A")],
                         [False] * 3)

    def test_users_leave_beside_and_by_variables(self) -> None:
        secrets = pathlib.Path(tempfile.mkdtemp(dir=self.folder)) / "secrets"
        secrets.write_text("".join(f"{name}={user(name)[f'muir.proxy.scram.{name}']}\n" for name in ("cat", "dan")))
        self.reload({"config.providers": "file", "config.providers.file.class": FILE_PROVIDER,
                     **{f"muir.proxy.scram.{name}": f"${{file:{secrets}:{name}}}" for name in ("cat", "dan")}})
        self.reject({"config.providers": "fil"})
        text = secrets.read_text()
        secrets.unlink()
        self.reject({"config.providers": "file", "muir.proxy.scram.ada": None}, "Could not read")
        self.assertEqual([self.logs_in(name) for name in ("ada", "cat", "dan")], [False, True, True])
        secrets.write_text(text.splitlines()[0])
        self.reject({"muir.proxy.scram.ada": None})
        self.assertEqual([self.logs_in(name) for name in ("cat", "dan")], [True, False])

    def test_the_last_super_user_of_a_tenant_leaves(self) -> None:
        self.reload({"muir.tenant.a.super.users": "User:eve"})
        eve = self.connect("A")
        self.assertEqual(log_in(eve, SCRAM, "eve", "secret")[0], 0)
        self.assertTrue(self.sees(eve))
        self.reject({"muir.tenant.a.super.users": None}, "no longer be enforced")
        self.assertFalse(self.sees(eve))

    def test_a_misspelled_key_and_an_empty_file_remove_nobody(self) -> None:
        self.reject({"muir.proxy.scram.ada": None, **user("ada", "muir.proxy.x")})
        self.reject(dict.fromkeys(self.proxy.settings) | {"listeners": ""})
        self.assertTrue(self.logs_in("ada") and self.logs_in("eve", "A"))


class TenantDeletion(ReloadCase):
    def test_nothing_stays_for_an_undelete_unless_a_topic_is_protected(self) -> None:
        upstream = self.enterContext(Broker(self.folder / "keeping", "muir", {"muir.undelete.retention.ms": 3_600_000}))

        def topic(*words: str) -> str:
            return str(must_muir("topic", *words, "-b", upstream.address))

        self.start(upstream.address, ONE_TENANT, {"A": "PLAINTEXT"})
        for name in "orders", "guarded":
            self.assertEqual(create_topic(self.connect("A"), name), 0)
        topic("create", "other")
        topic("delete", "other", "--yes")
        topic("protect", "a__guarded")
        self.reload({"muir.tenant.a.state": "deleted"})
        self.proxy.wait_for_line(0, "its topic a__guarded")
        eventually("the other topic is kept", lambda: "a__orders" in topic("deleted"))
        topic("unprotect", "a__guarded")
        self.proxy.wait_for_line(0, "Deleted tenant")
        self.assertNotIn("a__", topic("deleted"))
        self.assertIn("other", topic("deleted"))

    def test_it_is_not_complete_while_the_kept_deletions_cannot_be_listed(self) -> None:
        keeping = self.enterContext(Broker(self.folder / "hidden", "muir", {"muir.undelete.retention.ms": 3_600_000}))
        # A proxy with an authorizer lists them only for its super users.
        rules: Settings = {"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", OPEN_BY_DEFAULT: "true"}
        upstream = self.enterContext(Proxy(self.folder / "between", keeping.address, rules))
        self.start(upstream.address, ONE_TENANT, {"A": "PLAINTEXT"})
        self.assertEqual(create_topic(self.connect("A"), "orders"), 0)
        self.reload({"muir.tenant.a.state": "deleted"})
        self.assertIn("only its super.users", self.proxy.wait_for_line(0, "It is not complete", "Deleted tenant"))
        upstream.reload(rules | {"super.users": "User:ANONYMOUS"})
        self.proxy.wait_for_line(0, "Deleted tenant")
        self.assertNotIn("a__", must_muir("topic", "deleted", "-b", keeping.address))


class OwnCredentials(ReloadCase):
    def set_password(self, name: str, password: str) -> None:
        (self.folder / "password").write_text(password)
        must_muir("user", "set", name, "--password-file", str(self.folder / "password"), "-b", self.broker.address)

    def serves(self, listener: str = "PLAINTEXT") -> bool:
        return not is_closed(self.connect(listener), metadata_request())

    def test_a_new_password_applies_when_the_cluster_has_it(self) -> None:
        self.set_password("rotating", "first-secret")
        self.start(self.broker.addresses["LOGIN"], own_login("rotating", "first-secret"))
        eventually("the proxy serves", self.serves)
        self.reject({"muir.proxy.upstream.security.protocol": "SASL_SSL"}, "when the cluster accepts its new credentials")
        position = self.proxy.log_size()
        self.reject(own_login("rotating", "second-secret"), "when the cluster accepts its new credentials")
        self.assertTrue(self.serves())
        self.assertEqual((self.check("readyz")[0], self.check("healthz")[0]), (200, 503))
        self.set_password("rotating", "second-secret")
        self.proxy.wait_for_line(position, RELOADED)
        self.assertTrue(self.serves())
        self.assertEqual(self.check("healthz")[0], 200)
        self.assertNotIn("-secret", self.proxy.log.read_text())

    def test_a_proxy_with_a_wrong_password_is_not_ready_and_takes_any_other(self) -> None:
        self.set_password("starting", "right-secret")
        self.start(self.broker.addresses["LOGIN"], {
            **{key.replace("proxy.", "proxy.listener.a.", 1): value for key, value in own_login("starting", "wrong-secret").items()},
            "muir.proxy.listener.b.upstream.bootstrap.servers": self.broker.address}, {"A": "PLAINTEXT", "B": "PLAINTEXT"})
        self.proxy.wait_for_line(0, "Clients cannot use the upstream cluster")
        self.assertTrue(self.serves("B"))
        self.assertEqual(self.check("readyz")[0], 503)
        for password in "also-wrong", "right-secret":
            self.reload({key.replace("proxy.", "proxy.listener.a.", 1): value for key, value in own_login("starting", password).items()})
        eventually("the proxy is ready", lambda: self.check("readyz")[0] == 200)

    def test_a_proxy_is_ready_from_when_one_cluster_runs(self) -> None:
        late = Broker(self.folder / "late", "muir")
        with late:
            address = late.address
        self.start(address, {"muir.proxy.listener.b.upstream.bootstrap.servers": f"127.0.0.1:{free_ports(1)[0]}"},
                   {"A": "PLAINTEXT", "B": "PLAINTEXT"})
        self.assertEqual(self.check("readyz")[0], 503)
        with late:
            eventually("the proxy is ready", lambda: self.check("readyz")[0] == 200)
        self.assertFalse(self.serves("A"))
        self.assertEqual(self.check("readyz")[0], 200)


if __name__ == "__main__":
    unittest.main()
