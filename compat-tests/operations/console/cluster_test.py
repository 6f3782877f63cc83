#!/usr/bin/env python3
# test compat/console-cluster tier=deep seconds=600
"""The routes of the console that combine the responses of several brokers."""

import contextlib
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from harness.freezing import freeze
from harness.polling import eventually
from operations.console.three_nodes import ConsoleCluster


def by(key: str, rows: list[dict[str, Any]]) -> dict[str, Any]:
    return {row[key]: row for row in rows}


def moves(result: dict[str, Any]) -> list[tuple[int, int, int]]:
    return [(row["partition"], row["old_offset"], row["new_offset"]) for row in result["offsets"]]


class Healthy(unittest.TestCase):
    api: ConsoleCluster

    @classmethod
    def setUpClass(cls) -> None:
        cls.api = ConsoleCluster(cls.enterClassContext(contextlib.ExitStack()))
        del cls.api.nodes[2].settings["muir.admin.listener"]
        cls.api.start()
        cls.api.create_topics(["lagging", "other", "trimmed", "rated", "paid"], 3)
        for partition in range(3):
            for name in ("lagging", "other"):
                cls.api.produce(name, partition, [b"v"] * 400)

    def test_every_group_has_its_lag(self) -> None:
        for number in range(330):  # More than one request to a coordinator holds.
            self.api.commit(f"g{number}", "lagging", [400 - number, 400, 399])
        self.api.commit("g7", "other", [0])
        self.api.join("g7", "lagging")
        self.api.join("queue", "paid", "ShareGroup")
        groups = by("group_id", self.api.get("group-lags")["groups"])
        self.assertEqual([groups["g7"][key] for key in ("lag", "member_count", "topics")], [8 + 3 * 400, 1, ["lagging", "other"]])
        self.assertEqual([groups["queue"][key] for key in ("type", "member_count")], ["share", 1])
        self.assertEqual({row["group_id"]: row["lag"] for row in self.api.get("group-lags", topic="lagging")["groups"]},
                         {f"g{number}": number + 1 for number in range(330)})

    def test_chosen_partitions_are_reset_after_a_preview(self) -> None:
        self.api.commit("reset", "other", [1, 2, 3])
        reset = {"to": "latest", "topic": "other", "partitions": [0, 2]}
        for is_dry_run, offsets in ((True, [1, 2, 3]), (False, [400, 2, 400])):
            result = self.api.must("POST", "groups/reset/offsets", {**reset, "is_dry_run": is_dry_run})
            self.assertEqual(moves(result), [(0, 1, 400), (2, 3, 400)])
            self.assertEqual([row["offset"] for row in self.api.get("groups/reset")["offsets"]], offsets)
        self.assertIn("topic is required", self.api.call("POST", "groups/reset/offsets", {**reset, "topic": None})[1]["error"])

    def test_records_are_deleted(self) -> None:
        now, path = int(time.time() * 1000), "topics/trimmed/records"
        for partition, age in ((0, 9000), (0, 0), (1, 9000), (2, 0)):
            self.api.produce("trimmed", partition, [b"v"] * 5, now - age)
        for wrong, cause in (({}, "before is required"), ({"before": "offset", "value": 6}, "Partition 1 ends at offset 5"),
                             ({"before": "time"}, "value is required"), ({"before": "end", "partitions": []}, "at least one"),
                             ({"before": "end", "partitions": [2**32]}, "numbers of"),
                             ({"before": "end", "partitions": [0, 3]}, "no partition 3")):
            self.assertIn(cause, self.api.call("DELETE", path, wrong)[1]["error"])
        for body, expected in (({"before": "end", "is_dry_run": True}, [(0, 0, 10), (1, 0, 5), (2, 0, 5)]),
                               ({"before": "offset", "value": 2, "partitions": [0]}, [(0, 0, 2)]),
                               ({"before": "time", "value": now}, [(0, 2, 5), (1, 0, 5), (2, 0, 0)])):
            self.assertEqual(moves(self.api.must("DELETE", path, body)), expected)
        self.assertEqual([row["start_offset"] for row in self.api.get("topics/trimmed")["partitions"]], [5, 5, 0])
        self.api.must("POST", "topics", {"name": "compacted", "configs": {"cleanup.policy": "compact"}})
        self.assertIn("cleanup.policy", self.api.call("DELETE", "topics/compacted/records", {"before": "end"})[1]["error"])

    def test_topics_have_sizes_and_described_settings(self) -> None:
        on_disk = sum(file.stat().st_size for node in self.api.nodes for file in node.data.glob("other-*/*.log"))
        self.assertEqual(by("name", self.api.get("topic-sizes")["topics"])["other"]["size_bytes"], on_disk)
        for path, key, default in (("topics/other", "retention.ms", "604800000"), ("brokers/2", "min.insync.replicas", "1")):
            config = by("name", self.api.get(f"{path}/configs")["configs"])[key]
            self.assertEqual((config["default"], bool(config["description"])), (default, True))

    def test_open_transactions_are_preferred(self) -> None:
        for number in range(9):
            self.api.add_producer(f"idle-{number}")
        self.api.add_producer("open", "paid")
        result = self.api.get("transactions", limit=1)
        found = by("transactional_id", result["transactions"])
        self.assertEqual((result["count"], [name for name, row in found.items() if row["open_ms"] is not None]), (10, ["open"]))
        self.assertLessEqual(len(found), 3)
        self.assertEqual(found["open"]["topics"], [{"topic": "paid", "partitions": [0]}])

    def test_traffic_includes_other_brokers(self) -> None:
        def is_measured() -> bool:
            self.api.produce("rated", 1, [b"v" * 1000])
            rates, = self.api.get("topic-rates", topic="rated")["topics"]
            points = self.api.get("cluster/traffic")["points"]
            return bool(rates["bytes_in"] > 0 and points and points[-1]["bytes_in"] >= rates["bytes_in"] and points[-1]["produce_p99_us"])

        eventually("the traffic of broker 2 is shown by node 1", is_measured, pause=0.2)
        traffic = self.api.get("cluster/traffic")
        self.assertEqual(traffic["broker_count"], 2)
        self.assertRegex(traffic["warnings"][0], "broker 3 .*muir.admin.listener")
        last = traffic["points"][-1]["time"]
        self.assertEqual([point for point in self.api.get("cluster/traffic", after=last)["points"] if point["time"] <= last], [])


class Sick(unittest.TestCase):
    def test_the_other_brokers_are_shown_while_one_hangs(self) -> None:
        api = ConsoleCluster(self.enterContext(contextlib.ExitStack()))
        for node in api.nodes:
            node.settings["muir.fast.failure.detection"] = "false"
        api.start()
        api.create_topics(["logs"], 3)
        for number in range(3):
            api.produce("logs", number, [b"v"] * 10)
            api.commit(f"g{number}", "logs", [0, 0, 0])
        sick = api.nodes[1 if api.get("cluster")["quorum"]["leader_id"] == 3 else 2]
        freeze(sick.process.pid)
        api.move("logs", 0, [sick.node_id])
        eventually("the move is known", lambda: len(api.clients[0].must("Metadata", topics=[{"name": "logs"}]).topics[0]
                                                    .partitions[0].replica_nodes) == 2)
        paths = ("topics/logs", "topic-sizes", "topic-rates", "group-lags", "cluster/traffic", "transactions", "reassignments", "log-dirs")
        with ThreadPoolExecutor(len(paths) + 1) as threads:
            deletion = threads.submit(api.call, "DELETE", "topics/logs/records", {"before": "end"})
            pages = dict(zip(paths, threads.map(api.get, paths), strict=True))
        for path, page in pages.items():
            self.assertIn(sick.address, " ".join(page["warnings"]), path)
        self.assertEqual([row["end_offset"] for row in pages["topics/logs"]["partitions"]].count(10), 2)
        self.assertTrue(by("name", pages["topic-sizes"]["topics"])["logs"]["is_partial"])
        self.assertEqual({(row["lag"], row["is_partial"]) for row in pages["group-lags"]["groups"]}, {(20, True)})
        self.assertEqual([(row["adding"], row["removing"]) for row in pages["reassignments"]["reassignments"]], [([sick.node_id], [1])])
        self.assertEqual(deletion.result()[0], 502)
        self.assertEqual(moves(api.must("DELETE", "topics/logs/records", {"before": "end", "partitions": [0], "is_dry_run": True})),
                         [(0, 0, 10)])


if __name__ == "__main__":
    unittest.main()
