#!/usr/bin/env python3
# test compat/links/truncation tier=deep seconds=900
"""All replicas of a copy follow a truncation and a reversal.  An emptied or compacted source removes nothing."""

from harness.links import Linked
from operations.links import copied_logs as logs
from operations.links.copied_logs import COMPACTED, batch_at

FIRST = [batch_at(0), batch_at(2), batch_at(4)]
TOPICS = {"shorter": {}, "diverged": {}, "emptied": {}, "tombstones": {**COMPACTED, "delete.retention.ms": "1"}, "in-time": COMPACTED}


def check_losses_at_source(linked: Linked) -> None:
    source, copy = linked.source, linked.destination
    linked.link("pause")
    absent = next(node for node in copy.nodes if node is not linked.driver())
    absent.stop()
    epoch_before = logs.leader_epoch(copy, "diverged")
    with logs.stopped(source.nodes[0]) as node:
        for topic, batches in ("shorter", FIRST[:2]), ("diverged", FIRST[:1]), ("emptied", []):
            logs.replace_log(node, topic, {0: batches})
        for topic in "tombstones", "in-time":
            logs.replace_log(node, topic, {0: [FIRST[0], batch_at(9)]})
    for topic in "diverged", "emptied":
        source.produce(topic, [b"new"] * 10)
    linked.link("resume")
    for topic in "shorter", "diverged":
        logs.wait_for_same_files(linked, topic)
    assert logs.leader_epoch(copy, "diverged") > epoch_before and logs.epoch_end(copy, "diverged", 0) == (0, 2)
    linked.wait_until_copied("in-time", "tombstones")
    assert copy.batches("in-time") == copy.batches("tombstones") == [*FIRST, batch_at(9)]
    absent.start()
    for topic in "shorter", "diverged":
        logs.wait_for_same_files(linked, topic)
    logs.wait_for_problem(linked, "emptied", "none of the copied records")
    assert copy.batches("emptied") == FIRST


def check_reversal(linked: Linked) -> None:
    """The former source writes in an epoch that the other side never had.  Nothing of `emptied` is common."""
    linked.link("failover", "--yes")
    with logs.stopped(linked.source.nodes[0]):
        linked.destination.produce("diverged", [b"kept"] * 3)
    for topic in "shorter", "diverged":
        linked.source.produce(topic, [b"discarded"])
    linked.reverse()
    for topic in "shorter", "diverged", "emptied":
        logs.wait_for_same_files(linked, topic)
        assert logs.leader_epoch(linked.destination, topic) > logs.leader_epoch(linked.source, topic)


def main() -> None:
    with Linked(destination_nodes=3, controllers=1) as linked:
        for topic, configs in TOPICS.items():
            linked.source.create_topic(topic, configs=configs)
        with logs.stopped(linked.source.nodes[0]) as node:
            for topic in TOPICS:
                logs.replace_log(node, topic, {0: FIRST})
        linked.create({"replication.factor": "3"})
        for topic in TOPICS:
            logs.wait_for_same_files(linked, topic)
        linked.wait_until_switchable()
        check_losses_at_source(linked)
        check_reversal(linked)
    print("three replicas followed truncations, kept an emptied partition, and the reversal truncated")


if __name__ == "__main__":
    main()
