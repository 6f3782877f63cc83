#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "server/metadata/image/client_quotas_image.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/timer_wheel.h"
#include "server/tenancy/quota/ip_connection_rates.h"
#include "wire/base/task.h"

namespace muir::server {

struct ResolvedHost;

// Returns whether the entity is an IP address or a host name.  Such an entity has no other part.
bool is_of_ip(const ClientQuotaEntity& entity);

// Turns the quotas of addresses and host names into connection rates, in the background.  Names are looked up one at a
// time, after the other quotas have been applied.  While its name server does not respond, a name keeps its last
// address and is looked up again.
// Owner: the ClientQuotaManager; used on one shard, and destroyed after that shard has stopped.
class IpQuotas final : Timer {
 public:
  using Resolve = std::function<Task<ResolvedHost>(const std::string& host)>;  // Has a time-out.
  using Apply = std::function<void(IpConnectionRates)>;                        // Called when the rates change.

  static constexpr std::chrono::seconds kRetryInterval{10};

  IpQuotas(Resolve resolve, Apply apply) : resolve_(std::move(resolve)), apply_(std::move(apply)) {}

  // Does nothing if the quotas of addresses and host names are those of the last call.
  void update(const ClientQuotasImage& quotas);

 private:
  struct Host {
    std::int32_t rate = 0;
    std::string address;  // Empty if none is known.
  };

  void fired() override;
  void start();
  Task<void> run();
  Task<void> read_quotas();
  Task<void> look_up_next();
  void apply_rates();

  const Resolve resolve_;
  const Apply apply_;
  ClientQuotasImage quotas_;
  bool has_unread_quotas_ = false;
  bool has_unapplied_address_ = false;
  bool is_running_ = false;
  IpConnectionRates without_hosts_;
  IpConnectionRates applied_;
  std::map<std::string, Host> hosts_;
  std::set<std::string> due_;     // The names to look up now,
  std::set<std::string> silent_;  // and those to look up when the timer fires.
  std::string last_looked_up_;    // The look-ups continue behind it, so that frequent changes starve no name.
  LogRateLimiter warnings_;
};

}  // namespace muir::server
