"""The JSON Schema test suite judges the validator, and the package jsonschema the verdicts.  references_test.py runs this."""

import itertools
import json
import pathlib
import random
from typing import Any

import jsonschema

from harness.fake_registry import framed
from harness.registry import request_for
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

    def test_large_valid_records_pass(self) -> None:
        def kinds(count: int, **more: object) -> list[dict[str, Any]]:
            return [{"properties": {**more, "tag": {"const": f"k{number}"}}, "required": ["tag"]} for number in range(count)]

        chance = random.Random(FIRST_SEED)
        tree: dict[str, Any] = {"tag": "k0"}
        for _ in range(40):
            tree = {"inner": tree, "tag": "k4"}
        for schema, good, bad in (
                ({"items": {"oneOf": [{"const": number, "title": "t"} for number in range(5000)]}},
                 chance.choices(range(5000), k=150_000), [-1]),
                ({"items": {"anyOf": kinds(1000)}}, [{"tag": f"k{chance.randrange(1000)}"} for _ in range(50_000)], [{"tag": "x"}]),
                ({"oneOf": kinds(5, inner={"$ref": "#"})}, tree, {"inner": tree, "tag": "k5"}),
                ({"items": {"pattern": "^[a-z ]{1,2000}$"}}, ["a " * 1000] * 400, ["a" * 2001]),
                ({"items": {"pattern": r"^\p{Lu}\p{L}{1,49}$"}}, ["Z" + "ë" * 49] * 3000, ["zoë"])):
            self.assertEqual(self.validity(schema, [good, bad]), [True, False], str(schema)[:100])

    def test_long_unions_have_the_verdicts_of_the_package(self) -> None:
        for seed in range(FIRST_SEED, FIRST_SEED + 100):
            chance = random.Random(seed)
            constants = [chance.choice(({"const": one}, {"enum": [one, chance.choice(DOCUMENTS)]})) for one in chance.sample(SCALARS, 9)]
            tagged = [{"properties": {"a": one}, "required": chance.choice(([], ["a"])), "type": "object"} for one in constants]
            other = generate(Choices(seed), "xxxx")
            schema = {chance.choice(("oneOf", "anyOf")): [other, *chance.choice((constants, tagged))]}
            self.assertEqual(self.validity(schema, DOCUMENTS), list(map(jsonschema.Draft7Validator(schema).is_valid, DOCUMENTS)), schema)

    def test_patterns_have_the_dialect_of_javascript(self) -> None:
        for pattern, good, bad in ((r"^\s[\s-]$", "\u00a0\v", "a-"), (r"^\S+$", "é", "\u2003"), ("^a[^]b$", "a\nb", "ab"),
                                   ("^[]a]$", "]", "b"), (r"^(?<year>\d{4})$", "2026", "26"), ("^.{3,}$", "ééé", "éé"),
                                   (r"^\ud83d\ude00\u{e9}\u00e9\cJ$", "😀éé\n", "é"),
                                   (r"^\p{Script=Greek}{2}$", "αβ", "αβγ"), (r"^[\p{L} ]{1,50}$", "Zoë E", "1")):
            self.assertEqual(self.validity({"pattern": pattern}, [good, bad]), [True, False], pattern)

    def test_half_of_a_letter_counts_as_one_letter(self) -> None:
        texts = ["\ud83d", "\ude00", "😀", "\ude00\ud83d", "\ud83d😀", "\\ud83d"]
        self.assertEqual(self.validity({"maxLength": 1}, texts), [True] * 3 + [False] * 3)
        self.assertEqual(self.validity({"minLength": 2}, texts), [False] * 3 + [True] * 3)

    def test_a_closed_branch_gains_a_property_that_no_other_branch_has(self) -> None:
        def contact(*postal: str, is_inline: bool) -> dict[str, Any]:
            kinds = {kind: closed(**{name: {"type": "string"} for name in ("name", *names)}) | {"required": ["name"]}
                     for kind, names in (("letter", postal), ("call", ("phone",)))}
            return {"oneOf": list(kinds.values()) if is_inline else [{"$ref": f"#/$defs/{kind}"} for kind in kinds], "$defs": kinds}

        for is_inline in True, False:
            subject = f"contacts-{is_inline}"
            self.registry.add(subject, contact("street", "town", is_inline=is_inline), "JSON")
            for names, is_compatible in (("street", "town", "floor"), True), (("street",), False), (("street", "town", "phone"), False):
                self.assertEqual(not self.registry.problems(subject, contact(*names, is_inline=is_inline), "JSON"), is_compatible, names)

    def test_a_pattern_that_cannot_be_checked_is_named_and_rejects_nothing(self) -> None:
        ahead = {"pattern": "^(?!x)"}
        for schema in (ahead, {"not": ahead}, {"oneOf": [ahead, {"minLength": 1}]}, {"if": ahead, "then": False},
                       {"pattern": r"^[\ud800-\udbff]"}):
            for path in "/compatibility/subjects/t-value/versions", "/subjects/t-value/versions":
                (warning,) = self.registry.must("POST", path, request_for(schema | {"maxLength": 1}, "JSON"))["warnings"]
                self.assertIn("cannot check this pattern: ^", warning)
            self.assertEqual(self.validity(schema | {"maxLength": 1}, ["x", "xx"]), [True, False], schema)

    def test_a_union_with_default_tags_gains_kinds_and_properties(self) -> None:
        def union(kinds: str, **more: object) -> dict[str, Any]:
            return {"oneOf": [{"$ref": f"#/$defs/{kind}"} for kind in kinds],
                    "$defs": {kind: closed(kind={"const": kind, "default": kind}, **more) for kind in kinds}}

        for wider in union("a"), union("ab"), union("abc"), union("abc", note={"type": "string"}):
            self.registry.add("s", wider, "JSON")
        self.assertTrue(self.registry.problems("s", union("ab", note={"type": "string"}), "JSON"))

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
