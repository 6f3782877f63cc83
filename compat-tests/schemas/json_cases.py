"""The JSON Schema test suite judges the validator, and the package jsonschema the verdicts.  references_test.py runs this."""

import itertools
import json
import pathlib
from typing import Any

import jsonschema

from harness.fake_registry import framed
from schemas.registry_case import PAYLOADS, RegistryCase
from schemas.variation import FIRST_SEED, Choices

SUITE = pathlib.Path("/usr/share/json-schema-test-suite")
SCALARS = [None, True, 0, 1, 2, 2.5, 6, "", "a", "ab", "bcd"]
DOCUMENTS = [*SCALARS, [], {}, [[1]], {"a": {"a": 1}}, {"a": []}, {"a": 1, "b": 1, "ab": 1}, *([one] for one in SCALARS),
             *({key: one} for key in ("a", "b", "ab") for one in SCALARS),
             *(made for one, other in itertools.product((1, "a", None), repeat=2) for made in ([one, other], {"a": one, "b": other}))]
KEYWORDS = {"type": ["string", "integer", "number", "object", "object", "array", ["null", "string"]],
            "enum": [[1], [1, "a"], [1.0, "a", {}]],
            "const": [1, "a"], "minimum": [0, 2], "exclusiveMaximum": [2, 6], "multipleOf": [2, 6, 0.5], "minLength": [1, 2],
            "maxLength": [1, 2],
            "pattern": ["^a", "b"], "minItems": [0, 2], "uniqueItems": [True, False], "required": [["a"], ["b"], []],
            "maxProperties": [1, 2],
            "dependentRequired": [{"a": ["b"]}, {"b": ["a"]}], "maxContains": [1, 2]}
WITH_SCHEMA = ["items", "contains", "additionalProperties", "propertyNames", "not", "if", "then", "else", "unevaluatedProperties"]
WITH_LIST = ["allOf", "anyOf", "oneOf", "prefixItems"]
WITH_NAMES = ["properties", "properties", "patternProperties", "dependentSchemas"]


def generate(choose: Choices, at: str = "") -> Any:
    if at and (leaf := choose(at, [None] * 8 + [True, False])) is not None:
        return leaf
    schema: dict[str, Any] = {} if at else {"$schema": "https://json-schema.org/draft/2020-12/schema"}
    for index in range(choose(f"{at} size", (1, 2) if at else (2, 3, 4))):
        inner = f"{at}{index}"
        key = choose(f"{inner} key", ["type"] * 6 + [*KEYWORDS] + (WITH_SCHEMA + WITH_LIST * 2 + WITH_NAMES) * (2 - len(at) // 2))
        if key in KEYWORDS:
            schema[key] = choose(f"{inner} value", KEYWORDS[key])
        elif key in WITH_SCHEMA:
            is_recursive = key in ("items", "additionalProperties") and choose(f"{inner} ref", (0, 0, 1))
            schema[key] = {"$ref": "#"} if is_recursive else generate(choose, f"{inner}x")
        else:
            parts = {name: generate(choose, inner + name) for name in choose(f"{inner} names", ("a", "b", "ab", "ab"))}
            schema[key] = list(parts.values()) if key in WITH_LIST else parts
    return schema


def closed(**properties: object) -> dict[str, Any]:
    return {"type": "object", "properties": properties, "additionalProperties": False}


class JsonSchema(RegistryCase):
    def setUp(self) -> None:
        self.start().must("PUT", "/config/t-value", {"compatibility": "NONE"})
        self.side.create_topic("t", configs=PAYLOADS)

    def validity(self, schema: object, documents: list[Any], **more: object) -> list[bool]:
        number = self.registry.add("t-value", json.dumps(schema), "JSON", **more)
        reasons = self.rejected("t", [framed(number, json.dumps(one).encode()) for one in documents])
        return [index not in reasons for index in range(len(documents))]

    def test_the_suite_passes(self) -> None:
        remotes = {f"http://localhost:1234/{file.relative_to(SUITE / 'remotes')}": file.read_text()
                   for file in SUITE.glob("remotes/**/*.json")}
        for draft in 4, 6, 7:
            remotes[f"http://json-schema.org/draft-0{draft}/schema"] = json.dumps(getattr(jsonschema, f"Draft{draft}Validator").META_SCHEMA)
        references = [{"name": name, "subject": f"remote{index}", "version": 1} for index, name in enumerate(remotes)]
        for index, text in enumerate(remotes.values()):
            self.registry.add(f"remote{index}", text, "JSON")
        count = 0
        for file in sorted(SUITE.glob("tests/draft[467]/*.json")):
            for group in json.loads(file.read_text()):
                with self.subTest(f"{file}: {group['description']}"):
                    self.assertEqual(self.validity(group["schema"], [one["data"] for one in group["tests"]], references=references),
                                     [one["valid"] for one in group["tests"]])
                count += len(group["tests"])
        print(count, "tests of the suite")
        self.assertGreater(count, 1000)

    def test_a_compatible_schema_accepts_the_old_documents(self) -> None:
        compatible = 0
        for seed in range(FIRST_SEED, FIRST_SEED + 800):
            old, *variants = (generate(Choices(seed, variant, 15)) for variant in range(9))
            validity = list(map(jsonschema.Draft202012Validator(old).is_valid, DOCUMENTS))
            self.assertEqual(self.validity(old, DOCUMENTS), validity, old)
            self.registry.add(str(seed), old, "JSON")
            self.assertEqual(self.registry.problems(str(seed), {**old, "title": "other"}, "JSON"), [], old)
            for new in variants:
                if new != old and not self.registry.problems(str(seed), new, "JSON"):
                    compatible += 1
                    lost = itertools.filterfalse(jsonschema.Draft202012Validator(new).is_valid, itertools.compress(DOCUMENTS, validity))
                    self.assertEqual(list(lost), [], f"\n{old}\n{new}")
        print(compatible, "compatible changes")
        self.assertGreater(compatible, 500)

    def test_each_wider_schema_is_compatible_and_its_reverse_is_not(self) -> None:
        text, null = {"type": "string"}, {"type": "null"}
        events = [{"type": "object", "properties": {name: text}, "required": [name]} for name in "ab"]
        for number, (narrow, wide) in enumerate((
                ({"type": "integer"}, {"type": "number"}), ({"maximum": 1}, {"maximum": 2}), ({"pattern": "a"}, {}),
            ({"enum": [1]}, {"enum": [1, 2]}),
                ({"multipleOf": 4}, {"multipleOf": 2}), ({"uniqueItems": True}, {}), ({"dependencies": {"a": ["b"]}}, {}),
                (text, {"oneOf": [null, text]}), ({"anyOf": [text]}, {"anyOf": [null, text]}), ({"oneOf": events[:1]}, {"oneOf": events}),
                ({"allOf": [text, {"minLength": 1}]}, {"allOf": [text]}), ({"required": ["a"]}, {}), (closed(), {"type": "object"}),
                ({"items": [text], "additionalItems": False}, {"items": [text]}), ({"properties": {"a": text}}, {}),
            (closed(), closed(a=text)),
                (closed(), closed(a={"default": 1}) | {"required": ["a"]}))):
            self.registry.add(str(number), narrow, "JSON")
            self.registry.add(str(number), wide, "JSON")
            self.assertTrue(self.registry.problems(str(number), narrow, "JSON"), narrow)
        self.registry.add("lenient", closed(old=text, inner={"type": "object"}), "JSON")
        changed = closed(inner={"type": "object", "properties": {"added": text}})
        self.fails(self.registry.try_add("lenient", changed, "JSON"), 40901, "inner.added: only the new schema")
        self.registry.must("PUT", "/config/lenient", {"compatibilityPolicy": "lenient"})
        self.registry.add("lenient", changed, "JSON")
