#!/usr/bin/env python3
# test compat/isolation/detectors tier=deep seconds=300
"""The isolation tests can fail: on the operator's listener, which hides nothing, each of their checks has findings."""

import pathlib
import re
import tempfile
import unittest

from harness.paths import ROOT
from harness.schema_messages import APIS
from harness.tenants.belongings import Objects
from tenants.isolation.cluster_run import COMMON, ClusterRun
from tenants.isolation.deployment import Deployment
from tenants.isolation.fillings import Requests

SENT = ("Metadata", "DescribeCluster", "DescribeLogDirs", "ListGroups", "DeleteRecords", "OffsetCommit")
ATTEMPTS = 48


def findings_of(run: ClusterRun) -> list[str]:
    client = run.attacker()
    for api in (APIS[name] for name in SENT):
        for request in Requests(run, Objects(COMMON, bytes(16)), api, api.versions[-1]).all():
            client.call(api.name, **request)
    client.close()
    return run.findings("all")


class Detectors(unittest.TestCase):
    def test_every_check_has_findings_on_the_listener_of_the_operator(self) -> None:
        findings, run = [], None
        with tempfile.TemporaryDirectory(prefix="isolation-") as folder:
            deployment = Deployment(pathlib.Path(folder), "broker")
            for _ in range(2):
                try:
                    deployment.start(has_others=run is None)
                    run = ClusterRun(deployment, run, listener="PLAINTEXT")
                    findings += findings_of(run)
                finally:
                    deployment.stop()
        kinds = {re.match(r"leak of an? [^,]+|difference|damage", finding)[0] for finding in findings}
        leaks = ("neighbour's name", "operator's name", "real topic id", "cluster id", "host", "port", "rack",
                 "node id",
                 "directory")
        print(f"{len(findings)} findings on the operator's listener")
        self.assertLessEqual({"difference", "damage", *(f"leak of a {what}" for what in leaks)}, kinds)

    def test_the_page_names_the_test_of_each_attempt(self) -> None:
        page = (ROOT / "docs" / "internals" / "tenant-isolation.md").read_text(encoding="utf-8")
        rows = re.findall(r"^\| (\d+) \|.*`(test_\w+)` \|$", page, re.MULTILINE)
        sources = "".join(path.read_text(encoding="utf-8")
                          for path in pathlib.Path(__file__).parent.glob("*_attempts.py"))
        self.assertEqual([int(number) for number, _ in rows], list(range(1, ATTEMPTS + 1)))
        self.assertEqual([name for _, name in rows], sorted(re.findall(r"def (test_\w+)", sources)))


if __name__ == "__main__":
    unittest.main()
