#!/usr/bin/env python3
# test compat/proxy/example tier=deep seconds=300
"""Runs the example at the start of docs/features/proxy.md as it stands, in a network of its own where its ports are free."""

import os
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness import private_machine
from harness.broker_process import Broker, muir_program
from harness.free_ports import free_ports
from harness.paths import ROOT

SECONDS_MAX = 120
STOP_THE_PROXY = "trap 'kill $!; wait $!' EXIT\n"


class Example(unittest.TestCase):
    def test_the_first_example_prints_its_record(self) -> None:
        page = (ROOT / "docs" / "features" / "proxy.md").read_text()
        script = re.findall(r"^```\w*\n(.*?)^```", page, re.MULTILINE | re.DOTALL)[0]
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="proxy-example-")))
        controller = f"127.0.0.1:{free_ports(1)[0]}"
        broker = Broker(folder / "cluster", settings={
            "listeners": f"PLAINTEXT://127.0.0.1:9092,CONTROLLER://{controller}",
            "advertised.listeners": "PLAINTEXT://127.0.0.1:9092", "controller.quorum.bootstrap.servers": controller})
        broker.format()
        broker.file.write_text(broker.file.read_text().replace(broker.address, "127.0.0.1:9092"))
        self.enterContext(broker)
        path = f"{pathlib.Path(muir_program()).parent}:{os.environ['PATH']}"
        done = subprocess.run(["bash", "-ec", STOP_THE_PROXY + script], cwd=folder, env={**os.environ, "PATH": path},
                              capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("hello", done.stdout.splitlines())
        self.assertIn("broker_ports=19093-19102", done.stdout + done.stderr)


if __name__ == "__main__":
    private_machine.enter()
    unittest.main()
