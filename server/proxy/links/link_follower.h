#pragma once

#include <array>
#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "server/proxy/links/side_channel.h"
#include "server/proxy/links/switch_decisions.h"
#include "wire/base/backoff.h"

namespace muir::server {

// Polls the link of one listener, applies its phases to the gates of all shards, and confirms them.
// Owner: the ProxyLinks, on the first shard.
class LinkFollower {
 public:
  static constexpr std::chrono::milliseconds kPollWait{1000};
  // While a phase is being applied, polls do not wait at the broker.  So none delays the confirmation.
  static constexpr std::chrono::milliseconds kBusyPollInterval{100};
  static constexpr std::chrono::milliseconds kDrainCheckInterval{2};
  static constexpr std::chrono::milliseconds kPauseMin{20};
  static constexpr std::chrono::milliseconds kPauseMax{250};
  static constexpr std::chrono::seconds kStopWait{2};
  static constexpr std::chrono::seconds kStandbyPatience{5};
  static constexpr std::chrono::seconds kUsesInterval{10};
  static constexpr std::chrono::minutes kWarningInterval{1};

  // The first two arguments outlive this object.  `route` has a link.
  LinkFollower(ProxyServices& proxy, const std::vector<Shard*>& shards, RoutePtr route, bool is_serving);

  void start();
  // Takes new settings for the same link.
  void reconfigure(RoutePtr route);

  const RoutePtr& route() const { return route_; }
  const GateState& gate() const { return decisions_.gate(); }

  // Stops polling.  The gates stay as they are.  close() must follow.
  void stop();
  Task<void> close();

  // After close(): holds new writes, and gives those in flight kStopWait to end.
  Task<void> finish_writes();
  // After close(): removes the registration, if its cluster responds.
  Task<void> leave();

 private:
  using GateVisit = std::function<void(SwitchGate&)>;

  Task<void> run();
  Task<std::chrono::milliseconds> poll();
  Task<ProxyPoll> make_poll();
  Task<void> describe_clients(ProxyPoll& request);
  Task<void> consider_primary(ProxySide failed);
  Task<void> apply();
  Task<void> probe(std::shared_ptr<SideChannel> channel);
  Task<bool> drain(Instant deadline);
  Task<void> set_gates(GateState state);
  Task<void> visit_gates(const GateVisit& visit);
  void note_failure(ProxySide side, const std::string& why);
  void publish_status();
  void close_channels();
  void end_probe();

  ProxyServices& proxy_;
  const std::vector<Shard*>& shards_;
  const Clock& clock_;
  RoutePtr route_;
  const std::string listener_;
  const std::string link_;
  std::string id_;
  const std::string incarnation_ = Uuid::random().to_string();
  SwitchDecisions decisions_;
  GateState gates_;  // The state that the shards have.
  bool is_applied_ = true;
  std::string problem_;
  std::array<std::shared_ptr<SideChannel>, 2> channels_;  // By side.
  std::shared_ptr<SideChannel> probing_;
  std::array<bool, 2> may_be_registered_{};  // By side.
  std::array<Instant, 2> next_warning_{};    // By side.
  Backoff backoff_{kPauseMin, kPauseMax};
  Instant heard_at_;
  Instant uses_sent_at_{};
  std::uint64_t sent_uses_version_ = 0;
  std::size_t sent_use_count_ = 0;
  std::optional<Instant> held_since_;
  std::chrono::milliseconds last_hold_{0};
  Sleep* sleeping_ = nullptr;
  bool is_stopping_ = false;
  TaskGroup tasks_;
};

}  // namespace muir::server
