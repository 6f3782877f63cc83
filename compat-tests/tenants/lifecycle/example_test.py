#!/usr/bin/env python3
"""Runs the example at the beginning of docs/features/tenants.md as it stands, except for its ports."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.broker_process import die_with_parent, muir_program
from harness.free_ports import free_ports
from harness.paths import ROOT
from harness.polling import eventually
from harness.tenants.hosting import SECONDS_MAX


def example_blocks() -> list[str]:
    text = (ROOT / "docs" / "features" / "tenants.md").read_text(encoding="utf-8")
    example = text.split("## An example\n", 1)[1].split("\n## ", 1)[0]
    ports = dict(zip(("9092", "9093", "9094"), free_ports(3), strict=True))
    return re.findall(r"```\n(.*?)```", re.sub(r"(?<=:)909[234]\b", lambda port: str(ports[port[0]]), example), re.S)


class Example(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tenants-")))
        (self.folder / "muir").symlink_to(os.path.abspath(muir_program()))
        self.environment = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}"}

    def shell(self, commands: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(["sh", "-ec", commands], cwd=self.folder, env=self.environment, capture_output=True,
                              text=True, timeout=SECONDS_MAX, check=False)

    def must(self, commands: str) -> str:
        done = self.shell(commands)
        self.assertEqual(done.returncode, 0, commands + done.stderr)
        return done.stdout

    def test_two_customers_share_one_port(self) -> None:
        make_key, settings, start, create, client, use = example_blocks()
        self.must(make_key)
        (self.folder / "hosting.properties").write_text(settings)
        (self.folder / "acme.properties").write_text(client)
        log = self.folder / "broker.log"
        with log.open("wb") as output:
            broker = subprocess.Popen(start.split(), cwd=self.folder, env=self.environment, stdout=output,
                                      stderr=output, preexec_fn=die_with_parent)
        self.addCleanup(broker.wait)
        self.addCleanup(broker.terminate)
        eventually("the broker starts", lambda: b"Kafka Server started" in log.read_bytes() or broker.poll() is not None)
        self.assertIsNone(broker.poll(), log.read_text())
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
