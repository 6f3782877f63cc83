#!/usr/bin/env python3
# test compat/tenants/example tier=deep seconds=400
"""Runs the example at the beginning of docs/features/tenants.md as it stands, except for its ports."""

import unittest

from harness.paths import ROOT
from tenants.lifecycle.manual_page import ManualPage, code_blocks


def example_blocks() -> list[str]:
    text = (ROOT / "docs" / "features" / "tenants.md").read_text(encoding="utf-8")
    example = text.split("## An example\n", 1)[1].split("\n## ", 1)[0]
    return code_blocks(example)


class Example(ManualPage):
    def test_two_customers_share_one_port(self) -> None:
        make_key, settings, start, create, client, use = example_blocks()
        self.must(make_key)
        (self.folder / "hosting.properties").write_text(settings)
        (self.folder / "acme.properties").write_text(client)
        self.start_broker(start)
        self.must(create)
        printed = self.must(use).splitlines()
        self.assertEqual(printed[0], "hello")
        self.assertIn("usage.topics=1", printed)

        at_zenith = use.splitlines()[0].replace("acme.kafka", "zenith.kafka")
        self.assertIn("invalid credentials", self.shell(at_zenith).stderr)
        (self.folder / "acme.properties").write_text(client.replace("acme-secret", "zenith-secret"))
        self.must(at_zenith.replace("hello", "other"))
        self.assertEqual(self.must(at_zenith.split("| ")[1].replace(" produce ", " consume -e ")), "other\n")


if __name__ == "__main__":
    unittest.main()
