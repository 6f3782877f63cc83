"""Runs java/MigrationLoad.java on a cluster, and judges its two histories and the replicas."""

import os
import pathlib
import subprocess

from harness.broker_process import die_with_parent
from harness.cluster.cluster_load import Progress
from harness.cluster.replicas import log_of
from harness.history import check_transactions
from harness.history.history import Event, History, read_events
from harness.history.transactional_load import FINISH_SECONDS_MAX, PARTITIONS, TABLE, count_work, table_settings
from harness.java_jars import SMOKE, jars, java
from harness.paths import HARNESS
from harness.polling import eventually
from harness.test_cache import made_once, step
from operations.migration import check_applications
from operations.migration.migrating_cluster import MigratingCluster

HERE = pathlib.Path(__file__).resolve().parent
TOPICS = {**PARTITIONS, "events": 6, "counts": 3}  # As in the Java sources.
PROGRESS_SECONDS_MAX = 180
SHOWN_MAX = 20
ERRORS_OF_OLD_STATE = ("ProducerFencedException", "InvalidTxnStateException")


def classes() -> pathlib.Path:
    shared = HARNESS / "java/src/muir/compat"
    sources = [*sorted((HERE / "java").glob("*.java")), shared / "TransactionalLoad.java", *sorted(shared.glob("Load*.java"))]

    def compile_into(folder: pathlib.Path) -> None:
        step("javac", "-Xlint:all,-processing,-path", "-Werror", "-d", folder, "-cp", f"{jars(SMOKE)}/*", *sources)
    compiled: pathlib.Path = made_once("migration-classes", [SMOKE / "pom.xml", *sources], compile_into)
    return compiled


class MigrationLoad:
    """`client_settings` is the file by which the applications log in."""

    def __init__(self, cluster: MigratingCluster, seed: int, client_settings: pathlib.Path | None) -> None:
        self.cluster = cluster
        self.transactions, self.applications = cluster.folder / "history.jsonl", cluster.folder / "applications.jsonl"
        self.events: list[Event] = []  # `finish` reads the applications' history into this list.
        self.handovers: list[range] = []  # The times, in nanoseconds, in which Apache Kafka gave up coordinators.
        self.progress = {f"the {who}s": Progress(self.transactions, f'"op":"committed","txn":"{who}'.encode())
                         for who in ("writer", "copier")}
        for who, text in (("the producer", '"op":"ok"'), ("the share group", '"op":"accepted"'),
                          ("Streams", '"op":"poll","reader":"streams"'),
                          *((f"the {group} group", f'"op":"commit","reader":"{group}"') for group in check_applications.GROUPS)):
            self.progress[who] = Progress(self.applications, text.encode())
        self._create_topics()
        environment = {**os.environ, "MUIR_BOOTSTRAP": cluster.bootstrap}
        if client_settings:
            environment["MUIR_CLIENT_SETTINGS"] = str(client_settings)
        command = java(SMOKE, "-XX:+UseSerialGC", f"-Dlog.level={os.environ.get('CLIENT_LOG_LEVEL', 'error')}",
                       "muir.compat.MigrationLoad", str(cluster.folder), str(seed), self._streams_protocol(), path=(classes(),))
        with open(cluster.folder / "load.log", "wb") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, env=environment,
                                            preexec_fn=die_with_parent)

    def _create_topics(self) -> None:
        for topic, partitions in TOPICS.items():
            settings = table_settings(3) if topic == TABLE else {"segment.ms": "20000"}
            self.cluster.admin("topic", "create", topic, "-p", str(partitions), *(f"--config={k}={v}" for k, v in settings.items()))
        self.cluster.admin("config", "set", "--group", check_applications.SHARE, "share.auto.offset.reset=earliest")

    def _streams_protocol(self) -> str:
        levels = {feature["name"]: feature["level"] for feature in self.cluster.admin("cluster", "describe")["features"]}
        return "streams" if levels.get("streams.version") else "classic"

    def kill(self) -> None:
        with self.process:
            self.process.kill()

    def wait_for_progress(self, times: int = 12) -> str:
        """Blocks until each kind of client has finished that many more records, commits or transactions.

        Returns the kind that was waited for longest.
        """
        goals = {who: progress.update() + times for who, progress in self.progress.items()}
        return max(goals, key=lambda who: eventually(
            f"progress of {who}", lambda: self.progress[who].update() >= goals[who], PROGRESS_SECONDS_MAX))

    def finish(self, seconds: float) -> bool:
        """Ends a load that has run for `seconds`.  Prints the judgement, and returns whether all is well."""
        self.process.communicate(timeout=FINISH_SECONDS_MAX)
        assert self.process.returncode == 0, f"the load ended with {self.process.returncode}"
        eventually("the replicas are equal", self._are_replicas_equal)
        history = History([event for event in read_events(self.transactions) if not self._is_from_former_coordinator(event)])
        of_transactions = check_transactions.complaints(history)
        shortfalls = count_work(history, seconds)
        self.events = read_events(self.applications)
        of_applications = check_applications.complaints(self.events)
        print(*shortfalls, f"transactions: {check_transactions.report(of_transactions)}", check_applications.summary(self.events),
              "applications: " + ("\n".join(of_applications[:SHOWN_MAX]) or "no complaints"), sep="\n", flush=True)
        return not (of_transactions or shortfalls or of_applications)

    def _is_from_former_coordinator(self, event: Event) -> bool:
        """Until Apache Kafka has unloaded a partition that it no longer leads, it judges EndTxn by its old state."""
        return (event["op"] == "broken" and any(error in event["why"] for error in ERRORS_OF_OLD_STATE)
                and any(event["at"] in handover for handover in self.handovers))

    def _are_replicas_equal(self) -> bool:
        """Byte by byte, but for the compacted topic, which each replica cleans at its own time."""
        for name in (f"{topic}-{index}" for topic, count in TOPICS.items() for index in range(count) if topic != TABLE):
            logs = [log_of(folder) for node in self.cluster.nodes for folder in node.data.glob(f"*/{name}")]
            if len(logs) != len(self.cluster.nodes) or len(set(logs)) != 1:
                return False
        return True
