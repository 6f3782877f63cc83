#!/usr/bin/env python3
"""Two workers of Kafka Connect run Debezium's connector for PostgreSQL with exactly-once.

The table changes while the task's worker is killed, while the next one is stopped, and while a node is killed.  The topic
must then have the history of each row: every change once and in order, and a tombstone after a deletion.
"""

import collections
import contextlib
import json
import os
import pathlib
import pwd
import random
import shutil
import subprocess
import tempfile
from collections.abc import Iterator

from clients.ecosystem.scenarios import scenario
from clients.ecosystem.scenarios.scenario import Program, http
from harness.cluster.cluster import Cluster
from harness.free_ports import free_ports
from harness.java_jars import SMOKE, jars, java
from harness.test_cache import step

TOPIC = "shop.public.items"
SNAPSHOT_ROWS = 200
CHANGES_PER_STEP = 300
Event = tuple[int, str, str | None]  # The row, Debezium's letter for the operation, and the new text.


def postgres_programs() -> pathlib.Path:
    scenario.install_packages("postgres")
    return max(pathlib.Path("/usr/lib/postgresql").glob("*/bin/postgres")).parent


@contextlib.contextmanager
def postgres(folder: pathlib.Path, programs: pathlib.Path) -> Iterator["Table"]:
    """Runs a private server on the loopback.  PostgreSQL refuses to run as root."""
    port, as_user = free_ports(1)[0], []
    with tempfile.TemporaryDirectory(prefix="postgres-") as data:
        if os.geteuid() == 0:
            shutil.chown(data, "nobody")
            as_user = ["setpriv", "--reuid=nobody", f"--regid={pwd.getpwnam('nobody').pw_gid}", "--clear-groups", "--pdeathsig=keep"]
        password = os.urandom(16).hex()
        with tempfile.NamedTemporaryFile("w", encoding="ascii") as file:
            print(password, file=file, flush=True)
            shutil.chown(file.name, os.stat(data).st_uid)
            step(*as_user, programs / "initdb", "--no-sync", "--no-locale", "--encoding=UTF8", "--username=debezium",
                 "--auth=scram-sha-256", f"--pwfile={file.name}", data, cwd=data)
        with Program(folder, "postgres", [*as_user, programs / "postgres", "-D", data, "-h", "127.0.0.1", "-p", str(port), "-k", "",
                                          "-c", "wal_level=logical", "-c", "fsync=off"]) as server:
            try:
                is_ready = [programs / "pg_isready", "-q", "-h", "127.0.0.1", "-p", str(port)]
                server.wait_for("it accepts connections", lambda: subprocess.run(is_ready, check=False).returncode == 0)
                yield Table(programs, port, password)
            finally:
                server.stop()  # SIGKILL would leave its shared memory behind.


class Table:
    """The table `items`, and the events that its changes must cause."""

    def __init__(self, programs: pathlib.Path, port: int, password: str) -> None:
        self.programs, self.port, self.password = programs, port, password
        self.rows = list(range(SNAPSHOT_ROWS))
        self.events: list[Event] = [(row, "r", f"first {row}") for row in self.rows]
        self._random = random.Random(1)
        self.sql("CREATE TABLE items (id integer PRIMARY KEY, text text);",
                 *(f"INSERT INTO items VALUES ({row}, '{text}');" for row, _, text in self.events))

    def sql(self, *statements: str) -> str:
        command = [self.programs / "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-h", "127.0.0.1", "-p", str(self.port), "-U", "debezium",
                   "postgres"]
        return subprocess.run(command, input="\n".join(statements), stdout=subprocess.PIPE, encoding="utf-8", check=True,
                              env={**os.environ, "PGPASSWORD": self.password, "PGCLIENTENCODING": "UTF8"},
                              timeout=scenario.REQUEST_SECONDS_MAX).stdout.strip()

    def change(self) -> None:
        self.sql(*[self._next_statement() for _ in range(CHANGES_PER_STEP)])

    def _next_statement(self) -> str:
        operation, text = self._random.choice("cuud"), f"größe {len(self.events)}"
        row = len(self.events) if operation == "c" else self._random.choice(self.rows)
        if operation == "d":
            self.rows.remove(row)
            self.events += [(row, "d", None), (row, "tombstone", None)]
            return f"DELETE FROM items WHERE id = {row};"
        self.events.append((row, operation, text))
        if operation == "u":
            return f"UPDATE items SET text = '{text}' WHERE id = {row};"
        self.rows.append(row)
        return f"INSERT INTO items VALUES ({row}, '{text}');"


def worker(folder: pathlib.Path, cluster: Cluster, port: int) -> Program:
    settings: dict[str, object] = {
        "bootstrap.servers": cluster.bootstrap, "group.id": "connect", "listeners": f"http://127.0.0.1:{port}",
        "exactly.once.source.support": "enabled", "plugin.path": scenario.unpacked("debezium"), "plugin.discovery": "service_load",
        "offset.storage.partitions": 3,
        # The task of a killed worker moves soon.
        "session.timeout.ms": 10000, "heartbeat.interval.ms": 1000, "scheduled.rebalance.max.delay.ms": 0,
    }
    for part in ("key", "value"):
        settings |= {f"{part}.converter": "org.apache.kafka.connect.json.JsonConverter", f"{part}.converter.schemas.enable": "false"}
    settings |= {f"{store}.storage.topic": f"connect-{store}" for store in ("config", "offset", "status")}
    return Program(folder, f"worker-{port}", java(SMOKE, f"-Djava.io.tmpdir={folder}", "org.apache.kafka.connect.cli.ConnectDistributed",
                                                  scenario.properties(folder / f"worker-{port}.properties", settings), memory="256m"))


def connector(table: Table) -> dict[str, str]:
    return {"connector.class": "io.debezium.connector.postgresql.PostgresConnector", "plugin.name": "pgoutput",
            "database.hostname": "127.0.0.1", "database.port": str(table.port), "database.dbname": "postgres",
            "database.user": "debezium", "database.password": table.password, "topic.prefix": "shop",
            "exactly.once.support": "required"}


def events_of(cluster: Cluster) -> list[Event]:
    events: list[Event] = []
    for record in scenario.read(cluster, TOPIC):
        value = {"op": "tombstone", "after": None} if record.value is None else json.loads(record.value)
        events.append((json.loads(str(record.key))["id"], value["op"], value["after"] and value["after"]["text"]))
    return events


class Pipeline:
    """The workers between the table and the topic."""

    def __init__(self, cluster: Cluster, table: Table, workers: dict[int, Program]) -> None:
        self.cluster, self.table, self.workers = cluster, table, workers

    def start_connector(self) -> None:
        port, first = next(iter(self.workers.items()))
        first.wait_for("it accepts the connector", lambda: http(
            "PUT", f"http://127.0.0.1:{port}/connectors/items/config", connector(self.table))[0] in (200, 201))
        self.expect_history(first)

    def owner_and_other(self) -> tuple[Program, Program]:
        """Blocks until both workers are up, and returns first the one that runs the task."""
        for port, program in self.workers.items():
            program.wait_for("it has joined the group", lambda port=port: http("GET", f"http://127.0.0.1:{port}/health")[0] == 200)
        program.wait_for("the task runs", lambda: self._task(port).get("state") == "RUNNING")
        owner = self.workers[int(self._task(port)["worker_id"].rsplit(":", 1)[1])]
        return owner, next(other for other in self.workers.values() if other is not owner)

    def expect_history(self, running: Program) -> None:
        wanted = collections.Counter(self.table.events)
        running.wait_for("the topic has every change", lambda: collections.Counter(events_of(self.cluster)) >= wanted)
        seen, written = (sorted(events, key=lambda event: event[0]) for events in (events_of(self.cluster), self.table.events))
        scenario.expect_same("the history of the rows", seen, written)

    @staticmethod
    def _task(port: int) -> dict[str, str]:
        status = http("GET", f"http://127.0.0.1:{port}/connectors/items/tasks/0/status")[1] or {}
        assert status.get("state") != "FAILED", status["trace"]
        return status


def disturb(pipeline: Pipeline) -> None:
    table = pipeline.table
    for end in (Program.kill, Program.stop):
        owner, other = pipeline.owner_and_other()
        table.change()
        pipeline.expect_history(owner)
        table.change()
        end(owner)
        table.change()
        pipeline.expect_history(other)
        owner.start()
    owner, _ = pipeline.owner_and_other()
    table.change()
    pipeline.cluster.nodes[0].kill()
    table.change()
    pipeline.expect_history(owner)


def check(folder: pathlib.Path) -> str:
    plugin, programs = scenario.unpacked("debezium"), postgres_programs()
    with scenario.three_nodes(folder) as cluster, postgres(folder, programs) as table, contextlib.ExitStack() as stack:
        scenario.create_topic(cluster, TOPIC)
        pipeline = Pipeline(cluster, table, {port: stack.enter_context(worker(folder, cluster, port)) for port in free_ports(2)})
        pipeline.start_connector()
        disturb(pipeline)
        return (f"Kafka Connect {scenario.version_of(jars(SMOKE), 'connect-runtime')}, "
                f"Debezium {scenario.version_of(plugin, 'debezium-api')}, PostgreSQL {table.sql('SHOW server_version').split()[0]}, "
                f"{len(table.events)} events once and in order, a worker killed, a worker restarted, a node killed")


if __name__ == "__main__":
    scenario.run(check)
