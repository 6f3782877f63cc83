#!/usr/bin/env python3
# test compat/cli/kcat-table tier=deep seconds=300
"""The same command lines give the same records and the same output with kcat and with `muir`."""

import concurrent.futures
import json
import pathlib
import shlex
import subprocess
import tempfile
import unittest

from harness.broker_process import Broker, muir_program

SECONDS_MAX = 90
FIRST_MS = 4_000_000_000_000  # In the future, so that retention keeps the records.

# Options and standard input.  The topic has three partitions if the options choose among them.
PRODUCERS = [
    ("", b"a\nb\n"), ("", b"a\n\n\nno newline"), ("", b"windows\r\n\r\n"), ("", b"\x00\xff\xfe\n"),
    ("-K:", b"k:v\nk:v:w\nno key\n:empty key\nempty value:\n:\n"), ("-K: -Z", b"k:\n:v\n:\nno key\n"),
    (r"-K '\t'", b"k\tv\n"), (r"-K '\x1f'", b"k\x1fv\n"), ("-K '=>'", b"k=>v\nk=v\n"), (r"-K '\'", b"k\\v\n"),
    ("-k fixed", b"a\n"), ("-k fixed -K:", b"k:v\nno key\n:v\n"), ("-k fixed -K: -Z", b":v\n"),
    ("-D ';'", b"a;b\nc;;d"), (r"-D '\n\n'", b"a\nb\n\nc\n\n"), (r"-D '\x1e' -K '\n'", b"k\nv\x1el\nw\x1e"),
    ("-D END", b"aENDbENcEND"), ("-H a=1 -H a=2 -H null -H empty= -H x=y=z", b"a\n"), ("-c 2", b"a\n\nb\nc\n"),
    ("-c 010", b"x\n" * 12), ("-z gzip", b"a\n"), ("-z snappy", b"a\n"), ("-z lz4", b"a\n"), ("-X compression.codec=zstd", b"a\n"),
    ("-X acks=1 -X client.id=table -m 30 -E", b"a\n"), ("one.txt two.txt", b""), ("-k fixed one.txt", b""), ("-l -K: one.txt", b""),
    ("-p 2", b"a\nb\n"), ("-p -1 -K: -X partitioner=murmur2_random", b"a:1\nb:2\nc:3\nd:4\ne:5\nf:6\n"),
    ("-p -1 -K: -X topic.partitioner=consistent_random", b"a:1\nb:2\nc:3\nd:4\ne:5\nf:6\n"),
]

CONSUMERS = [f"-C -t mixed {options}" for options in (
    "-e", "-c 2", "-e -K:", r"-e -K '\t'", r"-e -K '\x1f' -D '\x1e'", "-e -D ';'", "-e -D ''", r"-e -D '\r\n'", "-e -Z", "-e -Z -K,",
    "-e -o beginning", "-e -o end", "-e -o 2", "-e -o -2", "-e -o -100", "-e -o 1000", "-o 1 -c 1", f"-e -o s@{FIRST_MS + 2}",
    f"-o e@{FIRST_MS + 3}", f"-o s@{FIRST_MS + 1} -o e@{FIRST_MS + 3}", f"-e -o s@{FIRST_MS + 99}", "-e -p 0", "-e -p -1", "-equ",
    r"-e -f '%t %p %o %T %K %S %h %%\n'", "-e -f '%R%s'", r"-e -f '\x41 \033[1m\t\"%k\"\r\n'", "-e -K: -D, -f '%s|'",
    "-e -Z -f '%k %s %S,'", "-e -J", "-e -J -Z -D ,", "-e -X isolation.level=read_uncommitted", "-e -F kcat.conf")] + [
    "-C -t numbers -e -s value=i", "-C -t numbers -e -K: -s 'key=>q$' -s 'value=H b c s'", "-C -t numbers -e -K: -s B",
    "-C -t stamped -e -J", "-G {tool}-1 -e -X auto.offset.reset=earliest mixed", "-G {tool}-2 -e mixed",
    "-G {tool}-3 -e -o beginning ^mix.*", "-G {tool}-4 -e -o beginning -f x mixed numbers",
]

MIXED: list[dict[str, object]] = [
    {"key": "k", "payload": "plain"}, {"payload": "no key", "headers": ["a", "1", "null", None, "a", ""]},
    {"key": "tombstone", "payload": None}, {"key": "", "payload": ""}, {"key": "ü", "payload": 'two\nlines "/\\\t\x01'}]


class BesideKcat(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="kcat-table-")))
        settings = {"group.initial.rebalance.delay.ms": "0", "offsets.topic.num.partitions": "1",
                    "log.message.timestamp.after.max.ms": str(FIRST_MS)}
        self.broker = self.enterContext(Broker(self.folder / "broker", "muir", settings))
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(8))
        (self.folder / "one.txt").write_text("k:1\nl:2\n")
        (self.folder / "two.txt").write_text("second")
        (self.folder / "kcat.conf").write_text("# A comment\nclient.id=table\n")

    def output(self, tool: str, verb: str, options: str, given: bytes = b"") -> bytes:
        program = ["kcat", "-m", "60"] if tool == "kcat" else [muir_program(), *verb.split()]
        done = subprocess.run([*program, "-b", self.broker.address, *shlex.split(options.format(tool=tool))], input=given,
                              cwd=self.folder, capture_output=True, timeout=SECONDS_MAX, check=False)
        self.assertEqual(done.returncode, 0, done)
        return done.stdout

    def stored(self, tool: str, row: int) -> list[bytes]:
        options, given = PRODUCERS[row]
        topic = f"{tool}-{row}"
        self.output("muir", "topic create", f"{topic} -p {3 if options.startswith('-p') else 1}")
        self.output(tool, "produce", f"-P -t {topic} {options}", given)
        records = self.output("kcat", "", f"-C -t {topic} -e -X fetch.wait.max.ms=10 -f '%p %o %K %k %S %s %h<end>'")
        self.assertTrue(records)
        return sorted(records.split(b"<end>"))

    def test_producers(self) -> None:
        results = [[self.pool.submit(self.stored, tool, row) for tool in ("kcat", "muir")] for row in range(len(PRODUCERS))]
        for row, (of_kcat, of_muir) in zip(PRODUCERS, results, strict=True):
            with self.subTest(row):
                self.assertEqual(of_kcat.result(), of_muir.result())
        print(f"Compared {len(results)} producers")

    def test_consumers(self) -> None:
        lines = "\n".join(json.dumps({**record, "ts": FIRST_MS + index}) for index, record in enumerate(MIXED))
        self.output("muir", "topic create", "stamped -c message.timestamp.type=LogAppendTime")
        self.output("muir", "produce", "-t mixed -t stamped -J", lines.encode())
        self.output("muir", "produce", "-t numbers -K:", b"\xff\xff\xff\xff\xff\xff\xff\xfe:\xff\x01\x80Arest\n")
        results = [[self.pool.submit(self.output, tool, "consume", row) for tool in ("kcat", "muir")] for row in CONSUMERS]
        for row, (of_kcat, of_muir) in zip(CONSUMERS, results, strict=True):
            with self.subTest(row):
                self.assertEqual(of_kcat.result(), of_muir.result())
        print(f"Compared {len(results)} consumers")


if __name__ == "__main__":
    unittest.main()
