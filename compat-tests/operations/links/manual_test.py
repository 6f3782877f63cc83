#!/usr/bin/env python3
# test compat/links/manual tier=deep seconds=900
"""Runs the examples of docs/start/move-by-link.md and docs/operate/disaster-recovery.md."""

import json
import os
import re
import subprocess
import unittest

from harness.broker_process import muir_program
from harness.cluster.link_side import SECONDS_MAX
from harness.links import Linked
from harness.paths import ROOT
from harness.proxy_process import PORTS_PER_LISTENER, free_port_range


def blocks_of(page: str, addresses: dict[str, str]) -> list[str]:
    """A switch watches only briefly, and may hold for as long as a loaded machine needs."""
    text = re.sub("|".join(addresses), lambda found: addresses[found[0]], (ROOT / "docs" / page).read_text())
    return re.findall(r"```sh\n(.*?)```", text.replace("link switch", "link switch --watch 100 --max-hold 60000"), re.DOTALL)


class Manual(unittest.TestCase):
    def start(self, linked: Linked) -> Linked:
        self.folder = linked.folder
        (self.folder / "muir").symlink_to(os.path.abspath(muir_program()))
        return self.enterContext(linked)

    def shell(self, script: str) -> str:
        done = subprocess.run(["bash", "-ec", script], cwd=self.folder, env={**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"},
                              capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def test_the_example_moves_its_client(self) -> None:
        linked = self.start(Linked(source_settings={"auto.create.topics.enable": "true"}))
        *blocks, _waves = blocks_of("start/move-by-link.md", {
            "localhost:9092": linked.source.bootstrap, "localhost:9192": linked.destination.bootstrap,
            "19092": str(free_port_range(PORTS_PER_LISTENER))})
        output = self.shell("trap 'kill $!; wait $!' EXIT\n" + "".join(blocks))
        self.assertRegex(output, r"Writes paused for \d+ ms")
        self.assertEqual(re.findall(r"(?m)^(before|after)$", output), ["before", "after"])
        self.assertEqual(linked.source.end("greetings"), 1)

    def test_the_example_of_waves(self) -> None:
        linked = self.start(Linked(name="rest"))
        for topic in "orders", "other":
            linked.source.create_topic(topic)
        block, = (one for one in blocks_of("start/move-by-link.md", {"kafka:9092": linked.source.bootstrap}) if "create shop" in one)
        self.shell(block.replace("--yes", "--yes --no-proxy").replace("\n", f" -b {linked.destination.bootstrap}\n"))
        self.assertEqual((linked.destination.produce("orders", [b"moved"]), linked.source.produce("other", [b"stays"])), (0, 0))
        linked.wait_for_status(lambda status: status["topic_count"] == 1)

    def test_a_failover_and_the_way_back(self) -> None:
        linked = self.start(Linked(proxies=1, name="standby"))
        east, west = linked.source, linked.destination
        set_up, drill, fail_over, ask, go_back = blocks_of("operate/disaster-recovery.md",
                                                           {"east:9092": east.bootstrap, "west:9092": west.bootstrap})
        east.create_topic("orders")
        east.produce("orders", [b"copied"])
        self.shell(set_up)
        linked.wait_until_copied()
        self.assertIn("No drill runs", self.shell(drill))
        linked.wait_until_copied()
        self.assertRegex(self.shell(fail_over), r"orders +0 +1 +1 +0\n")
        self.assertTrue(json.loads((self.folder / "failover.json").read_text())["is_failover"])
        east.produce("orders", [b"lost", b"lost"])
        west.produce("orders", [b"new"])
        self.assertRegex(self.shell(ask), r"(?s)orders +0 +1 +3 +2\n.*Add --yes")
        self.assertEqual(east.end("orders"), 3)
        self.shell(go_back)
        self.assertEqual(east.produce("orders", [b"back"]), 2)
        linked.wait_until_copied()
        self.assertEqual(linked.assert_same_batches(), 3)

    def test_the_reference_has_every_setting(self) -> None:
        keys = re.findall(r'\{"([a-z.]+)", [A-Z]+,', (ROOT / "server/broker/links/source/link_settings.cc").read_text())
        names = {re.sub(r"(ssl|sasl)\..*", r"\1.*", key) for key in keys}
        page = (ROOT / "docs/reference/links.md").read_text()
        self.assertIn("topics", names)
        self.assertEqual([name for name in names if f"`{name}`" not in page], [])


if __name__ == "__main__":
    unittest.main()
