#!/usr/bin/env python3
# test compat/tenants/hosting_cluster_page tier=deep seconds=400
"""Takes the files of docs/start/hosting.md to three machines, as docs/operate/clusters.md says.  Runs in a network of its own."""

import re
import subprocess
import unittest

from harness.paths import ROOT
from harness.polling import eventually
from harness.private_machine import be, enter
from tenants.metrics.manual_page import CODE_BLOCK, ManualPage

NODES = (1, 2, 3)
AS_ACME = "-b acme.example.com:9094 --command-config acme.properties"
AS_OPERATOR = "--command-config operator.properties"


def blocks_of(page: str, heading: str) -> list[str]:
    text = (ROOT / "docs" / page).read_text(encoding="utf-8")
    return CODE_BLOCK.findall(text, text.index(heading))


class HostingOnThreeMachines(ManualPage):
    def start_node(self, node: int, settings: str, format_command: str) -> "subprocess.Popen[bytes]":
        """The machines share one directory and one loopback interface here."""
        for usual, own in ("node.id=1", f"node.id={node}"), ("//10.0.0.1:", f"//10.0.0.{node}:"), ("/var/lib/muir", f"data-{node}"):
            settings = settings.replace(usual, own)
        (self.folder / f"{node}.properties").write_text(f"{settings}muir.admin.listener=127.0.0.{node}:9404\nmuir.shards=2\n")
        self.must(format_command.replace("server.properties", f"{node}.properties"))
        process = self.launch(f"muir broker {node}.properties", self.folder / f"{node}.log")
        self.addCleanup(process.kill)
        return process

    def test_a_customer_is_served_while_a_machine_is_down(self) -> None:
        hosting = blocks_of("start/hosting.md", "## Make certificates")
        shared, format_command, certificate, secure, operator, customer = blocks_of("operate/clusters.md", "## Set up three machines")[:6]
        self.must(hosting[0] + hosting[1] + certificate + "".join(f"ip address add 10.0.0.{node}/32 dev lo\n" for node in NODES))
        (self.folder / "operator.properties").write_text(operator)
        single, deleted = re.subn(r"(?m)^.*(replication\.factor|min\.isr)=1\n", "", (self.folder / "broker.properties").read_text())
        self.assertEqual(deleted, 5)
        format_command = re.sub(r"CLUSTER_ID|ID_\d", lambda _: self.must("muir random-uuid").strip(), format_command)
        processes = [self.start_node(node, single + shared + secure, format_command) for node in NODES]
        for log in (self.folder / f"{node}.log" for node in NODES):
            eventually(log.read_text, lambda log=log: "Kafka Server started" in log.read_text())

        description = self.must(customer)
        self.assertNotRegex(description, r"(?m)^(problem|warning)")
        hosts = [f"10.0.0.{node} {name}" for node, name in re.findall(r"(?m)^broker\.(\d)\.host=(.*)", description)]
        self.assertEqual(len(hosts), len(NODES), description)
        be("machine", ["127.0.0.1 machine localhost", "10.0.0.1 acme.example.com", *hosts])
        writes_login = next(block for block in hosting if "ScramLoginModule" in block)
        self.must(re.sub(r".*muir produce.*\n", "", writes_login))
        self.must(f"echo before | muir produce -t orders {AS_ACME} && muir consume -t orders -g shop -e {AS_ACME}")
        self.must(f"muir cluster wait {AS_OPERATOR}")
        processes[2].kill()
        self.must(f"echo after | muir produce -t orders {AS_ACME}")
        self.assertEqual(self.must(f"muir consume -t orders -g shop -e {AS_ACME}"), "after\n")


if __name__ == "__main__":
    enter()
    unittest.main()
