#!/usr/bin/env python3
# test compat/old-versions/differential tier=deep seconds=300 cpus=1
"""Sends the versions that Kafka 4.0 has removed to Apache Kafka 3.9 and to Muir, and compares the decoded responses.

  differential_test.py [--print] [CASE ...]      --print shows Kafka's responses
"""

import argparse
import contextlib
import pathlib
import re
import sys
import tempfile
import typing
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from harness.differential.comparing import fields_that_differ, shown
from harness.security.sasl_broker import SaslBroker
from protocol.old_versions import admin_cases, fetch_cases, offset_cases, produce_cases
from harness.old_versions.messages import OLD_VERSIONS
from harness.old_versions.session import Session

Case = Callable[[Session], None]
Transcript = dict[str, Any]

CASES: list[Case] = [*produce_cases.CASES, *fetch_cases.CASES, *offset_cases.CASES, *admin_cases.CASES]
SETTINGS = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users": "User:ANONYMOUS;User:alice",
    "delegation.token.secret.key": "secret", "auto.create.topics.enable": "false", "log.retention.ms": -1,
    "log.cleaner.backoff.ms": 50, "log.cleaner.dedupe.buffer.size": 4 << 20, "group.initial.rebalance.delay.ms": 0,
    "offsets.topic.num.partitions": 1, "offsets.retention.check.interval.ms": 100, "transaction.state.log.num.partitions": 1}


class Deviation(typing.NamedTuple):
    """A difference on purpose.  Each field is a regular expression for the whole text."""
    step: str
    path: str
    kafka: str
    muir: str


DEVIATIONS = [
    # Kafka does not catch the exceptions of its parsers.
    Deviation("Produce .*", r".*\.error_code", "UNKNOWN_SERVER_ERROR", "CORRUPT_MESSAGE|INVALID_RECORD|INVALID_TIMESTAMP"),
    Deviation("ListOffsets v0: at most -1", r".*\.error_code", "UNKNOWN_SERVER_ERROR", "NONE|INVALID_REQUEST"),
    # With Kafka, this consumer never passes the marker.
    Deviation("Fetch v.: the limit ends (in|after) the marker", r".*\.records\[0\]", r"\(nothing\)", "@6 .*"),
    # Muir accepts this setting and drops it.
    Deviation("Fetch v.: message.downconversion.enable=false", ".*", r"UNSUPPORTED_VERSION|-1|\(nothing\)", "NONE|1|@0 .*"),
    # Muir accepts these, and Kafka rejects them.
    Deviation("Produce .*: format 1, (wrapper: the offset -?1|.*, the time is -2)", ".*",
              r"INVALID_RECORD|UNKNOWN_SERVER_ERROR|-1|\(nothing\)", r"NONE|0|now|\{'codec'.*"),
    Deviation("Fetch v.: the replica id of an unknown broker", ".*", r"NOT_LEADER_OR_FOLLOWER|-1|\(nothing\)", "NONE|2|@1 .*"),
    # Both reject these, but Muir has found another reason first.
    Deviation("Produce .*, a message of 1001 bytes with a wrong CRC", r".*\.error_code", "MESSAGE_TOO_LARGE", "CORRUPT_MESSAGE"),
    Deviation("Offset(Commit|Fetch) v0: denied.*", r".*\.error_code", "(GROUP|TOPIC)_AUTHORIZATION_FAILED", "UNSUPPORTED_VERSION"),
    # Only brokers have sent the removed versions of these.
    Deviation("ApiVersions v.: the minimum of OffsetForLeaderEpoch", "", "0", "2"),
    Deviation("ApiVersions v.: the minimum of WriteTxnMarkers", "", "0", "1"),
    # Kafka's message has the addresses of Java objects.
    Deviation(".*Acls v0: denied", r".*\.error_message", r"Request Request\(.* is not authorized\.", r"Request needs \w+ permission\."),
    # Muir has the message of Kafka 4.
    Deviation("CreateTopics v1: too many replicas", r".*\.error_message", r"Unable to replicate .* are registered\.",
              r"Unable to replicate .* are registered or some brokers have all their log directories cordoned\."),
]


def play(address: str, sasl_address: str, cases: Sequence[Case], is_kafka: bool) -> tuple[Transcript, list[str]]:
    """Returns the outcomes by their labels, and the cases that have not reached their end."""
    failures = []
    with Session(address, sasl_address) as session:
        session.drops_repeats = is_kafka
        session.until_ok("FindCoordinator", 0, key="any")
        session.until_ok("OffsetFetch", 2, group_id="any", topics=None)
        for case in cases:
            try:
                case(session)
            except (AssertionError, OSError, ValueError) as error:
                failures.append(f"{case.__name__} failed with {'Kafka' if is_kafka else 'Muir'}: {shown(error)}")
                session.close()
        return session.transcript, failures


def differences(kafka: Transcript, muir: Transcript) -> Iterator[str]:
    for step in (step for step in kafka if step in muir):  # A step is missing only if its case has failed.
        for path, theirs, ours in fields_that_differ(kafka[step], muir[step]):
            if not any(all(map(re.fullmatch, known, (step, path, str(theirs), str(ours)))) for known in DEVIATIONS):
                yield f"{step} {path}\n    kafka {shown(theirs)}\n    muir  {shown(ours)}"


def untested_versions(kafka: Transcript) -> list[str]:
    tested = {re.split(":| to ", step)[0] for step in kafka}
    return [f"no step has {api} v{one}" for api, versions in OLD_VERSIONS.items() for one in versions if f"{api} v{one}" not in tested]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--print", action="store_true")
    parser.add_argument("cases", nargs="*")
    options = parser.parse_args()
    by_name = {case.__name__: case for case in CASES}
    cases = [by_name[name] for name in options.cases] or CASES
    with contextlib.ExitStack() as stack:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="old-versions-")))
        kafka = SaslBroker(folder / "kafka", "kafka-3.9", SETTINGS)
        # Several shards divide the limits of a Fetch among them, in every version.  features_test.py has several.
        muir = SaslBroker(folder / "muir", "muir", SETTINGS | {"muir.shards": 1})
        stack.callback(kafka.kill)
        kafka.format()
        kafka.launch()  # Kafka starts while Muir plays.
        with muir:
            ours, our_failures = play(muir.address, muir.sasl_address, cases, is_kafka=False)
        kafka.wait_until_ready()
        theirs, their_failures = play(kafka.address, kafka.sasl_address, cases, is_kafka=True)
    if options.print:
        print("\n".join(f"{step} => {outcome}" for step, outcome in theirs.items()))
    problems = [*differences(theirs, ours), *their_failures, *our_failures, *([] if options.cases else untested_versions(theirs))]
    print(*problems, f"{len(theirs)} steps, {len(problems)} problems", sep="\n")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
