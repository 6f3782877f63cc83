#pragma once

#include <array>
#include <chrono>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "server/client/schemas/registry_client.h"
#include "server/schemas/payload_schema.h"

namespace muir::server {

// A client of a schema registry, with a cache of parsed schemas and of failures.  Used where its RegistryClient is.
class SchemaRegistry {
 public:
  using Found = ClientResult<std::shared_ptr<const PayloadSchema>>;

  static constexpr std::size_t kCachedMax = 1000;
  static constexpr std::size_t kCachedBytesMax = 8 << 20;  // The texts of the cached schemas.
  // Binary records that only look like those of a serializer can each have another id.
  static constexpr int kFailuresInPauseMax = 100;
  static constexpr std::chrono::seconds kPause{10};     // A failure is remembered for this long.
  static constexpr std::chrono::minutes kLifetime{10};  // A registry that was set up again reuses ids.

  // `settings` has a URL.  Does not connect.
  explicit SchemaRegistry(const RegistrySettings& settings);

  // Uses the cluster's own registry.  Without one, calls fail with UNSUPPORTED_VERSION.  Does not connect.
  SchemaRegistry(std::string bootstrap_servers, const Dialer& dialer);

  const RegistryClient& client() const { return clients_.front(); }

  // Returns the schema with this number or GUID.  Blocks for at most the timeout at each URL.  A URL that has not
  // responded gets no request during kPause.
  // Keys, values, and those of each that may be numbers have their own kFailuresInPauseMax.
  // The cluster's registry uses that of the tenant whose stored names begin with `prefix`, if there is one.
  Found find(const std::string& id, const std::string& prefix, bool is_key = false, bool may_be_number = false);

 private:
  using Time = std::chrono::steady_clock;

  struct Entry {
    Found found;
    Time::time_point expiry;
    std::size_t text_bytes = 0;
  };

  Entry load(const std::string& id, const std::string& prefix);
  void remember(const std::string& id, const Entry& entry);

  std::unique_ptr<operations::ClusterConnection> cluster_;
  std::vector<RegistryClient> clients_;
  std::mutex mutex_;                    // Not held during a request.
  std::map<std::string, Entry> cache_;  // By prefix and id.
  std::size_t cached_bytes_ = 0;
  std::map<const RegistryClient*, Entry> outages_;
  std::array<int, 4> failures_{};
  Time::time_point failures_expiry_;
};

}  // namespace muir::server
