#!/usr/bin/env python3
# test compat/acl tier=deep seconds=600 cpus=1: {} {build}/trace_player
"""Plays every check of checks.py to Apache Kafka and to Muir, each operation allowed, denied and neither, by ACLs on the
name, a prefix and everything, and compares the answers: `acl_test.py PLAYER [--only WORDS]`.

There is no login here: a case is told from the others by the address that it comes from, 127.1.x.y, for which its ACLs are.
They are made while User:ANONYMOUS is a super user; then both brokers start again without one, on the same metadata.
"""

import argparse
import concurrent.futures
import pathlib
import sys
import tempfile

from harness.acl.acl_cases import (CASES_PER_TRACE, SETTINGS, Case, Comparison, administration, all_cases, cases_trace, loading,
                                   verdicts_that_change_nothing)
from harness.acl.checks import CLUSTER, GROUP, NEWER_GROUPS, OPERATIONS, TOPIC, TRANSACTIONAL_ID
from harness.broker_process import Broker
from harness.commands import try_muir
from harness.differential.playing import Player, Unplayable

EXPLAINED_EVERY = 5


def play(player, brokers, folder, name, text):
    trace = folder / f"{name}.trace"
    trace.write_text(text, encoding="utf-8")
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        return list(pool.map(lambda broker: player.play(broker.address, trace), brokers))


def explained_wrongly(address, cases):
    """Cases that `muir acl explain` decides otherwise than they are; it is asked on the running broker."""
    types = {TOPIC: "topic", GROUP: "group", CLUSTER: "cluster", TRANSACTIONAL_ID: "transactional-id"}
    for case in cases:
        done = try_muir("acl", "explain", "--bootstrap-server", address, "--principal", "User:ANONYMOUS", "--host", case.host,
                        "--operation", OPERATIONS[case.check.operation],
                        "--resource", f"{types[case.check.type]}:{case.name(case.check.type)}")
        allowed = case.verdict in ("allow", "all")
        word = "ALLOWED" if allowed else "DENIED"
        if done.returncode != (0 if allowed else 1) or not done.stdout.startswith(word):
            yield f"{case}: {done.stdout}{done.stderr}"


def run(player, cases, folder):
    brokers = [Broker(folder / kind, kind, {**SETTINGS, "super.users": "User:ANONYMOUS"}) for kind in ("kafka", "muir")]
    comparison = Comparison(cases)
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        try:
            list(pool.map(Broker.start, brokers))
            play(player, brokers, folder, "administration", administration(cases))
            list(pool.map(Broker.stop, brokers))
            for broker in brokers:
                broker.settings = SETTINGS
            list(pool.map(Broker.start, brokers))
            play(player, brokers, folder, "loading", loading(cases))
            for first in range(0, len(cases), CASES_PER_TRACE):
                some = cases[first:first + CASES_PER_TRACE]
                comparison.add(*play(player, brokers, folder, f"cases-{first}", cases_trace(some)))
            comparison.explained = cases[::EXPLAINED_EVERY]
            comparison.explained_wrongly = list(explained_wrongly(brokers[1].address, comparison.explained))
            comparison.audit = brokers[1].log.read_text(errors="replace").count(" is Denied operation = ")
        except Unplayable as complaint:
            for broker in brokers:
                print(f"-- {broker.kind}\n{broker.log_tail(15)}", file=sys.stderr)
            sys.exit(f"cannot be played: {complaint}")
        finally:
            for broker in brokers:
                broker.kill()
    return comparison


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("player")
    parser.add_argument("--only", default="", help="a part of the name of a check")
    options = parser.parse_args()
    cases = [Case(number, *what) for number, what in enumerate(all_cases(NEWER_GROUPS), 1)
             if options.only in what[0].name]
    with tempfile.TemporaryDirectory(prefix="acl-") as folder:
        comparison = run(Player(options.player), cases, pathlib.Path(folder))
    different = [case for case in cases if comparison.differing[case.number]]
    for case in different:
        print(f"DIFFERS {case}")
        for difference in comparison.differing[case.number]:
            print(f"  {difference}")
    silent = [case for case in cases if not comparison.answered[case.number]]
    vain = verdicts_that_change_nothing(cases, comparison)
    for name in vain:
        print(f"IN VAIN {name}: the same answer, allowed and denied")
    for wrong in comparison.explained_wrongly:
        print(f"EXPLAINED WRONGLY {wrong}")
    print(f"explained: {len(comparison.explained) - len(comparison.explained_wrongly)} of {len(comparison.explained)}; "
          f"denials in the audit log: {comparison.audit}")
    print(f"cases: {len(cases) - len(different) - len(silent)} of {len(cases)} equal")
    return 1 if different or silent or vain or comparison.explained_wrongly or not comparison.audit else 0


if __name__ == "__main__":
    sys.exit(main())
