#!/usr/bin/env python3
# test compat/upgrade tier=deep seconds=400 cpus=1: {} {build}/upgrade_load
"""Upgrades in place under load: no client reports a disconnect, and each group reads every record once and in order.

load_test.py UPGRADE_LOAD [--long]: 3 upgrades of one node and 3 of a cluster, with librdkafka.  The long form has 20 of
each, and also Java clients.  Half of the clients use PLAINTEXT, the others SASL_PLAINTEXT in a tenant.
"""

import contextlib
import pathlib
import re
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Sequence

from harness.broker_process import Broker, die_with_parent
from harness.cluster.cluster import Cluster
from harness.history.check_history import complaints, events
from harness.kafka_messages import create_topic
from harness.paths import HARNESS
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.tenants.hosting import Host
from operations.upgrade.installation import SECONDS_MAX, Installation, try_upgrade

PARTITIONS = 6
RECORDS_BETWEEN_UPGRADES = 200
CLIENTS = {"producer-0", "producer-1", "member-0", "member-1"}
JAVA_DISCONNECT = re.compile(r"clientId=([\w-]+).*(Node -?\d+ disconnected|Disconnecting from node|Connection to node).*")
SETTINGS = {"sasl.enabled.mechanisms": "SCRAM-SHA-256,PLAIN", "listener.name.login.plain.sasl.jaas.config":
            'org.apache.kafka.common.security.plain.PlainLoginModule required user_app="secret";',
            "muir.authentication.timeout.ms": "0"}  # The first login of a JVM is slow on a busy machine.
# A client closes its connection after a request timeout.  The length of the pause is printed, and not asserted.
TIMEOUTS = {"librdkafka": {"socket.timeout.ms": "120000"}, "java": {"request.timeout.ms": "120000", "delivery.timeout.ms": "300000"}}
# Debian's librdkafka is too old for SCRAM.
LOGINS = {"librdkafka": {"sasl.mechanism": "PLAIN", "sasl.username": "app", "sasl.password": "secret"},
          "java": {"sasl.mechanism": "SCRAM-SHA-256", "group.protocol": "consumer", "sasl.jaas.config":
                   'org.apache.kafka.common.security.scram.ScramLoginModule required username="app" password="secret";'}}


class Load:
    """One process with two producers and a group of two, on a topic of its own."""

    def __init__(self, folder: pathlib.Path, command: Sequence[str], topic: str, settings: dict[str, str]) -> None:
        self.topic, self.history, self.log = topic, folder / f"{topic}.history", folder / f"{topic}.log"
        self.is_java = len(command) > 1
        self.history.touch()
        self.counted_bytes = self.read_records = self.startup_characters = 0
        arguments = [*command, str(self.history), topic, str(PARTITIONS), *(f"{key}={value}" for key, value in settings.items())]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(arguments, stdin=subprocess.PIPE, stdout=log, stderr=log, preexec_fn=die_with_parent)

    def __enter__(self) -> "Load":
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.process.kill()
        self.process.communicate()
        if failure:
            print(f"-- the end of the log of {self.topic}\n{self.log.read_text()[-1500:]}")

    def count_read(self) -> int:
        assert self.process.poll() is None, f"{self.topic} has ended"
        with self.history.open("rb") as history:
            history.seek(self.counted_bytes)
            text = history.read()
        self.counted_bytes += len(text)
        self.read_records += text.count(b'"poll"')
        return self.read_records

    def disconnects(self) -> list[tuple[str, str]]:
        """Returns the client and the text of each report."""
        if self.is_java:
            return [(found[1], found[0]) for found in JAVA_DISCONNECT.finditer(self.log.read_text(), self.startup_characters)]
        return re.findall(r'"who":"([\w-]+)","why":"(disconnect: .*)"', self.history.read_text())

    def finish(self) -> int:
        """Checks the history, and returns the number of records."""
        if not self.is_java:
            self.process.terminate()
        self.process.communicate(timeout=SECONDS_MAX)
        assert self.process.returncode == 0
        history = [event for event in events(self.history) if not event.get("why", "").startswith("disconnect: ")]
        found = list(complaints(history))
        assert not found, f"{self.topic}: {found[:10]}"
        counts = {sum(event["op"] == op for event in history) for op in ("send", "ok", "poll")}
        assert len(counts) == 1, f"{self.topic}: the numbers of sent, acknowledged and read records differ: {counts}"
        return counts.pop()


def wait_for_progress(loads: Sequence[Load]) -> None:
    goals = [(load, load.count_read() + RECORDS_BETWEEN_UPGRADES) for load in loads]
    eventually("every group has read more records", lambda: all(load.count_read() >= goal for load, goal in goals), SECONDS_MAX)


def start_loads(stack: contextlib.ExitStack, hosts: Sequence[Host], commands: dict[str, list[str]]) -> list[Load]:
    eventually("the tenant is created", lambda: hosts[0].try_tenant(
        "create", "acme", "--user", "app:secret", "--set", "listeners=LOGIN").returncode == 0)
    for host in hosts:
        eventually("the tenant's user can log in", lambda host=host: host.produce_as("app", "secret") == "")
    plain = {"bootstrap.servers": ",".join(host.broker.address for host in hosts)}
    secured = {"bootstrap.servers": ",".join(host.addresses["LOGIN"] for host in hosts), "security.protocol": "SASL_PLAINTEXT"}
    loads = []
    for client, command in commands.items():
        for topic, prefix, settings in ((f"{client}-plain", "", plain), (f"{client}-sasl", "acme__", secured | LOGINS[client])):
            with RawConnection(hosts[0].broker.address, SECONDS_MAX) as operator:
                assert create_topic(operator, prefix + topic, PARTITIONS, replicas=len(hosts)) == 0
            loads.append(stack.enter_context(Load(hosts[0].broker.directory, command, topic, settings | TIMEOUTS[client])))
            wait_for_progress(loads[-1:])
            loads[-1].startup_characters = len(loads[-1].log.read_text())  # A JVM that starts slowly gives up connections.
    return loads


def expect_no_disconnect(loads: Sequence[Load]) -> None:
    for load in loads:
        assert not load.disconnects(), f"{load.topic}: {load.disconnects()[:5]}"


def report(title: str, pauses: Sequence[int], loads: Sequence[Load]) -> None:
    records = sum(load.finish() for load in loads)
    print(f"{title}: {len(pauses)} upgrades, {len(loads) * len(CLIENTS)} clients, no disconnect, {records} records read once "
          f"and in order; pause: median {statistics.median(pauses):.0f} ms, longest {max(pauses)} ms", flush=True)


def one_node(folder: pathlib.Path, installation: Installation, commands: dict[str, list[str]], upgrades: int) -> None:
    broker = Broker(folder, "muir")
    broker.format()
    host = Host(broker, **SETTINGS)
    with broker, contextlib.ExitStack() as stack:
        loads = start_loads(stack, [host], commands)
        installation.install_text("#!/bin/sh\nexit 1\n")
        assert try_upgrade(broker.process.pid).returncode == 1
        wait_for_progress(loads)
        pauses = []
        for _ in range(upgrades):
            pauses.append(installation.upgrade(broker).pause_ms)
            wait_for_progress(loads)
        expect_no_disconnect(loads)
        # This shows that the test would notice a disconnect.
        broker.stop()
        broker.start()
        for load in loads:
            eventually(f"the clients of {load.topic} report the restart",
                       lambda load=load: {client for client, _ in load.disconnects()} == CLIENTS)
        wait_for_progress(loads)
        report("one node", pauses, loads)


def three_nodes(folder: pathlib.Path, installation: Installation, commands: dict[str, list[str]], upgrades: int) -> None:
    cluster = Cluster(folder, kinds=["muir"] * 3)
    hosts = [Host(node, **SETTINGS) for node in cluster.nodes]
    with cluster, contextlib.ExitStack() as stack:
        loads = start_loads(stack, hosts, commands)
        topics = [("acme__" if load.topic.endswith("sasl") else "") + load.topic for load in loads]
        pauses = []
        for number in range(upgrades):
            node = cluster.nodes[number % len(cluster.nodes)]
            for topic, partitions in [*((topic, PARTITIONS) for topic in topics), ("__consumer_offsets", 3)]:
                cluster.wait_until_whole(topic, partitions)
            cluster.lead_by_preference(topics[0], node)
            wait_for_progress(loads)
            pauses.append(installation.upgrade(node).pause_ms)
        wait_for_progress(loads)
        expect_no_disconnect(loads)
        report("three nodes", pauses, loads)


def main() -> None:
    is_long = "--long" in sys.argv
    commands = {"librdkafka": [str(pathlib.Path(sys.argv[1]).resolve())]}
    if is_long:
        commands = {"java": [str(HARNESS / "run-java"), "-J-Dlog.level=info", "muir.compat.UpgradeLoad"], **commands}
        subprocess.run([commands["java"][0], "-version"], check=True, capture_output=True)  # Compiles before any deadline runs.
    with tempfile.TemporaryDirectory(prefix="upgrade-") as name, Installation(pathlib.Path(name) / "bin") as installation:
        for run in (one_node, three_nodes):
            run(pathlib.Path(name) / run.__name__, installation, commands, 20 if is_long else 3)


if __name__ == "__main__":
    main()
