"""A topic whose records a test writes and checks with `muir produce` and `muir consume`."""

from collections.abc import Sequence

from harness.cluster.cluster import Cluster
from harness.commands import must_muir


class KeptRecords:
    def __init__(self, cluster: Cluster, topic: str, options: Sequence[str] = ()) -> None:
        self.cluster, self.options = cluster, ["-t", topic, *options]
        self.written: list[str] = []

    def write(self, count: int = 500) -> None:
        """Writes some more records, and checks all."""
        more = [str(len(self.written) + i) for i in range(count)]
        must_muir("produce", "-b", self.cluster.bootstrap, *self.options, given="\n".join(more) + "\n")
        self.written += more
        self.check()

    def check(self) -> None:
        """Every record that was written is there, once."""
        found = sorted(must_muir("consume", "-b", self.cluster.bootstrap, *self.options, "-e").split(), key=int)
        assert found == self.written, f"wrote {len(self.written)} records, read {len(found)}, {len(set(found))} different"
