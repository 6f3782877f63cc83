#include "server/broker/links/driver/driven_link.h"

#include <utility>

#include "server/broker/links/source/link_settings.h"
#include "server/runtime/log.h"

namespace muir::server {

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
  mirror.emplace(context, source);
  is_connected = true;
  co_return LinkResult<>();
}

void DrivenLink::disconnect() {
  if (!std::exchange(is_connected, false)) return;
  const auto closing = source;  // A failed call may replace the member at once.
  closing->close();
}

}  // namespace muir::server
