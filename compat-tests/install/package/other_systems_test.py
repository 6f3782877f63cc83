#!/usr/bin/env python3
# test compat/other-systems tier=deep seconds=120
"""On a system without apt, `./dev` says what is missing and changes nothing; and the program names its version and commit."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

from harness.paths import ROOT
from harness.test_cache import step

TOOLS = "bash sh env dirname mkdir grep sort head cut sed paste cat c++ cmake ninja pkg-config python3".split()


class WithoutApt(unittest.TestCase):
    def setUp(self) -> None:
        self.tools = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in TOOLS:
            (self.tools / name).symlink_to(shutil.which(name, path="/usr/bin:/bin"))

    def run_there(self, *command: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(command, cwd=ROOT, env={"PATH": str(self.tools), **variables}, capture_output=True, text=True, check=False)

    def test_a_machine_that_has_everything_goes_on(self) -> None:
        done = self.run_there("bash", "-c", ". compat-tests/harness/packages.sh; install_packages build; echo goes on")
        self.assertEqual((done.stdout, done.stderr), ("goes on\n", ""))

    def test_names_only_what_is_missing_or_too_old(self) -> None:
        for name in "ninja", "cmake":
            (self.tools / name).unlink()
        for name, text in {"cmake": "echo cmake version 3.22.1", "dnf": "exit 1"}.items():
            (self.tools / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.tools / name).chmod(0o755)
        (self.tools / "boost").mkdir()
        (self.tools / "boost/version.hpp").write_text("#define BOOST_VERSION 107500\n")
        done = self.run_there("./dev", "run", CPATH=str(self.tools))
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr,
                         r"files:\n  CMake 3.25 or later\n  Ninja\n  Boost 1.81 .*\n.*dnf install cmake ninja-build boost-devel\n")
        self.assertIn("./dev release archive", done.stderr)

    def test_other_commands_name_the_systems_that_they_need(self) -> None:
        done = self.run_there("./dev", "lint")
        self.assertEqual((done.returncode, "needs Debian 12" in done.stderr), (1, True))


class Commit(unittest.TestCase):
    def test_is_that_of_the_clone_or_the_given_one(self) -> None:
        outer = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        tree = outer / "muir"
        (tree / "cmake").mkdir(parents=True)
        script = pathlib.Path(shutil.copy(ROOT / "cmake/write_version.cmake", tree / "cmake"))

        def commit_in(folder: pathlib.Path) -> str:
            for command in "init", "add .", "commit -m test", "tag -a v1 -m test":
                step("git", "-c", "user.name=test", "-c", "user.email=test@localhost", *command.split(), cwd=folder)
            return str(step("git", "rev-parse", "--short=8", "HEAD", cwd=folder)).strip()

        def written(given: str = "") -> str:
            step("cmake", f"-DOUTPUT={outer / 'version.cc'}", "-DVERSION=1.2.3", f"-DCOMMIT={given}", "-P", script, env=os.environ)
            return str(re.findall(r'kCommit = "(.*)"', (outer / "version.cc").read_text())[0])

        commit_in(outer)
        self.assertEqual((written(), written("abc123")), ("unknown", "abc123"))
        commit = commit_in(tree)
        self.assertEqual(written(), commit)
        script.write_text(script.read_text() + "\n")
        self.assertEqual(written(), f"{commit}-dirty")


if __name__ == "__main__":
    unittest.main()
