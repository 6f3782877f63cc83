#!/usr/bin/env python3
# test compat/undelete/topics tier=deep seconds=900
"""Protections reject deletions, and deleted topics and records return."""

import shutil
import time
import unittest

from harness import share_member
from harness.kafka_messages import EARLIEST
from harness.polling import eventually
from operations.links import copied_logs as logs
from operations.links import mirrored as m
from operations.links.scripted_clients import GROUP_SETTINGS, Producer, await_log, await_offset, commit, committed, join_each_type
from operations.undelete.keeping import KEEPING, Keeping

ALTER = 7


class Topics(Keeping):
    def fill(self, name: str = "orders", configs: dict[str, str] | None = None) -> None:
        self.side.create_topic(name, configs=configs)
        for value in b"a", b"b", b"c":
            self.side.produce(name, [value])
            time.sleep(0.005)  # For segment.ms.

    def test_a_protection_covers_each_path(self) -> None:
        side = self.start()
        self.topic("protect", "o*er*")
        self.fill()
        self.refused("muir topic unprotect 'o*er*'", "topic", "delete", "orders", "--yes")
        self.assertEqual(logs.delete_records(side, "orders", 1), "POLICY_VIOLATION")
        self.refused("would remove records", "config", "set", "--topic", "orders", "retention.bytes=1")
        self.refused("would remove records", "config", "set", "--broker-defaults", "log.retention.ms=1")
        self.refused("would remove records", "config", "set", "--topic", "orders", "cleanup.policy=compact")
        m.set_settings(side, m.TOPIC, "orders", {"retention.ms": "-1"})
        self.refused("exactly this pattern", "topic", "unprotect", "orders")
        self.topic("unprotect", "o*er*")
        self.delete("orders")

    def test_nothing_is_kept_by_default_or_after_the_period(self) -> None:
        for period, words in ("0", "muir.undelete.retention.ms"), ("1", "No such deletion"):
            self.start(settings={"muir.undelete.retention.ms": period})
            self.fill()
            self.delete("orders")
            m.becomes(lambda: (self.kept(), self.problems()), ([], {}))
            self.refused(words, "topic", "undelete", "orders")

    def test_a_small_topic_returns_on_a_disk_that_is_nearly_full(self) -> None:
        self.use_disk(free_mib=45)
        self.start()
        self.fill()
        self.delete("orders")
        time.sleep(3)  # The broker checks the room several times.
        self.topic("undelete", "orders")
        self.assertEqual(self.values("orders"), ["0=a", "1=b", "2=c"])

    def test_a_topic_returns_beside_its_successor_with_offsets_and_outcomes(self) -> None:
        side = self.start(3)
        self.fill(configs={"max.message.bytes": "5000"})
        first_id = m.topic_ids(side)["orders"]
        logs.delete_records(side, "orders", 1)
        self.topic("purge", "orders", "--yes")
        commit(side, "billing", "orders", 2)
        early, late = Producer(side, "early", True), Producer(side, "late")
        for producer in early, late:
            producer.send("orders")
        early.send_offset("orders", 3)
        self.delete("orders")
        self.fill()
        self.assertEqual(committed(side, "billing", "orders"), -1)
        commit(side, "billing", "orders", 1)
        self.assertFalse(early.end())
        with logs.stopped(side.nodes[2]):
            self.assertEqual(self.topic("undelete", "orders")["deletions"][0]["new_name"], "orders-undeleted")
        await_log(side, "orders-undeleted", "rrrrC")
        self.assertFalse(late.end(commits=False))
        await_log(side, "orders-undeleted", "rrrrCA")
        await_offset(side, "early", "orders-undeleted", 3)
        self.assertEqual([committed(side, "billing", name) for name in ("orders", "orders-undeleted")], [1, 2])
        self.assertEqual(m.topic_ids(side)["orders-undeleted"], first_id)
        self.assertEqual(m.own_settings(side, m.TOPIC, "orders-undeleted"), {"max.message.bytes": "5000"})
        side.cluster.wait_until_whole("orders-undeleted", 1)
        self.refused("No such deletion", "topic", "undelete", "orders")

    def test_a_share_group_continues(self) -> None:
        side = self.start(settings=GROUP_SETTINGS)
        side.create_topic("input")
        side.produce("input", [b"value"] * 10)
        share_member.configure_group([side.bootstrap], "share", {"share.auto.offset.reset": "earliest"})
        topic_id = min(join_each_type(side, "input")[0].owned)[0]
        reader = share_member.Member(side.bootstrap, "share", topic_id, "one")
        reader.fetch(3)
        self.assertEqual(reader.acknowledge(0, [share_member.ACCEPT] * 3), "NONE")
        self.delete("input")
        self.topic("undelete", "input")
        self.assertEqual(share_member.Member(side.bootstrap, "share", topic_id, "two").fetch(1)[0][0], 3)

    def test_a_missing_partition_changes_nothing(self) -> None:
        side = self.start()
        self.fill()
        side.create_topic("wide", 2)
        side.produce("wide", [b"left"])
        for name in "orders", "wide":
            self.delete(name)
        shutil.rmtree(*self.kept("wide-1.*"))
        self.refused("wide: records may be missing in partition 1 ", "topic", "undelete", "--since", "1h")
        self.assertEqual(side.topics(), {})
        self.topic("undelete", "--since", "1h", "--accept-loss")
        self.assertEqual((side.topics(), self.values("wide")), ({"orders": 1, "wide": 2}, ["0=left"]))

    def test_a_wrong_retention_is_undone_and_ordinary_expiry_keeps_nothing(self) -> None:
        side = self.start(3)
        self.fill(configs={"segment.ms": "1"})
        self.fill("brief", {"retention.ms": "1"})
        m.set_settings(side, m.TOPIC, "orders", {"retention.ms": "1"})
        m.becomes(lambda: [side.end(name, 0, EARLIEST) for name in ("orders", "brief")], [3, 3])
        self.assertEqual((self.problems(), self.kept("brief*")), ({"orders": ""}, []))
        self.topic("undelete", "orders")
        side.cluster.wait_until_whole("orders-undeleted", 1)
        self.assertEqual(self.values("orders-undeleted"), ["0=a", "1=b", "2=c"])
        side.produce("orders", [b"d"])  # The retention is still wrong.
        m.becomes(lambda: side.end("orders", 0, EARLIEST), 4)
        self.topic("undelete", "orders")
        m.becomes(lambda: self.values("orders-undeleted-2")[-1:], ["3=d"])
        self.topic("purge", "orders", "--yes")
        m.becomes(self.kept, [])

    def test_records_do_not_expire_because_their_topic_was_away(self) -> None:
        side = self.start(settings={"log.initial.task.delay.ms": "3600000", "log.retention.check.interval.ms": "3600000"})
        for name in "orders", "witness":
            self.fill(name, {"retention.ms": "1"})
        self.delete("orders")
        self.topic("undelete", "orders")
        with logs.stopped(side.nodes[0]) as node:
            node.settings |= KEEPING
        m.becomes(lambda: side.end("witness", 0, EARLIEST), 3)
        self.assertEqual(self.values("orders"), ["0=a", "1=b", "2=c"])

    def test_a_loss_can_be_accepted_while_the_only_replica_is_down(self) -> None:
        side = self.start(3)
        side.muir("topic", "create", "single", "-p", "3", "-r", "1")
        self.assertEqual([side.produce("single", [b"a"], partition) for partition in range(3)], [0] * 3)
        self.delete("single")
        with logs.stopped(side.nodes[2]):
            self.refused("does not respond", "topic", "undelete", "single")
            self.topic("undelete", "single", "--accept-loss")
            self.assertEqual(self.values("single"), ["0=a"] * 2)

    def test_deleted_records_return_with_their_outcomes_and_without_purged_ones(self) -> None:
        side = self.start()
        self.fill()
        logs.delete_records(side, "orders", 2)
        self.topic("purge", "orders", "--yes")
        good, bad = Producer(side, "good"), Producer(side, "bad")
        for producer in good, bad:
            producer.send("orders")
        self.assertFalse(good.end() | bad.end(commits=False))
        m.becomes(lambda: side.stable_end("orders"), 7)
        logs.delete_records(side, "orders", 5)
        self.assertEqual(self.problems(), {"orders": ""})
        self.topic("undelete", "orders", "--as", "saved")
        self.assertEqual(([one[0] for one in self.values("saved")], side.stable_end("saved")), (["2", "3"], 7))

    def test_another_name_gets_no_more_readers(self) -> None:
        side = self.start(settings=m.AUTHORIZER)
        self.fill()
        m.add_acl(side, "alice", "orders")
        m.add_acl(side, "bob", "public")
        m.add_acl(side, "alice", "private")
        self.delete("orders")
        self.refused("more users read public", "topic", "undelete", "orders", "--as", "public", "--accept", "new-readers")
        self.refused("reserved", "topic", "undelete", "orders", "--as", "__transaction_state")
        self.topic("undelete", "orders", "--as", "private")

    def test_a_later_owner_of_the_name_does_not_get_the_topic(self) -> None:
        for tenant in (), ("super.users=User:ANONYMOUS",):
            side = self.start(settings=m.AUTHORIZER, tenant=tenant)
            for name in "orders", "unchanged":
                side.create_topic(name)
                m.add_acl(side, "alice", name)
                self.delete(name)
            for name, user in ("orders", "bob"), ("unchanged", "alice"), ("elsewhere", "bob"):
                m.remove_acls(side, name)
                m.add_acl(side, user, name)
            self.refused("--accept new-readers", "topic", "undelete", "orders")
            self.refused("--accept new-readers", "topic", "undelete", "orders", "--as", "elsewhere")
            self.refused("--accept takes new-readers", "topic", "undelete", "orders", "--accept", "all")
            self.topic("undelete", "unchanged")
            self.topic("undelete", "orders", "--accept", "new-readers")
        self.delete("orders")
        side.muir("tenant", "alter", "acme", "--set", "acls.enable=false")
        self.refused("--accept new-readers", "topic", "undelete", "orders")

    def test_permissions(self) -> None:
        side = self.start(settings=m.AUTHORIZER | {"super.users": "User:nobody", "allow.everyone.if.no.acl.found": "true"})
        for name in "hidden", "unreadable":
            self.fill(name)
            self.delete(name)
        m.add_acl(side, "alice", "hidden")
        for name, denied in ("unreadable", m.READ), ("kafka-cluster", ALTER):
            m.add_acl(side, "ANONYMOUS", name, m.ALL)
            m.add_acl(side, "ANONYMOUS", name, denied, m.DENY)
        self.assertEqual(self.problems(), {"unreadable": ""})
        self.refused("No such deletion", "topic", "undelete", "hidden")
        self.refused("needs Read", "topic", "undelete", "unreadable", "--as", "mine")
        for verb in ("purge", "--yes"), ("protect",), ("unprotect",):
            self.refused("ALTER", "topic", *verb, "unreadable")

    def test_the_doctor_recommends_the_setting(self) -> None:
        side = self.start(3)
        self.assertNotIn("no-undelete", side.try_muir("doctor").stdout)
        with logs.stopped(side.nodes[2]) as node:
            del node.settings["muir.undelete.retention.ms"]
        eventually("the advice", lambda: "no-undelete" in side.try_muir("doctor").stdout)

    def test_kafka_starts_on_kept_and_undeleted_topics(self) -> None:
        side = self.start()
        for name in "orders", "kept":
            self.fill(name)
            commit(side, "billing", name, 2)
            self.delete(name)
        self.topic("undelete", "orders")
        eventually("the offset is back", lambda: "orders" in side.muir("group", "describe", "billing"))
        with logs.stopped(side.nodes[0]) as node:
            node.kind = "kafka"
        self.assertEqual((side.topics(), side.end("orders"), committed(side, "billing", "orders")), ({"orders": 1}, 3, 2))
        self.refused("this release of Muir", "topic", "undelete", "kept")

    def test_a_java_broker_is_named_as_the_obstacle(self) -> None:
        side = self.start(3)
        with logs.stopped(side.nodes[2]) as node:
            node.kind = "kafka"
        side.wait_for_brokers()
        self.fill()
        self.delete("orders")
        for verb in "undelete", "protect":
            self.refused("this release of Muir", "topic", verb, "orders")


if __name__ == "__main__":
    unittest.main()
