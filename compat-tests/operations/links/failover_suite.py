#!/usr/bin/env python3
"""A failover under load loses exactly what its report says, and the way back discards exactly what its plan says."""

import json
import time
import unittest
from typing import Any

from harness.cluster.cluster import kill_all
from harness.cluster.link_side import Side
from harness.history import check_transactions
from harness.history.history import FINAL, FINAL_UNCOMMITTED, Event, History
from harness.kafka_messages import EARLIEST
from harness.links import Linked
from harness.polling import last_result
from operations.links.load.client_load import ClientLoad
from operations.links.load.failover_checks import Failover, place, read_logs
from operations.links.load.load_checks import noticed
from operations.links.load.switch_run import clusters, full_load, switch_unnoticed
from operations.links.scripted_clients import GROUP, ask, succeeded

BACKLOG, BACKLOG_BATCHES = "backlog", 40
SLOW_LINK = "max.bytes.per.second=4096"  # Less than the load writes.


def commit(side: Side, group: str, offset: int) -> None:
    succeeded(ask(side, group, GROUP, "OffsetCommit", 5, group_id=group, generation_id_or_member_epoch=-1,
                  topics=[{"name": BACKLOG, "partitions": [{"partition_index": 0, "committed_offset": offset}]}]))


def committed(side: Side, group: str) -> int:
    response = ask(side, group, GROUP, "OffsetFetch", 5, group_id=group, topics=[{"name": BACKLOG, "partition_indexes": [0]}])
    return int(succeeded(response).topics[0].partitions[0].committed_offset)


class DisasterRecovery(unittest.TestCase):
    def fall_behind(self, linked: Linked, load: ClientLoad) -> None:
        """Lets records lag behind the state of groups.  The idle group `ahead` commits an offset that is not copied."""
        linked.link("alter", "--set", SLOW_LINK)
        load.wait_for_progress(15)
        for _ in range(BACKLOG_BATCHES):
            linked.source.produce(BACKLOG, [b"x" * 50_000])
        groups = linked.status()["groups"]
        commit(linked.source, "ahead", 1 + BACKLOG_BATCHES)
        linked.wait_for_status(lambda status: status["groups"] > groups, "the link has the new group")
        load.wait_for_progress(15)

    def assert_cut_offsets(self, linked: Linked, failover: Failover, lags: bool) -> None:
        cuts = failover.report["cut_offsets"]
        for cut in cuts:
            self.assertEqual(cut["range"]["begin"], failover.cuts[place(cut["range"])], cut)
            self.assertGreater(cut["range"]["end"], cut["range"]["begin"], cut)
        idle = [(cut["group"], cut["range"]["end"]) for cut in cuts if cut["range"]["topic"] == BACKLOG]
        self.assertEqual(idle, [("ahead", 1 + BACKLOG_BATCHES)] if lags else [])
        self.assertEqual(committed(linked.destination, "behind"), 1)
        self.assertEqual(committed(linked.destination, "ahead"), failover.cuts[f"{BACKLOG}-0"] if lags else -1)

    def assert_rest_is_sound(self, events: list[Event]) -> None:
        """No aborted record is visible, none is stored twice or out of order, and no transaction stays open."""
        history = History(event for event in events if event["op"] != "ok" and event.get("reader", FINAL) in (FINAL, FINAL_UNCOMMITTED))
        found = [text for check in (check_transactions.duplicates, check_transactions.send_order) for text in check(history)]
        # A client may have aborted at the destination what the source had committed without a response.
        found += [f"{event['value']} was never committed" for event in history.polls_of(FINAL)
                  if (writer := history.writer_of(event)) and writer.commit_at == float("inf")]
        found += [f"{end['partition']} is not stable" for end in history.by_op["end"] if end["stable"] != end["high"]]
        self.assertEqual(found, [])

    def go_back(self, linked: Linked, failover: Failover) -> None:
        def plan_and_ends() -> tuple[Any, Any]:
            """The old source still writes markers for transactions that time out."""
            shown = linked.source.try_muir("link", "reverse", linked.name, "--source", linked.destination.bootstrap, "--json")
            assert shown.stdout, shown.stderr
            planned = {place(one): (one["begin"], one["end"]) for one in self.in_client_names(linked, shown.stdout)["discarded"]}
            ends = {f"{topic}-{partition}": (linked.source.end(topic, partition, EARLIEST), linked.source.end(topic, partition))
                    for topic, partition in linked.partitions()}
            return planned, {name: (begin, end) for name, (start, end) in ends.items() if (begin := max(start, failover.cuts[name])) < end}

        planned, diverging = last_result(plan_and_ends, lambda pair: pair[0] == pair[1], pause=1)
        self.assertEqual(planned, diverging)
        print(f"the way back discards {sum(end - begin for begin, end in planned.values())} offsets", flush=True)
        load = full_load(linked, "2")
        load.start(linked.destination)
        new_logs = read_logs(linked.destination, [(topic, 0) for topic in load.topics])
        old_ids, new_ids = ({batch.producer_id for log in logs.values() for batch in log} for logs in (failover.old, new_logs))
        self.assertEqual(old_ids & new_ids, set())
        offsets = {group: committed(linked.destination, group) for group in ("ahead", "behind")}
        linked.reverse()
        linked.link("alter", "--set", "max.bytes.per.second=0")  # The reversed link has the same settings.
        switch_unnoticed(linked, load)
        self.assertTrue(read_logs(linked.destination, self.partitions) == failover.new, "the first source has other batches")
        self.assertEqual({group: committed(linked.destination, group) for group in offsets}, offsets)

    @staticmethod
    def in_client_names(linked: Linked, text: str) -> Any:
        return json.loads(text.replace(f'"{linked.tenant}__', '"') if linked.tenant else text)

    def recover(self, tenant: str, lags: bool) -> None:
        with clusters("muir", tenant=tenant) as linked:
            load = full_load(linked)
            load.expect_dead_brokers()
            load.start()
            linked.source.create_topic(BACKLOG)
            linked.source.produce(BACKLOG, [b"first"])
            commit(linked.source, "behind", 1)
            self.partitions = linked.partitions(BACKLOG, *load.topics)
            linked.create()
            linked.wait_until_copied()
            linked.wait_until_switchable()
            load.wait_for_progress(15)
            if lags:
                self.fall_behind(linked, load)
            load.restarts_clients = True
            failed_ns = time.monotonic_ns()
            kill_all(linked.source.nodes)
            report = linked.link("failover", "--yes")
            print(f"the failover took {(time.monotonic_ns() - failed_ns) // 1_000_000} ms", flush=True)
            self.assertEqual(report, linked.link("report"))
            promoted_ns = time.monotonic_ns()
            load.wait_for_progress(15)
            events = load.finish(linked.destination, promoted_ns)
            print(f"noticed: {noticed(events, load.steady_ns)}", flush=True)
            fatal = {event["who"]: event["why"] for event in events if event["op"] == "broken"}
            print(f"restarted: {fatal}", flush=True)
            self.assertEqual(fatal.keys() & {"java-idempotent", *load.of_kind("spanning", "member", "share")}, set())

            linked.source.cluster.start()
            for topic, count in linked.source.topics().items():
                linked.source.cluster.wait_until_whole(f"{tenant}__{topic}" if tenant else topic, count)
            failover = Failover(self.in_client_names(linked, json.dumps(report)), read_logs(linked.source, self.partitions),
                                read_logs(linked.destination, self.partitions))
            failover.check_ends()
            failover.check_transactions()
            lost = failover.check_losses(History(events))
            print(f"as reported: {lost} committed records lost, {len(report['cut_offsets'])} offsets cut, "
                  f"{len(report['transactions'])} transactions ended", flush=True)
            self.assertTrue(lost or not lags, "the link did not lag")
            aborted = {one["transactional_id"] for one in failover.report["transactions"] if not one["is_committed"]}
            self.assertLessEqual(set(load.of_kind("spanning")), aborted)
            self.assert_cut_offsets(linked, failover, lags)
            self.assert_rest_is_sound(events)
            self.go_back(linked, failover)

    def test_lagging_cluster(self) -> None:
        self.recover("", lags=True)

    def test_current_tenant(self) -> None:
        self.recover("acme", lags=False)


if __name__ == "__main__":
    unittest.main(verbosity=2)
