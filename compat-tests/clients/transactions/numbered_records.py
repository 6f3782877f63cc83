"""Records whose values count from 1 for each key: a thread that writes them, and the check of a topic that should have them."""

import collections
import pathlib
import random
import subprocess
import threading
import typing

KEYS = 20
RECORDS_PER_WRITE = 10
PAUSE_SECONDS = 0.02
KCAT_SECONDS_MAX = 60


class Record(typing.NamedTuple):
    partition: int
    offset: int
    key: str
    value: int


class Input:
    """Writes records to a topic, and the same as lines to a file, until it is closed.  `counts` is final after that."""

    def __init__(self, address: str, topic: str, file: pathlib.Path, seed: int) -> None:
        self.counts: collections.Counter[str] = collections.Counter()
        self._random = random.Random(seed)
        self._file = file.open("w", encoding="ascii")
        self._kcat = subprocess.Popen(["kcat", "-b", address, "-P", "-t", topic, "-K", " ", "-X", "enable.idempotence=true"],
                                      stdin=subprocess.PIPE, text=True)
        self._closing = threading.Event()
        self._thread = threading.Thread(target=self._write)
        self._thread.start()

    def close(self) -> None:
        self._closing.set()
        self._thread.join()
        try:
            assert self._kcat.wait(KCAT_SECONDS_MAX) == 0, "kcat failed to write the input"
        finally:
            self._kcat.kill()

    def _write(self) -> None:
        assert self._kcat.stdin is not None
        with self._file, self._kcat.stdin:
            while not self._closing.wait(PAUSE_SECONDS):
                lines = "".join(self._next_line() for _ in range(RECORDS_PER_WRITE))
                for stream in (self._file, self._kcat.stdin):
                    stream.write(lines)
                    stream.flush()

    def _next_line(self) -> str:
        key = f"key-{self._random.randrange(KEYS)}"
        self.counts[key] += 1
        return f"{key} {self.counts[key]}\n"


def read(address: str, topic: str, isolation: str) -> list[Record]:
    """Returns what librdkafka reads from a topic, in the order of each partition."""
    command = ["kcat", "-b", address, "-C", "-t", topic, "-o", "beginning", "-e", "-q", "-X", f"isolation.level={isolation}",
               "-X", "fetch.wait.max.ms=1", "-f", "%p %o %k %s\\n"]
    printed = subprocess.run(command, stdout=subprocess.PIPE, text=True, timeout=KCAT_SECONDS_MAX, check=True).stdout
    return [Record(int(partition), int(offset), key, int(value)) for partition, offset, key, value in map(str.split, printed.splitlines())]


def count_in_order(topic: str, records: list[Record]) -> collections.Counter[str]:
    """Returns the number of records of each key.  Fails at the first that is duplicated, out of order, or behind a gap."""
    counts: collections.Counter[str] = collections.Counter()
    for record in records:
        counts[record.key] += 1
        assert record.value == counts[record.key], f"{topic}: wanted the value {counts[record.key]}, read {record}"
    return counts


def last_offsets(records: list[Record]) -> dict[int, int]:
    return {record.partition: record.offset for record in records}
