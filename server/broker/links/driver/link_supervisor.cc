#include "server/broker/links/driver/link_supervisor.h"

#include <optional>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/driver/link_driver.h"
#include "server/broker/links/driver/link_topic.h"
#include "server/runtime/log.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kSupervisorPause{250};
constexpr std::chrono::milliseconds kTopicPauseMax{60'000};
constexpr std::chrono::milliseconds kDriverHeadStart{500};  // The driver knows the reason for a cancellation.

Task<void> run_and_keep(std::shared_ptr<LinkDriver> driver) { co_await driver->run(); }

}  // namespace

void LinkSupervisor::metadata_changed() {
  if (wakeups_.is_stopped()) return;
  const MetadataImagePtr image = context_.image();
  for (const LinkRecord& link : all_links(*image)) supervise(*image, link);
}

void LinkSupervisor::supervise(const MetadataImage& image, const LinkRecord& link) {
  std::optional<Term> term;
  if (is_defined(link) && driver_of(image, link.name) == context_.config().node_id) {
    const TopicImage& topic = *find_link_topic(image, link.name);
    term = {topic.id, topic.partition(PartitionId{0})->leader_epoch};
  }
  if (const auto old = running_.find(link.name); old != running_.end() && old->second.term != term)
    running_.extract(old).mapped().driver->stop();
  if (const auto current = driver(link.name)) {
    current->metadata_changed();
  } else if (term) {
    log_info("This broker drives a link", field("link", link.name));
    running_[link.name] = {*term, std::make_shared<LinkDriver>(context_, link.name)};
    tasks_.spawn("drive a link", run_and_keep(driver(link.name)));
  }
  if (has_topic_work(link) && with_topic_work_.insert(link.name).second)
    tasks_.spawn("topic of a link", do_topic_work(link.name));
  if (link.phase == LinkPhase::holding && limited_holds_.emplace(link.name, link.phase_version).second)
    tasks_.spawn("limit the hold of a link", limit_hold(link));
}

void LinkSupervisor::stop() {
  for (const auto& [name, running] : std::exchange(running_, {})) running.driver->stop();
}

std::shared_ptr<LinkDriver> LinkSupervisor::driver(const std::string& link) const {
  const auto found = running_.find(link);
  return found == running_.end() ? nullptr : found->second.driver;
}

std::vector<LinkStatus> LinkSupervisor::statuses() const {
  std::vector<LinkStatus> all;
  all.reserve(running_.size());
  for (const auto& [name, running] : running_) all.push_back(running.driver->status(false));
  return all;
}

bool LinkSupervisor::has_topic_work(const LinkRecord& link) const {
  if (find_link_topic(*context_.image(), link.name) != nullptr) return !is_defined(link);
  return is_defined(link) && is_unfinished(link);
}

Task<void> LinkSupervisor::do_topic_work(std::string link) {
  for (Backoff backoff(kSupervisorPause, kTopicPauseMax); !wakeups_.is_stopped();) {
    const LinkRecord record = find_link(*context_.image(), link);
    if (!has_topic_work(record)) break;
    auto work = is_defined(record) ? create_link_topic(context_, link, false) : delete_link_topic(context_, link);
    const auto done = co_await std::move(work);
    if (!done)
      log_warn("Failed to change the topic of a link", field("link", link), field("error", done.error().message));
    co_await sleep(backoff.next());
  }
  with_topic_work_.erase(link);
}

Task<void> LinkSupervisor::limit_hold(LinkRecord link) {
  const Clock& clock = context_.shard().clock();
  const std::chrono::milliseconds limit{switch_note_of(link).options.hold_ms_max};
  const Instant deadline = clock.now() + (driver(link.name) ? limit : limit + kDriverHeadStart);
  while (!wakeups_.is_stopped() && find_link(*context_.image(), link.name).phase_version == link.phase_version) {
    if (clock.now() < deadline) {
      co_await wakeups_.wait(deadline - clock.now());
      continue;
    }
    const auto own = driver(link.name);
    const std::string reason = fmt::format("Writes were held for {} ms. {}", limit.count(),
                                           own ? own->obstacle() : "The broker that drives the link does not respond.");
    log_warn("Cancelling the switch", field("link", link.name), field("reason", reason));
    const auto cancelled = co_await context_.change(cancellation_of(link, reason));
    if (!cancelled) co_await sleep(kSupervisorPause);
  }
  limited_holds_.erase({link.name, link.phase_version});
}

Task<void> LinkSupervisor::sleep(Instant::duration time) {
  const Clock& clock = context_.shard().clock();
  const Instant end = clock.now() + time;
  while (!wakeups_.is_stopped() && clock.now() < end) co_await wakeups_.wait(end - clock.now());
}

}  // namespace muir::server
