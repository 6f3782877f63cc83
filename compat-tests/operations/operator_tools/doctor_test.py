#!/usr/bin/env python3
# test compat/tools/doctor tier=deep seconds=300
"""`muir doctor` finds the faults of a running cluster and of a client's file, and no longer after the cure."""

import json
import pathlib
import re
import subprocess
import tempfile
import unittest

from harness.cluster.cluster import Cluster
from harness.commands import must_muir, try_muir
from harness.paths import ROOT
from harness.polling import eventually

OF_THE_MACHINE = {"temporary-directory", "full-disk"}
UNHEALTHY, INVALID_ARGUMENT = 4, 2


def doctor(*arguments: str) -> subprocess.CompletedProcess[str]:
    return try_muir("doctor", *arguments)


def findings(*arguments: str) -> dict[str, list[str]]:
    """Returns the subjects of each rule."""
    found: dict[str, list[str]] = {}
    for finding in json.loads(doctor(*arguments, "-o", "json").stdout).get("findings", []):
        if finding["rule"] not in OF_THE_MACHINE:
            found.setdefault(finding["rule"], []).extend(finding["subjects"])
    return found


class Doctor(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="doctor-")))
        self.client = self.folder / "client.properties"

    def test_a_cluster_with_a_client(self) -> None:
        cluster = self.enterContext(Cluster(self.folder, {"auto.create.topics.enable": "false", "muir.undelete.retention.ms": "86400000"}))
        server = ["-b", cluster.nodes[0].address]
        eventually("all brokers are known", lambda: json.loads(must_muir("cluster", "health", *server, "-o", "json"))["broker_count"] == 3)
        must_muir("topic", "create", "sound", *server)
        self.assertEqual(findings(*server), {})

        must_muir("topic", "create", "lonely", "--replication-factor", "1", "--partitions", "3", *server)
        must_muir("config", "set", "--topic", "sound", "unclean.leader.election.enable=true", *server)
        must_muir("config", "set", "--broker", "2", "leader.replication.throttled.rate=5000", *server)
        self.client.write_text("acks=all\nsession.timeout.ms=5000\nheartbeat.interval.ms=500\n")
        expected = {"single-replica": ["lonely"], "unclean-election": ["sound"], "forgotten-throttle": ["2"],
                    "session-timeout": [str(self.client)]}
        eventually("the faults are found", lambda: findings(*server, "--client-config", str(self.client)) == expected)
        table = doctor(*server)
        self.assertEqual(table.returncode, UNHEALTHY)
        self.assertRegex(table.stdout, r"warning: +single-replica\ntopic: +lonely\nfound: +replicas: 1\nreason: .+\ncure: ")

        must_muir("config", "delete", "--topic", "sound", "unclean.leader.election.enable", *server)
        must_muir("config", "delete", "--broker", "2", "leader.replication.throttled.rate", *server)
        cluster.node(3).stop()
        expected_rules = {"single-replica", "missing-broker", "missing-controller", "offline-partitions", "under-replicated"}
        eventually("the stopped broker is found", lambda: set(findings(*server)) == expected_rules)

    def test_a_file_alone(self) -> None:
        self.client.write_text("acks = 1\nsecurity.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.password=hunter2\n"
                               "enable.idempotence=false\ntransactional.id=\\u001b[2J\n")
        options = ["--offline", "--client-config", str(self.client)]
        self.assertEqual(list(findings(*options)), ["idempotence-conflict", "no-idempotence", "readable-password", "weak-acks"])
        shown = doctor(*options).stdout
        self.assertTrue("hunter2" not in shown and "\x1b" not in shown and "[2J" in shown, shown)
        self.client.write_text("acks=all\n")
        cured = doctor(*options)
        self.assertEqual((cured.returncode, cured.stdout), (0, "Found no problem.\n"))

    def test_bad_arguments(self) -> None:
        for arguments, named in ((["--offline"], "--client-config"), (["--offline", "--client-config", "absent"], "absent")):
            done = doctor(*arguments)
            self.assertTrue(done.returncode == INVALID_ARGUMENT and named in done.stderr, done)

    def test_the_manual_names_every_rule(self) -> None:
        source = (ROOT / "server/client/doctor/rules.cc").read_text()
        rules = re.findall(r'^    \{"([a-z-]+)", (?:error|warning|advice)', source, re.MULTILINE)
        manual = (ROOT / "docs/reference/command-line.md").read_text()
        self.assertTrue(rules)
        self.assertEqual([rule for rule in rules if f"`{rule}`" not in manual], [])


if __name__ == "__main__":
    unittest.main()
