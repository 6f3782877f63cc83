"""The part of Docker's HTTP API that Testcontainers uses.  Every image name means the one image of the test."""

import concurrent.futures
import contextlib
import http.server
import io
import json
import pathlib
import re
import secrets
import struct
import subprocess
import tarfile
import threading
import time
import urllib.parse
from typing import Any

from install.container.image import Image
from install.test_libraries.engine_container import EngineContainer
from install.test_libraries.local_image import LocalImage

API_VERSION = "1.44"
ABOUT = {"ApiVersion": API_VERSION, "Version": "25.0.0", "ServerVersion": "25.0.0", "Os": "linux", "OSType": "linux",
         "OperatingSystem": "fake", "MemTotal": 1 << 30, "NCPU": 2, "Labels": [], "Runtimes": {}, "IndexServerAddress": ""}
STREAM = "application/vnd.docker.raw-stream"


def frames(output: bytes) -> bytes:
    return b"".join(struct.pack(">BxxxI", 1, len(line)) + line for line in output.splitlines(keepends=True))


class FakeEngine(http.server.ThreadingHTTPServer):
    """Listens on loopback, in the private network of the test."""

    def __init__(self, image: Image | LocalImage, folder: pathlib.Path) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.image, self.folder = image, folder
        self.containers: dict[str, EngineContainer] = {}
        self.executions: dict[str, dict[str, Any]] = {}
        self.parent = concurrent.futures.ThreadPoolExecutor(1)  # Unlike the thread of a request, it outlives the containers.
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def create(self, request: dict[str, Any]) -> EngineContainer:
        container = self.parent.submit(EngineContainer, self.image, request, self.folder).result()
        self.containers[container.id] = container
        return container

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()
        for container in self.containers.values():
            container.remove()
        self.parent.shutdown()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: FakeEngine

    def log_message(self, *_: object) -> None:
        pass

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            super().handle()

    def read_body(self) -> bytes:
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        body = b""
        while chunk := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]:
            body += chunk
        return body

    def begin(self, status: int, headers: dict[str, str]) -> None:
        self.send_response(status)
        for name, value in {"Api-Version": API_VERSION, **headers}.items():
            self.send_header(name, value)
        self.end_headers()

    def respond(self, status: int, value: object = None) -> None:
        body = b"" if value is None else json.dumps(value).encode()
        self.begin(status, {"Content-Type": "application/json", "Content-Length": str(len(body))})
        self.wfile.write(body)

    def route(self) -> None:
        url, body = urllib.parse.urlsplit(self.path), self.read_body()
        match re.sub(r"^/v[\d.]+", "", url.path).split("/")[1:]:
            case ["_ping"]:
                self.respond(200)
            case ["version" | "info"]:
                self.respond(200, ABOUT)
            case ["images" | "containers", "json"] | ["networks"]:
                self.respond(200, [])
            case ["volumes"] | [_, "prune"]:
                self.respond(200, {})
            case ["networks", "create"]:
                self.respond(201, {"Id": "bridge"})
            case ["images", *_, "json"]:
                self.respond(200, {"Id": "sha256:" + "0" * 64, "Created": "2026-01-01T00:00:00Z", "Os": "linux", "Config": {}})
            case ["containers", "create"]:
                self.respond(201, {"Id": self.server.create(json.loads(body)).id})
            case ["containers", name, *action] if name in self.server.containers:
                self.use_container(self.server.containers[name], action, dict(urllib.parse.parse_qsl(url.query)), body)
            case ["exec", name, "start"]:
                self.execute(self.server.executions[name])
            case ["exec", name, "json"]:
                self.respond(200, self.server.executions[name])
            case _:
                self.respond(404, {"message": f"the fake engine has no {self.path}"})

    do_GET = do_HEAD = do_POST = do_PUT = do_DELETE = route

    def use_container(self, container: EngineContainer, action: list[str], query: dict[str, str], body: bytes) -> None:
        match action:
            case ["json"]:
                self.respond(200, container.describe())
            case ["start"]:
                self.server.parent.submit(container.start).result()
                self.respond(204)
            case ["archive"]:
                copy_archive(body, container.root / query["path"].lstrip("/"))
                self.respond(200)
            case ["logs"]:
                self.send_log(container, query.get("follow") in ("1", "true"))
            case ["exec"]:
                name = secrets.token_hex(32)
                self.server.executions[name] = {"ContainerID": container.id, "Cmd": json.loads(body)["Cmd"], "Running": True}
                self.respond(201, {"Id": name})
            case ["stop" | "kill"] | []:
                container.kill()
                self.respond(204)
            case _:
                self.respond(404, {"message": f"the fake engine has no {self.path}"})

    def send_log(self, container: EngineContainer, follows: bool) -> None:
        self.begin(200, {"Content-Type": STREAM, "Transfer-Encoding": "chunked"})
        with open(container.log, "rb") as log:
            while (data := frames(log.read())) or (follows and container.is_running()):
                if data:
                    self.wfile.write(b"%x\r\n%s\r\n" % (len(data), data))
                time.sleep(0.02)
        self.wfile.write(b"0\r\n\r\n")

    def execute(self, execution: dict[str, Any]) -> None:
        done = self.server.containers[execution["ContainerID"]].run(*execution["Cmd"])
        execution.update(Running=False, ExitCode=done.returncode)
        self.begin(200, {"Content-Type": STREAM, "Connection": "close"})
        self.wfile.write(frames(done.stdout.encode()))


def copy_archive(archive: bytes, folder: pathlib.Path) -> None:
    """Each file appears at once, because the container runs a script as soon as it exists.

    Another process writes it: a child of this one could inherit the open file, which then cannot be executed.
    """
    with tarfile.open(fileobj=io.BytesIO(archive)) as files:
        for member in filter(tarfile.TarInfo.isfile, files):
            target = folder / member.name.lstrip("/")
            part = target.with_suffix(".part")
            subprocess.run(["install", "-D", f"--mode={member.mode & 0o777:o}", "/dev/stdin", part],
                           input=files.extractfile(member).read(), check=True)
            part.rename(target)
