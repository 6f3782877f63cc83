#!/usr/bin/env python3
# test compat/bench-transactions tier=rare seconds=240: {broker} run -- {} {build}/transaction_load
"""transaction_load_test.py PROGRAM: the load of `./dev bench transactions` against a running broker."""

import json
import os
import subprocess
import sys
import time
import unittest

from harness.kafka_messages import create_topic, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

PROGRAM = sys.argv.pop(1)
ADDRESS = os.environ["MUIR_BOOTSTRAP"]
PRODUCERS = 5


def load(topic: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([PROGRAM, ADDRESS, topic, str(PRODUCERS), "0", "500", "/proc/self/stat"], capture_output=True,
                          text=True, timeout=100, check=False)


class TransactionLoad(unittest.TestCase):
    def test_reads_three_records_for_each_commit(self) -> None:
        done = load(f"verified-{os.getpid()}")
        self.assertEqual(done.returncode, 0, done.stderr)
        measured = json.loads(done.stdout)
        self.assertGreaterEqual(measured["verified_records"], 3 * PRODUCERS)
        # Each producer can end one transaction after the measured time.
        self.assertIn(measured["verified_records"] / 3 - measured["commits"], range(PRODUCERS + 1))

    def test_fails_if_the_log_has_a_record_of_another_producer(self) -> None:
        topic = f"foreign-{os.getpid()}"
        with RawConnection(ADDRESS, timeout=30.0) as connection:
            self.assertEqual(create_topic(connection, topic, 3), 0)
            batch = record_batch([b"foreign"], int(time.time() * 1000))
            eventually("the partition has a leader", lambda: produce(connection, topic, 2, batch).error == 0)
        done = load(topic)
        self.assertEqual((done.returncode, done.stderr), (1, "partition 2 at offset 0: the batch is not one transactional record\n"))


if __name__ == "__main__":
    unittest.main()
