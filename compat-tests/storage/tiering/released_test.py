#!/usr/bin/env python3
"""The last release takes over a tiered topic from this tree.  `./dev suites tiered released` runs it."""

import unittest

from harness.polling import eventually
from harness.released.released_program import COMMITS, released_program
from storage.tiering.metadata_records import segments_of
from storage.tiering.trimming_case import STORED_SEGMENTS, TrimmingCase


class BackAfterTrimming(TrimmingCase):
    def test_the_last_release_serves_and_deletes_the_segments_of_a_trimmed_metadata_topic(self) -> None:
        program = released_program(COMMITS[0])
        end = self.events.fill_store(STORED_SEGMENTS + 3)
        self.events.delete_records(40)
        eventually("two segments are deleted", lambda: len(segments_of(self.events)) == STORED_SEGMENTS)
        self.trim()
        self.restart_each_node(program)
        for leader in 3, 1:
            self.events.reassign([leader])
            self.events.verify(40, end)
        self.events.delete_records(80)
        eventually("two more segments are deleted", lambda: self.uploaded(self.events)[0] == 80)
        self.assertEqual([one.start for one in segments_of(self.events)], list(range(80, 40 + 20 * STORED_SEGMENTS, 20)))
        self.check_store()
        # The last release also warns when a restart moves a leader of the metadata topic.
        self.assertEqual([line for line in self.failed_reads() if "leader" not in line.lower()], [])


if __name__ == "__main__":
    unittest.main()
