#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "server/runtime/pool.h"

namespace muir::server {

// The addresses of a host, as far as they are known.
struct ResolvedHost {
  std::vector<sockaddr_storage> addresses;
  // False if the name server has not responded.  The addresses are then those of its last response, if any.
  bool is_current = true;
};

// Resolves host names for shards.  A look-up can hang and cannot be interrupted, so look-ups run on threads of their
// own, and neither a caller nor the end of the process waits for such a thread.  Each name has at most one look-up in
// progress, whatever the number of its callers.
// Used on every shard.
class HostResolver {
 public:
  // Blocks.  Returns no address for an unknown name, and nothing if the name server has not responded.
  using LookUp = std::function<std::optional<std::vector<sockaddr_storage>>(const std::string& host)>;

  struct Settings {
    std::chrono::milliseconds result_lifetime{1000};  // How long a result is used without a new look-up.
    std::chrono::milliseconds refresh_wait{100};      // How long a look-up delays callers if it has an earlier result.
    std::size_t threads_max = 16;                     // They exist only while they have work.
    std::size_t names_max = 4096;                     // With more names, all results are dropped.
  };

  HostResolver(LookUp look_up, Settings settings);

  // Returns the resolver that asks the system.
  static HostResolver& of_process();

  // Returns the addresses of `host` after `timeout` at the latest, and soon after `*is_aborted` has become true.  Uses
  // `pool` only if the system refuses another thread.
  Task<ResolvedHost> resolve(std::string host, Pool& pool, std::chrono::milliseconds timeout,
                             const bool* is_aborted = nullptr);

  // Puts an address that did not respond behind the other addresses of its host.
  void note_silent(const std::string& host, const sockaddr_storage& address);

 private:
  class Names;

  std::shared_ptr<Names> names_;  // Shared with the threads, which may outlive this object.
};

}  // namespace muir::server
