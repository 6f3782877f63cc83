#!/usr/bin/env python3
"""The messages of a topic in Chromium, with schemas from Apicurio Registry.

SCREENSHOTS=DIRECTORY keeps the pictures of the manual, and ALL_SCREENSHOTS=DIRECTORY those of all widths and themes.
"""

import csv
import io
import itertools
import json
import os
import pathlib
import subprocess
import tempfile
import time
import unittest

from harness import apicurio
from harness.broker_process import die_with_parent
from harness.console_node import BEYOND_DOUBLE, MARKUP, WRITABLE, ConsoleNode
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.test_cache import python_environment, step
from operations.console.browser import DIRECT, ENTER, TOO_WIDE, Browser, wait_for

IN_MANUAL = ("search-1400-light", "avro-900-dark")
SERIALIZERS = pathlib.Path(__file__).resolve().parent / "serializers"
# Counts the requests of the page, and holds each until the test calls release().
HOLD_REQUESTS = """const real = fetch;
    window.requests = 0;
    window.fetch = (...all) => new Promise((resolve) => { requests++; window.release = () => {
        window.fetch = (...later) => (requests++, real(...later));
        resolve(real(...all).finally(() => { window.hasResponse = true; }));
    }; });"""

# Returns the words of the list that lie on more than one line.
BROKEN_WORDS = r"""const texts = document.createTreeWalker(document.querySelector("table.messages"), NodeFilter.SHOW_TEXT), broken = [];
    while (texts.nextNode()) for (const word of texts.currentNode.data.matchAll(/\w+/g)) {
        const range = new Range();
        range.setStart(texts.currentNode, word.index);
        range.setEnd(texts.currentNode, word.index + word[0].length);
        if (new Set([...range.getClientRects()].map((box) => box.top)).size > 1) broken.push(word[0]);
    }
    return broken;"""


def responds(url: str) -> bool:
    try:
        with DIRECT.open(url, timeout=60):
            return True
    except OSError:
        return False


class Messages(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        cls.registry_url, cls.registry_command = apicurio.server(cls.folder, {})
        cls.node = ConsoleNode({**WRITABLE, "muir.shards": "2", "muir.admin.console.schema.registry.url": cls.registry_url})
        cls.addClassCleanup(cls.node.close)
        cls.node.start()
        cls.browser = Browser(cls.folder / "browser")
        cls.addClassCleanup(cls.browser.close)
        for command, parameters in (("setDownloadBehavior", {"behavior": "allow", "downloadPath": str(cls.folder)}),
                                    ("grantPermissions", {"permissions": ["clipboardReadWrite", "clipboardSanitizedWrite"]})):
            cls.browser.call("/goog/cdp/execute", {"cmd": f"Browser.{command}", "params": parameters})

    def tearDown(self) -> None:
        self.assertEqual((self.browser.errors(), self.browser.run("return window.injected")), ([], None))

    def open(self, topic: str, place: str = "") -> None:
        self.browser.emulate("setDeviceMetricsOverride", width=900, height=860, deviceScaleFactor=1, mobile=False)
        self.browser.call("/url", {"url": "about:blank"})
        self.browser.call("/url", {"url": f"http://{self.node.address}/#/topics/{topic}/messages{place}"})

    def check_layout(self, name: str) -> None:
        self.browser.run("document.getElementById('notice').textContent = ''")
        for width, theme in itertools.product((1400, 900), ("dark", "light")):
            self.browser.emulate("setDeviceMetricsOverride", width=width, height=860, deviceScaleFactor=1, mobile=False)
            self.browser.emulate("setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])
            self.assertTrue(self.browser.run(
                "return [...document.querySelectorAll('html, .scroll')].every(n => n.scrollWidth <= n.clientWidth)"))
            self.assertTrue(self.browser.run("return [...document.querySelectorAll('pre')].every(n => n.offsetWidth > innerWidth * 0.6)"))
            picture = f"{name}-{width}-{theme}"
            for folder in filter(None, (os.environ.get("ALL_SCREENSHOTS"), picture in IN_MANUAL and os.environ.get("SCREENSHOTS"))):
                pathlib.Path(folder, f"messages-{picture}.webp").write_bytes(self.browser.screenshot())

    def search(self, by: str, text: str) -> None:
        self.browser.click("option", by)
        self.browser.fill("[name=search]", text + ENTER)

    def downloaded(self, button: str, name: str) -> bytes:
        self.browser.click("button", button)
        wait_for(name, lambda: (self.folder / name).exists() and (self.folder / name).stat().st_size)
        return (self.folder / name).read_bytes()

    def copied(self, selector: str) -> str:
        self.browser.run("document.getElementById('notice').textContent = ''")
        self.browser.click(selector, "Copy")
        self.browser.find("#notice", "Copied")
        return str(self.browser.run("return navigator.clipboard.readText()"))

    def test_one_record_is_found_among_a_million(self) -> None:
        browser, node = self.browser, self.node
        node.create_topic("clicks", 300)
        values = [json.dumps({"page": f"/products/{number}", "user": {"name": f"user-{number * 7}"}, "ms": number % 90}).encode()
                  for number in range(1000)]
        batch = record_batch(values, int(time.time() * 1000))
        node.produce("clicks", 217, values[1:])
        node.must("POST", "topics/clicks/messages", {
            "partition": 217, "key": "session-81f3", "headers": [{"key": "trace-id", "value": "4bf92f3577b34da6"}],
            "value": json.dumps({"page": "/checkout", "user": {"name": "Grace", "is_new": True}, "ms": 30412})})
        for number in range(999):
            node.produce_batch("clicks", number % 300, batch)
        self.open("clicks")
        browser.find("p", "50 messages.")
        self.check_layout("newest")
        browser.click("button", "Read more")
        browser.find("p", "100 messages.")
        self.search("Text", "products/77\"")
        browser.find("p", "50 messages found.")
        browser.run(HOLD_REQUESTS)
        browser.click("button", "Continue")
        browser.find("progress:not([hidden])")
        self.check_layout("progress")
        browser.click("button", "Stop")
        browser.run("release()")
        wait_for("the dropped response", lambda: browser.run("return window.hasResponse"))
        self.assertEqual((len(browser.texts("summary")), browser.run("return requests")), (50, 1))
        browser.click("button", "Continue")
        browser.find("p", "100 messages found.")
        self.assertEqual(len(set(browser.texts("tbody tr"))), 100)
        for by, text in (("Text", "grace"), ("Regular expression", "^trace-id=4b"), ("JSON field", "ms>30000")):
            self.search(by, text)
            browser.find("p", "1 message found. Searched all 1,000,000")
        browser.click("summary", "/checkout")
        browser.find(".json-string", "Grace")
        self.check_layout("search")

    def test_records_of_three_serializers_are_decoded(self) -> None:
        server = self.enterContext(subprocess.Popen(self.registry_command, cwd=self.folder, stdout=subprocess.DEVNULL,
                                                    preexec_fn=die_with_parent))
        self.addCleanup(server.kill)
        python = python_environment("console-serializers", SERIALIZERS / "requirements.txt") / "bin" / "python"
        step(python, "-m", "grpc_tools.protoc", f"-I{SERIALIZERS}", f"--python_out={self.folder}", *SERIALIZERS.glob("*.proto"))
        eventually("Apicurio responds", lambda: responds(f"{self.registry_url}/subjects"), 600, 0.5, server)
        formats = {"orders-avro": "Avro", "orders-protobuf": "Protobuf", "orders-json": "JSON Schema"}
        for topic in formats:
            self.node.create_topic(topic)
        expected = json.loads(subprocess.check_output(
            [python, SERIALIZERS / "write_records.py", self.node.broker.address, self.registry_url], env={"PYTHONPATH": str(self.folder)}))
        for topic, name in formats.items():
            def page(topic: str = topic) -> str:
                return json.dumps(self.node.get(f"topics/{topic}/messages"))

            eventually(page, lambda page=page: "request to the registry failed" not in page(), pause=1)  # A new JVM is slow.
            self.open(topic)
            self.browser.find("summary")
            lines = self.downloaded("Export JSON Lines", f"{topic}.jsonl").splitlines()
            self.assertEqual([json.loads(line).get("value_decoded") for line in reversed(lines)], expected[topic], page())
            self.search("JSON field", "items[*].price>100")
            self.browser.find("p", "1 message found. Searched all")
            self.browser.click("summary", str(BEYOND_DOUBLE))
            self.browser.find("span", f"Value: {name}, schema ")
            self.assertEqual(json.loads(self.browser.texts("pre")[0]), expected[topic][0])
            self.check_layout(topic.removeprefix("orders-"))

    def test_a_large_record_is_shown_folded_copied_saved_and_linked(self) -> None:
        browser, value = self.browser, json.dumps({"inner": {"text": "x " * 450_000}, "last": f"END{MARKUP}"})
        self.node.create_topic("reports")
        self.node.must("POST", "topics/reports/messages", {"key": "k" * 500, "value": value})
        self.open("reports")
        browser.click("summary")
        browser.find("span", "only the beginning")
        self.check_layout("large")
        self.assertTrue(self.copied("header button") == self.downloaded("Save", "reports-0-0.value").decode() == value)
        self.assertTrue(json.loads(self.downloaded("Export JSON Lines", "reports.jsonl"))["value"] == value)
        browser.click("button", "Show the whole message")
        browser.click("pre span .fold")
        self.assertEqual(json.loads(browser.run("return document.querySelector('pre').innerText")), {"inner": {}, "last": f"END{MARKUP}"})
        browser.call("/url", {"url": self.copied(".toolbar button")})
        browser.find("h2", "Partition 0, offset 0")
        browser.click("pre span .fold")
        self.check_layout("link")
        self.open("reports", "/0/1")
        browser.find(".error", "no committed message at offset 1")

    def test_a_row_shows_escaped_letters_and_opens_at_any_cell(self) -> None:
        self.node.create_topic("names", 1)
        self.node.produce("names", 0, [json.dumps({"name": "Müller", "mark": "\u202e"}).encode()])
        self.open("names")
        self.browser.find("summary", '"Müller", "mark": "\\u202e"')
        self.browser.click(".messages td.key")
        self.browser.find("pre", '"name": "Müller"')

    def test_exports_keep_text_bytes_and_tombstones(self) -> None:
        browser = self.browser
        self.node.create_topic("users")
        self.node.produce("users", 0, [b"=1+1", b' @a,"b"\nc', b"\xff", b""])
        self.open("users")
        browser.click("button", "Produce")
        browser.fill("dialog [name=key]", "ann")
        browser.click("dialog option", "tombstone")
        self.check_layout("tombstone")
        browser.click("dialog button", "Produce")
        browser.find("summary", "tombstone")
        rows = csv.DictReader(io.StringIO(self.downloaded("Export CSV", "users.csv").decode("utf-8-sig")))
        self.assertEqual([row["value"] for row in rows], ["", "", "base64:/w==", '\' @a,"b"\nc', "'=1+1"])
        lines = map(json.loads, self.downloaded("Export JSON Lines", "users.jsonl").splitlines())
        self.assertEqual([(line["value"], line.get("value_encoding")) for line in lines],
                         [(None, None), ("", None), ("/w==", "base64"), (' @a,"b"\nc', None), ("=1+1", None)])

    def test_a_search_counts_and_exports_more_matches_than_the_list_keeps(self) -> None:
        self.node.create_topic("many")
        self.node.produce("many", 0, [b"match %d" % number if number % 2 else b"other" for number in range(2400)])
        self.open("many")
        self.browser.click("[name=limit] option", "500")
        self.search("Text", "match")
        self.browser.find("p", "500 messages found.")
        rows = csv.DictReader(io.StringIO(self.downloaded("Export CSV", "many.csv").decode("utf-8-sig")))
        self.assertEqual([row["value"] for row in rows], [f"match {number}" for number in range(1, 2400, 2)])
        for text in "1,000 messages found.", "1,200 messages found. Searched all":
            self.browser.click("button", "Continue")
            self.browser.find("p", text)

    def test_the_tail_shows_only_new_matches(self) -> None:
        self.node.create_topic("logs")
        self.node.produce("logs", 0, [b"old error"])
        self.open("logs")
        self.browser.fill("[name=search]", "ERROR")
        self.browser.click("button", "Live tail")
        self.browser.find("p", "New messages appear")
        self.node.produce("logs", 0, [b"info", b"new error"])
        self.assertEqual(wait_for("a row", lambda: self.browser.texts("summary")), ["new error"])

    def test_the_tail_shows_a_whole_burst(self) -> None:
        self.node.create_topic("bursts")
        self.open("bursts")
        self.browser.click("button", "Live tail")
        self.browser.find("p", "New messages appear")
        self.node.produce("bursts", 0, [b"%d" % number for number in range(120)])
        self.assertEqual(wait_for("rows", lambda: self.browser.texts("summary")), [str(number) for number in reversed(range(120))])

    def test_an_empty_form_produces_nothing(self) -> None:
        self.node.create_topic("blank")
        self.open("blank")
        self.browser.click("button", "Produce")
        self.browser.click("dialog button", "Produce")
        self.browser.find("dialog .error", "key or value is required")
        self.assertEqual(["400" in error for error in self.browser.errors()], [True])
        self.browser.fill("dialog [name=key]", "ann")
        self.browser.click("dialog button", "Produce")
        self.browser.find("#notice", "Wrote offset 0")
        self.browser.find("summary", "empty")

    def test_a_range_of_time_is_read_and_exported_whole(self) -> None:
        self.node.create_topic("recent", 2)
        now = int(time.time() * 1000)
        for number in range(120):
            self.node.produce("recent", number // 2 % 2, [b"%d" % number], now - (number % 2) * 7_200_000 - 1000 + number)
        self.open("recent")
        self.browser.click("option", "1 hour ago")
        self.browser.click("form button", "Read")
        wait_for("the first page", lambda: self.browser.texts("summary") == [str(number) for number in range(0, 100, 2)])
        rows = csv.DictReader(io.StringIO(self.downloaded("Export CSV", "recent.csv").decode("utf-8-sig")))
        self.assertEqual([row["value"] for row in rows], [str(number) for number in range(0, 120, 2)])

    def test_narrow_windows_break_no_word_and_do_not_scroll_sideways(self) -> None:
        self.node.create_topic("narrow", 12)
        self.node.must("POST", "topics/narrow/messages", {
            "partition": 11, "key": "customers records international", "headers": [{"key": "traceparent", "value": "sampled"}],
            "value": json.dumps({"description": "several unremarkable records of international customers " * 5})})
        self.open("narrow")
        self.browser.click("[name=from] option", "Time")
        self.browser.click("summary")
        self.browser.find("pre", "unremarkable")
        for width in (390, 960):
            self.browser.emulate("setDeviceMetricsOverride", width=width, height=860, deviceScaleFactor=1, mobile=False)
            self.assertEqual((self.browser.run(TOO_WIDE), self.browser.run(BROKEN_WORDS)), (0, []), width)
            self.assertGreater(self.browser.run("return document.querySelector('summary').offsetWidth"), 250, width)


if __name__ == "__main__":
    unittest.main()
