#!/usr/bin/env python3
"""`muir produce` and `muir consume` against the broker that MUIR_BOOTSTRAP names, beside kcat."""

import os
import subprocess
import unittest
import uuid

from harness.broker_process import muir_program

ADDRESS = os.environ["MUIR_BOOTSTRAP"]
SECONDS_MAX = 60


def run(*command: str, text: str = "") -> str:
    done = subprocess.run(command, input=text, capture_output=True, text=True, timeout=SECONDS_MAX, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)} ended with {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def muir(verb: str, topic: str, *arguments: str, text: str = "") -> str:
    return run(muir_program(), verb, "-b", ADDRESS, "-t", topic, *arguments, text=text)


def kcat(topic: str, *arguments: str, text: str = "") -> str:
    return run("kcat", "-q", "-b", ADDRESS, "-t", topic, *arguments, text=text)


class ProduceAndConsume(unittest.TestCase):
    def setUp(self) -> None:
        self.topic = f"cli-{uuid.uuid4()}"

    def test_lines_come_back_as_they_were_written(self) -> None:
        lines = "".join(f"line {number}\n" for number in range(5000))
        for codec in ("none", "gzip", "snappy", "lz4", "zstd"):
            with self.subTest(codec):
                topic = f"{self.topic}-{codec}"
                muir("produce", topic, "-z", codec, text=lines)
                self.assertEqual(muir("consume", topic, "-e"), lines)
                self.assertEqual(kcat(topic, "-C", "-e"), lines)

    def test_kcat_reads_keys_headers_and_nulls(self) -> None:
        muir("produce", self.topic, "-K:", "-H", "a=1", "-H", "b", "-Z", text="key:value\n\nkey:\nno key")
        shown = "%k|%K|%s|%S|%h\\n"
        expected = "key|3|value|5|a=1,b=NULL\nkey|3||-1|a=1,b=NULL\n|-1|no key|6|a=1,b=NULL\n"
        self.assertEqual(kcat(self.topic, "-C", "-e", "-f", shown), expected)
        self.assertEqual(muir("consume", self.topic, "-e", "-f", shown), expected)

    def test_offsets_and_counts(self) -> None:
        kcat(self.topic, "-P", text="a\nb\nc\nd\n")
        self.assertEqual(muir("consume", self.topic, "-e", "-o", "2"), "c\nd\n")
        self.assertEqual(muir("consume", self.topic, "-e", "-o", "-1"), "d\n")
        self.assertEqual(muir("consume", self.topic, "-e", "-o", "end"), "")
        self.assertEqual(muir("consume", self.topic, "-e", "-o", "s@0"), "a\nb\nc\nd\n")
        self.assertEqual(muir("consume", self.topic, "-c", "3"), "a\nb\nc\n")

    def test_a_group_goes_on_where_it_stopped(self) -> None:
        group = ("--group", f"group-{uuid.uuid4()}")
        muir("produce", self.topic, text="a\nb\nc\n")
        self.assertEqual(muir("consume", self.topic, "-c", "2", *group), "a\nb\n")
        self.assertEqual(muir("consume", self.topic, "-e", *group), "c\n")
        self.assertEqual(muir("consume", self.topic, "-e", *group), "")

    def test_a_group_is_shared_with_other_clients(self) -> None:
        """What kcat has committed is not read again."""
        group = f"group-{uuid.uuid4()}"
        muir("produce", self.topic, text="first\n")
        other = subprocess.Popen(["kcat", "-q", "-b", ADDRESS, "-G", group, "-X", "auto.offset.reset=earliest", "-c", "1", self.topic],
                                 stdout=subprocess.PIPE, text=True)
        self.assertEqual(other.communicate(timeout=SECONDS_MAX)[0], "first\n")
        muir("produce", self.topic, text="second\n")
        self.assertEqual(muir("consume", self.topic, "-e", "--group", group), "second\n")

    def test_errors_name_the_cause(self) -> None:
        cases = ((("consume", "-t", "no-such-topic"), "no-such-topic does not exist"),
                 (("consume", "-t", self.topic, "-o", "newest"), "newest"),
                 (("produce", "-t", "not a name"), "INVALID_TOPIC_EXCEPTION"))
        for arguments, expected in cases:
            with self.subTest(arguments):
                done = subprocess.run([muir_program(), *arguments, "-b", ADDRESS], input="x\n", capture_output=True, text=True,
                                      timeout=SECONDS_MAX, check=False)
                self.assertEqual(done.returncode, 1, done.stdout)
                self.assertIn(expected, done.stderr)


if __name__ == "__main__":
    unittest.main()
