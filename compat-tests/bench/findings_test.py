#!/usr/bin/env python3
# test compat/bench-findings tier=first seconds=60
"""Verdicts, stored results, the meter and the wait for many partitions, as the benchmarks use them."""

import argparse
import contextlib
import io
import json
import os
import pathlib
import tempfile
import threading
import time
import unittest

import cluster_topics
from harness import meter
from findings import Figure, Findings, ratio_of, replace_block
from harness.schema_messages import APIS, Codec

TASK_CLOCK = (1, 1)  # A counter of nanoseconds, which machines without hardware counters have too.


class Results(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_the_whole_interval_decides_the_verdict(self) -> None:
        verdicts = [Figure("x", 1.0, limit=limit, interval=(0.9, 1.1)).verdict for limit in (1.1, 1.0, 0.8, None)]
        self.assertEqual(verdicts, ["met", "UNSURE", "MISSED", ""])

    def test_a_drift_of_both_sides_leaves_the_ratio_as_it_is(self) -> None:
        self.assertEqual(ratio_of("x", [1, 2, 4], [2, 4, 8], "s").measured, "0.50 [0.50, 0.50]")

    def test_a_failed_part_loses_no_other_result(self) -> None:
        findings = Findings("x", argparse.Namespace(raw=self.folder / "raw.json"), str(self.folder))
        with contextlib.redirect_stdout(io.StringIO()), contextlib.redirect_stderr(io.StringIO()):
            with findings.part("first"):
                findings.add(Figure("early", 1))
                raise OSError("no space")
            with findings.part("second"):
                findings.add(Figure("late", 2))
            self.assertEqual(findings.finish(), 1)
        stored = json.loads(findings.path.read_text(encoding="utf-8"))
        self.assertEqual(([figure["what"] for figure in stored["figures"]], stored["failures"]), (["early", "late"], ["first: no space"]))

    def test_a_range_has_the_lowest_and_the_highest_figure(self) -> None:
        findings = Findings("x", argparse.Namespace(raw=self.folder / "raw.json"), str(self.folder))
        findings.figures = [Figure("a", 2), Figure("b", 3), Figure("c", 1)]
        self.assertEqual(findings.table(as_range=True).split("\n")[2:5],
                         ["| lowest of 3: c | 1.00 |  |", "| highest of 3: b | 3.00 |  |", ""])

    def test_a_command_replaces_only_its_own_block(self) -> None:
        page, text = self.folder / "page.md", "a\n<!-- Written by ./dev bench x. -->\n\nold\n\n<!-- End of ./dev bench x. -->\nb\n"
        page.write_text(text, encoding="utf-8")
        replace_block(page, "x", "new")
        with self.assertRaises(ValueError):
            replace_block(page, "y", "other")
        self.assertEqual(page.read_text(encoding="utf-8"), text.replace("old", "new"))


class Meter(unittest.TestCase):
    def test_a_thread_that_starts_and_ends_in_the_block_counts(self) -> None:
        def work() -> None:
            while time.thread_time() < 0.05:
                pass

        with meter.metered([os.getpid()], TASK_CLOCK) as usage:
            thread = threading.Thread(target=work)
            thread.start()
            thread.join()
        self.assertGreaterEqual(usage.cpu, 0.05)
        if usage.instructions is not None:
            self.assertGreater(usage.instructions, 0.04e9)


class ManyPartitions(unittest.TestCase):
    def test_each_partition_of_a_response_is_judged(self) -> None:
        def topic(name: str, *isrs: list[int]) -> dict[str, object]:
            return {"name": name, "partitions": [{"leader_id": 1, "replica_nodes": [1, 2, 3], "isr_nodes": isr} for isr in isrs]}

        response = Codec(APIS["Metadata"].response, cluster_topics.METADATA_VERSION).encode(
            {"brokers": [{"node_id": 1, "host": "a"}], "topics": [topic("a", [1, 2], [1, 2, 3]), topic("missing"), topic("b", [3, 2, 1])]})
        self.assertEqual(list(cluster_topics.count_partitions(bytes(4) + response, cluster_topics.is_in_sync)),
                         [("a", 1), ("missing", 0), ("b", 1)])

    def test_the_wait_lasts_until_a_slow_topic_in_the_middle_is_accepted(self) -> None:
        topics, sizes = cluster_topics.idle_topics(1000), []

        def look(some: cluster_topics.Topics) -> tuple[cluster_topics.Topics, float]:
            sizes.append(len(some))
            return [topic for topic in some if topic == topics[5] and len(sizes) < 4], len(sizes)

        self.assertEqual(cluster_topics.time_of_last("x", topics, look), 4)
        self.assertEqual(sizes, [2, 10, 1, 1])


if __name__ == "__main__":
    unittest.main()
