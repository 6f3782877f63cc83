#!/usr/bin/env python3
# test compat/schemas/topic tier=deep seconds=900
"""The topic _schemas: its format, other writers, its protection, and links."""

import json
import unittest

from harness.links import Linked
from harness.polling import eventually
from harness.registry import ENABLED, avro_record
from harness.tenants.belongings import join
from schemas.registry_case import IDS, RegistryCase


def key_of(kind: str, subject: str | None, **version: int) -> str:
    return json.dumps({"keytype": kind, "subject": subject, **version, "magic": len(version)}, separators=(",", ":"))


def version_of(subject: str, number: int, text: str, **more: object) -> dict[str, object]:
    return {"key": key_of("SCHEMA", subject, version=1), "value": {"subject": subject, "version": 1, "id": number, "schema": text, **more}}


class Topic(RegistryCase):
    def write(self, *records: object) -> None:
        self.muir("produce", "-t", "_schemas", "-J", given="\n".join(map(json.dumps, records)))

    def compacted(self) -> dict[str, str]:
        last = dict(line.split("\t") for line in self.muir("consume", "-t", "_schemas", "-e", "-K", "\\t").splitlines())
        return {key: value for key, value in last.items() if value}

    def test_the_topic_of_another_registry_is_taken_over(self) -> None:
        registry = self.start()
        self.side.create_topic("_schemas", configs={"cleanup.policy": "compact"})
        spaced = '{ "type" : "string" }'
        self.write(version_of("s", 7, spaced, md5="kept"), version_of("flawed", 8, '["int","int"]'), version_of("clash", 7, '"int"'),
                   version_of("gone", 40, '"long"'), {"key": key_of("DELETE_SUBJECT", "gone"), "value": {"version": 1}},
                   {"key": key_of("CONFIG", None), "value": {"compatibilityLevel": "FULL"}}, {"key": key_of("ASSOC", "s"), "value": {}},
                   {"key": '{"keytype":"NOOP","magic":0}', "value": None}, {"key": "keytype", "value": "junk"})
        self.assertEqual((registry.get("/subjects"), registry.get("/config")), (["flawed", "s"], {"compatibilityLevel": "FULL"}))
        self.assertEqual([registry.add("s", '"string"'), registry.add("flawed", ["int", "int"]), registry.add("t", spaced),
                          registry.add("u", {}, "JSON")], [7, 8, 7, 41])
        registry.must("DELETE", "/subjects/s/versions/1")
        registry.must("DELETE", "/subjects/t")
        registry.must("PUT", "/config", {"compatibility": "NONE"})
        registry.must("PUT", "/mode/u", {"mode": "READONLY"})
        stored = self.compacted()
        for key, value in {key_of("SCHEMA", "s", version=1): {"subject": "s", "version": 1, "id": 7, "deleted": True, "md5": "kept"},
                           key_of("SCHEMA", "t", version=1): {"schema": spaced, "deleted": False},
                           key_of("SCHEMA", "u", version=1): {"schemaType": "JSON"}, key_of("MODE", "u"): {"mode": "READONLY"},
                           key_of("DELETE_SUBJECT", "t"): {"subject": "t", "version": 1},
                           key_of("CONFIG", None): {"compatibilityLevel": "NONE"}}.items():
            self.assertLessEqual(value.items(), json.loads(stored[key]).items())

    def test_no_id_returns_after_compaction(self) -> None:
        registry = self.start()
        registry.add("s", '"int"')
        for flag in "false", "true":
            registry.must("DELETE", f"/subjects/s?permanent={flag}")
        left = self.compacted()
        self.assertEqual(len(left), 1)
        registry = self.start()
        self.side.create_topic("_schemas", configs={"cleanup.policy": "compact"})
        self.write(*({"key": key, "value": value} for key, value in left.items()))
        self.assertEqual(registry.add("s", '"long"'), 2)

    def test_it_does_not_write_beside_another_registry(self) -> None:
        registry = self.start(has_tenants=True)
        registry.add("s", '"int"')
        self.client.must("FindCoordinator", coordinator_keys=["schema-registry"])
        member = self.client.must("JoinGroup", **join("schema-registry", b"{}") | {"protocol_type": "sr"})
        self.fails(registry.try_add("s", '"long"'), 42205, "Another registry")
        self.write(version_of("theirs", 2, '"float"'))
        self.assertEqual((registry.add("s", '"int"'), registry.get("/schemas/ids/2/schema")), (1, "float"))
        self.client.must("LeaveGroup", 0, group_id="schema-registry", member_id=member.member_id)
        self.assertEqual(registry.add("s", '"long"'), 3)

    def test_schemas_cannot_expire_or_be_deleted_by_mistake(self) -> None:
        registry = self.start()
        self.side.create_topic("_schemas")
        self.fails(registry.try_add("s", '"int"'), 42205, "cleanup.policy=compact")
        eventually("the trouble", lambda: "schema-registry" in self.side.try_muir("cluster", "health").stdout, pause=0.5)
        self.muir("config", "set", "--topic", "_schemas", "cleanup.policy=compact")
        eventually("the registration", lambda: registry.try_add("s", '"int"')[0] == 200)
        eventually("the protection", lambda: "_schemas" in self.muir("topic", "protected"))
        self.muir("cluster", "health")
        for command in ("topic", "delete", "_schemas", "--yes"), ("config", "set", "--topic", "_schemas", "cleanup.policy=delete"):
            self.assertIn("unprotect", self.muir(*command, status=1))
        self.assertIn("cannot get more partitions", self.muir("topic", "add-partitions", "_schemas", "--total", "2", status=1))
        self.restart()
        self.assertEqual(registry.get("/schemas/ids/1/schema"), "int")

    def test_the_ids_of_a_deleted_topic_are_not_reused_while_it_can_return(self) -> None:
        registry = self.start(1, {"muir.undelete.retention.ms": "3600000"})
        registry.add("a", '"int"')
        self.muir("topic", "unprotect", "_schemas")
        self.muir("topic", "delete", "_schemas", "--yes")
        eventually("the deletion", lambda: registry.call("GET", "/subjects") == (200, []))
        self.fails(registry.try_add("b", '"long"'), 42205, "undelete")
        self.muir("topic", "undelete", "_schemas")
        eventually("the registration", lambda: registry.try_add("b", '"long"')[0] == 200)
        self.assertEqual([registry.get(f"/schemas/ids/{n}/schema") for n in (1, 2)], ["int", "long"])

    def test_the_ids_of_a_purged_topic_are_never_reused(self) -> None:
        registry, given = self.start(1), []
        for _ in range(3):
            eventually("the registration", lambda: registry.try_add("a", '"int"')[0] == 200)
            given.append(registry.get("/subjects/a/versions/1")["id"])
            eventually("the protection", lambda: "_schemas" in self.muir("topic", "protected"))
            self.muir("topic", "unprotect", "_schemas")
            self.muir("topic", "delete", "_schemas", "--yes")
            eventually("the deletion", lambda: registry.call("GET", "/subjects") == (200, []))
        self.assertEqual((given[0], len(set(given))), (1, 3))

    def test_a_failed_creation_names_its_setting(self) -> None:
        self.fails(self.start(1, {"offsets.topic.replication.factor": "3"}).try_add("s", '"int"'), 50001, "replication.factor")

    def test_it_is_off_by_default(self) -> None:
        registry = self.start(1, dict.fromkeys(ENABLED, "false"))
        self.assertRaises(ConnectionError, registry.get, "/subjects")
        for command in ("schema", "list"), ("topic", "create", "t", "-c", "confluent.value.schema.validation=true"):
            self.assertIn("muir.schema.registry.enable", self.muir(*command, status=1))

    def test_a_link_carries_the_registry_and_the_validation(self) -> None:
        linked = self.enterContext(Linked(tenant="acme", source_settings=ENABLED, destination_settings=ENABLED))
        self.side, source = linked.destination, self.connect(linked.source.addresses[1])
        copy = self.connect(self.side.addresses[1])
        source.add("t-value", avro_record())
        linked.source.create_topic("t")
        linked.source.produce("t", [b"from before the validation"])
        linked.source.muir("config", "set", "--topic", "t", *map("=".join, IDS.items()))
        linked.create()
        linked.wait_until_copied()
        self.assertEqual(copy.add("t-value", avro_record()), 1)
        self.fails(copy.try_add("s", '"int"'), 42205, "copy of a link")
        linked.link("drill", "--yes")
        self.assertGreater(copy.add("s", '"int"'), 1_000_000, "a drill gives out no id that the source will")
        self.assertEqual(source.add("s", '"long"'), 2)
        self.assertIn("INVALID_RECORD", self.muir("produce", "-t", "t", given="x", status=1))
        linked.link("drill", "--end", "--yes")
        eventually("the source's schema", lambda: copy.call("GET", "/schemas/ids/2/schema") == (200, "long"))


if __name__ == "__main__":
    unittest.main()
