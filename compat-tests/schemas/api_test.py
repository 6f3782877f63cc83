#!/usr/bin/env python3
# test compat/schemas/api tier=deep seconds=900
"""The routes, parameters and error codes of Confluent's REST API."""

import hashlib
import json
import socket
import unittest
import uuid

from harness.registry import avro_record, request_for
from schemas.registry_case import RegistryCase

ONE, TWO, WRONG = avro_record(a="int"), avro_record(a="int", b=["null", "string"]), avro_record(a="int", c="string")
STORED = json.dumps(ONE, separators=(",", ":"))


class Api(RegistryCase):
    def setUp(self) -> None:
        self.start()

    def test_schemas_are_registered_and_found(self) -> None:
        registry = self.registry
        self.assertEqual((registry.get("/subjects"), self.side.topics()), ([], {}))
        self.assertEqual([registry.add("s", ONE, metadata=None, ruleSet=None), registry.add("s", TWO), registry.add("s", ONE),
                          registry.add("a%2Fb", STORED)], [1, 2, 1, 1])
        guid = str(uuid.UUID(hashlib.md5(STORED.encode()).hexdigest()))
        bare = {"guid": guid, "schema": STORED}
        first = {"subject": "s", "version": 1, "id": 1, **bare}
        for path, expected in {
                "/": {}, "/schemas/ids/1?subject=s&fetchMaxId=false": bare, "/schemas/ids/1?fetchMaxId=true": {**bare, "maxId": 2},
                f"/schemas/guids/{guid}": bare, "/schemas/ids/1/schema": ONE, "/subjects/s/versions/1": first,
                "/subjects/s/versions/-1/schema": TWO, "/subjects/s/versions/latest/schema": TWO, "/subjects/": ["a/b", "s"],
                "/subjects?subjectPrefix=a": ["a/b"], "/subjects?offset=1&limit=-1": ["s"], "/subjects/s/versions?limit=1": [1],
                "/schemas/ids/1/subjects": ["a/b", "s"], "/schemas/ids/2/versions": [{"subject": "s", "version": 2}],
                "/schemas?subjectPrefix=s&limit=1": [first], "/schemas/types": ["JSON", "PROTOBUF", "AVRO"], "/contexts": ["."],
                "/associations/resources/-/t?resourceType=topic&associationType=value": []}.items():
            self.assertEqual(registry.get(path), expected, path)
        self.assertEqual([one["id"] for one in registry.get("/schemas?latestOnly=true")], [1, 2])
        self.assertEqual(registry.must("POST", "/subjects/s?normalize=False", {"schema": json.dumps(ONE)}), first)
        self.assertEqual(registry.get("/v1/metadata/id")["scope"]["clusters"]["kafka-cluster"], self.side.cluster.cluster_id)
        self.assertIn("version", registry.get("/v1/metadata/version"))

    def test_each_mistake_has_its_code(self) -> None:
        self.registry.add("s", ONE)
        for code, method, path, body in (
                (40401, "GET", "/subjects/x/versions", None), (40401, "POST", "/subjects/x", request_for(ONE)),
                (40402, "GET", "/subjects/s/versions/2", None), (40403, "GET", "/schemas/ids/9", None),
                (40403, "POST", "/subjects/s", request_for(TWO)), (40408, "GET", "/config/s", None), (40409, "GET", "/mode/s", None),
                (40901, "POST", "/subjects/s/versions", request_for("{}", "JSON")),
            (42201, "POST", "/subjects/s/versions", {"schema": ONE}),
                (42201, "POST", "/subjects/s/versions", request_for(TWO, version=3)), (42202, "GET", "/subjects/s/versions/0", None),
                (42203, "PUT", "/config", {"compatibility": "SOME"}), (42204, "PUT", "/mode", {"mode": "x"}),
                (42205, "POST", "/subjects/s/versions", request_for(TWO, id=7)),
            (42207, "POST", "/subjects/s/versions", request_for(ONE, id=7)),
                (42208, "POST", "/subjects/a%00/versions", request_for(ONE)), (42208, "POST", "/subjects/:.c:/versions", request_for(ONE)),
                (400, "PUT", "/config", b"{"), (400, "GET", "/subjects?limit=x", None), (404, "GET", "/other", None),
                (405, "DELETE", "/subjects/s/versions/", None), (405, "PUT", "/subjects", {})):
            with self.subTest(method=method, path=path):
                self.fails(self.registry.call(method, path, body), code)
        self.assertEqual(self.side.end("_schemas"), 1)

    def test_oversized_deep_and_circular_schemas_are_rejected(self) -> None:
        for code, words, schema, kind in (
                (42209, "bytes", '"int"' + " " * 1_100_000, "AVRO"), (413, "2 MiB", " " * 9_000_000, "AVRO"),
                (42201, "deep", "[" * 50_000, "AVRO"), (42201, "deep", "message M {" * 50_000, "PROTOBUF"),
                (42201, "deep", '{"not":' * 50_000, "JSON"), (42201, "circular", {"allOf": [{"$ref": "#"}]}, "JSON"),
                (42201, "neither in the schema", {"$ref": "http://127.0.0.1:1/x"}, "JSON"), (42201, "JSON", "not json", "JSON"),
                (42201, "needs a reference", 'import "self.proto";', "PROTOBUF"), (42201, "none of", "<a/>", "XSD")):
            self.fails(self.registry.try_add("s", schema, kind), code, words)
        self.fails(self.registry.try_add("s", ONE, references=[{"name": "R", "subject": "s", "version": 1}]), 42201, "does not exist")
        wide = {"anyOf": [{"minLength": number, "maxLength": number} for number in range(3000)]}
        self.registry.add("wide", wide, "JSON")
        self.fails(self.registry.try_add("wide", {**wide, "title": "x"}, "JSON"), 40901, "too complex")

    def test_each_level_compares_in_its_direction(self) -> None:
        registry = self.registry
        self.assertEqual(registry.must("PUT", "/config", {"compatibility": "none"}), {"compatibility": "NONE"})
        for kind in "string", "long":
            registry.add("s", avro_record(a=kind))
        for level, accepted in {"NONE": "int long double", "BACKWARD": "long double", "FORWARD": "int long", "FULL": "long",
                                "BACKWARD_TRANSITIVE": "", "FORWARD_TRANSITIVE": "", "FULL_TRANSITIVE": ""}.items():
            registry.must("PUT", "/config/s", {"compatibility": level})
            self.assertEqual(registry.get("/config/s"), {"compatibilityLevel": level})
            self.assertEqual([kind for kind in ("int", "long", "double") if not registry.problems("s", avro_record(a=kind))],
                             accepted.split())
        self.assertEqual([registry.must("POST", f"/compatibility/subjects/s/versions/{version}?normalize=true",
                                        request_for(avro_record(a="bytes")))
                          for version in (1, "latest")], [{"is_compatible": True}, {"is_compatible": False}])
        self.assertEqual(registry.must("DELETE", "/config/s"), {"compatibilityLevel": "FULL_TRANSITIVE"})
        self.assertEqual(registry.get("/config/s?defaultToGlobal=true"), {"compatibilityLevel": "NONE"})
        registry.must("DELETE", "/config")
        self.assertEqual(registry.get("/config"), {"compatibilityLevel": "BACKWARD"})
        registry.add("n", avro_record("Outer", inner=["null", ONE]))
        self.fails(registry.try_add("n", avro_record("Outer", inner=["null", WRONG])), 40901,
                   "inner.c: the field has no default in the new")

    def test_normalization_ignores_order(self) -> None:
        self.assertEqual(self.registry.add("p", {"type": "string"}), self.registry.add("p", '"string"'))
        for kind in "AVRO", "JSON":
            one, other = ({"type": "string", **dict.fromkeys(keys, 0.3)} for keys in ("xy", "yx"))
            added = self.registry.must("POST", f"/subjects/{kind}/versions?normalize=true", request_for(other, kind))
            self.assertEqual(self.registry.get(f"/schemas/ids/{added['id']}")["schema"], json.dumps(one, separators=(",", ":")))
            self.assertEqual(self.registry.call("POST", f"/subjects/{kind}", request_for(other, kind))[0], 200 if kind == "AVRO" else 40403)
            self.assertEqual(self.registry.must("POST", f"/subjects/{kind}?normalize=true", request_for(other, kind))["id"], added["id"])
            self.registry.must("PUT", f"/config/{kind}", {"normalize": True})
            self.assertEqual(self.registry.add(kind, other, kind), added["id"])

    def test_deletion_is_soft_first(self) -> None:
        registry = self.registry
        self.assertEqual([registry.add("s", one) for one in (ONE, TWO)], [1, 2])
        registry.must("PUT", "/config/s", {"compatibility": "FULL"})
        self.fails(registry.call("DELETE", "/subjects/s?permanent=true"), 40405)
        self.fails(registry.call("DELETE", "/subjects/s/versions/2?permanent=true"), 40407)
        self.assertEqual(registry.must("DELETE", "/subjects/s/versions/latest"), 2)
        self.fails(registry.call("DELETE", "/subjects/s/versions/2"), 40406)
        self.assertEqual([registry.get(f"/subjects/s/versions?{flag}=true") for flag in ("x", "deleted", "deletedOnly")],
                         [[1], [1, 2], [2]])
        self.assertEqual(registry.get("/subjects/s/versions/2?deleted=true"),
                         registry.must("POST", "/subjects/s?deleted=true", request_for(TWO)))
        self.assertEqual((registry.get("/schemas/ids/2/schema"), len(registry.get("/schemas?deleted=true"))), (TWO, 2))
        self.assertEqual((registry.add("s", TWO), registry.get("/subjects/s/versions?deleted=true")), (2, [1, 3]))
        self.assertEqual(registry.must("DELETE", "/subjects/s"), [1, 3])
        self.fails(registry.call("DELETE", "/subjects/s"), 40404)
        self.assertEqual([registry.get(f"/subjects?{flag}=true") for flag in ("x", "deleted", "deletedOnly")], [[], ["s"], ["s"]])
        self.assertEqual([registry.must("DELETE", f"/subjects/s{path}?permanent=true") for path in ("/versions/3", "")], [3, [1]])
        self.fails(registry.call("GET", "/config/s"), 40408)
        self.fails(registry.call("GET", "/schemas/ids/1"), 40403)
        self.assertEqual(registry.add("s", WRONG), 3)

    def test_a_reference_keeps_its_target(self) -> None:
        registry = self.registry
        for kind, name, part, whole in (
                ("AVRO", "R", ONE, avro_record("W", r="R")),
            ("JSON", "parts/r.json", {"type": "string"}, {"items": {"$ref": "parts/r.json"}}),
                ("PROTOBUF", "r.proto", "message R {}", 'import "r.proto"; message W { optional R r = 1; }')):
            registry.add("part", part, kind)
            self.fails(registry.try_add("whole", whole, kind), 42201)
            number = registry.add("whole", whole, kind, references=[{"name": name, "subject": "part", "version": -1}])
            self.assertEqual(registry.get(f"/schemas/ids/{number}")["references"], [{"name": name, "subject": "part", "version": 1}])
            self.assertEqual(registry.get("/subjects/part/versions/1/referencedby"), [number])
            for flag in "false", "true":
                for path in "part", "part/versions/1":
                    self.fails(registry.call("DELETE", f"/subjects/{path}?permanent={flag}"), 42206)
                for subject in "whole", "part":
                    registry.must("DELETE", f"/subjects/{subject}?permanent={flag}")

    def test_modes(self) -> None:
        registry = self.registry
        registry.add("s", ONE)
        registry.must("PUT", "/mode/open", {"mode": "READWRITE"})
        for mode, code in ("READONLY_OVERRIDE", 42205), ("READONLY", 200), ("FORWARD", 200):
            self.assertEqual(registry.must("PUT", "/mode", {"mode": mode}), registry.get("/mode/s?defaultToGlobal=true"))
            self.assertEqual([registry.add("s", ONE), registry.try_add("s", TWO)[0], registry.try_add("open", ONE)[0]], [1, 42205, code])
            self.fails(registry.call("DELETE", "/subjects/s"), 42205, mode)
        self.fails(registry.call("PUT", "/mode", {"mode": "IMPORT"}), 42205, "force")
        registry.must("PUT", "/mode?force=true", {"mode": "IMPORT"})
        self.assertEqual([registry.add("s", WRONG, id=100, version=7) for _ in range(2)], [100, 100])
        for taken in {"id": 100}, {"id": 5, "version": 7}, {}:
            self.fails(registry.try_add("s", TWO, "AVRO", **taken), 42205)
        self.assertEqual([registry.must("DELETE", path)["mode"] for path in ("/mode/open", "/mode")], ["READWRITE", "IMPORT"])
        self.assertEqual((registry.get("/mode"), registry.add("s", TWO), registry.get("/subjects/s/versions")),
                         ({"mode": "READWRITE"}, 101, [1, 7, 8]))

    def test_a_context_has_its_own_ids(self) -> None:
        registry = self.registry
        self.assertEqual([registry.add(":.:s", ONE), registry.add(":.test:s", WRONG), registry.add(":.test:t", TWO)], [1, 1, 2])
        for path, expected in {"/contexts": [".", ".test"], "/subjects": [":.test:s", ":.test:t", "s"], "/schemas/ids/1/schema": ONE,
                               "/contexts/.test/schemas/ids/1/schema": WRONG, "/schemas/ids/1/schema?subject=:.test:s": WRONG,
                               "/schemas/ids/2/schema?subject=t": TWO, "/contexts/.test/subjects/s/versions/1/schema": WRONG,
                               "/contexts/.test/subjects": [":.test:s", ":.test:t"], "/subjects?subjectPrefix=:.:": ["s"]}.items():
            self.assertEqual(registry.get(path), expected, path)
        registry.must("PUT", "/contexts/.test/config", {"compatibility": "NONE"})
        self.assertEqual([registry.try_add(subject, '"int"')[0] for subject in ("s", ":.test:s")], [40901, 200])

    def test_metadata_and_rules_are_stored(self) -> None:
        more = {"metadata": {"properties": {"major": "1"}}, "ruleSet": {"domainRules": [{"name": "x"}]}}
        self.assertEqual([self.registry.add("s", ONE, "AVRO", **more), self.registry.add("s", ONE), self.registry.add("s", TWO)], [1, 1, 2])
        self.assertLessEqual(more.items(), self.registry.get("/schemas/ids/2").items())
        self.registry.must("PUT", "/config/s", {"compatibilityGroup": "major"})
        self.assertEqual([self.registry.try_add("s", WRONG, metadata={"properties": {"major": one}})[0] for one in "12"], [40901, 200])

    def test_http_in_its_other_forms(self) -> None:
        for content in "application/json; charset=utf-8", "application/vnd.schemaregistry+json", "application/octet-stream", "text/plain":
            self.registry.headers["Content-Type"] = content
            self.assertEqual(self.registry.try_add("s", ONE)[0], 415 if content == "text/plain" else 200)
        self.assertEqual(self.registry.exchange("HEAD", "/subjects"), (200, b""))
        body = json.dumps(request_for(ONE)).encode()
        with socket.create_connection((self.registry.connection.host, self.registry.connection.port),
                                      60) as raw, raw.makefile("rb") as replies:
            for byte in b"POST /subjects/s HTTP/1.1\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n\r\n":
                raw.sendall(bytes([byte]))
            self.assertIn(b"100 Continue", replies.readline())
            raw.sendall(b"%x\r\n%s\r\n0\r\n\r\n" % (len(body), body) + b"GET /subjects HTTP/1.1\r\n\r\n" * 300 + b"\0\0\0\1x\r\n\r\n")
            text = replies.read()
        self.assertEqual([text.count(part) for part in (b'"version":1', b'["s"]', b"400 Bad Request")], [1, 300, 1])


if __name__ == "__main__":
    unittest.main()
