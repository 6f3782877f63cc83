#include "server/proxy/switch_gate.h"

#include <utility>

#include "server/proxy/upstream_connection.h"
#include "wire/base/backoff.h"

namespace muir::server {

void GateFindings::add_producer_id(std::int64_t id) {
  if (producer_ids.size() <= kProducerIdsMax) producer_ids.insert(id);
}

void GateFindings::add_old_client(const std::string& line, Instant seen_at) {
  if (old_clients.size() < kOldClientsMax || old_clients.contains(line)) old_clients[line] = seen_at;
}

void GateFindings::add_address(const std::string& address) {
  if (!address.empty() && addresses.size() < kAddressesMax) addresses.insert(address);
}

void GateFindings::expire(Instant now) {
  std::erase_if(old_clients, [now](const auto& entry) { return entry.second + kOldClientLifetime < now; });
}

// Each call can end any client or wait, so the loops keep no iterator.
void SwitchGate::set(GateState next) {
  const bool turns = std::exchange(state_, next).side != next.side;
  if (next.is_open()) findings.producer_ids.clear();
  if (next.is_open()) findings.activity.clear_offsets();
  if (turns) {
    findings.old_clients.clear();
    findings.activity = {};
    close_abandoned();
  }
  List<GateClient> clients;
  if (turns || next.collects_ids()) clients.swap(clients_);
  while (!clients.empty()) {
    GateClient& client = clients.front();
    clients.pop_front();
    clients_.push_back(client);
    if (turns) {
      client.turn();
    } else {
      client.account_for_silent_writes();
    }
  }
  List<GateWait> waits;
  waits.swap(waits_);
  while (!waits.empty()) {
    GateWait& wait = waits.front();
    waits.pop_front();
    wait.sleep.wake();
  }
}

void SwitchGate::reset(GateMode mode) {
  state_.side = ProxySide::upstream;
  set({ProxySide::upstream, mode});
}

void SwitchGate::end_write(bool is_resolved) {
  --writes_;
  if (!is_resolved) doubt_until_ = Shard::current()->clock().now() + kDoubtTime;
}

void SwitchGate::prove(std::shared_ptr<UpstreamConnection> connection) {
  Shard::current()->tasks().spawn("prove writes", settle(std::move(connection), false));
}

void SwitchGate::adopt(std::shared_ptr<UpstreamConnection> connection) {
  if (is_stopping_ || abandoned_.size() >= kAbandonedMax) connection->close();
  abandoned_.push_back(connection);
  Shard::current()->tasks().spawn("finish writes", settle(std::move(connection), true));
}

Task<void> SwitchGate::settle(std::shared_ptr<UpstreamConnection> connection, bool is_abandoned) {
  constexpr std::chrono::milliseconds kPauseMax{64};
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + UpstreamConnection::kShortRequestMax;
  const auto is_settled = [&] { return !connection->has_unproved_write() && !(is_abandoned && connection->is_busy()); };
  begin_write();
  Backoff backoff(std::chrono::milliseconds{1}, kPauseMax);
  while (!is_settled() && connection->is_open() && clock.now() < deadline) {
    // A request in flight gives the proof too.  It may be a step of a login, which no other request may interrupt.
    if (connection->is_busy()) {
      co_await sleep_until(clock.now() + backoff.next());
    } else {
      co_await connection->ping();
    }
    if (!is_abandoned && state_.is_open()) break;
  }
  end_write(is_settled());
  if (!is_abandoned) co_return;
  connection->close();
  std::erase(abandoned_, connection);
}

void SwitchGate::close_abandoned() {
  for (const auto& connection : std::exchange(abandoned_, {})) connection->close();
}

void SwitchGate::stop() {
  is_stopping_ = true;
  close_abandoned();
}

}  // namespace muir::server
