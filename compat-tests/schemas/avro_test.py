#!/usr/bin/env python3
# test compat/schemas/avro tier=deep seconds=900
"""Apache Avro's Java library judges the verdicts and the stored texts for generated pairs of schemas."""

import collections
import json
import subprocess
import unittest
from typing import Any

from harness.java_jars import java
from harness.registry import avro_record, request_for
from schemas.registry_case import HERE, RegistryCase
from schemas.variation import FIRST_SEED, Choices

DEFAULTS = {"null": None, "boolean": True, "int": 1, "long": 2**40, "float": 0.3, "double": 2.0, "bytes": "\n", "string": "x",
            "array": [], "map": {}, "enum": "A", "fixed": "a"}
PAIRS_MIN = 10_000


def generate(choose: Choices, at: str, named: list[str]) -> Any:
    kinds = [*DEFAULTS, "named", *["record", "union"] * 3] if len(at) < 4 else [*DEFAULTS][:8] + ["named"] * 2
    kind = choose(at, kinds) if at else "record"
    if kind == "named":
        return choose(f"{at} target", named)
    if kind == "union":
        branches: dict[str, Any] = {}
        for index in range(choose(f"{at} size", (1, 2, 3))):
            known = list(named)
            if not isinstance(one := generate(choose, f"{at}{index}", known), list) and label_of(one) not in branches:
                branches[label_of(one)], named[:] = one, known
        return list(branches.values())
    schema: dict[str, Any] = {**choose(f"{at} extra", ({}, {}, {"z": [1], "doc": "d"}, {"logicalType": "date"})), "type": kind}
    if kind in ("array", "map"):
        schema["items" if kind == "array" else "values"] = generate(choose, f"{at}0", named)
    if kind in ("record", "enum", "fixed"):
        schema |= {"namespace": choose(f"{at} space", ("a", "a", "b.c")), "name": choose(f"{at} name", "NNNM") + at,
                   "aliases": choose(f"{at} aliases", ([], [], [f"N{at}"], [f"a.M{at}"]))}
        named.append(label_of(schema))
    if kind == "fixed":
        schema["size"] = choose(f"{at} size", (1, 2))
    if kind == "enum":
        schema |= {"symbols": list(choose(f"{at} symbols", ("A", "AB", "CBA"))), **choose(f"{at} fallback", ({}, {"default": "A"}))}
    if kind == "record":
        schema["fields"] = [generate_field(choose, f"{at}{index}", named) for index in range(3) if choose(f"{at}{index} has", (1, 1, 0))]
    return schema


def generate_field(choose: Choices, at: str, named: list[str]) -> dict[str, Any]:
    field = {"type": generate(choose, at, named), "name": choose(f"{at} field", "fffg") + at[-1],
             **choose(f"{at} more", ({}, {}, {"aliases": [f"f{at[-1]}"]}, {"y": 1, "aliases": ["g0"], "order": "ignore", "doc": ""}))}
    if field["name"] in field.get("aliases", ()) and choose(f"{at} own alias", range(20)):
        del field["aliases"]
    last = field["type"][-1] if field["type"] and isinstance(field["type"], list) else field["type"]
    if last is not field["type"] and label_of(last) == "map":
        return field  # Java fails when it tries the default {} on a recursive record.
    if isinstance(last, dict) and last["type"] in DEFAULTS and last.get("size", 1) == 1 and choose(f"{at} default", (0, 1, 1)):
        field["default"] = DEFAULTS[last["type"]]
    return field


def label_of(schema: Any) -> str:
    return schema if isinstance(schema, str) else f"{schema['namespace']}.{schema['name']}" if "name" in schema else str(schema["type"])


INVALID = [avro_record("1 x"), avro_record(**{"a-b": "int"}), ["int", "int"], [["int"]], {"type": "fixed", "name": "F"}, "Unknown",
           avro_record(a=["int"]), avro_record(a=avro_record()), {"type": "record", "name": "R"}, {"type": "array"}, avro_record("int"),
           {**avro_record(), "fields": avro_record(a="int")["fields"] * 2}, {"type": "enum", "name": "E", "symbols": ["A", "A"]},
           {"type": "enum", "name": "E", "symbols": ["A"], "default": "B"}]


class Avro(RegistryCase):
    def test_verdicts_and_texts_equal_those_of_java(self) -> None:
        registry = self.start()
        pairs = {('"int"', json.dumps(schema)): -1 for schema in INVALID}
        for seed in range(FIRST_SEED, FIRST_SEED + PAIRS_MIN):
            old, *variants = (json.dumps(generate(Choices(seed, variant), "", [])) for variant in range(9))
            pairs |= {(old, new): seed for new in variants if new != old}
            if len(pairs) >= 1.1 * PAIRS_MIN:
                break
        lines = subprocess.check_output(java(HERE / "avro", str(HERE / "avro/Verdicts.java")), input="\n".join(map("\t".join, pairs)),
                                        text=True)
        counts: collections.Counter[str] = collections.Counter()
        for ((old, new), seed), line in zip(pairs.items(), lines.splitlines(), strict=True):
            stored = registry.get(f"/schemas/ids/{registry.add(str(seed), old)}")["schema"]
            code, result = registry.call("POST", f"/compatibility/subjects/{seed}/versions?verbose=true", request_for(new))
            verdict = "INVALID" if code == 42201 else "COMPATIBLE" if result["is_compatible"] else "INCOMPATIBLE"
            if line.endswith("\tNONE"):  # Java's check throws, although its decoder reads the records.
                counts[f"{verdict} without a verdict of Java"] += 1
                continue
            self.assertEqual(f"{stored}\t{verdict}", line, f"seed {seed}: {result}\n{new}")
            counts[verdict] += 1
        print(dict(counts))
        self.assertGreaterEqual(counts["COMPATIBLE"] + counts["INCOMPATIBLE"], PAIRS_MIN)
        self.assertGreater(min(counts["COMPATIBLE"], counts["INCOMPATIBLE"]), PAIRS_MIN // 4)


if __name__ == "__main__":
    unittest.main()
