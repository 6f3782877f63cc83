#!/usr/bin/env python3
"""The screens of links, from the first copy to the report of a failover.  SCREENSHOTS=DIRECTORY keeps the manual's picture."""

import contextlib
import os
import pathlib
import time
import unittest

from harness.cluster.link_side import Side
from harness.console_node import MARKUP, WRITABLE, Console
from harness.links import Linked
from harness.record_batch import record_batch
from harness.schema_client import errors_in, one_batch
from operations.console.browser import Browser, wait_for

SCREENSHOTS = os.environ.get("SCREENSHOTS")
TRANSACTIONAL = 0x10


def populate(source: Side) -> None:
    """Leaves a transaction open, and a group at the end of a topic that takes minutes to copy."""
    for topic in "orders", "payments":
        source.create_topic(topic, 3)
    for _ in range(100):
        source.produce("orders", [b"x" * 1000] * 200)
    with contextlib.closing(source.client()) as client:
        for key_type in 0, 1:
            client.until(lambda response: not errors_in(response), "FindCoordinator", 3, key=MARKUP, key_type=key_type)
        client.must("OffsetCommit", 9, group_id=MARKUP,
                    topics=[{"name": "orders", "partitions": [{"partition_index": 0, "committed_offset": 20_000}]}])
        granted = client.must("InitProducerId", 4, transactional_id=MARKUP, transaction_timeout_ms=900_000)
        batch = record_batch([b"open"], int(time.time() * 1000), (granted.producer_id, granted.producer_epoch, 0), TRANSACTIONAL)
        client.must("Produce", 12, **one_batch("payments", batch, transactional_id=MARKUP))


class Links(unittest.TestCase):
    def check_screen(self, browser: Browser) -> None:
        wait_for("the screen", lambda: browser.run("return getComputedStyle(document.querySelector('main')).opacity") == "1")
        self.assertEqual(browser.faults_of_layout(390, 960, 1400), [])
        self.assertEqual((browser.texts(".error, main img, main script"), browser.errors()), ([], []))
        self.assertNotRegex(browser.texts("main")[0], r"undefined|NaN|\[object")

    def test_the_life_of_a_link(self) -> None:
        console = Console()
        linked = self.enterContext(Linked(proxies=2, destination_settings={"muir.admin.listener": console.address, **WRITABLE}))
        browser = self.enterContext(contextlib.closing(Browser(linked.folder / "browser")))
        browser.call("/url", {"url": f"http://{console.address}/#/links"})
        browser.find(".empty", "has no links")
        populate(linked.source)
        linked.create({"max.bytes.per.second": "100000"})
        linked.wait_until_copied("payments")
        linked.wait_for_status(lambda status: status["remaining_ms"] > 0 and status["groups"])
        browser.find("td", "MiB")
        self.check_screen(browser)
        browser.run("document.querySelector('td a').click()")
        for text in "payments", "proxy-2", "max.bytes.per.second":
            browser.find("td", text)
        self.check_screen(browser)
        if SCREENSHOTS:
            pathlib.Path(SCREENSHOTS, "link.webp").write_bytes(browser.screenshot())
        for button, phase in ("Pause", "paused"), ("Resume", "copying"):
            browser.click("main header button", button)
            browser.click("dialog button", button)
            browser.find("dd", phase)
            self.assertEqual(linked.status()["phase"], phase)
        self.assertRegex(linked.try_link("failover", "--yes").stdout, MARKUP + r" +orders +0 +20000 ")
        browser.find("h2", "Last offsets at the failover")
        browser.find("td", MARKUP)
        browser.find("td", "payments-0 from 0")
        self.check_screen(browser)


if __name__ == "__main__":
    unittest.main()
