#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <stop_token>
#include <string>

#include "server/runtime/pool.h"

namespace muir::server {

// The connection that a login waits on.
struct WaitingLogin {
  std::string client_host;
  std::function<bool()> is_abandoned;  // Called on the connection's shard.
};

// Runs the logins of one handler that need its authorization server, in the order of their arrival.  Each handler has
// its own threads, so a server that hangs delays no other login.
// Used on every shard.
class IssuerCalls {
 public:
  using Work = std::function<void(const std::stop_token&)>;

  static constexpr std::size_t kThreads = 16;
  static constexpr std::size_t kLoginsMax = 512;  // Running or waiting.
  static constexpr std::size_t kLoginsPerHostMax = 256;

  // Runs `work`, which gets a stop request if the login is abandoned.  Beyond a limit it returns false at once.
  // The arguments outlive the task.
  Task<bool> run(const WaitingLogin& login, const Work& work);

 private:
  bool admit(const std::string& host);
  void release(const std::string& host);

  std::mutex mutex_;
  std::size_t logins_ = 0;
  std::map<std::string, std::size_t> logins_by_host_;
  Pool pool_{kThreads};
};

}  // namespace muir::server
