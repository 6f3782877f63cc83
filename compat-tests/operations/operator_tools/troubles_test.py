#!/usr/bin/env python3
# test compat/tools/troubles tier=deep seconds=600
"""Makes background jobs fail and hang, and sees their troubles appear and go: docs/operate/troubles.md.

The tests mostly wait, so they run at the same time, each in its own process.  Arguments select tests by parts of their names.
"""

import contextlib
import json
import multiprocessing
import re
import sys
import time
import unittest
import urllib.request

from harness.broker_process import die_with_parent
from harness.commands import try_muir
from harness.exposition import scrape
from harness.paths import ROOT
from harness.polling import eventually
from operations.operator_tools.trouble_scenarios import (CANNOT_HANG, FAILS, HANGS, LOCAL, SCENARIOS, Play, TroubleCase, frozen, result_of,
                                                         troubles_of, wait_for_troubles)

START_PAUSE_SECONDS = 1  # Only the start of a test needs much CPU.


class Commands(TroubleCase):
    def test_hanging_brokers_block_a_stop(self) -> None:
        first, *others = self.nodes(4)
        for broker in others:
            self.enterContext(frozen(broker))
        health = result_of(first, "cluster", "health")
        self.assertEqual((health["is_healthy"], health["state"]), (False, "unknown"))
        warnings = " ".join(health["warnings"])
        self.assertEqual(re.findall(r"Broker (\d) does not respond", warnings), ["2", "3", "4"])
        self.assertIn("troubles of broker 2 are unknown", result_of(first, "cluster", "wait", "--max-seconds", "1")["obstacle"])
        self.assertTrue(result_of(first, "cluster", "wait", "--ignore", "unknown")["is_healthy"])

    def test_health_notices_a_broker_that_has_just_frozen(self) -> None:
        first, second = self.nodes(2, {"broker.session.timeout.ms": "9000"})
        self.topic().create(LOCAL, [[1, 2]])
        self.assertIn("no trouble 'log_gap'", try_muir("cluster", "wait", "-b", first.address, "--ignore", "log_gap").stderr)
        with frozen(second):
            self.assertEqual(result_of(first, "cluster", "health")["missing_brokers"], [2])

    def test_the_permission_to_describe_shows_only_kinds(self) -> None:
        broker, key = self.broker_with_key({"authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
                                            "allow.everyone.if.no.acl.found": "true"})
        self.topic("acme_aes_orders").create(LOCAL).fill(1)
        deny, allow, everything, describe, describe_configs = 2, 3, 2, 8, 10

        def add_acl(permission: int, operation: int) -> None:
            self.topic().admin.must("CreateAcls", creations=[{
                "resource_type": 4, "resource_name": "kafka-cluster", "resource_pattern_type": 3, "principal": "User:ANONYMOUS",
                "host": "*", "operation": operation, "permission_type": permission}])

        add_acl(allow, everything)
        add_acl(deny, describe_configs)
        eventually("the denial applies", lambda: result_of(broker, "cluster", "wait")["warnings"], pause=0.5)
        self.assertTrue(result_of(broker, "cluster", "wait")["is_healthy"])
        key.write_text("not a key")
        self.assertNotIn("acme", str(wait_for_troubles(broker, {"key-source"})))
        self.assertIn("key-source", result_of(broker, "cluster", "wait", "--max-seconds", "1")["obstacle"])
        add_acl(deny, describe)
        wait_for_troubles(broker, set())

    def test_a_failing_key_source_gives_three_different_answers(self) -> None:
        broker, key = self.broker_with_key(has_tenants=True)
        host, port = self.hosts[0], int(broker.settings["muir.admin.listener"])
        host.create("zenith", "listeners=ONE")
        self.topic("acme_aes_orders").create(LOCAL).fill(1)
        key.write_text("not a key")
        remedy = wait_for_troubles(broker, {"key-source"})["key-source"]["remedy"]
        for command in ("cluster", "health"), ("doctor",):
            done = try_muir(*command, "-b", broker.address)
            self.assertEqual((done.returncode, remedy in done.stdout), (4, True))
        self.assertEqual(scrape(port).value("muir_troubles", kind="key-source"), 1)
        urllib.request.urlopen(f"http://127.0.0.1:{port}/readyz").close()
        self.assertIn("key-source", result_of(broker, "cluster", "wait", "--max-seconds", "1")["obstacle"])
        self.assertTrue(result_of(broker, "cluster", "wait", "--ignore", "key-source")["is_healthy"])
        with contextlib.closing(host.client("ONE")) as tenant:
            self.assertEqual(troubles_of(tenant), {})
        key.unlink()
        wait_for_troubles(broker, {"encryption-key"})
        self.assertTrue(result_of(broker, "cluster", "wait")["is_healthy"])
        key.write_text("5a" * 32)
        wait_for_troubles(broker, set())

    def test_the_bundle_has_no_secret_and_replaces_no_file(self) -> None:
        broker = self.start_broker({"ssl.key.password": "s3cr3t", "custom.password": "s3cr3t",
                                    "sasl.oauthbearer.token.endpoint.url": "https://user:s3cr3t@localhost/token"})
        file = self.folder / "bundle.json"
        try_muir("doctor", "-b", broker.address, "--bundle", file)
        self.assertEqual(json.loads(file.read_text())["settings"]["1"]["log.dirs"], str(broker.data))
        self.assertNotIn("s3cr3t", file.read_text())
        self.assertIn("File exists", try_muir("doctor", "-b", broker.address, "--bundle", file).stderr)

    def test_every_kind_is_in_the_manual_and_fails_and_hangs(self) -> None:
        samples = scrape(int(self.start_broker().settings["muir.admin.listener"])).samples
        page = (ROOT / "docs/operate/troubles.md").read_text()
        kinds = [one.labels["kind"] for one in samples if one.name == "muir_troubles"]
        self.assertEqual(re.findall(r"(?m)^\| `([a-z-]+)` \|", page), kinds)
        seen = {mode: {kind for one in SCENARIOS if mode in one.modes for kind in one.kinds} for mode in (FAILS, HANGS)}
        self.assertCountEqual(seen[FAILS], kinds)
        self.assertCountEqual([*seen[HANGS], *CANNOT_HANG], kinds)


def run(test: unittest.TestCase) -> None:
    die_with_parent()
    began, result = time.monotonic(), unittest.TestResult()
    test.run(result)
    problems = "".join(f"\n{text}" for _, text in result.errors + result.failures)
    print(f"{'FAILED' if problems else 'ok'} {test.id()} ({time.monotonic() - began:.0f} s){problems}", flush=True)
    sys.exit(not result.wasSuccessful())


def main() -> bool:
    tests: list[unittest.TestCase] = [Commands(name) for name in unittest.defaultTestLoader.getTestCaseNames(Commands)]
    tests += [Play(scenario, mode) for scenario in SCENARIOS for mode in scenario.modes]
    processes = [multiprocessing.get_context("fork").Process(target=run, args=[test])
                 for test in tests if any(part in test.id() for part in sys.argv[1:] or [""])]
    for process in processes:
        process.start()
        process.join(START_PAUSE_SECONDS)
    for process in processes:
        process.join()
    return {process.exitcode for process in processes} == {0}


if __name__ == "__main__":
    sys.exit(not main())
