#!/usr/bin/env python3
# test compat/bench-report tier=first seconds=60
"""The rules of `./dev bench report`, and what its pages say."""

import json
import pathlib
import shutil
import tempfile
import unittest
from collections.abc import Sequence

import report
import report_rules as rules
from harness.paths import ROOT
from report_page import PAGE, README, Report
from report_rules import KAFKA_DEFAULT, KAFKA_FEWER, MUIR, RELEASE


def step(cpu: float = 10, compiler: float = 0, rate: int = 100, idle_share: float = 0.8, latencies: Sequence[int] = (1000,)) -> rules.Step:
    return {"rate": rate, "records": 10_000, "elapsed": 60, "cpu": cpu, "compiler": compiler, "idle_share": idle_share,
            "latencies_us": list(latencies)}


def start(subject: str, *measured: rules.Step, warm_up_steps: int = 3) -> rules.Start:
    return {"subject": subject, "warm_up": [step()] * warm_up_steps, "measured": list(measured)}


class Rules(unittest.TestCase):
    def test_warm_needs_three_successive_steps_within_three_percent(self) -> None:
        for times, expected in (([], False), ([100, 100], False), ([200, 101, 100, 98.5], True), ([102, 100, 98.5], False),
                                ([100, 100, 100, 110], False)):
            self.assertEqual(rules.is_warm([step(cpu) for cpu in times]), expected, times)

    def test_warm_needs_the_compilers_below_one_percent_in_the_last_step(self) -> None:
        self.assertTrue(rules.is_warm([step(compiler=5), step(compiler=1), step(compiler=0.59)]))
        self.assertFalse(rules.is_warm([step(), step(), step(compiler=0.61)]))

    def test_a_percentile_is_the_nearest_rank(self) -> None:
        self.assertEqual([rules.percentile(range(1, 1001), share) for share in (500, 990, 999)], [500, 990, 999])
        self.assertEqual([rules.percentile([1, 2, 3], share) for share in (500, 999)], [2, 3])

    def test_a_stall_in_one_start_of_three_counts(self) -> None:
        calm, stalled = step(10, latencies=[1000] * 100), step(40, idle_share=0.6, latencies=[90_000] * 4 + [1000] * 96)
        self.assertEqual(rules.result_of([calm, stalled, calm]), rules.Result(2000, 1, 90, 90, 60))

    def test_the_starts_alternate_and_keep_the_kafka_whose_first_start_was_better(self) -> None:
        for better in KAFKA_DEFAULT, KAFKA_FEWER:
            starts: list[rules.Start] = []
            while subject := rules.next_subject(starts, [MUIR], 3):
                starts.append(start(subject, step(99 if len(starts) > 2 else 10 if subject == better else 11)))
            self.assertEqual([one["subject"] for one in starts], [KAFKA_DEFAULT, MUIR, KAFKA_FEWER, MUIR, better, MUIR, better])


class Pages(unittest.TestCase):
    def setUp(self) -> None:
        self.tree = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.tree / PAGE).parent.mkdir(parents=True)
        self.starts = [start(subject, step(cpu, rate=250), step(cpu * 2, rate=100))
                       for subject, cpu in ((KAFKA_DEFAULT, 9), (MUIR, 6), (RELEASE, 3), (KAFKA_FEWER, 4))]
        self.conditions = {"builds": {MUIR: "", RELEASE: ""}, "kafka": "4.4", "java": "25.0.3", "rates": [100, 250], "seconds": 300}
        self.stored = {"machine": {"processors": 2, "processor": "", "memory_gib": 8, "kernel": "", "file system": ""},
                       "raw": {"conditions": self.conditions, "starts": self.starts}}

    def written(self, page: str) -> str:
        for name in PAGE, README:
            shutil.copy(ROOT / name, self.tree / name)
        Report(self.stored).write(self.tree)
        return " ".join((self.tree / page).read_text(encoding="utf-8").split())

    def test_the_readme_has_the_better_kafka_also_where_muir_is_worse(self) -> None:
        for text in ("| CPU time of a record | 600 µs | 300 µs | 400 µs | 1.50 |", "Java 25.0.3 with fewer threads", "trained on this load",
                     "met the test for a warm JVM in every start"):
            self.assertIn(text, self.written(README))

    def test_both_pages_say_that_kafka_was_not_warm(self) -> None:
        self.starts[-1]["warm_up"].pop()
        for page in PAGE, README:
            self.assertIn("did not meet the test for a warm JVM in 1 of 1 starts", self.written(page))

    def test_the_readme_has_the_highest_rate_that_left_half_of_the_machine_idle(self) -> None:
        self.starts[0]["measured"][0]["idle_share"] = 0.4  # This Kafka does not count.
        self.assertIn("| real load, 250 records", self.written(README))
        self.starts[-1]["measured"][0]["idle_share"] = 0.4
        self.assertIn("| real load, 100 records", self.written(README))
        self.assertNotIn("less than half", self.written(README))
        self.assertIn("At 250 records a second less than half", self.written(PAGE))
        self.starts[1]["measured"][1]["idle_share"] = 0.4
        self.assertIn("At 100 records a second less than half", self.written(README))

    def test_a_run_continues_only_under_the_same_conditions(self) -> None:
        path = self.tree / "raw.json"
        self.assertEqual(report.earlier_starts(path, self.conditions), [])
        path.write_text(json.dumps(self.stored), encoding="utf-8")
        self.assertEqual(report.earlier_starts(path, self.conditions), self.starts)
        with self.assertRaisesRegex(SystemExit, "another build or other options"):
            report.earlier_starts(path, self.conditions | {"java": "17"})


if __name__ == "__main__":
    unittest.main()
