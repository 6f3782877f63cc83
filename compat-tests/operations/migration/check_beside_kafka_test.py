#!/usr/bin/env python3
# test compat/migrate-check/beside-kafka tier=deep seconds=400 cpus=1
"""`muir migrate check` beside a running Apache Kafka with tiered storage and a dynamic plug-in, and then the start of Muir."""

import os
import pathlib
import shutil
import signal
import tempfile

from harness.broker_process import Broker
from harness.freezing import freeze
from harness.polling import eventually
from operations.migration.checked_node import SECONDS_MAX, Prediction, run_muir, state_of

TIERED = {"remote.log.storage.system.enable": "true",
          "remote.log.storage.manager.class.name": "muir.compat.Plugins$NoStorage",
          "remote.log.metadata.manager.listener.name": "PLAINTEXT",
          "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
          "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
          "rlmm.config.remote.log.metadata.topic.min.isr": "1"}
FREQUENT_SNAPSHOTS = {"metadata.log.max.record.bytes.between.snapshots": "500"}
BUILDER = "principal.builder.class"


def administer(kafka: Broker, *arguments: str) -> None:
    done = run_muir(*arguments, "-b", kafka.address)
    assert done.returncode == 0, done.stderr


def check_while_suspended(kafka: Broker, copy: pathlib.Path) -> None:
    """The JVM keeps its lock and writes nothing, so that every change would be one of the check."""
    freeze(kafka.process.pid)
    try:
        os.waitid(os.P_PID, kafka.process.pid, os.WSTOPPED)
        before = state_of(kafka.data)
        prediction = Prediction(kafka.file)
        assert prediction.result["is_running"] and prediction.mentions("works", "Read up to offset"), prediction.text
        assert state_of(kafka.data) == before
        shutil.copytree(kafka.data, copy, ignore=shutil.ignore_patterns("*index"))
    finally:
        os.kill(kafka.process.pid, signal.SIGCONT)


def confirm_refusal(kafka: Broker, copy: pathlib.Path, subjects: set[str]) -> None:
    """Starts Muir on a copy of the directory as it is now."""
    eventually(str(subjects), lambda: Prediction(kafka.file).subjects("stops_start") == subjects, SECONDS_MAX)
    check_while_suspended(kafka, copy)
    arguments = (kafka.file, "--override", f"log.dirs={copy}")
    Prediction(*arguments).confirm_refusal(run_muir("broker", *arguments))


def check_running_node(kafka: Broker, jaas: pathlib.Path) -> None:
    overrides = [f"--override={key}={value}" for key, value in kafka.settings.items()]
    prediction = Prediction(kafka.file, "-b", kafka.address, *overrides)
    assert "remote.log.storage.manager.class.name" in prediction.subjects("stops_start"), prediction.text
    assert prediction.mentions("needs_change", str(jaas)) and "--override" not in prediction.subjects("needs_change"), prediction.text
    assert prediction.subjects("unsafe_to_stop") == {"offline partitions", "metadata quorum"}, prediction.text
    assert {"OAUTH_CLIENT_SECRET", "-Doauth.check.audience"} <= prediction.subjects("needs_change"), prediction.text
    assert not prediction.subjects("not_checked"), prediction.text
    assert "--override" in Prediction(kafka.file).subjects("needs_change")


def main(root: pathlib.Path) -> None:
    jaas = root / "jaas.conf"
    jaas.write_text("KafkaClient { org.apache.kafka.common.security.plain.PlainLoginModule required; };")
    kafka = Broker(root / "node", "muir", TIERED | FREQUENT_SNAPSHOTS)
    kafka.format()
    kafka.kind = "kafka"
    kafka.runner = ["env", "OAUTH_CLIENT_SECRET=login-secret", "JAVA_TOOL_OPTIONS=-Doauth.check.audience=true",
                    f"JDK_JAVA_OPTIONS=-Djava.security.auth.login.config={jaas} -Djavax.net.ssl.keyStorePassword=store-secret"]
    with kafka:
        administer(kafka, "topic", "create", "archive", "-c", "remote.storage.enable=TRUE")
        administer(kafka, "config", "set", "--broker", "1", f"{BUILDER}=muir.compat.Plugins$PrincipalBuilder")
        confirm_refusal(kafka, root / "both", {"remote.storage.enable", f"{BUILDER} (dynamic)"})
        check_running_node(kafka, jaas)
        administer(kafka, "config", "set", "--topic", "archive", "remote.storage.enable=false", "remote.log.delete.on.disable=true")
        confirm_refusal(kafka, root / "builder", {f"{BUILDER} (dynamic)"})
        administer(kafka, "config", "delete", "--broker", "1", BUILDER)
        eventually("a predicted start", lambda: Prediction(kafka.file).would_start, SECONDS_MAX)
        eventually("a snapshot", lambda: list(kafka.data.glob("__cluster_metadata-0/*[1-9].checkpoint")), SECONDS_MAX)
    stopped = Prediction(kafka.file)
    assert stopped.would_start and stopped.result["is_running"] is False, stopped.text
    with Broker(root / "node", "muir") as muir:
        administer(muir, "topic", "describe", "archive")
    print("The check changed no file, found the tiered topic and the dynamic class, and Muir started after the remedies.")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        main(pathlib.Path(folder))
