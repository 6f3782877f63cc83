"""A cluster with a tiered topic, whose __remote_log_metadata the test can have trimmed."""

import json
import pathlib

from harness.cluster.cluster_state import partitions_of
from harness.commands import must_muir
from harness.polling import eventually
from harness.tiered_case import TieredCase
from harness.tiering import EARLIEST, LATEST, METADATA_TOPIC
from storage.tiering.metadata_records import outgrow, used_partitions

STORED_SEGMENTS = 210  # One batch of the rewrite has 200.
FAILED_READ = "Failed to read the remote log metadata"


class TrimmingCase(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.nodes = self.start_cluster({"muir.tiered.orphan.delay.ms": "300"})
        self.events, self.metadata = self.topic().create(replicas=[[2, 3]]), self.topic(METADATA_TOPIC)

    def trim(self) -> None:
        [partition] = used_partitions(self.metadata)
        outgrow(self.metadata, partition)
        eventually("the topic is trimmed",
                   lambda: self.metadata.offset(LATEST, partition) - self.metadata.offset(EARLIEST, partition) < 3000)

    def restart_each_node(self, program: pathlib.Path | None = None) -> None:
        for node in reversed(self.nodes):
            node.stop()
            self.assertNotIn(FAILED_READ, node.log.read_text())  # Only this tree's program has written that log so far.
            node.program = program
            node.start()
            eventually("all replicas are in sync", lambda address=node.address: [
                len(one.in_sync) for name in (self.events.name, self.metadata.name) for one in partitions_of(address, name)
            ] == [2, 3, 3, 3])

    def failed_reads(self) -> list[str]:
        lines = [line for node in self.nodes for line in node.log.read_text().splitlines()]
        return [line for line in lines if FAILED_READ in line]

    def check_store(self) -> None:
        node = self.nodes[0]
        overrides = [f"--override={key}={value}" for key, value in node.settings.items()]
        found = json.loads(must_muir("tiered", "check", node.file, *overrides, "-b", node.address, "--output", "json"))
        self.assertEqual((found["missing"], found["unlisted"], found["orphaned"]), ([], [], []))
