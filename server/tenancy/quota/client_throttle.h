#pragma once

#include <array>
#include <chrono>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "server/runtime/cpu_account.h"
#include "server/tenancy/quota/quota_limits.h"
#include "server/tenancy/quota/quota_share.h"

namespace muir::server {

class QuotaScope;
class Tenant;
class TenantShare;

// The quotas that apply to one connection.  They are looked up again only when its client id, its user, its tenant or
// the cluster's quotas change.
// Owner: its Session, on the connection's shard.
class ClientThrottle {
 public:
  // One quota of the connection's client.  `share` is null if there is no quota of this type.
  struct Part {
    std::shared_ptr<QuotaShare> share;
    double bound = 0;
    std::int64_t throttle_ms_max = std::numeric_limits<std::int64_t>::max();  // For a byte rate.

    explicit operator bool() const { return share != nullptr; }
    Task<std::int64_t> record(double value) const { return share->record(value, bound); }
    Task<void> take_back(double value) const { return share->take_back(value, bound); }
    Task<void> throttled(std::int64_t throttle_ms) const { return share->throttled(throttle_ms); }
  };

  // `tenant` is null for a client of the operator.
  explicit ClientThrottle(std::shared_ptr<CpuOwner> tenant = nullptr)
      : account_(CpuAccount::create(CpuAccount::WakeUps::charged, std::move(tenant))) {}
  ClientThrottle(const ClientThrottle&) = delete;
  ClientThrottle& operator=(const ClientThrottle&) = delete;
  ~ClientThrottle();

  const Part& produce() const { return part(QuotaType::produce); }
  const Part& fetch() const { return part(QuotaType::fetch); }
  const Part& request() const { return part(QuotaType::request); }
  // The controller's shard keeps and checks these.
  const std::optional<QuotaLimits::Limit>& mutations() const { return mutations_; }

  // The sensors of these quotas.
  const std::shared_ptr<QuotaScope>& scope() const { return scope_; }

  // Returns the account that is charged for the connection's work, or null if the work is not counted.
  CpuAccount* payer() const { return payer_; }

  // Both functions are for a client with a request() quota.  collect_time() passes the CPU time of its requests on to
  // its tenant.  take_time() does that too, and returns the time since its own last call.
  void collect_time();
  std::chrono::nanoseconds take_time();

  // Returns the part of the client's tenant on this shard, or null if it has no tenant.
  TenantShare* tenant_share() const { return share_.get(); }
  // Returns whether the quotas were looked up for this tenant, and it has neither rate limits nor client quotas.
  bool is_unlimited_in(const Tenant* tenant) const { return unlimited_in_ == tenant; }
  // Returns whether CPU time is only counted for the usage of a tenant.  Each request then sets its payer.
  bool is_sampled() const { return is_sampled_; }
  void set_payer(CpuAccount* payer) { payer_ = payer; }

  Instant throttled_by_tenant_until{};

 private:
  friend class ClientQuotaManager;

  bool is_of(std::uint64_t version, std::string_view user, std::string_view client_id) const {
    return version_ == version && user_ == user && client_id_ == client_id;
  }
  const Part& part(QuotaType type) const { return parts_[static_cast<std::size_t>(type)]; }

  CpuAccount* payer_ = nullptr;  // `account_`, or one of the accounts of `share_`.
  std::shared_ptr<TenantShare> share_;
  const Tenant* unlimited_in_ = nullptr;
  bool is_sampled_ = false;
  std::shared_ptr<const Tenant> tenant_;  // No other tenant gets its address meanwhile.
  std::shared_ptr<QuotaScope> scope_;
  std::uint64_t version_ = 0;  // Of the shard's quotas; starts at 1.  With a tenant: 1 if producers are stopped.
  std::string user_;
  std::string client_id_;
  std::array<Part, kQuotaTypes> parts_;
  std::optional<QuotaLimits::Limit> mutations_;
  const CpuAccountPtr account_;
  std::chrono::nanoseconds untaken_{0};
};

// Returns the CPU account that is charged for the connection's work, or null if the work is not counted.
inline CpuAccount* payer_of(const std::shared_ptr<ClientThrottle>& throttle) {
  return throttle != nullptr ? throttle->payer() : nullptr;
}

}  // namespace muir::server
