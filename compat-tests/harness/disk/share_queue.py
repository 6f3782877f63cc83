"""One partition that a share group reads, and a model of the records that it still has to deliver."""

import time

from harness.record_batch import record_batch
from harness.schema_client import WAIT_SECONDS_MAX, Client

ACCEPT, RELEASE, REJECT, HOLD = 1, 2, 3, None
# The fate of each record of a turn, by position.  The first is released in every turn, so the start offset stays
# and the stored state grows.
FATES = (RELEASE, ACCEPT, ACCEPT, REJECT, RELEASE, HOLD, ACCEPT)


class ShareQueue:
    def __init__(self, client: Client, group: str, topic_id: bytes) -> None:
        self.client, self.group, self.topic_id = client, group, topic_id
        self.session_epoch = 0
        # The delivery counts that each incomplete record may have when it comes next.
        self.next_counts: dict[int, set[int]] = {}

    def take_turn(self, is_last: bool) -> None:
        """Produces records, expects exactly those and the incomplete ones, and acknowledges most of them."""
        first_new = self._produce()
        counts = self._acquire_all()
        fates = {offset: FATES[offset - first_new] if offset >= first_new else ACCEPT for offset in counts}
        fates = dict.fromkeys(counts, ACCEPT) if is_last else {**fates, 0: RELEASE}
        batches = [{"first_offset": offset, "last_offset": offset, "acknowledge_types": [fate]}
                   for offset, fate in sorted(fates.items()) if fate is not HOLD]
        self._in_session("ShareAcknowledge", {"acknowledgement_batches": batches})
        # An acquisition is not stored.  It counts only if the broker releases the record before it stops.
        self.next_counts = {offset: {counts[offset] + 1} | ({counts[offset]} if fate is HOLD else set())
                            for offset, fate in fates.items() if fate in (RELEASE, HOLD)}

    def check_lag(self) -> None:
        def has_lag(response: dict) -> bool:
            lags = [partition.lag for topic in response["groups"][0].topics if topic.topic_id == self.topic_id
                    for partition in topic.partitions if partition.partition_index == 0]
            return lags == [len(self.next_counts)]

        self.client.until(has_lag, "DescribeShareGroupOffsets", groups=[{"group_id": self.group, "topics": None}])

    def _produce(self) -> int:
        batch = record_batch([b"job"] * len(FATES), int(time.time() * 1000))
        response = self.client.must("Produce", acks=-1, timeout_ms=30_000, topic_data=[
            {"topic_id": self.topic_id, "partition_data": [{"index": 0, "records": batch}]}])
        first = response.responses[0].partition_responses[0].base_offset
        self.next_counts |= {first + position: {1} for position in range(len(FATES))}
        return first

    def _acquire_all(self) -> dict[int, int]:
        """Returns the delivery count of each record."""
        self.session_epoch, counts, deadline = 0, {}, time.monotonic() + WAIT_SECONDS_MAX
        while counts.keys() != self.next_counts.keys():
            assert time.monotonic() < deadline, f"delivered {counts}, expected {self.next_counts}"
            response = self._in_session("ShareFetch", {}, max_wait_ms=500, min_bytes=1, max_records=500, batch_size=500)
            ranges = [one for topic in response.responses for part in topic.partitions for one in part.acquired_records]
            for acquired in ranges:
                for offset in range(acquired.first_offset, acquired.last_offset + 1):
                    assert offset not in counts and acquired.delivery_count in self.next_counts.get(offset, ()), \
                        f"delivered {acquired}, expected {self.next_counts}"
                    counts[offset] = acquired.delivery_count
        return counts

    def _in_session(self, api: str, partition: dict, **fields: int) -> dict:
        response = self.client.must(
            api, group_id=self.group, member_id="reader", share_session_epoch=self.session_epoch,
            topics=[{"topic_id": self.topic_id, "partitions": [{"partition_index": 0, **partition}]}], **fields)
        self.session_epoch += 1
        return response
