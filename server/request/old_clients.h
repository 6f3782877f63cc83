#pragma once

#include <atomic>
#include <chrono>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "wire/base/clock.h"

namespace muir::server {

class RequestContext;

// Stands for the API in a login with the SCRAM of librdkafka before 2.6.1.
inline constexpr std::string_view kRepeatedNonce = "SCRAM_REPEATED_NONCE";

// The clients of this process that Apache Kafka 4 would reject.  Any thread may use it.
class OldClients {
 public:
  static constexpr std::size_t kUsesOfTenantMax = 100, kUsesOfClusterMax = 1000, kUsesMax = 20'000;
  static constexpr std::size_t kTextBytesMax = 200;
  static constexpr std::chrono::hours kLifetime{7 * 24};

  struct Use {
    std::string client_id;
    std::string user;
    std::string host;
    std::string_view api;  // A static text.
    std::int16_t version = 0;

    auto operator<=>(const Use&) const = default;
  };

  // The clients of one tenant, or those without a tenant.
  struct Group {
    std::string tenant;
    std::map<Use, Instant> last_uses;
    std::map<std::pair<std::string_view, std::int16_t>, std::uint64_t> requests;  // By API and version.
  };

  static OldClients& of_process();

  // Returns whether this is the first such use in this hour.  A full group loses its oldest use.  `tenant_id` is the
  // tenant's cluster id, which a later tenant of the same name does not have.
  bool add(const std::string& tenant_id, const std::string& tenant, Use use, Instant now);

  // Both remove what has expired.  The first returns no uses.
  std::vector<Group> counts(Instant now);
  std::vector<Group> uses(const std::string* only_tenant_id, Instant now);

  std::atomic<std::uint64_t> converted_produced_records{0}, converted_fetched_records{0};

 private:
  void expire(Group& group, Instant now);

  std::mutex mutex_;
  std::map<std::string, Group> groups_;  // By tenant id.
  std::size_t use_count_ = 0;
};

// Notes that the client of a request uses `api`, a static text, in `version`.  Logs that once an hour.
void note_old_client(RequestContext& ctx, std::string_view api, std::int16_t version);

}  // namespace muir::server
