#!/usr/bin/env python3
# test compat/tiering/pieces tier=deep seconds=600
"""Compacted topics are uploaded in pieces, and return with a restore."""

import contextlib
import pathlib
import subprocess
import time
import unittest

from harness.broker_process import Broker
from harness.commands import must_muir, try_muir
from harness.disk.marked_records import new_key
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import errors_in
from harness.tiering import EARLIEST, LATEST, TRANSACTIONAL, Topic, Transaction
from storage.tiering.restore_case import RestoreCase, run_tiered

SECRETS_KEY = "muir.tiered.secrets.key.file"
TABLE = {"remote.storage.enable": "false", "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0"}


def put(topic: Topic, key: int, value: bytes) -> int:
    return topic.produce(record_batch([value], int(time.time() * 1000), key=b"%d" % key))


class Pieces(RestoreCase):
    def setUp(self) -> None:
        super().setUp()
        self.settings = {SECRETS_KEY: str(new_key(self.folder / "secrets")), "log.cleaner.backoff.ms": "100"}

    def pieces(self) -> list[pathlib.Path]:
        paths = (path for path in self.root.glob("muir-clusters/*/pieces/*/0_*") if path.suffix != ".part")
        return sorted(paths, key=lambda path: [*map(int, path.name.split("_")[1:5])])

    def chains(self) -> set[str]:
        return {path.name.split("_")[1] for path in self.pieces()}

    def await_upload(self, topic: Topic) -> None:
        end = str(topic.offset(LATEST))
        eventually("the log is uploaded", lambda: len(self.chains()) == 1 and end in [path.name.split("_")[4] for path in self.pieces()])

    def restored(self, *options: str) -> Topic:
        node = self.replace_by_one_node(self.settings)
        self.restore(node, *options)
        node.start()
        return self.topic()

    def lost_by_check(self, node: Broker) -> str:
        return " ".join(run_tiered("check", node, "-b", node.address).stdout.split())

    def test_the_key_pair_of_the_records_also_encrypts_the_state(self) -> None:
        def readable() -> set[str]:
            """Returns the folders or objects that show a name."""
            found = set()
            for path in self.root.glob("muir-clusters/*/**/*"):
                with contextlib.suppress(OSError):
                    if any(word in path.read_bytes() for word in (b"events", b"payslip")):
                        found.add(path.relative_to(self.root).parts[2])
            return found

        self.settings["muir.schema.registry.enable"] = "true"
        node = self.start_broker(self.settings)
        self.topic().create(TABLE)
        (schema := self.folder / "payslip.avsc").write_text('"long"')
        must_muir("schema", "register", "payslip", schema, "-b", node.address)
        eventually("the state is uploaded", lambda: readable() == {"cluster", "pieces"})
        private, public = self.folder / "pair.key", self.folder / "pair.pub"
        subprocess.run(["openssl", "genrsa", "-out", private, "2048"], check=True)
        subprocess.run(["openssl", "rsa", "-in", private, "-pubout", "-out", public], check=True, capture_output=True)
        pair = {"rsm.config.encryption." + key: str(value) for key, value in {
            "enabled": "true", "key.pair.id": "one", "key.pairs": "one", "key.pairs.one.public.key.file": public,
            "key.pairs.one.private.key.file": private}.items()}
        node.stop()
        node.settings |= pair
        node.start()
        eventually("nothing is readable", lambda: not readable())
        node = self.replace_by_one_node(self.settings)
        self.assert_rejected(node, 'the key pair "one" is not in')
        node.settings |= pair
        self.restore(node)
        node.start()
        eventually("the schema is back", lambda: "payslip" in try_muir("schema", "list", "-b", node.address).stdout)

    def test_a_new_leader_continues_the_chain_and_an_open_transaction_is_aborted(self) -> None:
        self.start_cluster(self.settings)
        topic = self.topic().create(TABLE, [[1, 2]])
        written = {put(topic, 1, b"a secret"): b"a secret"}
        self.await_upload(topic)
        chains = self.chains()
        topic.reassign([2, 3])
        for name, is_committed in ("done", True), ("aborted", False), ("open", None):
            transaction = Transaction(topic, name)
            producer = (transaction.producer_id, transaction.epoch, 0)
            offset = topic.produce(record_batch([b"x"], int(time.time() * 1000), producer, TRANSACTIONAL, key=name.encode()), 0, name)
            written |= {offset: b"x"} if is_committed else {}
            if is_committed is not None:
                transaction.end(is_committed)
        written[put(topic, 2, b"last")] = b"last"
        self.await_upload(topic)
        self.assertEqual(self.chains(), chains)
        self.assertFalse([path for path in self.pieces() if b"a secret" in path.read_bytes()])
        topic = self.restored()
        self.assertEqual(topic.read(is_committed=True), written)
        self.assertEqual(put(topic, 3, b"new"), max(written) + 2)

    def test_a_large_log_has_several_pieces_and_segments(self) -> None:
        self.start_broker(self.settings)
        topic = self.topic().create(TABLE | {"segment.bytes": str(16 << 20)})
        batch = record_batch([bytes(900_000)], int(time.time() * 1000), key=b"same")
        topic.configure({"min.compaction.lag.ms": "3600000"})
        for _ in range(80):
            topic.produce(batch)
        self.await_upload(topic)
        topic = self.restored()
        self.assertEqual(len(list(self.brokers[0].data.glob("events-0/*.log"))), 2)
        self.assertEqual([topic.offset(EARLIEST), topic.offset(LATEST), len(topic.fetch(79).records)], [0, 80, len(batch)])

    def test_the_objects_shrink_with_the_log_and_leave_with_the_topic(self) -> None:
        self.start_broker(self.settings)
        topic = self.topic().create(TABLE | {"min.compaction.lag.ms": "3600000"})
        for number in range(60):
            put(topic, number % 2, bytes(5000))
        self.await_upload(topic)
        topic.configure({"min.compaction.lag.ms": "0"})
        eventually("a smaller chain has replaced the first",
                   lambda: len(self.chains()) == 1 and sum(int(path.name.split("_")[6]) for path in self.pieces()) < 100_000)
        self.await_upload(topic)
        topic = self.restored()
        self.assertEqual((max(topic.read()), topic.offset(EARLIEST)), (59, 0))
        self.take_over(self.brokers[0])
        topic.delete()
        eventually("the pieces are removed", lambda: not self.pieces())

    def test_a_missing_or_damaged_piece_and_another_key_are_named(self) -> None:
        node = self.start_broker(self.settings)
        topic = self.topic().create(TABLE)
        for number in range(3):
            put(topic, number, b"value")
            self.await_upload(topic)
        self.assertNotIn("would not", self.lost_by_check(node))
        second = self.pieces()[1]
        second.write_bytes(second.read_bytes()[:-1])
        self.assert_rejected(self.replace_by_one_node(self.settings), "move it out of the store")
        second.unlink()
        node = self.replace_by_one_node(self.settings)
        self.assert_rejected(node, "events-0 needs the muir.tiered.secrets.key.file", f"--override={SECRETS_KEY}=")
        self.assert_rejected(node, "events-0 lacks a piece at offset 1")
        self.assertEqual(self.restored("--accept-loss").read(), {0: b"value"})
        self.assertIn("would not bring back all records of events-0", self.lost_by_check(self.brokers[0]))
        self.take_over(self.brokers[0])
        eventually("a new chain is complete", lambda: "would not" not in self.lost_by_check(self.brokers[0]))

    def test_without_the_key_nothing_is_uploaded_and_the_check_says_so(self) -> None:
        node = self.start_broker()
        topic = self.topic().create(TABLE)
        put(topic, 1, b"a secret")
        topic.admin.until(lambda one: not errors_in(one), "Metadata", topics=[{"name": "__remote_log_metadata"}])
        self.assertIn("would not bring back the records of compacted topics", self.lost_by_check(node))
        eventually("the state is uploaded", lambda: "offsets of events" in " ".join(run_tiered("restore", node).stdout.split()))
        self.assertEqual(self.pieces(), [])


if __name__ == "__main__":
    unittest.main()
