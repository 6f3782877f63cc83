#!/usr/bin/env python3
# test compat/undelete/records tier=deep seconds=900
"""Protection and undelete use the retention that applies, and any replica's copy or the tiered store serves."""

import functools
import itertools
import os
import pathlib
import re
import time
import unittest
from collections.abc import Callable

from harness.cluster.cluster import Node, new_directory_id
from harness.disk import log_dirs
from harness.kafka_messages import EARLIEST
from harness.polling import eventually, last_result
from harness.raw_connection import RawConnection
from operations.links import copied_logs as logs
from operations.links import mirrored as m
from operations.links.scripted_clients import Producer
from operations.undelete.keeping import Keeping

DAY_MS = 86_400_000
SEGMENTED = {"segment.ms": "1000"}
TIERED = ("remote.storage.enable=true", "local.retention.ms=1", "segment.ms=1", "retention.ms=-1")


def expected(offsets: range) -> list[str]:
    return [f"{offset}=v" for offset in offsets]


def flip(position: int, path: pathlib.Path) -> None:
    data = bytearray(path.read_bytes())
    data[position] ^= 1
    path.write_bytes(data)


class Records(Keeping):
    def write(self, name: str, count: int, age_days: int = 0) -> int:
        """Writes batches of two records, and returns the last timestamp.  With SEGMENTED each is a segment."""
        first_ms = int(time.time() * 1000) - age_days * DAY_MS - 2000 * count
        for number in range(count):
            produce = functools.partial(logs.try_produce, self.side, name, logs.batch_at(0, [b"v", b"v"], first_ms + 2000 * number))
            result = last_result(produce, lambda one: one.error_code != "NOT_LEADER_OR_FOLLOWER")  # A new leader may not know it yet.
            self.assertEqual(result.error_code, "NONE")
        return first_ms + 2000 * (count - 1)

    def count_kept(self, name: str, base_offset: int) -> int:
        return sum((path / f"{base_offset:020}.log").exists() for path in self.kept(f"{name}-0.*"))

    def starts_at(self, name: str, offset: int) -> None:
        m.becomes(lambda: self.side.end(name, 0, EARLIEST), offset)

    def undeleted(self, name: str) -> list[str]:
        """Undoes all removals, and returns their records."""
        rows = self.topic("undelete", name, "--since", "1h")["deletions"]
        for row in rows:
            self.side.end(row["new_name"])
        return [value for row in rows for value in self.values(row["new_name"])]

    def reassign(self, name: str, replicas: list[int]) -> None:
        partitions = [{"partition_index": 0, "replicas": replicas}]
        m.ask(self.side, "AlterPartitionReassignments", topics=[{"name": name, "partitions": partitions}])
        m.becomes(lambda: [node.node_id for node in self.side.nodes if logs.folder_of(node, name).exists()], replicas)

    def add_disk(self, node: Node) -> pathlib.Path:
        disk = node.directory / "second"
        disk.mkdir()
        with logs.stopped(node):
            text = (node.data / "meta.properties").read_text()
            (disk / "meta.properties").write_text(re.sub("directory.id=.*", f"directory.id={new_directory_id()}", text))
            node.settings["log.dirs"] = f"{node.data},{disk}"
        return disk

    def test_the_files_of_the_brokers_decide(self) -> None:
        side = self.start(settings={"log.retention.hours": "24"}, controllers=1)
        with logs.stopped(side.nodes[0]) as node:
            node.settings["log.retention.hours"] = "-1"
        for name in "audit", "orders":
            side.create_topic(name, configs=SEGMENTED)
        self.topic("protect", "audit")
        self.refused("would remove records", "config", "set", "--topic", "audit", f"retention.ms={30 * DAY_MS}")
        self.write("orders", 3, age_days=365)
        with logs.stopped(side.nodes[0]) as node:
            node.settings["log.retention.hours"] = "1"
        self.starts_at("orders", 6)
        self.assertEqual(self.undeleted("orders"), expected(range(6)))

    def test_several_changes_on_one_day(self) -> None:
        side = self.start()
        for name in "reset", "trimmed", "inherited":
            side.create_topic(name, configs=SEGMENTED)
        for name in "reset", "trimmed":
            self.write(name, 1)
            logs.delete_records(side, name, 2)
            m.set_settings(side, m.TOPIC, name, SEGMENTED | {"retention.ms": "-1"})
            m.becomes(functools.partial(m.own_settings, side, m.TOPIC, name), SEGMENTED | {"retention.ms": "-1"})
            self.write(name, 2, age_days=365)
        m.set_settings(side, m.TOPIC, "reset", SEGMENTED | {"retention.ms": "1"})
        logs.delete_records(side, "trimmed", 6)
        self.write("inherited", 3, age_days=2)
        side.muir("config", "set", "--broker-defaults", f"log.retention.ms={DAY_MS}", "--yes")
        for name in "reset", "trimmed", "inherited":
            self.starts_at(name, 6)
            self.assertEqual(self.undeleted(name), expected(range(6)))

    def test_what_has_returned_stays(self) -> None:
        side = self.start()
        for name in "orders", "witness":
            side.create_topic(name, configs=SEGMENTED)
            self.write(name, 3, age_days=3)
        self.delete("orders")
        self.topic("undelete", "orders")
        side.end("orders")
        logs.delete_records(side, "orders", 2)
        for name in "orders", "witness":
            m.set_settings(side, m.TOPIC, name, SEGMENTED | {"retention.ms": "1"})
        self.starts_at("witness", 6)
        self.assertEqual(self.values("orders"), expected(range(2, 6)))

    def test_one_intact_copy_is_enough(self) -> None:
        """The last segment has two batches."""
        side = self.start(3)
        damages: dict[str, tuple[int, Callable[[pathlib.Path], None]]] = {
            "first": (0, os.remove), "middle": (4, os.remove), "last": (8, os.remove), "short": (8, lambda path: os.truncate(path, 30)),
            "flipped": (4, functools.partial(flip, 70)), "flipped-in-last": (8, functools.partial(flip, 70)),
            "flipped-end": (8, functools.partial(flip, -2))}
        for kind, (damage, (base, spoil)) in itertools.product(("topic", "records"), damages.items()):
            with self.subTest(name := f"{kind}-{damage}"):
                side.create_topic(name, configs=SEGMENTED)
                last_ms = self.write(name, 5, age_days=1)
                logs.try_produce(side, name, logs.batch_at(0, [b"v", b"v"], last_ms))
                if kind == "topic":
                    self.delete(name)
                else:
                    side.produce(name, [b"stays"])
                    logs.delete_records(side, name, 12)
                m.becomes(functools.partial(self.count_kept, name, 8), 3)
                for node in side.nodes[:2]:
                    spoil(*node.data.glob(f"{name}-0.*-stray/{base:020}.log"))
                new_name = self.topic("undelete", name)["deletions"][0]["new_name"]
                side.cluster.wait_until_whole(new_name, 1)
                m.becomes(functools.partial(self.values, new_name), expected(range(12)))

    def test_a_hole_in_the_only_copy_is_reported(self) -> None:
        side = self.start()
        side.create_topic("orders", configs=SEGMENTED)
        self.write("orders", 3)
        self.delete("orders")
        (self.kept()[0] / f"{2:020}.log").unlink()
        self.refused("records may be missing", "topic", "undelete", "orders")

    def test_records_of_the_only_replica_return_after_its_moves(self) -> None:
        side = self.start(2)
        disk = self.add_disk(side.nodes[0])
        side.muir("topic", "create", "orders", "-p", "1", "-r", "1")
        side.end("orders")
        self.reassign("orders", [2])
        self.write("orders", 5)
        logs.delete_records(side, "orders", 2)
        m.ask(side, "AlterPartitionReassignments", topics=[{"name": "orders", "partitions": [{"partition_index": 0, "replicas": [1]}]}])
        eventually("the replica has left", lambda: not logs.folder_of(side.nodes[1], "orders").exists())
        side.end("orders")
        logs.delete_records(side, "orders", 4)
        for end in 5, 7, 8:  # The second move returns to the first disk, and splits a batch.
            target = next(one for one in (disk, side.nodes[0].data) if not (one / "orders-0").exists())
            with RawConnection(side.nodes[0].address, timeout=30) as connection:
                self.assertEqual(log_dirs.alter(connection, target, "orders", 0), 0)
            log_dirs.wait_until_in(side.nodes[0].address, {("orders", 0): target}, 60)
            self.assertEqual(logs.delete_records(side, "orders", end), "NONE")
        self.assertEqual(self.problems(), {"orders": ""})
        self.assertEqual(self.undeleted("orders"), expected(range(8)))

    def test_a_copy_under_the_first_name_goes_when_the_topic_returns_a_second_time(self) -> None:
        """A follower that is away misses the first return and the deletion that follows it."""
        side = self.start(3, controllers=1)
        side.create_topic("orders", configs=SEGMENTED)
        self.write("orders", 2)
        logs.delete_records(side, "orders", 4)
        m.becomes(lambda: len(self.kept("orders-0.*")), 3)
        name = self.kept("orders-0.*")[0].name.removesuffix("-stray")
        leader = side.leader("orders")
        with logs.stopped(next(node for node in side.nodes if node is not leader)):
            self.assertEqual(self.undeleted("orders"), expected(range(4)))
            self.delete("orders-undeleted")
        self.topic("undelete", "orders-undeleted")
        m.becomes(lambda: self.kept(name), [])
        # The undelete has added a new entry, because a replica was out of sync.  That entry must have no segments.
        self.assertEqual([one for folder in self.kept("orders-0.*") for one in folder.glob("*.log")], [])
        m.becomes(functools.partial(self.values, "orders-undeleted"), expected(range(4)))

    def test_records_return_although_each_replica_has_missed_a_removal(self) -> None:
        """Without the last broker, no disk has the second of the three removals."""
        side = self.start(3, tenant=("encryption=true",), controllers=1)
        side.create_topic("orders", configs=SEGMENTED | {"min.insync.replicas": "1"})
        self.write("orders", 1)
        for away in side.nodes[:1], side.nodes[:2], side.nodes[2:]:
            for node in away:
                node.stop()
            self.write("orders", 2)
            self.assertEqual(logs.delete_records(side, "orders", side.end("orders")), "NONE")
            for node in away:
                node.start()
            side.cluster.wait_until_whole("acme_aes_orders", 1)
        with logs.stopped(side.nodes[2]):
            self.refused("one of their brokers does not respond", "topic", "undelete", "orders")
        side.cluster.wait_until_whole("acme_aes_orders", 1)
        self.assertEqual(self.undeleted("orders"), expected(range(14)))
        side.cluster.wait_until_whole("acme_aes_orders-undeleted", 1)

    def test_a_former_leader_is_needed_because_it_may_have_removed_more(self) -> None:
        side = self.start(3, controllers=1)
        side.create_topic("orders", configs=SEGMENTED)
        self.write("orders", 3)
        logs.delete_records(side, "orders", 4)
        m.becomes(lambda: len(self.kept("orders-0.*")), 3)
        with logs.stopped(side.leader("orders")):
            side.end("orders")
            self.refused("one of their brokers does not respond", "topic", "undelete", "orders")
        side.cluster.wait_until_whole("orders", 1)
        self.assertEqual(self.undeleted("orders"), expected(range(4)))

    def test_followers_copy_the_records_of_a_log_that_has_forgotten_its_epochs(self) -> None:
        side = self.start(2, controllers=1)
        side.create_topic("orders", configs={"min.insync.replicas": "1"})
        self.write("orders", 1)
        logs.delete_records(side, "orders", 1)
        for node in side.nodes:
            with logs.stopped(node):
                pass
            side.cluster.wait_until_whole("orders", 1, 2)
        with logs.stopped(side.nodes[1]):
            self.write("orders", 2)
            m.set_settings(side, m.TOPIC, "orders", {"retention.ms": "1"})
            self.starts_at("orders", 6)
            with logs.stopped(side.nodes[0]):
                pass
        side.cluster.wait_until_whole("orders", 1, 2)
        self.assertEqual(self.undeleted("orders"), expected(range(6)))
        side.cluster.wait_until_whole("orders-undeleted", 1, 2)

    def test_a_wrong_retention_is_undone_across_a_move_on_a_nearly_full_disk(self) -> None:
        self.use_disk(free_mib=45)
        side = self.start(2)
        side.muir("topic", "create", "orders", "-p", "1", "-r", "1")
        m.set_settings(side, m.TOPIC, "orders", {"retention.ms": "1"})
        first = side.leader("orders").node_id
        self.write("orders", 3)
        self.starts_at("orders", 6)
        self.reassign("orders", [3 - first])
        side.end("orders")
        self.write("orders", 2)
        self.starts_at("orders", 10)
        self.assertEqual(self.undeleted("orders"), expected(range(10)))

    def test_removed_records_return_after_the_deletion_of_their_topic(self) -> None:
        side = self.start()
        side.create_topic("orders")
        self.write("orders", 3)
        logs.delete_records(side, "orders", 4)
        self.delete("orders")
        self.assertEqual(self.undeleted("orders"), expected(range(6)))

    def test_a_nearly_full_disk_takes_small_copies_from_the_store_and_says_why_it_refuses_large_ones(self) -> None:
        self.use_disk(free_mib=45)
        side = self.start(is_tiered=True)
        for name, size in ("small", 1), ("large", 900_000):
            side.muir("topic", "create", name, *(f"-c{one}" for one in TIERED))
            for _ in range(8):
                side.produce(name, [bytes(size)])
        eventually("all records are only remote",
                   lambda: not any(path.stat().st_size for name in ("small", "large")
                                   for path in side.nodes[0].data.glob(f"{name}-0/*.log")))
        for name in "small", "large":
            logs.delete_records(side, name, 8)
        self.assertEqual(len(self.undeleted("small")), 8)
        self.refused("its disk may be too full", "topic", "undelete", "large")
        (self.folder.parent / "ballast").unlink()
        self.assertEqual(len(self.undeleted("large")), 8)

    def test_records_return_from_the_tiered_store(self) -> None:
        side = self.start(tenant=("encryption=true",), is_tiered=True)
        for name in "time", "size", "head", "purged":
            side.muir("topic", "create", f"acme_aes_{name}", *(f"-c{one}" for one in TIERED))
            side.end(name)
            self.write(name, 3)
        good, bad = Producer(side, "good"), Producer(side, "bad")
        for producer in good, bad:
            producer.send("head")
        self.assertFalse(good.end() | bad.end(commits=False))
        m.becomes(lambda: side.stable_end("head"), 10)
        eventually("all records are only remote",
                   lambda: not any(path.stat().st_size for path in side.nodes[0].data.glob("acme_aes_*-0/*.log")))
        side.muir("config", "set", "--topic", "acme_aes_time", "retention.ms=1", "--yes")
        side.muir("config", "set", "--topic", "acme_aes_size", "retention.bytes=0", "local.retention.bytes=0", "--yes")
        logs.delete_records(side, "head", 8)
        logs.delete_records(side, "purged", 6)
        for name in "time", "size":
            self.starts_at(name, 6)
        with logs.stopped(side.nodes[0]):
            pass
        self.topic("purge", "purged", "--yes")
        m.becomes(lambda: list(self.folder.glob("store/**/*purged*/**/*.log")), [])
        for name in "time", "size":
            self.assertEqual(self.undeleted(name), expected(range(6)))
        self.assertEqual([one[0] for one in self.undeleted("head")], list("0123456"))


if __name__ == "__main__":
    unittest.main()
