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
#include "wire/base/clock.h"
#include "wire/base/uuid.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// The clients that push their metrics to this broker (KIP-714), and their last values.
// May be used on any thread but those of shards: its functions take a lock.
class ClientTelemetry {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::telemetry;

  static constexpr std::size_t kClientsMax = 16'384;  // As in Kafka.  Beyond it the least recent one is forgotten.
  static constexpr std::size_t kClientSeriesMax = 1'000;
  static constexpr std::size_t kSeriesMax = 50'000;  // Of all clients.  Further series are dropped.

  // An instance belongs to its principal: nobody can push in the name of another one.
  struct Client {
    Uuid instance_id;
    std::string principal;
    std::string client_id;
    ClientSubscription subscription;  // The present one.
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
    std::list<Key>::iterator in_order;
  };

  Instance& touch(const Client& client, Instant now);
  void forget(std::map<Key, Instance>::iterator instance);

  std::mutex mutex_;
  std::map<Key, Instance> instances_;
  std::list<Key> by_last_use_;
  std::size_t series_ = 0;
  std::uint64_t dropped_points_ = 0;
};

}  // namespace muir::server
