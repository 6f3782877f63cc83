#include "server/request/authorizers/server_calls.h"

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"

namespace muir::server {

Task<bool> ServerCalls::run(std::string client, std::function<void()> call) {
  const CpuAccountPtr payer(CpuAccount::current());
  const Instant deadline = clock_.now() + kQueueTimeMax;
  bool has_run = false;
  const auto job = [&] {
    has_run = !is_stopped() && clock_.now() < deadline;
    if (has_run) call();
  };
  const std::chrono::nanoseconds time = co_await pool_.run_for(&enter(client), job);
  leave(client);
  if (payer != nullptr) payer->add_job(time, clock_.now());
  CpuAccount::enter(payer);
  co_return has_run;
}

const ServerCalls::Client& ServerCalls::enter(const std::string& client) {
  const std::lock_guard lock(mutex_);
  Client& entry = clients_[client];
  ++entry.calls;
  return entry;
}

void ServerCalls::leave(const std::string& client) {
  const std::lock_guard lock(mutex_);
  const auto entry = clients_.find(client);
  if (--entry->second.calls == 0) clients_.erase(entry);
}

void ServerCalls::log_failure(std::string_view reason) {
  {
    const std::lock_guard lock(mutex_);
    if (is_stopped() || !failures_.admits(clock_.now())) return;
  }
  log_warn("Failed to get a verdict from the authorization server", field("server", server_), field("why", reason),
           field("not_logged_before", failures_.left_out()));
}

void ServerCalls::note_outcome(std::string_view failure) {
  if (!failure.empty()) log_failure(failure);
  troubles().set(Job::authorizer, server_, failure);
}

}  // namespace muir::server
