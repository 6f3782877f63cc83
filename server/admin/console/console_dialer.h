#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "server/client/connection/dialer.h"

namespace muir::server::console {

// A Dialer with short time-outs, so that a broker that hangs delays a page only briefly.  Used on one thread.
class ConsoleDialer {
 public:
  static constexpr std::chrono::seconds kStepTimeMax{5};  // For the handshakes, and for each request of the login.

  // Without `security` it connects in plaintext.  A detour has a deadline of its own.
  explicit ConsoleDialer(const std::shared_ptr<const NodeSecurity>& security,
                         const std::shared_ptr<const Detour>& detour = nullptr, std::string client_id = "muir")
      : dialer_(detour ? Dialer(security, detour)
                       : Dialer(security ? security : std::make_shared<const NodeSecurity>(), this_thread_,
                                {.client_id = std::move(client_id),
                                 .setup_timeout = kStepTimeMax,
                                 .login_timeout = kStepTimeMax})) {}

  // Copies must not outlive this object.
  const Dialer& get() const { return dialer_; }

 private:
  Pool this_thread_{0};
  Dialer dialer_;
};

}  // namespace muir::server::console
