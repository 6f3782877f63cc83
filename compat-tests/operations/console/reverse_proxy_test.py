#!/usr/bin/env python3
# test compat/console-reverse-proxy tier=deep seconds=300
"""The console behind nginx, with the headers that browsers send from its own page and from other sites."""

import pathlib
import re
import subprocess
import unittest

from harness.broker_process import die_with_parent
from harness.console_node import Console, ConsoleNode
from harness.paths import ROOT
from harness.polling import eventually
from harness.test_cache import made_once, step

(LOCATION,) = re.findall(r"```nginx\n(.*?)```", (ROOT / "docs/operate/console.md").read_text(encoding="utf-8"), re.DOTALL)
NGINX_SETTINGS = """\
daemon off; master_process off; pid nginx.pid; events {{}}
http {{
  access_log off;
  client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path fastcgi; uwsgi_temp_path uwsgi; scgi_temp_path scgi;
  server {{
    listen {address};
    {location}
    location /bare/ {{ proxy_pass http://{node}/; }}
    location /without-port/ {{ proxy_pass http://{node}/; proxy_set_header Host $host; }}
  }}
}}
"""
SITE = "tools.example.com:8080"
# Browsers send Sec-Fetch-Site only by HTTPS.  api.js adds X-Requested-With.
PAGE_BY_HTTP = {"Host": SITE, "Origin": f"http://{SITE}", "X-Requested-With": "fetch"}
PAGE_BY_HTTPS = {"Host": SITE, "Origin": f"https://{SITE}", "Sec-Fetch-Site": "same-origin"}


def nginx() -> pathlib.Path:
    """The package is only unpacked, because its installation would start a web server."""
    def make(folder: pathlib.Path) -> None:
        step("apt-get", "download", "nginx", cwd=folder)
        step("dpkg", "--extract", next(folder.glob("*.deb")), folder)
    return pathlib.Path(made_once("nginx", [], make)) / "usr/sbin/nginx"


class BehindNginx(unittest.TestCase):
    def start(self, has_login: bool) -> None:
        self.node, self.proxy = ConsoleNode({}), Console()
        self.addCleanup(self.node.close)
        if has_login:
            self.node.require_login()
        self.node.start()
        self.node.create_topic("orders")
        self.node.produce("orders", 0, [b"book"])
        (self.node.directory / "nginx.conf").write_text(NGINX_SETTINGS.format(
            address=self.proxy.address, node=self.node.address, location=LOCATION.replace("127.0.0.1:9404", self.node.address)))
        process = self.enterContext(subprocess.Popen([nginx(), "-p", self.node.directory, "-c", "nginx.conf", "-e", "stderr"],
                                                     preexec_fn=die_with_parent))
        self.addCleanup(process.terminate)
        eventually("nginx listens", self.nginx_responds)

    def nginx_responds(self) -> bool:
        try:
            return self.proxy.exchange("GET", "/bare/readyz")[0].status == 200
        except OSError:
            return False

    def search(self, location: str, headers: dict[str, str], method: str = "POST") -> tuple[int, str]:
        self.proxy.headers = self.node.headers | headers
        response, text = self.proxy.exchange(method, f"/{location}/api/v1/topics/orders/search", b"{}")
        self.assertIsNone(response.headers["Access-Control-Allow-Origin"])
        return response.status, text.decode()

    def test_a_user_reads_records_whatever_nginx_does_with_the_host(self) -> None:
        self.start(has_login=True)
        for location in "kafka", "bare", "without-port":
            for page in PAGE_BY_HTTP, PAGE_BY_HTTPS:
                status, text = self.search(location, page)
                self.assertEqual(status, 200, text)
                self.assertIn("book", text)
        self.assertIn(b'"X-Requested-With"', self.proxy.exchange("GET", "/kafka/console/api.js")[1])

    def test_other_sites_are_refused_although_the_browser_has_the_password(self) -> None:
        self.start(has_login=True)
        other = {"Host": SITE, "Origin": "https://other.example.com"}
        for location in "kafka", "bare":
            for headers in (other, other | {"Origin": "null"}, other | {"X-Forwarded-Host": "other.example.com"},
                            other | {"Sec-Fetch-Site": "same-site"}, other | {"Sec-Fetch-Site": "cross-site", "X-Requested-With": "fetch"}):
                self.assertEqual(self.search(location, headers)[0], 403, headers)
            self.assertEqual(self.search(location, other | {"Access-Control-Request-Method": "POST"}, "OPTIONS")[0], 403)

    def test_without_a_login_a_name_that_may_be_rebound_is_refused(self) -> None:
        self.start(has_login=False)
        for location, page in ("kafka", PAGE_BY_HTTP), ("kafka", PAGE_BY_HTTPS), ("bare", PAGE_BY_HTTP):
            status, text = self.search(location, page)
            self.assertEqual(status, 403)
            self.assertRegex(text, "Host header.*reverse proxy")
        self.assertEqual(self.search("bare", PAGE_BY_HTTPS)[0], 200)
        self.assertEqual(self.search("kafka", {"Host": "localhost:8080", "Origin": "http://localhost:8080"})[0], 200)


if __name__ == "__main__":
    unittest.main()
