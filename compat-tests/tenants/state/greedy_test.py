#!/usr/bin/env python3
# test compat/tenants/state/greedy tier=deep seconds=600 cpus=1
"""A greedy tenant repeats each API with new names and the largest accepted fields.  The broker's resources level off."""

import argparse
import concurrent.futures
import contextlib
import pathlib
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from typing import NamedTuple

from harness.confinement import Group
from harness.schema_client import Client, call_once, errors_in
from harness.tenants.belongings import fetch, offsets, produce
from harness.old_versions.compressors import GZIP
from harness.old_versions.messages import decoded, frame
from harness.old_versions.records import message, message_set
from harness.old_versions.session import Session, produce_request, wanted
from tenants.state.greedy_requests import GreedyRequests
from tenants.state.state_host import MIB, TOPIC, StateHost, prepare_topic

MEMORY_BYTES = 512 * MIB
STATE_BYTES, STORED_BYTES, PARTITIONS_MAX = 2 * MIB, MIB // 4, 16
# A tenant without super users has no ACLs.  At the default rate of changes, large requests wait for seconds each.
COMMON = ("super.users=User:ANONYMOUS", "max.changes.per.second=1000000")
LIMITS = (f"max.state.bytes={STATE_BYTES}", f"max.stored.bytes={STORED_BYTES}", f"max.partitions={PARTITIONS_MAX}",
          "max.produce.bytes.per.second=1000000", "topic.segment.ms=1", *COMMON)
# The defaults of a broker with MEMORY_BYTES.
SETTINGS = {"queued.max.request.bytes": str(MEMORY_BYTES // 4), "muir.decoded.request.max.bytes": str(MEMORY_BYTES // 16),
            "muir.held.response.max.bytes": str(MEMORY_BYTES // 8), "muir.undelete.retention.ms": "86400000"}
# The members of earlier tenants must not expire, and write tombstones, while another API is measured.
SETTINGS |= {f"group.{kind}.{key}": "3600000" for kind in ("consumer", "share", "streams")
             for key in ("session.timeout.ms", "max.session.timeout.ms")}

# These APIs add to what a broker keeps.  Each must succeed at first, and then be rejected.
KEEPING = {"Produce", "Fetch", "Metadata", "OffsetCommit", "JoinGroup", "SyncGroup", "CreateTopics", "CreatePartitions",
           "InitProducerId", "AddPartitionsToTxn", "AddOffsetsToTxn", "TxnOffsetCommit", "EndTxn", "CreateAcls", "AlterConfigs",
           "IncrementalAlterConfigs", "AlterClientQuotas", "AlterUserScramCredentials", "ConsumerGroupHeartbeat",
           "ShareGroupHeartbeat", "ShareFetch", "AlterShareGroupOffsets", "StreamsGroupHeartbeat",
           "StreamsGroupTopologyDescriptionUpdate"}
ABOUT_ACCESS = {"CreateAcls", "AlterClientQuotas", "AlterUserScramCredentials"}  # Each request reads all that exist.
REQUESTS_MAX = 10_000
QUIET_ROUNDS = 100


class Resources(NamedTuple):
    memory: int
    disk: int
    files: int
    metadata: int

    def since(self, before: "Resources") -> "Resources":
        return Resources(*(now - then for now, then in zip(self, before, strict=True)))


# What may be added after the first rejection: buffers, the allocator's reserves, and the neighbour's records.
NOISE = Resources(memory=8 * MIB, disk=MIB, files=16, metadata=MIB // 8)
BOUNDS = Resources(memory=3 * STATE_BYTES + NOISE.memory, disk=STORED_BYTES + 2 * STATE_BYTES + NOISE.disk,
                   files=8 * PARTITIONS_MAX + STORED_BYTES // 1024, metadata=STATE_BYTES + NOISE.metadata)
# Small ACLs, users and quotas are bounded by their fixed number, 10,000, and not by max.state.bytes.
SMALL_ACCESS_BOUNDS = BOUNDS._replace(memory=10_000 * 4096)


def memory_of(host: StateHost, figure: str) -> int:
    lines = pathlib.Path(f"/proc/{host.broker.process.pid}/status").read_text().splitlines()
    return next(int(line.split()[1]) * 1024 for line in lines if line.startswith(f"{figure}:"))


def measure(host: StateHost) -> Resources:
    sizes = {}
    for file in host.broker.data.glob("*/*"):
        with contextlib.suppress(FileNotFoundError):
            status = file.stat()
            sizes[file] = min(status.st_size, status.st_blocks * 512)
    metadata = sum(size for file, size in sizes.items() if file.parent.name.startswith("__cluster_metadata") and file.suffix == ".log")
    return Resources(memory_of(host, "RssAnon"), sum(size for file, size in sizes.items() if file.suffix != ".checkpoint"),
                     len(sizes), metadata)


def neighbour_round(client: Client, number: int) -> Iterator[float]:
    """Yields the seconds of each request.  None is repeated, so even an error that clients retry fails the test."""
    latest = fetch(TOPIC)
    latest["topics"][0]["partitions"][0]["partition_max_bytes"] = 1
    for api, version, request in (("Produce", 12, produce(TOPIC)), ("Fetch", 12, latest), ("Metadata", 12, {"topics": None}),
                                  ("OffsetCommit", 9, {"group_id": f"group-{number % 1000}", "topics": offsets(TOPIC)})):
        began = time.monotonic()
        errors = errors_in(call_once(client.connection, api, version, **request))
        assert not errors, f"the neighbour's {api} failed: {errors}"
        yield time.monotonic() - began


def run_neighbour(client: Client, stop: threading.Event, rounds: int = sys.maxsize) -> float:
    """Returns the 99th percentile in milliseconds."""
    seconds: list[float] = []
    for number in range(rounds):
        seconds += neighbour_round(client, number)
        if stop.wait(0.02):
            break
    return 1000 * sorted(seconds)[len(seconds) * 99 // 100]


def exhaust(host: StateHost, client: Client, requests: GreedyRequests, repeats: int) -> Iterator[str]:
    """Sends requests until one is rejected, and then `repeats` more.  Yields what is wrong."""
    start, accepted = measure(host), 0
    limits = SMALL_ACCESS_BOUNDS if requests.name in ABOUT_ACCESS and not requests.sizes else BOUNDS
    errors: set[str] = set()
    while accepted < (REQUESTS_MAX if requests.name in KEEPING else repeats):
        if errors := requests.send(client, host.topic_id) - requests.usual_errors:
            break
        accepted += 1
        if accepted % 500 == 0 and measure(host).since(start).memory > limits.memory:
            break
    full = measure(host)
    for _ in range(repeats // 10 if requests.name in ABOUT_ACCESS else repeats):
        requests.send(client, host.topic_id)
    end = measure(host)
    total = end.since(start)
    print(f"{requests.name:38}{max(requests.sizes.values(), default=0):8}{accepted:9}{total.memory >> 10:11}{total.disk >> 10:9}"
          f"{total.files:6}{total.metadata >> 10:13}  {', '.join(sorted(errors))}", flush=True)
    if requests.name in KEEPING and not (accepted and errors):
        yield f"{requests.name}: {accepted} accepted, then {errors or 'no rejection'}; usual errors: {requests.usual_errors}"
    for when, added, bounds in (("in all", total, limits), ("at its limit", end.since(full), NOISE)):
        yield from (f"{requests.name}: {what} grew by {amount} {when}, more than {bound}"
                    for what, amount, bound in zip(Resources._fields, added, bounds, strict=True) if amount > bound)


def run_greedy(host: StateHost, apis: list[str], is_full: bool) -> Iterator[str]:
    client = host.next_tenant(f"max.state.bytes={32 * MIB}", *COMMON)
    generators = [GreedyRequests(name, client) for name in apis or client.advertised]
    for requests in generators:
        requests.find_sizes(client, host.topic_id)
    generators.sort(key=lambda requests: requests.name in KEEPING)
    if is_full:  # Many small objects show whether their overhead is counted.
        for large in [one for one in generators if one.name in KEEPING]:
            generators.append(GreedyRequests(large.name, client))
            generators[-1].usual_errors = large.usual_errors
            generators[-1].entries = 500
    print(f"{'API':38} largest accepted memory KiB disk KiB files metadata KiB  rejected with")
    for requests in generators:
        if requests.name in KEEPING or host.tenants == 1:  # A tenant at its limit would hide what the next API can add.
            client.close()
            client = host.next_tenant(*LIMITS)
        yield from exhaust(host, client, requests, 200 if is_full else 20)


def run_old_versions(host: StateHost, is_full: bool) -> Iterator[str]:
    """Writes and reads a compressed batch of 4 MiB in old formats, with a new and long client id in each request."""
    host.next_tenant(*COMMON).close()
    with Session(host.addresses["ONE"]) as session:
        session.append(TOPIC, message_set(1, GZIP, [bytes(4096)] * 1000), version=2)

        def repeat(numbers: range) -> Resources:
            for number in numbers:
                for api, version, request in (("Produce", 0, produce_request(TOPIC, message(0, b"a"))),
                                              ("Fetch", number % 4, {"topics": [wanted(TOPIC, limit=100_000 * (number % 50 == 0))]})):
                    named = frame(api, version, **request).replace(b"\0\3old", (30_000).to_bytes(2) + b"%030000d" % number, 1)
                    assert not errors_in(decoded(api, version, session.connection.call(named)))
            return measure(host)

        count = 5000 if is_full else 300
        full, end = repeat(range(count)), repeat(range(count, 2 * count))
    if end.since(full).memory > NOISE.memory:
        yield f"old versions: memory grew by {end.since(full).memory}"


@contextlib.contextmanager
def run_confined(host: StateHost) -> Iterator[None]:
    """Runs the broker in a control group with MEMORY_BYTES.  Without one, only its peak memory is checked."""
    with contextlib.ExitStack() as stack:
        try:
            group = Group("memory", "muir-greedy", MEMORY_BYTES)
            stack.callback(group.remove)
            starting = group.births()
        except OSError as error:
            print(f"the broker runs without a control group: {error}")
            starting = contextlib.nullcontext()
        with starting:
            stack.enter_context(host.broker)
        yield


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--full", action="store_true", help="repeat more often, and also with small fields")
    parser.add_argument("apis", nargs="*", help="only these, such as JoinGroup")
    given = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="greedy-") as directory:
        host = StateHost(pathlib.Path(directory), SETTINGS)
        with run_confined(host), concurrent.futures.ThreadPoolExecutor(1) as pool:
            host.create("neighbour", "listeners=TWO")
            neighbour, stop = host.client("TWO"), threading.Event()
            prepare_topic(neighbour)
            neighbour.must("ListGroups")
            # Without this topic, share state would be written later, while another API is measured.
            host.client().must("FindCoordinator", key_type=2, coordinator_keys=[f"any:{'A' * 22}:0"])
            quiet = run_neighbour(neighbour, stop, QUIET_ROUNDS)
            disturbed = pool.submit(run_neighbour, neighbour, stop)
            try:
                faults = list(run_greedy(host, given.apis, given.full))
                faults += [] if given.apis else run_old_versions(host, given.full)
            finally:
                stop.set()
            peak = memory_of(host, "VmHWM")
            print(f"the neighbour's p99: {quiet:.1f} ms quiet, {disturbed.result():.1f} ms beside the greedy tenant")
            print(f"peak memory with {host.tenants} greedy tenants: {peak >> 20} MiB of {MEMORY_BYTES >> 20}")
    print("\n".join(faults))
    return 1 if faults or peak > MEMORY_BYTES else 0


if __name__ == "__main__":
    sys.exit(main())
