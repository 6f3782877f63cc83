#pragma once

#include <chrono>
#include <string>
#include <thread>
#include <vector>

#include "server/replica/encryption/key_ring.h"

namespace muir::server {

// `muir tenant shred` asks a running broker to drop a key by a file in a log directory, which has the tenant's name.
// The broker removes the file when no copy of the key is left in its memory.  It obeys only if its own key source no
// longer gives the key, so the file itself cannot take anything away.
inline constexpr std::string_view kShredRequestFile = "muir-shred-request";

// Serves these requests on a thread of its own.
class ShredRequests {
 public:
  // `keys` outlives this object.
  ShredRequests(KeyRing& keys, std::vector<std::string> log_dirs);

 private:
  std::jthread thread_;
};

// Asks the broker that has locked one of `log_dirs`, and waits for it.  Returns whether a broker is running.  Fails if
// that broker has not dropped the key within `timeout`.
ConfigResult<bool> request_key_drop(const std::vector<std::string>& log_dirs, const std::string& tenant,
                                    std::chrono::milliseconds timeout);

}  // namespace muir::server
