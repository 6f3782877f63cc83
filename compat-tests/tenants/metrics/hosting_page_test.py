#!/usr/bin/env python3
# test compat/tenants/hosting_page tier=deep seconds=400
"""Runs docs/start/hosting.md, and the test of its backup in docs/operate/backup.md, as they stand except for their ports."""

import re
import unittest

from harness.paths import ROOT
from harness.polling import eventually
from tenants.metrics.manual_page import ManualPage, code_blocks


class HostingPage(ManualPage):
    def check_transcript(self, block: str) -> None:
        """Each command has to print the lines that follow it.  Three dots stand for any text."""
        for step in re.split(r"(?m)^\$ ", block)[1:]:
            command, shown = step.split("\n", 1)
            done = self.shell(command)
            self.assertRegex(done.stdout + done.stderr, r"\A" + ".*".join(map(re.escape, shown.split("..."))) + r"\Z")

    def check_bills(self) -> None:
        def traffic() -> list[int]:
            return [int(number) for number in re.findall(r"(\d+) bytes", self.must("sh bills.sh 2020-01-01 2100-01-01"))]

        wanted = [2 * (68 + len(f"an order of {name}")) for name in ("acme", "zenith")]
        eventually(lambda: f"one batch is written and read, not {traffic()}", lambda: traffic() == wanted, pause=0.5)

    def test_two_customers_get_certificates_limits_bills_and_a_backup(self) -> None:
        hosting = (ROOT / "docs/start/hosting.md").read_text(encoding="utf-8")
        backup = (ROOT / "docs/operate/backup.md").read_text(encoding="utf-8").split("### Test a copy\n")[1].split("\n#")[0]
        *blocks, restore = code_blocks(hosting + backup)
        for block in blocks:
            if block.startswith("muir broker "):
                broker = self.start_broker(block)
            elif block.startswith("$ "):
                self.check_transcript(block)
            else:
                self.must(block)
        self.check_bills()
        consume = re.findall(r"muir consume .*", "".join(blocks))[0]
        self.assertIn("certificate", self.shell(consume.replace("acme.properties", "zenith.properties")).stderr)
        self.must("sed s/acme.crt/zenith.crt/ acme.properties > intruder.properties")
        at_zenith = consume.replace("acme.kafka", "zenith.kafka").replace("acme.properties", "intruder.properties")
        self.assertIn("invalid credentials", self.shell(at_zenith).stderr)
        broker.terminate()
        broker.wait()
        self.assertIn("an order of acme\n", self.must("trap 'kill $! 2>/dev/null || :' EXIT\n" + restore))


if __name__ == "__main__":
    unittest.main()
