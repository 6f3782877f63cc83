"""Checks that a broker remembers an idempotent producer over restarts."""

import time

from harness.kafka_messages import LATEST, init_producer_id, offset_at, produce
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch

REMEMBERED_BATCHES = 1  # All that a producer snapshot holds.
OUT_OF_ORDER_SEQUENCE_NUMBER = 45
COORDINATOR_LOAD_IN_PROGRESS = 14


class IdempotentProducer:
    """Its id and sequence numbers live here, over all restarts of the broker."""

    def __init__(self):
        self.identity, self.sequence, self.acknowledged = None, 0, []

    def check(self, address):
        with RawConnection(address, timeout=30) as connection:
            if self.identity is None:
                self.identity = self._initialise(connection)
            self._repeat(connection)
            for _ in range(3):
                answer = self._send(connection, self.sequence)
                assert answer.error == 0, f"sequence {self.sequence}: {answer}"
                self.acknowledged.append((self.sequence, answer.base_offset))
                self.sequence += 1
            answer = self._send(connection, self.sequence + 3)
            assert answer.error == OUT_OF_ORDER_SEQUENCE_NUMBER, f"a gap in the sequence: {answer}"

    @staticmethod
    def _initialise(connection):
        deadline = time.monotonic() + 30
        while True:
            error, producer_id, epoch = init_producer_id(connection)
            if error == 0:
                return producer_id, epoch
            assert error == COORDINATOR_LOAD_IN_PROGRESS and time.monotonic() < deadline, f"InitProducerId: error {error}"

    def _repeat(self, connection):
        """What was acknowledged before is answered with its old offset, and not written again."""
        before = offset_at(connection, "idempotent", 0, LATEST)
        for sequence, offset in self.acknowledged[-REMEMBERED_BATCHES:]:
            answer = self._send(connection, sequence)
            assert (answer.error, answer.base_offset) == (0, offset), f"sequence {sequence} again, was at {offset}: {answer}"
        after = offset_at(connection, "idempotent", 0, LATEST)
        assert before == after, f"repeated batches were written again: {before} {after}"

    def _send(self, connection, sequence):
        batch = record_batch([f"sequence {sequence}".encode()], int(time.time() * 1000), (*self.identity, sequence))
        return produce(connection, "idempotent", 0, batch)
