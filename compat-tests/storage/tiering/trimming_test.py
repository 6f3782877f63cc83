#!/usr/bin/env python3
# test compat/tiering/trimming tier=deep seconds=600
"""__remote_log_metadata stays in proportion to the stored segments, and every reader still finds all of them."""

import concurrent.futures
import unittest

from harness.polling import eventually
from harness.tiering import METADATA_TOPIC
from storage.tiering.metadata_records import segments_of
from storage.tiering.trimming_case import STORED_SEGMENTS, TrimmingCase


class Trimming(TrimmingCase):
    def test_new_and_outdated_readers_find_the_stored_segments(self) -> None:
        end = self.events.fill_store(STORED_SEGMENTS + 3)
        self.events.delete_records(40)
        eventually("two segments are deleted", lambda: len(segments_of(self.events)) == STORED_SEGMENTS)
        stored = segments_of(self.events)
        self.trim()
        self.assertEqual(segments_of(self.events), stored)
        for leader in 3, 1:
            self.events.reassign([leader])
            self.events.verify(40, end)
        self.check_store()
        self.assertEqual(self.failed_reads(), [])

    def test_no_read_fails_in_a_rolling_restart(self) -> None:
        end = self.events.fill_store(3)
        self.trim()
        for _ in range(5):
            self.restart_each_node()
        self.events.verify(0, end)
        self.assertEqual(self.failed_reads(), [])

    def test_the_files_shrink_on_all_replicas(self) -> None:
        self.events.fill_store(2)
        for _ in range(10):
            self.trim()
        for node in self.nodes:
            def has_shrunk(folder=node.data) -> bool:
                return not all((path / f"{0:020}.log").exists() for path in folder.glob(METADATA_TOPIC + "-*"))

            eventually(f"node {node.node_id} deletes the first segment", has_shrunk)

    def test_a_segment_that_is_deleted_meanwhile_does_not_return(self) -> None:
        end = self.events.fill_store(60)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            trimming = pool.submit(lambda: [self.trim() for _ in range(5)])
            for start in range(20, end - 20, 20):
                self.events.delete_records(start)
                eventually("the objects are deleted", lambda start=start: self.uploaded(self.events)[0] == start)
                if trimming.done():
                    break
            trimming.result()
        self.trim()
        self.assertEqual([one.start for one in segments_of(self.events)], list(range(start, end - 20, 20)))
        self.check_store()
        self.assertEqual(self.failed_reads(), [])


if __name__ == "__main__":
    unittest.main()
