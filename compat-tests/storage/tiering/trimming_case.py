"""A cluster with a tiered topic, whose __remote_log_metadata the test can have trimmed."""

import json

from harness.commands import must_muir
from harness.polling import eventually
from harness.tiered_case import TieredCase
from harness.tiering import EARLIEST, LATEST, METADATA_TOPIC
from storage.tiering.metadata_records import outgrow, used_partitions

STORED_SEGMENTS = 210  # One batch of the rewrite has 200.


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

    def check_store(self) -> None:
        node = self.nodes[0]
        overrides = [f"--override={key}={value}" for key, value in node.settings.items()]
        found = json.loads(must_muir("tiered", "check", node.file, *overrides, "-b", node.address, "--output", "json"))
        self.assertEqual((found["missing"], found["unlisted"], found["orphaned"]), ([], [], []))
        for one in self.nodes:
            self.assertNotIn("Failed to read the remote log metadata", one.log.read_text())
