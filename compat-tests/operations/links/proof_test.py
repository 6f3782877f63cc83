#!/usr/bin/env python3
# test compat/links/proof tier=deep seconds=900
"""A switch proves that the clients will work, and touches only what belongs to its link."""

import contextlib
import copy
import itertools
import threading
import unittest
from collections.abc import Callable, Iterator

from harness.cluster.link_side import Side
from harness.links import Linked
from harness.record_batch import record_batch
from harness.schema_client import Client, errors_in
from harness.security.raw_login import log_in
from operations.links import mirrored as m
from operations.links.scripted_clients import Producer, await_log, commit, committed

SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required;"


def through_proxy(linked: Linked) -> Side:
    side = copy.copy(linked.source)
    side.addresses = {1: linked.proxies[-1].broker_address(1)}
    return side


def errors(linked: Linked) -> set[str]:
    return {f"{code}:{subject}" for severity, code, subject in m.findings(linked) if severity == "error"}


@contextlib.contextmanager
def repeating(step: Callable[[], object]) -> Iterator[None]:
    ends = threading.Event()

    def repeat() -> None:
        while not ends.wait(0.01):
            step()

    (thread := threading.Thread(target=repeat)).start()
    try:
        yield
    finally:
        ends.set()
        thread.join()


class Proof(unittest.TestCase):
    def test_what_clients_use_and_the_link_leaves_behind_is_named(self) -> None:
        linked = self.enterContext(Linked(proxies=1, destination_settings={"transaction.max.timeout.ms": "60000"}))
        proxied = through_proxy(linked)
        for topic in "orders", "refunds", "deleted":
            linked.source.create_topic(topic)
            proxied.produce(topic, [b"one"])
        m.delete_topic(linked.source, "deleted")
        commit(proxied, "audit", "orders", 1)
        Producer(proxied, "sink")
        linked.create({"topics": "orders", "groups.exclude": "audit", "transactional.ids": "other"})
        linked.wait_until_switchable()
        expected = {"topic-left-behind:refunds", "group-left-behind:audit", "transactional-id-left-behind:sink",
                    "broker-setting:transaction.max.timeout.ms"}
        m.becomes(lambda: errors(linked), expected)
        reason = linked.try_link("switch", "--yes", "--watch", "0").stdout
        self.assertEqual([name for name in expected if f"--accept {name}" not in reason], [])
        self.assertIn("one of these codes", linked.try_link("switch", "--yes", "--accept", "all").stderr)
        linked.switch(*(word for name in expected for word in ("--accept", name)))
        linked.wait_for_status(lambda status: status["is_source_closed"])
        linked.source.produce("refunds", [b"stays open"])

    def test_users_who_pass_through_need_their_passwords_and_permissions(self) -> None:
        keys = m.AUTHORIZER | {"sasl.enabled.mechanisms": "SCRAM-SHA-256", "listener.name.users.scram-sha-256.sasl.jaas.config": SCRAM}
        linked = Linked(source_settings=keys | {"allow.everyone.if.no.acl.found": "true"}, destination_settings=keys)
        east, west = (side.add_listener("USERS", "SASL_PLAINTEXT")[1] for side in (linked.source, linked.destination))
        self.enterContext(linked).source.muir("user", "set", "alice", given="pass-word\n")
        proxy = linked.add_proxy({"listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT"} | {
            f"muir.proxy.{key}": value for key, value in {
                "credentials": "passthrough", "upstream.bootstrap.servers": east, "upstream.security.protocol": "SASL_PLAINTEXT",
                "destination.bootstrap.servers": west, "destination.security.protocol": "SASL_PLAINTEXT",
                "link.destination.bootstrap.servers": linked.destination.bootstrap,
                "link.destination.security.protocol": "PLAINTEXT"}.items()})
        client = self.enterContext(contextlib.closing(Client(proxy.address)))
        m.add_acl(linked.source, "bob", "private")
        self.assertEqual(log_in(client.connection, "SCRAM-SHA-256", "alice", "pass-word")[0], 0)
        for topic, expected in ("orders", set()), ("private", {"TOPIC_AUTHORIZATION_FAILED"}):
            linked.source.create_topic(topic)
            data = [{"topic_id": m.topic_ids(linked.source)[topic], "partition_data": [{"records": record_batch([b"one"], 1)}]}]
            self.assertEqual(errors_in(client.call("Produce", 13, transactional_id=None, acks=1, topic_data=data)), expected)
        linked.create()
        m.becomes(lambda: errors(linked), {"login:alice", "denied:orders"})
        linked.destination.muir("user", "set", "alice", given="pass-word\n")
        m.add_acl(linked.destination, "alice", "orders", m.ALL)
        self.assertEqual(errors(linked), set())
        linked.switch()

    def test_a_direct_writer_shows_beside_a_forwarded_one(self) -> None:
        linked = self.enterContext(Linked(proxies=1))
        linked.source.create_topic("orders")
        linked.create()
        linked.wait_until_switchable()
        proxied = through_proxy(linked)
        with repeating(lambda: linked.source.produce("orders", [b"direct"])):
            m.becomes(lambda: errors(linked), {"direct-writer:orders"})
            with repeating(lambda: proxied.produce("orders", [b"forwarded"])):
                self.assertIn("direct-writer:orders", linked.try_link("switch", "--yes", "--watch", "2000").stdout)
        with repeating(lambda: proxied.produce("orders", [b"forwarded"])):
            linked.switch()

    def test_a_direct_reader_without_membership_shows_by_its_commits(self) -> None:
        linked = self.enterContext(Linked(proxies=1))
        linked.source.create_topic("orders")
        offsets, proxied = itertools.count(), through_proxy(linked)
        commit(linked.source, "job", "orders", next(offsets))
        linked.create()
        linked.wait_until_switchable()
        with repeating(lambda: commit(linked.source, "job", "orders", next(offsets))):
            self.assertIn("direct-member:job", linked.try_link("switch", "--yes", "--watch", "2000").stdout)
        with repeating(lambda: commit(proxied, "job", "orders", next(offsets))):
            linked.switch()

    def test_waves_with_only_a_filter_for_topics(self) -> None:
        linked = self.enterContext(Linked(name="shop"))
        source, destination = linked.source, linked.destination
        for name in "shop", "billing", "other":
            source.create_topic(name)
            commit(source, "spanning", name, 1)
        shop, billing, spanning = (Producer(source, name) for name in ("shop", "billing", "spanning"))
        for producer, topic in (shop, "shop"), (billing, "billing"), (spanning, "other"), (spanning, "shop"):
            producer.send(topic)
        self.assertFalse(spanning.end())
        commit(source, "shop", "shop", 0)
        self.assertEqual({(one["code"], one["subject"]) for one in linked.create({"topics": "shop"}) if "spans" in one["code"]},
                         {("group-spans-links", "spanning"), ("transaction-spans-links", "spanning")})
        with repeating(lambda: Producer(source, "busy").send_offset("other", 0)):
            linked.switch()
        shop.side = destination
        shop.send_offset("shop", 2)
        commit(destination, "spanning", "shop", 2)
        linked.name = "billing"
        linked.create({"topics.exclude": "shop,other"})
        linked.switch()
        billing.side = destination
        self.assertEqual((shop.end(), billing.end()), (set(), set()))
        await_log(destination, "billing", "rC")
        m.becomes(lambda: committed(destination, "shop", "shop"), 2)
        self.assertEqual([committed(destination, "spanning", topic) for topic in ("shop", "billing", "other")], [2, 1, -1])
        spanning.send("other")
        linked.reverse()
        linked.wait_until_switchable()
        self.assertEqual((committed(source, "spanning", "other"), spanning.end()), (1, set()))

    def test_a_login_is_tried_first_and_can_come_from_a_file(self) -> None:
        linked = Linked()
        settings, address = m.plain_listener(linked.source)
        file, login = linked.folder / "secrets", settings.pop("source.sasl.jaas.config")
        file.write_text(f"sasl.jaas.config={login}\r\n")
        linked.destination.nodes[0].settings["muir.links.allowed.urls"] = f"file:{file}"
        self.enterContext(linked).source.create_topic("orders")
        m.assert_refused(linked, "muir.links.allowed.urls", settings | {"source.secrets.file": f"{file}2"}, address)
        linked.create(settings | {"source.secrets.file": str(file)}, address)
        wrong = ["--set", "source.secrets.file=", "--set", f"source.sasl.jaas.config={login.replace('pw', 'wrong')}"]
        self.assertIn("Authentication failed", linked.try_link("alter", *wrong).stderr)
        linked.source.produce("orders", [b"one"])
        linked.wait_until_copied()
        self.assertFalse([one for one in linked.destination.nodes[0].metadata.glob("*/*.log") if b"password" in one.read_bytes()])
        linked.link("alter", *wrong, "--no-check")
        m.wait_for_problem(linked, "Authentication failed")


if __name__ == "__main__":
    unittest.main()
