#!/usr/bin/env python3
# test compat/links/cancellation tier=deep seconds=900
"""Shows what stops a switch: the operator, writers that avoid the proxies, and processes that hang."""

import contextlib
import itertools
import signal
import unittest

from harness.freezing import freeze
from harness.links import Linked
from harness.polling import eventually
from harness.schema_client import errors_in
from harness.tiering import Topic, Transaction
from operations.links.load.switch_faults import kill_at, outcome_of, switch_at
from operations.links.scripted_clients import await_offset, commit, coordinator

STAYS_IN_STEP = {"switch.step.delay.ms": "60000"}


class Cancellation(unittest.TestCase):
    def start(self, settings=None, **options):
        linked = self.enterContext(Linked(**{"proxies": 1, **options}))
        linked.source.create_topic("orders")
        linked.create(settings)
        return linked

    @contextlib.contextmanager
    def hanging(self, server):
        freeze(server.process.pid)
        try:
            yield
        finally:
            server.process.send_signal(signal.SIGCONT)

    def assert_rejected(self, linked, text, *arguments):
        done = linked.try_link(*arguments)
        self.assertNotEqual(done.returncode, 0, done)
        self.assertIn(text, done.stdout + done.stderr)

    def test_the_operator_cancels_only_before_the_commit(self):
        linked = self.start(STAYS_IN_STEP)
        with switch_at(linked, "watch") as command:
            self.assert_rejected(linked, "is watching", "delete", "--yes", "--with-copies")
            linked.link("cancel")
            self.assertIn("operator", outcome_of(command)["cancellation"])
        linked.link("alter", "--set", "switch.step.delay.ms=")
        linked.switch()
        self.assert_rejected(linked, "cannot be cancelled", "cancel")
        self.assertRaisesRegex(AssertionError, "POLICY_VIOLATION", linked.source.produce, "orders", [b"late"])
        linked.source.link("reopen", "move", "--yes")
        linked.source.produce("orders", [b"late", b"later"])
        linked.wait_for_status(lambda status: status["late_records"] == 2)
        linked.link("delete", "--yes")
        self.assert_rejected(linked, "another name", "create", *linked.definition())

    def test_producers_that_avoid_the_proxy_are_named(self):
        linked = self.start({"switch.step.delay.ms": "300"})
        transaction = Transaction(Topic(linked.source.bootstrap, "orders"), "billing")
        sequences = itertools.count()

        def has_ended_after_writes():
            transaction.send()
            linked.source.produce("orders", [b"plain"])
            linked.source.produce("orders", [b"idempotent"], producer=(77, 0, next(sequences)))
            return command.poll() is not None

        with switch_at(linked, "watch") as command:
            eventually("the switch ends", has_ended_after_writes)
            reason = outcome_of(command)["cancellation"]
        for name in "transactional id billing to orders", "producer 77 to orders", "a producer without an id to orders":
            self.assertIn(name, reason)
        linked.link("alter", "--set", "switch.step.delay.ms=")
        linked.switch()
        linked.assert_same_batches()

    def test_a_member_that_avoids_the_proxies_is_named(self):
        linked = self.start(proxies=0)
        with contextlib.closing(linked.source.client()) as client:
            client.until(lambda one: not errors_in(one), "FindCoordinator", 3, key="audit")
            client.must("ConsumerGroupHeartbeat", 1, group_id="audit", member_id="m", member_epoch=0, rebalance_timeout_ms=60_000,
                        subscribed_topic_names=["orders"], topic_partitions=[])
        self.assert_rejected(linked, "No proxy follows", "switch", "--yes")
        self.assert_rejected(linked, "127.0.0.1 in group audit", "switch", "--yes", "--no-proxy", "--watch", "0")
        linked.switch("--proxy-host", "127.0.0.1")

    def test_a_source_that_hangs_delays_neither_a_cancellation_nor_a_failover(self):
        linked = self.start({"switch.step.delay.ms": "1000"})
        linked.source.produce("orders", [b"one"])
        with switch_at(linked, "hold", hold_ms_max=2500) as command, self.hanging(linked.source.nodes[0]):
            self.assertIn("Writes were held for 2500 ms", outcome_of(command)["cancellation"])
            linked.link("alter", "--set", "switch.step.delay.ms=")
            report = linked.link("failover", "--yes")
        self.assertEqual(([end["begin"] for end in report["ends"]], report["may_lack_state"]), ([1], False))
        self.assertEqual(linked.destination.produce("orders", [b"two"]), 1)

    def test_a_failover_before_the_first_complete_pass_says_so(self):
        linked = self.enterContext(Linked())
        linked.source.create_topic("orders", 20)
        partitions = [{"partition_index": index, "committed_offset": 0, "committed_metadata": "m" * 4000} for index in range(20)]
        with contextlib.closing(linked.source.client()) as client:
            client.until(lambda one: not errors_in(one), "FindCoordinator", 3, key="large")
            for group in range(20):
                client.must("OffsetCommit", 8, group_id=f"large-{group}", topics=[{"name": "orders", "partitions": partitions}])
        linked.create({"max.state.bytes": str(1 << 20)})
        linked.wait_for_status(lambda status: "max.state.bytes" in str(status["problems"]))
        self.assertIn("may be missing", linked.try_link("failover", "--yes").stdout)

    def test_other_brokers_cancel_the_switch_of_a_driver_that_hangs(self):
        linked = self.start({"switch.step.delay.ms": "1000"}, destination_nodes=3, controllers=1)
        driver = linked.driver()
        with switch_at(linked, "hold", hold_ms_max=2500) as command:
            with self.hanging(driver):
                eventually("a cancellation", lambda: any("Cancelling the switch" in node.log.read_text()
                                                         for node in linked.destination.nodes))
            self.assertEqual(outcome_of(command)["phase"], "copying")

    def test_a_coordinator_that_has_missed_the_switch_sends_consumers_away(self):
        linked = self.start(proxies=0, destination_nodes=3, controllers=1)
        source, destination = linked.source, linked.destination
        former = destination.nodes[-1]
        group = next(name for name in "abcd" if coordinator(destination, name).address == former.address)
        source.produce("orders", [b"one"])
        commit(source, group, "orders", 1)
        linked.wait_until_copied()
        await_offset(destination, group, "orders", -1)
        with contextlib.ExitStack() as later:
            with self.hanging(former):
                eventually("the broker is fenced", lambda: len(destination.metadata([]).brokers) == 2)
                linked.switch()
                await_offset(destination, group, "orders", 1)
                later.enter_context(self.hanging(destination.cluster.pure_controllers[0]))
            client = later.enter_context(contextlib.closing(destination.client(former.node_id)))
            # For a second it may trust fetches that its followers have sent during the pause.
            client.until(lambda one: one.error_code == "NOT_COORDINATOR", "OffsetFetch", 7, group_id=group, topics=None)

    def test_a_dead_proxy_stops_the_switch_until_the_operator_names_it(self):
        linked = self.start(proxies=2)
        linked.wait_until_switchable()
        linked.proxies.pop().kill()
        self.assert_rejected(linked, "have not confirmed: proxy-2.", "switch", "--yes")
        linked.switch("--without-proxy", "proxy-2")

    def test_another_broker_finishes_a_committed_switch(self):
        self.assertIn("promoted", kill_at("driver", "transactions"))


if __name__ == "__main__":
    unittest.main(warnings="ignore")
