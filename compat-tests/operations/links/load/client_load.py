"""Stock clients that run through the proxies of a link, and write one history.

Each library has one process, with the arguments HISTORY PREFIX PARTITIONS.  It reads the commands `start ROLE RUN
BOOTSTRAP` and `stop ROLE`.  PREFIX-ROLE is the client id, the group and the transactional id of a client.

  idempotent                        writes to PREFIX-input
  transactional                     writes to all its partitions, and aborts every fifth transaction
  spanning-commit, spanning-abort   keep one transaction with records and an offset open until they are stopped
  spanning-records                  the same without an offset; it commits
  copier                            copies PREFIX-input to PREFIX-output, and commits its offsets in the transactions
  member-classic, member-consumer   read PREFIX-input in a group of that protocol, and commit each batch
  share                             reads it in a share group
  streams-classic, streams-streams  Kafka Streams with exactly-once and that protocol; Java only

A client that gets a fatal error writes `broken` and ends.
"""

import collections
import contextlib
import itertools
import json
import pathlib
import subprocess
import time
from collections.abc import Callable, Iterable, Sequence

from harness.broker_process import die_with_parent
from harness.cluster.link_side import POLL_SECONDS, SECONDS_MAX, Side
from harness.history.history import FINAL, FINAL_UNCOMMITTED, Event, History
from harness.java_jars import SMOKE, jars, java
from harness.links import Linked
from harness.paths import COMPAT, HARNESS
from harness.polling import eventually, last_result
from harness.test_cache import made_once, python_environment, step
from operations.links.load.load_checks import complaints, noticed, rejoined_after_rebootstrap, without_allowed_repeats

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 3
GROUP_RESOURCE = 32
LIGHT = ("idempotent", "transactional", "spanning-commit", "spanning-abort", "spanning-records", "copier", "member-classic")
# The event that shows the progress of each kind of client.
PROGRESS = {"idempotent": "ok", "transactional": "committed", "copier": "committed", "member": "saved", "share": "accepted",
            "streams": "counted"}


def librdkafka_host() -> list[str]:
    environment = python_environment("ecosystem-python", COMPAT / "clients/ecosystem/python/requirements.txt")
    return [str(environment / "bin" / "python"), str(HERE / "librdkafka_clients.py")]


def java_host() -> list[str]:
    sources = [HERE / "LinkClient.java", HARNESS / "java/src/muir/compat/LoadHistory.java"]
    classes = made_once("links-classes", [SMOKE / "pom.xml", *sources], lambda folder: step(
        "javac", "-J-XX:TieredStopAtLevel=1", "-proc:none", "-Xlint:all,-path", "-Werror", "-d", folder, "-cp", f"{jars(SMOKE)}/*",
        *sources))
    return java(SMOKE, "-XX:+UseSerialGC", "-Dlog.level=info", "muir.compat.LinkClient", path=(classes,))


def kind_of(client: str) -> str:
    return client.split("-")[1]


class ClientLoad:
    """`librdkafka` and `java` are roles.  Loads on the same clusters need different `tag`s, of letters and digits.

    The clients take the proxies in turn, and each knows only its own.  The processes end with `linked` at the latest.
    """

    def __init__(self, linked: Linked, librdkafka: Sequence[str] = LIGHT, java: Sequence[str] = (), tag: str = "") -> None:
        self.linked, self.tag = linked, tag
        self.path = linked.folder / f"history{tag}.jsonl"
        self.path.touch()
        self.commands = {f"rdkafka{tag}": librdkafka_host()} | ({f"java{tag}": java_host()} if java else {})
        self.clients = [f"rdkafka{tag}-{role}" for role in librdkafka] + [f"java{tag}-{role}" for role in java]
        self.topics = [f"{prefix}-{name}" for prefix in self.commands for name in ("input", "output", "spanning")]
        self.restarts_clients = False  # A client is started again after a fatal error, as a supervisor would do it.
        self.steady_ns = 0  # When all clients had started.
        self._hosts: dict[str, subprocess.Popen[bytes]] = {}
        self._events: list[Event] = []
        self._read_bytes = 0
        self._counts: collections.Counter[tuple[str, str]] = collections.Counter()
        self._runs: collections.Counter[str] = collections.Counter()
        self._stopping: set[str] = set()
        self._proxies = itertools.cycle(linked.proxies)

    def expect_dead_brokers(self) -> None:
        """Works around librdkafka's issue 5511: sending offsets to a dead coordinator hangs until any connection changes its state."""
        self.commands[f"rdkafka{self.tag}"][:0] = ["env", "RECONNECTS=1"]

    def of_kind(self, *kinds: str) -> list[str]:
        return [client for client in self.clients if kind_of(client) in kinds]

    def start(self, side: Side | None = None) -> None:
        """Creates the topics at the side that the proxies use, by default the source.  Blocks until every client works."""
        side = side or self.linked.source
        self.linked.cleanup.callback(self.kill)
        for prefix, command in self.commands.items():
            with open(self.linked.folder / f"{prefix}.log", "ab") as log:
                self._hosts[prefix] = subprocess.Popen([*command, self.path, prefix, str(PARTITIONS)], bufsize=0, stdin=subprocess.PIPE,
                                                       stdout=log, stderr=log, cwd=self.linked.folder, preexec_fn=die_with_parent)
        for topic in self.topics + self.of_kind("streams"):
            side.create_topic(topic, PARTITIONS)
        for group in self.of_kind("share"):
            configs = [{"name": "share.auto.offset.reset", "value": "earliest"}]
            with contextlib.closing(side.client()) as client:
                client.must("IncrementalAlterConfigs", resources=[{"resource_type": GROUP_RESOURCE, "resource_name": group,
                                                                   "configs": configs}])
        for name in self.clients:
            self._start(name)
        self._wait_for("open transactions", self.of_kind("spanning"), lambda client: self._counts[client, "opened"])
        self.wait_for_progress()
        self.steady_ns = time.monotonic_ns()

    def kill(self) -> None:
        for host in self._hosts.values():
            with host:
                host.kill()

    def events(self) -> list[Event]:
        with open(self.path, "rb") as file:
            file.seek(self._read_bytes)
            for line in itertools.takewhile(lambda line: line.endswith(b"\n"), file):
                self._read_bytes += len(line)
                event = json.loads(line)
                event["who"] = next(event[key] for key in ("who", "reader", "group", "value") if key in event).split(":")[0]
                self._counts[event["who"], event["op"]] += 1
                self._events.append(event)
        return self._events

    def wait_for_progress(self, steps: int = 6) -> None:
        """Blocks until each client has done so much of its work.  Of a producer only what it begins from now on counts."""
        self.events()
        goals = {client: steps + self._counts[client, "send" if kind_of(client) == "idempotent" and not self.restarts_clients
                                              else PROGRESS[kind_of(client)]] for client in self.of_kind(*PROGRESS)}
        self._wait_for("progress", goals, lambda client: self._counts[client, PROGRESS[kind_of(client)]] >= goals[client])

    def stop(self, clients: Sequence[str]) -> None:
        for client in clients:
            self._stopping.add(client)
            self._command("stop", client)
        self._wait_for("the end", clients, self._has_stopped)

    def finish(self, side: Side, since_ns: int = 0) -> list[Event]:
        """Stops the producers, lets the others process all that was sent since then, and reads everything.  Returns the history."""
        self.stop(self.of_kind("idempotent", "transactional", "spanning"))
        readers = self.of_kind("copier", "member", "share", "streams")
        history = History(self.events())
        due = [sent for sent in history.by_op["send"] if sent["at"] >= since_ns and history.records[sent["value"]].is_committed]
        self._wait_for("the processing of all records", readers, lambda client: self._processed_by(client) >= {
            sent["value"] for sent in due if sent["partition"].startswith(f"{client.split('-')[0]}-input")})
        self.stop(readers)
        ends = self._final_ends(side)
        finals = [f"rdkafka{self.tag}-{reader}" for reader in (FINAL, FINAL_UNCOMMITTED)]
        for client in finals:
            self._start(client, *self.topics)
        self.stop(finals)
        self.kill()
        copied = [{"op": "copied", "partition": f"{client.split('-')[0]}-input-{partition}"}
                  for client in self.of_kind("copier") for partition in range(PARTITIONS)]
        return self.events() + [{"at": time.monotonic_ns(), "who": FINAL, **event} for event in ends + copied]

    def stop_and_check(self, side: Side | None = None, allows_errors: bool = False) -> list[Event]:
        """Fails if anything is lost, doubled or reordered.  `side` is the one that the proxies use, by default the destination.

        With `allows_errors`, applications may see errors that are not fatal, and members may join again.
        """
        events = self.finish(side or self.linked.destination)
        seen = noticed(events, self.steady_ns)
        counts = collections.Counter(event["op"] for event in events)
        print(f"{len(self.clients)} clients: {counts['ok']} records, {counts['committed']} commits, {counts['aborted']} aborts; "
              f"repeated calls: {counts['retried']}; noticed: {seen or 'nothing'}", flush=True)
        found = complaints(without_allowed_repeats(events) if allows_errors else events)
        assert not found, "\n".join(found)
        java_log = self.linked.folder / f"java{self.tag}.log"
        for client in rejoined_after_rebootstrap(java_log.read_text()) if java_log.exists() else ():
            seen.get(client, set()).discard("rejoined")
        assert allows_errors or not any(seen.values()), f"applications have noticed {seen}"
        return events

    def _final_ends(self, side: Side) -> list[Event]:
        """Waits for the last markers.  The checker reports a transaction that stays open."""
        def read() -> list[Event]:
            return [{"op": "end", "reader": FINAL, "partition": f"{topic}-{partition}", "stable": side.stable_end(topic, partition),
                     "high": side.end(topic, partition)} for topic in self.topics for partition in range(PARTITIONS)]

        return last_result(read, lambda ends: all(end["stable"] == end["high"] for end in ends), pause=POLL_SECONDS)

    def _processed_by(self, client: str) -> set[str]:
        own = [event for event in self._events if event["who"] == client]
        committed = {None} | {event["txn"] for event in own if event["op"] == "commit"}
        committed -= {event["txn"] for event in own if event["op"] == "aborted"}
        return {event["value"] for event in own if event["op"] in ("poll", "shared", "counted") and event.get("txn") in committed}

    def _command(self, verb: str, client: str, *arguments: str) -> None:
        prefix, role = client.split("-", 1)
        self._hosts[prefix].stdin.write(" ".join([verb, role, *arguments]).encode() + b"\n")

    def _start(self, client: str, *arguments: str) -> None:
        self._runs[client] += 1
        proxy = next(one for one in itertools.islice(self._proxies, len(self.linked.proxies)) if one.process)
        self._command("start", client, str(self._runs[client]), proxy.address, *arguments)

    def _has_stopped(self, client: str) -> bool:
        return self._counts[client, "stopped"] == self._runs[client]

    def _wait_for(self, what: str, clients: Iterable[str], is_done: Callable[[str], object]) -> None:
        def are_done() -> bool:
            broken = [event for event in self.events() if event["op"] == "broken"]
            assert self.restarts_clients or not broken, f"fatal errors: {broken}"
            for prefix, host in self._hosts.items():
                assert host.poll() is None, f"the process of {prefix} ended with status {host.returncode}"
            for client in self.clients:
                if client not in self._stopping and self._has_stopped(client):
                    self._start(client)
            return all(map(is_done, clients))

        eventually(lambda: f"{what} of {[client for client in clients if not is_done(client)]}", are_done, SECONDS_MAX, POLL_SECONDS)
