#!/usr/bin/env python3
# test compat/schemas/inherited tier=deep seconds=900
"""What users of Confluent's registry bring along: other forms of one schema, its settings, and a registry with flaws."""

import json
import random
import unittest
from typing import Any

from harness.commands import try_muir
from harness.fake_registry import framed
from harness.registry import avro_record, request_for
from harness.s3_mock import MockRequest, MockResponse, MockServer
from schemas.registry_case import IDS, RegistryCase
from schemas.variation import FIRST_SEED

ONE, TWO = avro_record(a="int"), avro_record(a="int", b=["null", "string"])


def spelt(value: Any, chance: random.Random, shuffles: bool) -> str:
    """Returns JSON with random spaces and escapes."""
    if isinstance(value, dict):
        keys = chance.sample(list(value), len(value)) if shuffles else value
        return "{" + ", ".join(f"{spelt(key, chance, shuffles)}:{spelt(value[key], chance, shuffles)}" for key in keys) + "\n}"
    if isinstance(value, list):
        return "[ " + ",".join(spelt(one, chance, shuffles) for one in value) + "]"
    if not isinstance(value, str):
        return json.dumps(value)
    forms = ([json.dumps(one)[1:-1], json.dumps(one, ensure_ascii=False)[1:-1], *[f"\\u{ord(one):04X}"] * (ord(one) < 0xd800)]
             for one in value)
    return '"' + "".join(map(chance.choice, forms)) + '"'


def properties(**values: str) -> dict[str, Any]:
    return {"properties": {key.replace("_", ":"): value for key, value in values.items()}}


class Inherited(RegistryCase):
    def test_a_schema_is_found_in_each_equivalent_form(self) -> None:
        registry = self.start()
        for seed in range(FIRST_SEED, FIRST_SEED + 100):
            chance = random.Random(seed)
            text = "".join(chance.choices('a é<"\\/\n😀', k=8))
            inner = avro_record("Inner", **{f"f{seed}": {"type": "long", "x": 1, "y": text}}) | {"namespace": chance.choice(("a", "b"))}
            name = f"{inner['namespace']}.Inner"

            def outer(first: object, name: str = name, text: str = text) -> dict[str, Any]:
                return avro_record("Outer", one=["null", first], two={"type": "array", "items": name}) | {"namespace": "a", "doc": text}

            registry.add(f"inner{seed}", inner)
            references = [{"name": name, "subject": f"inner{seed}", "version": "1"}]
            number = registry.add(f"outer{seed}", outer(name), references=references)
            resolved = registry.get(f"/schemas/ids/{number}?format=resolved")["schema"]
            for body in (request_for(spelt(outer(name), chance, True), references=references),
                         request_for(spelt(outer(inner), chance, True)), request_for(resolved)):
                for end in "", "/versions/":
                    self.assertEqual(registry.must("POST", f"/subjects/outer{seed}{end}", body)["id"], number)
            self.fails(registry.call("POST", f"/subjects/outer{seed}", request_for(outer(inner | {"doc": "other"}))), 40403)
            self.fails(registry.try_add(f"outer{seed}", outer(name)), 42201, "not defined")
            schema = {"title": text, "properties": {text: {"const": text}, "n": {"maximum": 10**30 + seed}}}
            numbers = {registry.add(f"{subject}{seed}", spelt(schema, chance, False), "JSON") for subject in "aab"}
            self.assertEqual([registry.get(f"/schemas/ids/{one}/schema") for one in numbers], [schema])

    def test_a_request_may_choose_the_next_version(self) -> None:
        registry = self.start()
        self.assertEqual([registry.add("s", one) for one in (ONE, TWO)], [1, 2])
        self.assertEqual([registry.add("s", ONE, version=-1) for _ in range(2)], [3, 3])
        for _ in range(2):
            registry.must("POST", "/subjects/s/versions", {"metadata": properties(owner="a,b", team="c") | {"tags": None}})
        self.assertEqual(registry.add("s", ONE), 4)
        self.assertEqual([one.get("metadata") for one in registry.get("/schemas")],
                         [None, None, properties(confluent_version="3"), properties(owner="a,b", team="c") | {"tags": None}])
        registry.add("counted", ONE, metadata=properties(confluent_version="1"))
        registry.add("counted", TWO)
        self.assertEqual(registry.get("/subjects/counted/versions/2")["metadata"], properties(confluent_version="2"))
        self.assertEqual([registry.get(f"/subjects/s/metadata?{query}")["version"]
                          for query in ("key=confluent:version&value=3", "key=owner&key=team&value=a,b&value=c")], [3, 4])
        self.fails(registry.call("GET", "/subjects/s/metadata?key=owner&value=a"), 40403)
        self.fails(registry.call("POST", "/subjects/new/versions", {"metadata": {}}), 42201)

    def test_each_setting_has_its_effect(self) -> None:
        registry = self.start()
        rules = [{"name": name, "expr": text} for name, text in ("a1", "b1", "a2")]
        registry.must("PUT", "/config/", {"defaultMetadata": properties(a="default", b="default"), "validateFields": True,
                                          "overrideMetadata": properties(c="override"), "defaultRuleSet": {"domainRules": rules[:2]},
                                          "validateRules": True})
        more = {"metadata": properties(b="own", c="own", confluent_reserved="b, z"), "ruleSet": {"domainRules": rules[2:]}}
        self.assertEqual([registry.add("s", ONE, "AVRO", **more), registry.add("s", ONE, "AVRO", **more), registry.add("s", ONE)], [1] * 3)
        found = registry.must("POST", "/subjects/s", request_for(ONE, "AVRO", **more))
        self.assertEqual((found["metadata"], found["ruleSet"]),
                         (properties(a="default", b="own", c="override", confluent_reserved="b, z"), {"domainRules": rules[1:]}))
        self.fails(registry.try_add("s", TWO), 40901, "b: the field is reserved")
        self.fails(registry.try_add("s", TWO, metadata={}), 40901, "b: the field is no longer reserved")
        for kind, schema in ("JSON", {"properties": {"z": {}}}), ("PROTOBUF", "message M { optional int32 z = 1; }"):
            self.fails(registry.try_add(kind, schema, kind, **more), 40901, "z: the field is reserved")
        self.fails(registry.try_add("r", ONE, ruleSet={"domainRules": rules}), 42201, "two rules")
        flawed = avro_record(a=["string"])
        self.fails(registry.try_add("f", flawed), 42201, "default")
        registry.must("PUT", "/config/f", {"validateNewSchemas": False})
        self.assertEqual(registry.add("f", flawed), registry.add("f.retry", flawed))

    def test_an_alias_stands_for_its_target(self) -> None:
        registry = self.start()
        number = registry.add("shared", ONE)
        self.side.create_topic("t", configs=IDS)
        registry.must("PUT", "/config/t-value", {"alias": "shared"})
        self.assertEqual((registry.add("t-value", TWO), registry.get("/subjects/t-value/versions/1")["subject"]), (2, "shared"))
        self.assertEqual((registry.get("/subjects"), self.rejected("t", [framed(number, b"\0")])), (["shared"], {}))
        self.fails(registry.call("PUT", "/config", {"alias": "shared"}), 42205)
        self.fails(registry.call("PUT", "/config/u-value", {"alias": ":.c:shared"}), 42205, "default context")
        self.assertIn("is an alias of shared", try_muir("schema", "delete", "t-value", "--yes", "-b", self.side.nodes[0].address).stderr)
        registry.must("PUT", "/config/t-value", {"alias": ""})
        self.fails(registry.call("GET", "/subjects/t-value/versions"), 40401)

    def test_an_import_keeps_the_versions_behind_an_alias(self) -> None:
        def respond(request: MockRequest) -> MockResponse:
            body = routes.get(request.path.replace("/subjects/old/", "/subjects/new/"))
            return MockResponse(404) if body is None else MockResponse(200, json.dumps(body).encode())

        new, old = request_for(ONE, id=5, version=1, subject="new"), request_for(TWO, id=6, version=1, subject="old")
        routes = {"/subjects": ["new", "old"], "/subjects/new/versions": [1], "/subjects/new/versions/1": new, "/schemas": [new, old],
                  "/config/old": {"alias": "new"}}
        url, registry = self.enterContext(MockServer(respond)).url, self.start()
        for added in 2, 0:
            result = json.loads(self.muir("schema", "import", "--from", url, "-o", "json"))
            self.assertEqual((result["added_count"], result["warnings"]), (added, []))
        self.assertEqual((registry.get("/schemas/ids/6/schema"), registry.get("/subjects/old/versions/1")["id"]), (TWO, 5))

    def test_an_import_takes_flaws_and_names_what_it_leaves_out(self) -> None:
        def respond(request: MockRequest) -> MockResponse:
            parts = request.path.split("/")[1:]
            if parts[0] == "subjects":
                return MockResponse(200, json.dumps([list(versions), None, [1], versions.get(parts[-3:][0])][len(parts) - 1]).encode())
            return MockResponse(200, b'{"mode":"READONLY"}') if parts == ["mode", "fixed"] else MockResponse(404)

        lost = [{"name": "P", "subject": "places", "version": 1}]
        versions = {"fixed": request_for(ONE, id=1, version=1), "dangling": request_for('["P"]', id=3, version=1, references=lost),
                    "garbled": request_for("<a/>", "XSD", id=9, version=1)}
        url, registry = self.enterContext(MockServer(respond)).url, self.start()
        for added in 2, 0:
            result = json.loads(self.muir("schema", "import", "--from", url, "-o", "json"))
            self.assertEqual(result["added_count"], added)
            self.assertRegex(" ".join(result["warnings"]), "^Left out version 1 of garbled with the id 9: .*none of")
        self.assertEqual(registry.get("/subjects?deleted=true"), ["dangling", "fixed"])
        self.assertEqual(registry.get("/schemas/ids/3")["references"], lost)
        self.assertEqual((registry.add("fresh", TWO), registry.get("/mode/fixed")), (10, {"mode": "READONLY"}))


if __name__ == "__main__":
    unittest.main()
