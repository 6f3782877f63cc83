#!/usr/bin/env python3
# test compat/runners tier=first seconds=120
"""The runners of the tiers hide no failure and no skip, and that of a release continues where it has stopped."""

import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

from changes import affected
from harness.declared_tests import all_for_ctest, declarations, for_ctest
from harness.paths import ROOT
from source_tree import Library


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

    def test_a_wrong_or_repeated_declaration_names_its_file(self) -> None:
        (folder := self.tree / "declared").mkdir()
        (folder / "a.py").write_text("\ufeff# " + "test one tier=deep seconds=9 \n")
        self.assertEqual(len(list(all_for_ctest("build", folder))), 1)
        for text in "one tier=deep seconds=9", "two tier=deep seconds=0", "two tier=deep seconds=9: {foo}":
            (folder / "b.py").write_text(f"# test {text}\n")
            with self.assertRaisesRegex(SystemExit, "b.py: "):
                list(all_for_ctest("build", folder))

    def test_ci_fails_on_a_skip_that_is_not_listed(self) -> None:
        (self.tree / "run.xml").write_text('<testsuite><testcase name="a/b" time="1"><skipped/></testcase></testsuite>')
        for variables, listed, status in ("", "", 0), ("MUIR_FORBID_SKIPS=1", "a/bc why", 1), ("MUIR_FORBID_SKIPS=1", "a/b why", 0):
            (self.tree / "compat-tests/allowed-skips.txt").write_text(listed)
            done = self.shell(f"{variables} python3 compat-tests/harness/slowest_tests.py run.xml")
            self.assertEqual((done.returncode, "== skipped" in done.stdout), (status, True))

    def test_only_a_failed_test_keeps_the_logs_of_its_nodes(self) -> None:
        cases = '<testcase name="a/b" time="1" status="fail"/><testcase name="a/c" time="1" status="run"/>'
        (self.tree / "run.xml").write_text(f"<testsuite>{cases}</testsuite>")
        node = "import pathlib; from harness.node_logs import keep_log; keep_log(log := pathlib.Path('log')); log.write_text('x')"
        done = self.shell(f'export MUIR_TEST_LOGS=$PWD/logs PYTHONPATH=compat-tests; for name in a/b a/c; do MUIR_TEST_NAME=$name '
                          f'python3 -c "{node}"; rm log; done; python3 compat-tests/harness/slowest_tests.py run.xml')
        self.assertIn("logs/a-b", done.stdout)
        self.assertEqual([(log.parent.name, log.read_text()) for log in self.tree.glob("logs/*/*")], [("a-b", "x")])

    def test_a_declaration_goes_on_in_indented_lines_and_a_wrong_one_is_an_error(self) -> None:
        self.write_program("tests/a", '# test a tier=deep seconds=5 cpus=1: {}\n#   "x y" {build}/z\n# test b tier=soon seconds=5')
        first, second = declarations(self.tree / "tests")
        self.assertIn("/tests/a]==] [==[x y]==] [==[out/z]==])", for_ctest(*first, "out"))
        self.assertRaisesRegex(SystemExit, "cannot read", for_ctest, *second, "out")

    def test_a_change_affects_its_library_and_those_above_and_an_unknown_one_all(self) -> None:
        libraries = {"a": Library([], []), "b": Library(["a"], []), "c": Library(["b"], [])}
        for changed, kind, names in [({"b/x.h"}, "fuzz", "bc"), ({"README.md"}, "fuzz", ""), ({"README.md"}, "unit", "abc"),
                                     ({"b/x.md"}, "fuzz", ""),
                                     ({"cmake/x"}, "fuzz", "abc"), (None, "fuzz", "abc"), (set(), "unit", "")]:
            self.assertEqual(affected(libraries, changed, kind), set(names))


if __name__ == "__main__":
    unittest.main()
