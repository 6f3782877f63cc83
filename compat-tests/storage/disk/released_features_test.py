#!/usr/bin/env python3
# test compat/released-features tier=deep seconds=300
"""The directories of a release with tiered topics, a link and rotated keys open whole, and each feature continues."""

import json
import pathlib
import tarfile
import tempfile
import unittest
from typing import Any

from harness.broker_process import muir_program
from harness.polling import last_result
from harness.released.released_features import LINK, ReleasedFeatures
from harness.tiering import EARLIEST, LATEST, value_at

ARCHIVES = sorted((pathlib.Path(__file__).resolve().parent / "released" / "features").glob("*.tar.xz"))


class ReleasedFeaturesTest(unittest.TestCase):
    def open_all(self, has_crashed: bool) -> None:
        self.assertTrue(ARCHIVES)
        for archive in ARCHIVES:
            with self.subTest(archive.name), tempfile.TemporaryDirectory(prefix="released-features-") as folder:
                with tarfile.open(archive) as files:
                    files.extractall(folder)
                with ReleasedFeatures(pathlib.Path(folder), pathlib.Path(muir_program())) as clusters:
                    for node in clusters.nodes:
                        if has_crashed:
                            (node.data / ".kafka_cleanshutdown").unlink()
                        node.settings |= {"muir.tiered.roll.ms": str(2**62)}  # Or the old active segments are uploaded at once.
                        node.start()
                    served = json.loads(clusters.served.read_text())
                    self.assertEqual(last_result(clusters.describe, lambda found, served=served: found == served, pause=0.2), served)
                    self.continue_work(clusters, served)
                    self.assertEqual(list(clusters.main.data.glob("*-stray")), [])

    def continue_work(self, clusters: ReleasedFeatures, served: dict[str, Any]) -> None:
        clusters.muir("link", "alter", LINK, "--source", clusters.source.address)
        clusters.muir("link", "resume", LINK)
        clusters.rotate_key("4")
        clusters.write_more()
        clusters.muir("link", "failover", LINK, "--yes")
        clusters.copy.fill(0.25)
        ends = [topic.offset(LATEST) for topic in clusters.topics]
        clusters.main.stop()
        del clusters.main.settings["muir.tiered.roll.ms"]
        clusters.main.start()
        for topic, end in zip(clusters.topics, ends, strict=True):
            offsets = [*served[topic.name]["committed"], *range(served[topic.name]["offsets"][-1], end)]
            self.assertEqual(topic.read(topic.offset(EARLIEST), is_committed=True), {one: value_at(one) for one in offsets}, topic.name)

    def test_after_a_clean_stop(self) -> None:
        self.open_all(has_crashed=False)

    def test_after_a_crash(self) -> None:
        self.open_all(has_crashed=True)


if __name__ == "__main__":
    unittest.main()
