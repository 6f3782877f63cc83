#include "server/net/tls_reload.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/net/tls_change.h"
#include "server/runtime/log.h"
#include "server/runtime/shard.h"
#include "server/runtime/troubles.h"

namespace muir::server {
namespace {

void report_revocation_lists(const ListenerTls& tls, const std::string& refused) {
  const bool is_about_list = refused.find(kRevocationListKey) != std::string::npos;
  troubles().set(Job::revocation_list, kRevocationListKey, is_about_list ? refused : "");
  for (const std::string& listener : tls.names()) {
    const auto& revocations = tls.trust_of(listener)->revocations;
    troubles().set(Job::revocation_list, listener, revocations ? revocations->outdated() : "");
  }
}

}  // namespace

void TlsReload::begin_with(ConfigPtr config) {
  config_ = std::move(config);
  apply(TlsChange(*config_, tls_, clock_, TlsChange::Occasion::start));
}

Task<void> TlsReload::reload(ConfigPtr config) {
  config_ = std::move(config);
  refused_.clear();
  co_await look();
}

Task<void> TlsReload::look() {
  const ConfigPtr config = config_;
  while (has_tls()) {
    const auto before = tls_.get();
    const auto change =
        co_await pool_.run([&] { return TlsChange(*config, tls_, clock_, TlsChange::Occasion::running); });
    if (config != config_) co_return;                   // Newer settings have been loaded in the meantime.
    if (before == tls_.get()) co_return apply(change);  // Otherwise a listener may have been added or removed.
  }
}

Task<void> TlsReload::look_at_upstreams() {
  if (upstreams_.empty()) co_return;
  const CurrentTls::Clients upstreams = upstreams_;
  const auto follow_files = [&upstreams] {
    for (const auto& [listener, stores] : upstreams) stores->follow_files("upstream of " + listener);
    return true;
  };
  co_await pool_.run(follow_files);
}

void TlsReload::apply(const TlsChange& change) {
  change.apply(tls_);
  if (!change.replaced().empty())
    log_info("Reloaded TLS certificates and settings",
             field("listeners", fmt::format("{}", fmt::join(change.replaced(), ","))));
  std::string why;
  for (const TlsChange::Refusal& refusal : change.refusals()) why += (why.empty() ? "" : "; ") + refusal.why.message;
  if (!why.empty() && why != refused_) log_error("TLS of the listeners was not replaced", field("why", why));
  report_revocation_lists(*tls_.get(), why);
  refused_ = std::move(why);
}

Task<void> TlsReload::watch(std::chrono::milliseconds interval) {
  while (!is_stopping_) {
    Sleep sleep(Shard::current()->timers(), clock_.now() + interval);
    sleeping_ = &sleep;
    co_await sleep;
    sleeping_ = nullptr;
    if (is_stopping_) co_return;
    co_await look();
    co_await look_at_upstreams();
  }
}

void TlsReload::stop() {
  is_stopping_ = true;
  if (sleeping_ != nullptr) sleeping_->wake();
}

}  // namespace muir::server
