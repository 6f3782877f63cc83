#!/usr/bin/env python3
"""What a host does in the console, and what its dialogs say before a change."""

import json
import time
import unittest

from harness.console_node import AUTHORIZER, WRITABLE
from harness.registry import ENABLED, avro_record
from harness.security.certificates import Authority
from harness.tenants.described_client import rule
from operations.console.browser import ENTER, wait_for
from operations.console.in_browser import InBrowser, open_browser
from operations.operator_tools.trouble_scenarios import frozen

OPERATOR = "ada:a-long-secret@"


def setUpModule() -> None:
    open_browser()


class Operator(InBrowser):
    credentials = OPERATOR

    @classmethod
    def setUpClass(cls) -> None:
        cls.format({**WRITABLE, **AUTHORIZER, **ENABLED, "muir.admin.tenants.enable": "true"}, has_tenants=True).require_login()
        cls.node.start()

    def expect_rejection(self, text: str, button: str, *options: str, **fields: str) -> None:
        self.submit(button, *options, **fields)
        self.browser.find("dialog .error", text)
        self.assertEqual(len(self.browser.texts(".error")), 1)
        self.assertNotRegex(self.browser.texts(".error")[0], "[A-Z]+_[A-Z]+|shouldnot|entity")
        self.expect_failed_request(400)
        self.browser.click("dialog button", "Cancel")

    def test_the_life_of_a_tenant(self) -> None:
        browser = self.browser
        self.open("tenants")
        self.submit("Create tenant", name="acme", settings="listeners = LOGIN")
        browser.find("h1", "acme")
        for user in "admin", "clerk":
            self.submit("Create user", name=user, password="secret")
            self.wait_for_row(user)
        self.submit("Set limits", **{"max.stored.bytes": "1.5 GiB"})
        browser.find("td", "0 B of 1.5 GiB")
        self.node.must("POST", "tenants/acme/acls", rule("orders", "clerk"))
        browser.run("window.isSamePage = true")
        self.assertEqual(self.node.host.produce_as("admin", "secret"), "")
        browser.find("td", "1 of 1,000")
        self.assertTrue(browser.run("return window.isSamePage"))
        self.check_screens_of_the_tenant()
        self.open("tenants/acme")
        self.submit("Delete tenant", typed="acme")
        browser.find("dd", "to be deleted")
        browser.find(".note", time.strftime("%Y-%m-%d", time.gmtime(self.node.get("tenants/acme")["delete_at_ms"] / 1000)))
        self.assertIn("acme\tsuspended\tto be deleted: ", self.node.host.tenant("list"))
        browser.click("main button", "Resume")
        browser.find("dialog p", "cancels the deletion")
        browser.click("dialog button", "Resume")
        browser.find("dd", "active")
        self.submit("Suspend")
        browser.find("dd", "suspended")
        self.submit("Delete tenant", "None", typed="acme")
        browser.find("h1", "Tenants")
        wait_for("the deletion", lambda: self.node.call("GET", "tenants/acme")[0] == 404)

    def check_screens_of_the_tenant(self) -> None:
        browser = self.browser
        self.credentials = "admin%40acme:secret@"
        self.open("usage")
        browser.find("td", "of 1.5 GiB")
        browser.find("td[data-label=Written]", " B")
        self.assertEqual(browser.faults_of_layout(390, 960, 1200), [])
        self.credentials = "clerk%40acme:secret@"
        self.open("overview")
        browser.find("dd", "Unknown")
        self.assertNotIn("AUTHORIZATION_FAILED", browser.texts("main")[0])
        self.credentials = OPERATOR

    def test_a_tenant_without_administrators_is_told_whom_to_ask(self) -> None:
        self.node.host.tenant("create", "zenith", "--set=listeners=LOGIN", "--user=zoe:secret")
        self.addCleanup(self.node.host.tenant, "delete", "zenith", "--yes")
        self.credentials = "zoe%40zenith:secret@"
        self.open("acls")
        self.browser.find(".empty", "ask its operator")
        self.expect_failed_request(409)
        certificate = Authority(self.node.directory / "authority").certificate.read_text()
        self.node.must("PATCH", "tenants/zenith", {"settings": {"ssl.truststore.certificates": certificate}})
        self.credentials = OPERATOR
        self.open("tenants/zenith")
        self.browser.find("td", "BEGIN CERTIFICATE")
        self.assertEqual(self.browser.faults_of_layout(390, 960, 1200), [])

    def test_deleting_a_user_names_what_stays_and_offers_to_remove_it(self) -> None:
        self.node.must("PUT", "users/carol", {"password": "secret"})
        self.node.must("POST", "acls", rule("orders", "carol", host="10.0.0.1"))
        self.node.must("PATCH", "quotas", {"entity": {"user": "carol"}, "values": {"producer_byte_rate": 1000}})
        self.open("acls")
        self.wait_for_row("carol")
        self.browser.click("td button", "Delete")
        self.browser.find("dialog p", "from host 10.0.0.1 on LITERAL TOPIC orders")
        self.open("users")
        self.browser.click("td button", "Delete")
        for text in "TOPIC orders", "producer_byte_rate=1000":
            self.browser.find("dialog li", text)
        self.assertEqual(self.browser.faults_of_layout(390, 1200), [])
        self.browser.click("dialog [name=removes]")
        self.browser.click("dialog button", "Delete")
        wait_for("the removal", lambda: self.node.get("acls") == {"acls": []} and self.node.get("quotas") == {"quotas": []})

    def test_connections_are_listed_and_closed(self) -> None:
        self.node.host.create("other", "listeners=ONE")
        client = self.node.host.client("ONE")
        self.addCleanup(client.close)
        client.call("Metadata", 9, topics=[])
        self.open("connections")
        self.browser.fill("[type=search]", "other")
        self.submit("Close")
        self.browser.find("#notice", "Closed 1 connection of ANONYMOUS of other")

    def test_a_lower_retention_and_a_deletion_show_their_effect_first(self) -> None:
        browser = self.browser
        self.node.create_topic("audit")
        self.node.produce("audit", 0, [b"v"] * 200, timestamp=int(time.time() - 60) * 1000)
        self.open("topics/audit/configs")
        browser.fill("[type=search]", "retention.ms")
        browser.run("[...document.querySelectorAll('td strong')].find(key => key.textContent === 'retention.ms')"
                    ".closest('tr').querySelector('button').click()")
        browser.fill("dialog [name=value]", "7" + ENTER)
        browser.find("dialog strong", "up to 200 offsets of audit. It cannot be undone.")
        self.assertEqual(self.node.get("topics/audit")["configs"], {})
        browser.fill("dialog [name=value]", "86400000" + ENTER)
        browser.find("#notice", "Changed retention.ms")
        browser.find("main[aria-busy=false] h1")
        self.assertEqual(browser.run("return document.querySelector('[type=search]').value"), "retention.ms")
        self.open("topics/audit")
        browser.click("main button", "Delete topic")
        browser.find("dialog strong", "200 offsets. It cannot be undone.")
        self.node.must("PUT", "protections/audit")
        self.open("topics/audit")
        browser.click("main button", "Delete topic")
        browser.find("dialog .error", "Unprotect in the console")
        self.expect_failed_request(400)

    def test_the_topic_of_a_coordinator_is_guarded(self) -> None:
        self.node.create_topic("read")
        self.node.commit("reader", "read", [0])
        self.open("topics/__consumer_offsets")
        self.expect_rejection("would lose their state", "Add partitions", count="99")
        self.browser.click("main button", "Delete topic")
        self.browser.find("dialog .error", "would lose their state")
        self.browser.find("dialog button[aria-disabled]", "Delete topic")
        self.expect_failed_request(400)

    def test_input_that_cannot_work_is_rejected_in_plain_words(self) -> None:
        self.open("acls")
        for name in "shop.*", "*":
            self.expect_rejection("no wildcard", "Add ACL", "PREFIXED", principal="User:a", resource_name=name)
        self.open("quotas")
        for text, fields in (("without User:", {"user": "User:carol"}), ("Name a user", {}), ("cannot also", {"user": "a", "ip": "::1"})):
            self.expect_rejection(text, "Set quota", value="1", **fields)
        self.open("users")
        for text, name in ("ASCII", "jürgen"), ("space", " "), ("space", "erin "):
            self.expect_rejection(text, "Create user", name=name, password="secret")
        self.open("schemas")
        self.expect_rejection("space", "Register schema", subject="users-value ", schema='"string"')

    def test_the_difference_of_two_schemas_scrolls_to_the_change(self) -> None:
        for last in "int", "long":
            fields = {f"field{number}": "int" for number in range(60)} | {"last": last}
            self.node.must("POST", "schemas/wide-value", {"schema": json.dumps(avro_record("Wide", **fields))})
        self.open("schemas/wide-value")
        self.assertTrue(self.browser.run("const {top} = document.querySelector('del').getBoundingClientRect();"
                                         "return top > 0 && top < innerHeight && scrollY > 0"))

    def test_a_screen_that_cannot_be_refreshed_says_so_once(self) -> None:
        self.open("brokers")
        self.browser.find("td .good", "running")
        with frozen(self.node.broker):
            self.browser.find("main.outdated .error", "shows the state of")
            self.assertEqual(len(errors := self.browser.texts(".error")), len(set(errors)))
        self.browser.find("main:not(.outdated) td .good", "running")
        self.browser.errors()  # Requests may have failed.

    def test_signing_out_makes_the_browser_forget_the_password(self) -> None:
        status = """const [done] = arguments;
            fetch(new URL("api/v1/console", location.origin), {signal: AbortSignal.timeout(5000)})
                .then(one => done(one.status), () => done(0))"""
        self.open("topics")
        self.credentials = ""
        self.open("topics")
        self.assertEqual(self.browser.call("/execute/async", {"script": status, "args": []}), 200)
        self.browser.click("#sign-out")
        self.browser.find("h1", "Signed out")
        self.assertIn(self.browser.call("/execute/async", {"script": status, "args": []}), (0, 401))  # 0: it asks for a password.
        self.browser.errors()


if __name__ == "__main__":
    unittest.main()
