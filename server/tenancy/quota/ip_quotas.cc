#include "server/tenancy/quota/ip_quotas.h"

#include <utility>

#include "server/runtime/host_lookup.h"
#include "server/runtime/host_resolver.h"
#include "server/runtime/log.h"
#include "server/runtime/printed_address.h"
#include "server/runtime/shard.h"

namespace muir::server {
namespace {

constexpr std::string_view kIp = "ip";
constexpr std::string_view kConnectionRate = "connection_creation_rate";

auto begin_of_ips(const ClientQuotasImage& quotas) {
  return quotas.all().lower_bound(ClientQuotaEntity{{std::string(kIp), std::nullopt}});
}

// Images share unchanged entries, so comparing addresses in memory is enough for nearly all of them.
bool have_same_ips(const ClientQuotasImage& a, const ClientQuotasImage& b) {
  auto in_a = begin_of_ips(a);
  auto in_b = begin_of_ips(b);
  for (;; ++in_a, ++in_b) {
    const bool a_ends = in_a == a.all().end() || !is_of_ip(in_a->first);
    const bool b_ends = in_b == b.all().end() || !is_of_ip(in_b->first);
    if (a_ends || b_ends) return a_ends && b_ends;
    if (&*in_a != &*in_b && *in_a != *in_b) return false;
  }
}

}  // namespace

bool is_of_ip(const ClientQuotaEntity& entity) { return entity.begin()->first == kIp; }

void IpQuotas::update(const ClientQuotasImage& quotas) {
  const bool is_same = have_same_ips(quotas_, quotas);
  quotas_ = quotas;
  if (is_same) return;
  has_unread_quotas_ = true;
  start();
}

void IpQuotas::fired() {
  due_.merge(silent_);
  silent_.clear();
  start();
}

void IpQuotas::start() {
  if (!std::exchange(is_running_, true)) Shard::current()->tasks().spawn("apply connection rates", run());
}

Task<void> IpQuotas::run() {
  while (!Shard::current()->is_stopping() && (has_unread_quotas_ || !due_.empty())) {
    if (std::exchange(has_unread_quotas_, false)) co_await read_quotas();
    if (!due_.empty()) co_await look_up_next();
  }
  is_running_ = false;
}

Task<void> IpQuotas::read_quotas() {
  constexpr std::size_t kRateMicroseconds = 2;
  const ClientQuotasImage quotas = quotas_;
  const std::map<std::string, Host> before = std::exchange(hosts_, {});
  without_hosts_ = {};
  due_.clear();
  silent_.clear();
  TurnBudget budget;
  for (auto at = begin_of_ips(quotas); at != quotas.all().end() && is_of_ip(at->first); ++at) {
    if (budget.is_spent(kRateMicroseconds)) co_await budget.next();
    const std::optional<std::string>& host = at->first.begin()->second;
    const auto quota = at->second->find(kConnectionRate);
    if (quota == at->second->end()) continue;
    const auto rate = static_cast<std::int32_t>(quota->second);
    if (!host) {
      without_hosts_.of_any = rate;
    } else if (is_numeric_host(*host)) {
      without_hosts_.of_ip[address_of(*host)] = rate;
    } else {
      const auto known = before.find(*host);
      hosts_[*host] = {rate, known == before.end() ? "" : known->second.address};
      due_.insert(*host);
    }
  }
  apply_rates();
}

Task<void> IpQuotas::look_up_next() {
  const auto next = due_.upper_bound(last_looked_up_);
  const std::string host = due_.extract(next == due_.end() ? due_.begin() : next).value();
  last_looked_up_ = host;
  const ResolvedHost resolved = co_await resolve_(host);
  const bool is_silent = resolved.addresses.empty() && !resolved.is_current;
  const Instant now = Shard::current()->clock().now();
  if (is_silent) {
    silent_.insert(host);
    if (!is_armed()) Shard::current()->timers().arm(*this, now + kRetryInterval);
    if (warnings_.admits(now))
      log_warn("Failed to look up the host of a connection quota: trying again", field("host", host),
               field("left_out", warnings_.left_out()));
  } else {
    const bool resolves = !resolved.addresses.empty();
    const std::string address = resolves ? printed_address(resolved.addresses.front()) : "";
    if (std::exchange(hosts_.at(host).address, address) != address) has_unapplied_address_ = true;
    if (!resolves) log_warn("Ignored a connection quota: its host name does not resolve", field("host", host));
  }
  // Applying takes time for each quota, so it waits for the end of a series of successful look-ups.
  if (has_unapplied_address_ && (is_silent || due_.empty())) apply_rates();
}

void IpQuotas::apply_rates() {
  has_unapplied_address_ = false;
  IpConnectionRates rates = without_hosts_;
  for (const auto& [name, host] : hosts_)
    if (!host.address.empty()) rates.of_ip[host.address] = host.rate;
  if (rates == applied_) return;
  applied_ = rates;
  apply_(std::move(rates));
}

}  // namespace muir::server
