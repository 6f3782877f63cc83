"""protoc judges the parser, and Protobuf's library the verdicts and the JSON.  references_test.py runs this."""

import base64
import importlib.resources
import json
import os
import pathlib
import random
import re
from typing import Any

import google.type
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, unknown_fields
from google.protobuf.message import DecodeError
from grpc_tools import protoc

from harness.fake_registry import framed
from harness.registry import request_for
from schemas.registry_case import HERE, PAYLOADS, RegistryCase
from schemas.variation import FIRST_SEED, Choices

INCLUDES = [pathlib.Path(str(importlib.resources.files("grpc_tools")), "_proto"), pathlib.Path(*google.type.__path__).parents[1]]
SAMPLES = {file.stem: file.read_text() for file in sorted(HERE.glob("protos/*.proto"))}
VALUES = {"int32": 1, "uint64": 1, "bool": True, "E": 1, "sint32": 1, "sint64": 1, "string": "x", "bytes": "eA==", "fixed32": 1,
          "sfixed32": 1,
          "float": 1, "fixed64": 1, "A": {"a": 1}, "B": {"b": "x"}}


def generate(choose: Choices) -> tuple[str, list[dict[str, object]]]:
    """Returns a file, and records that have all its fields."""
    lines: dict[str, list[str]] = {"": [], "x": [], "y": []}
    records: list[dict[str, object]] = [{}]
    members: dict[str, list[dict[str, object]]] = {}
    for number in (one for one in range(1, 6) if choose(f"{one} has", (1, 1, 0))):
        kind, label = choose(f"{number} type", [*VALUES]), choose(f"{number} label",
                                                                  ("optional", "optional", "required", "repeated", "x", "x", "y"))
        lines[label if label in lines else ""].append(f"{'' if label in lines else label} {kind} f{number} = {number};")
        value = {f"f{number}": [VALUES[kind]] if label == "repeated" else VALUES[kind]}
        members.setdefault(label if label in lines else str(number), [] if label == "required" else [{}]).append(value)
    for options in members.values():
        records = [record | option for record in records for option in options]
    body = " ".join(f"oneof {name} {{ {' '.join(part)} }}" if name else " ".join(part) for name, part in lines.items() if part)
    return (f'syntax = "proto2"; message M {{ {body} }} enum E {{ Z = 0; O = 1; }}'
            "message A { optional int32 a = 1; } message B { optional string b = 1; }"), records


class Protobuf(RegistryCase):
    def setUp(self) -> None:
        self.start()

    def compile(self, text: str) -> Any:
        """Returns the descriptors of the imports and of the file, or None."""
        (self.folder / "default").write_text(text)
        saved = os.dup(2)
        with open(self.folder / "errors", "w") as errors:
            os.dup2(errors.fileno(), 2)
            status = protoc.main(["", *(f"-I{one}" for one in (self.folder, *INCLUDES)), f"-o{self.folder}/set", "--include_imports",
                                  "default"])
        os.dup2(saved, 2)
        os.close(saved)
        return None if status else descriptor_pb2.FileDescriptorSet.FromString((self.folder / "set").read_bytes()).file

    def class_of(self, text: str, name: str) -> Any:
        pool = descriptor_pool.DescriptorPool()
        for file in self.compile(text):
            pool.Add(file)
        return message_factory.GetMessageClass(pool.FindMessageTypeByName(name))

    def test_texts_and_descriptors_are_those_of_protoc(self) -> None:
        public = {file.stem: re.sub(r"package google.\w+;", "package copy;", file.read_text())
                  for file in INCLUDES[1].glob("google/type/*.proto")}
        self.assertGreater(len(public), 15)
        for name, text in (SAMPLES | public).items():
            with self.subTest(name):
                expected = self.compile(text)[-1]
                encoded = base64.b64encode(expected.SerializeToString()).decode()
                for subject, first, second in (name, text, encoded), (f":.c:{name}", encoded, text):
                    number = self.registry.add(subject, first, "PROTOBUF")
                    self.assertEqual(self.registry.add(subject, second, "PROTOBUF"), number)
                    served = self.registry.get(f"/schemas/ids/{number}?subject={subject}&format=serialized")["schema"]
                    self.assertEqual(descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(served)), expected)
                    self.assertEqual(self.registry.get(f"/subjects/{subject}/versions/1?format=serialized")["schema"], served)
                self.assertEqual(self.compile(self.registry.get(f"/subjects/{name}/versions/1")["schema"])[-1], expected)

    def test_all_of_descriptor_proto_is_known(self) -> None:
        def names_in(scope: str, messages: Any) -> list[str]:
            return [name for one in messages for full in [f"{scope}.{one.name}"]
                    for name in (full, *(f"{full}.{inner.name}" for inner in one.enum_type), *names_in(full, one.nested_type))]

        names = names_in("google.protobuf", self.compile('import "google/protobuf/descriptor.proto";')[0].message_type)
        fields = " ".join(f"optional {name} f{number} = {number};" for number, name in enumerate(names, 1))
        text = f'syntax = "proto2"; import "google/protobuf/descriptor.proto"; message M {{ {fields} }}'
        number, file = self.registry.add("t-value", text, "PROTOBUF"), self.compile(SAMPLES["new"])[-1]
        self.side.create_topic("t", configs=PAYLOADS)
        key = f"f{names.index(file.DESCRIPTOR.full_name) + 1}"
        record = self.class_of(text, "M")()
        getattr(record, key).MergeFromString(file.SerializeToString())
        self.assertEqual(self.rejected("t", [framed(number, b"\0" + record.SerializeToString())]), {})
        self.assertEqual(json_format.ParseDict(json.loads(self.muir("consume", "-t", "t", "-e", "--decode"))[key], type(file)()), file)

    def test_an_imported_message_may_move_to_another_package(self) -> None:
        codes = []
        for package, kind in ("a", "int32"), ("b", "int64"), ("c", "string"):
            self.registry.add(package, f"package {package}; message Part {{ optional {kind} n = 1; }}", "PROTOBUF")
            codes.append(self.registry.try_add("s", f'import "p.proto"; message M {{ optional {package}.Part p = 1; }}', "PROTOBUF",
                                               references=[{"name": "p.proto", "subject": package, "version": 1}])[0])
        self.assertEqual(codes, [200, 200, 40901])

    def test_it_accepts_what_protoc_accepts(self) -> None:
        chance, accepted = random.Random(FIRST_SEED), 0
        # Custom options are not checked, so the samples lose them.
        plain = [re.sub(r", \(old[^\]]*|//.*|/\*.*", "", text) for text in SAMPLES.values()]
        for _ in range(2000):
            tokens = re.findall(r""""(?:\\.|[^"])*"|'[^']*'|[\w.]+|\S""", chance.choice(plain))
            at = chance.randrange(4, len(tokens))
            similar = [one for one in tokens if (one[0].isdigit(), one[0].isalpha()) == (tokens[at][0].isdigit(), tokens[at][0].isalpha())]
            tokens[at] = chance.choice([*chance.choices(similar, k=4), "", f"{chance.choice(tokens)} {tokens[at]}"])
            text = " ".join(tokens)
            code, result = self.registry.call("POST", "/compatibility/subjects/s/versions", request_for(text, "PROTOBUF"))
            accepted += code == 200
            with self.subTest(" ".join(tokens[at - 4:at + 5])):
                self.assertEqual(code == 200, self.compile(text) is not None, f"{result} {(self.folder / 'errors').read_bytes()!r}")
        print(accepted, "of 2000 changed files are valid")
        self.assertGreater(accepted, 200)

    def test_a_compatible_schema_reads_the_old_records(self) -> None:
        compatible = 0
        for seed in range(FIRST_SEED, FIRST_SEED + 300):
            (old, records), *variants = (generate(Choices(seed, variant, 15)) for variant in range(9))
            self.registry.add(str(seed), old, "PROTOBUF")
            writer = self.class_of(old, "M")
            for new in {text for text, _ in variants if text != old and not self.registry.problems(str(seed), text, "PROTOBUF")}:
                compatible += 1
                reader = self.class_of(new, "M")
                for record in records:
                    written = json_format.ParseDict(record, writer())
                    read = reader.FromString(written.SerializeToString())
                    skipped = {one.field_number for one in unknown_fields.UnknownFieldSet(read)} & set(reader.DESCRIPTOR.fields_by_number)
                    self.assertEqual((writer.FromString(read.SerializeToString()), skipped), (written, set()), f"\n{old}\n{new}")
        print(compatible, "compatible changes")
        self.assertGreater(compatible, 300)

    def test_large_records_and_their_beginnings_have_the_verdicts_of_the_library(self) -> None:
        text = ('syntax = "proto3"; message M { repeated sint64 numbers = 1; repeated string texts = 2; map<string, M> named = 3;'
                "repeated M parts = 4; double real = 5; }")
        number, kind, chance = self.registry.add("t-value", text, "PROTOBUF"), self.class_of(text, "M"), random.Random(FIRST_SEED)
        self.side.create_topic("t", configs=PAYLOADS)

        def fill(record: Any, depth: int) -> Any:
            record.numbers.extend(chance.getrandbits(chance.randrange(1, 63)) for _ in range(chance.randrange(4)))
            record.texts.extend("".join(chance.choices("aé😀", k=3)) for _ in range(chance.randrange(3)))
            record.real = chance.choice((0, 0.5))
            for _ in range(chance.randrange(3) if depth else 0):
                fill(chance.choice((record.parts.add, lambda: record.named[str(chance.random())]))(), depth - 1)
            return record

        def is_valid(payload: bytes) -> bool:
            try:
                kind.FromString(payload)
            except DecodeError:
                return False
            return True

        for size in 1000, 100_000, 1_000_000:
            whole = bytearray()
            while len(whole) < size:
                whole += fill(kind(), 5).SerializeToString()
            for payload in (bytes(whole), b"\x22\0" * (size // 2), *(bytes(whole[:chance.randrange(size)]) for _ in range(10))):
                self.assertEqual(not self.rejected("t", [framed(number, b"\0" + payload)]), is_valid(payload), (size, len(payload)))
            self.assertTrue(is_valid(bytes(whole)))

    def test_json_is_written_and_read_as_by_the_library(self) -> None:
        item = {"note_text": "", "sizes": ["-1", "300"], "raw": "/wA=", "price": 0.3}
        order = {"count": str(2**64 - 1), "items": {"-3": item}, "state": "NEW", "span": "-1.500s", "mask": "a,b.c", "wrapped": 0,
                 "free": {"x": [1.5, None, "y", {"z": True}]}, "at": "2026-03-14T09:26:53.589Z",
                 "details": [{"@type": "x/shop.Order.Item", **item}, {"@type": "x/google.protobuf.Duration", "value": "3s"}]}
        old = {"a": 0, "c": [1, 2], "g": {"s": "x"}, "by_name": {"k": "B"}, "[old.style.more]": True}
        for name, message, indexes, record in ("new", "shop.Order", b"\0", order), ("old", "old.style.M", b"\2\2", old), (
                "edition", "M", b"\0", {"a": 0, "inner": {"a": 1}}):
            number, kind = self.registry.add(f"{name}-value", SAMPLES[name], "PROTOBUF"), self.class_of(SAMPLES[name], message)
            self.side.create_topic(name, configs=PAYLOADS)
            self.muir("produce", "-t", name, "--value-schema", "latest", "--message", message, given=json.dumps(record))
            expected = json_format.ParseDict(record, kind(), descriptor_pool=kind.DESCRIPTOR.file.pool)
            self.assertIn(framed(number, indexes + expected.SerializeToString()), self.side.batches(name)[0])
            self.assertEqual(json.loads(self.muir("consume", "-t", name, "-e", "--decode")), record)
