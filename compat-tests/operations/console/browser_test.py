#!/usr/bin/env python3
"""The console in Chromium."""

import json
import time
import unittest
import urllib.parse

from harness.console_node import AUTHORIZER, BEYOND_DOUBLE, MARKUP, WRITABLE
from harness.muir_version import muir_version
from harness.registry import ENABLED, avro_record
from operations.console.browser import ENTER, ESCAPE, TAB, Browser, wait_for
from operations.console.in_browser import InBrowser, open_browser

browser: Browser


def setUpModule() -> None:
    global browser
    browser = open_browser()


class Screens(InBrowser):
    @classmethod
    def setUpClass(cls) -> None:
        cls.format({}).start()
        cls.node.create_topic("orders")

    def test_the_theme_follows_the_system_until_one_is_chosen(self) -> None:
        def is_dark() -> bool:
            return int(browser.run("return getComputedStyle(document.body).backgroundColor.match(/\\d+/)[0]")) < 128

        browser.emulate("setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": "dark"}])
        self.open("topics")
        self.assertTrue(is_dark())
        browser.click("#theme")
        self.open("topics")
        self.assertFalse(is_dark())
        browser.run("localStorage.clear()")

    def open_with(self, route: str, path: str, members: dict[str, object]) -> None:
        """Opens a screen, and adds `members` to the first response for `path`."""
        self.open("brokers")
        browser.run("""const [route, path, members] = arguments, real = fetch;
            window.fetch = async (url, options) => {
              if (!url.pathname.endsWith(path)) return real(url, options);
              window.fetch = real;
              return Response.json({...await (await real(url, options)).json(), ...members});
            };
            location.hash = `#/${route}`;""", route, path, members)

    def test_a_tiered_topic_shows_where_its_bytes_are(self) -> None:
        self.open("topics/orders")
        self.assertEqual(browser.texts(".card dd"), [])
        tiered = {"local_bytes": 1 << 20, "remote_bytes": 3 << 30, "upload_lag_bytes": None, "upload_lag_segments": 2}
        self.open_with("topics/orders", "topics/orders", {"tiered": tiered})
        browser.find("h2", "Tiered storage")
        self.assertEqual(browser.texts(".card dd"), ["1 MiB", "3 GiB", "\N{EN DASH}", "2"])

    def test_the_charts_begin_with_the_last_hour(self) -> None:
        point = wait_for("a point", lambda: self.node.get("cluster/traffic")["points"])[-1]
        hour = [{**point, "time": point["time"] + 5000 * step} for step in range(-719, 1)]
        self.open_with("overview", "cluster/traffic", {"points": hour})
        browser.find(".chart text", "60 min ago")


class Changes(InBrowser):
    @classmethod
    def setUpClass(cls) -> None:
        cls.format({**WRITABLE, **AUTHORIZER}, has_tenants=True).start()

    def test_a_topic_is_created_by_keyboard(self) -> None:
        self.open("overview")
        browser.press("3")
        browser.find("h1", "Topics")
        browser.press(TAB + ENTER)
        browser.find("dialog input:focus")
        browser.press(ESCAPE)
        browser.find("main button:focus", "Create topic")
        browser.press(ENTER + "typed" + TAB + "3" + ENTER)
        browser.find("h1", "typed")
        self.assertEqual(len(self.node.get("topics/typed")["partitions"]), 3)
        browser.press("3")
        browser.find("h1", "Topics")
        browser.press("/typed")
        self.assertEqual([name.strip() for name in browser.texts("td:first-child")], ["typed"])
        browser.press(TAB * 8 + ENTER)
        browser.find("h1", "typed")

    def test_a_topic_is_changed_and_deleted(self) -> None:
        self.node.create_topic("changed")
        self.open("topics/changed/configs")
        browser.fill("[type=search]", "segment.jitter.ms")
        self.submit("Edit", value="4321")
        self.wait_for_row("4321")
        self.open("topics/changed")
        self.submit("Add partitions", count="2")
        browser.find("tbody tr:nth-child(2)")
        self.submit("Delete topic", typed="other")
        browser.find("dialog .error", "changed")
        browser.fill("dialog input", "changed" + ENTER)
        browser.find("h1", "Topics")
        self.wait_for_row("changed", is_present=False)

    def test_records_are_deleted_only_after_a_preview_of_the_same_values(self) -> None:
        self.node.create_topic("trimmed")
        self.node.produce("trimmed", 0, [b"v"] * 9)
        self.open("topics/trimmed")
        browser.click("main button", "Delete records")
        browser.click("option", "an offset")
        for offset in ("7", "4"):
            browser.fill("[name=offset]", offset + ENTER)
            browser.find("dialog strong", f"deletes {offset} offsets")
        browser.click("dialog button", "Delete records")
        browser.find("#notice", "Deleted 4 offsets")
        self.assertEqual(self.node.get("topics/trimmed")["partitions"][0]["start_offset"], 4)

    def test_a_topic_named_script_is_refused_in_text(self) -> None:
        self.open("topics")
        self.submit("Create topic", name="<script>")
        browser.find("dialog .error", "<script>")
        self.expect_failed_request(400)
        self.assert_intact()
        self.open("topics/%3Cscript%3E")
        browser.find(".error", "<script>")
        self.expect_failed_request(400)

    def test_records_arrive_in_the_tail(self) -> None:
        self.node.create_topic("tailed", 2)
        self.open("topics/tailed/messages")
        browser.click("button", "Live tail")
        browser.find("p", "New messages appear")
        self.node.produce("tailed", 1, [b'{"id":%d,"list":[]}' % BEYOND_DOUBLE, b"\xff\0A"])
        browser.click("summary", "binary")
        browser.find("pre", "ff 00 41")
        browser.click("summary", '"id"')
        browser.find("pre", f'{{\n  "id": {BEYOND_DOUBLE},\n  "list": []\n}}')
        self.submit("Produce", key=f"k{MARKUP}", value=f"v{MARKUP}", headers=f"<b>h</b>=h{MARKUP}")
        browser.click("tr:first-child summary", f"v{MARKUP}")
        for selector, text in (("td", f"k{MARKUP}"), (".opened span", "Header <b>h</b>"), ("pre", f"h{MARKUP}")):
            browser.find(selector, text)
        self.assertEqual(len(browser.texts("summary")), 3)

    def test_messages_are_read_from_an_offset_or_a_time(self) -> None:
        self.node.create_topic("history")
        self.node.produce("history", 0, [b"old"] * 70, timestamp=int(time.time() - 3600) * 1000)
        self.node.produce("history", 0, [b"new"])
        self.open("topics/history/messages")
        browser.click("option", "Offset")
        browser.fill("[name=offset]", "11" + ENTER)
        browser.find("tr:first-child td:nth-child(3)", "11")
        browser.click("button", "Read more")
        browser.find("p", "60 messages.")
        browser.click("option", "Time")
        browser.run("document.querySelector('[name=time]').value = new Date(Date.now() - 1800_000).toISOString().slice(0, 19)")
        browser.click("form button", "Read")
        browser.find("p", "1 message.")
        self.assertEqual(browser.texts("summary"), ["new"])

    def test_lag_is_drawn(self) -> None:
        self.node.create_topic("lagging", 2)
        for partition in (0, 1):
            self.node.produce("lagging", partition, [b"v"] * 100)
        self.node.commit(MARKUP, "lagging", [20, 60])
        self.node.join(MARKUP, "lagging", f"c{MARKUP}")
        self.open("groups")
        browser.click("td a", MARKUP)
        browser.find("h1", MARKUP)
        browser.find("td", f"c{MARKUP}")
        browser.find(".legend", "total 120")
        widths = "return [...document.querySelectorAll('.bar rect + rect')].map(bar => bar.getAttribute('width'))"
        self.assertEqual(browser.run(widths), ["100.0%", "50.0%"])
        self.node.produce("lagging", 1, [b"v"] * 40)
        browser.find(".legend", "total 160")
        browser.find(".chart path[d*=L]")

    def test_offsets_keep_every_digit_and_can_be_reset(self) -> None:
        self.node.create_topic("far")
        self.node.commit("..", "far", [BEYOND_DOUBLE])
        self.open("groups/..")
        browser.find("td", f"{BEYOND_DOUBLE:,}")
        self.submit("Reset offsets")
        browser.find("dialog td", f"-{BEYOND_DOUBLE:,}")
        browser.press(TAB + ENTER)
        wait_for("the new offset", lambda: f"{BEYOND_DOUBLE:,}" not in browser.texts("td"))
        self.submit("Delete group")
        browser.find("h1", "Groups")
        self.assertNotIn("..", browser.texts("td"))
        self.assertEqual([error for error in browser.errors() if "status of 404" not in error], [])  # A refresh may come too late.

    def test_users_acls_and_quotas_show_markup_as_text(self) -> None:
        for route, button, fields in (("users", "Create user", {"name": MARKUP, "password": "secret"}),
                                      ("acls", "Add ACL", {"principal": f"User:{MARKUP}", "resource_name": MARKUP}),
                                      ("quotas", "Set quota", {"client-id": MARKUP, "value": "1000"})):
            self.open(route)
            self.submit(button, *["GROUP"] * (route == "acls"), **fields)  # No topic can have this name.
            self.wait_for_row(MARKUP)
            if route == "acls":
                browser.fill("[name=principal]", "User:other")
                browser.click("[name=type] option", "GROUP")
                browser.fill("[name=name]", MARKUP + ENTER)
                browser.find("#explanation .bad", "DENIED")
                browser.find("#explanation td", f"User:{MARKUP}")
                self.assert_intact()
            self.submit("Delete")
            self.wait_for_row(MARKUP, is_present=False)


class Deletions(InBrowser):
    def test_a_topic_returns_and_is_protected(self) -> None:
        self.format({**WRITABLE, "muir.undelete.retention.ms": "86400000"}).start()
        for name in "orders", "scratch":
            self.node.create_topic(name)
            self.open(f"topics/{name}")
            self.submit("Delete topic", typed=name)
            browser.click("aside a", "Deletions")
            self.wait_for_row(name)
        self.submit("Purge")
        self.wait_for_row("scratch", is_present=False)
        self.submit("Undelete", name="saved")
        browser.find("h1", "saved")
        self.open("deletions")
        self.submit("Protect topics", pattern="sav*")
        self.wait_for_row("sav*")
        self.submit("Unprotect")
        self.wait_for_row("sav*", is_present=False)


class Schemas(InBrowser):
    def test_versions_are_compared_and_json_is_written(self) -> None:
        self.format({**WRITABLE, **ENABLED}).start()
        self.open("schemas")
        self.submit("Register schema", subject="orders-value", schema=json.dumps(avro_record("Order", id="int") | {"doc": MARKUP}))
        browser.find("pre", MARKUP)
        self.submit("New version", schema=json.dumps(avro_record("Order", id="string")))
        browser.find("dialog .error", "id: the new type string")
        self.expect_failed_request(400)
        browser.fill("dialog [name=schema]", json.dumps(avro_record("Order", id="long")))
        browser.click("dialog button:not([type])")
        browser.find("del", '"type": "int"')
        self.assertEqual([text.split() for text in browser.texts("ins")], [["+", '"type":', '"long"']])
        self.node.create_topic("orders")
        self.open("topics/orders/messages")
        browser.click("main button", "Produce")
        browser.click("dialog [name=kind] option[value=json]")
        browser.fill("dialog [name=key]", "AB")
        browser.fill("dialog [name=value]", '{"id": 9007199254740993}')
        browser.click("dialog button:not([type])")
        browser.find("tbody tr", '{"id":9007199254740993}')
        browser.click("[name=key_decoder] option[value=integer]")
        browser.fill("[name=search]", "740993")
        browser.click("main form button", "Search")
        browser.find("tbody tr", "16706")
        browser.click("aside a", "Schemas")
        browser.find("tbody tr", "orders-value")
        browser.call("/back", {})
        browser.find("tbody tr", "16706")
        self.assertEqual(browser.run("return document.querySelector('[name=search]').value"), "740993")
        self.open("schemas/orders-value/1")
        self.submit("Delete version")
        browser.find("h1", "Schemas")
        self.assertEqual(self.node.get("schemas/orders-value")["versions"], [2])


class ReadOnly(InBrowser):
    credentials = "ada:a-long-secret@"

    @classmethod
    def setUpClass(cls) -> None:
        cls.format({}).require_login()
        cls.node.start()

    def test_a_button_says_why_it_does_nothing(self) -> None:
        self.open("topics")
        browser.find("#mode", "Signed in as ada\nRole: admin\nRead-only\nMuir {version} ({commit})".format(**muir_version()))
        browser.click("button[aria-disabled=true]", "Create topic")
        browser.find("#notice", "muir.admin.console.writable")
        self.assertEqual(browser.texts("dialog"), [])

    def test_features_that_are_off_are_explained(self) -> None:
        for route, text in (("acls", "authorizer.class.name"), ("tenants", "muir.tenants.listeners")):
            self.open(route)
            browser.find(".empty", text)
            self.expect_failed_request(409)
        self.open(urllib.parse.quote(MARKUP))
        browser.find(".error", "no screen")


if __name__ == "__main__":
    unittest.main()
