"""copy_job.py BOOTSTRAP FOLDER CONNECTOR_JAR INPUT INCREMENTING_OUTPUT POOLING_OUTPUT: a Flink job that copies a topic.

It has one exactly-once sink for each way in which Flink names its transactions.  It keeps checkpoints in FOLDER, and
recovers from the latest.  It does not restart by itself: any failure ends the process.
"""

import pathlib
import sys

from pyflink.common import Configuration
from pyflink.table import EnvironmentSettings, TableEnvironment

LOOPBACK_KEYS = ("rest.address", "rest.bind-address", "jobmanager.rpc.address", "jobmanager.bind-host", "taskmanager.host",
                 "taskmanager.bind-host")


def configuration(folder: pathlib.Path, jar: pathlib.Path) -> Configuration:
    settings = {
        "pipeline.jars": jar.as_uri(),
        "parallelism.default": "2",
        "restart-strategy.type": "none",
        "execution.checkpointing.interval": "500 ms",
        "execution.checkpointing.dir": (folder / "checkpoints").as_uri(),
        "execution.checkpointing.externalized-checkpoint-retention": "RETAIN_ON_CANCELLATION",
        "rest.bind-port": "0",
        **dict.fromkeys(LOOPBACK_KEYS, "127.0.0.1"),
    }
    if complete := list(folder.glob("checkpoints/*/chk-*/_metadata")):
        latest = max(complete, key=lambda path: int(path.parent.name.removeprefix("chk-"))).parent
        settings["execution.state-recovery.path"] = latest.as_uri()
        print(f"Recovering from {latest}", flush=True)
    result = Configuration()
    for key, value in settings.items():
        result.set_string(key, value)
    return result


def create_table(tables: TableEnvironment, address: str, topic: str, options: dict[str, str]) -> None:
    options = {"connector": "kafka", "topic": topic, "properties.bootstrap.servers": address, "key.format": "raw",
               "key.fields": "k", "value.format": "raw", "value.fields-include": "EXCEPT_KEY", **options}
    listed = ", ".join(f"'{key}' = '{value}'" for key, value in options.items())
    tables.execute_sql(f"CREATE TABLE `{topic}` (k STRING, v STRING) WITH ({listed})")


def main(address: str, folder: str, jar: str, source: str, *outputs: str) -> None:
    settings = EnvironmentSettings.new_instance().in_streaming_mode()
    tables = TableEnvironment.create(settings.with_configuration(configuration(pathlib.Path(folder), pathlib.Path(jar))).build())
    create_table(tables, address, source, {"scan.startup.mode": "earliest-offset", "properties.group.id": source})
    statements = tables.create_statement_set()
    for output, naming in zip(outputs, ("INCREMENTING", "POOLING"), strict=True):
        create_table(tables, address, output, {
            "sink.delivery-guarantee": "exactly-once", "sink.transactional-id-prefix": output,
            "sink.transaction-naming-strategy": naming, "properties.transaction.timeout.ms": "600000"})
        statements.add_insert_sql(f"INSERT INTO `{output}` SELECT k, v FROM `{source}`")
    statements.execute().wait()


if __name__ == "__main__":
    main(*sys.argv[1:])
