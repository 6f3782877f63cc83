"""Runs the commands of a page of the manual in an empty directory."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.broker_process import die_with_parent, muir_program
from harness.free_ports import free_ports
from harness.polling import eventually
from harness.tenants.hosting import SECONDS_MAX

PORTS = ("9092", "9093", "9094", "9404")
CODE_BLOCK = re.compile(r"```\w*\n(.*?)```", re.S)


def code_blocks(text: str) -> list[str]:
    """Returns the blocks of code, with free ports in the place of the usual ones."""
    ports = dict(zip(PORTS, free_ports(len(PORTS)), strict=True))
    text = re.sub(rf"(?<=:)({'|'.join(PORTS)})\b", lambda port: str(ports[port[0]]), text)
    return CODE_BLOCK.findall(text)


class ManualPage(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="tenants-")))
        (self.folder / "muir").symlink_to(os.path.abspath(muir_program()))
        self.environment = {**os.environ, "PATH": f"{self.folder}:{os.environ['PATH']}", "no_proxy": "*"}

    def shell(self, commands: str) -> "subprocess.CompletedProcess[str]":
        return subprocess.run(["sh", "-ec", commands], cwd=self.folder, env=self.environment, capture_output=True,
                              text=True, timeout=SECONDS_MAX, check=False)

    def must(self, commands: str) -> str:
        done = self.shell(commands)
        self.assertEqual(done.returncode, 0, commands + done.stderr)
        return done.stdout

    def launch(self, command: str, log: pathlib.Path) -> "subprocess.Popen[bytes]":
        with log.open("wb") as output:
            broker = subprocess.Popen(command.split(), cwd=self.folder, env=self.environment, stdout=output,
                                      stderr=output, preexec_fn=die_with_parent)
        self.addCleanup(broker.wait)
        self.addCleanup(broker.terminate)
        return broker

    def start_broker(self, command: str) -> "subprocess.Popen[bytes]":
        log = self.folder / "broker.log"
        broker = self.launch(command, log)
        eventually("the broker starts", lambda: b"Kafka Server started" in log.read_bytes() or broker.poll() is not None)
        self.assertIsNone(broker.poll(), log.read_text())
        return broker
