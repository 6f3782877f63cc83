#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "server/transport/node_address.h"
#include "wire/base/bytes.h"
#include "wire/base/clock.h"

namespace muir::server {

// The last ApiVersions responses of the brokers of a cluster, by address and version.  Clients that have not logged in
// get them, so that they need no upstream connection.  Used from every shard.
class KnownVersions {
 public:
  static constexpr std::chrono::seconds kLifetime{60};
  static constexpr std::size_t kResponsesMax = 4096;

  // Returns nothing if the caller has to ask the broker.  After kLifetime, only one caller has to.
  std::optional<OwnedBytes> find(const NodeAddress& broker, std::int16_t version, Instant now) {
    const std::scoped_lock lock(mutex_);
    const auto found = responses_.find({broker.to_string(), version});
    if (found == responses_.end()) return std::nullopt;
    if (now < found->second.expires_at) return found->second.body;
    found->second.expires_at = now + kLifetime;
    return std::nullopt;
  }

  void keep(const NodeAddress& broker, std::int16_t version, ByteView body, Instant now) {
    const std::scoped_lock lock(mutex_);
    if (responses_.size() >= kResponsesMax) responses_.clear();
    responses_[{broker.to_string(), version}] = {OwnedBytes(body.begin(), body.end()), now + kLifetime};
  }

 private:
  struct Known {
    OwnedBytes body;
    Instant expires_at;
  };

  std::mutex mutex_;
  std::map<std::pair<std::string, std::int16_t>, Known> responses_;
};

}  // namespace muir::server
