"""The base of the tests of stores and their settings."""

import json
import os
import pathlib
import random
import time
from collections.abc import Callable, Mapping

from harness import tiering
from harness.broker_process import NO_CLOUD, Broker
from harness.commands import try_muir
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.s3_mock import PART_BYTES_MIN
from harness.tiered_case import TieredCase
from harness.tiering import EARLIEST_LOCAL, Topic

STORAGE = "rsm.config.storage."
SECRET_MARK = "-secret"  # Each secret of the tests has it.
ODD_PREFIX = "a b+c=d/"
SMALL_PARTS = {f"{STORAGE}s3.multipart.upload.part.size": str(PART_BYTES_MIN), f"{STORAGE}azure.upload.block.size": str(PART_BYTES_MIN)}


def without_keys(store: dict[str, str]) -> dict[str, str]:
    return {"muir.tiered.url": store["muir.tiered.url"]}


def segment_keys(keys: list[str]) -> list[str]:
    """Leaves out the objects that brokers keep for themselves."""
    return [key for key in keys if "/muir-" not in f"/{key}"]


class StoreCase(TieredCase):
    """One node, which starts again with each change of its settings.  No output may have a secret."""

    def setUp(self) -> None:
        super().setUp()
        self.node = self.new_broker()
        self.node.format()
        self.node.log.touch()

    def tearDown(self) -> None:
        super().tearDown()
        self.assertNotIn(SECRET_MARK, self.node.log.read_text())

    def file(self, name: str, text: str) -> str:
        (self.folder / "new").write_text(text)
        return str((self.folder / "new").rename(self.folder / name))

    def prepare(self, settings: dict[str, str], variables: Mapping[str, str] | None) -> None:
        if self.node.process:
            self.node.stop()
        (self.node.data / "muir-tiered-store").write_bytes(b"muir-state-1\n" + bytes(4))  # Makes each store a new one.
        self.node.settings = tiering.quick_settings() | settings
        sanitizers = {name: value for name, value in os.environ.items() if "SAN_OPTIONS" in name}
        self.node.environment = {"HOME": str(self.folder), **sanitizers, **NO_CLOUD, **(variables or {})}

    def starts(self, settings: dict[str, str], variables: Mapping[str, str] | None = None,
               line: str = "Checked the tiered store") -> Broker:
        self.prepare(settings, variables)
        before = len(self.node.log.read_text())
        self.node.start()
        eventually(lambda: f"{line}\n{self.node.log_tail()}", lambda: line in self.node.log.read_text()[before:])
        return self.node

    def muir(self, *arguments: str, status: int = 0) -> str:
        done = try_muir(*arguments, env=self.node.environment)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        self.assertNotIn(SECRET_MARK, done.stdout + done.stderr)
        return done.stderr if status == 1 else done.stdout

    def refuses(self, cause: str, settings: dict[str, str], variables: Mapping[str, str] | None = None) -> None:
        self.prepare(settings, variables)
        self.assertRegex(self.muir(*self.node.command()[1:], status=1), cause)

    def has_libcurl(self) -> bool:
        return "libcurl" in pathlib.Path(f"/proc/{self.node.process.pid}/maps").read_text()

    def write_large_segment(self) -> tuple[Topic, bytes]:
        """Closes a segment of two parts, with six times the same batch.  Returns the value of its record."""
        topic = self.topic("large").create({"segment.bytes": str(6 << 20)})
        value = random.Random(1).randbytes(1_000_000)
        batch = record_batch([value], int(time.time() * 1000))
        for _ in range(7):
            topic.produce(batch)
        return topic, value

    def read_large_segment(self, topic: Topic, value: bytes) -> None:
        topic.wait_for(EARLIEST_LOCAL, 6)
        for offset in range(6):
            self.assertTrue(value in bytes(topic.fetch_records(offset).records), f"offset {offset}")

    def round_trip(self, keys: Callable[[], list[str]]) -> None:
        """The running node uploads, reads, lists and deletes objects below ODD_PREFIX."""
        small = self.topic().create()
        small.verify(0, small.fill_store(3))
        large, value = self.write_large_segment()
        self.read_large_segment(large, value)
        self.assertEqual([key.startswith(ODD_PREFIX) for key in segment_keys(keys())], [True] * 9, keys())
        found = json.loads(self.muir("tiered", "check", *self.node.command()[2:], "-b", self.node.address, "--output", "json"))
        self.assertEqual((found["missing"], found["orphaned"]), ([], []))
        small.delete()
        large.delete()
        eventually(lambda: f"no objects: {keys()}", lambda: not segment_keys(keys()), pause=0.1)
