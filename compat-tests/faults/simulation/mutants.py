#!/usr/bin/env python3
"""Deliberate bugs, each of which the simulation or the history checker has to notice.  None is in the program.

mutants.py list                 prints NAME=SOURCE of each for the simulation
mutants.py list-transactions    the same of each for a broker, which faults/exactly_once/scripts_test.py runs
mutants.py write NAME OUTPUT    writes the source with the bug
mutants.py run PROGRAM SEEDS    runs a simulation that has a bug: fails unless it finds something wrong
"""

import pathlib
import subprocess
import sys
import typing

ROOT = pathlib.Path(__file__).resolve().parents[3]


class Mutant(typing.NamedTuple):
    source: str
    changes: dict[str, str]  # From text that occurs once in the source to the text that replaces it.


MUTANTS = {
    "acknowledges_before_replication": Mutant("storage/replication/partition_state.cc", {
        "if (high_watermark_ < end) return Commitment::waiting;": "if (log_end_ < end) return Commitment::waiting;"}),
    "commits_beyond_the_isr": Mutant("storage/replication/partition_state.cc", {
        "if (isr_.maximal_contains(broker) || about_to_join) committed = replica.end_offset();":
            "if (about_to_join && false) committed = replica.end_offset();"}),
    "trusts_stale_broker_epochs": Mutant("storage/replication/partition_state.cc", {
        "*alive_epoch > fetch.broker_epoch)": "*alive_epoch > fetch.broker_epoch && false)",
        "broker_epoch() > fetch.broker_epoch)": "broker_epoch() > fetch.broker_epoch && false)",
        "return *fetched_as == kAnyBrokerEpoch || *fetched_as == *alive_epoch;": "return true;",
        "proposal.isr.push_back({broker, epoch.value_or(kAnyBrokerEpoch)});":
            "proposal.isr.push_back({broker, epoch ? kAnyBrokerEpoch : kAnyBrokerEpoch});"}),
    "truncates_nothing": Mutant("storage/replication/truncation.cc", {
        "return {std::min({leader.end_offset, local->end_offset, local_end}), true};": "return {local_end, true};"}),
    "keeps_the_leader_epoch": Mutant("server/metadata/partition_registration.cc", {
        "next.leader_epoch = Epoch{leader_epoch.value + 1};": "next.leader_epoch = leader_epoch;"}),
    "forgets_its_vote": Mutant("server/kraft/quorum/metadata_quorum.cc", {
        "co_return co_await log_->persist(persist->election, voters.kraft_version(), voters.voters());":
            "static_cast<void>(persist);\n    static_cast<void>(voters);\n    co_return ok();"}),
    "loads_half_a_snapshot": Mutant("server/kraft/quorum/metadata_replay.cc", {
        "records(snapshot->records.begin(), snapshot->records.end());":
            "records(snapshot->records.begin(), snapshot->records.begin() + snapshot->records.size() / 2);"}),
    "stops_without_a_flush": Mutant("storage/log/log.cc", {
        "const auto flushed = co_await flusher_.flush_up_to(state_.log_end_offset);\n"
        "  if (!flushed) co_return flushed;\n  const auto flush = ": "const auto flush = "}),
    "commits_metadata_alone": Mutant("storage/raft/leader_state.cc", {
        "const Offset held_by_majority = ends[ends.size() / 2];": "const Offset held_by_majority = ends.front();"}),
}

TRANSACTION_MUTANTS = {
    "forgets_producers_at_restart": Mutant("storage/log/log_loader.cc", {
        "return replay.run().run_inline();":
            "const auto replayed = replay.run().run_inline();\n  log_.producers.clear(log_.log_end_offset);\n  return replayed;"}),
    "reads_beyond_the_stable_offset": Mutant("server/replica/partitions/partition_reader.cc", {
        "return core_.log->last_stable_offset();": "return core_.state.high_watermark();"}),
    "skips_abort_markers": Mutant("server/coordinator/host/marker_writer.cc", {
        "if (write.is_offsets_topic) {": "if (!write.marker.is_commit) co_return ErrorCode::NONE;\n  if (write.is_offsets_topic) {"}),
    "applies_markers_to_newer_epochs": Mutant("server/coordinator/host/transaction_marker.cc", {
        "OwnedBytes batch = record.to_batch(":
            "if (const auto* const known = partition.log().producers().find(marker.producer.id))\n"
            "    marker.producer.epoch = std::max(marker.producer.epoch, known->producer_epoch);\n"
            "  OwnedBytes batch = record.to_batch("}),
    "misplaces_duplicates": Mutant("storage/log/log_appender.cc", {"info.first_offset = original->first_offset();": ""}),
    # A coordinator responds while its record is only in its own log.
    "responds_before_the_append": Mutant("server/coordinator/host/state_machine_partition.cc", {
        "partition_->appender().await_committed(appended_end_,": "partition_->appender().await_committed(Offset{0},"}),
    "drops_pending_offsets_on_replay": Mutant("server/coordinator/host/state_machine_partition.cc", {
        "const ProducerId producer = batch.is_transactional() ?":
            "if (batch.is_transactional()) continue;\n    const ProducerId producer = batch.is_transactional() ?"}),
    "loses_the_aborted_index": Mutant("storage/log/segment_recovery.cc", {
        "producers.apply(changes, &aborted);": "producers.apply(changes);"}),
}


def mutated(name: str) -> str:
    mutant = (MUTANTS | TRANSACTION_MUTANTS)[name]
    text = (ROOT / mutant.source).read_text()
    for before, after in mutant.changes.items():
        assert text.count(before) == 1, f"{mutant.source} does not contain this once, so the mutant {name} needs a change: {before}"
        text = text.replace(before, after)
    return text


def is_noticed(program: str, seeds: str) -> bool:
    with subprocess.Popen([program, "0", seeds], stdout=subprocess.PIPE, text=True) as simulation:
        assert simulation.stdout is not None
        for line in simulation.stdout:
            print(line, end="")
            if line.startswith("seed "):
                simulation.kill()
                return True
        return simulation.wait() != 0  # A check of the program itself may have ended it.


def main() -> int:
    match sys.argv[1:]:
        case ["list" | "list-transactions" as which]:
            listed = MUTANTS if which == "list" else TRANSACTION_MUTANTS
            print(";".join(f"{name}={mutant.source}" for name, mutant in listed.items()), end="")
        case ["write", name, output]:
            pathlib.Path(output).parent.mkdir(exist_ok=True)
            pathlib.Path(output).write_text(mutated(name))
        case ["run", program, seeds]:
            return 0 if is_noticed(program, seeds) else 1
        case _:
            print(__doc__)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main())
