"""A container of the fake engine: the image's files and user, with its own processes, host name and network."""

import contextlib
import datetime
import itertools
import pathlib
import secrets
import socket
import subprocess
import threading
from typing import Any

from harness.broker_process import die_with_parent
from harness.cluster.machines import CLIENTS, NetworkedMachine
from install.container.image import Image
from install.container.image_container import entering
from install.test_libraries.local_image import LocalImage

SECONDS_MAX = 180
NUMBERS = itertools.count(1)


def copy_stream(source: socket.socket, target: socket.socket) -> None:
    with contextlib.suppress(OSError):
        while data := source.recv(65536):
            target.sendall(data)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


class PublishedPort:
    """Forwards the connections to a port on loopback."""

    def __init__(self, port: int, target: tuple[str, int]) -> None:
        self.listener, self.target = socket.create_server(("127.0.0.1", port)), target
        self.port: int = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.forward, args=(self.listener.accept()[0],), daemon=True).start()

    def forward(self, client: socket.socket) -> None:
        with contextlib.suppress(OSError), client, socket.create_connection(self.target) as server:
            threading.Thread(target=copy_stream, args=(client, server), daemon=True).start()
            copy_stream(server, client)

    def close(self) -> None:
        with contextlib.suppress(OSError), self.listener:
            self.listener.shutdown(socket.SHUT_RDWR)


class EngineContainer:
    """Its processes end with the thread that has created or started it."""

    def __init__(self, image: Image | LocalImage, request: dict[str, Any], folder: pathlib.Path) -> None:
        """`request` is the body of Docker's /containers/create."""
        self.image, self.request, self.id = image, request, secrets.token_hex(32)
        self.host_name, self.log = self.id[:12], folder / f"{self.id[:12]}.log"
        self.root, self.machine = image.new_root(), NetworkedMachine(next(NUMBERS))
        (self.root / "etc/hosts").write_text(f"127.0.0.1 localhost\n{self.machine.host} {self.host_name} kafka\n")
        self.variables = {**image.environment, **dict(entry.split("=", 1) for entry in request.get("Env") or [])}
        self.enter = [*self.machine.runner, "unshare", "--uts", "bash", "-c", 'hostname "$0" && exec "$@"', self.host_name,
                      *entering(self.root, image.user, image.directory, {})]
        bindings = request.get("HostConfig", {}).get("PortBindings") or {}
        numbers = {int(name.split("/")[0]): int(hosts[0].get("HostPort") or 0) for name, hosts in bindings.items()}
        self.ports = {inner: PublishedPort(outer, (self.machine.host, inner)) for inner, outer in numbers.items()}
        self.process: subprocess.Popen[bytes] | None = None
        self.created = datetime.datetime.now(datetime.UTC).isoformat().replace("+00:00", "Z")
        self.log.touch()

    def start(self) -> None:
        entry_point, arguments = self.request.get("Entrypoint"), self.request.get("Cmd") or []
        command = entry_point + arguments if entry_point else self.image.entry_point + (arguments or self.image.arguments)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen([*self.enter, *command], env=self.variables, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=log, preexec_fn=die_with_parent)

    def run(self, *command: str) -> subprocess.CompletedProcess[str]:
        """As `docker exec`."""
        return subprocess.run([*self.enter, *command], env=self.variables, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=SECONDS_MAX, check=False)

    def is_running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def is_healthy(self) -> bool:
        return self.is_running() and self.run(*self.image.health).returncode == 0

    def describe(self) -> dict[str, Any]:
        """As `docker inspect`."""
        network = {"IPAddress": self.machine.host, "Gateway": CLIENTS.host, "NetworkID": "bridge"}
        ports = {f"{inner}/tcp": [{"HostIp": "0.0.0.0", "HostPort": str(outer.port)}] for inner, outer in self.ports.items()}
        status = "running" if self.is_running() else "exited" if self.process else "created"
        return {
            "Id": self.id, "Name": f"/{self.host_name}", "Image": self.request["Image"], "HostConfig": self.request["HostConfig"],
            "Config": {**self.request, "Hostname": self.host_name, "Tty": False, "Healthcheck": {"Test": ["CMD", *self.image.health]}},
            "State": {"Status": status, "Running": status == "running", "ExitCode": self.process and self.process.returncode or 0,
                      "StartedAt": self.created, "FinishedAt": "0001-01-01T00:00:00Z",
                      "Health": {"Status": "healthy" if self.is_healthy() else "starting"}},
            "NetworkSettings": {**network, "Ports": ports, "Networks": {"bridge": network}}}

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def remove(self) -> None:
        self.kill()
        self.machine.close()
        for port in self.ports.values():
            port.close()
