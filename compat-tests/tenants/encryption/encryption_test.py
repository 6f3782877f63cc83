#!/usr/bin/env python3
# test compat/encryption tier=deep seconds=400
"""Encryption at rest on one broker.  Most tests are the operator, who uses the stored names of an encrypted tenant."""

import pathlib
import re
import shutil
import struct
import subprocess
import tempfile
import time
import unittest

from harness.broker_process import Broker
from harness.commands import try_muir
from harness.crc32c import crc32c
from harness.disk import log_dirs
from harness.disk.marked_records import (MARK, TENANT, TOPIC, create_tenant, files_with_marks, key_settings, marked, new_key, read,
                                         tenant_listener, write)
from harness.kafka_messages import EARLIEST, create_topic, fetch, offset_at, produce
from harness.polling import eventually
from harness.raw_connection import RawConnection
from harness.record_batch import record_batch
from harness.schema_client import call_once
from harness.security.certificates import Authority

CORRUPT_MESSAGE, NOT_LEADER_OR_FOLLOWER, KAFKA_STORAGE_ERROR = 2, 6, 56
FIRST_SEGMENT = "00000000000000000000.log"
QUICK = {"log.cleaner.backoff.ms": "100", "log.retention.check.interval.ms": "100", "log.initial.task.delay.ms": "100",
         "transaction.state.log.num.partitions": "1", "broker.session.timeout.ms": "2000",
         "broker.heartbeat.interval.ms": "200"}


class OneBroker(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="encryption-")))
        self.keys = self.folder / "keys"
        self.key = new_key(self.keys)
        self.broker = Broker(self.folder / "broker", "muir", {**QUICK, **key_settings(self.keys)})
        self.addCleanup(self.broker.kill)

    def connect(self) -> RawConnection:
        return self.enterContext(RawConnection(self.broker.address, 60))

    def create(self, topic: str, configs: dict[str, str] | None = None) -> None:
        self.assertEqual(create_topic(self.connect(), topic, configs=configs), 0)

    def start_with_records(self) -> list[str]:
        self.broker.start()
        self.create(TOPIC)
        write(self.broker.address, TOPIC, marked(range(10)))
        return marked(range(10))

    def fetch_error(self, offset: int = 0) -> int:
        """Uses version 6, the first that knows KAFKA_STORAGE_ERROR."""
        topics = [{"topic": TOPIC, "partitions": [{"partition": 0, "fetch_offset": offset, "partition_max_bytes": 1 << 20}]}]
        with RawConnection(self.broker.address, 60) as connection:
            return call_once(connection, "Fetch", 6, max_bytes=1 << 20, topics=topics).responses[0].partitions[0].error_number

    def produce_error(self, topic: str = TOPIC) -> int:
        return int(produce(self.connect(), topic, 0, record_batch([MARK.encode()], int(time.time() * 1000))).error)

    def assert_stored(self, records: list[str], topic: str = TOPIC) -> None:
        self.assertTrue(read(self.broker.address, topic) == records, "the records differ from those that were written")
        self.assertEqual(files_with_marks(self.broker.directory), [])

    def shred(self, *options: str) -> subprocess.CompletedProcess[str]:
        overrides = [word for key, value in self.broker.settings.items() for word in ("--override", f"{key}={value}")]
        return try_muir("tenant", "shred", TENANT, "--config", str(self.broker.file), *overrides, *options)


class Storage(OneBroker):
    def test_no_file_has_a_record_through_restart_kill_and_move(self) -> None:
        self.broker.format()
        second = self.broker.directory / "second"
        self.broker.file.write_text(self.broker.file.read_text() + f"log.dirs={self.broker.data},{second}\n")
        cluster_id = (self.broker.data / "meta.properties").read_text().split("cluster.id=")[1].split()[0]
        self.assertEqual(try_muir("format", "-g", "-s", "-t", cluster_id, "-c", str(self.broker.file)).returncode, 0)
        address = self.broker.start()
        self.create(TOPIC, {"max.message.bytes": "8000000", "segment.bytes": "4000000"})
        records = [*marked(range(1000)), f"{MARK}:{MARK * 500_000}"]
        write(address, TOPIC, records)
        self.assert_stored(records)
        for end, options in ((self.broker.stop, ("-z", "zstd")), (self.broker.kill, ("-X", "transactional.id=one"))):
            end()
            self.broker.start()
            more = marked(range(len(records), len(records) + 40_000))
            write(address, TOPIC, more, *options)
            records += more
            eventually("the records are committed", lambda: len(read(address, TOPIC, "-o", "-2")) > 0)
            self.assert_stored(records)

        target = second if (self.broker.data / f"{TOPIC}-0").exists() else self.broker.data
        self.assertEqual(log_dirs.alter(self.connect(), target, TOPIC, 0), 0)
        eventually("the replica has moved", (target / f"{TOPIC}-0").exists)
        self.assert_stored(records)

        self.create("acme__plain")
        write(address, "acme__plain", marked(range(1)))
        self.assertEqual([path.parent.name for path in files_with_marks(self.broker.directory)], ["acme__plain-0"])

    def test_compaction_retention_and_search_by_time(self) -> None:
        address = self.broker.start()
        expiring = f"{TENANT}_aes_expiring"
        self.create(TOPIC, {"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0"})
        self.create(expiring, {"retention.ms": "1"})
        write(address, expiring, marked(range(10)))
        records, last = marked(range(1000), keys=10), f"{MARK}:last"
        write(address, TOPIC, records)
        time.sleep(0.01)  # The last record must be later than the others.
        later = int(time.time() * 1000)
        write(address, TOPIC, [last])
        eventually("the log is compacted", lambda: len(read(address, TOPIC)) == 11)
        self.assert_stored([*records[-10:], last])
        connection = self.connect()
        self.assertEqual(offset_at(connection, TOPIC, 0, 1), (0, 990))
        self.assertEqual(offset_at(connection, TOPIC, 0, later), (0, 1000))
        eventually("the records have expired", lambda: offset_at(connection, expiring, 0, EARLIEST) == (0, 10))
        self.assert_stored([], expiring)

    def test_changed_and_injected_batches_are_errors(self) -> None:
        self.broker.start()
        self.create(TOPIC)
        for _ in range(3):
            self.assertEqual(self.produce_error(), 0)
        self.broker.kill()
        segment = self.broker.data / f"{TOPIC}-0" / FIRST_SEGMENT
        stored = bytearray(segment.read_bytes())
        size = len(stored) // 3
        stored[size + 65] ^= 1
        stored[size + 17:size + 21] = struct.pack(">I", crc32c(stored[size + 21:2 * size]))
        segment.write_bytes(stored + struct.pack(">q", 3) + record_batch([b"injected"], 1)[8:])
        self.broker.start()
        eventually("the broker leads", lambda: self.fetch_error() != NOT_LEADER_OR_FOLLOWER)
        self.assertEqual([self.fetch_error(offset) for offset in range(4)], [0, CORRUPT_MESSAGE, 0, CORRUPT_MESSAGE])
        self.assertEqual(len(fetch(self.connect(), TOPIC, 0, 0)[2]), len(record_batch([MARK.encode()], 1)))
        self.assertIn("Refused to return damaged records", self.broker.log.read_text())


class Keys(OneBroker):
    def test_a_missing_or_wrong_key_stops_only_its_tenant_until_it_is_back(self) -> None:
        new_key(self.keys, "other")
        records = self.start_with_records()
        self.create("other_aes_orders")
        saved = self.key.replace(self.folder / "saved")
        eventually("the key is dropped", lambda: self.fetch_error() == KAFKA_STORAGE_ERROR)
        self.assertEqual(self.produce_error(), KAFKA_STORAGE_ERROR)
        self.assertIn("the encryption key of the tenant is missing", self.broker.log.read_text())

        self.broker.kill()
        new_key(self.keys)
        self.broker.start()
        eventually("the broker has the wrong key", lambda: "is not the one" in self.broker.log.read_text())
        self.create(f"{TENANT}_aes_new")
        eventually("the other tenant can write", lambda: self.produce_error("other_aes_orders") == 0)
        self.assertEqual([self.fetch_error(), self.produce_error(), self.produce_error(f"{TENANT}_aes_new")],
                         [KAFKA_STORAGE_ERROR] * 3)

        saved.replace(self.key)
        eventually("the key is back", lambda: self.fetch_error() == 0)
        self.assert_stored(records)

    def test_a_broker_without_a_key_source_leaves_the_files_alone(self) -> None:
        records = self.start_with_records()
        self.broker.kill()
        partition = self.broker.data / f"{TOPIC}-0"
        with open(partition / FIRST_SEGMENT, "ab") as segment:
            segment.write(b"a torn batch")
        before = {path: path.read_bytes() for path in partition.iterdir()}
        settings, self.broker.settings = self.broker.settings, QUICK
        self.broker.launch()
        self.assertEqual(self.broker.process.wait(60), 1)
        self.assertIn("the log is encrypted: set muir.encryption.key.dir", self.broker.log.read_text())
        self.assertEqual({path: path.read_bytes() for path in partition.iterdir()}, before)
        self.broker.settings = settings
        self.broker.start()
        self.assert_stored(records)

    def test_older_plain_records_stay_readable_and_make_shred_fail(self) -> None:
        settings, self.broker.settings = self.broker.settings, QUICK
        records = self.start_with_records()
        self.broker.stop()
        self.broker.settings = settings
        write(self.broker.start(), TOPIC, marked(range(10, 20)))
        self.assertEqual(read(self.broker.address, TOPIC), records + marked(range(10, 20)))
        self.assertIn("may have older records in plain text", self.broker.log.read_text())
        done = self.shred("--yes")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"unreadable_batches=[1-9]\d* plain_batches=[1-9]")


class Tenant(OneBroker):
    def test_is_created_used_over_tls_shredded_and_deleted(self) -> None:
        authority = Authority(self.folder / "certificates")
        self.broker.format()
        controller = re.findall(r",CONTROLLER://.*", self.broker.file.read_text())[0]
        address, listener = tenant_listener(self.broker.address, controller, "SSL")
        self.broker.settings |= {**listener, **authority.server("broker").key_settings("PEM"), "log.segment.delete.delay.ms": "0"}
        done = create_tenant(self.broker.start(), TENANT, "encryption=true", "listeners=TENANT")
        self.assertEqual(done.returncode, 0, done.stderr)

        tls = ("-X", "security.protocol=SSL", "-X", f"ssl.ca.location={authority.certificate}")
        records = marked(range(50_000))
        write(address, "orders", records, *tls)
        self.assertTrue(read(address, "orders", *tls) == records)
        self.assert_stored(records)

        done = self.shred("--yes")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.fetch_error(), KAFKA_STORAGE_ERROR)
        done = try_muir("tenant", "delete", TENANT, "--yes", "-b", self.broker.address)
        self.assertEqual(done.returncode, 0, done.stderr)
        eventually("the segments are removed", lambda: not list(self.broker.data.glob(f"{TENANT}_*")))


class Shred(OneBroker):
    def test_a_key_file(self) -> None:
        self.broker.settings["muir.encryption.key.refresh.ms"] = "3600000"
        records = self.start_with_records()
        self.assertIn("add --yes", self.shred().stderr)
        self.assert_stored(records)

        copy = pathlib.Path(shutil.copy(self.key, self.keys / "backup"))
        done = self.shred("--yes")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"keys_tried=1 unreadable_batches=0 plain_batches=0 decryptable_batches=[1-9]")
        self.assertIn("The running broker has no copy of the key", done.stdout)
        self.assertFalse(self.key.exists())
        self.assertEqual([self.fetch_error(), self.produce_error()], [KAFKA_STORAGE_ERROR] * 2)

        copy.unlink()
        self.broker.stop()
        done = self.shred("--yes")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertRegex(done.stdout, r"partitions=1 segments=1 keys_tried=0 unreadable_batches=[1-9]")
        self.assertEqual(files_with_marks(self.broker.directory), [])

    def test_a_key_command(self) -> None:
        script = self.folder / "print-key"
        script.write_text('[ -d "$1" ] || exit 7\n[ ! -e "$1/$2.key" ] || cat "$1/$2.key"\n')
        self.broker.settings = {**QUICK, "muir.encryption.key.command": f"sh {script} {self.keys}"}
        records = self.start_with_records()
        self.assertIn("still gives the key", self.shred("--yes").stderr)
        shutil.rmtree(self.keys)
        self.assertIn("Cannot tell whether the key is deleted: sh ended with status 7", self.shred("--yes").stderr)
        self.assert_stored(records)
        self.keys.mkdir()
        done = self.shred("--yes")
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(self.fetch_error(), KAFKA_STORAGE_ERROR)


if __name__ == "__main__":
    unittest.main()
