#!/usr/bin/env python3
# test compat/links/standby tier=deep seconds=900
"""A standby keeps what it has, survives drills, and fails over on a bad day."""

import contextlib
import shutil
import subprocess
import time
import unittest
from typing import Any

from harness.broker_process import muir_program
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.links import Linked
from harness.polling import eventually
from harness.record_batch import record_batch
from harness.schema_client import Client, one_batch
from operations.links import copied_logs as logs
from operations.links import mirrored as m
from operations.links.scripted_clients import Producer, await_log, commit, committed

STANDBY = m.FAST | {"topics.delete.enable": "false"}
TABLE = {"cleanup.policy": "compact", "segment.ms": "50", "delete.retention.ms": "1", "min.cleanable.dirty.ratio": "0"}


def put(side: Side, key: str, value: bytes | None) -> None:
    side.call_leader("table", 0, "Produce", 7, **one_batch("table", record_batch([value], int(time.time() * 1000), key=key.encode())))


def rows(side: Side) -> dict[str, str]:
    lines = side.muir("consume", "-t", "table", "-e", "-f", r"%k=%s\n").splitlines()
    return dict(line.split("=") for line in lines)


class Standby(unittest.TestCase):
    def start(self, settings: dict[str, str] = STANDBY, **options: Any) -> Linked:
        linked = Linked(**options)
        for folder in linked.source.nodes[0].data, linked.source.nodes[0].metadata:
            shutil.copytree(folder, f"{folder}.empty")
        self.enterContext(linked)
        linked.source.create_topic("orders")
        linked.source.produce("orders", [b"one", b"two"])
        commit(linked.source, "billing", "orders", 1)
        linked.create(settings)
        linked.wait_until_copied()
        linked.wait_until_switchable()
        return linked

    def restore_older_source(self, linked: Linked) -> None:
        source = linked.source
        with logs.stopped(source.nodes[0]) as node:
            for folder in node.data, node.metadata:
                shutil.copytree(folder, f"{folder}.backup")
        source.create_topic("newer")
        source.produce("orders", [b"three"])
        m.add_acl(source, "alice", "orders")
        commit(source, "billing", "orders", 3)
        commit(source, "audit", "orders", 2)
        linked.wait_until_copied()
        linked.wait_for_status(lambda status: status["groups"] == 2)
        m.becomes(lambda: m.acls(linked.destination), {("alice", "orders")})
        with logs.stopped(source.nodes[0]) as node:
            for folder in node.data, node.metadata:
                shutil.rmtree(folder)
                shutil.move(f"{folder}.backup", folder)
        source.produce("orders", [b"other", b"records"])
        m.wait_for_problem(linked, "so the link keeps its offsets")

    def test_an_older_source_removes_nothing(self) -> None:
        linked = self.start(m.FAST | {"standby": "true"}, source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER)
        self.restore_older_source(linked)
        commit(linked.source, "billing", "orders", 2)
        self.assertIn("has lost", linked.try_link("switch", "--yes", "--no-proxy").stdout)
        standby = linked.destination
        self.assertEqual(m.acls(standby), {("alice", "orders")})
        self.assertIn("orders-0", str(linked.link("failover", "--yes")["warnings"]))
        self.assertEqual(standby.muir("consume", "-t", "orders", "-e").split(), ["one", "two", "three"])
        self.assertEqual([committed(standby, group, "orders") for group in ("billing", "audit")], [3, 2])
        self.assertIn("newer", standby.topics())

    def test_the_operator_accepts_a_loss(self) -> None:
        linked = self.start(m.FAST | {"standby": "true"}, source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER)
        self.restore_older_source(linked)
        self.assertIn("Add --yes", linked.try_link("resume", "--accept-loss").stderr)
        linked.link("resume", "--accept-loss", "--yes")
        linked.switch()
        linked.assert_same_batches()
        self.assertEqual([committed(linked.destination, group, "orders") for group in ("billing", "audit")], [1, -1])

    def test_an_empty_source_removes_nothing(self) -> None:
        linked = self.start()
        with logs.stopped(linked.source.nodes[0]) as node:
            for folder in node.data, node.metadata:
                shutil.rmtree(folder)
                shutil.move(f"{folder}.empty", folder)
        linked.source.create_topic("orders")
        commit(linked.source, "billing", "orders", 0)
        m.wait_for_problem(linked, "keeps its groups")
        linked.link("failover", "--yes")
        self.assertEqual((committed(linked.destination, "billing", "orders"), linked.destination.end("orders")), (1, 2))

    def test_a_compacted_copy_gets_the_deletions_that_it_has_missed(self) -> None:
        linked = self.start(source_settings={"log.cleaner.backoff.ms": "50"}, destination_settings={"log.cleaner.backoff.ms": "3600000"})
        linked.source.create_topic("table", configs=TABLE)
        for key in "kept", "deleted", "changed":
            put(linked.source, key, b"old")
        linked.wait_until_copied()
        before = linked.destination.batches("table")
        linked.link("pause")
        put(linked.source, "deleted", None)
        eventually("the tombstone expires", lambda: put(linked.source, "changed", b"new") or "deleted" not in rows(linked.source))
        linked.link("resume")
        linked.wait_until_copied()
        self.assertEqual(rows(linked.destination), {"kept": "old", "deleted": "", "changed": "new"})
        self.assertEqual(linked.destination.batches("table")[:3], before)

    def test_a_failover_keeps_restrictions_and_names_the_commands_that_lift_them(self) -> None:
        linked = self.start(source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER)
        source, standby = linked.source, linked.destination
        odd_name = "-o'dd $(false)\n\u00e9"

        def state() -> tuple[object, ...]:
            return m.acls(standby), m.quotas(standby), m.own_settings(standby, m.TOPIC, "orders")

        for user in "alice", odd_name:
            m.add_acl(source, user, "orders")
        m.add_acl(source, "pardoned", "payroll", m.ALL, m.DENY)
        m.set_quota(source, None, 1e9)
        m.becomes(state, ({("alice", "orders"), (odd_name, "orders"), ("pardoned", "payroll")}, {None: 1e9}, {}))
        m.remove_acls(source, "payroll")
        m.remove_acls(source, "orders")
        m.add_acl(source, "*", "*", m.ALL, m.DENY)
        m.set_quota(source, odd_name, 1)
        m.set_settings(source, m.TOPIC, "orders", {"max.message.bytes": "1"})
        closed = ({("*", "*")}, {None: 1e9, odd_name: 1}, {"max.message.bytes": "1"})
        m.becomes(state, closed)
        self.assertIn(("note", "recent-restriction", ""), m.findings(linked))
        source.nodes[0].kill()
        with logs.stopped(standby.nodes[0]):
            pass
        report = linked.link("failover", "--yes")
        self.assertEqual((state(), report["warnings"]), (closed, []))
        self.assertNotIn("pardoned", str(report))
        commands = [one["command"] for one in report["restrictions"]]
        printed = [line.strip() for line in standby.muir("link", "report", linked.name).splitlines()]
        self.assertEqual([line for line in printed if line.startswith("muir ")], commands)
        for command in commands:
            script = f'muir() {{ "$0" "$@" -b {standby.bootstrap}; }}; {command}'
            subprocess.run(["bash", "-c", script, muir_program()], check=True, timeout=SECONDS_MAX, stdout=subprocess.DEVNULL)
        m.becomes(lambda: (state()[0], odd_name in state()[1], state()[2]), ({("alice", "orders"), (odd_name, "orders")}, False, {}))
        standby.produce("orders", [b"three"])

    def test_a_link_that_is_no_standby_also_names_restrictions(self) -> None:
        linked = self.start(m.FAST, source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER)
        m.add_acl(linked.source, "*", "orders", m.ALL, m.DENY)
        m.becomes(lambda: m.acls(linked.destination), {("*", "orders")})
        self.assertEqual([one["change"] for one in linked.link("failover", "--yes")["restrictions"]],
                         ["the new ACL DENY ALL on TOPIC orders for User:*"])

    def test_a_link_has_no_setting_that_undoes_restrictions(self) -> None:
        refused = self.start().try_link("alter", "--set", "failover.undo.ms=1000")
        self.assertIn("no setting failover.undo.ms", refused.stderr)

    def test_a_new_link_after_a_failover_is_a_full_standby(self) -> None:
        linked = self.start(source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER)
        source, standby = linked.source, linked.destination
        m.add_acl(source, "alice", "orders")
        producer = Producer(source, "shop")
        producer.send("orders")
        self.assertFalse(producer.end())
        m.becomes(lambda: m.acls(standby), {("alice", "orders")})
        linked.wait_for_status(lambda status: status["transactions"] == 1)
        linked.link("failover", "--yes")
        linked.link("delete", "--yes")
        m.delete_topic(standby, "orders")
        linked.name = "again"
        linked.create(STANDBY)
        linked.wait_until_switchable()
        m.remove_acls(source, "orders")
        m.becomes(lambda: m.acls(standby), set())
        producer.send("orders")
        linked.switch()
        producer.side = standby
        self.assertFalse(producer.end())
        await_log(standby, "orders", "rrrCrC")

    def test_the_report_names_a_topic_that_was_created_again(self) -> None:
        linked = self.start()
        linked.source.create_topic("balances")
        linked.wait_until_copied()
        m.delete_topic(linked.source, "balances")
        linked.source.create_topic("balances")
        linked.wait_for_status(lambda status: "has its name" in str(status["problems"]) and not status["is_measured"])
        self.assertIn("balances", str(linked.link("failover", "--yes")["warnings"]))
        linked.source.produce("orders", [b"late"])
        linked.wait_for_status(lambda status: status["late_records"] == 1)

    def test_a_drill_leaves_nothing_and_a_failover_can_follow_without_the_source(self) -> None:
        linked = self.start(STANDBY | {"replication.factor": "3"}, destination_nodes=3, controllers=1, proxies=1)
        source, standby = linked.source, linked.destination
        commit(standby, "own-reader", "orders", 2)
        for loses_source in False, True:
            self.assertTrue(linked.link("drill", "--yes")["is_drill"])
            self.assertEqual(committed(standby, "billing", "orders"), 1)
            commit(standby, "billing", "orders", standby.produce("orders", [b"drill"]))
            commit(standby, "fresh", "orders", standby.end("orders"))
            Producer(standby, "rehearsal").send("orders")
            self.assertEqual(logs.delete_records(standby, "orders", 1), "POLICY_VIOLATION")
            self.assertIn("drill", standby.try_muir("topic", "delete", "orders", "--yes").stderr)
            for verb in "failover", "switch", "delete":
                self.assertIn("in a drill", linked.try_link(verb, "--yes").stderr)
            with contextlib.closing(Client(linked.proxies[0].address)) as client:
                self.assertEqual(client.must("Metadata", 7, topics=[]).cluster_id, source.metadata().cluster_id)
            source.nodes[0].kill() if loses_source else source.produce("orders", [b"three"])
            self.assertEqual(linked.link("drill", "--end", "--yes")["phase"], "copying")
            logs.wait_for_same_files(linked, "orders") if not loses_source else linked.link("failover", "--yes")
        await_log(standby, "orders", "rrr")
        self.assertEqual([committed(standby, group, "orders") for group in ("billing", "own-reader", "fresh")], [1, 2, 3])

    def test_a_failover_skips_an_offline_partition_and_finishes_it_later(self) -> None:
        linked = self.start(STANDBY | {"replication.factor": "1"}, destination_nodes=3, controllers=1)
        Producer(linked.source, "open").send("orders")
        linked.wait_until_copied()
        linked.wait_for_status(lambda status: status["transactions"] == 1)
        with logs.stopped(linked.destination.leader("orders")):
            report = linked.link("failover", "--yes", "--skip-offline")
            self.assertEqual((report["ends"][0]["begin"], committed(linked.destination, "billing", "orders")), (-1, 1))
            m.wait_for_problem(linked, "Keep the link")
        linked.wait_for_status(lambda status: not status["problems"])
        await_log(linked.destination, "orders", "rrrA")
        self.assertEqual(linked.link("report")["ends"][0]["begin"], 3)

    def test_a_proxy_starts_while_the_standby_is_down(self) -> None:
        for settings, keys in (STANDBY, {}), (m.FAST, {"muir.proxy.link.required": "false"}):
            linked = self.start(settings)
            with logs.stopped(linked.destination.nodes[0]):
                client = self.enterContext(contextlib.closing(Client(linked.add_proxy(keys).address)))
                self.assertEqual(client.must("Metadata", 7, topics=[]).cluster_id, linked.source.metadata().cluster_id)
            linked.link("failover", "--yes")
            eventually("the proxy turns", lambda log=linked.proxies[0].log: "phase=promoted" in log.read_text(), SECONDS_MAX)


if __name__ == "__main__":
    unittest.main()
