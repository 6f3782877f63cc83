#!/usr/bin/env python3
# test compat/proxy-acl-matrix tier=deep seconds=600 cpus=1: {} {build}/trace_player
"""Plays the cases of compat-tests/harness/acl to a broker that has their ACLs, and to a proxy that has them, in front of a broker
without an authorizer.  Compares the responses, and the changes in the audit logs.  Each permission in the product's table of APIs
must have a case.  Both brokers are of the kind BROKER_KIND.
"""

import argparse
import concurrent.futures
import json
import pathlib
import re
import sys
import tempfile
from typing import Any

from harness.acl import acl_cases, checks
from harness.acl.acl_cases import ADMIN_HOST, ALLOW, CASES_PER_TRACE, SETTINGS, Case, Comparison
from harness.acl.checks import ALL, CHECKS, CLUSTER, DESCRIBE, GROUP, OPERATIONS, TOPIC, TRANSACTIONAL_ID
from harness.broker_process import Broker, default_kind
from harness.differential.playing import Player
from harness.proxy_process import Proxy
from proxy.acl.further_checks import FURTHER_CHECKS
from proxy.acl.tables import permissions_through_a_proxy

Responses = list[dict[str, Any]]

LITERAL, PREFIXED = 3, 4
TYPES = {TOPIC: "topic", GROUP: "group", CLUSTER: "cluster", TRANSACTIONAL_ID: "transactional-id"}
BROKER_SETTINGS = SETTINGS | {"share.coordinator.state.topic.replication.factor": "1",
                              "share.coordinator.state.topic.min.isr": "1",
                              "share.coordinator.state.topic.num.partitions": "1"}
CLIENT_HOST = re.compile(r'"clientHost": "[^"]*"')  # Not compared: the broker sees the address of the proxy.
AUTHORIZER = "authorizer.class.name"
# Creates the topic of the share coordinator, and waits until it is loaded.
WARM_UP = ("admin: AlterShareGroupOffsets v0 {groupId: warm-up, topics: [{topicName: warm-up, "
           "partitions: [{partitionIndex: 0, startOffset: 0}]}]} quiet within 30000 until ok\n")
# Kafka sends ListOffsets to itself to compute the lag of a share group.
ACL_OF_BROKER = "CreateAcls v3 {{creations: [{}]}} => NONE\n".format(
    acl_cases.acl_text((TOPIC, "*", LITERAL, "User:ANONYMOUS", DESCRIBE, ALLOW), acl_cases.BROKER_HOST))

# Where the client has the permission, the proxy must respond to these checks with POLICY_VIOLATION instead.
EXCEPTIONS = {
    "CreateAcls": "the proxy's ACLs are in its file",
    "DeleteAcls": "the proxy's ACLs are in its file",
    "AlterClientQuotas": "the proxy's quotas are in its file",
    "AlterUserScramCredentials": "the proxy's users are in its file",
}


def rules_of(cases: list[Case]) -> dict[str, str | int]:
    rules = [f"allow User:ANONYMOUS to all on cluster topic:* group:* transactional-id:* from {ADMIN_HOST}"]
    for case in cases:
        for type_, name, pattern, principal, operation, permission in case.acls():
            rules.append(f"{'allow' if permission == ALLOW else 'deny'} {principal} "
                         f"to {'all' if operation == ALL else OPERATIONS[operation]} "
                         f"on {TYPES[type_]}:{name}{'*' if pattern == PREFIXED else ''} from {case.acl_host}")
    return {f"muir.proxy.acl.{number}": rule for number, rule in enumerate(rules)}


class Side:
    """One of the two that are compared."""

    def __init__(self, player: Player, cases: list[Case], folder: pathlib.Path) -> None:
        self.player = player
        self.cases = cases
        self.folder = folder
        folder.mkdir()

    def play(self, address: str, text: str) -> Responses:
        trace = self.folder / "cases.trace"
        trace.write_text(text, encoding="utf-8")
        responses: Responses = json.loads(CLIENT_HOST.sub('"clientHost": ""', json.dumps(self.player.play(address, trace))))
        return responses

    def play_cases(self, address: str) -> Responses:
        self.play(address, acl_cases.loading(self.cases))
        self.play(address, f'admin: from "{ADMIN_HOST}"\nadmin: topic warm-up 1\n{WARM_UP}')
        traces = (acl_cases.cases_trace(self.cases[first:first + CASES_PER_TRACE])
                  for first in range(0, len(self.cases), CASES_PER_TRACE))
        return [response for trace in traces for response in self.play(address, trace)]

    def as_broker(self) -> Responses:
        with Broker(self.folder, settings=BROKER_SETTINGS | {"super.users": "User:ANONYMOUS"}) as broker:
            self.play(broker.address, acl_cases.administration(self.cases) + ACL_OF_BROKER)
        with Broker(self.folder, settings=BROKER_SETTINGS) as broker:
            return self.play_cases(broker.address)

    def as_proxy(self) -> Responses:
        settings = {key: value for key, value in BROKER_SETTINGS.items() if key != AUTHORIZER}
        without_acls = [line for line in acl_cases.administration(self.cases).splitlines() if "CreateAcls" not in line]
        with Broker(self.folder, settings=settings) as broker:
            self.play(broker.address, "\n".join(without_acls) + "\n")
        with Broker(self.folder, settings=settings) as broker:  # The other broker restarts too, which changes epochs.
            rules = rules_of(self.cases) | {AUTHORIZER: SETTINGS[AUTHORIZER], "unstable.api.versions.enable": "true"}
            with Proxy(self.folder / "proxy", broker.address, rules) as proxy:
                responses = self.play_cases(proxy.broker_address(broker.node_id))
                if " is Denied operation = " not in proxy.log.read_text(errors="replace"):
                    raise AssertionError("the proxy's audit log has no denial")
                return responses


def is_refused_as_documented(case: Case, of_proxy: Responses) -> bool:
    errors = [response["errors"] for response in of_proxy if response.get("label") == f"c{case.number:04}"]
    return case.check.name in EXCEPTIONS and case.verdict in ("allow", "all") and errors == [["POLICY_VIOLATION"]]


def report(cases: list[Case], of_broker: Responses, of_proxy: Responses) -> bool:
    comparison = Comparison(cases)
    comparison.add(of_broker, of_proxy)
    different = [case for case in cases if comparison.differing[case.number]]
    unexpected = [case for case in different if not is_refused_as_documented(case, of_proxy)]
    for case in different:
        print(f"DIFFERS {case}" if case in unexpected else f"exception {case}: {EXCEPTIONS[case.check.name]}")
        for difference in comparison.differing[case.number] if case in unexpected else []:
            print("  " + difference.replace("    kafka ", "    broker ").replace("    muir  ", "    proxy  "))
    silent = [case for case in cases if not comparison.answered[case.number]]
    vain = acl_cases.verdicts_that_change_nothing(cases, comparison)
    for name in vain:
        print(f"IN VAIN {name}: the same response, allowed and denied")
    print(f"cases: {len(cases) - len(different) - len(silent)} of {len(cases)} equal, "
          f"{len(different) - len(unexpected)} listed exceptions")
    return not (unexpected or silent or vain) and len(of_broker) == len(of_proxy)


def has_case_for_each_permission() -> bool:
    played = {(request.split()[0], one.type, one.operation) for one in CHECKS for request in one.requests}
    missing = [(api, type_, operation) for api, type_, operation in sorted(permissions_through_a_proxy())
               if (api, getattr(checks, type_), getattr(checks, operation)) not in played]
    for row in missing:
        print("NO CASE", *row)
    return not missing


def logs_the_same_changes(folder: pathlib.Path) -> bool:
    """The log leaves out rejected changes beyond a rate, and a proxy does not see whether a topic is created on demand."""
    def changes_in(log: str) -> set[str]:
        lines = re.findall(r"Change request=(\w+ .* outcome=SUCCESS .* host=127\.1\..*)", (folder / log).read_text(errors="replace"))
        return {line for line in lines if line.split()[0].title().replace("_", "") not in EXCEPTIONS and "on demand" not in line}

    of_broker, of_proxy = changes_in("broker/broker.log"), changes_in("proxied/proxy/proxy.log")
    for line in sorted(of_broker ^ of_proxy):
        print(f"ONLY THE {'BROKER' if line in of_broker else 'PROXY'} LOGS {line}")
    print(f"changes in the audit log: {len(of_broker & of_proxy)} equal")
    return of_broker == of_proxy


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("player")
    parser.add_argument("--only", nargs="+", default=[""], help="parts of the names of checks")
    options = parser.parse_args()
    is_muir = default_kind() == "muir"
    CHECKS.extend(FURTHER_CHECKS)
    cases = [Case(number, *what) for number, what in enumerate(acl_cases.all_cases(), 1)
             if any(part in what[0].name for part in options.only)]
    player = Player(options.player)
    with (tempfile.TemporaryDirectory(prefix="proxy-acl-") as folder,
          concurrent.futures.ThreadPoolExecutor(2 if is_muir else 1) as pool):
        of_broker = pool.submit(Side(player, cases, pathlib.Path(folder, "broker")).as_broker)
        of_proxy = pool.submit(Side(player, cases, pathlib.Path(folder, "proxied")).as_proxy)
        results = [report(cases, of_broker.result(), of_proxy.result()), has_case_for_each_permission(),
                   not is_muir or logs_the_same_changes(pathlib.Path(folder))]
        return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
