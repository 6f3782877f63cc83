#!/usr/bin/env python3
# test compat/links/tenant_metadata tier=deep seconds=900
"""Shows that a link keeps to the rules of its tenant, and that an encrypted tenant moves with its users, and back."""

import contextlib
import unittest

from harness.cluster.link_side import Side
from harness.disk.marked_records import key_settings, new_key
from harness.links import Linked
from harness.schema_client import Client
from operations.links import mirrored as m


def alter_tenant(side: Side, *settings: str) -> None:
    side.muir("tenant", "alter", "acme", *(word for one in settings for word in ("--set", one)))


def users(side: Side) -> set[str]:
    return {one.user for one in m.ask(side, "DescribeUserScramCredentials", users=None).results}


class TenantMetadata(unittest.TestCase):
    def test_a_cluster_becomes_a_tenant(self) -> None:
        linked = self.enterContext(Linked(tenant="acme", source_settings=m.AUTHORIZER, destination_settings=m.AUTHORIZER))
        source, destination = linked.source, linked.destination
        alter_tenant(destination, "super.users=User:ANONYMOUS", "max.partitions=3", "topic.min.segment.ms=60000")
        source.create_topic("orders", 2, {"preallocate": "true"})
        m.add_acl(source, "*", "kafka-cluster", m.ALL)
        m.set_quota(source, "alice", 1000)
        dead_letters = {"errors.deadletterqueue.topic.name": "dlq.orders"}
        m.set_settings(source, m.GROUP_SETTINGS, "workers", dead_letters)
        self.assertIn("preallocate", [one["subject"] for one in linked.create(m.FAST)])
        m.becomes(lambda: m.topic_ids(destination), m.topic_ids(source))
        m.becomes(lambda: (m.acls(destination), m.quotas(destination)), ({("*", "kafka-cluster")}, {"alice": 1000}))
        m.becomes(lambda: m.own_settings(destination, m.GROUP_SETTINGS, "workers"), dead_letters)
        self.assertEqual(m.own_settings(destination, m.TOPIC, "orders"), {})
        with contextlib.closing(Client(destination.bootstrap)) as operator:
            self.assertEqual(operator.must("DescribeAcls", **m.EVERY_ACL).resources, [])
            self.assertEqual(operator.must("DescribeClientQuotas").entries, [])

        source.create_topic("wide", 2)
        source.create_topic("busy", 1, {"segment.ms": "1000"})
        source.create_topic("x" * 249)
        for words in "max.partitions", "topic.min.segment.ms", "acme__xxx":
            m.wait_for_problem(linked, words)
        self.assertEqual(destination.topics(), {"orders": 2})
        alter_tenant(destination, "max.partitions=5", "topic.min.segment.ms=1000")
        m.remove_acls(source, "kafka-cluster")
        m.becomes(lambda: (destination.topics(), m.acls(destination)), ({"orders": 2, "wide": 2, "busy": 1}, set()))

    def test_an_encrypted_tenant_moves_and_returns(self) -> None:
        linked = Linked(tenant="other", moves_tenant=True)
        old, new = linked.source, linked.destination
        for side in old, new:
            side.nodes[0].settings |= key_settings(new_key(side.cluster.folder / "keys", "acme").parent)
        self.enterContext(linked)
        old.create_topic("stays")
        old.muir("tenant", "alter", "other", "--unset", "listeners")
        new.muir("tenant", "create", "other")
        for linked.tenant, words in ("other", "another tenant with the name"), ("", "--move-tenant"), ("acme", "has no tenant acme"):
            m.assert_refused(linked, words)
        old.muir("tenant", "create", "acme", "--set", "listeners=TENANT", "--set", "encryption=true",
                 "--set", "super.users=User:ANONYMOUS", "--user", "alice:secret")
        old.create_topic("orders")
        old.produce("orders", [b"a readable text"])
        m.add_acl(old, "alice", "orders")
        linked.link("check", *linked.definition())
        self.assertNotIn("acme", new.muir("tenant", "list"))

        linked.create(m.FAST)
        linked.wait_until_copied()
        linked.assert_same_batches()
        self.assertEqual((m.topic_ids(new), new.metadata().cluster_id), (m.topic_ids(old), old.metadata().cluster_id))
        self.assertNotIn("stays", new.muir("topic", "list"))
        segment, = new.nodes[0].data.glob("acme_aes_orders-0/*.log")
        self.assertNotIn(b"readable", segment.read_bytes())
        alter_tenant(new, "server.names=new.example")
        old.muir("tenant", "alter", "acme", "--set", "max.topics=77", "--user", "bob:secret")
        m.set_quota(old, "bob", 1000)
        m.becomes(lambda: (users(new), m.acls(new), m.quotas(new)), ({"alice", "bob"}, {("alice", "orders")}, {"bob": 1000}))
        self.assertRegex(new.muir("tenant", "describe", "acme"), r"(?s)max.topics\W+77.*new.example")

        linked.switch()
        m.remove_acls(new, "orders")
        new.muir("tenant", "alter", "acme", "--unset", "max.topics", "--user", "carol:secret")
        new.produce("orders", [b"after the move"])
        linked.reverse()
        linked.wait_until_copied()
        linked.assert_same_batches()
        self.assertEqual((users(old), m.acls(old)), ({"alice", "bob", "carol"}, set()))
        self.assertNotIn("max.topics", old.muir("tenant", "describe", "acme"))
        new.muir("tenant", "delete", "acme", "--yes")
        m.wait_for_problem(linked, "has no tenant acme")
        self.assertEqual((old.end("orders"), len(users(old))), (2, 3))


if __name__ == "__main__":
    unittest.main()
