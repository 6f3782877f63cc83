#!/usr/bin/env python3
# test compat/schemas/validation tier=deep seconds=900
"""Topics that reject records without a registered schema, or with a wrong payload."""

import base64
import json
import unittest
import uuid

from harness.exposition import scrape
from harness.fake_registry import framed
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.record_batch import varint
from harness.registry import avro_record
from schemas.registry_case import IDS, PAYLOADS, RegistryCase


class Validation(RegistryCase):
    def test_the_other_rules_of_a_topic_hold_for_compressed_records(self) -> None:
        registry = self.start()
        cases = ({"cleanup.policy": "compact"}, {}), ({"max.decompressed.message.bytes": "500"}, {}), ({}, {"count": 1}), ({}, {"crc": 1})
        for number, (settings, batch) in enumerate(cases):
            value = framed(registry.add(f"ids{number}-value", '"int"'), bytes(1000))
            self.side.create_topic(f"ids{number}", configs=IDS | settings)
            self.side.create_topic(f"plain{number}", configs=settings)
            checked, plain = (self.produce(f"{name}{number}", [value] * 2, is_gzipped=True, **batch) for name in ("ids", "plain"))
            self.assertNotEqual(plain.error_code, "NONE", number)
            self.assertEqual(checked.error_code, plain.error_code, number)

    def test_the_id_must_be_registered_under_the_subject(self) -> None:
        registry = self.start()
        own, other = registry.add("t-value", '"int"'), registry.add("t-key", '"long"')
        self.side.create_topic("t", configs=IDS | {"redpanda.key.schema.id.validation": "true"})
        for is_gzipped, size in (False, 1), (True, 1), (True, 300_000):
            good = framed(own, bytes(size))
            reasons = self.rejected("t", [good, b"text", good, framed(other, b""), framed(99, b""), b""], is_gzipped=is_gzipped)
            self.assertEqual((list(reasons), reasons[3]),
                             ([1, 3, 4, 5], "Invalid value: the schema 2 is not registered under the subject t-value"))
            self.assertEqual(self.rejected("t", [good], is_gzipped=is_gzipped, key=framed(other, b"")), {})
        self.assertIn("Invalid key", self.rejected("t", [framed(own, b"")], key=b"k")[0])
        self.assertEqual(self.produce("t", [b"x"], crc=1).error_code, "CORRUPT_MESSAGE")
        self.assertEqual((len(self.rejected("t", [b"x"] * 500)), self.side.end("t")), (100, 3))
        for number, status in (own, 0), (other, 1):
            guid = base64.b64encode(b"\1" + uuid.UUID(registry.get(f"/schemas/ids/{number}")["guid"]).bytes).decode()
            header = {"key": "__value_schema_id", "value": guid, "value_encoding": "base64"}
            self.muir("produce", "-t", "t", "-J", given='{"value":null}\n' + json.dumps({"value": "x", "headers": [header]}), status=status)
        self.restart()
        self.assertEqual(list(self.rejected("t", [framed(own, b""), b"x"])), [1])
        self.assertIn("confluent.value.schema.validation=true", self.muir("topic", "describe", "t"))
        self.assertIn("true or false", self.muir("config", "set", "--topic", "t", "confluent.value.schema.validation=yes", status=1))
        self.muir("config", "set", "--topic", "t", "confluent.value.schema.validation=false")
        eventually("the validation ends", lambda: not self.rejected("t", [b"x"]))

    def test_the_strategies_use_the_name_of_the_record(self) -> None:
        registry = self.start(has_tenants=True)
        for topic, prefix, strategy in ("a", "", "RecordNameStrategy"), ("b", "b-",
                                                                         "io.confluent.kafka.serializers.subject.TopicRecordNameStrategy"):
            self.side.create_topic(topic, configs=IDS | {"confluent.value.subject.name.strategy": strategy})
            proto = registry.add(f"{prefix}p.B", "package p; message A {} message B {}", "PROTOBUF")
            values = [framed(registry.add(f"{prefix}n.R", avro_record("n.R")), b""),
                      framed(registry.add(f"{prefix}T", {"title": "T"}, "JSON"), b""),
                      framed(proto, b"\2\2"), framed(proto, b"\0"), framed(proto, b"\2\2"),
                      framed(registry.add(f"{topic}-value", '"int"'), b"")]
            self.assertEqual([list(self.rejected(topic, values)) for _ in range(2)], [[3, 5]] * 2)

    def test_a_wrong_payload_names_its_field(self) -> None:
        registry = self.start()
        registry.must("PUT", "/config", {"compatibility": "NONE"})
        self.side.create_topic("t", configs=PAYLOADS)
        doubling = {str(number): {"allOf": [{"$ref": f"#/$defs/{number + 1}"}] * 2} for number in range(40)} | {"40": True}
        for kind, schema, good, bad in (
                ("AVRO", avro_record(a="string", b="boolean"), b"\2x\1",
                 {b"\2\xff\1": "a: ", b"\2x\2": "b: ", b"\2x": "ends early", b"\0\0\0": "longer"}),
                ("AVRO", {"type": "array", "items": "null"}, b"\2\0", {varint(2**60): "too complex"}),
                ("PROTOBUF", "message M { required int32 a = 1; optional M m = 2; }", b"\0\x08\1",
                 {b"\0\x08\1\x12\0": "m.a: the required", b"\0\x0a\0": "a: ", b"\0\x08\1\x18\1": "no field 3", b"\0\x08": "malformed"}),
                ("JSON", {"properties": {"a": {"maximum": 0.3}}}, b'{"a":0.30}', {b'{"a":1}': "a: ", b"{": "JSON", b"[" * 999: "deep"}),
                ("JSON", {"items": {"$ref": "#/$defs/0"}, "$defs": doubling}, b"[]", {b"[1]": "too complex"})):
            number = registry.add("t-value", schema, kind)
            reasons = self.rejected("t", [framed(number, one) for one in (*bad, good)])
            for words, reason in zip(bad.values(), reasons.values(), strict=True):
                self.assertIn(words, reason)

    def test_a_topic_may_only_count(self) -> None:
        port, = free_ports(1)
        number = self.start(1, {"muir.admin.listener": f"127.0.0.1:{port}"}).add("t-value", '"int"')
        self.side.create_topic("t", configs=PAYLOADS | {"muir.schema.validation.count.only": "true"})
        self.assertEqual(self.rejected("t", [framed(number, b"\0"), framed(number, b""), framed(9, b""), b"x"] * 100), {})
        self.assertEqual((self.side.end("t"), scrape(port).value("muir_schema_violations_total", topic="t")), (400, 300))

    def test_a_schema_counts_at_once_on_every_broker(self) -> None:
        self.start(3)
        self.side.create_topic("t", configs=IDS)
        for number in range(30):
            one, other = (self.connect(self.side.addresses[1 + (number + shift) % 3]) for shift in (0, 1))
            added = one.add("t-value", {**avro_record(), "doc": str(number)})
            self.side.produce("t", [framed(added, b"")])
            self.assertEqual(other.get("/subjects/t-value/versions/latest")["id"], added)


if __name__ == "__main__":
    unittest.main()
