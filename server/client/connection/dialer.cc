#include "server/client/connection/dialer.h"

#include <charconv>
#include <optional>

namespace muir::server {
namespace {

std::optional<NodeAddress> parse_address(const std::string& text) {
  const auto colon = text.rfind(':');
  if (colon == std::string::npos) return std::nullopt;
  NodeAddress address{text.substr(0, colon), 0};
  if (address.host.size() > 2 && address.host.front() == '[' && address.host.back() == ']')
    address.host = address.host.substr(1, address.host.size() - 2);
  const char* const end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data() + colon + 1, end, address.port);
  if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
  return address;
}

// A broker that hangs must not use up the one deadline of a detour.
NodeDialer::Settings settings_for(const Detour* detour) {
  constexpr std::chrono::seconds kDetourStepMax{5};
  if (detour == nullptr) return {};
  return {.setup_timeout = kDetourStepMax, .login_timeout = kDetourStepMax};
}

}  // namespace

Dialer::Loop::Loop(std::shared_ptr<const NodeSecurity> security, Pool* pool, NodeDialer::Settings settings)
    : shard(ShardId{0}, "client", system_clock()), dialer(shard, pool, std::move(security), std::move(settings)) {}

// The connections are closed, so their last tasks end soon.
Dialer::Loop::~Loop() {
  while (shard.tasks().size() > 0) shard.run_turn();
}

void Dialer::Loop::run() {
  const auto all = attempts;  // One that fails removes itself.
  for (const auto& attempt : all) attempt->cancel();
  for (const auto& known : connections)
    if (const auto connection = known.lock()) connection->close();
}

Dialer::Dialer() : Dialer(std::make_shared<const NodeSecurity>()) {}

Dialer::Dialer(std::shared_ptr<const NodeSecurity> security, std::shared_ptr<const Detour> detour)
    : security_(std::move(security)),
      detour_(std::move(detour)),
      loop_(std::make_shared<Loop>(security_, nullptr, settings_for(detour_.get()))) {}

Dialer::Dialer(std::shared_ptr<const NodeSecurity> security, Pool& pool, NodeDialer::Settings settings)
    : security_(std::move(security)), loop_(std::make_shared<Loop>(security_, &pool, std::move(settings))) {}

NodeResult<std::shared_ptr<NodeConnection>> Dialer::connect(const std::string& address) const {
  return wait_for(open(address));
}

Task<NodeResult<std::shared_ptr<NodeConnection>>> Dialer::open(std::string address) const {
  auto parsed = parse_address(address);
  if (!parsed) co_return node_error(NodeErrc::unreachable, "an address must be HOST:PORT, not " + address);
  if (loop_->is_interrupted)
    co_return node_error(NodeErrc::unreachable, "cannot connect to " + address + ": interrupted");
  const auto attempt = loop_->attempts.emplace(loop_->attempts.end(), std::make_shared<ConnectAttempt>());
  auto connecting = loop_->dialer.connect(std::move(*parsed), **attempt, loop_->client);
  auto connection = co_await connecting;
  loop_->attempts.erase(attempt);
  if (!connection) co_return connection;
  if (loop_->is_interrupted) (*connection)->close();
  std::erase_if(loop_->connections, [](const auto& known) { return known.expired(); });
  loop_->connections.push_back(*connection);
  co_return connection;
}

void Dialer::abort_attempts() const {
  const auto attempts = loop_->attempts;  // One that fails removes itself.
  for (const auto& attempt : attempts) attempt->abort();
}

void Dialer::interrupt() const {
  if (!loop_->is_interrupted.exchange(true)) loop_->shard.send(*loop_);
}

}  // namespace muir::server
