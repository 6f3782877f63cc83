"""Runs kafka-storage many times: the script of Muir's package, or Apache Kafka's class with the jar of Strimzi's providers."""

import os
import pathlib
import subprocess
import sys
from collections.abc import Mapping, Sequence

from harness.broker_process import muir_program
from harness.paths import HARNESS, ROOT
from harness.test_cache import kafka_jars

HERE = pathlib.Path(__file__).resolve().parent
KINDS = ("muir", "kafka") if "--with-kafka" in sys.argv else ("muir",)
UNITTEST_ARGUMENTS = [word for word in sys.argv if word != "--with-kafka"]
SETTINGS = """\
process.roles=broker,controller
node.id=1
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=localhost:9093
"""
SECONDS_MAX = 600

Outcome = tuple[int, str]  # The exit code, and both outputs.


def run_muir(arguments: str, variables: Mapping[str, str]) -> Outcome:
    done = subprocess.run([str(ROOT / "cmake/package/kafka-scripts/kafka-storage.sh"), *arguments.split(" ")], text=True,
                          env={"PATH": os.environ["PATH"], "MUIR": str(muir_program()), **variables}, capture_output=True,
                          timeout=SECONDS_MAX, check=False)
    return done.returncode, done.stdout + done.stderr


def run_all(kind: str, folder: pathlib.Path, runs: Sequence[str], variables: Mapping[str, str]) -> list[Outcome]:
    if kind == "muir":
        return [run_muir(arguments, variables) for arguments in runs]
    paths = [folder / f"run-{number}" for number in range(len(runs))]
    (folder / "runs").write_text("".join(f"{path} kafka.tools.StorageTool {words}\n" for path, words in zip(paths, runs, strict=True)))
    classes = f"{kafka_jars(HARNESS / 'java')}/*:{kafka_jars(HERE)}/*:{folder}"
    sources = HARNESS / "java/src"
    subprocess.run(["javac", "-proc:none", "-cp", classes, "-sourcepath", sources, "-d", folder, sources / "muir/compat/ToolRuns.java"],
                   check=True)
    subprocess.run(["java", "-Xmx256m", "-XX:TieredStopAtLevel=1", "-cp", classes, "muir.compat.ToolRuns", folder / "runs"],
                   env={"PATH": os.environ["PATH"], "LC_ALL": "C.UTF-8", **variables}, timeout=SECONDS_MAX, check=True)
    return [(int(path.with_suffix(".status").read_text()), path.with_suffix(".out").read_text() + path.with_suffix(".err").read_text())
            for path in paths]
