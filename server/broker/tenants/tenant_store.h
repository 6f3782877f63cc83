#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>

#include "server/broker/client/internal_client.h"
#include "server/broker/client/topic_replay.h"
#include "server/broker/tenants/broker_absences.h"
#include "server/broker/tenants/tenant_change.h"
#include "server/broker/tenants/tenant_table.h"
#include "server/broker/tenants/turn_records.h"
#include "server/kraft/controller/controller_service.h"
#include "server/metadata/publishing/metadata_publisher.h"
#include "server/replica/directories/periodic.h"
#include "server/runtime/service_groups.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "storage/log/files/append_queue.h"

namespace muir::server {

class Pool;
class UsageHistory;

// The tenants of a broker.  It follows the topic __muir_tenants, gives each new state to all shards, and writes changes
// to the topic (ADR 110).  Every broker may write: a change first catches up with the topic.  For changes of the
// operator the brokers take turns. Owner: the broker.  All functions run on the first shard.
class TenantStore final : private ReplayTable {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::tenants;

  // Limits the ACLs, credentials and quotas of one tenant together, because every broker has them in memory.
  static constexpr std::size_t kAccessRecordsMax = 10'000;
  static constexpr std::size_t kAccessBytesMax = 4 << 20;

  // All of these outlive the store.
  struct Dependencies {
    const BrokerConfig& config;
    const MetadataPublisher& metadata;
    HostedReplicas& replicas;
    TenantCache& cache;
    Pool& pool;
  };

  TenantStore(Dependencies dependencies, const NodeDialer& dialer);

  // Follows the topic until stop().
  Task<void> run();
  void stop();

  bool is_loaded() const { return is_loaded_; }
  bool is_led_here() const { return client_.leader_of(replay_.partition()).node == dependencies_.config.node_id; }
  const TenantTable& table() const { return table_; }
  // Returns an offset below which the topic may have secrets that later records below it have replaced or removed.
  Offset end_of_old_secrets() const { return end_of_old_secrets_; }
  TenantNames take_active() { return table_.take_active(); }
  std::vector<TenantSet::TenantPtr> take_deleted() { return table_.take_deleted(); }

  TenantTable::UsageNews take_usage_news() { return table_.take_usage_news(); }

  // The history is set before the shards run, and lives as long as the store.
  void set_history(UsageHistory& history) { history_ = &history; }
  UsageHistory& history() const { return *history_; }

  // Appends records, and returns when this broker's shards have the result.  Fails with request_timed_out; the records
  // may have been appended then.
  Task<Result<>> write(TenantRecords records);

  // Returns when the table has every change that was complete before the call.  Fails as write().
  Task<Result<>> catch_up();
  // The same without an append.  A leader that does not know yet that it was replaced can hide changes.
  Task<Result<>> read_to_end();

  // Makes a change of the operator.  Fails as write(); the inner result says whether the change is valid.
  Task<Result<ConfigResult<>>> change(TenantChange change);

  // Decides a tenant's request about its ACLs, SCRAM users or quotas as the controller would, and stores the result.
  // Returns the texts that the response views.  Fails as write(), or with policy_violation beyond the limits above.
  // It fails so too if the sender has lost its access.  The brokers take turns for changes of users, so none comes
  // between that check, the change, and `second`, whose texts are then returned.  It may be null.
  Task<Result<KeptTexts>> change_access(std::string tenant, DecisionToMake decision, ControllerRequest surroundings,
                                        const DecisionToMake* second = nullptr);

 private:
  class Turn;

  CallResult<> apply(std::string_view key, std::optional<ByteView> value) override;
  void reset() override;
  void enter_payer_of(std::string_view key_text) const;
  Task<void> publish();
  Task<Result<>> take_turn(const std::string& tenant);
  Task<Result<>> take_turn_of_brokers(Instant deadline);
  Task<Result<KeptTexts>> decide_and_write(const std::string& tenant, DecisionToMake decision,
                                           ControllerRequest surroundings);
  Task<Result<>> await_published(Offset end, Instant deadline);
  Task<Result<>> append(OwnedBytes batch, Instant deadline);
  Task<bool> pause_before(Instant deadline);

  const Dependencies dependencies_;
  const std::vector<std::string> listeners_;  // Those that have tenants.
  Shard& shard_;
  InternalClient client_;
  TopicReplay replay_;
  BrokerAbsences absences_;
  TenantTable table_;
  UsageHistory* history_ = nullptr;
  TurnRecords turns_;
  const std::string turn_key_;
  storage::AppendQueue operator_changes_;
  Periodic pauses_{shard_};
  Offset published_end_{0};  // The shards have all records below it.
  Offset end_of_old_secrets_{0};
  bool has_new_old_secrets_ = true;  // The leader's log may lack secrets that the replica of this broker still has.
  bool is_loaded_ = false;
  // The tenants for which a change is in progress, and the accounts that pay for it.
  std::map<std::string, CpuAccountPtr, std::less<>> changing_;
};

}  // namespace muir::server
