#!/usr/bin/env python3
# test compat/cli-daily tier=deep seconds=300
"""The daily work with records and offsets on the command line."""

import json
import pathlib
import subprocess
import tempfile
import time
import unittest

from harness.broker_process import muir_program
from harness.cluster.link_side import Side


class Daily(unittest.TestCase):
    def setUp(self) -> None:
        self.side = Side(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())), "muir", 1, {})
        self.enterContext(self.side.cluster)
        self.muir = self.side.muir
        self.muir("topic", "create", "t", "-c", "max.message.bytes=9000", "--if-not-exists")

    def test_batches_shrink_to_the_limit_and_a_closed_pipe_leaves_the_group(self) -> None:
        lines = "".join(f"{number}\n" for number in range(50_000))
        for options in (), ("-z", "gzip", "-X", "enable.idempotence=false"):
            self.muir("produce", "-t", "t", *options, given=lines)
        self.assertEqual(self.muir("consume", "-t", "t", "-e"), lines * 2)
        self.assertIn("MESSAGE_TOO_LARGE", self.side.try_muir("produce", "-t", "t", given="a\n" + "x" * 9000).stderr)
        done = subprocess.run(["sh", "-c", '"$0" consume -b "$1" -t t -g g | head -1', muir_program(), self.side.bootstrap],
                              capture_output=True, text=True, timeout=120, check=True)
        self.assertEqual((done.stdout, done.stderr), ("0\n", ""))
        self.muir("group", "reset-offsets", "g", "-t", "t", "--to-earliest", "--execute")

    def test_a_search_finds_escaped_text(self) -> None:
        self.muir("produce", "-t", "t", given="\n".join((json.dumps("Müller 😀"), r'"\/cart R\u0026D"', json.dumps(json.dumps("東京")))))
        for offset, *condition in ("0", "--text", "müller 😀", "-i"), ("1", "--text", "R&D"), ("1", "--regex", '^"/c'), ("2", "--text",
                                                                                                                        "東京"):
            self.assertEqual(self.muir("consume", "-t", "t", "-e", "-f", "%o", *condition), offset)

    def test_times_shifts_and_deletions(self) -> None:
        now = int(time.time())
        self.muir("produce", "-t", "t", "-J", given="\n".join(
            json.dumps({"value": str(hours), "timestamp": (now - 3600 * hours) * 1000}) for hours in (72, 5, 3, 0)))
        self.assertIn("was not changed", self.muir("topic", "create", "t", "--if-not-exists"))
        self.assertEqual(self.muir("consume", "-t", "t", "--since", "2020-01-31", "--until", "4h").split(), ["72", "5"])
        reset = ("group", "reset-offsets", "g", "-t", "t", "--execute", "-o", "json")
        self.assertIn("no offsets", self.side.try_muir(*reset, "--shift-by", "1").stderr)
        self.assertIn("1970", self.side.try_muir(*reset, "--to-time", str(now)).stderr)
        for offset, *position in (3, "--to-time", "1h"), (1, "--shift-by", "-2"), (4, "--shift-by", str(2**63 - 1)), (0, "--shift-by",
                                                                                                                      "-9"):
            self.assertEqual(json.loads(self.muir(*reset, *position))["offsets"][0]["new_offset"], offset)
        for command in ("group", "delete-offsets", "g", "-t", "t"), ("topic", "delete-records", "t", "--before-time", "1d"):
            self.assertEqual((self.side.try_muir(*command).returncode, len(self.muir("consume", "-t", "t", "-e").split())), (2, 4))
            self.muir(*command, "--yes")
        self.assertEqual(self.muir("consume", "-t", "t", "-e").split(), ["5", "3", "0"])
        self.assertIn("no offsets", self.side.try_muir(*reset, "--shift-by", "1").stderr)
        self.assertIn("1970", self.side.try_muir("produce", "-t", "t", "-J", given=json.dumps({"value": "x", "timestamp": now})).stderr)


if __name__ == "__main__":
    unittest.main()
