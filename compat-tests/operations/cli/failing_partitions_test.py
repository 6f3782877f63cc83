#!/usr/bin/env python3
# test compat/cli/failing-partitions tier=deep seconds=300
"""`muir produce` and `muir consume` serve the healthy partitions, name the others, and catch up when they return."""

import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster
from harness.cluster.cluster_state import partitions_of
from harness.freezing import freeze
from harness.polling import eventually
from operations.cli.session import SECONDS_MAX, Session


class FailingPartitions(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="failing-")))
        settings = {"min.insync.replicas": "1"}
        self.cluster = self.enterContext(Cluster(self.folder, settings, kinds=[None] * 2, roles=["broker,controller", "broker"]))
        self.session = Session(self.cluster.node(1).address)
        self.session.shows("cluster health", {"broker_count": 2})
        self.session.does("topic create logs -p 2 -r 1", "Created")
        self.cluster.wait_until_whole("logs", 2, 1)
        self.good = [one.leader for one in partitions_of(self.session.address, "logs")].index(1)
        self.bad = 1 - self.good

    def start(self, verb: str, *options: str) -> subprocess.Popen[bytes]:
        with (self.folder / verb).open("w") as output:
            process = self.enterContext(subprocess.Popen([muir_program(), verb, "-b", self.session.address, *options],
                                                         stdin=subprocess.PIPE, stdout=output, stderr=output, bufsize=0))
        self.addCleanup(process.kill)
        return process

    def wait_for(self, verb: str, text: str) -> None:
        file = self.folder / verb
        eventually(lambda: f"{verb} prints {text!r}: {file.read_text()}", lambda: text in file.read_text(), SECONDS_MAX)

    def write(self, producer: subprocess.Popen[bytes], topic: str, partition: int, value: str) -> None:
        assert producer.stdin is not None
        producer.stdin.write(json.dumps({"topic": topic, "partition": partition, "payload": value}).encode() + b"\n")

    def check_end(self, producer: subprocess.Popen[bytes], values: list[str]) -> None:
        self.wait_for("consume", values[-1])  # The input is still open.
        producer.communicate(timeout=SECONDS_MAX)
        self.assertEqual(producer.returncode, 0)
        self.assertEqual(self.session.run(f"consume -t logs -p {self.bad} -e").stdout.split(), values)

    def test_a_stopped_broker(self) -> None:
        session = self.session
        session.does("topic create strict -p 1 -r 2 -c min.insync.replicas=2", "Created")
        self.cluster.node(2).stop()
        session.shows("topic describe strict", {"partitions": [{"isr": [1]}]})
        eventually("the partition is offline", lambda: partitions_of(session.address, "logs")[self.bad].leader == -1)
        for _ in range(8):
            session.does("produce -t logs", "", text="keyless\n")
        session.does(f"consume -t logs -p {self.good} -e", "keyless")
        done = session.run("consume -t logs -e --timeout-ms 200")
        offline = f"partition {self.bad} of topic logs: LEADER_NOT_AVAILABLE"
        self.assertEqual((done.returncode, done.stdout), (1, "keyless\n" * 8))
        self.assertIn(f"{offline}; gave up", done.stderr)
        session.does("produce -t strict -X message.timeout.ms=200", "NOT_ENOUGH_REPLICAS; gave up", text="a\n", code=1)
        # More than the queue holds: the last line is never read.
        flood = f'{{"partition":{self.bad},"payload":"{"x" * 500_000}"}}\n' * 140 + f'{{"partition":{self.good},"payload":"a"}}\n'
        session.does("produce -t logs -J --timeout-ms 1000", "produce: 0 records were written", text=flood, code=1)

        self.start("consume", "logs", "strict")
        producer = self.start("produce", "-J")
        self.write(producer, "strict", 0, "replicated")
        self.wait_for("produce", "partition 0 of topic strict: NOT_ENOUGH_REPLICAS; retrying")
        for number in range(3):
            self.write(producer, "logs", self.bad, f"late-{number}")
            self.write(producer, "logs", self.good, f"prompt-{number}")
            self.wait_for("consume", f"prompt-{number}")
        for verb in ("produce", "consume"):
            self.wait_for(verb, f"{offline}; retrying")
        self.cluster.node(2).launch()
        self.wait_for("consume", "replicated")
        self.check_end(producer, ["late-0", "late-1", "late-2"])

    def test_a_frozen_broker(self) -> None:
        self.start("consume", "logs")
        producer = self.start("produce", "-J")
        self.write(producer, "logs", self.bad, "before")
        self.wait_for("consume", "before")
        freeze(self.cluster.node(2).process.pid)
        self.write(producer, "logs", self.bad, "delayed")
        self.wait_for("produce", f"partition {self.bad} of topic logs: ")
        self.write(producer, "logs", self.good, "prompt")
        self.wait_for("consume", "prompt")
        os.kill(self.cluster.node(2).process.pid, signal.SIGCONT)
        self.check_end(producer, ["before", "delayed"])


if __name__ == "__main__":
    unittest.main()
