"""Starts, reloads and stops one `muir proxy`."""

import pathlib
import signal
import socket
import subprocess

from harness.broker_process import START_SECONDS_MAX, STOP_SECONDS_MAX, die_with_parent, muir_program
from harness.free_ports import TRIES_MAX, free_ports, try_reserve
from harness.node_logs import keep_log
from harness.polling import last_result

Settings = dict[str, str | int]

NODE_IDS = "0-9"  # The default of muir.proxy.node.ids.
PORTS_PER_LISTENER = 32  # At least so many are free, so that a reload can add node ids.
STARTED = "Proxy started"
RELOADED = "Reloaded the configuration"
NOT_RELOADED = "Failed to reload the configuration"


class ProxyRefusal(RuntimeError):
    """The proxy has refused its file.  The text has the reason."""


def node_ids_in(text: str) -> list[int]:
    ids: list[int] = []
    for entry in text.split(","):
        first, _, last = entry.partition("-")
        ids += range(int(first), int(last or first) + 1)
    return ids


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        try:
            probe.bind(("127.0.0.1", port))
        except OSError:
            return False
    return True


def free_port_range(count: int) -> int:
    """Returns the first of `count` consecutive free ports."""
    for _ in range(TRIES_MAX):
        first: int = free_ports(1)[0]
        if all(is_free(port) and try_reserve(port) for port in range(first + 1, first + count)):
            return first
    raise RuntimeError(f"no {count} consecutive free ports after {TRIES_MAX} tries")


class Proxy:
    """One proxy.  Its ports stay the same over restarts.

    `listeners` maps names to security protocols.  Each gets a free port, and the ports after it for the brokers.
    `settings` are added to the file, and replace what this class writes there.
    """

    def __init__(self, directory: str | pathlib.Path, upstream: str | None = None, settings: Settings | None = None,
                 listeners: dict[str, str] | None = None, host: str = "127.0.0.1") -> None:
        self.directory = pathlib.Path(directory).resolve()
        self.upstream = upstream
        self.settings: Settings = dict(settings or {})
        self.listeners = listeners or {"PLAINTEXT": "PLAINTEXT"}
        self.host = host
        self.runner: list[str] = []  # A command that runs the proxy's, in a network namespace for example.
        self.arguments: list[str] = []  # They follow the file.
        self.process: subprocess.Popen[bytes] | None = None
        self.file = self.directory / "proxy.properties"
        self.log = self.directory / "proxy.log"
        step = max(PORTS_PER_LISTENER, len(self.node_ids) + 1)
        first = free_port_range(step * len(self.listeners))
        self.ports = {name: first + index * step for index, name in enumerate(self.listeners)}

    def __enter__(self) -> "Proxy":
        self.start()
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        if failure:
            self.kill()
        else:
            self.stop()

    @property
    def node_ids(self) -> list[int]:
        return node_ids_in(str(self.settings.get("muir.proxy.node.ids", NODE_IDS)))

    @property
    def address(self) -> str:
        """The bootstrap address of the first listener."""
        return self.address_of(next(iter(self.listeners)))

    def address_of(self, listener: str) -> str:
        return f"{self.host}:{self.ports[listener]}"

    def broker_address(self, node_id: int, listener: str | None = None) -> str:
        """The address of an upstream broker, by its real id, with a port per broker."""
        port = self.ports[listener or next(iter(self.listeners))]
        return f"{self.host}:{port + 1 + self.node_ids.index(node_id)}"

    def write(self) -> None:
        """Replaces the file in one step."""
        keys: Settings = {
            "listeners": ",".join(f"{name}://{self.address_of(name)}" for name in self.listeners),
            "listener.security.protocol.map": ",".join(f"{name}:{kind}" for name, kind in self.listeners.items()),
            "muir.proxy.reload.interval.ms": 0,
        }
        if self.upstream:
            keys["muir.proxy.upstream.bootstrap.servers"] = self.upstream
        lines = (f"{key}={value}".replace("\\", "\\\\").replace("\n", "\\n") for key, value in (keys | self.settings).items())
        self.directory.mkdir(parents=True, exist_ok=True)
        new = self.file.with_suffix(".new")
        new.write_text("\n".join(lines) + "\n", encoding="ascii")
        new.replace(self.file)

    def start(self) -> str:
        """Returns the address when the proxy accepts connections.  Raises ProxyRefusal if it ends instead."""
        self.write()
        position = self.log_size()
        keep_log(self.log)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                [*self.runner, muir_program(), "proxy", str(self.file), *self.arguments], cwd=self.directory,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_parent)
        self.wait_for_line(position, STARTED)
        return self.address

    def reload(self, settings: Settings | None = None) -> None:
        """Replaces all `settings`, if given, and sends SIGHUP.  Raises ProxyRefusal if the proxy keeps the old ones."""
        before = self.settings
        self.settings = before if settings is None else dict(settings)
        self.write()
        position = self.log_size()
        self.running().send_signal(signal.SIGHUP)
        line = self.wait_for_line(position, RELOADED, NOT_RELOADED)
        if NOT_RELOADED in line:
            self.settings = before
            raise ProxyRefusal(line)

    def stop(self) -> None:
        """Sends SIGTERM.  A stop that takes too long, or ends with an error, is a failure."""
        process = self.running()
        process.terminate()
        try:
            status = process.wait(STOP_SECONDS_MAX)
        finally:
            self.kill()
        if status != 0:
            raise RuntimeError(f"the proxy ended with status {status}\n{self.log_tail()}")

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None

    def running(self) -> "subprocess.Popen[bytes]":
        if self.process is None:
            raise RuntimeError("the proxy is not running")
        return self.process

    def log_size(self) -> int:
        return self.log.stat().st_size if self.log.exists() else 0

    def log_tail(self, lines: int = 40) -> str:
        return "\n".join(self.log.read_text(errors="replace").splitlines()[-lines:])

    def wait_for_line(self, position: int, *texts: str) -> str:
        """Returns the first whole line of the log after `position` that has one of `texts`."""
        def find_line() -> str | None:
            status = self.running().poll()
            written = self.log.read_bytes()[position:].decode(errors="replace")
            for line in written.split("\n")[:-1]:
                if any(text in line for text in texts):
                    return line
            if status is not None:
                self.kill()
                raise ProxyRefusal(f"the proxy ended with status {status}\n{written}")
            return None

        if found := last_result(find_line, seconds=START_SECONDS_MAX):
            return found
        raise TimeoutError(f"the proxy did not log any of {texts}\n{self.log_tail()}")
