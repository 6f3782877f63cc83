#!/usr/bin/env python3
# test compat/console-messages tier=deep seconds=600
"""Pages, searches and decoding of messages through /api/v1 (docs/operate/messages.md)."""

import base64
import concurrent.futures
import contextlib
import json
import random
import subprocess
import tempfile
import unittest
import uuid
from typing import Any

from harness.broker_process import muir_program
from harness.commands import must_muir
from harness.console_node import AUTHORIZER, WRITABLE, Console, ConsoleNode
from harness.fake_registry import FakeRegistry, framed
from harness.polling import eventually
from harness.record_batch import record_batch, varint
from harness.security.certificates import Authority
from harness.tenants.belongings import NOW_MS, TRANSACTIONAL
from operations.cli.session import on_terminal

REGISTRY = "muir.admin.console.schema.registry."
CREDENTIALS = "reader:registry-secret"
LATER_MS = NOW_MS + 1_800_000  # After the time of every transaction marker.
PERSON = {"type": "record", "name": "Person", "fields": [{"name": "nickname", "type": "string"}]}
node: ConsoleNode
registry: FakeRegistry


def basic(credentials: str) -> str:
    return "Basic " + base64.b64encode(credentials.encode()).decode()


def binary(data: bytes) -> dict[str, str]:
    return {"base64": base64.b64encode(data).decode()}


def texts(*pages: Any) -> list[str]:
    return [message["value"]["text"] for page in pages for message in page["messages"]]


def decoded(console: Console, topic: str, part: str = "value", **query: Any) -> list[Any]:
    """Returns the JSON of each message, or the reason why it has none."""
    fields = [message[part] for page in console.pages(topic, offset="beginning", **query) for message in page["messages"]]
    return [json.loads(field["decoded"]["text"]) if "decoded" in field else field.get("decoding_error") for field in fields]


def write(topic: str, values: list[bytes]) -> None:
    node.create_topic(topic)
    node.produce(topic, 0, values)


def transact(topic: str, values: dict[int, list[bytes]], timestamp: int, committed: bool) -> None:
    node.client.until(lambda response: response.error_code == "NONE", "FindCoordinator", 3, key="t", key_type=1)
    name = f"{topic}-{timestamp}"
    found = node.client.must("InitProducerId", 4, transactional_id=name, transaction_timeout_ms=600_000)
    producer = {"producer_id": found.producer_id, "producer_epoch": found.producer_epoch}
    for partition, some in values.items():
        node.produce_batch(topic, partition, record_batch(some, timestamp, (*producer.values(), 0), TRANSACTIONAL), name)
    node.client.must("EndTxn", 5, transactional_id=name, committed=committed, **producer)
    node.client.until(lambda response: response.transaction_states[0].transaction_state.startswith("Complete"),
                      "DescribeTransactions", transactional_ids=[name])


def setUpModule() -> None:
    global node, registry
    authority = Authority(unittest.enterModuleContext(tempfile.TemporaryDirectory()))
    identity = authority.server("registry")
    registry = unittest.enterModuleContext(FakeRegistry(basic(CREDENTIALS), (identity.certificate, identity.key)))
    node = ConsoleNode({**WRITABLE, **AUTHORIZER, "muir.shards": "2", "muir.admin.tenants.enable": "true", "log.cleaner.backoff.ms": "100",
                        "transaction.state.log.num.partitions": "1", REGISTRY + "url": registry.url + "/", REGISTRY + "timeout.ms": "60000",
                        REGISTRY + "basic.auth.user.info": CREDENTIALS, REGISTRY + "ssl.ca.location": str(authority.certificate)},
                       has_tenants=True)
    unittest.addModuleCleanup(node.close)
    node.require_login()
    node.start()


class Pages(unittest.TestCase):
    def test_pages_follow_the_time_across_uneven_partitions_and_transactions(self) -> None:
        node.create_topic("mixed", 8)
        chance, visible = random.Random(1), []
        for step in range(40):
            values = {partition: [f"{step}/{partition}/{index}".encode() for index in range(chance.choice((1, 2, 30)))]
                      for partition in sorted(set(chance.choices(range(6), (20, 5, 2, 1, 1, 1), k=2)))}
            kind = "abort" if step > 36 else chance.choice(("plain", "plain", "commit", "abort"))
            if kind == "plain":
                for partition, some in values.items():
                    node.produce("mixed", partition, some, LATER_MS + step)
            else:
                transact("mixed", values, LATER_MS + step, kind == "commit")
            visible += [value.decode() for some in values.values() for value in some if kind != "abort"]
        transact("mixed", {6: [b"aborted"] * 500}, LATER_MS + 40, False)
        for limit in (1, 2, 50, 500):
            self.assertEqual(texts(node.get("topics/mixed/messages", limit=limit)), visible[-limit:])
        for limit in (13, 100):
            self.assertEqual(texts(*node.pages("mixed", offset="beginning", limit=limit)), visible)
            self.assertEqual(texts(*reversed(list(node.pages("mixed", offset="newest", limit=limit)))), visible)
            self.assertCountEqual(texts(*node.pages("mixed", regex=".", limit=limit)), visible)
        self.assertEqual(texts(*node.pages("mixed", offset=f"s@{LATER_MS + 10}", until=f"s@{LATER_MS + 20}")),
                         [text for text in visible if 10 <= int(text.split("/")[0]) < 20])
        states = decoded(node, "__transaction_state", field="data.transactionStatus=CompleteAbort")
        self.assertEqual({state["type"] for state in states}, {"TransactionLogValue"})

    def test_a_page_judges_each_record_by_its_time(self) -> None:
        node.create_topic("unordered")
        for step in (1, 9, 2, 5, 0, 4, 8, 3):
            node.produce("unordered", 0, [b"%d" % step], LATER_MS + step)
        since, until = f"s@{LATER_MS + 3}", f"s@{LATER_MS + 6}"
        self.assertEqual(texts(*node.pages("unordered", offset=since, until=until, limit=2)), ["5", "4", "3"])
        self.assertEqual(texts(node.get("topics/unordered/messages", offset=since)), ["9", "5", "4", "8", "3"])
        self.assertEqual(texts(node.get("topics/unordered/messages", until=until, limit=3)), ["0", "4", "3"])

    def test_the_newest_reach_across_the_gaps_of_compaction(self) -> None:
        node.must("POST", "topics", {"name": "compacted", "configs": {"cleanup.policy": "compact", "segment.ms": "1",
                                                                      "min.cleanable.dirty.ratio": "0"}})
        subprocess.run(["kcat", "-P", "-b", node.broker.address, "-t", "compacted", "-K:"],
                       input=b"a:old\n" + b"b:new\n" * 5000, check=True)

        def is_compacted() -> bool:
            node.must("POST", "topics/compacted/messages", {"key": "c", "value": "rolls the segment"})
            return texts(node.get("topics/compacted/messages", offset=0, until=5001)) == ["old", "new"]

        eventually("the log is compacted", is_compacted, pause=0.2)
        self.assertEqual(texts(node.get("topics/compacted/messages", until=5001, limit=2)), ["old", "new"])

    def test_a_full_page_keeps_the_newest_and_one_message_is_read_whole(self) -> None:
        node.must("POST", "topics", {"name": "large", "configs": {"max.message.bytes": "2000000"}})
        for _ in range(6):
            node.must("POST", "topics/large/messages", {"value": "x" * 1_200_000 + "END"})
        self.assertEqual([one["offset"] for one in node.get("topics/large/messages", bytes=1 << 20)["messages"]], [2, 3, 4, 5])
        self.assertEqual(texts(node.get("topics/large/messages", offset=1, limit=1, bytes=16 << 20))[0][-4:], "xEND")
        self.assertEqual(len(texts(*node.pages("large", regex="END$"))), 6)
        self.assertIn("Only the beginning", node.get("topics/large/messages", regex="y{900}")["warnings"][0])


class Searches(unittest.TestCase):
    def test_conditions_select_messages(self) -> None:
        node.create_topic("found")
        for body in ({"key": "Ärger", "value": '{"n": 1}'}, {"key": "b", "value": '{"n": 20, "s": "ärger"}'},
                     {"key": "c", "headers": [{"key": "trace", "value": "ärger"}]}, {"value": binary(b"\xff\0abc")}):
            node.must("POST", "topics/found/messages", body)
        for query, offsets in (({"text": "ärger"}, [1, 2]), ({"text": "ärger", "case": "ignore"}, [0, 1, 2]), ({"regex": "a.c"}, [3]),
                               ({"text": "rger", "in": "key,headers"}, [0, 2]), ({"regex": "^trace=ä"}, [2]), ({"field": "n>3"}, [1]),
                               ({"field": "n", "text": "Ä"}, [0]), ({"text": "rger", "offset": "1", "until": "2"}, [1]),
                               ({"text": ".", "case": "ignore"}, [])):
            self.assertEqual([one["offset"] for page in node.pages("found", **query) for one in page["messages"]], offsets, query)

    def test_input_that_has_one_meaning_finds_it(self) -> None:
        node.create_topic("meant")
        for key, value in (("order-1", {"order_id": 1054321, "name": "müller", "items": [{"sku": "A"}, {"sku": "B"}], "tags": ["red"]}),
                           ("order-2", {"order_id": 10543210, "name": "muller", "items": [], "url": "/?page=7"})):
            node.must("POST", "topics/meant/messages", {"key": key, "value": json.dumps(value)})
        for query, offsets in (({"text": "order_id=1054321"}, [0]), ({"text": "page=7"}, [1]), ({"text": "items.sku"}, []),
                               ({"text": " order-2\u00a0\n"}, [1]), ({"text": " "}, [0, 1]), ({"regex": "order-2 "}, []),
                               ({"field": "items.sku"}, [0]), ({"field": "items.sku=B"}, [0]), ({"field": "tags=red"}, [0]),
                               ({"field": "tags!=red"}, []), ({"field": "name=MÜLLER"}, []), ({"text": "MÜLLER", "case": "ignore"}, [0]),
                               ({"field": "name=MÜLLER", "case": "ignore"}, [0]), ({"field": "name~ÜL", "case": "ignore"}, [0]),
                               ({"field": "name!=MÜLLER", "case": "ignore"}, [1])):
            self.assertEqual([one["offset"] for page in node.pages("meant", **query) for one in page["messages"]], offsets, query)

    def test_the_matches_of_all_partitions_follow_the_time_across_pages(self) -> None:
        node.create_topic("merged", 3)
        for step in range(90):
            node.produce("merged", step * step % 7 % 3, [b"hay", b"needle %d" % step], LATER_MS + step)
        pages = list(node.pages("merged", text="needle", limit=7))
        self.assertEqual(texts(*pages), [f"needle {step}" for step in range(90)])
        self.assertEqual(sum(page["searched"]["records"] for page in pages), 180)

    def test_consume_shows_its_progress_while_it_skips_records(self) -> None:
        node.create_topic("skipped")
        for timestamp in (LATER_MS, LATER_MS, NOW_MS):
            node.produce("skipped", 0, [b"x" * 700_000], timestamp)
        code, shown = on_terminal([muir_program(), "consume", "skipped", "-b", node.broker.address, "--until", str(LATER_MS), "-f", "@%o"])
        self.assertEqual(code, 0)
        self.assertRegex(shown, r"^\x1b\[KSearching: 0 found, 2 offsets left\r.*\x1b\[K@2$")

    def test_a_search_reports_progress_and_keeps_its_end(self) -> None:
        write("growing", [b"hay", b"needle"] * 3)
        searched = 0
        for page in node.pages("growing", text="needle", limit=1):
            node.produce("growing", 0, [b"needle"])
            searched += page["searched"]["offsets"]
            self.assertEqual(searched + page["remaining"], 6)
        self.assertEqual(searched, 6)

    def test_a_range_of_time_is_judged_by_the_time_of_each_record(self) -> None:
        node.create_topic("late", 3)
        chance = random.Random(2)
        times = [LATER_MS + step + chance.choice((0, 0, 0, -40, 150)) for step in range(200)]
        for number, timestamp in enumerate(times):
            node.produce("late", number % 3, [b"%d" % number], timestamp)
        for _ in range(12):
            since, until = sorted(chance.sample(range(LATER_MS - 50, LATER_MS + 360), 2))
            wanted = [str(number) for number, timestamp in enumerate(times) if since <= timestamp < until and "1" in str(number)]
            self.assertCountEqual(texts(*node.pages("late", text="1", offset=f"s@{since}", until=f"s@{until}", limit=7)), wanted)
            printed = must_muir("consume", "late", "-b", node.broker.address, "--text", "1", "--since", since, "--until", until)
            self.assertCountEqual(printed.split(), wanted)

    def test_a_time_finds_the_records_after_a_deleted_one_of_that_time(self) -> None:
        node.must("POST", "topics", {"name": "cut", "configs": {"internal.segment.bytes": "1024"}})
        for value, timestamp in ((b"deleted", LATER_MS), (b"old" * 200, NOW_MS), (b"new" * 200, LATER_MS)):
            node.produce("cut", 0, [value], timestamp)
        node.client.must("DeleteRecords", topics=[{"name": "cut", "partitions": [{"partition_index": 0, "offset": 1}]}], timeout_ms=60_000)
        self.assertEqual(texts(*node.pages("cut", offset=f"s@{LATER_MS}")), ["new" * 200])
        self.assertEqual(must_muir("consume", "cut", "-b", node.broker.address, "-e", "--since", LATER_MS, "-f", "%o"), "2")
        self.assertEqual(node.get("topics/cut/messages", offset=f"s@{LATER_MS + 1}")["searched"]["records"], 0)

    def test_an_open_transaction_is_named(self) -> None:
        node.create_topic("held", 2)
        node.produce("held", 0, [b"needle"])
        self.assertEqual(node.get("topics/held/messages", text="needle")["warnings"], [])
        node.client.until(lambda response: response.error_code == "NONE", "FindCoordinator", 3, key="t", key_type=1)
        found = node.client.must("InitProducerId", 4, transactional_id="holder", transaction_timeout_ms=600_000)
        batch = record_batch([b"open"], NOW_MS, (found.producer_id, found.producer_epoch, 0), TRANSACTIONAL)
        node.produce_batch("held", 1, batch, "holder")
        node.produce("held", 1, [b"needle"])
        (page,) = node.pages("held", text="needle")
        self.assertEqual((texts(page), len(page["warnings"])), (["needle"], 1))
        self.assertIn("open transaction hides the newest messages of partition 1", page["warnings"][0])
        self.assertEqual(node.get("topics/held/messages", text="needle", partition=0)["warnings"], [])
        self.assertEqual(node.get("topics/held/messages", partition=1, offset=1, until=2)["warnings"], page["warnings"])

    def test_bad_input_names_its_cause(self) -> None:
        for name, value in (("regex", "("), ("regex", r"\pL{999}"), ("text", "x" * 1001), ("field", "a["), ("field", "a: 1"), ("in", "x"),
                            ("case", "any"), ("until", "stored"), ("offset", "newest"), ("end_cursor", "1"), ("cursor", 1)):
            status, result = node.call("POST", "topics/absent/search", {"text": "x", name: value})
            self.assertEqual((status, result["error"].split()[0]), (400, name), result)

    def test_too_many_searches_are_rejected_and_block_nothing_else(self) -> None:
        write("crowded", [framed(registry.add(PERSON), b"\x06Ann")])
        registry.responds.clear()
        with concurrent.futures.ThreadPoolExecutor(12) as pool:
            try:
                calls = [pool.submit(node.call, "GET", "topics/crowded/messages", text="Ann") for _ in range(12)]
                self.assertEqual(next(concurrent.futures.as_completed(calls)).result()[0], 429)
                node.must("POST", "topics/crowded/messages", {"value": "v"})
            finally:
                registry.responds.set()
        self.assertEqual({call.result()[0] for call in calls}, {200, 429})


class Decoding(unittest.TestCase):
    def test_three_formats_are_decoded_and_searched_with_one_request_each(self) -> None:
        registry.documents["/subjects/a%2Fb%20c/versions/2"] = {"schema": json.dumps(PERSON)}
        ids = (registry.add(["null", "Person"], references=[{"subject": "a/b c", "version": 2}]),
               registry.add('syntax = "proto3"; message Person { string nickname = 1; }', "PROTOBUF"), registry.add({}, "JSON"))
        write("people", [*map(framed, ids, (b"\x02\x06Ann", b"\0\x0a\x03Ann", b'{"nickname":\n"Ann"}')), b"plain", bytes(8)])
        self.assertEqual(decoded(node, "people"), [{"nickname": "Ann"}] * 3 + [None] * 2)
        self.assertEqual(len(decoded(node, "people", field="nickname=Ann")), 3)
        self.assertEqual([registry.requests.count(f"/schemas/ids/{number}") for number in ids], [1, 1, 1])

    def test_the_schema_id_may_be_in_a_header(self) -> None:
        guid = uuid.uuid4()
        registry.documents[f"/schemas/guids/{guid}"] = {
            "schema": "message A {} message B { optional int32 n = 1; }", "schemaType": "PROTOBUF"}
        node.create_topic("headed")
        node.must("POST", "topics/headed/messages", {"key": binary(b"\x08\x07"), "headers": [
            {"key": "__key_schema_id", "value": binary(b"\x01" + guid.bytes + b"\x02\x02")}]})
        self.assertEqual(decoded(node, "headed", "key"), [{"n": 7}])

    def test_each_failure_names_its_cause(self) -> None:
        for version in range(101):
            registry.documents[f"/subjects/chain/versions/{version}"] = {
                "schema": '"int"', "references": [{"subject": "chain", "version": number} for number in (0, version + 1)]}
        cases = {"does not have it": 9999, "too deep": registry.add("[" * 50_000), "ends early": registry.add(PERSON),
                 "nested too deeply": registry.add("message M {" * 50_000, "PROTOBUF"), "none of AVRO": registry.add("<a/>", "XSD"),
                 "more than 1048576 bytes": registry.add(" " * 1_100_000), "too large": registry.add({"type": "array", "items": "null"}),
                 "larger than": registry.add(" " * 2_200_000),
                 "more than 100 references": registry.add('"int"', references=[{"subject": "chain", "version": 0}])}
        write("failing", [framed(number, varint(2**60)) for number in cases.values()])
        for cause, error in zip(cases, decoded(node, "failing", limit=1), strict=True):
            self.assertIn(cause, error)
        self.assertIn("without decoding: schema 9999", node.get("topics/failing/messages", text="x")["warnings"][0])

    def test_internal_topics_are_decoded(self) -> None:
        node.create_topic("read")
        node.commit("readers", "read", [42])
        self.assertEqual([value["data"]["offset"] for value in decoded(node, "__consumer_offsets", field="data.group=readers")], [42])

    def test_a_tenant_searches_without_the_operators_schemas(self) -> None:
        node.must("PUT", "tenants/acme", {"settings": {"super.users": "User:admin", "listeners": "LOGIN"}})
        node.must("PUT", "tenants/acme/users/admin", {"password": "p"})
        tenant = Console()
        tenant.address, tenant.headers["Authorization"] = node.address, basic("admin@acme:p")
        value = framed(registry.add(PERSON), b"\x06Ann")
        write("same", [value] * 2)
        self.assertEqual(decoded(node, "same"), [{"nickname": "Ann"}] * 2)
        tenant.must("POST", "topics", {"name": "same"})
        tenant.must("POST", "topics/same/messages", {"value": binary(value)})
        self.assertEqual((decoded(tenant, "same", text="Ann"), decoded(tenant, "same", text="nickname")), ([None], []))
        self.assertNotIn(registry.url, json.dumps(tenant.get("brokers/1/configs")))
        self.assertNotIn(CREDENTIALS, json.dumps(node.get("brokers/1/configs")) + node.broker.log.read_text())
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            calls = [pool.submit(tenant.exchange, "GET", "/api/v1/topics/same/messages?regex=A.n") for _ in range(48)]
            self.assertEqual(len(decoded(node, "same", text="nickname")), 2)
        self.assertLessEqual({call.result()[0].status for call in calls}, {200, 429})

    def test_a_hanging_registry_is_passed_over_and_unknown_ids_are_limited(self) -> None:
        hanging, second = self.enterContext(FakeRegistry()), self.enterContext(FakeRegistry("Bearer t0ken"))
        hanging.responds.clear()
        other = self.enterContext(contextlib.closing(ConsoleNode({
            REGISTRY + "url": f"{hanging.url},{second.url}", REGISTRY + "bearer.auth.token": "t0ken", REGISTRY + "timeout.ms": "1000"})))
        other.start()
        other.create_topic("t", 2)
        other.produce("t", 0, [framed(second.add(PERSON), b"\x06Ann") for _ in range(20)])
        eventually("the second URL is used", lambda: decoded(other, "t") == [{"nickname": "Ann"}] * 20)
        self.assertLess(len(hanging.requests), 20)
        other.produce("t", 1, [framed(number, b"") for number in range(1000, 4000)])
        self.assertEqual(decoded(other, "t", text="absent"), [])
        self.assertLess(len(second.requests), 1500)
        second.responds.clear()
        self.assertEqual(decoded(other, "t", limit=500, until="100", field="nickname"), [{"nickname": "Ann"}] * 20)
        self.assertTrue(all(error.startswith("schema ") for error in decoded(other, "t", partition=1, until="50")))

    def test_credentials_in_the_url_stop_the_start(self) -> None:
        other = self.enterContext(contextlib.closing(ConsoleNode({})))
        with other.broker.file.open("a") as file:
            file.write(f"\n{REGISTRY}url={registry.url.replace('//', f'//{CREDENTIALS}@')}\n")
        done = subprocess.run(other.broker.command(), stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        self.assertIn("must not contain credentials", done.stdout)
        self.assertNotIn(CREDENTIALS, done.stdout)


if __name__ == "__main__":
    unittest.main()
