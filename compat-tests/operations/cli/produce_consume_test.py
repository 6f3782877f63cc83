#!/usr/bin/env python3
# test compat/produce-consume tier=first seconds=600: {broker} run --set group.initial.rebalance.delay.ms=0 -- {}
"""`muir produce` and `muir consume` against the broker that MUIR_BOOTSTRAP names, beside kcat."""

import base64
import http.server
import json
import os
import subprocess
import threading
import unittest
import uuid

from harness.broker_process import muir_program
from harness.commands import try_muir
from operations.cli.session import Session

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


class Registry(http.server.BaseHTTPRequestHandler):
    """A schema registry with one schema."""

    def do_GET(self) -> None:
        schema = {"type": "record", "name": "Order", "fields": [{"name": "count", "type": "int"}]}
        body = json.dumps({"schema": json.dumps(schema)}).encode()
        self.send_response(200 if self.path.startswith("/schemas/ids/1") else 404)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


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

    def test_records_without_keys_reach_all_partitions(self) -> None:
        Session(ADDRESS).does(f"topic create {self.topic} -p 2", "Created")
        for _ in range(40):
            muir("produce", self.topic, text="a\n")
            if set(muir("consume", self.topic, "-e", "-f", "%p")) == {"0", "1"}:
                return
        self.fail("all records are in one partition")

    def test_json_lines_copy_any_record(self) -> None:
        binary = base64.b64encode(bytes(range(256))).decode()
        lines = [json.dumps({"key": binary, "key_encoding": "base64", "value": None,
                             "headers": [{"key": "h", "value": binary, "value_encoding": "base64"}]}),
                 "", '{"payload": {"price": 1.50}, "key": 7, "headers": {"a": "b"}}']
        printed = muir("produce", self.topic, "-J", "--output", "json", text="\ufeff" + "\r\n".join(lines))
        self.assertEqual(json.loads(printed), {"record_count": 2})
        exported = muir("consume", self.topic, "-e", "--output", "json")
        self.assertEqual([(one["key"], one["payload"], one["headers"]) for one in map(json.loads, exported.splitlines())],
                         [(binary, None, ["h", binary]), ("7", '{"price": 1.50}', ["a", "b"])])
        muir("produce", f"{self.topic}-copy", "-J", text=exported)
        self.assertEqual(muir("consume", f"{self.topic}-copy", "-e", "-J").replace("-copy", ""), exported)

    def test_a_wrong_json_line_is_named_after_the_earlier_ones_are_written(self) -> None:
        for line, reason in (("{", "one JSON object"), ('{"id":1}', 'no member "id"'), ('{"key":"k"}', '"payload"'),
                             ('{"payload":"a","partition":9}', "no partition 9"), ('{"payload":"a","headers":["a"]}', "headers"),
                             ('{"payload":{},"value_schema_id":1}', "decoded"), ('{"value":"a","truncated":true}', "a part")):
            done = Session(ADDRESS).run(f"produce -t {self.topic} -J", f'{{"payload":"a"}}\n{line}\n')
            self.assertRegex(done.stderr, f"line 2 of standard input: .*{reason}.*\n.* 1 records were written")

    def test_several_topics(self) -> None:
        both = f"{self.topic}-a,{self.topic}-b"
        self.assertEqual(muir("produce", both, "-T", text="x\n"), "x\n")
        self.assertEqual(muir("consume", f"^{self.topic}-.$", "-e", "-O"), "0\tx\n0\tx\n")
        self.assertEqual(muir("consume", both, "-e", "-g", self.topic), "x\nx\n")
        self.assertEqual(muir("consume", both, "-e", "-g", self.topic), "")
        self.assertEqual(muir("consume", both, "-e", "-X", f"group.id={self.topic}"), "x\nx\n")
        self.assertEqual(muir("consume", both, "-e", "-X", f"group.id={self.topic}", "-o", "stored"), "")
        self.assertEqual(muir("consume", both, "-e", "-G", self.topic, "-o", "beginning"), "x\nx\n")
        self.assertIn(f'"topic":"{self.topic}-b"', muir("consume", "__consumer_offsets", "-e", "--decode", "-J"))

    def test_filters_and_ranges(self) -> None:
        muir("produce", self.topic, "-K=", text='ann={"price":5}\nbob={"price":12}\ncy=for Ann\n')
        for options, offsets in (("--text ann", "0"), ("--text ann -i", "02"), ("--text ann -i --in value", "2"),
                                 ("--regex ^(bob|cy)$ -c 1", "1"), ("--field price>9.5", "1"), ("-o 1 --until-offset 2", "1"),
                                 ("--since 2001-01-01T00:00:00Z --until 2200-01-01T00:00:00Z", "012"), ("--until 1000", ""),
                                 ("-s key=h$ -E", "2")):
            self.assertEqual(muir("consume", self.topic, "-e", "-f", "%o", *options.split()), offsets, options)
        Session(ADDRESS).fails(f"consume -t {self.topic} -e --regex '('", "--regex")
        Session(ADDRESS).fails(f"consume -t {self.topic} -e -s key=q", "the key at offset 0")

    def test_records_are_decoded_on_request(self) -> None:
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Registry))
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        self.addCleanup(server.shutdown)
        url, patient = f"http://127.0.0.1:{server.server_port}", "-Xschema.registry.timeout.ms=30000"
        known, unknown = "\0\0\0\0\1\6\n", "\0\0\0\0\2\6\n"
        muir("produce", self.topic, text=known + unknown)
        self.assertEqual(muir("consume", self.topic, "-e", "-X", f"schema.registry.url={url}"), known + unknown)
        done = Session(ADDRESS).run(f"consume -t {self.topic} -e -X schema.registry.url={url} -s value=avro {patient}")
        self.assertEqual(done.stdout, '{"count":3}\n' + unknown)
        self.assertIn("failed to decode records, first at offset 1", done.stderr)
        found = json.loads(muir("consume", self.topic, "-e", "-J", "-r", url, "--field", "count=3", patient))
        self.assertEqual((found["payload"], found["value_schema_id"]), ({"count": 3}, 1))

    def test_errors_name_the_cause(self) -> None:
        cases = ((("consume", "-t", "no-such-topic"), "no-such-topic does not exist"),
                 (("consume", "-t", self.topic, "-o", "newest"), "newest"),
                 (("produce", "-t", "not a name"), "INVALID_TOPIC_EXCEPTION"))
        for arguments, expected in cases:
            with self.subTest(arguments):
                done = try_muir(*arguments, "-b", ADDRESS, given="x\n")
                self.assertEqual(done.returncode, 1, done.stdout)
                self.assertIn(expected, done.stderr)


if __name__ == "__main__":
    unittest.main()
