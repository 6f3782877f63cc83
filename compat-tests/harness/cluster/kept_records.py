"""A topic whose records a test writes and checks with `muir produce` and `muir consume`."""

import subprocess
from collections.abc import Sequence

from harness.broker_process import muir_program
from harness.cluster.cluster import Cluster


def muir(*arguments: str, given: str = "") -> str:
    """Returns what the command prints.  Fails if the command does."""
    done = subprocess.run([muir_program(), *arguments], input=given, capture_output=True, text=True, timeout=90, check=False)
    assert done.returncode == 0, f"muir {' '.join(arguments)}: {done.stdout}{done.stderr}"
    return done.stdout


class KeptRecords:
    def __init__(self, cluster: Cluster, topic: str, options: Sequence[str] = ()) -> None:
        self.cluster, self.options = cluster, ["-t", topic, *options]
        self.written: list[str] = []

    def write(self, count: int = 500) -> None:
        """Writes some more records, and checks all."""
        more = [str(len(self.written) + i) for i in range(count)]
        muir("produce", "-b", self.cluster.bootstrap, *self.options, given="\n".join(more) + "\n")
        self.written += more
        self.check()

    def check(self) -> None:
        """Every record that was written is there, once."""
        found = sorted(muir("consume", "-b", self.cluster.bootstrap, *self.options, "-e").split(), key=int)
        assert found == self.written, f"wrote {len(self.written)} records, read {len(found)}, {len(set(found))} different"
