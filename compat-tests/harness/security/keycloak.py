"""Keycloak from Maven Central, on loopback, with HTTP and with TLS by a private CA.  A start takes about 40 CPU-seconds."""

import base64
import contextlib
import http.client
import json
import pathlib
import secrets
import signal
import ssl
import subprocess
import urllib.parse
from collections.abc import Iterator
from typing import Any

from harness import toolchains
from harness.broker_process import die_with_parent
from harness.free_ports import free_ports
from harness.paths import HARNESS
from harness.polling import eventually
from harness.security.certificates import Authority
from harness.test_cache import kafka_jars, made_once, step

PROJECT = HARNESS / "keycloak_archive"
SECONDS_MAX = 600


def command(home: pathlib.Path, folder: pathlib.Path) -> list[str]:
    """Leaves out bin/kc.sh, because the JVM would outlive that script."""
    return [str(toolchains.java_21()), "-Xmx768m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Dkc.home.dir={home}",
            f"-Djava.io.tmpdir={folder}", "-Djava.util.logging.manager=org.jboss.logmanager.LogManager",
            "-Djava.util.concurrent.ForkJoinPool.common.threadFactory=io.quarkus.bootstrap.forkjoin.QuarkusForkJoinWorkerThreadFactory",
            "--add-opens=java.base/java.lang=ALL-UNNAMED", "-jar", str(home / "lib" / "quarkus-run.jar")]


def environment(folder: pathlib.Path) -> dict[str, str]:
    """Keycloak would otherwise look for SSSD on the machine's message bus."""
    return {"HOME": str(folder), "DBUS_SYSTEM_BUS_ADDRESS": f"unix:path={folder}/no-bus"}


def install(home: pathlib.Path) -> None:
    step("tar", "-xzf", next(kafka_jars(PROJECT).glob("*.tar.gz")), "--no-same-owner", "--strip-components=1", "-C", home)
    step(*command(home, home), "build", "--db=dev-mem", env=environment(home))


class Keycloak(contextlib.ExitStack):
    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__()
        self.folder, self.authority, self.password = folder, Authority(folder), secrets.token_hex()
        self.port, self.tls_port = free_ports(2)

    def start(self) -> None:
        home, identity = made_once("keycloak", [PROJECT / "pom.xml"], install), self.authority.server("keycloak")
        options = ["start", "--optimized", "--cache=local", "--http-host=127.0.0.1", "--http-enabled=true", "--hostname-strict=false",
                   f"--http-port={self.port}", f"--https-port={self.tls_port}", f"--https-certificate-file={identity.certificate}",
                   f"--https-certificate-key-file={identity.key}"]
        admin = {"KC_BOOTSTRAP_ADMIN_USERNAME": "admin", "KC_BOOTSTRAP_ADMIN_PASSWORD": self.password}
        log = self.folder / "keycloak.log"
        with log.open("wb") as output:
            self.process = self.enter_context(subprocess.Popen([*command(home, self.folder), *options], stdout=output, stderr=output,
                                                               env=environment(self.folder) | admin, preexec_fn=die_with_parent))
        self.callback(self.process.kill)
        eventually(log.read_text, self.is_ready, SECONDS_MAX, 1, self.process)

    def is_ready(self) -> bool:
        with contextlib.suppress(OSError):
            return self.admin_login()[0] == 200
        return False

    def realm_url(self, realm: str, has_tls: bool = False) -> str:
        return f"https://127.0.0.1:{self.tls_port}/realms/{realm}" if has_tls else f"http://127.0.0.1:{self.port}/realms/{realm}"

    def request(self, method: str, url: str, body: str | None, headers: dict[str, str]) -> tuple[int, Any]:
        parts = urllib.parse.urlsplit(url)
        connection = http.client.HTTPConnection(parts.netloc, timeout=SECONDS_MAX)
        if parts.scheme == "https":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
            context.load_verify_locations(self.authority.certificate)
            connection = http.client.HTTPSConnection(parts.netloc, timeout=SECONDS_MAX, context=context)
        with contextlib.closing(connection):
            connection.request(method, f"{parts.path}?{parts.query}", body, headers)
            response = connection.getresponse()
            text = response.read()
        return response.status, json.loads(text) if text.startswith((b"{", b"[")) else text

    def post(self, url: str, authorization: str, **form: str) -> tuple[int, Any]:
        headers = {"Content-Type": "application/x-www-form-urlencoded", **({"Authorization": authorization} if authorization else {})}
        return self.request("POST", url, urllib.parse.urlencode(form), headers)

    def admin_login(self) -> tuple[int, Any]:
        return self.post(f"{self.realm_url('master')}/protocol/openid-connect/token", "", grant_type="password", client_id="admin-cli",
                         username="admin", password=self.password)

    def admin(self, method: str, path: str, body: object = None) -> Any:
        """Calls the API below /admin/realms."""
        headers = {"Authorization": f"Bearer {self.admin_login()[1]['access_token']}", "Content-Type": "application/json"}
        url = f"http://127.0.0.1:{self.port}/admin/realms{path}"
        status, response = self.request(method, url, None if body is None else json.dumps(body), headers)
        assert status < 300, (path, status, response)
        return response

    @contextlib.contextmanager
    def pause(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            self.process.send_signal(signal.SIGCONT)


def basic(client_id: str, secret: str) -> str:
    return "Basic " + base64.b64encode(f"{client_id}:{secret}".encode()).decode()
