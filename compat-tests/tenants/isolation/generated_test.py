#!/usr/bin/env python3
# test compat/isolation/generated/broker tier=deep seconds=600: {} broker
# test compat/isolation/generated/proxy tier=deep seconds=600: {} proxy
"""Sends every request of every version, generated from the schemas, as one tenant while others own the objects."""

import collections
import sys
from typing import Any

from harness.schema_client import errors_in
from harness.schema_messages import APIS, Api
from harness.tenants.belongings import MEMBER, Objects, create_newer_groups, remove_everything
from tenants.isolation.cluster_run import COMMON
from tenants.isolation.fillings import MATCHING_PATTERNS, PATTERNS, Requests
from tenants.isolation.isolation_case import IsolationCase, main
from tenants.isolation.masks import MASKS

# These requests delete or end the attacker's own objects, so each version gets new ones.
DESTRUCTIVE = {"DeleteTopics", "LeaveGroup", "InitProducerId", "EndTxn", "CreatePartitions"}

# Without --long, each version below the highest gets only this fraction of the requests with one foreign value.
SHORT_STEP = 8

counts: collections.Counter[str] = collections.Counter()


class EveryRequest(IsolationCase):
    """Has one test for each API."""

    def send_all(self, api: Api) -> None:
        served = [version for version in api.versions if version in self.client.advertised.get(api.name, ())]
        for version in api.versions:
            if version not in served:
                self.send_unadvertised(api, version)
                continue
            if version == served[0] or api.name in DESTRUCTIVE:
                self.prepare(api)
            step = 1 if self.is_long or version == served[-1] else SHORT_STEP
            requests = Requests(self.cluster, self.own, api, version).all(step)
            responses = [self.send(api, version, request) for request in requests]
            self.assertTrue(any(responses), f"version {version} closes the connection on every request")
            self.count("advertised versions", 1)
            self.count("requests", len(responses))
            self.count("responses without an error", sum(one is not None and not errors_in(one) for one in responses))
        self.count("advertised APIs" if served else "other APIs", 1)

    def prepare(self, api: Api) -> None:
        remove_everything(self.client)
        own = self.create_own()
        create_newer_groups(self.client, COMMON)
        if api.name == "JoinGroup":  # A rebalance would wait for this member.
            self.must("LeaveGroup", group_id=COMMON, members=[{"member_id": own.member_id}])
            own.member_id = ""
        if api.name in ("ShareFetch", "ShareAcknowledge"):  # Kafka loads a share partition in the background.
            self.client.until(lambda response: response.responses and not errors_in(response), "ShareFetch",
                              group_id=f"{COMMON}-share", member_id=MEMBER, max_bytes=1, max_records=1, batch_size=1,
                              topics=[{"topic_id": own.topic_id, "partitions": [{}]}])

    def send(self, api: Api, version: int, request: dict[str, Any]) -> Any:
        if pattern := request.get("subscribed_topic_regex"):
            # Kafka resolves patterns in the background.  With a group for each, the epochs do not depend on when.
            request |= {"group_id": f"pattern-{PATTERNS.index(pattern)}", "subscribed_topic_names": []}
            if pattern in MATCHING_PATTERNS:
                return self.client.until(lambda response: response.assignment.topic_partitions, api.name, version,
                                         **request)
        response = self.call(api.name, version, **request)
        if api.name == "JoinGroup" and response and response.error_code in ("NONE", "MEMBER_ID_REQUIRED"):
            self.call("DescribeGroups", groups=[request["group_id"]])
            self.must("LeaveGroup", group_id=request["group_id"], members=[{"member_id": response.member_id}])
        return response

    def send_unadvertised(self, api: Api, version: int) -> None:
        for request in Requests(self.cluster, Objects(COMMON, bytes(16)), api, version).few():
            response = self.call(api.name, version, **request)
            if api.name == "ApiVersions":
                self.assertEqual(response.error_code, "UNSUPPORTED_VERSION")
            else:
                self.assert_refused(response)
            self.count("requests", 1)
        self.count("other versions", 1)

    def count(self, what: str, amount: int) -> None:
        if self.cluster.has_others:
            counts[what] += amount


for each in APIS.values():
    setattr(EveryRequest, f"test_{each.key:02}_{each.name}", lambda self, api=each: self.send_all(api))

if __name__ == "__main__":
    status = main(__doc__, [EveryRequest])
    print("generated in each run:", ", ".join(f"{amount} {what}" for what, amount in sorted(counts.items())))
    print("\n".join(f"masked: {mask} ({reason})" for mask, reason in MASKS.items()))
    sys.exit(status)
