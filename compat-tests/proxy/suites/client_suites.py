"""Runs the programs of compat-tests/clients, and reads from their output which tests have failed."""

import dataclasses
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
from collections.abc import Sequence

from harness.paths import COMPAT
from proxy.suites.access import Access

CLIENTS = COMPAT / "clients"
SUITE_SECONDS_MAX = 900


@dataclasses.dataclass
class Outcome:
    tests: int
    failed: dict[str, list[str]]  # The failed tests, each with the places of its failed checks if they are known.
    output: str
    is_complete: bool  # False if the program crashed, ran out of time or ran no test.


@dataclasses.dataclass(frozen=True)
class Suite:
    name: str
    program: pathlib.Path
    creates_topics_automatically: bool = True  # The value of auto.create.topics.enable that it needs.
    follows_leaders: bool = False  # Otherwise it sends every request to the bootstrap address.

    def run(self, access: Access, only: Sequence[str] = ()) -> Outcome:
        """Runs at least the tests `only`, or all of them."""
        raise NotImplementedError

    @staticmethod
    def execute(access: Access, *command: str) -> tuple[int | None, str]:
        """Returns the exit status, which is None after a time-out, and the output."""
        try:
            done = subprocess.run([*access.runner, *command], env={**os.environ, "MUIR_BOOTSTRAP": access.bootstrap},
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=SUITE_SECONDS_MAX,
                                  check=False)
        except subprocess.TimeoutExpired as late:
            return None, (late.stdout or b"").decode(errors="replace")
        return done.returncode, done.stdout.decode(errors="replace")


def outcome_of(status: int | None, tests: int, failed: dict[str, list[str]], output: str) -> Outcome:
    return Outcome(tests, failed, output, is_complete=tests > 0 and status == (1 if failed else 0))


class GoogleTestSuite(Suite):
    def run(self, access: Access, only: Sequence[str] = ()) -> Outcome:
        with tempfile.NamedTemporaryFile(suffix=".json") as report:
            status, output = self.execute(access, str(self.program), f"--gtest_output=json:{report.name}",
                                          "--gtest_brief=1", f"--gtest_filter={':'.join(only) or '*'}")
            groups = json.loads(report.read().decode(errors="replace") or "{}").get("testsuites", [])
        tests = {f"{group['name']}.{test['name']}": test for group in groups for test in group["testsuite"]}
        failed = {name: sorted({pathlib.Path(one["failure"].split("\n")[0]).name for one in test["failures"]})
                  for name, test in tests.items() if "failures" in test}
        return outcome_of(status, sum(test["result"] == "COMPLETED" for test in tests.values()), failed, output)


class ShellSuite(Suite):
    def run(self, access: Access, only: Sequence[str] = ()) -> Outcome:
        status, output = self.execute(access, str(self.program))
        failed: dict[str, list[str]] = {name: [] for name in re.findall(r"(?m)^FAILED  (.*)$", output)}
        return outcome_of(status, len(re.findall(r"(?m)^(?:ok      |FAILED  )", output)), failed, output)


class PythonSuite(Suite):
    def run(self, access: Access, only: Sequence[str] = ()) -> Outcome:
        status, output = self.execute(access, sys.executable, str(self.program))
        failed: dict[str, list[str]] = {name: [] for name in re.findall(r"(?m)^(?:FAIL|ERROR): (\w+)", output)}
        count = re.search(r"(?m)^Ran (\d+) tests? ", output)
        return outcome_of(status, int(count[1]) if count else 0, failed, output)


def all_suites(librdkafka_test: pathlib.Path, every_version_test: pathlib.Path) -> list[Suite]:
    """Returns those that follow leaders first."""
    scripts = ("invalid_text", "min_bytes", "timestamps", "topic_ids")
    return [GoogleTestSuite("librdkafka", librdkafka_test, creates_topics_automatically=False, follows_leaders=True),
            ShellSuite("kcat", CLIENTS / "kcat-test", follows_leaders=True),
            GoogleTestSuite("every-version", every_version_test),
            *(PythonSuite(name.replace("_", "-"), CLIENTS / f"{name}_test.py") for name in scripts)]
