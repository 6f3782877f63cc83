#!/usr/bin/env python3
# test compat/tenants/api-audit tier=deep seconds=400
"""The audit log of a broker and of a proxy says who has changed something, and which of the staff has read a tenant's records."""

import contextlib
import pathlib
import re
import tempfile
import unittest
from typing import Any

from harness.cluster.cluster import Cluster
from harness.commands import must_muir
from harness.console_node import WRITABLE, Console
from harness.polling import SECONDS_MAX, eventually
from harness.proxy_process import Proxy
from harness.raw_connection import RawConnection
from harness.schema_client import Client, request_frame
from harness.security.raw_login import log_in
from harness.share_member import Member, configure_group, join
from harness.tenants.belongings import ANY_ACL, BROKER, TOPIC, acl, fetch, produce, quota, scram_user, topic
from harness.tenants.described_client import OPERATOR, DescribedClient, rule
from harness.tenants.hosting import Host

SECRET, MECHANISM = "do-not-log-this", "SCRAM-SHA-256"
FORGED = 'x" outcome=SUCCESS\nINFO Change name=forged\u2028INFO Change name=forged'
Line = dict[str, str]


def lines_in(text: str, event: str, **wanted: str) -> list[Line]:
    """Returns the fields of each such line that has the wanted ones."""
    found = [{key: value.strip('"') for key, value in re.findall(r'(\w+)=("(?:\\.|[^"\\])*"|\S+)', line)}
             for line in text.splitlines() if re.match(rf"(\[[^]]*\] )*INFO {event} ", line)]
    return [line for line in found if wanted.items() <= line.items()]


def settings_of(kind: int, name: str, key: str, value: str) -> list[dict[str, Any]]:
    return [{"resource_type": kind, "resource_name": name, "configs": [{"name": key, "value": value}]}]


class Audit(unittest.TestCase):
    folder: pathlib.Path
    hosts: list[Host]  # The second one has the admin listener, and is not the controller.
    operator: DescribedClient

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="audit-")))
        (cls.folder / "users").write_text(f"{'='.join(OPERATOR)}\nvera:viewer={SECRET}")
        cluster = Cluster(cls.folder, kinds=("muir",) * 2, roles=("broker,controller", "broker"))
        cls.operator = DescribedClient(Console().address, *OPERATOR)
        internal = {f"{name}.replication.factor": "1" for name in ("default", "offsets.topic", "share.coordinator.state.topic")}
        cls.hosts = [Host(node, **internal, **{"min.insync.replicas": "1", "share.coordinator.state.topic.min.isr": "1",
                                               "share.coordinator.state.topic.num.partitions": "1"}) for node in cluster.nodes]
        cluster.nodes[1].settings |= {**WRITABLE, **cls.audit_settings("audit", cls.operator.address)}
        cluster.nodes[0].settings["muir.tenants.audit.dir"] = str(cls.folder / "audit-of-first")
        cls.enterClassContext(cluster)
        cls.hosts[1].tenant("create", "acme", "--set", "listeners=LOGIN", "--set", "super.users=User:carol",
                            "--user", f"carol:{SECRET}", "--user", f"guest:{SECRET}")

    @classmethod
    def audit_settings(cls, folder: str, address: str) -> dict[str, str]:
        return {"muir.admin.listener": address, "muir.admin.users.file": str(cls.folder / "users"), "muir.admin.tenants.enable": "true",
                "muir.tenants.audit.dir": str(cls.folder / folder), "muir.tenants.audit.file.max.bytes": "8192",
                "muir.tenants.audit.max.files": "2"}

    def client(self, address: str, user: str | None = None) -> Client:
        client = self.enterContext(contextlib.closing(Client(address)))
        if user:
            self.assertEqual(log_in(client.connection, MECHANISM, user, SECRET)[0], 0)
        return client

    def file_with(self, pattern: str, text: str) -> str:
        def read() -> str:
            with contextlib.suppress(FileNotFoundError):
                return "".join(file.read_text() for file in self.folder.glob(pattern))
            return ""

        eventually(f"{pattern} has {text}", lambda: text in read())
        return read()

    def check_changes_of_a_tenant(self, address: str, log: pathlib.Path, files: str, has_own_access: bool) -> None:
        carol, guest = self.client(address, "carol"), self.client(address, "guest")
        made = carol.must("CreateTopics", topics=[topic("pay", retention_ms="77000")]).topics[0]
        carol.must("CreateTopics", topics=[topic("validated")], validate_only=True)
        carol.call("CreateTopics", topics=[topic(FORGED), topic("bad", retention_ms=SECRET)])
        carol.must("CreatePartitions", topics=[{"name": "pay", "count": 2, "assignments": None}])
        carol.must("IncrementalAlterConfigs", resources=settings_of(TOPIC, "pay", "retention.ms", "88000"))
        guest.call("DeleteTopics", 5, topic_names=["pay"])
        expected = [("CREATE_TOPICS", "pay", "retention.ms=77000"), ("CREATE_PARTITIONS", "pay", "partitions=2"),
                    ("INCREMENTAL_ALTER_CONFIGS", "pay", "retention.ms=88000")]
        if has_own_access:
            carol.must("AlterUserScramCredentials", upsertions=[scram_user("mallory", SECRET)])
            carol.must("CreateAcls", creations=[acl("pay", "User:mallory")])
            carol.must("DeleteAcls", filters=[ANY_ACL | {"principal_filter": "User:mallory"}])
            carol.must("AlterClientQuotas", entries=[quota("user", "mallory", 5)])
            granted = "ALLOW User:mallory ALL from * on LITERAL TOPIC"
            expected += [("ALTER_USER_SCRAM_CREDENTIALS", "mallory", f"set {MECHANISM}"), ("CREATE_ACLS", "pay", granted),
                         ("DELETE_ACLS", "pay", granted), ("ALTER_CLIENT_QUOTAS", "user=mallory", "producer_byte_rate=5")]
        flood = [f"flood-{number}" for number in range(500)]
        guest.call("DeleteTopics", 5, topic_names=flood)
        carol.must("DeleteTopics", 6, topics=[{"name": None, "topic_id": made.topic_id}], timeout_ms=60_000)
        guest.call("DeleteTopics", 5, topic_names=flood)
        self.file_with(f"{files}.log.1", "flood-")
        for text in (log.read_text(), self.file_with(f"{files}.changes.log*", "DELETE_TOPICS resource=Topic name=pay")):
            found = lines_in(text, "Change", principal="User:carol", host="127.0.0.1", outcome="SUCCESS")
            self.assertEqual([(line["request"], line["name"], line.get("details")) for line in found if "via" not in line
                              and line["name"] in ("pay", "mallory", "user=mallory", "validated", "forged")],
                             [*expected, ("DELETE_TOPICS", "pay", None)])
            self.assertNotIn(SECRET, "".join(line for line in text.splitlines() if "INFO Change " in line))
        self.assertEqual([line["outcome"] for line in lines_in(log.read_text(), "Change", name="pay", principal="User:guest")],
                         ["TOPIC_AUTHORIZATION_FAILED"])
        self.assertEqual([len(lines_in(log.read_text(), "Change", **one)) for one in ({"name": "forged"}, {"name": "bad"})], [0, 1])
        self.assertIn("too many rejected changes", log.read_text())

    def test_the_changes_of_a_tenant_survive_a_flood_of_denials(self) -> None:
        host = self.hosts[1]
        self.check_changes_of_a_tenant(host.addresses["LOGIN"], host.broker.log, "audit/acme.*", True)
        self.client(host.addresses["LOGIN"], "carol").until(lambda response: response.topics[0].error_code == "NONE", "Metadata", 9,
                                                            topics=[{"name": "demanded"}], allow_auto_topic_creation=True)
        self.assertTrue(lines_in(host.broker.log.read_text(), "Change", name="demanded", principal="User:carol", details="on demand"))

    def test_failed_logins_are_limited_in_the_log(self) -> None:
        host = self.hosts[1]

        def is_limited() -> bool:
            with contextlib.ExitStack() as stack:
                connections = [stack.enter_context(RawConnection(host.addresses["LOGIN"], SECONDS_MAX)) for _ in range(250)]
                for connection in connections:
                    connection.send(request_frame("SaslHandshake", 1, mechanism="UNKNOWN"))
                for connection in connections:
                    connection.receive()
            return "too many failed authentications tenant=acme" in host.broker.log.read_text()

        eventually("lines are dropped", is_limited, pause=1)

    def test_the_console_and_the_commands_name_the_person(self) -> None:
        host = self.hosts[1]
        DescribedClient(self.operator.address, "carol@acme", SECRET, "127.0.0.2").must("POST", "topics", {"name": "clicked"})
        ada = DescribedClient(self.operator.address, *OPERATOR, "127.0.0.3")
        ada.must("DELETE", "topics/acme__clicked")
        ada.must("PUT", "tenants/acme/users/dan", {"password": SECRET})
        ada.must("POST", "tenants/acme/acls", rule("any", "dan"))
        ada.must("PUT", "tenants/brief", {"settings": {"max.topics": 3}})
        self.client(host.broker.address).call("IncrementalAlterConfigs", resources=settings_of(BROKER, "", "log.retention.ms", "987654321"))
        must_muir("connection", "close", "--tenant", "acme", "--user", "dan", "-b", host.broker.address)
        host.tenant("delete", "brief", "--yes")
        by_ada = {"console_user": "ada", "console_host": "127.0.0.3", "via": "console"}
        of_staff = [{"request": "DELETE_TOPICS", "name": "clicked", "tenant": "acme", "staff": "true", **by_ada},
                    {"resource": "User", "name": "dan", "tenant": "acme", **by_ada},
                    {"resource": "Acl", "name": "any", "tenant": "acme", **by_ada},
                    {"resource": "Tenant", "name": "brief", "details": "max.topics=3, @replace", **by_ada},
                    {"resource": "Broker", "details": "log.retention.ms"}, {"resource": "Connections", "details": "tenant=acme, user=dan"},
                    {"resource": "Tenant", "name": "brief", "details": "state=deleted", "principal": "User:ANONYMOUS"}]
        log = "".join(one.broker.log.read_text() for one in self.hosts)  # The console may choose either broker.
        for text in (log, self.file_with("audit*/_operator.changes.log*", "state=deleted")):
            self.assertEqual([one for one in of_staff if not lines_in(text, "Change", outcome="SUCCESS", **one)], [])
            self.assertNotIn(SECRET, "".join(line for line in text.splitlines() if "INFO Change " in line))
        self.assertTrue(lines_in(log, "Change", name="clicked", principal="User:carol", host="127.0.0.2", via="console"))
        self.assertRegex(log, "resource=User name=guest(@acme)? outcome=SUCCESS")
        shown = self.file_with("audit*/acme.*.changes.log*", "name=any")
        self.assertTrue(lines_in(shown, "Change", name="clicked", console_user="ada", staff="true"))
        self.assertNotRegex(shown, r"127\.0\.0\.3|listener|brief|acme")

    def fill(self, name: str) -> tuple[Client, bytes]:
        """Returns a client of the leader and the id of a new topic with a record.  The first broker copies it."""
        leader, follower = (host.broker.node_id for host in reversed(self.hosts))
        client = self.client(self.hosts[1].broker.address)
        made = client.must("CreateTopics", topics=[{"name": name, "num_partitions": -1, "replication_factor": -1,
                                                    "assignments": [{"broker_ids": [leader, follower]}]}]).topics[0]
        client.until(lambda response: response.responses[0].partition_responses[0].error_code == "NONE", "Produce", 12, **produce(name))
        return client, made.topic_id

    def test_the_reads_of_staff_are_logged_once_and_no_others(self) -> None:
        host = self.hosts[1]
        configure_group([one.broker.address for one in self.hosts], "staff", {"share.auto.offset.reset": "earliest"})
        client, _ = self.fill("acme__own")
        ids = {name: self.fill(name)[1] for name in ("acme__fetched", "acme__shared", "acme__viewed", "internal")}
        self.client(host.addresses["LOGIN"], "carol").must("Fetch", 12, **fetch("own"))
        DescribedClient(self.operator.address, "carol@acme", SECRET).get("topics/own/messages")
        for _ in range(3):
            client.must("Fetch", 13, **fetch(ids["acme__fetched"], ids["internal"]))
            DescribedClient(self.operator.address, "vera", SECRET).get("topics/acme__viewed/messages")
        member = Member(host.broker.address, "staff", join(host.broker.address, "staff", "acme__shared"), "member")
        self.addCleanup(member.client.close)
        self.assertEqual(len(member.fetch()), 1)
        for text in (host.broker.log.read_text(), self.file_with("audit/acme.*.changes.log*", "topic=shared")):
            self.assertEqual(sorted((line["topic"], line.get("console_user")) for line in lines_in(text, "Read records")),
                             [("fetched", None), ("shared", None), ("viewed", "vera")])

    def test_a_proxy_logs_the_same(self) -> None:
        vera = DescribedClient(Console().address, "vera", SECRET)
        (self.folder / "console").write_text(f"bootstrap.servers={self.hosts[1].broker.address}")
        settings: dict[str, str | int] = {
            **self.audit_settings("far", vera.address), "muir.admin.console.client.config": str(self.folder / "console"),
            "muir.tenants.listeners": "IN", "sasl.enabled.mechanisms": MECHANISM, "muir.tenant.far.listeners": "IN",
            "muir.tenant.far.secret": "s" * 16, "muir.tenant.far.super.users": "User:carol",
            **{f"muir.tenant.far.scram.{user}": f"{MECHANISM}=[name={user},password={SECRET}]" for user in ("carol", "guest")}}
        with Proxy(self.folder / "proxy", self.hosts[1].broker.address, settings, {"IN": "SASL_PLAINTEXT", "STAFF": "PLAINTEXT"}) as proxy:
            self.check_changes_of_a_tenant(proxy.address, proxy.log, "far/far.*", False)
            ids = {name: self.fill(name)[1] for name in ("far__fetched", "far__viewed", "far__shared", "upstream")}
            staff = self.client(proxy.broker_address(self.hosts[1].broker.node_id, "STAFF"))
            for _ in range(3):
                staff.must("Fetch", 13, **fetch(ids["far__fetched"], ids["upstream"]))
                vera.get("topics/far__viewed/messages")
            configure_group([one.broker.address for one in self.hosts], "distant", {"share.auto.offset.reset": "earliest"})
            member = Member(staff.address, "distant", join(staff.address, "distant", "far__shared"), "member")
            self.addCleanup(member.client.close)
            self.assertEqual(len(member.fetch()), 1)
            staff.must("DeleteTopics", 5, topic_names=["far__viewed"], timeout_ms=60_000)
            self.assertEqual([(line["topic"], line.get("console_user")) for line in lines_in(proxy.log.read_text(), "Read records")],
                             [("fetched", None), ("viewed", "vera"), ("shared", None)])
            self.assertTrue(lines_in(proxy.log.read_text(), "Change", name="viewed", outcome="SUCCESS", tenant="far", staff="true"))


if __name__ == "__main__":
    unittest.main()
