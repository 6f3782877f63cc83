# test compat/links/import tier=deep seconds=900
"""Groups of each type and open transactions continue after a switch, and recover after a failover."""

import copy
import json
import sys

from harness import share_member
from harness.cluster.link_side import SECONDS_MAX, TENANT_LISTENER, Side
from harness.disk.group_members import ClassicMember, ConsumerMember
from harness.links import Linked
from harness.polling import eventually
from operations.links.scripted_clients import (
    GROUP,
    GROUP_SETTINGS,
    Producer,
    ask,
    await_log,
    await_offset,
    commit,
    committed,
    coordinator,
    join_each_type,
    settled,
)

UNSTABLE = "UNSTABLE_OFFSET_COMMIT"


def fill(side: Side, *topics: str) -> None:
    for topic in "input", *topics:
        side.create_topic(topic)
    side.produce("input", [b"value"] * 10)


def assert_refused(linked: Linked, *texts: str) -> None:
    linked.wait_until_switchable()
    done = linked.try_link("switch", "--yes", "--no-proxy", "--watch", "0", "--max-hold", "30000", "--proxy-host", "*", "--json")
    assert done.returncode == 1 and all(text in done.stdout for text in texts), done


def switch(linked: Linked) -> None:
    linked.wait_until_copied("input")
    linked.switch("--proxy-host", "*", watch_ms=0)


def set_transaction_version(side: Side, level: int) -> None:
    name, client = "transaction.version", side.client()
    client.must("UpdateFeatures", feature_updates=[{"feature": name, "max_version_level": level, "upgrade_type": 2}])
    client.until(lambda found: sum(one.max_version_level for one in found.finalized_features if one.name == name) == level,
                 "ApiVersions", 3, client_software_name="test", client_software_version="1")


def is_accepted(linked: Linked, verb: str, phase_version: int) -> bool:
    """Sends an empty call of a driver.  Its JSON is in the tagged field 7676 of the resource."""
    client, body = linked.destination.client(), json.dumps({"phase_version": phase_version}).encode()
    frame = client.frame("IncrementalAlterConfigs", 1, resources=[
        {"resource_type": 76, "resource_name": linked.name, "configs": [{"name": verb, "value": "0"}]}])
    response = client.connection.call(frame[:-3] + b"\x01\xfc\x3b" + bytes([len(body)]) + body + frame[-2:])
    assert response and (b"[]" in response or b"not in the step" in response), response
    return b"[]" in response


def groups_continue() -> None:
    with Linked(source_settings=GROUP_SETTINGS, destination_settings=GROUP_SETTINGS) as linked:
        source, destination = linked.source, linked.destination
        fill(source, "excluded")
        share_member.configure_group([source.bootstrap], "share", {"share.auto.offset.reset": "earliest"})
        members = join_each_type(source, "input")
        classic = ClassicMember(coordinator(source, "classic"), "classic")
        classic.heartbeat()
        topic_id = min(members[0].owned)[0]
        reader = share_member.Member(source.bootstrap, "share", topic_id, "one")
        assert reader.fetch(3) == [(0, 2, 1)]
        assert reader.acknowledge(0, [share_member.ACCEPT, share_member.RELEASE, share_member.ACCEPT]) == "NONE"
        for topic in "input", "excluded":
            commit(source, "simple", topic, 4)
        destination.create_topic("excluded")
        commit(destination, "simple", "excluded", 1)
        local = settled(ConsumerMember(coordinator(destination, "classic"), "classic", "local", subscribed_topic_names=["excluded"]))
        linked.create({"topics.exclude": "excluded"})
        assert_refused(linked, "exclude the groups: classic.")
        local.leave()
        switch(linked)
        versions = range(linked.status()["version"] + 1)
        for verb, count in ("describe", 1), ("write", 0), ("reset", 0), ("mark", 0), ("wipe", 0):
            assert sum(is_accepted(linked, f"import.{verb}", version) for version in versions) == count, verb
        for _ in "imported", "loaded from the log":
            for member in classic, *members:
                member.client = coordinator(destination, member.group)
                assert not member.heartbeat(), member.group
            assert [committed(destination, "simple", topic) for topic in ("input", "excluded")] == [4, 1]
            destination.nodes[0].kill()
            destination.nodes[0].start()
        assert share_member.Member(destination.bootstrap, "share", topic_id, "one").fetch() == [(1, 1, 2), (3, 9, 1)]


def transactions_continue_there_and_back() -> None:
    with Linked() as linked:
        first, second = linked.source, linked.destination
        fill(first, "old", "new", "added", "partial", "excluded")
        old, new, added, partial = (Producer(first, name, name == "new") for name in ("old", "new", "added", "partial"))
        new.leave_marker("new", 500)
        for producer in old, new, added, partial:
            producer.send(producer.name)
            commit(first, producer.name, "input", 1)
        for producer in old, new, partial:
            producer.send_offset("input", 5)
        assert not added.add_offsets()
        partial.send("excluded")
        linked.create({"topics.exclude": "excluded"})
        switch(linked)
        for producer in old, new, added, partial:
            producer.side = second
        added.send_offset("input", 5, is_added=True)
        for producer, log in (old, "rrC"), (new, "ArrC"), (added, "rrC"):
            assert committed(second, producer.name, "input") == UNSTABLE
            producer.send(producer.name)
            assert not producer.end()
            await_log(second, producer.name, log)
            await_offset(second, producer.name, "input", 5)
        assert partial.end() == {"UNKNOWN_PRODUCER_ID"} and not partial.end(commits=False)
        await_log(second, "partial", "rA")
        await_offset(second, "partial", "input", 1)
        assert [one["transactional_id"] for one in linked.link("report")["transactions"]] == ["partial"]

        # The first cluster aborts its transactions with higher epochs than the producers have.
        old.send("old")
        old.send_offset("input", 7)
        linked.reverse()
        linked.wait_until_switchable()
        assert not first.client().must("ListGroups").groups and not first.client().must("ListTransactions").transaction_states
        await_log(first, "excluded", "rA")
        switch(linked)
        old.side = first
        assert not old.end()
        await_log(first, "old", "rrCrC")
        await_offset(first, "old", "input", 7)


def older_transactions_commit_and_silent_members_expire() -> None:
    short = {f"group.{kind}.{limit}{key}": value for kind in ("consumer", "share", "streams") for limit in ("", "min.")
             for key, value in (("session.timeout.ms", "500"), ("heartbeat.interval.ms", "100"))}
    with Linked(source_settings=GROUP_SETTINGS, destination_settings=short) as linked:
        source, destination = linked.source, linked.destination
        fill(source)
        join_each_type(source, "input")
        producers = []
        for level in 1, 0:
            set_transaction_version(source, level)
            producers.append(Producer(source, f"version-{level}"))
            producers[-1].send_offset("input", 5)
        linked.create()
        switch(linked)
        for producer in producers:
            producer.side = destination
            assert not producer.end()
            await_offset(destination, producer.name, "input", 5)
        destination.client().until(lambda listed: [one.group_state for one in listed.groups] == ["Empty"] * 5, "ListGroups")


def conflicts_stop_a_switch_but_no_failover() -> None:
    with Linked(destination_settings={"message.max.bytes": "2000"}) as linked:
        source, destination = linked.source, linked.destination
        fill(source, "output")
        local = Producer(destination, "both")
        assert Producer(source, "same-number").id == local.id
        Producer(source, "both").send("output")
        absurd = Producer(source, "absurd")
        absurd.leave_marker("output", 2**31 - 1)
        absurd.send("output")
        ask(source, "large", GROUP, "OffsetCommit", 7, group_id="large",
            topics=[{"name": "input", "partitions": [{"committed_metadata": "x" * 3000}]}])
        commit(source, "busy", "input", 3)
        member = ClassicMember(coordinator(destination, "busy"), "busy")
        member.heartbeat()
        linked.create()
        linked.wait_until_copied()
        assert local.add_topic("output") == {"POLICY_VIOLATION"}
        local.send_offset("input", 2)
        assert_refused(linked, "them: both.", "same-number (as both)", "above 1000000000: absurd.", "__consumer_offsets: large.", "busy.")
        linked.link("failover", "--yes")
        await_log(destination, "output", "rArAA")
        assert not member.heartbeat() and not local.end()
        await_offset(destination, "busy", "input", 3)
        await_offset(destination, "both", "input", 2)


def clients_recover_after_a_failover() -> None:
    # With one partition, the last group and transactional id show that all earlier state is copied.
    settings = {"offsets.topic.num.partitions": "1", "transaction.state.log.num.partitions": "1",
                "transaction.partition.verification.enable": "false"}
    with Linked(source_settings=GROUP_SETTINGS | settings, destination_settings=GROUP_SETTINGS) as linked:
        source, destination = linked.source, linked.destination
        fill(source, "old", "new", "unknown")
        members = join_each_type(source, "input")
        old, new = Producer(source, "old"), Producer(source, "new", is_v2=True)
        for producer in old, new:
            commit(source, producer.name, "input", 1)
            producer.send(producer.name)
            producer.send_offset("input", 5)
        unknown = Producer(source, "unknown")
        unknown.id += 100
        unknown.produce("unknown")
        commit(source, "ahead", "input", 25)
        linked.create()
        linked.wait_until_copied()
        linked.wait_for_status(lambda status: (status["groups"], status["transactions"]) == (6, 3))
        linked.link("failover", "--yes")
        # The clients still reach the source, and get ahead of the copies.
        members.append(settled(ConsumerMember(coordinator(source, "late"), "late", "one", subscribed_topic_names=["input"])))
        assert not new.end()
        new.send("new")

        report = linked.link("report")
        assert report["cut_offsets"] == [{"group": "ahead", "range": {"topic": "input", "partition": 0, "begin": 10, "end": 25}}], report
        ended = [(one["transactional_id"], one["is_committed"], one["partitions"][0]["topic"]) for one in report["transactions"]]
        assert ended == [("old", False, "old"), ("new", False, "new"), ("", False, "unknown")], report
        await_offset(destination, "ahead", "input", 10)
        await_log(destination, "unknown", "rA")
        for producer in old, new:
            producer.side = destination
            await_offset(destination, producer.name, "input", 1)
            assert producer.end() == {"PRODUCER_FENCED"} and not producer.end(commits=False)
            if not producer.is_v2:
                assert producer.add_offsets() == {"UNKNOWN_PRODUCER_ID"}
                producer.init()
            producer.send(producer.name)
            assert producer.id > unknown.id and not producer.end()
            await_log(destination, producer.name, "rArC")
        for member in members:
            member.client = coordinator(destination, member.group)
            response = member.client.call(member.heartbeat_api, group_id=member.group, member_id="one", member_epoch=member.epoch + 3)
            assert response and response.error_code == "UNKNOWN_MEMBER_ID", response
            member.epoch, member.owned = 0, set()
            settled(member)

        def error_of_unknown_group() -> str:
            return str(ask(destination, "none", GROUP, "ConsumerGroupHeartbeat", 0, group_id="none", member_id="one",
                           member_epoch=3).error_code)

        linked.link("delete", "--yes")
        assert error_of_unknown_group() == "UNKNOWN_MEMBER_ID"
        destination.nodes[0].stop()
        destination.nodes[0].start()
        assert error_of_unknown_group() == "GROUP_ID_NOT_FOUND"


def tenants_with_equal_producer_ids_stay_apart() -> None:
    linked = Linked(tenant="acme", destination_nodes=2, destination_settings={"offsets.topic.num.partitions": "1"})
    source, acme = linked.source, linked.destination
    other, operator = copy.copy(acme), copy.copy(acme)
    other.addresses = acme.add_listener("OTHER", "PLAINTEXT")
    operator.addresses = {node.node_id: node.address for node in acme.nodes}
    for node in acme.nodes:
        node.settings["muir.tenants.listeners"] = f"{TENANT_LISTENER},OTHER"
    with linked:
        acme.muir("tenant", "create", "other", "--set", "listeners=OTHER", "--set", "max.state.bytes=65536")
        fill(source)
        fill(operator)
        # The two names have different coordinators, so one sends its markers to another broker.
        producers, native = [Producer(source, "a"), Producer(source, "b")], Producer(operator, "native")
        assert producers[0].id == native.id == 0
        for producer in *producers, native:
            producer.send_offset("input", 5)
        for number in range(60):
            commit(source, f"idle-{number}", "input", 1)
        linked.create()
        linked.wait_until_copied()
        own = Producer(acme, "own")
        own.send_offset("input", 3)
        switch(linked)
        linked.name, linked.tenant, linked.destination = "second", "other", other
        linked.create()
        assert_refused(linked, "Raise max.state.bytes")
        acme.muir("tenant", "alter", "other", "--set", "max.state.bytes=1000000")
        switch(linked)
        eventually("the imported state counts", lambda: state_bytes(acme, "other") > 65536, SECONDS_MAX, 0.2)
        for producer in producers:
            for side, commits, offset in (acme, False, -1), (other, True, 5):
                assert committed(side, producer.name, "input") == UNSTABLE
                producer.side = side
                assert not producer.end(commits)
                await_offset(side, producer.name, "input", offset)
        for producer, offset in (own, 3), (native, 5):
            assert committed(producer.side, producer.name, "input") == UNSTABLE and not producer.end()
            await_offset(producer.side, producer.name, "input", offset)
        own.send_offset("input", 4)
        assert not own.end()
        await_offset(acme, "own", "input", 4)


def state_bytes(side: Side, tenant: str) -> int:
    return int(json.loads(side.muir("tenant", "describe", tenant, "-o", "json"))["usage"]["state.bytes"])


if __name__ == "__main__":
    for check in (groups_continue, transactions_continue_there_and_back, older_transactions_commit_and_silent_members_expire,
                  conflicts_stop_a_switch_but_no_failover, clients_recover_after_a_failover, tenants_with_equal_producer_ids_stay_apart):
        if check.__name__ in sys.argv[1:] or not sys.argv[1:]:
            check()
            print("ok", check.__name__, flush=True)
