#include "server/broker/links/driver/proxy_polls.h"

#include <algorithm>
#include <utility>

#include "server/broker/links/driver/link_topic.h"
#include "server/broker/links/driver/switch_note.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::int64_t kPollWaitMsMax = 5'000;
constexpr std::size_t kReportsInFlightMax = 256;
constexpr std::chrono::milliseconds kReportTimeout{2'000};

}  // namespace

LinkResult<std::optional<LinkChange>> decide_proxy_registration(const LinkRecord& link, const ProxyPoll& poll) {
  if (poll.id.empty() || poll.incarnation.empty()) return LinkError{"A proxy needs an id and an incarnation.", true};
  if (link.version < poll.version) return LinkError{"The metadata of this broker is behind."};
  if (link.phase == LinkPhase::retired) return std::nullopt;
  const auto found = link.proxies.find(poll.id);
  const bool is_listed = found != link.proxies.end();
  const bool is_free = !is_listed || found->second.empty();  // A reversed link inherits only the ids.
  const bool is_own = is_listed && found->second == poll.incarnation;
  LinkChange change;
  change.link = link.name;
  change.if_version = link.version;  // The change may be delayed until a successor of the proxy has registered.
  if (poll.is_leaving) {
    if (!is_listed || !(is_own || is_free)) return std::nullopt;
    change.proxies[poll.id] = std::nullopt;
    return change;
  }
  if (is_own) return std::nullopt;
  if (!is_free && poll.version >= 0)  // Older proxies search this message for the name of the setting.
    return LinkError{"Another proxy with the same muir.proxy.id has replaced this registration.", true};
  change.proxies[poll.id] = poll.incarnation;
  return change;
}

Task<LinkReply> ProxyPolls::serve(LinkCall call) {
  const auto poll = from_link_json<ProxyPoll>(call.body);
  if (!poll) co_return poll.error();
  const Clock& clock = context_.shard().clock();
  const Instant deadline =
      clock.now() + std::chrono::milliseconds{std::clamp<std::int64_t>(poll->wait_ms, 0, kPollWaitMsMax)};
  const auto record = [&] { return find_link(*context_.image(), call.link); };
  const auto may_wait = [&] { return clock.now() < deadline && !wakeups_.is_stopped(); };
  while (record().version < poll->version && may_wait()) co_await wakeups_.wait(deadline - clock.now());
  auto change = decide_proxy_registration(record(), *poll);
  if (!change) co_return change.error();
  if (*change) {
    const auto changed = co_await context_.change(std::move(**change));
    if (!changed) co_return LinkError{changed.error().message};
    log_info(poll->is_leaving ? "A proxy has left a link" : "A proxy follows a link", field("link", call.link),
             field("proxy", poll->id));
  }
  const NodeId driver = driver_of(*context_.image(), call.link);
  if (driver != kNoNode && !wakeups_.is_stopped() && reports_.size() < kReportsInFlightMax)
    reports_.spawn("report of a proxy", tell_driver(driver, call));
  while (!poll->is_leaving && record().version <= poll->version && may_wait())
    co_await wakeups_.wait(deadline - clock.now());
  if (wakeups_.is_stopped()) co_return LinkError{"The broker is stopping."};
  const LinkRecord link = record();
  const bool is_source = link.phase == LinkPhase::none || link.phase == LinkPhase::reversed;
  co_return to_link_json(ProxyOrder{is_in_drill(link) ? LinkPhase::copying : link.phase, link.version,
                                    link.phase_version, link.generation,
                                    is_source && link.notes.contains(kStandbyNote)});
}

// The next poll repeats a report that is lost.
Task<void> ProxyPolls::tell_driver(NodeId driver, LinkCall call) {
  call.verb = "driver.poll";
  const LinkReply reply = co_await context_.call(driver, std::move(call), kReportTimeout);
  if (!reply) log_debug("Failed to pass on the report of a proxy", field("error", reply.error().message));
}

}  // namespace muir::server
