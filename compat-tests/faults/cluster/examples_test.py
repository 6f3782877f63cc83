#!/usr/bin/env python3
# test compat/cluster/examples tier=deep seconds=600
"""Clusters start from the examples of docs/operate/clusters.md, and with usual listeners.  Runs in a network of its own."""

import contextlib
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.cluster.kept_records import KeptRecords
from harness.commands import must_muir
from harness.paths import ROOT
from harness.polling import eventually
from harness.private_machine import be, enter

ADDRESSES = [f"127.0.0.1:{port}" for port in (9092, 9093, 9094)]


def is_serving(address: str) -> bool:
    with contextlib.suppress(OSError):
        return len(partitions_of(address, "greetings")) == 1
    return False


class Examples(unittest.TestCase):
    def check_cluster_of(self, script: str) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="examples-")))
        (folder / "docs").symlink_to(ROOT / "docs")
        (folder / "muir").symlink_to(muir_program())
        with subprocess.Popen(["bash", "-ec", script], cwd=folder, start_new_session=True, stdout=subprocess.PIPE,
                              env={**os.environ, "PATH": f"{folder}:{ROOT / 'docker'}:{os.environ['PATH']}"}) as shell:
            try:
                eventually("all nodes serve", lambda: all(map(is_serving, ADDRESSES)))
                must_muir("produce", "-t", "greetings", given="hello\n")
                self.assertEqual(must_muir("consume", "-b", ADDRESSES[2], "-t", "greetings", "-e"), "hello\n")
                eventually("three replicas", lambda: len(partitions_of(ADDRESSES[0], "greetings")[0].in_sync) == 3)
            finally:
                os.killpg(shell.pid, signal.SIGKILL)
                shell.communicate()

    def test_the_script_of_dev_run(self) -> None:
        self.check_cluster_of("run-nodes muir 3")

    def test_the_three_files(self) -> None:
        blocks = re.findall(r"```\n(.*?)```", (ROOT / "docs" / "operate" / "clusters.md").read_text(), re.DOTALL)
        self.check_cluster_of(next(block for block in blocks if "docs/operate/cluster/" in block) + "wait")

    def test_controllers_that_listen_on_every_interface_advertise_the_host_name(self) -> None:
        be("machine", ["127.0.0.1 machine localhost"])
        cluster = Cluster(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="examples-"))))
        for node in cluster.nodes:
            node.file.write_text(node.file.read_text().replace("CONTROLLER://127.0.0.1:", "CONTROLLER://:"))
        with cluster:
            KeptRecords(cluster, "greetings").write()


if __name__ == "__main__":
    enter()
    unittest.main()
