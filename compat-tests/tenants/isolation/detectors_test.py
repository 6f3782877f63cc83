#!/usr/bin/env python3
# test compat/isolation/detectors tier=deep seconds=300
"""The isolation tests can fail: on the operator's listener, which hides nothing, each of their checks has findings."""

import pathlib
import re
import tempfile
import unittest

from harness.schema_messages import APIS
from harness.tenants.belongings import Objects
from tenants.isolation.cluster_run import COMMON, ClusterRun
from tenants.isolation.deployment import Deployment
from tenants.isolation.fillings import Requests

SENT = ("Metadata", "DescribeCluster", "DescribeLogDirs", "ListGroups", "DeleteRecords", "OffsetCommit")
# The attempts in the order of their numbers, so that none is lost unnoticed.
ATTEMPTS = """
list_all_topics describe_their_names use_their_topic_ids page_into_their_topics describe_the_cluster create_colliding_names
change_their_topics list_their_reassignments create_topics_automatically use_internal_topics read_names_in_error_messages
produce_to_their_topics fetch_by_their_session fetch_as_a_replica list_their_offsets produce_with_their_producer_id
describe_their_producers share_their_records list_all_groups describe_their_groups act_as_their_member
fetch_their_offsets_through_an_own_group change_their_offsets subscribe_by_a_pattern name_their_topics_in_nested_bytes
see_their_members_as_the_leader take_their_instance_id fence_their_producer add_their_partitions
commit_offsets_in_their_transaction end_their_transaction list_their_transactions send_requests_of_brokers
block_their_readers_by_an_open_transaction describe_their_configuration change_their_configuration reach_them_by_acls
list_or_change_their_users list_or_change_their_quotas use_delegation_tokens inspect_or_move_their_logs change_the_cluster
use_their_telemetry find_their_coordinator read_their_load_from_throttle_times read_metrics_or_logs pose_as_the_neighbour
read_old_bytes
""".split()


def findings_of(run: ClusterRun) -> list[str]:
    client = run.attacker()
    for api in (APIS[name] for name in SENT):
        for request in Requests(run, Objects(COMMON, bytes(16)), api, api.versions[-1]).all():
            client.call(api.name, **request)
    client.close()
    return run.findings("all")


class Detectors(unittest.TestCase):
    def test_every_check_has_findings_on_the_listener_of_the_operator(self) -> None:
        findings, run = [], None
        with tempfile.TemporaryDirectory(prefix="isolation-") as folder:
            deployment = Deployment(pathlib.Path(folder), "broker")
            for _ in range(2):
                try:
                    deployment.start(has_others=run is None)
                    run = ClusterRun(deployment, run, listener="PLAINTEXT")
                    findings += findings_of(run)
                finally:
                    deployment.stop()
        kinds = {re.match(r"leak of an? [^,]+|difference|damage", finding)[0] for finding in findings}
        leaks = ("neighbour's name", "operator's name", "real topic id", "cluster id", "host", "port", "rack",
                 "node id",
                 "directory")
        print(f"{len(findings)} findings on the operator's listener")
        self.assertLessEqual({"difference", "damage", *(f"leak of a {what}" for what in leaks)}, kinds)

    def test_each_attempt_has_its_test(self) -> None:
        sources = "".join(path.read_text(encoding="utf-8")
                          for path in pathlib.Path(__file__).parent.glob("*_attempts.py"))
        self.assertEqual([f"test_{number:02}_{name}" for number, name in enumerate(ATTEMPTS, 1)],
                         sorted(re.findall(r"def (test_\w+)", sources)))


if __name__ == "__main__":
    unittest.main()
