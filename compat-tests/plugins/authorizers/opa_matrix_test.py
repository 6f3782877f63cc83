#!/usr/bin/env python3
# test compat/opa-matrix tier=deep seconds=300 cpus=1: {} {build}/trace_player
"""Plays every check of every API to Muir under OPA, without a cache, and compares the responses with a reference.

The reference is Muir with the same rules as ACLs, which compat/acl compares with Apache Kafka, and OPA is a mock.  With
--with-kafka it is Apache Kafka with the plug-in and the same settings, and OPA is the real server.
"""

import argparse
import contextlib
import fnmatch
import json
import pathlib
import re
import sys
import tempfile
from typing import Any

from harness.acl import acl_cases, checks
from harness.acl.acl_cases import Case, Comparison
from harness.broker_process import Broker
from harness.differential.playing import Player
from harness.paths import ROOT
from plugins.authorizers.opa_servers import NOT_LOADED, Input, mock_opa, opa_settings, real_opa
from plugins.authorizers.plugin_jars import OPA_JARS, with_plugin

TYPES = {getattr(checks, name): name for name in ("TOPIC", "GROUP", "CLUSTER", "TRANSACTIONAL_ID")}
OPERATIONS = {getattr(checks, name): name for name in (
    "READ", "WRITE", "CREATE", "DELETE", "ALTER", "DESCRIBE", "CLUSTER_ACTION", "DESCRIBE_CONFIGS", "ALTER_CONFIGS",
    "IDEMPOTENT_WRITE", "TWO_PHASE_COMMIT")}
IMPLIED = {**dict.fromkeys(("READ", "WRITE", "DELETE", "ALTER"), "DESCRIBE"), "ALTER_CONFIGS": "DESCRIBE_CONFIGS"}
PREFIXED = 4
VARIANTS = (("allow", acl_cases.PREFIXED), ("deny", acl_cases.LITERAL))


def rules_of(case: Case) -> list[dict[str, Any]]:
    rules = []
    for type_, name, pattern, _, operation, permission in case.acls():
        operations = list(OPERATIONS.values()) if operation == checks.ALL else [OPERATIONS[operation]]
        allows = permission == acl_cases.ALLOW
        rules.append({"type": TYPES[type_], "names": name + "*" * (pattern == PREFIXED), "permission": "allow" if allows else "deny",
                      "operations": operations + [IMPLIED[one] for one in operations if allows and one in IMPLIED]})
    return rules


def decide(data: dict[str, Any], query: Input) -> bool:
    """Does what matrix.rego does."""
    host, resource = query["requestContext"]["clientAddress"], query["action"]["resourcePattern"]
    return host in data["operators"] or {"allow"} == {
        acl["permission"] for acl in data["acls"][host]
        if acl["type"] == resource["resourceType"] and query["action"]["operation"] in acl["operations"]
        and (fnmatch.fnmatchcase(resource["name"], acl["names"]) or (resource["patternType"], acl["permission"]) == ("PREFIXED", "allow"))}


def responses_of(player: Player, broker: Broker, cases: list[Case]) -> list[Any]:
    def play(text: str) -> list[Any]:
        trace = broker.directory / "requests.trace"
        # Only a request without a response waits for all of its time.
        trace.write_text(re.sub(rf"(?m)^(?!.*acks: 0)(.*){acl_cases.PATIENCE}$", rf"\1{acl_cases.PATIENCE_WITH_LISTS}", text))
        return list(player.play(broker.address, trace))

    settings, has_acls = broker.settings, "opa.authorizer.url" not in broker.settings
    broker.settings = {**settings, "super.users": "User:ANONYMOUS"}
    with broker:
        play("".join(line for line in acl_cases.administration(cases).splitlines(keepends=True) if has_acls or "CreateAcls" not in line))
    broker.settings = settings
    with broker:
        play(acl_cases.loading(cases))
        size = acl_cases.CASES_PER_TRACE
        return [one for first in range(0, len(cases), size) for one in play(acl_cases.cases_trace(cases[first:first + size]))]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("player", nargs="?", default=ROOT / "build" / "trace_player")
    parser.add_argument("--with-kafka", action="store_true")
    options = parser.parse_args()
    # opa_test.py has the requests about ACLs.
    rows = [(check, *variant) for check in checks.CHECKS + checks.NEWER_GROUPS if not check.name.endswith("Acls") for variant in VARIANTS]
    cases = [Case(number, *row) for number, row in enumerate(rows, 1)]
    data = {"operators": [f"/{acl_cases.ADMIN_HOST}", f"/{acl_cases.BROKER_HOST}"],
            "acls": {f"/{case.host}": rules_of(case) for case in cases}}
    comparison = Comparison(cases)
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="opa-")))
        (folder / "data.json").write_text(json.dumps(data))
        files = OPA_JARS / "matrix.rego", folder / "data.json"
        opa = real_opa(*files) if options.with_kafka else mock_opa(lambda query: decide(data, query))
        settings = {**acl_cases.SETTINGS, **opa_settings(stack.enter_context(opa), cache_maximum_size=0)}
        reference = Broker(folder / "reference", *(("kafka", settings) if options.with_kafka else ("muir", acl_cases.SETTINGS)))
        muir = Broker(folder / "muir", "muir", settings)
        comparison.add(*(responses_of(Player(options.player), with_plugin(one, OPA_JARS), cases) for one in (reference, muir)))
        problems = [line for line in muir.log.read_text().splitlines() if NOT_LOADED in line]
    wrong = [case for case in cases if comparison.differing[case.number] or not comparison.answered[case.number]]
    problems += [f"DIFFERS {case}\n  " + "\n  ".join(comparison.differing[case.number]) for case in wrong]
    denied = sum(any(acl_cases.refusals(errors) for errors, _ in comparison.answered[case.number]) for case in cases)
    print(*problems, f"cases: {len(cases) - len(wrong)} of {len(cases)} equal, {denied} with a denial", sep="\n")
    return 1 if problems or not denied else 0


if __name__ == "__main__":
    sys.exit(main())
