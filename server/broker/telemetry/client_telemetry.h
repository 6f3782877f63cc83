#pragma once

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/broker/telemetry/otlp.h"
#include "server/broker/telemetry/subscription.h"
#include "server/runtime/metrics/exposition.h"
#include "server/runtime/service_groups.h"
#include "server/tenancy/tenant/state_budget.h"
#include "wire/base/clock.h"
#include "wire/base/uuid.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// The clients that push their metrics to this broker (KIP-714), and their last values.  The operator and each
// tenant have their own instance ids and their own limits.
// May be used on any thread but those of shards: its functions take a lock.
class ClientTelemetry {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::telemetry;

  static constexpr std::size_t kClientsMax = 16'384;  // As in Kafka.  Beyond it the least recent one is forgotten.
  static constexpr std::size_t kClientSeriesMax = 1'000;
  static constexpr std::size_t kSeriesMax = 50'000;  // Of all clients.  Further series are dropped.
  // The clients of a tenant also share this much memory, or this part of its max.state.bytes if that is less.
  static constexpr std::int64_t kTenantBytesMax = 4 << 20;
  static constexpr std::int64_t kTenantStateDivisor = 8;

  // An instance belongs to its principal: nobody can push in the name of another one.
  struct Client {
    Uuid instance_id;
    std::string principal;
    std::string client_id;
    ClientSubscription subscription;  // The present one.
    const Tenant* tenant = nullptr;   // Null for a client of the operator.
  };

  struct Push {
    std::int32_t subscription_id = 0;
    bool is_terminating = false;
    bool has_known_compression = true;
    bool is_too_large = false;
  };

  // These check a request in Kafka's order, and note its time.
  wire::ErrorCode admit_subscription_request(const Client& client, Instant now);
  wire::ErrorCode admit_push(const Client& client, const Push& push, Instant now);

  // Stores the points of a push that was admitted.
  void store(const Client& client, const std::vector<ClientDataPoint>& points);

  // Writes the values under names that begin with kafka_client_.
  void write(Exposition& out, Instant now);

 private:
  using Key = std::pair<Uuid, std::string>;  // Instance id and principal.
  using Series = std::map<std::pair<std::string, Labels>, double>;

  struct Instance {
    std::int32_t subscription_id = 0;
    std::optional<Instant> asked_at;
    std::optional<Instant> pushed_at;
    Instant expires_at{};
    bool must_ask_again = false;
    bool is_terminating = false;
    Series series;
    std::size_t bytes = 0;  // With the series.
    std::list<Key>::iterator in_order;
  };

  // The clients of one tenant, or those of the operator.
  struct Scope {
    void grow(Instance& instance, std::size_t more_bytes);
    void forget(std::map<Key, Instance>::iterator instance);
    void forget_expired(Instant now);

    std::string cluster_id;  // Tells a tenant from an earlier one of the same name.
    std::map<Key, Instance> instances;
    std::list<Key> by_last_use;
    std::size_t series = 0;
    std::size_t bytes = 0;
    StateCharge charge;
  };

  Scope& scope_of(const Client& client);
  Instance& touch(const Client& client, Instant now);
  void sweep_next_scope(Instant now);

  std::mutex mutex_;
  std::map<std::string, Scope> scopes_;  // By the name of the tenant, which is empty for the operator.
  std::string last_swept_;
  Instant next_sweep_{};
  std::uint64_t dropped_points_ = 0;
};

}  // namespace muir::server
