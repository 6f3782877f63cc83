"""Judges the history of the applications of java/MigrationLoad.java.

One line of JSON is an event, with `op` and `at`, a time in nanoseconds.  The producer's Nth record for partition P has the
value "P:N", and has to be at offset N.

  ok        partition offset value           acknowledged to the producer
  poll      reader partition offset value    for the reader "streams", `offset` is the number that the application has counted
  commit    reader partition offset          the group's commit is confirmed; `offset` is the next one to read
  accepted  partition offset                 the share group's acknowledgement is confirmed
  error     reader error                     a commit or an acknowledgement has failed, so its records may come again
  evicted   reader                           a coordinator has removed a member that had not left
  broken    who why                          what must not happen to a client
"""

import collections
import itertools
from collections.abc import Iterator, Sequence
from typing import Any

Event = dict[str, Any]
GROUPS, SHARE, STREAMS = ("classic", "consumer"), "share", "streams"
READERS = (*GROUPS, SHARE, STREAMS)


def complaints(events: Sequence[Event]) -> list[str]:
    """`events` are in the order of their times."""
    checks = (failures, misplaced, missed, out_of_turn, accepted_and_delivered)
    return [complaint for check in checks for complaint in check(events)]


def place(event: Event) -> str:
    return f"{event['partition']}@{event['offset']}"


def failures(events: Sequence[Event]) -> Iterator[str]:
    for event in events:
        if event["op"] == "broken":
            yield f"broken: {event['who']} at {event['at'] / 1e9:.1f} s: {event['why']}"
        elif event["op"] == "evicted":
            yield f"evicted: a member of {event['reader']} at {event['at'] / 1e9:.1f} s"


def misplaced(events: Sequence[Event]) -> Iterator[str]:
    """A record that is lost, stored twice or out of order in a log moves itself or the later ones to wrong offsets."""
    for event in events:
        if event["op"] in ("ok", "poll") and event["value"] != f"{event['partition']}:{event['offset']}":
            yield f"misplaced: {event.get('reader', 'the producer')} has {event['value']} at {place(event)}"


def missed(events: Sequence[Event]) -> Iterator[str]:
    acknowledged = {event["value"] for event in events if event["op"] == "ok"}
    for reader in READERS:
        polled = {event["value"] for event in events if event["op"] == "poll" and event["reader"] == reader}
        if missing := acknowledged - polled:
            yield f"lost: {reader} has not read {len(missing)} records, such as {min(missing)}"


def out_of_turn(events: Sequence[Event]) -> Iterator[str]:
    """A group skips nothing, and goes back no further than to its last confirmed commit.  Streams never goes back."""
    following: dict[tuple[str, int], int] = collections.defaultdict(int)
    committed: dict[tuple[str, int], int] = collections.defaultdict(int)
    for event in events:
        if event["op"] not in ("poll", "commit") or event["reader"] == SHARE:
            continue
        key = event["reader"], event["partition"]
        if event["op"] == "commit":
            committed[key] = event["offset"]
            continue
        lowest = following[key] if event["reader"] == STREAMS else committed[key]
        if event["offset"] < lowest:
            yield f"duplicate: {event['reader']} got {place(event)} again, and had finished all before {lowest}"
        elif event["offset"] > following[key]:
            yield f"skipped: {event['reader']} got {place(event)}, expected offset {following[key]}"
        following[key] = event["offset"] + 1


def accepted_and_delivered(events: Sequence[Event]) -> Iterator[str]:
    accepted = set()
    for event in events:
        if event["op"] == "accepted":
            accepted.add(place(event))
        elif event["op"] == "poll" and event["reader"] == SHARE and place(event) in accepted:
            yield f"duplicate: the share group got {place(event)} at {event['at'] / 1e9:.1f} s, after it was accepted"


def summary(events: Sequence[Event]) -> str:
    polls = collections.Counter((event["reader"], event["value"]) for event in events if event["op"] == "poll")
    again = collections.Counter(reader for (reader, _), count in polls.items() if count > 1)
    errors = collections.Counter(f"{event['error']} in {event['reader']}" for event in events if event["op"] == "error")
    return (f"{sum(event['op'] == 'ok' for event in events)} events acknowledged; delivered again: "
            + ", ".join(f"{again[reader]} to {reader}" for reader in READERS) + "; failed commits: "
            + (", ".join(f"{count} {error}" for error, count in errors.most_common()) or "none"))


def longest_pauses(events: Sequence[Event], begin_ns: int, end_ns: int) -> dict[int, float]:
    """Returns for each partition the most seconds between two acknowledgements, of which the later one is in the period."""
    times = collections.defaultdict(list)
    for event in events:
        if event["op"] == "ok":
            times[event["partition"]].append(event["at"])
    return {partition: max((at - before for before, at in itertools.pairwise(all_times) if begin_ns <= at < end_ns),
                           default=end_ns - begin_ns) / 1e9
            for partition, all_times in sorted(times.items())}
