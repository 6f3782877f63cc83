"""For tests of plug-ins that are clients of their own cluster."""

import contextlib
import socket
import subprocess
from collections.abc import Iterator, Mapping

from harness.broker_process import START_SECONDS_MAX, Broker
from harness.polling import eventually


def add_settings(broker: Broker, settings: Mapping[str, object], prefix: str = "") -> None:
    """Appends to the file of a formatted broker."""
    with broker.file.open("a") as file:
        file.writelines(f"{prefix}{key}={value}\n" for key, value in settings.items())


def wait_for_log(broker: Broker, text: str) -> None:
    eventually(lambda: f"the log has {text!r}\n{broker.log_tail()}", lambda: text in broker.log.read_text(), 120, 0.1)


def refusal_of(broker: Broker) -> str:
    """Starts a broker that has to refuse its file, and returns its output."""
    done = subprocess.run(broker.command(), capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False)
    assert done.returncode == 1, done
    return done.stdout + done.stderr


@contextlib.contextmanager
def silent_server() -> Iterator[tuple[socket.socket, str]]:
    """Yields a listening socket that never responds, and a bootstrap list that names it so often that a client which is
    not interrupted outlasts the harness's limit for a stop."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        server.settimeout(START_SECONDS_MAX)
        yield server, ",".join([f"127.0.0.1:{server.getsockname()[1]}"] * 100)
