#pragma once

#include <list>

#include "server/broker/client/topic_replay.h"
#include "server/registry/parsed_schemas.h"
#include "server/registry/registry_error.h"
#include "server/request/services.h"
#include "server/runtime/timer_wheel.h"
#include "server/tenancy/tenant/state_budget.h"
#include "wire/base/task_group.h"

namespace muir::server {

// The newest view of a registry that this broker could get.
struct RegistryReading {
  RegistryViewPtr view;       // Null if it is not loaded.
  RegistryResult<> is_fresh;  // Whether the view has everything that was committed before the call.
  Uuid topic_id;
  Offset end{0};
};

// Returns the tenant that has this stored topic, or null.  On any data shard.
std::shared_ptr<const Tenant> tenant_of_topic(const Services& services, std::string_view topic);

// This broker's copy of one topic of schemas.  It reads only while a request waits, and such requests share their
// fetches. Owner: the Registries, on the first shard.
class LoadedRegistry final : private ReplayTable {
 public:
  // The first three outlive it.
  LoadedRegistry(const Services& services, ClusterClient& client, TaskGroup& tasks, const std::string& topic);
  ~LoadedRegistry() override;

  const std::string& topic() const { return replay_.partition().topic; }
  bool is_loaded() const { return last_.view != nullptr; }
  bool is_reading() const { return is_reading_; }
  std::size_t bytes_max() const;  // No schema is added beyond it.

  // Reads the topic to its end.  Returns after `patience` at the latest.
  Task<RegistryReading> read(Instant::duration patience);

  // Runs `work` on the pool, at the cost of the tenant.
  Task<void> run_for_owner(std::function<void()> work) const;

  // Returns why schemas are not safe in the topic, or an empty text.
  std::string problem_with_topic() const;

 private:
  CallResult<> apply(std::string_view key, std::optional<ByteView> value) override;
  void reset() override;

  Task<void> serve_waiting();
  Task<RegistryResult<>> catch_up();
  bool is_overloaded(std::size_t limit) const;

  const Services& services_;
  ClusterClient& client_;
  TaskGroup& tasks_;
  TopicReplay replay_;
  ClusterClient::Leader leader_;
  std::list<RegistryRecord> fetched_;  // Not applied yet.
  RegistryState state_;
  RegistryReading last_;
  StateCharge charge_;
  std::list<std::pair<std::uint64_t, Sleep*>> waiting_;  // With the last round that has begun before each.
  std::uint64_t rounds_ = 0;
  bool is_reading_ = false;
  bool is_changed_ = true;
};

}  // namespace muir::server
