#!/usr/bin/env python3
# test compat/differential tier=deep seconds=400 cpus=1: {} {build}/trace_player
"""Plays the traces to Apache Kafka and to Muir and compares the answers: `differential_test.py PLAYER [--only TRACE ...]`.

Without names all traces are played, and the lists beside them are checked: may-differ.txt, known-differences.txt,
pending.txt, unreachable.txt, lessons.txt.  --kafka and --muir name brokers that run already.
"""

import argparse
import concurrent.futures
import contextlib
import pathlib
import re
import sys
import tempfile
import time

from harness.broker_process import Broker
from harness.differential.comparing import differences, surprises
from harness.differential.playing import Player, Unplayable
from harness.paths import ROOT
from protocol.differential.coverage import Coverage, handled_pairs
from protocol.differential.lists import KnownDifferences, lesson_complaints, pending_complaints

HERE = pathlib.Path(__file__).resolve().parent
TRACES_AT_ONCE = 3
# Small bounds, so that a trace can meet them.
SETTINGS = {
    "muir.old.clients.enable": "false",
    "log.retention.ms": "-1",  # The records of traces have timestamps of long ago.
    "offsets.topic.num.partitions": "2",
    "group.initial.rebalance.delay.ms": "300",
    "group.min.session.timeout.ms": "500",
    "group.max.session.timeout.ms": "60000",
    "group.max.size": "3",
    "transaction.state.log.num.partitions": "2",
    "transaction.abort.timed.out.transaction.cleanup.interval.ms": "200",
    "group.streams.initial.rebalance.delay.ms": "0",
    "group.share.min.record.lock.duration.ms": "1000",
    "share.coordinator.state.topic.num.partitions": "2",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    **{f"group.{kind}.{key}": value for kind in ("consumer", "share", "streams") for key, value in (
        ("assignment.interval.ms", "0"), ("min.heartbeat.interval.ms", "100"), ("min.session.timeout.ms", "500"),
        ("max.size", "3"))},
}
# The stages that begin with a restart, and the settings that each adds to those before.
RESTARTS = {
    "restarted": {
        "unstable.api.versions.enable": "true",
        "group.streams.topology.description.plugin.class":
            "org.apache.kafka.server.streams.InMemoryTopologyDescriptionPlugin",
        "errors.deadletterqueue.auto.create.topics.enable": "true",
    },
    "reconfigured": {
        "transaction.two.phase.commit.enable": "true",
        "transactional.id.expiration.ms": "10000",
        "transaction.remove.expired.transaction.cleanup.interval.ms": "200",
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        "allow.everyone.if.no.acl.found": "true",
        "group.consumer.migration.policy": "disabled",
        "group.share.max.share.sessions": "3",
    },
}


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("player")
    parser.add_argument("--only", nargs="+", default=[], metavar="TRACE", dest="traces")
    parser.add_argument("--kafka", metavar="ADDRESS")
    parser.add_argument("--muir", metavar="ADDRESS")
    return parser.parse_args()


class Brokers:
    """Kafka and Muir, each at the address that was given or started here; both start, and stop, at the same time."""

    def __init__(self, options, pool, folder):
        self.pool = pool
        self.own = [] if options.kafka else [Broker(folder / "kafka", "kafka", SETTINGS)]
        self.own += [] if options.muir else [Broker(folder / "muir", "muir", SETTINGS)]
        self.kafka, self.muir = options.kafka, options.muir

    def start(self):
        list(self.pool.map(Broker.start, self.own))
        for broker in self.own:
            setattr(self, broker.kind, broker.address)

    def restart(self, settings):
        """Starts both again with more settings.  False if somebody else started one of them."""
        if len(self.own) < 2:
            return False
        list(self.pool.map(Broker.stop, self.own))
        for broker in self.own:
            broker.settings = {**broker.settings, **settings}
        self.start()
        return True

    def kill(self):
        for broker in self.own:
            broker.kill()


@contextlib.contextmanager
def brokers(options, pool):
    with tempfile.TemporaryDirectory(prefix="differential-") as folder:
        both = Brokers(options, pool, pathlib.Path(folder))
        try:
            both.start()
            yield both
        finally:
            both.kill()


def advertised(player, address):
    """{API: (lowest version, highest)}; by names, as the traces have them."""
    answer = player.play(address, HERE / "advertised.trace")[0]["answer"]
    names = {}
    for line in (ROOT / "wire" / "schema").glob("*_request.schema"):
        for word in line.read_text(encoding="utf-8").splitlines():
            if word.startswith("request "):
                names[int(word.split()[3])] = word.split()[1].removesuffix("Request")
    return {names[api["apiKey"]]: (api["minVersion"], api["maxVersion"]) for api in answer["apiKeys"]}


def not_served(apis, served):
    return {api for api, version in apis if api not in served or not served[api][0] <= version <= served[api][1]}


class Run:
    """All traces of one run, and what came of them."""

    def __init__(self, player, brokers_):
        self.player, self.brokers = player, brokers_
        self.coverage, self.known, self.complaints, self.played = Coverage(), KnownDifferences(), [], []
        self.waiting = {}  # {trace: the APIs of it that Muir does not serve}

    def find_waiting(self, traces):
        served = advertised(self.player, self.brokers.muir)
        self.waiting |= {name: missing for name, apis in self.player.apis_of(traces).items() if (missing := not_served(apis, served))}

    def play_in_order(self, traces):
        for trace in traces:
            self.play(trace)

    def play(self, trace):
        is_pending = trace.stem in self.waiting
        try:
            theirs = self.player.play(self.brokers.kafka, trace)
            ours = None if is_pending else self.player.play(self.brokers.muir, trace)
        except Unplayable as complaint:
            self.complaints.append(str(complaint))
            return
        self.complaints += surprises(trace.stem, theirs)
        if is_pending:
            self.coverage.add_waiting(theirs)
            return
        self.coverage.add(theirs, ours)
        self.played.append(trace.stem)
        self.complaints += [str(found) for found in differences(trace.stem, theirs, ours) if not self.known.covers(found)]


STAGES = ("first", "", "last", *RESTARTS)


def stage_of(trace):
    """`first-*` is played before all others, alone; `last-*` after them, alone; the rest after a restart each."""
    return next((stage for stage in STAGES if stage and trace.stem.startswith(stage + "-")), "")


def sequences_of(traces):
    """Splits traces into sequences that may be played at the same time.

    Kafka verifies transactional writes in batches, and gives a whole batch the error codes of the version of its first
    request.  So all traces with transactional writes are one sequence.  It is the longest, and comes first.
    """
    write = re.compile(r"\b(Produce|TxnOffsetCommit) v\d+ (.|\n[ \t])*transactionalId: (?!null)")
    with_writes = [trace for trace in traces if write.search(trace.read_text(encoding="utf-8"))]
    return [with_writes, *([trace] for trace in traces if trace not in with_writes)]


def play_all(run, traces):
    by_stage = {stage: [trace for trace in traces if stage_of(trace) == stage] for stage in STAGES}
    with concurrent.futures.ThreadPoolExecutor(TRACES_AT_ONCE) as players:
        for stage in STAGES:
            if not by_stage[stage] or stage in RESTARTS and not run.brokers.restart(RESTARTS[stage]):
                continue
            run.find_waiting(by_stage[stage])
            sequences = sequences_of(by_stage[stage]) if stage == "" else [by_stage[stage]]
            list(players.map(run.play_in_order, sequences))


def selected(names):
    traces = sorted((HERE / "traces").glob("*.trace"))
    return [trace for trace in traces if not names or trace.stem in names]


def main():
    options = arguments()
    player, traces = Player(options.player), selected(options.traces)
    began = time.monotonic()
    player.apis_of(traces)  # Reports a trace that cannot be read before the brokers start.
    with concurrent.futures.ThreadPoolExecutor(TRACES_AT_ONCE + 2) as pool, brokers(options, pool) as both:
        pairs = pool.submit(handled_pairs)
        run = Run(player, both)
        started = time.monotonic()
        play_all(run, traces)
        ended = time.monotonic()
        line, uncovered = run.coverage.judge(pairs.result())
    if not options.traces:
        run.complaints += run.known.complaints(run.played) + pending_complaints(run.waiting) + uncovered
        run.complaints += lesson_complaints(traces)
    print("\n".join(run.complaints))
    print(f"{len(run.played)} traces played to both, {len(run.waiting)} to Kafka only; {line}; "
          f"{started - began:.1f} s to start, {ended - started:.1f} s to play; {len(run.complaints)} complaints")
    return 1 if run.complaints else 0


if __name__ == "__main__":
    sys.exit(main())
