#!/usr/bin/env python3
# test compat/links/dangers tier=deep seconds=600
"""A link that would open access, or give records other schemas, stops until the operator accepts that."""

import json
import unittest
from typing import Any

from harness.links import Linked
from operations.links import mirrored as m

UNENFORCED, OTHER_REGISTRY = "acls-unenforced", "other-registry"
REGISTRY = {"muir.schema.registry.enable": "true"}
SWITCH = ("switch", "--yes", "--no-proxy", "--watch", "0")


class Dangers(unittest.TestCase):
    def start(self, **options: Any) -> Linked:
        linked = self.enterContext(Linked(**options))
        linked.source.create_topic("payroll")
        return linked

    def errors(self, linked: Linked, verb: str, *arguments: str) -> list[str]:
        done = linked.try_link(verb, *arguments, "--json")
        codes = [one["code"] for one in json.loads(done.stdout) if one["severity"] == "error"]
        self.assertEqual(done.returncode != 0, bool(codes))
        return codes

    def assert_stops(self, linked: Linked, *words: str) -> None:
        done = linked.try_link(*words)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn(f"--accept {UNENFORCED}", done.stdout + done.stderr)

    def test_no_link_leads_to_a_destination_that_would_not_enforce_the_acls(self) -> None:
        is_open = m.AUTHORIZER | {"allow.everyone.if.no.acl.found": "true"}
        for options in {}, {"tenant": "acme", "destination_settings": m.AUTHORIZER}, {"destination_settings": is_open}:
            with self.subTest(options):
                linked = self.start(source_settings=m.AUTHORIZER, **options)
                self.assertEqual(self.errors(linked, "check", *linked.definition()), [UNENFORCED])
                m.add_acl(linked.source, "hr", "payroll")
                self.assertEqual(self.errors(linked, "create", *linked.definition()), [UNENFORCED])
                self.assertNotIn("payroll", linked.destination.topics())
                self.assertIn("one of these codes", linked.try_link("create", *linked.definition(), "--accept", "all").stderr)
                self.assertEqual(self.errors(linked, "create", *linked.definition(), "--accept", UNENFORCED), [])
                linked.switch()
                self.doCleanups()

    def test_an_existing_link_goes_on_copying_but_is_not_promoted(self) -> None:
        for promotion in SWITCH, ("failover", "--yes"):
            linked = self.start(source_settings=m.AUTHORIZER, tenant="acme")
            linked.destination.muir("tenant", "alter", "acme", "--set", "super.users=User:ANONYMOUS")
            m.add_acl(linked.source, "hr", "payroll")
            linked.create()
            linked.wait_until_switchable()
            if promotion != SWITCH:
                linked.source.nodes[0].kill()
            linked.destination.muir("tenant", "alter", "acme", "--set", "acls.enable=false")
            self.assertIn(UNENFORCED, str(linked.status()["problems"]))
            if promotion == SWITCH:
                linked.source.produce("payroll", [b"salary"])
                linked.wait_until_copied()
            self.assert_stops(linked, *promotion)
            self.assertEqual(linked.status()["phase"], "copying")
            if promotion == SWITCH:
                linked.link("alter", "--accept", UNENFORCED)
                linked.switch()
            else:
                linked.link(*promotion, "--accept", UNENFORCED)
            self.assertEqual(linked.status()["phase"], "promoted")
            self.doCleanups()

    def test_the_way_back_does_not_return_a_revoked_acl(self) -> None:
        linked = self.start(source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER)
        m.add_acl(linked.source, "hr", "payroll")
        linked.create()
        linked.switch()
        m.remove_acls(linked.destination, "payroll")
        linked.reverse()
        linked.wait_for_status(lambda status: "revoked-acls" in str(status["problems"]))
        self.assertIn("--accept revoked-acls", linked.try_link("failover", "--yes").stderr)
        m.remove_acls(linked.destination, "payroll")
        linked.switch()

    def test_records_come_only_with_their_registry(self) -> None:
        linked = self.start(source_settings=REGISTRY, destination_settings=REGISTRY)
        only_payroll = linked.definition({"topics": "payroll"})
        self.assertEqual(self.errors(linked, "check", *only_payroll), [])
        (schema := linked.folder / "salary.avsc").write_text('"long"')
        linked.source.muir("schema", "register", "payroll-value", str(schema))
        self.assertEqual(self.errors(linked, "create", *only_payroll), [OTHER_REGISTRY])
        self.assertEqual(self.errors(linked, "check", *only_payroll, "--accept", OTHER_REGISTRY), [])
        linked.create({"topics": "_schemas"})
        linked.switch()
        linked.name = "second"
        self.assertEqual(self.errors(linked, "create", *only_payroll), [])


if __name__ == "__main__":
    unittest.main()
