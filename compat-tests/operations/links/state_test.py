#!/usr/bin/env python3
# test compat/links/state tier=deep seconds=900
"""A link renames, describes and persists the groups and transactions of its source, also one that hangs or denies them."""

import unittest

from harness import share_member
from harness.cluster.link_side import SECONDS_MAX, Side
from harness.disk.group_members import ClassicMember, ConsumerMember
from harness.schema_client import errors_in
from harness.schema_messages import Fields, subscription
from operations.links.scripted_clients import (
    GROUP, Producer, ask, await_log, await_offset, commit, committed, coordinator, join_each_type, settled, succeeded,
)
from operations.links.state_front import FAST, OFFSETS, STATE_TOPICS, await_problem, linked_through_front, release_second_of_three


def descriptions(side: Side) -> list[Fields]:
    requests = (("classic", "DescribeGroups", 5, "groups"), ("consumer", "ConsumerGroupDescribe", 1, "group_ids"),
                ("regex", "ConsumerGroupDescribe", 1, "group_ids"), ("share", "ShareGroupDescribe", 1, "group_ids"),
                ("streams", "StreamsGroupDescribe", 0, "group_ids"))
    return [succeeded(ask(side, group, GROUP, api, version, **{field: [group]})).groups[0] for group, api, version, field in requests]


class LinkedStateTest(unittest.TestCase):
    maxDiff = None

    def test_a_tenant_sees_its_groups_as_they_were(self) -> None:
        with linked_through_front(tenant="acme") as (linked, front):
            source, destination = linked.source, linked.destination
            linked.create(FAST, front.address)  # No internal topic exists yet.
            members = [*join_each_type(source, "input"),
                       settled(ConsumerMember(coordinator(source, "regex"), "regex", "one", subscribed_topic_regex="in.*"))]
            joined = ask(source, "classic", GROUP, "JoinGroup", 3, group_id="classic", session_timeout_ms=600_000,
                         rebalance_timeout_ms=600_000,
                         protocol_type="consumer", protocols=[{"name": "range", "metadata": subscription(["input", "missing"])}])
            succeeded(ask(source, "classic", GROUP, "SyncGroup", 3, group_id="classic", member_id=joined.member_id,
                          generation_id=joined.generation_id))
            linked.switch("--proxy-host", "*", watch_ms=0)
            self.assertEqual(descriptions(destination), descriptions(source))
            for member in members:
                owned, member.client = member.owned, coordinator(destination, member.group)
                member.heartbeat()
                self.assertEqual(member.owned, owned, member.group)

    def test_descriptions_replace_denied_topics(self) -> None:
        with linked_through_front() as (linked, front):
            source, destination = linked.source, linked.destination
            share_member.configure_group([source.bootstrap], "share", {"share.auto.offset.reset": "earliest"})
            consumer, share, streams = join_each_type(source, "input")
            regex = settled(ConsumerMember(coordinator(source, "regex"), "regex", "one", subscribed_topic_regex="in.*"))
            classic = ClassicMember(coordinator(source, "classic"), "classic")
            classic.heartbeat()
            topic_id = min(consumer.owned)[0]
            release_second_of_three(source, topic_id)
            plain, copier = Producer(source, "plain"), Producer(source, "copier")
            for producer in plain, copier:
                source.create_topic(producer.name)
                producer.send(producer.name)
            readable = {finding["code"] for finding in linked.create(FAST, front.address)}
            front.await_pass()
            front.denied = set(STATE_TOPICS)
            commit(source, "copier", "input", 2)
            copier.send_offset("input", 5)
            self.assertEqual({finding["code"] for finding in linked.link("check")} - readable, {
                "groups-described", "classic-groups-rejoin", "consumer-groups-may-rejoin", "streams-groups-rejoin",
                "share-groups-redeliver", "transactions-described", "offset-transactions-abort"})
            linked.wait_until_switchable()
            self.assertIn("in group streams", linked.try_link("switch", "--yes", "--no-proxy", "--watch", "0", "--json").stdout)
            linked.switch("--proxy-host", "*", watch_ms=0)

            for member in consumer, regex, share, streams:
                owned, member.client = member.owned, coordinator(destination, member.group)
                if member in (share, streams):
                    self.assertRaisesRegex(AssertionError, "UNKNOWN_MEMBER_ID", member.heartbeat)
                    member.epoch, member.owned = 0, set()
                    settled(member)
                member.heartbeat()
                self.assertEqual(member.owned, owned, member.group)
            classic.client = coordinator(destination, "classic")
            self.assertRaisesRegex(AssertionError, "UNKNOWN_MEMBER_ID", classic.heartbeat)
            self.assertEqual(share_member.Member(destination.bootstrap, "share", topic_id, "one").fetch(), [(1, 9, 1)])
            plain.side = copier.side = destination
            self.assertEqual((plain.end(), copier.end()), (set(), {"UNKNOWN_PRODUCER_ID"}))
            await_log(destination, "plain", "rC")
            await_log(destination, "copier", "rA")
            await_offset(destination, "copier", "input", 2)

    def test_a_failover_needs_only_the_saved_state(self) -> None:
        with linked_through_front() as (linked, front):
            commit(linked.source, "group", "input", 3)
            linked.create(FAST, front.address)
            linked.wait_until_copied()
            front.await_pass()
            front.flowing.clear()
            commit(linked.source, "group", "input", 4)
            linked.destination.nodes[0].kill()
            front.has_hung.clear()
            linked.destination.nodes[0].start()
            self.assertTrue(front.has_hung.wait(SECONDS_MAX))
            linked.link("failover", "--yes")
            self.assertEqual(committed(linked.destination, "group", "input"), 3)

    def test_limits_filters_and_permissions_can_change(self) -> None:
        with linked_through_front() as (linked, front):
            source, large = linked.source, "large" * 6_000
            for group in "kept", "deleted", "late", *(f"{large}{number}" for number in range(40)):
                commit(source, group, "input", 3)
            linked.create({**FAST, "max.state.bytes": str(1 << 20)}, front.address)
            await_problem(linked, "max.state.bytes")
            front.denied = {OFFSETS}
            front.await_pass()
            await_problem(linked, "max.state.bytes")
            linked.link("alter", "--set", "groups.exclude=la.*")
            linked.wait_for_status(lambda status: status["groups"] == 2 and not status["problems"])

            # Without the permission, the source lists no groups.  That is no deletion.
            front.edits["ListGroups"] = lambda _, response: response.update(groups=[])
            front.edits["FindCoordinator"] = lambda _, response: response.update(error_code="GROUP_AUTHORIZATION_FAILED")
            await_problem(linked, "GROUP_AUTHORIZATION_FAILED")
            self.assertEqual(linked.status()["groups"], 2)
            del front.edits["FindCoordinator"]
            self.assertFalse(errors_in(ask(source, "deleted", GROUP, "DeleteGroups", 1, groups_names=["deleted"])))
            linked.wait_for_status(lambda status: status["groups"] == 1 and not status["problems"])

            front.denied = set()
            front.await_pass()
            linked.link("alter", "--set", "groups.exclude=large.*")
            linked.switch(watch_ms=0)
            self.assertEqual([committed(linked.destination, group, "input") for group in ("kept", "deleted", "late", f"{large}0")],
                             [3, -1, 3, -1])


if __name__ == "__main__":
    unittest.main(warnings="ignore")
