"""Checks the history of a ClientLoad.  It has the events of harness/history/history.py, each with `who`, and these:

  opened    txn                  a spanning transaction has begun, and waits
  assigned                       a member has got partitions
  saved     partition offset     a member's commit is acknowledged
  shared    value                a member of a share group has received a record
  accepted  value                its acknowledgement is confirmed
  counted   run count value      a committed output of Kafka Streams; each run of the application reads all of them
  retried   error                librdkafka has asked the application to repeat a call
  stopped
"""

import collections
import re
import itertools
from collections.abc import Iterable, Iterator

from harness.history import check_transactions
from harness.history.history import FINAL, Event, History


def without_allowed_repeats(events: Iterable[Event]) -> Iterator[Event]:
    """A member that has joined again may read again what follows its last acknowledged commit."""
    saved: dict[tuple[str, str], int] = {}
    polled: dict[tuple[str, str, int], int] = {}
    joins: collections.Counter[str] = collections.Counter()
    for event in events:
        who = event["who"]
        if event["op"] == "assigned":
            joins[who] += 1
        elif event["op"] == "saved":
            saved[who, event["partition"]] = event["offset"]
        elif event["op"] == "poll" and "-member-" in who:
            key = who, event["partition"], event["offset"]
            is_repeat = polled.get(key, joins[who]) < joins[who]
            polled[key] = joins[who]
            if is_repeat and event["offset"] >= saved.get(key[:2], 0):
                continue
        yield event


def redeliveries(history: History) -> Iterator[str]:
    accepted = set()
    for event in history.events:
        if event["op"] == "accepted":
            accepted.add((event["who"], event["value"]))
        elif event["op"] == "shared" and (event["who"], event["value"]) in accepted:
            yield f"{event['who']} got {event['value']} again after it was accepted"


def wrong_counts(history: History) -> Iterator[str]:
    """Kafka Streams numbers the committed records of each producer from 1, in their order within each partition."""
    committed = {event["value"]: event for event in history.polls_of(FINAL)}
    counts: dict[tuple[str, ...], int] = {}
    offsets: dict[tuple[str, ...], int] = {}
    for event in history.by_op["counted"]:
        key = event["who"], event["run"], event["value"].split(":")[0]
        if event["count"] != counts.get(key, 0) + 1:
            yield f"{event['who']} gave {event['value']} the number {event['count']} after {counts.get(key, 0)}"
        counts[key] = event["count"]
        if (source := committed.get(event["value"])) is None:
            yield f"{event['who']} counted {event['value']}, which is not committed"
            continue
        if source["offset"] <= offsets.get((*key, source["partition"]), -1):
            yield f"{event['who']} counted {event['value']} twice or out of order"
        offsets[*key, source["partition"]] = source["offset"]


def unacknowledged(history: History) -> Iterator[str]:
    acknowledged = {event["value"] for event in history.by_op["ok"]}
    for record in history.records.values():
        if not record.transaction and record.value not in acknowledged:
            yield f"{record} was never acknowledged"


def complaints(events: Iterable[Event]) -> list[str]:
    history = History(events)
    found = check_transactions.complaints(history)
    more = [text for check in (redeliveries, wrong_counts, unacknowledged)
            for text in itertools.islice(check(history), check_transactions.SHOWN_MAX)]
    return [check_transactions.report(found), *more] if found else more


def noticed(events: Iterable[Event], since_ns: int) -> dict[str, set[str]]:
    """Returns what each application has seen: `rejoined`, `fatal`, and the names of errors."""
    found = collections.defaultdict(set)
    for event in events:
        if event["at"] >= since_ns and event["op"] in ("assigned", "broken", "error"):
            found[event["who"]].add({"assigned": "rejoined", "broken": "fatal"}.get(event["op"]) or event["error"])
    return dict(found)


def rejoined_after_rebootstrap(java_log: str) -> set[str]:
    """Returns the classic groups that a Java member has rebalanced because it dropped its own metadata.

    It bootstraps again when all its connections close (KIP-899), and can then take the empty metadata for a change.
    """
    after = java_log.partition("Rebootstrapping with")[2]
    return set(re.findall(r"groupId=(\S+)\] Request joining group due to: cached metadata .* to \(version\d+: \{[^=]+=\[\]", after))


def longest_waits_ms(events: Iterable[Event], begin_ns: int, end_ns: int) -> dict[str, int]:
    """Returns for each producer the longest time that a record or a transaction took, of those in progress in the period."""
    began: dict[str, int] = {}
    longest: dict[str, int] = {}
    for event in events:
        name = event.get("txn") or event.get("value")
        if event["op"] in ("begin", "send") and event["at"] <= end_ns and "-spanning-" not in event["who"]:
            began.setdefault(name, event["at"])
        elif event["op"] in ("ok", "committed", "aborted") and name in began and event["at"] >= begin_ns:
            longest[event["who"]] = max(longest.get(event["who"], 0), (event["at"] - began[name]) // 1_000_000)
    return dict(sorted(longest.items()))
