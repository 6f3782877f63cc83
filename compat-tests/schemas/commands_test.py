#!/usr/bin/env python3
# test compat/schemas/commands tier=deep seconds=900
"""`muir schema`, and records that the command line writes and reads as JSON."""

import json
import struct
import unittest

from harness.fake_registry import framed
from harness.registry import avro_record
from schemas.registry_case import PAYLOADS, RegistryCase


class Commands(RegistryCase):
    def test_a_tenant_manages_its_schemas(self) -> None:
        self.start(has_tenants=True)
        file = self.folder / "part.PROTO"
        file.write_text('syntax = "proto3";\r\nmessage Part { int32 n = 1; } // Größe\r\n', "utf-8-sig")
        self.muir("schema", "register", "part", file)
        self.assertEqual(self.muir("schema", "get", "part"), 'syntax = "proto3";\n\nmessage Part {\n  int32 n = 1;\n}\n')
        self.muir("schema", "register", "t-value", "-", "--type", "protobuf", "--reference", "part.proto=part:1",
                  given='import "part.proto"; message A {} message B { optional Part part = 1; }')
        self.side.create_topic("t", configs=PAYLOADS)
        self.assertIn("line 2 of standard input: the value does not fit the schema 2: part.m: ", self.muir(
            "produce", "-t", "t", "--value-schema", "latest", "--message", "B", "--key-schema", "part", "-k", "{}", status=1,
            given='{"part":{"n":7}}\n{"part":{"m":7}}'))
        self.assertEqual(self.muir("consume", "-t", "t", "-e", "--decode", "-K", " ", "--field", "part.n>1 and part.n<9"),
                         '{"n":0} {"part":{"n":7}}\n')
        file.write_text("message Part { optional string n = 1; }")
        self.assertIn("Part.n: the new type string", self.muir("schema", "check", "part", file, status=4))
        self.assertIn("NONE", self.muir("schema", "compatibility", "part", "--set", "none"))
        self.muir("schema", "check", "part", file)
        file.write_text("message Part {}", "utf-16")
        self.assertIn("UTF-8", self.muir("schema", "check", "part", file, status=2))
        self.assertIn("failed to read its JSON near byte", self.muir("schema", "check", "part", "-", given='{"type":"object",}', status=2))
        self.assertIn("--yes", self.muir("schema", "delete", "t-value", status=2))
        self.muir("schema", "delete", "t-value", "--yes")
        self.assertEqual(["t-value" in self.muir("schema", "list", *more) for more in ((), ("--deleted",))], [False, True])
        self.muir("schema", "delete", "t-value", "--version", 1, "--permanent", "--yes")
        self.assertIn("not found", self.muir("schema", "get", "--id", 2, status=1))

    def test_an_import_keeps_ids_and_may_be_repeated(self) -> None:
        source, url = self.start(), f"http://{self.side.bootstrap}"
        source.add("z", avro_record())
        for schema in ["R"], ["R", "null"]:
            source.add("a%2Fb", schema, references=[{"name": "R", "subject": "z", "version": 1}])
        source.add(":.c:s", {}, "JSON", metadata={"properties": {"a": "b"}})
        source.must("DELETE", "/subjects/a%2Fb/versions/1")
        source.must("PUT", "/config/z", {"compatibility": "FULL"})
        copy = self.start(has_tenants=True)
        self.assertEqual([json.loads(self.muir("schema", "import", "--from", url, "-o", "json"))["added_count"] for _ in range(2)], [4, 0])
        for path in "/schemas?subjectPrefix=:*:&deleted=true", "/config/z", "/mode", "/contexts/.c/mode":
            self.assertEqual(copy.get(path), source.get(path))
        self.assertEqual((copy.add("own", '"int"'), source.add("late", '"long"')), (4, 4))
        end = self.side.end("_schemas")
        self.assertIn("id 4 of late has another schema", self.muir("schema", "import", "--from", url, status=1))
        self.assertEqual(self.side.end("_schemas"), end)

    def test_a_repeated_import_says_what_it_has_changed(self) -> None:
        source, url = self.start(), f"http://{self.side.bootstrap}"
        source.add("s", '"int"')
        copy = self.start()
        self.muir("schema", "import", "--from", url)
        copy.must("PUT", "/config", {"compatibility": "NONE"})
        source.must("DELETE", "/subjects/s")
        warnings = json.loads(self.muir("schema", "import", "--from", url, "-o", "json"))["warnings"]
        self.assertRegex(" ".join(warnings), "1 of s is now softly deleted.* from NONE to BACKWARD")

    def test_an_imported_flaw_does_not_block_the_next_version(self) -> None:
        registry = self.start()
        fields = [{"name": "a", "type": "string", "default": None}, {"name": "b", "type": "int", "default": 0}]
        registry.must("PUT", "/mode", {"mode": "IMPORT"})
        registry.add("s", avro_record() | {"fields": fields[:1]}, id=7)
        registry.must("DELETE", "/mode")
        self.assertEqual(registry.add("s", avro_record() | {"fields": fields}), 8)
        self.assertEqual(registry.add("retries", avro_record() | {"fields": fields[:1]}), 7)
        self.fails(registry.try_add("new", avro_record() | {"fields": fields[::-1]}), 42201, "default")

    def test_all_spellings_of_an_option_are_one_schema(self) -> None:
        registry = self.start()
        head = """syntax = "proto3"; package p; import "google/protobuf/descriptor.proto"; message Rule { int32 a = 1; double b = 2; }
                  extend google.protobuf.FieldOptions { Rule rule = 50001; }"""
        options = "(rule).b = 2.0, (rule).a = 1", "(p.rule) = {a: 0x1, b: 2}", "(rule).a = 2, (rule).b = 2"
        self.assertEqual([registry.add("s", f"{head} message M {{ int32 n = 1 [{one}]; }}", "PROTOBUF") for one in options], [1, 1, 2])
        self.assertEqual(registry.add("s", registry.get("/schemas/ids/1?format=serialized")["schema"], "PROTOBUF"), 1)

    def test_a_windows_file_is_written_without_losing_digits(self) -> None:
        self.start().add("t-value", ["null", "float", "double"])
        self.side.create_topic("t")
        self.muir("produce", "-t", "t", "--value-schema", "latest", given="0.123456789012\r\n\r\n" * 11)
        self.muir("topic", "delete-records", "t", "--before-offset", "010", "--yes")
        self.assertEqual(self.muir("consume", "-t", "t", "-e", "--decode"), "0.123456789012\n")

    def test_numbers_are_not_taken_for_schema_ids(self) -> None:
        number = self.start().add("t-value", avro_record(state="string"))
        self.side.create_topic("t")
        self.produce("t", [struct.pack(">q", step * 19_000_003) for step in range(300)] + [framed(number, b"\x08lost")])
        done = self.side.try_muir("consume", "-t", "t", "-e", "--field", "state=lost", "-f", "%o")
        self.assertEqual((done.stdout, done.stderr), ("300", ""))


if __name__ == "__main__":
    unittest.main()
