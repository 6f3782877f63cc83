#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <string_view>

namespace muir::server {

// The state of one tenant's encryption key on one broker.  It contains no secret and no path.
struct KeyStatus {
  enum class Problem : std::uint8_t {
    none,
    missing,       // The broker has no key.
    wrong,         // Some partitions were written with a key that the broker does not have.
    source_fails,  // The key in memory works, but a restart would lose it.
  };

  bool is_unavailable() const { return problem == Problem::missing || problem == Problem::wrong; }

  // Returns a clause for the operator, or an empty text if there is no problem.
  std::string_view problem_text() const;

  // Returns "unfinished", or else `sufficient_key`.
  std::string rotation_text() const { return is_rotation_unfinished ? "unfinished" : sufficient_key; }

  bool operator==(const KeyStatus&) const = default;

  Problem problem = Problem::none;
  bool is_rotation_unfinished = false;  // The broker still needs an earlier key.
  // The only key that the broker needs: "line 2 (5a81509290608a59)", "version 3" of a transit key, or "unknown".
  std::string sufficient_key;
};

// The KeyStatus of each encrypted tenant that has partitions on this broker.
// Owner: the BrokerServer.  Any thread may use it; no call waits for a key source or a disk.
class KeyStatuses {
 public:
  using ByTenant = std::map<std::string, KeyStatus, std::less<>>;

  // An empty status removes the tenant.
  void set(const std::string& tenant, const KeyStatus& status);

  // Returns an empty status for an unknown tenant.
  KeyStatus of(std::string_view tenant) const;

  // Returns the tenants with a problem or an unfinished rotation.  Its cost does not depend on the others.
  ByTenant with_findings() const;

  // Returns the tenants whose status has changed since the last call.  There is one caller.
  std::set<std::string> take_changed();

 private:
  mutable std::mutex mutex_;
  ByTenant all_;
  ByTenant with_findings_;
  std::set<std::string> changed_;
};

}  // namespace muir::server
