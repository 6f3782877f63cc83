#!/usr/bin/env python3
"""The runners of the tiers hide no failure and no skip, and that of a release continues where it has stopped."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from harness.paths import ROOT


class Runners(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "compat-tests/harness", self.tree / "compat-tests/harness")

    def shell(self, command: str) -> subprocess.CompletedProcess[str]:
        environment = {"PATH": f"{self.tree}/compat-tests/harness:{os.environ['PATH']}"}
        return subprocess.run(["bash", "-c", command], cwd=self.tree, env=environment, capture_output=True, text=True, check=False)

    def write_program(self, name: str, body: str) -> None:
        program = self.tree / name
        program.parent.mkdir(parents=True, exist_ok=True)
        program.write_text(f"#!/bin/sh\n{body}\n")
        program.chmod(0o755)

    def test_a_release_repeats_only_the_steps_that_have_not_passed_with_these_sources(self) -> None:
        self.write_program("dev", 'echo "ran $*"; case "$*" in "$FAIL") exit 1;; "$SKIP") exit 77;; "$KILL") kill $PPID;; esac')
        self.shell("echo build >.gitignore; git init; git add .; git -c user.name=test -c user.email=test@localhost commit -m test")

        def run(variables: str = "") -> tuple[list[str], bool]:
            done = self.shell(f"{variables} run-release")
            return [line.removeprefix("ran ") for line in done.stdout.splitlines() if line.startswith("ran ")], done.returncode == 0

        self.assertFalse(run("KILL='test deep'")[1])
        rest, has_passed = run("FAIL=lint SKIP='suites console'")
        self.assertEqual((rest[0], has_passed), ("test deep", False))
        self.assertEqual(run("SKIP='suites console'"), (["lint", "suites console"], False))
        self.assertEqual(run(), (["suites console"], True))
        (self.tree / "new.cc").touch()
        self.assertEqual(run(), (["test", *rest], True))

    def test_suites_get_their_arguments_and_a_skip_hides_no_failure(self) -> None:
        self.write_program("compat-tests/clients/suites/suites.py", 'echo clients "$@"; exit 1')
        self.write_program("compat-tests/clients/ecosystem/run-scenarios", 'echo scenarios "$@"; exit 77')
        self.write_program("compat-tests/faults/cluster/run-long", 'echo cluster "$@"')
        self.write_program("compat-tests/clients/suites/baseline/librdkafka.txt", "")
        for words, output, status in [("ecosystem spark librdkafka=1", "clients librdkafka=1\nscenarios spark\n", 1),
                                      ("ecosystem", "scenarios\n", 77), ("cluster faults", "cluster faults\n", 0)]:
            done = self.shell(f"run-suites {words}")
            self.assertEqual((done.stdout, done.returncode), (output, status))

    def test_ci_fails_on_a_skip_that_is_not_listed(self) -> None:
        (self.tree / "run.xml").write_text('<testsuite><testcase name="a/b" time="1"><skipped/></testcase></testsuite>')
        for variables, listed, status in ("", "", 0), ("MUIR_FORBID_SKIPS=1", "a/bc why", 1), ("MUIR_FORBID_SKIPS=1", "a/b why", 0):
            (self.tree / "compat-tests/allowed-skips.txt").write_text(listed)
            done = self.shell(f"{variables} python3 compat-tests/harness/slowest_tests.py run.xml")
            self.assertEqual((done.returncode, "== skipped" in done.stdout), (status, True))


if __name__ == "__main__":
    unittest.main()
