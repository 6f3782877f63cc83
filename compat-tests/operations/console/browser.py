"""Controls a headless Chromium through ChromeDriver, with the WebDriver protocol."""

import base64
import json
import os
import pathlib
import shutil
import signal
import subprocess
import urllib.error
import urllib.request
from collections.abc import Callable
from typing import Any, TypeVar

from harness.broker_process import die_with_parent
from harness.free_ports import free_ports
from harness.polling import last_result

SECONDS_MAX = 120.0
POLL_SECONDS = 0.1
ELEMENT = "element-6066-11e4-a52e-4f735466cecf"  # The key of an element's id in WebDriver's JSON.
BACKSPACE, TAB, ENTER, ESCAPE = "\ue003", "\ue004", "\ue007", "\ue00c"
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
         "--disable-component-update", "--disable-sync", "--disable-dev-shm-usage", "--hide-scrollbars", "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]
TOO_WIDE = """return [...document.querySelectorAll("html, .scroll, dialog")].filter(node => node.scrollWidth > node.clientWidth).length"""
# Returns the words that are on two lines, although one line of their cell or paragraph could hold them.
BROKEN_WORDS = """const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT), range = document.createRange(), found = [];
    while (walker.nextNode()) {
      for (const word of walker.currentNode.data.matchAll(/(?<![\\w+/=])[\\p{L}\\d]{2,20}(?![\\w+/=])/gu)) {
        range.setStart(walker.currentNode, word.index);
        range.setEnd(walker.currentNode, word.index + word[0].length);
        const tops = new Set([...range.getClientRects()].filter(box => box.width > 0).map(box => Math.round(box.top)));
        if (tops.size > 1 && !walker.currentNode.parentElement.closest("code.long")) found.push(word[0]);
      }
    }
    return found;"""
NEXT_FRAMES = "const [done] = arguments; requestAnimationFrame(() => requestAnimationFrame(() => requestAnimationFrame(done)))"
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))

T = TypeVar("T")


def wait_for(what: str, condition: Callable[[], T]) -> T:
    result = last_result(condition, seconds=SECONDS_MAX, pause=POLL_SECONDS)
    assert result, f"waited {SECONDS_MAX:.0f} s for {what}"
    return result


def program(name: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise RuntimeError(f"{name} is not on PATH: install Debian's packages chromium and chromium-driver")
    return path


class Browser:
    """One window.  Elements are found by CSS selector, and optionally by a part of their text."""

    def __init__(self, directory: pathlib.Path) -> None:
        port, = free_ports(1)
        self.url = f"http://127.0.0.1:{port}"
        self.driver = subprocess.Popen([program("chromedriver"), f"--port={port}"], stdout=subprocess.DEVNULL,
                                       stderr=subprocess.DEVNULL, preexec_fn=die_with_parent, start_new_session=True)
        flags = [*FLAGS, f"--user-data-dir={directory}"] + (["--no-sandbox"] if os.geteuid() == 0 else [])
        wanted = {"goog:chromeOptions": {"binary": program("chromium"), "args": flags}, "goog:loggingPrefs": {"browser": "ALL"}}
        try:
            wait_for("ChromeDriver", self.driver_responds)
            self.url += "/session/" + self.call("/session", {"capabilities": {"alwaysMatch": wanted}})["sessionId"]
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        os.killpg(self.driver.pid, signal.SIGKILL)
        self.driver.wait()

    def driver_responds(self) -> bool:
        try:
            return bool(self.call("/status")["ready"])
        except OSError:
            return False

    def call(self, path: str, body: dict[str, Any] | None = None) -> Any:
        request = urllib.request.Request(self.url + path, None if body is None else json.dumps(body).encode())
        try:
            with DIRECT.open(request, timeout=SECONDS_MAX) as response:
                return json.load(response)["value"]
        except urllib.error.HTTPError as error:
            raise RuntimeError(f"{path}: {json.load(error)['value']['message']}") from None

    def run(self, script: str, *arguments: Any) -> Any:
        return self.call("/execute/sync", {"script": script, "args": arguments})

    def emulate(self, command: str, **parameters: Any) -> None:
        self.call("/goog/cdp/execute", {"cmd": f"Emulation.{command}", "params": parameters})

    def faults_of_layout(self, *widths: int) -> list[str]:
        """Returns what scrolls sideways or breaks a word.  The window keeps the last width."""
        faults = []
        for width in widths:
            self.emulate("setDeviceMetricsOverride", width=width, height=720, deviceScaleFactor=1, mobile=False)
            self.call("/execute/async", {"script": NEXT_FRAMES, "args": []})
            faults += [f"{width}: too wide"] * self.run(TOO_WIDE) + [f"{width}: {word}" for word in self.run(BROKEN_WORDS)]
        return faults

    def texts(self, selector: str) -> list[str]:
        return list(self.run("return [...document.querySelectorAll(arguments[0])].map(node => node.textContent)", selector))

    def find(self, selector: str, text: str = "") -> str:
        """Waits for the element, and returns its path in the protocol."""
        script = "return [...document.querySelectorAll(arguments[0])].find(node => node.textContent.includes(arguments[1]))"
        try:
            return "/element/" + wait_for(f"{selector} with {text!r}", lambda: self.run(script, selector, text))[ELEMENT]
        except AssertionError as error:
            raise AssertionError(f"{error}; the page has: {self.texts('main, dialog')}; errors: {self.errors()}") from None

    def click(self, selector: str, text: str = "") -> None:
        self.call(self.find(selector, text) + "/click", {})

    def fill(self, selector: str, text: str) -> None:
        field = self.find(selector)
        self.call(field + "/clear", {})
        self.call(field + "/value", {"text": text})

    def press(self, keys: str) -> None:
        """Sends the keys to whatever has the focus."""
        steps = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self.call("/actions", {"actions": [{"type": "key", "id": "keyboard", "actions": steps}]})

    def errors(self) -> list[str]:
        """Returns the errors since the last call: of scripts, of the content security policy, and of requests."""
        return [entry["message"] for entry in self.call("/se/log", {"type": "browser"}) if entry["level"] == "SEVERE"]

    def screenshot(self) -> bytes:
        """Returns the window in the format WebP."""
        image = self.call("/goog/cdp/execute", {"cmd": "Page.captureScreenshot", "params": {"format": "webp", "quality": 70}})
        return base64.b64decode(image["data"])
