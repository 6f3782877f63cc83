"""Fetches Apache Kafka's jars, and archives the classes that its broker and clients load (AppCDS).

The tests start hundreds of JVMs.  With the archive, which run-java uses if it exists, a start takes about half the CPU time.
"""

import os
import pathlib
import tempfile

from harness.broker_process import Broker
from harness.paths import HARNESS
from harness.test_cache import kafka_jars, step

TOOLS = {"TopicCommand": "--create",
         "ProducerPerformance": "--num-records 1 --record-size 1 --throughput -1 --transactional-id sample",
         "consumer.ConsoleConsumer": "--from-beginning --max-messages 1"}


def loaded_classes(folder: pathlib.Path) -> list[str]:
    """Runs a broker and some tools, and returns the lines of their class lists."""
    os.environ["MUIR_JAVA_SIZING"] = f"-XX:TieredStopAtLevel=1 -XX:DumpLoadedClassList={folder}/%p.classes"
    with Broker(folder, "kafka", {"group.initial.rebalance.delay.ms": "0"}) as broker:
        for tool, options in TOOLS.items():
            step(HARNESS / "run-java", f"org.apache.kafka.tools.{tool}", "--bootstrap-server", broker.address,
                 "--topic", "sample", *options.split())
    lines = (line for path in folder.glob("*.classes") for line in path.read_text(encoding="utf-8").splitlines())
    return list(dict.fromkeys(line.split(" id: ")[0] for line in lines))  # Each list numbers its classes from 0.


def main() -> None:
    jars = kafka_jars(HARNESS / "java")
    archive = jars.with_suffix(".jsa")
    if archive.exists():
        return
    with tempfile.TemporaryDirectory(dir=jars.parent) as name:
        folder = pathlib.Path(name)
        (folder / "list").write_text("\n".join(loaded_classes(folder)) + "\n", encoding="utf-8")
        step("java", "-Xshare:dump", f"-XX:SharedClassListFile={folder}/list", f"-XX:SharedArchiveFile={folder}/archive",
             "-cp", f"{jars}/*")
        (folder / "archive").rename(archive)


if __name__ == "__main__":
    main()
