"""Starts, stops and kills one broker: `muir`, the program under test, `kafka`, Apache Kafka itself, or `kafka-3.9`, an
earlier release of it (compat-tests/harness/releases).

Both get the same server.properties, so that a test written against the one runs against the other.
"""

import base64
import ctypes
import os
import pathlib
import select
import signal
import subprocess
import uuid

from harness.free_ports import free_ports
from harness.node_logs import keep_log
from harness.paths import HARNESS, ROOT
from harness.polling import last_result
from harness.raw_connection import RawConnection, api_versions_request

START_SECONDS_MAX = float(os.environ.get("BROKER_START_SECONDS", "90"))
STOP_SECONDS_MAX = float(os.environ.get("BROKER_STOP_SECONDS", "60"))
PR_SET_PDEATHSIG = 1
JAVA_AFTER_SIGTERM = 128 + signal.SIGTERM
WITHOUT_DYNAMIC_QUORUM = ("kafka-3.6", "kafka-3.7", "kafka-3.8")
NO_CLOUD = dict(line.split("=") for line in (HARNESS / "no-cloud.env").read_text().splitlines() if not line.startswith("#"))

SETTINGS = """\
process.roles=broker,controller
node.id={node_id}
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}
advertised.listeners=PLAINTEXT://127.0.0.1:{port}
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=127.0.0.1:{controller_port}
log.dirs={data}
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
"""


def muir_program():
    return os.environ.get("MUIR", str(ROOT / "build" / "muir"))


def default_kind():
    return os.environ.get("BROKER_KIND", "muir")


def new_cluster_id():
    """Like Kafka's own, none that begins with a dash: the tools would take it for an option."""
    while (text := base64.urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")).startswith("-"):
        pass
    return text


def command_of(kind, program=None):
    """(what formats a log directory, what runs a broker): the settings file follows.  `program` is another build of Muir."""
    if kind == "muir":
        muir = str(program or muir_program())
        return [muir, "format"], [muir, "broker"]
    if kind == "kafka":
        java = str(HARNESS / "run-java")
        return [java, "kafka.tools.StorageTool", "format"], [java, "kafka.Kafka"]
    if kind.startswith("kafka-"):
        old = [str(HARNESS / "old-kafka"), kind.removeprefix("kafka-")]
        return [*old, "kafka.tools.StorageTool", "format"], [*old, "kafka.Kafka"]
    raise ValueError(f"no such kind of broker: {kind}")


def die_with_parent():
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def is_alive(pid):
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
            return stat.read().rsplit(")", 1)[1].split()[0] != "Z"
    except FileNotFoundError:
        return False


def wait_for_end(pid, seconds):
    """True once the process has ended; waits for that event, at most `seconds`."""
    try:
        descriptor = os.pidfd_open(pid)
    except ProcessLookupError:
        return True
    try:
        ended = select.poll()  # select() fails for descriptors from 1,024 on.
        ended.register(descriptor, select.POLLIN)
        return bool(ended.poll(seconds * 1000))
    finally:
        os.close(descriptor)


class Broker:
    """One broker on one directory.  Ports and cluster id stay the same over restarts, whichever kind starts next.

    `address` is its PLAINTEXT listener.  `listeners` has the security protocol of each further one, by name; format() puts
    their addresses into `addresses`.  `settings` are overrides on the command line.
    """

    LISTENER_HOST = "localhost"  # Of the further listeners.  The certificates of the tests have this name.

    def __init__(self, directory, kind=None, settings=None, node_id=1, listeners=None):
        self.directory = pathlib.Path(directory).resolve()
        self.kind = kind or default_kind()
        self.settings = settings or {}
        self.node_id = node_id
        self.more_listeners = listeners
        self.addresses = {}
        self.format_options = []
        self.program = None  # Another build of Muir than the one under test.
        self.environment = None  # Replaces the environment of the test.
        self.runner = []  # A command that runs the broker's, in a network namespace for example.
        self.process = None
        self.pid_file = self.directory / "broker.pid"
        self.file = self.directory / "server.properties"
        self.log = self.directory / "broker.log"
        self.data = self.directory / "data"

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, failure, *_):
        if failure:
            self.kill()
        else:
            self.stop()

    @property
    def address(self):
        for line in self.file.read_text(errors="replace").splitlines():
            if line.startswith("advertised.listeners="):
                return line.rsplit("/", 1)[1]
        raise RuntimeError(f"{self.file} names no listener")

    def start(self, outlives_us=False):
        """Formats the directory the first time; returns when the broker answers ApiVersions."""
        if not self.file.exists():
            self.format()
        self.launch(outlives_us)
        self.wait_until_ready()
        return self.address

    def command(self):
        overrides = [word for key, value in self.settings.items() for word in ("--override", f"{key}={value}")]
        return [*self.runner, *command_of(self.kind, self.program)[1], str(self.file), *overrides]

    def launch(self, outlives_us=False):
        """Starts the process, and does not wait."""
        environment = {**os.environ, **NO_CLOUD} if self.environment is None else {**NO_CLOUD, **self.environment}
        keep_log(self.log)
        with open(self.log, "ab") as log:
            self.process = subprocess.Popen(
                self.command(), cwd=self.directory, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                preexec_fn=None if outlives_us else die_with_parent, start_new_session=outlives_us)
        self.pid_file.write_text(str(self.process.pid))

    def more_lines(self):
        """Returns what a subclass adds to server.properties."""
        return []

    def format(self):
        """Chooses the ports, writes server.properties, and formats the directory for a cluster of one node."""
        self.directory.mkdir(parents=True, exist_ok=True)
        listeners = self.more_listeners or {}
        port, controller_port, *ports = free_ports(2 + len(listeners))
        self.addresses = {name: f"{self.LISTENER_HOST}:{one}" for name, one in zip(listeners, ports, strict=True)}
        text = SETTINGS.format(node_id=self.node_id, port=port, controller_port=controller_port, data=self.data)
        quorum = ["--standalone"]
        if self.kind in WITHOUT_DYNAMIC_QUORUM:
            quorum, text = [], text.replace("bootstrap.servers=", f"voters={self.node_id}@")
        self.file.write_text(text)
        try:
            self.format_for(new_cluster_id(), [*quorum, *self.format_options])
        except RuntimeError:
            self.file.unlink()
            raise
        # The rest is added only now, because formatting checks listeners and does not see the overrides that they need.
        if self.more_listeners is not None:
            # PLAINTEXT stays the last advertised listener, which is the one that `address` reads.
            text = text.replace("listeners=", "listeners=" + "".join(f"{name}://{at}," for name, at in self.addresses.items()))
            protocols = "".join(f",{name}:{protocol}" for name, protocol in listeners.items())
            text += f"listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT{protocols}\n"
        self.file.write_text(text + "".join(f"{line}\n" for line in self.more_lines()))

    def format_for(self, cluster_id, options):
        """Formats the directories that server.properties names."""
        command = [*command_of(self.kind, self.program)[0], "-t", cluster_id, "-c", str(self.file), *options]
        done = subprocess.run(command, cwd=self.directory, capture_output=True, text=True, timeout=START_SECONDS_MAX, check=False)
        if done.returncode != 0:
            raise RuntimeError(f"format failed: {' '.join(map(str, command))}\n{done.stdout}{done.stderr}")

    def stop(self):
        """SIGTERM, a clean shutdown; one that takes too long, or ends with an error, is a failure."""
        pid = self._pid()
        os.kill(pid, signal.SIGTERM)
        if not wait_for_end(pid, STOP_SECONDS_MAX):
            self.kill()
            raise RuntimeError(f"{self.kind} did not stop within {STOP_SECONDS_MAX:.0f} s of SIGTERM\n{self.log_tail()}")
        status = self._forget()
        if status not in (None, 0) and not (self.kind.startswith("kafka") and status == JAVA_AFTER_SIGTERM):
            raise RuntimeError(f"{self.kind} ended with status {status} after SIGTERM\n{self.log_tail()}")

    def kill(self):
        """kill -9; returns when the process is gone."""
        if not self.pid_file.exists():
            return
        pid = self._pid()
        try:
            os.kill(pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        wait_for_end(pid, STOP_SECONDS_MAX)
        self._forget()

    def log_tail(self, lines=40):
        text = self.log.read_text(errors="replace") if self.log.exists() else ""
        return "\n".join(text.splitlines()[-lines:])

    def _pid(self):
        return self.process.pid if self.process else int(self.pid_file.read_text())

    def _forget(self):
        status = self.process.wait() if self.process else None
        self.process = None
        self.pid_file.unlink(missing_ok=True)
        return status

    def wait_until_ready(self):
        def is_ready():
            if self.process.poll() is not None:
                status = self._forget()
                raise RuntimeError(f"{self.kind} ended with status {status} while starting\n{self.log_tail()}")
            return self.answers()

        if not last_result(is_ready, seconds=START_SECONDS_MAX):
            self.kill()
            raise RuntimeError(f"{self.kind} was not ready within {START_SECONDS_MAX:.0f} s\n{self.log_tail()}")

    def answers(self):
        try:
            with RawConnection(self.address, timeout=5.0) as connection:
                answer = connection.call(api_versions_request())
        except OSError:
            return False
        return answer is not None and len(answer) > 6
