#!/usr/bin/env python3
"""Every screen of the console of a large cluster, at three widths and in both themes.

With SCREENSHOTS=DIRECTORY in the environment it keeps the pictures of the manual there, and with ALL_SCREENSHOTS=DIRECTORY all.
"""

import contextlib
import itertools
import json
import math
import os
import pathlib
import tempfile
import time
import unittest

from harness.console_node import AUTHORIZER
from harness.kafka_messages import fetch
from harness.tenants.described_client import rule
from harness.registry import ENABLED, avro_record
from harness.tenants.hosting import Host
from operations.console.browser import BACKSPACE, ENTER, Browser, wait_for
from operations.console.three_nodes import ConsoleCluster

SCREENSHOTS, ALL_SCREENSHOTS = os.environ.get("SCREENSHOTS"), os.environ.get("ALL_SCREENSHOTS")
LOAD_SECONDS = 100 if SCREENSHOTS else 10
TEAMS = ("billing", "catalog", "checkout", "logistics", "search")
TOPICS = [f"{TEAMS[number % 5]}.events.region-{number // 5:03}" for number in range(1996)]

# The name of each screen, its route, and an element with a text that it must show.
SCREENS = (
    ("overview", "overview", ".chart path[d*=L]", ""), ("topics", "topics", "td", "billing"),
    ("topic", "topics/orders", "dd", "B/s"), ("topic-traffic", "topics/orders/traffic", ".chart path[d*=L]", ""),
    ("topic-groups", "topics/orders/groups", "td", "shipping"), ("topic-configuration", "topics/orders/configs", "td", "7 days"),
    ("messages", "topics/payments/messages", "main", "EUR"), ("groups", "groups", "tr:first-child td", "shipping"),
    ("group", "groups/shipping", "td", "orders 0-299"), ("reset", "groups/search-199", "td", "orders"),
    ("brokers", "brokers", "td", "running"), ("broker", "brokers/1", "td", "log.dirs"), ("quorum", "quorum", "td", "leader"),
    ("transactions", "transactions", "td", "Ongoing"), ("users", "users", "td", "SCRAM-SHA-512"), ("acls", "acls", "td", "User:alice"),
    ("quotas", "quotas", "td", "10 MiB/s"), ("log-dirs", "log-dirs", "td", "online"), ("tenants", "tenants", "td", "zenith"),
    ("tenant", "tenants/acme", "td", "max.topics"), ("schema", "schemas/refunds-value", "ins", "long"),
    ("deletions", "deletions", "td", "invoices"), ("connections", "connections", "td", "ANONYMOUS"), ("usage", "usage", "td", "acme"),
)
SICK_SCREENS = (("sick-overview", "overview", "dd", "Degraded"), ("sick-topics", "topics", "td", "≥"),
                ("sick-topic", "topics/orders", "td", "offline"), ("sick-groups", "groups", "td", "≥"))
NOT_IN_MANUAL = {"connections", "usage", "messages", "topic-traffic", "topic-groups", "sick-overview", "sick-topics", "sick-groups"}


def populate(api: ConsoleCluster, host: Host) -> None:
    for first in range(0, len(TOPICS), 250):
        api.create_topics(TOPICS[first:first + 250], 1)
    api.create_topics(["orders"], 300)
    api.create_topics(["payments", "refunds"], 3, replicas=3)
    api.create_topics(["page-views"], 2)
    for number in range(300):
        api.produce("orders", number, [b"order"] * (200 if number < 6 else 5))
    for number in range(30):
        api.produce(TOPICS[number * 5], 0, [b"event" * 20] * (number * 7 % 40 + 1))
        api.produce("payments", number % 3, [json.dumps({"order": 7040 + number, "currency": "EUR"}).encode()])
    for number in range(1, 200):
        api.commit(f"{TEAMS[number % 5]}-{number}", "orders", [200 - number] * 6 + [5] * 294)
        api.commit(f"{TEAMS[number % 5]}-{number}", TOPICS[number], [0])
    api.commit("shipping", "orders", [number % 5 for number in range(300)])
    api.join("shipping", "orders")
    for number in range(8):
        api.add_producer(f"refund-service-{number}", "refunds" if number % 3 == 0 else None)
    for user, operation in (("alice", "READ"), ("checkout", "WRITE")):
        api.must("PUT", f"users/{user}", {"password": "secret"})
        api.must("POST", "acls", rule("orders", user, operation))
        api.must("PATCH", "quotas", {"entity": {"user": user}, "values": {"producer_byte_rate": 10 << 20}})
    api.must("PATCH", "topics/orders/configs", {"configs": {"retention.ms": "259200000", "segment.bytes": "268435456"}})
    api.must("PATCH", "topics/page-views/configs", {"configs": {"follower.replication.throttled.replicas": "*"}})
    api.must("PATCH", "brokers/2/configs", {"configs": {"follower.replication.throttled.rate": "1000"}})
    for amount in ("int", "long"):
        api.must("POST", "schemas/refunds-value", {"schema": json.dumps(avro_record("Refund", order="string", cents=amount))})
    api.create_topics(["invoices"], 3)
    api.must("DELETE", "topics/invoices")
    host.create("acme", "listeners=one", "max.topics=100")
    host.create("zenith", "listeners=two")


class LargeCluster(unittest.TestCase):
    def setUp(self) -> None:
        self.api = ConsoleCluster(self.enterContext(contextlib.ExitStack()))
        settings = {**AUTHORIZER, **ENABLED, "muir.tenants.usage.interval.ms": "10000", "muir.undelete.retention.ms": "86400000",
                    "muir.admin.console.name": "Shop"}
        hosts = [Host(node, **settings) for node in self.api.nodes]
        self.api.start()
        populate(self.api, hosts[0])
        self.browser = Browser(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))))
        self.addCleanup(self.browser.close)

    def add_load(self, seconds: float) -> None:
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            for partition, client in enumerate(self.api.clients):
                self.api.produce("orders", partition, [b"order" * 40] * int(50 + 25 * math.sin(time.monotonic() / 9)))
                fetch(client.connection, "orders", partition, 0, 1)
            time.sleep(0.25)

    def use(self, name: str) -> None:
        browser = self.browser
        if name == "topics":
            browser.click("th button", "Size")
            self.add_load(12)
            browser.find("td a[href='#/topics/orders/groups']", "200")
            browser.fill("[type=search]", "_schemas")
            browser.find("td .badge", "internal")
            browser.press(BACKSPACE * len("_schemas"))  # Clearing the field would send no input event.
            browser.find("td a[href='#/topics/orders/groups']", "200")
        elif name == "brokers":
            browser.find("td:nth-child(6)", "iB")
            self.assertEqual(sum(int(text.replace(",", "")) for text in browser.texts(".card:first-of-type td:nth-child(5)")),
                             sum(len(one["replicas"]) for one in self.api.get("log-dirs")["log_dirs"]))
            self.assertEqual((browser.texts("#cluster"), browser.run("return document.title")), (["Shop"], "Brokers · Shop · Muir"))
        elif name == "groups":
            self.assertEqual(sum(text[0].isdigit() for text in browser.texts("td:last-child")), 200)
            for is_descending in (True, False, True):
                browser.click("th button", "Lag")
                lags = [int(text.replace(",", "")) for text in browser.texts("td:last-child")]
                self.assertEqual(lags, sorted(lags, reverse=is_descending))
        elif name == "group":
            self.add_load(LOAD_SECONDS / 5)
        elif name == "reset":
            browser.click("main button", "Reset offsets")
            browser.click("option", "orders")
            browser.click("option", "latest")
            browser.fill("[name=partitions]", "3, 4-5" + ENTER)
            browser.find("dialog strong", "skip 597")
        elif name == "acls":
            browser.fill("[name=principal]", "User:alice")
            browser.fill("[name=name]", "orders" + ENTER)
            browser.find("#explanation .good", "ALLOWED")

    def check(self, name: str, route: str, selector: str, text: str) -> None:
        browser = self.browser
        browser.call("/url", {"url": "about:blank"})
        browser.call("/url", {"url": f"http://{self.api.address}/#/{route}"})
        browser.find(selector, text)
        wait_for("the screen", lambda: browser.run("return getComputedStyle(document.querySelector('main')).opacity") == "1")
        if name == "overview":
            browser.find("dd", "Healthy")
        self.use(name)
        too_wide = []
        for width, theme in itertools.product((390, 960, 1400), ("dark", "light")):
            browser.emulate("setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": theme}])
            too_wide += browser.faults_of_layout(width)
            if ALL_SCREENSHOTS:
                pathlib.Path(ALL_SCREENSHOTS, f"{name}-{width}-{theme}.webp").write_bytes(browser.screenshot())
            if SCREENSHOTS and width == 1400 and name not in NOT_IN_MANUAL and (theme == "light" or name == "overview"):
                pathlib.Path(SCREENSHOTS, f"{name}-{theme}.webp".replace("-light", "")).write_bytes(browser.screenshot())
        self.assertEqual((browser.texts(".error"), browser.errors(), too_wide), ([], [], []))
        self.assertNotRegex(browser.texts("main")[0], r"undefined|NaN|\[object")

    def check_all(self, *screens: tuple[str, str, str, str]) -> None:
        for screen in screens:
            with self.subTest(screen[0]):
                self.check(*screen)

    def test_every_screen_fits_and_works_without_a_broker(self) -> None:
        self.add_load(LOAD_SECONDS)
        self.check_all(*SCREENS)
        for _ in range(30):
            self.api.produce("page-views", 0, [b"view" * 20_000])
        self.api.move("page-views", 0, [2])
        self.check_all(("reassignments", "reassignments", "td:nth-child(5)", "iB"))
        self.browser.call("/url", {"url": "about:blank"})
        self.api.nodes[2].stop()
        wait_for("offline partitions", lambda: self.api.get("cluster/health")["offline_partitions"])
        self.check_all(*SICK_SCREENS)


if __name__ == "__main__":
    unittest.main()
