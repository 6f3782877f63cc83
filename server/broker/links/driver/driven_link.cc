#include "server/broker/links/driver/driven_link.h"

#include <utility>

#include "server/broker/links/driver/switch_note.h"
#include "server/broker/links/source/link_settings.h"
#include "server/metadata/state/state_catalog.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr const char* kRestrictionsDocument = "restrictions";
constexpr std::ptrdiff_t kRestrictionsMax = 100'000;
constexpr std::int64_t kRestrictionsKeptMs = 3'600'000;

Restrictions restrictions_since(const StateFollower& state, std::int64_t time_ms) {
  auto all = from_link_text<Restrictions>(state.document(kRestrictionsDocument).value_or(""));
  if (!all) return {};
  // Earlier releases have also stored what tenants had changed themselves.
  std::erase_if(*all, [time_ms](const Restriction& one) {
    return one.time_ms < time_ms || (one.kind == RestrictionKind::tenant_record && !one.key.empty() &&
                                     kind_of_tenant_record(one.key.front()) == StateKind::tenant_access);
  });
  return std::move(*all);
}

}  // namespace

DrivenLink::DrivenLink(LinkContext& broker, std::string link)
    : context(broker), name(std::move(link)), wakeups(broker.shard()), state(broker, name) {}

bool DrivenLink::is_in(const LinkRecord& link) const {
  return !wakeups.is_stopped() && record().phase_version == link.phase_version;
}

Task<bool> DrivenLink::pause(const LinkRecord& link, Instant::duration time) {
  const Instant end = now() + time;
  while (is_in(link) && now() < end) co_await wakeups.wait(end - now());
  co_return is_in(link);
}

Task<bool> DrivenLink::begin_step(const LinkRecord& link, std::string_view next) {
  if (step == next) co_return is_in(link);
  step = next;
  obstacle.clear();
  log_info("Link switch step", field("link", name), field("step", step));
  const auto settings = LinkSettings::read(link.settings);
  const std::chrono::milliseconds delay = settings ? settings->step_delay : std::chrono::milliseconds{0};
  co_return co_await pause(link, delay);
}

Task<LinkResult<>> DrivenLink::connect(const LinkRecord& link) {
  if (is_connected) co_return LinkResult<>();
  auto opened = co_await SourceCluster::open(context.shard(), context.pool(), link);
  if (!opened) co_return opened.error();
  if (!is_in(link)) co_return LinkError{"The link has changed."};
  source = std::move(*opened);
  mirror.emplace(context, source, [this](Restrictions added) { return store_restrictions(std::move(added)); });
  is_connected = true;
  co_return LinkResult<>();
}

void DrivenLink::disconnect() {
  if (!std::exchange(is_connected, false)) return;
  const auto closing = source;  // A failed call may replace the member at once.
  closing->close();
}

Task<LinkResult<>> DrivenLink::store_restrictions(Restrictions added) {
  const auto turn = co_await storing.turn();
  const std::int64_t now_ms = context.shard().clock().wall_ms();
  Restrictions all = restrictions_since(state, now_ms - kRestrictionsKeptMs);
  for (Restriction& one : added) {
    one.time_ms = now_ms;
    one.text = printable_source_text(one.text);
    all.push_back(std::move(one));
  }
  all.erase(all.begin(), all.end() - std::min(std::ssize(all), kRestrictionsMax));
  co_return co_await state.save(kRestrictionsDocument, to_link_text(all));
}

std::vector<KeptRestriction> DrivenLink::recent_restrictions(const LinkRecord& link, std::int64_t time_ms) const {
  return restrictions_in_force(context, link, restrictions_since(state, time_ms - kRestrictionsKeptMs));
}

}  // namespace muir::server
