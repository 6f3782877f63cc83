#!/usr/bin/env python3
"""The first commands of the README, on a Debian that has only its base system: `./dev run`, then a first record.

Compiles the commit HEAD without a compiler cache, and prints how long that took.  Needs root and the port 9092.
"""

import pathlib
import re
import resource
import subprocess
import tempfile
import unittest

from harness.paths import ROOT
from harness.test_cache import step
from harness.timed_step import timed
from install.package.clean_root import ENVIRONMENT, CleanRoot

WITH_PROC = 'mount -t proc proc "$0/proc" && exec chroot "$0" sh -ec "cd /muir; exec $1"'


class FirstScreen(unittest.TestCase):
    def test_compiles_and_serves_a_first_record(self) -> None:
        start, first_record = re.findall(r"```sh\n(.*?)```", (ROOT / "README.md").read_text(encoding="utf-8"), re.DOTALL)[:2]
        root = CleanRoot(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="first-screen-"))) / "root")
        step("git", "clone", "--quiet", ROOT, root.inside("/muir"))
        with subprocess.Popen(["unshare", "--mount", "sh", "-c", WITH_PROC, root.path, start], env=ENVIRONMENT,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as broker:
            try:
                with timed("install Debian's packages"):
                    self.read_until(broker, "Building CXX")
                with timed("compile and start"):
                    self.read_until(broker, "Kafka Server started")
                with timed("produce and consume"):
                    self.assertEqual(root.run("sh", "-ec", f"cd /muir; {first_record}"), "hello\n")
            finally:
                broker.terminate()
                broker.communicate()
        self.assertEqual(broker.returncode, 0)
        used = resource.getrusage(resource.RUSAGE_CHILDREN)
        print(f"{used.ru_utime + used.ru_stime:7.1f} s  of processor time in all")

    def read_until(self, process: subprocess.Popen[str], text: str) -> None:
        lines = []
        for line in process.stdout or ():
            if text in line:
                return
            if re.match(r"\[\d+00/", line):
                print(line, end="", flush=True)
            lines.append(line)
        self.fail("".join(lines[-40:]))


if __name__ == "__main__":
    unittest.main()
