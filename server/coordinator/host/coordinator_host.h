#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "server/coordinator/host/coordinator_partitions.h"
#include "server/metadata/publishing/metadata_subscriber.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// The result of a coordinator's command.  `value` is valid only if `error` is NONE.
template <class Value>
struct CoordinatorOutcome {
  wire::ErrorCode error = wire::ErrorCode::NONE;
  Value value{};
};

// Runs one `Machine`, which is a StateMachine, on each partition of an internal topic that this broker leads.  A key,
// such as a group id, belongs to the partition that Java's hash of the key selects.
//
// execute(), execute_and_wait(), read() and for_each() may be called on any shard.  All other functions are called on
// the first shard, where the metadata is published.
template <class Machine>
class CoordinatorHost : public MetadataSubscriber {
 public:
  template <class Value>
  using Outcome = CoordinatorOutcome<Value>;

  // `replicas` outlives this.
  CoordinatorHost(HostedReplicas& replicas, NodeId node_id, CoordinatorPartitions::Settings settings,
                  std::function<std::unique_ptr<Machine>()> make_machine)
      : partitions_(replicas, node_id, std::move(settings), std::move(make_machine)) {}

  void serve_tenants(const TenantCache& tenants) { partitions_.serve_tenants(tenants); }
  void use_lease(MetadataLease& lease) { partitions_.use_lease(lease); }

  PartitionId partition_of(const MetadataImage& image, std::string_view key) const {
    return partitions_.partition_of(image, key);
  }
  NodeId coordinator_of(const MetadataImage& image, std::string_view key) const {
    return partitions_.coordinator_of(image, key);
  }

  // Calls `decide(Machine&, Moment, Effects&) -> R` on the shard of the coordinator for `key`, and returns when its
  // records are committed.  Fails with NOT_COORDINATOR, COORDINATOR_LOAD_IN_PROGRESS, the error of the log, or
  // POLICY_VIOLATION at the limit of a tenant.
  template <class F, class R = std::invoke_result_t<F&, Machine&, Moment, Effects&>>
  Task<Outcome<R>> execute(MetadataImagePtr image, std::string_view key, F decide, InTransaction transaction = {}) {
    const auto home = partitions_.find_home(*image, key);
    if (!home) co_return Outcome<R>{wire::ErrorCode::NOT_COORDINATOR, {}};
    auto there = [this, &home, key, &decide, &transaction] {
      return execute_at_home<F, R>(*home, key, decide, transaction);
    };
    co_return co_await call(partitions_.shard_of(*home), std::move(there));
  }

  // Like execute(), for a command whose response may come much later.  `decide(Machine&, Reply, Moment, Effects&)`
  // keeps the reply, and execute_and_wait() returns when the machine calls it.
  template <class R, class F>
  Task<Outcome<R>> execute_and_wait(MetadataImagePtr image, std::string_view key, F decide) {
    const auto home = partitions_.find_home(*image, key);
    if (!home) co_return Outcome<R>{wire::ErrorCode::NOT_COORDINATOR, {}};
    auto there = [this, &home, key, &decide] { return wait_at_home<R, F>(*home, key, decide); };
    co_return co_await call(partitions_.shard_of(*home), std::move(there));
  }

  // Like execute(), for `query(const Machine&) -> R`.  It is served also while too few replicas are in sync to commit,
  // and may be called twice (StateMachinePartition::read).
  template <class F, class R = std::invoke_result_t<F&, const Machine&>>
  Task<Outcome<R>> read(MetadataImagePtr image, std::string_view key, F query) {
    const auto home = partitions_.find_home(*image, key);
    if (!home) co_return Outcome<R>{wire::ErrorCode::NOT_COORDINATOR, {}};
    auto there = [this, &home, key, &query] { return read_at_home<F, R>(*home, key, query); };
    co_return co_await call(partitions_.shard_of(*home), std::move(there));
  }

  // Calls `read(const Machine&)` for each loaded machine, one after the other.  Returns false if one is still loading.
  Task<bool> for_each(std::function<void(const Machine&)> read) const {
    bool all_loaded = true;
    const auto visit = [&](StateMachinePartition& partition) { return read_one(partition, read, all_loaded); };
    co_await partitions_.for_each(visit);
    co_return all_loaded;
  }

  Task<void> apply(MetadataImagePtr image, const MetadataChanges& changes) override {
    co_await partitions_.follow(std::move(image), changes);
  }

  // Ends every wait.  Later commands fail with NOT_COORDINATOR.
  Task<void> stop() { return partitions_.stop(); }

  const CoordinatorPartitions& partitions() const { return partitions_; }

 protected:
  ~CoordinatorHost() = default;

  static Machine& machine_of(StateMachinePartition& partition) { return static_cast<Machine&>(partition.machine()); }

 private:
  static Task<void> read_one(StateMachinePartition& partition, const std::function<void(const Machine&)>& read,
                             bool& all_loaded) {
    if (partition.is_active()) read(machine_of(partition));
    if (partition.is_loading()) all_loaded = false;
    co_return;
  }

  template <class F, class R>
  Task<Outcome<R>> execute_at_home(const CoordinatorPartitions::Home& home, std::string_view key, F& decide,
                                   const InTransaction& transaction) {
    const auto hosted = co_await partitions_.find_serving(home, key);
    if (!hosted) co_return Outcome<R>{wire::ErrorCode::NOT_COORDINATOR, {}};
    Outcome<R> outcome;
    StateMachinePartition::Decide run = [&](Moment now, Effects& effects) {
      outcome.value = decide(machine_of(*hosted), now, effects);
    };
    outcome.error = co_await hosted->execute(std::move(run), transaction, key);
    co_return outcome;
  }

  template <class F, class R>
  Task<Outcome<R>> read_at_home(const CoordinatorPartitions::Home& home, std::string_view key, F& query) {
    const auto hosted = co_await partitions_.find_serving(home, key);
    if (!hosted) co_return Outcome<R>{wire::ErrorCode::NOT_COORDINATOR, {}};
    Outcome<R> outcome;
    StateMachinePartition::Read run = [&](const StateMachine& machine) {
      outcome.value = query(static_cast<const Machine&>(machine));
    };
    outcome.error = co_await hosted->read(std::move(run));
    co_return outcome;
  }

  template <class R, class F>
  Task<Outcome<R>> wait_at_home(const CoordinatorPartitions::Home& home, std::string_view key, F& decide) {
    const auto hosted = co_await partitions_.find_serving(home, key);
    if (!hosted) co_return Outcome<R>{wire::ErrorCode::NOT_COORDINATOR, {}};
    Completion<R> response;
    bool was_decided = false;
    StateMachinePartition::Decide run = [&](Moment now, Effects& effects) {
      was_decided = true;
      decide(machine_of(*hosted), [&response](R value) { response.complete(std::move(value)); }, now, effects);
    };
    const InTransaction none{};
    const wire::ErrorCode error = co_await hosted->execute(std::move(run), none, key);
    if (!was_decided) co_return Outcome<R>{error, {}};
    // The machine calls the reply even if its records were not committed.
    R value = co_await response;
    co_return Outcome<R>{wire::ErrorCode::NONE, std::move(value)};
  }

  CoordinatorPartitions partitions_;
};

}  // namespace muir::server
