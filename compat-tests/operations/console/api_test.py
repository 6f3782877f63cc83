#!/usr/bin/env python3
# test compat/console-api tier=first seconds=600
"""The console's files and /api/v1, without a browser."""

import base64
import gzip
import pathlib
import struct
import tempfile
import unittest
import urllib.parse
from typing import Any

from harness.cluster.cluster import Cluster
from harness.console_node import AUTHORIZER, BEYOND_DOUBLE, MARKUP, WRITABLE, Console, ConsoleNode
from harness.crc32c import crc32c
from harness.muir_version import muir_version
from harness.paths import ROOT
from harness.polling import eventually
from harness.proxy_process import Proxy
from harness.record_batch import record_batch
from harness.schema_client import one_batch
from harness.tenants.belongings import NOW_MS, acl, produce, scram_user
from operations.console.routes import CHANGES, ROUTES

WEB = ROOT / "server/admin/console/web"


def places(page: dict[str, Any]) -> list[tuple[int, int]]:
    return [(message["partition"], message["offset"]) for message in page["messages"]]


class WithNode(unittest.TestCase):
    node: ConsoleNode

    @classmethod
    def format(cls, settings: dict[str, str], has_tenants: bool = False) -> ConsoleNode:
        cls.node = ConsoleNode(settings, has_tenants)
        cls.addClassCleanup(cls.node.close)
        return cls.node

    def assert_error(self, status: int, text: str, method: str, path: str, body: Any = None, **query: Any) -> None:
        found, result = self.node.call(method, path, body, **query)
        self.assertEqual(found, status, f"{method} {path}: {result}")
        self.assertIn(text, f"{result['code']}: {result['error']}")


class Defaults(WithNode):
    @classmethod
    def setUpClass(cls) -> None:
        cls.format({}).start()
        cls.node.create_topic("orders", 2)

    def test_every_write_is_refused(self) -> None:
        self.assertEqual(self.node.get("console"), {"node_id": 1, "writable": False, "role": "admin", "user": None, **muir_version()})
        writes = [(method, path.replace("*", "orders")) for method, path in CHANGES]
        self.assertGreaterEqual(len(writes), 14)
        for method, path in writes:
            self.assert_error(403, "muir.admin.console.writable", method, path, {})
        self.assertEqual(len(self.node.get("topics/orders")["partitions"]), 2)

    def test_reading_creates_no_topic(self) -> None:
        for path in ("topics/absent", "topics/absent/messages", "topics/absent/configs"):
            self.assert_error(404, "UNKNOWN_TOPIC_OR_PARTITION", "GET", path)
        self.assertEqual([topic["name"] for topic in self.node.get("topics")["topics"] if not topic["is_internal"]], ["orders"])

    def test_the_cluster_is_described(self) -> None:
        self.assertEqual([broker["id"] for broker in self.node.get("cluster")["brokers"]], [1])
        self.assertTrue(self.node.get("cluster/health")["is_healthy"])
        self.assertEqual(self.node.get("log-dirs")["log_dirs"][0]["path"], str(self.node.broker.data))
        self.assertIn(("node.id", "1"), [(one["name"], one["value"]) for one in self.node.get("brokers/1/configs")["configs"]])

    def test_features_that_are_off_are_named(self) -> None:
        self.assert_error(409, "SECURITY_DISABLED", "GET", "acls")
        self.assert_error(409, "muir.tenants.listeners", "GET", "tenants")

    def test_unknown_paths_and_methods(self) -> None:
        self.assert_error(404, "no such path", "GET", "topics/orders/nothing")
        self.assert_error(405, "GET, DELETE", "PUT", "topics/orders", {})
        for target in ("/console/absent.js", "/console/..%2Fconsole.cc", "/api/v2/topics"):
            self.assertEqual(self.node.exchange("GET", target)[0].status, 404, target)

    def test_the_files_are_those_of_the_tree(self) -> None:
        types = {".html": "text/html", ".css": "text/css", ".js": "text/javascript", ".svg": "image/svg+xml",
                 ".json": "application/json"}
        for file in WEB.iterdir():
            response, body = self.node.exchange("GET", "/" if file.name == "index.html" else f"/console/{file.name}")
            self.assertEqual((response.headers.get_content_type(), body), (types[file.suffix], file.read_bytes()))
            self.assertNotRegex(body.decode(), r"innerHTML|outerHTML|insertAdjacentHTML|document\.write|DOMParser|eval\(")

    def test_every_route_is_documented(self) -> None:
        page = (ROOT / "docs" / "reference" / "http-api.md").read_text().replace("NAME", "*")
        self.assertEqual([route for route in ROUTES if f"`{route[0]} {route[1]}`" not in page], [])


class Messages(WithNode):
    @classmethod
    def setUpClass(cls) -> None:
        cls.format(WRITABLE).start()
        cls.node.create_topic("paged", 3)
        for index in range(10):
            cls.node.produce("paged", index % 2, [b"a", b"b"], timestamp=NOW_MS + index)

    def test_the_cursor_reaches_every_message_once(self) -> None:
        pages = [self.node.get("topics/paged/messages", offset="beginning", limit=6)]
        self.assertEqual(places(pages[0]), [(0, 0), (0, 1), (1, 0), (1, 1), (0, 2), (0, 3)])
        while pages[-1]["has_more"]:
            pages.append(self.node.get("topics/paged/messages", cursor=pages[-1]["cursor"], limit=6))
        self.assertEqual(sorted(place for page in pages for place in places(page)), [(p, o) for p in (0, 1) for o in range(10)])

    def test_the_start_is_an_offset_or_a_time(self) -> None:
        for query, expected in (({"limit": 2}, [(1, 8), (1, 9)]), ({"partition": 1, "offset": 8}, [(1, 8), (1, 9)]),
                                ({"offset": f"s@{NOW_MS + 9}"}, [(1, 8), (1, 9)]), ({"offset": -1}, [(0, 9), (1, 9)]),
                                ({"offset": "end"}, []), ({"offset": 2**63 - 1}, []), ({"partition": 2}, [])):
            self.assertEqual(places(self.node.get("topics/paged/messages", **query)), expected, query)

    def test_a_tail_skips_what_it_cannot_show(self) -> None:
        page = self.node.get("topics/paged/messages", offset="newest", cursor="0:3,1:10,2:0", limit=2)
        self.assertEqual((places(page), page["skipped"], page["cursor"]), ([(0, 8), (0, 9)], 5, "0:10,1:10,2:0"))

    def test_aborted_records_and_markers_are_passed_over(self) -> None:
        self.node.create_topic("aborted")
        client = self.node.client
        client.until(lambda response: response.error_code == "NONE", "FindCoordinator", 3, key="t", key_type=1)
        found = client.must("InitProducerId", 4, transactional_id="t", transaction_timeout_ms=600_000)
        producer = {"producer_id": found.producer_id, "producer_epoch": found.producer_epoch}
        client.must("Produce", 12, **produce("aborted", producer=(*producer.values(), 0), transactional_id="t"))
        client.must("EndTxn", 5, transactional_id="t", committed=False, **producer)
        eventually("the marker is written", lambda: self.node.get("topics/aborted/messages")["cursor"] == "0:2")
        self.node.produce("aborted", 0, [b"kept"])
        self.assertEqual(places(self.node.get("topics/aborted/messages", offset="beginning", limit=1)), [(0, 2)])

    def test_text_bytes_and_null_are_kept(self) -> None:
        self.node.create_topic("kinds", 2)
        binary = base64.b64encode(b"\xff\0\x01").decode()
        headers = [{"key": MARKUP, "value": {"base64": binary}}, {"key": "null"}, {"key": "empty", "value": ""}]
        written = self.node.must("POST", "topics/kinds/messages", {"key": "ü\n", "value": None, "headers": headers, "partition": 1})
        self.assertEqual(written, {"partition": 1, "offset": 0})
        message, = self.node.get("topics/kinds/messages")["messages"]
        self.assertEqual((message["key"], message["value"]), ({"size": 3, "truncated": False, "text": "ü\n"}, None))
        self.assertEqual(message["headers"], [{"key": MARKUP, "value": {"size": 3, "truncated": False, "base64": binary}},
                                              {"key": "null", "value": None},
                                              {"key": "empty", "value": {"size": 0, "truncated": False, "text": ""}}])

    def test_fields_headers_and_pages_are_limited(self) -> None:
        self.node.create_topic("large")
        self.node.must("POST", "topics/large/messages", {"value": "€€€", "headers": [{"key": "h"}] * 101})
        message, = self.node.get("topics/large/messages", bytes=8)["messages"]
        self.assertEqual((message["value"], len(message["headers"])), ({"size": 9, "truncated": True, "text": "€€"}, 8))
        for _ in range(6):
            self.node.produce("large", 0, [b"x" * 900_000])
        small = self.node.get("topics/large/messages")["messages"]
        self.assertEqual((len(small[0]["headers"]), small[0]["header_count"], len(small[6]["value"]["text"])), (100, 101, 65536))
        page = self.node.get("topics/large/messages", offset=1, bytes=1 << 20)
        self.assertEqual((len(page["messages"]), page["cursor"], page["has_more"]), (5, "0:6", True))

    def test_a_batch_that_decompresses_too_far_is_an_error(self) -> None:
        self.node.create_topic("compressed")
        plain = record_batch([b""], NOW_MS)
        size = 33 << 20
        record = b"\x92\x80\x80\x21" + b"\0\0\0\x01" + b"\x80\x80\x80\x21" + bytes(size) + b"\0"  # Both lengths as varints.
        rest = struct.pack(">h", 1) + plain[23:61] + gzip.compress(record)
        batch = struct.pack(">qiibI", 0, len(rest) + 9, -1, 2, crc32c(rest)) + rest
        self.node.client.must("Produce", 12, **one_batch("compressed", batch))
        self.assert_error(502, "partition 0 of topic compressed", "GET", "topics/compressed/messages")

    def test_many_partitions_are_read_together(self) -> None:
        self.node.create_topic("wide", 257)
        self.node.produce("wide", 200, [b"v"])
        self.assertEqual(places(self.node.get("topics/wide/messages")), [(200, 0)])
        self.assertEqual(self.node.get("topics/wide/messages", partition=256)["cursor"], "256:0")

    def test_bad_input_names_its_cause(self) -> None:
        for name, value in (("limit", 0), ("limit", 501), ("limit", "1x"), ("bytes", 2**20 + 1), ("partition", -1), ("offset", "stored"),
                            ("offset", 2**63), ("cursor", "0"), ("cursor", "0:"), ("cursor", "0:1x"), ("limt", 1)):
            self.assert_error(400, name, "GET", "topics/paged/messages", **{name: value})
        self.assert_error(404, "no partition 3", "GET", "topics/paged/messages", partition=3)
        for text, body in (("key or value", {}), ("value must be", {"value": 1}), ("key must be", {"key": {"base64": "?"}}),
                           ("headers must be", {"value": "", "headers": [1]}), ("not JSON", b"{"), ("not JSON", b'{"key":"\xff"}'),
                           ("not JSON", b"[" * 10_000), ("JSON object", [])):
            self.assert_error(400, text, "POST", "topics/paged/messages", body)
        self.assert_error(404, "does not exist", "POST", "topics/absent/messages", {"value": "v"})
        self.assertEqual(self.node.get("topics/paged/messages")["cursor"], "0:10,1:10,2:0")


class Changes(WithNode):
    @classmethod
    def setUpClass(cls) -> None:
        cls.format({**WRITABLE, **AUTHORIZER}, has_tenants=True).start()

    def test_the_life_of_a_topic(self) -> None:
        node = self.node
        node.must("POST", "topics", {"name": "life", "partition_count": 2, "configs": {"retention.ms": "1000"}})
        self.assert_error(409, "TOPIC_ALREADY_EXISTS", "POST", "topics", {"name": "life"})
        node.must("POST", "topics/life/partitions", {"partition_count": 3})
        node.must("PATCH", "topics/life/configs", {"configs": {"retention.ms": None, "max.message.bytes": "200"}})
        eventually("the change is applied", lambda: node.get("topics/life")["configs"] == {"max.message.bytes": "200"})
        self.assertEqual(len(node.get("topics/life")["partitions"]), 3)
        self.assert_error(400, "MESSAGE_TOO_LARGE", "POST", "topics/life/messages", {"value": "x" * 300})
        node.must("DELETE", "topics/life")
        eventually("the topic is deleted", lambda: node.call("GET", "topics/life")[0] == 404)

    def test_bad_input_names_its_cause(self) -> None:
        for text, method, path, body in (
                ("<script>", "POST", "topics", {"name": "<script>"}), ("name is required", "POST", "topics", {}),
                ("at most 32767 bytes", "POST", "topics", {"name": "x" * 32768}),
                ("partitions is not an argument", "POST", "topics", {"name": "a", "partitions": 1}),
                ("partition_count must be", "POST", "topics", {"name": "a", "partition_count": 2**32 + 1}),
                ("configs must", "POST", "topics", {"name": "a", "configs": {"retention.ms": 1}}),
                ("retention.ms", "POST", "topics", {"name": "a", "configs": {"retention.ms": "soon"}}),
                ("to must be", "POST", "groups/g/offsets", {"to": "middle"}), ("value is", "POST", "groups/g/offsets", {"to": "time"}),
                ("is_dry_run must be", "POST", "groups/g/offsets", {"to": "latest", "is_dry_run": "true"}),
                ("password is required", "PUT", "users/u", {}), ("INVALID_REQUEST", "DELETE", "acls", {}),
                ("numbers or null", "PATCH", "quotas", {"entity": {"user": "u"}, "values": {"producer_byte_rate": "1"}}),
                ("active or suspended", "PATCH", "tenants/acme", {"state": "deleted"})):
            self.assert_error(400, text, method, path, body)
        self.assert_error(400, "JSON body", "POST", "groups/g/offsets", {"to": "latest"}, is_dry_run="true")
        self.assert_error(404, "UNKNOWN_TOPIC_OR_PARTITION", "GET", "topics/a")

    def test_the_topic_of_a_coordinator_is_guarded(self) -> None:
        self.assert_error(400, "coordinator-state", "DELETE", "topics/__consumer_offsets")
        self.assert_error(400, "coordinator-state", "POST", "topics/__consumer_offsets/partitions", {"partition_count": 99})
        self.assert_error(404, "", "DELETE", "topics/__share_group_state", {"accept": "coordinator-state"})

    def test_groups_of_any_name(self) -> None:
        self.node.create_topic("lagging")
        self.node.produce("lagging", 0, [b"v"] * 5)
        for group, path, query in ((f"a/b {MARKUP}", urllib.parse.quote(f"a/b {MARKUP}", safe=""), {}), ("..", "-", {"name": ".."})):
            self.node.commit(group, "lagging", [BEYOND_DOUBLE])
            self.assertEqual(self.node.get(f"groups/{path}", **query)["offsets"][0]["offset"], BEYOND_DOUBLE)
            self.node.must("POST", f"groups/{path}/offsets", {"to": "offset", "value": "2"}, **query)
            self.assertEqual(self.node.get(f"groups/{path}", **query)["lag"], 3)
            self.node.must("DELETE", f"groups/{path}", **query)
            self.assert_error(404, "GROUP_ID_NOT_FOUND", "GET", f"groups/{path}", **query)

    def test_users_and_quotas(self) -> None:
        node = self.node
        node.must("PUT", "users/bob", {"password": "not-in-the-log"})
        eventually("the user exists", lambda: [(u["name"], len(u["credentials"])) for u in node.get("users")["users"]] == [("bob", 2)])
        node.must("DELETE", "users/bob")
        eventually("the user is deleted", lambda: not node.get("users")["users"])
        eventually("the change is logged", lambda: "method=DELETE route=users/* name=bob status=200" in node.broker.log.read_text())
        self.assertNotIn("not-in-the-log", node.broker.log.read_text())
        node.must("PATCH", "quotas", {"entity": {"user": None}, "values": {"producer_byte_rate": 1e9}})
        expected = [{"entity": [{"type": "user", "name": None}], "values": {"producer_byte_rate": 1e9}}]
        eventually("the quota exists", lambda: node.get("quotas")["quotas"] == expected)

    def test_acls_are_explained(self) -> None:
        def explain(principal: str, operation: str) -> Any:
            return self.node.get("acls/explain", principal=principal, operation=operation, resource="topic:logs-1")

        rule = {"resource_type": "topic", "resource_name": "logs-", "pattern_type": "prefixed", "principal": "User:a", "operation": "read"}
        self.node.must("POST", "acls", rule)
        eventually("the ACL applies", lambda: explain("User:a", "Read")["is_allowed"])
        denied = explain("User:a", "Write")
        self.assertEqual((denied["is_allowed"], denied["reason"]), (False, "no ACL allows it"))
        self.assertIn("READ", denied["acls"][0]["why_not"])
        self.assertIn("super.users", explain("User:ANONYMOUS", "Write")["reason"])
        self.assert_error(400, "principal must be", "GET", "acls/explain", principal="a", operation="Read", resource="cluster")
        self.assertEqual(len(self.node.must("DELETE", "acls", rule)["acls"]), 1)

    def test_tenants(self) -> None:
        self.node.host.create("acme", "listeners=one", "max.topics=7")
        self.node.must("PATCH", "tenants/acme", {"state": "suspended"})
        tenant, = self.node.get("tenants")["tenants"]
        self.assertEqual((tenant["state"], tenant["settings"]["max.topics"], tenant["usage"]["topics"]), ("suspended", "7", 0))
        self.assert_error(404, "does not exist", "GET", "tenants/nobody")


class Identity(WithNode):
    def format_own(self, settings: dict[str, str]) -> ConsoleNode:
        self.node = ConsoleNode(settings, has_tenants=True)
        self.addCleanup(self.node.close)
        return self.node

    def test_acls_apply_to_the_console(self) -> None:
        node = self.format_own({**WRITABLE, **AUTHORIZER, "muir.tenants.listeners": "ONE,TWO"})
        node.require_login()
        node.connect_with(f"bootstrap.servers={node.host.addresses['LOGIN']}\nsecurity.protocol=SASL_PLAINTEXT\n"
                          "sasl.mechanism=SCRAM-SHA-256\nsasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule "
                          'required username="viewer" password="secret";\n')
        node.start()
        self.assert_error(502, "SCRAM-SHA-256", "GET", "topics")
        for name in ("described", "hidden"):
            node.create_topic(name)
            node.produce(name, 0, [b"confidential"])
        node.client.must("CreateAcls", creations=[{**acl("described", "User:viewer"), "operation": 8}])
        node.client.must("AlterUserScramCredentials", upsertions=[scram_user("viewer", "secret")])
        eventually("the console can log in", lambda: node.call("GET", "topics")[0] == 200)
        self.assertEqual([topic["name"] for topic in node.get("topics")["topics"]], ["described"])
        for method, path, body in (("GET", "topics/hidden", None), ("GET", "topics/hidden/messages", None), ("GET", "users", None),
                                   ("GET", "topics/described/messages", None), ("POST", "topics/described/messages", {"value": ""}),
                                   ("DELETE", "topics/described", None), ("POST", "topics", {"name": "new"}), ("GET", "acls", None),
                                   ("GET", "groups/g", None), ("GET", "tenants", None), ("GET", "quotas", None),
                                   ("GET", "tenants/acme/users", None), ("PUT", "tenants/acme/users/u", {"password": "p"}),
                                   ("PUT", "tenants/acme", {"settings": {}})):
            self.assert_error(403, "AUTHORIZATION_FAILED", method, path, body)
        self.assertEqual(node.get("console")["user"], "ada")

    def test_a_tenant_sees_only_its_own(self) -> None:
        node = self.format_own({**WRITABLE, **AUTHORIZER})
        node.require_login()
        node.connect_with(f"bootstrap.servers={node.host.addresses['ONE']}\n")
        node.start()
        node.host.create("acme", "listeners=one", "super.users=User:ANONYMOUS")
        node.create_topic("operators")
        node.must("POST", "topics", {"name": "own"})
        self.assertEqual([topic["name"] for topic in node.get("topics")["topics"]], ["own"])
        self.assert_error(404, "does not exist", "GET", "topics/operators/messages")
        self.assertFalse(node.get("acls/explain", principal="User:a", operation="Read", resource="topic:own")["considers_super_users"])

    def test_a_wrong_client_file_stops_the_start(self) -> None:
        node = self.format_own({})
        node.connect_with(f"bootstrap.servers={node.broker.address}\n")
        self.assertRaisesRegex(RuntimeError, "muir.admin.console.client.config .*muir.admin.users.file", node.start)
        node.require_login()
        node.connect_with("security.protocol=PLAINTEXT\n")
        self.assertRaisesRegex(RuntimeError, "does not set bootstrap.servers", node.start)

    def test_listeners_of_tenants_and_controllers_are_not_the_default(self) -> None:
        node = self.format_own({
            "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT,ONE:PLAINTEXT,TWO:PLAINTEXT,LOGIN:PLAINTEXT",
            "inter.broker.listener.name": "PLAINTEXT", "sasl.mechanism.inter.broker.protocol": "SCRAM-SHA-256"})
        node.start()
        self.assert_error(503, "muir.admin.console.client.config", "GET", "topics")

    def test_a_proxy_has_a_console_with_a_client_file(self) -> None:
        node, console = self.format_own({}), Console()
        node.require_login()
        node.connect_with(f"bootstrap.servers={node.broker.address}\n")
        node.start()
        node.create_topic("upstream")
        console.headers = node.headers
        settings = {key: node.broker.settings[key] for key in ("muir.admin.users.file", "muir.admin.console.client.config")}
        with Proxy(node.directory / "proxy", node.broker.address, {**settings, "muir.admin.listener": console.address}):
            self.assertEqual(console.get("topics/upstream")["name"], "upstream")


class ThreeNodes(unittest.TestCase):
    def test_a_stopped_broker_is_reported(self) -> None:
        console = Console()
        cluster = Cluster(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="console-"))), {"muir.shards": "1"})
        cluster.nodes[0].settings = {**WRITABLE, "muir.admin.listener": console.address, "muir.shards": "1"}
        with cluster:
            eventually("all brokers run", lambda: console.is_ready() and console.get("cluster/health")["broker_count"] == 3)
            for name, replicas in (("safe", 3), ("single", 1)):
                console.must("POST", "topics", {"name": name, "partition_count": 3, "replication_factor": replicas})
            for partition in range(3):
                for name in ("safe", "single"):
                    console.must("POST", f"topics/{name}/messages", {"value": "v", "partition": partition})
            cluster.nodes[2].stop()
            eventually("a partition is offline", lambda: console.get("cluster/health")["offline_partitions"])
            eventually("the broker is missing", lambda: console.get("cluster/health")["missing_brokers"] == [3])
            self.assertEqual(sorted(places(console.get("topics/safe/messages"))), [(0, 0), (1, 0), (2, 0)])
            offline, = [one["partition"] for one in console.get("topics/single")["partitions"] if one["leader"] is None]
            for pages in (list(console.pages("single")), list(console.pages("single", text="v"))):
                self.assertEqual(sum(len(page["messages"]) for page in pages), 2)
                self.assertEqual(pages[0]["warnings"], [f"Failed to read partition {offline} of topic single: there is no leader"])
            status, error = console.call("GET", "topics/single/messages", partition=offline)
            self.assertEqual((status, error["code"]), (503, "LEADER_NOT_AVAILABLE"))


if __name__ == "__main__":
    unittest.main()
