#!/usr/bin/env python3
# test compat/bench-short-forms tier=rare seconds=600 cpus=1: {} {build}/slow_syncs
"""short_forms_test.py SLOW_SYNCS: the commands of `./dev bench` in SHORT_FORMS report every figure at tiny sizes."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from findings import METHODS_PAGE
from harness.paths import ROOT
from report_page import PAGE, README

SLOW_SYNCS = sys.argv.pop(1)
BUILT_FILES = {"replicated_syncs": ["--library", SLOW_SYNCS]}
MEMORY = pathlib.Path("/dev/shm")
SHORT_FORMS = {
    "scale": "--partitions 100 200 300 --pairs 1 --seconds 0.05 --idle-seconds 0.15 --publish scale.md",
    "shards": "--pairs 1 --seconds 0.1 --rate 1000 --publish shards.md",
    "replicated_syncs": "--partitions 3 --rounds 3 --delay-ms 5 --publish replicated_syncs.md",
    "tiered": "delay replica --pairs 1 --mib 4 --segment-mib 2 --replica-mib 4 --seconds 0.3 --publish tiered.md",
    "link": "--without-kafka --mib 8 --pairs 1 --publish link.md",
    "report": "--without-kafka --tree . --starts 1 --seconds 0.2 --warm-up-step 0.1 --warm-up-steps-max 2",
}


class ShortForms(unittest.TestCase):
    """The commands mostly wait, so they run at the same time."""

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="short-forms-")))
        (cls.folder / PAGE).parent.mkdir(parents=True)
        for page in PAGE, README:
            shutil.copy(ROOT / page, cls.folder / page)
        if MEMORY.is_dir() and shutil.disk_usage(MEMORY).free > 1 << 30:  # Some disks need seconds to remove the partitions.
            os.environ.setdefault("BENCH_DIRECTORY", str(MEMORY))
        cls.runs = {}
        for name, options in SHORT_FORMS.items():
            shutil.copy(METHODS_PAGE, cls.folder / f"{name}.md")
            command = [sys.executable, pathlib.Path(__file__).resolve().with_name(f"{name}.py"), "--touch", "0", "--raw", f"{name}.json",
                       *options.split(), *BUILT_FILES.get(name, [])]
            with open(cls.folder / f"{name}.log", "wb") as log:
                cls.runs[name] = cls.enterClassContext(subprocess.Popen(command, cwd=cls.folder, stdout=log, stderr=log))

    def figures_with_targets(self, name: str) -> list[str]:
        self.assertEqual(self.runs[name].wait(), 0, (self.folder / f"{name}.log").read_text(encoding="utf-8"))
        figures = json.loads((self.folder / f"{name}.json").read_text(encoding="utf-8"))["figures"]
        return [figure["what"] for figure in figures if figure["verdict"]]

    def expect_published(self, name: str, targets: int) -> None:
        figures = self.figures_with_targets(name)
        self.assertEqual(len(figures), targets, figures)
        for what in figures:
            self.assertIn(f"| {what} |", (self.folder / f"{name}.md").read_text(encoding="utf-8"))

    def test_scale_judges_twelve_figures(self) -> None:
        self.expect_published("scale", 12)

    def test_shards_judges_the_cost_of_a_produce(self) -> None:
        self.expect_published("shards", 1)

    def test_syncs_judges_one_leader_and_three(self) -> None:
        self.expect_published("replicated_syncs", 2)

    def test_tiered_judges_a_consumer_a_producer_and_a_replica(self) -> None:
        self.expect_published("tiered", 3)

    def test_link_judges_the_delay(self) -> None:
        self.expect_published("link", 1)

    def test_the_report_judges_two_rates_and_rewrites_both_pages(self) -> None:
        self.assertEqual(len(self.figures_with_targets("report")), 2)
        for page in PAGE, README:
            text = " ".join((self.folder / page).read_text(encoding="utf-8").split())
            self.assertIn("| p99 end to end |", text)
            self.assertIn("did not meet the test for a warm JVM in 1 of 1 starts", text)


if __name__ == "__main__":
    unittest.main()
