"""A load on a cluster that goes on while nodes come and go, and the judgement of what its clients did and saw."""

import json
import os
import pathlib
import subprocess
import time
from typing import Any

from harness.broker_process import die_with_parent
from harness.cluster.cluster import Cluster
from harness.cluster.kafka_tools import JAVA
from harness.cluster.replicas import differences
from harness.history import check_history
from harness.kafka_messages import LATEST, create_topic, offset_at
from harness.loaded_broker import Progress
from harness.polling import eventually
from harness.raw_connection import RawConnection

TOPIC, PARTITIONS, PRODUCERS = "under-load", 4, 3
# Not that of the brokers in a benchmark.  A name can move to another machine, so its addresses are kept for a second.
JAVA_SIZING = "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dsun.net.inetaddr.ttl=1"
# For the cluster: short, so that a test does not wait for them.
SESSION = {"broker.session.timeout.ms": "1000", "broker.heartbeat.interval.ms": "200",
           "replica.lag.time.max.ms": "3000"}


class Load:
    """Java producers, each of which sends `records_per_second`, and the librdkafka consumer of `program`.

    The producers of librdkafka cannot be checked for duplicates here: when leaders change they may start a new producer
    epoch, and then send a stored batch again under new sequence numbers (docs/operate/clusters.md).  Its consumer is the harder
    test, because it keeps reading from a former leader.
    """

    def __init__(self, program: str, folder: pathlib.Path, cluster: Cluster, records_per_second: int,
                 topic_configs: dict[str, str] | None = None) -> None:
        self.cluster = cluster
        self.history, self.ends = folder / "load.jsonl", folder / "ends.jsonl"
        self.ends.touch()
        self.progress = Progress(self.history)
        with RawConnection(cluster.nodes[0].address, timeout=30) as connection:
            error = create_topic(connection, TOPIC, PARTITIONS, topic_configs, replicas=3)
            assert error == 0, f"CreateTopics: error {error}"
        where = [str(self.history), TOPIC, str(PARTITIONS)]
        commands = ([JAVA, "muir.compat.Producers", *where, str(PRODUCERS), str(records_per_second)],
                    [program, *where, "0"])
        environment = {**os.environ, "MUIR_BOOTSTRAP": cluster.bootstrap, "MUIR_JAVA_SIZING": JAVA_SIZING}
        self.producers, self.consumer = (
            subprocess.Popen(command, stdin=subprocess.PIPE, env=environment, preexec_fn=die_with_parent)
            for command in commands)

    def kill(self) -> None:
        for client in self.producers, self.consumer:
            with client:
                client.kill()

    def wait_for_records(self, more: int) -> float:
        goal = self.progress.update() + more
        return eventually(f"{more} more records acknowledged", lambda: self.progress.update() >= goal, 90)

    def note_ends(self) -> None:
        """Writes down the end of each partition, as its leader says it."""
        with open(self.ends, "a", encoding="utf-8") as file:
            for partition in range(PARTITIONS):
                offset = -1

                def has_leader(partition: int = partition) -> bool:
                    nonlocal offset
                    for node in self.cluster.nodes:
                        with RawConnection(node.address, timeout=30) as connection:
                            error, offset = offset_at(connection, TOPIC, partition, LATEST)
                        if error == 0:
                            return True
                    return False

                asked = time.monotonic_ns()
                eventually(f"a leader of partition {partition}", has_leader)
                file.write(json.dumps({"at": asked, "op": "end", "partition": partition, "offset": offset},
                                      separators=(",", ":")) + "\n")

    def stop_clients(self) -> None:
        """The consumer reads everything once more."""
        self.producers.communicate(timeout=240)
        self.consumer.terminate()
        self.consumer.communicate(timeout=240)
        statuses = self.producers.returncode, self.consumer.returncode
        assert statuses == (0, 0), f"the producers and the consumer ended with {statuses}"
        self.note_ends()

    def stop_nodes(self) -> None:
        time.sleep(2)  # The last high watermarks travel with the next fetches.
        for node in reversed(self.cluster.nodes):  # The first may be the only controller.
            if node.kind == "muir":
                node.stop()
        for node in self.cluster.nodes:
            node.kill()  # Without a majority of controllers, Apache Kafka takes minutes to stop.

    def events(self) -> list[dict[str, Any]]:
        history = check_history.events(self.history) + check_history.events(self.ends)
        acknowledged = sum(event["op"] == "ok" for event in history)
        print(f"{acknowledged} records acknowledged, {len(history)} events", flush=True)
        return history

    def finish(self) -> list[str]:
        """Ends the load and stops the nodes.  Returns what is wrong with the history and with the replicas."""
        self.stop_clients()
        self.stop_nodes()
        return [*check_history.complaints(self.events()),
                *differences([node.data for node in self.cluster.nodes], TOPIC, PARTITIONS)]
