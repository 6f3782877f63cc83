#pragma once

#include <chrono>
#include <memory>
#include <vector>

#include "server/coordinator/transaction/transaction_machine.h"
#include "wire/base/check.h"

namespace muir::server {

// Runs a TransactionMachine as its partition does, with a log in memory and a clock that the test moves.
class TransactionTestHarness {
 public:
  static constexpr std::string_view kId = "payments";
  static constexpr std::int32_t kTimeoutMs = 60'000;

  TransactionTestHarness() { restart(); }

  // Returns a new machine that has replayed the log.
  std::unique_ptr<TransactionMachine> load() {
    auto loaded = std::make_unique<TransactionMachine>(settings, [this] { return cluster_version; });
    for (std::size_t at = 0; at < log.size(); ++at) replay(*loaded, at, false);
    Effects effects;
    loaded->loaded(now, effects);
    return loaded;
  }
  void restart() { machine = load(); }

  ProducerGrant init(const InitCommand& command) {
    return grant([&](auto id, Effects& effects) { return machine->init_producer_id(command, id, now, effects); });
  }
  ProducerGrant init(std::optional<ProducerIdAndEpoch> expected = std::nullopt) {
    return init({kId, kTimeoutMs, expected});
  }

  wire::ErrorCode add(const TransactionalProducer& who, const PartitionSet& partitions = {{"orders", 0}}) {
    Effects effects;
    const wire::ErrorCode error = machine->add_partitions(who, partitions, now, effects);
    append(effects);
    return error;
  }

  ProducerGrant end(const TransactionalProducer& who, bool commits) {
    return grant([&](auto id, Effects& effects) { return machine->end_transaction(who, commits, id, now, effects); });
  }

  void complete(const PreparedTransaction& prepared) {
    grant([&](auto id, Effects& effects) { return machine->complete(prepared, id, now, effects); });
  }
  void complete_all() {
    for (const PreparedTransaction& prepared : machine->take_prepared()) complete(prepared);
  }

  // Moves the clock, and runs the timers that are due on the way.
  void advance(std::chrono::milliseconds time) {
    const Instant until = now.instant + time;
    while (*machine->next_deadline() <= until) {
      move_to(*machine->next_deadline());
      Effects effects;
      machine->tick(now, effects);
      append(effects);
    }
    move_to(until);
  }

  void append(const Effects& effects) {
    if (refuses_appends || effects.records.empty()) return;
    batch_sizes.push_back(effects.records.size());
    for (const CoordinatorRecord& record : effects.records) {
      log.push_back(record);
      replay(*machine, log.size() - 1, true);
    }
  }

  const TransactionMetadata& metadata() const { return machine->find(kId)->metadata; }

  TransactionSettings settings;
  TransactionVersion cluster_version = TransactionVersion::v2;
  Moment now{Instant{}, 1'700'000'000'000};
  std::vector<CoordinatorRecord> log;
  std::vector<std::size_t> batch_sizes;
  bool refuses_appends = false;
  std::unique_ptr<TransactionMachine> machine;

 private:
  template <class F>
  ProducerGrant grant(F decide) {
    Effects effects;
    ProducerGrant granted = decide(TransactionMachine::FreshId{}, effects);
    if (granted.needs_fresh_id) {
      CHECK(effects.records.empty());
      granted = decide(TransactionMachine::FreshId{next_producer_id_++}, effects);
    }
    append(effects);
    return granted;
  }

  void replay(TransactionMachine& into, std::size_t at, bool is_live) {
    ReplayedRecord record{Offset{static_cast<std::int64_t>(at)}, kNoProducerId, log[at].key, std::nullopt};
    if (log[at].value) record.value = ByteView(*log[at].value);
    CHECK(into.replay(record, is_live));
  }

  void move_to(Instant instant) {
    now.wall_ms += std::chrono::duration_cast<std::chrono::milliseconds>(instant - now.instant).count();
    now.instant = instant;
  }

  std::int64_t next_producer_id_ = 1000;
};

}  // namespace muir::server
