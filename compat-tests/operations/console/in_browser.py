"""The base of tests that use the console of one node in Chromium."""

import pathlib
import tempfile
import unittest

from harness.console_node import ConsoleNode
from operations.console.browser import Browser, wait_for


def open_browser() -> Browser:
    """Call it in setUpModule()."""
    browser = Browser(pathlib.Path(unittest.enterModuleContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True))))
    unittest.addModuleCleanup(browser.close)
    browser.emulate("setDeviceMetricsOverride", width=1200, height=680, deviceScaleFactor=1, mobile=False)
    InBrowser.browser = browser
    return browser


class InBrowser(unittest.TestCase):
    node: ConsoleNode
    browser: Browser  # open_browser() sets it for each test module.
    credentials = ""

    @classmethod
    def format(cls, settings: dict[str, str], has_tenants: bool = False) -> ConsoleNode:
        cls.node = ConsoleNode(settings, has_tenants)
        cls.addClassCleanup(cls.node.close)
        return cls.node

    def tearDown(self) -> None:
        self.assert_intact()
        self.browser.call("/url", {"url": "about:blank"})

    def assert_intact(self) -> None:
        self.assertEqual(self.browser.errors(), [])
        self.assertEqual(self.browser.run("return [window.injected, document.scripts.length, document.images.length]"), [None, 1, 1])

    def open(self, route: str) -> None:
        self.browser.call("/url", {"url": "about:blank"})
        self.browser.call("/url", {"url": f"http://{self.credentials}{self.node.address}/#/{route}"})
        self.browser.find("main[aria-busy=false] h1")

    def submit(self, button: str, *options: str, **fields: str) -> None:
        """Opens a dialog, fills it, and confirms."""
        self.browser.click("main button", button)
        for option in options:
            self.browser.click("dialog option", option)
        for name, text in fields.items():
            self.browser.fill(f"dialog [name='{name}']", text)
        self.browser.click("dialog button:not([type], [aria-disabled])")

    def wait_for_row(self, text: str, is_present: bool = True) -> None:
        """Loads the screen again until the broker has applied a change."""
        def is_applied() -> bool:
            self.browser.call("/refresh", {})
            self.browser.find("main[aria-busy=false] h1")
            return any(text in row for row in self.browser.texts("tbody tr")) == is_present

        wait_for("the dialog to close", lambda: not self.browser.texts("dialog"))
        wait_for(f"the row {text}", is_applied)
        self.assert_intact()

    def expect_failed_request(self, status: int) -> None:
        error, = wait_for("the failed request", self.browser.errors)
        self.assertIn(f"status of {status}", error)
