#include "server/broker/links/driver/link_switch.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include <arpa/inet.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/links/context/copy_freeze.h"
#include "server/broker/links/import/state_import.h"
#include "server/runtime/log.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kProxyPatience{10};
constexpr std::chrono::seconds kApproachPatience{30};
constexpr std::chrono::seconds kCopyPatience{1};  // Then the ends are read again: the source may have truncated.
constexpr std::chrono::milliseconds kSwitchRetryPause{10};
constexpr std::chrono::milliseconds kSwitchRetryPauseMax{200};
constexpr std::size_t kWritersNamedMax = 10;

LinkError interrupted() { return {"The switch was interrupted.", true}; }

// Java writes `name/address`, and does not shorten IPv6 addresses.
std::string comparable_host(std::string_view host) {
  host.remove_prefix(host.rfind('/') + 1);
  std::string text(host.substr(0, host.find('%')));
  std::array<char, sizeof(in6_addr)> bytes{};
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) text.assign(bytes.begin(), bytes.end());
  return text;
}

LinkResult<> reject_writers(const std::set<std::string>& writers, std::string_view remedy) {
  if (writers.empty()) return {};
  std::vector<std::string> named(writers.begin(), writers.end());
  if (named.size() > kWritersNamedMax) {
    named.resize(kWritersNamedMax);
    named.push_back(fmt::format("{} more", writers.size() - kWritersNamedMax));
  }
  return LinkError{fmt::format("Clients write to the source without a proxy: {}. {}", fmt::join(named, "; "), remedy),
                   true};
}

}  // namespace

LinkSwitch::LinkSwitch(DrivenLink& driven, LinkRecord link)
    : driven_(driven), link_(std::move(link)), note_(switch_note_of(link_)), proxies_(link_.proxies) {}

// If a commit is in doubt, the controller accepts either it or the cancellation.
Task<void> LinkSwitch::run() {
  const auto committed = co_await attempt();
  if (committed) co_return;
  while (driven_.is_in(link_)) {
    log_warn("Cancelling the switch", field("link", link_.name), field("reason", committed.error().message));
    const auto cancelled = co_await driven_.context.change(cancellation_of(link_, committed.error().message));
    if (!cancelled) co_await driven_.pause(link_, kSwitchRetryPauseMax);
  }
}

Task<LinkResult<>> LinkSwitch::attempt() {
  using Step = std::pair<std::string_view, Task<LinkResult<>> (LinkSwitch::*)()>;
  static constexpr std::array<Step, 4> kSteps{{{"watch", &LinkSwitch::watch},
                                               {"hold", &LinkSwitch::hold},
                                               {"drain", &LinkSwitch::drain},
                                               {"commit", &LinkSwitch::commit}}};
  driven_.step.clear();
  for (const Step& step : kSteps) {
    const bool goes_on = co_await driven_.begin_step(link_, step.first);
    if (!goes_on) co_return interrupted();
    const auto done = co_await (this->*step.second)();
    if (!done) co_return done;
  }
  co_return LinkResult<>();
}

// Everything that can fail without a hold fails here.
Task<LinkResult<>> LinkSwitch::watch() {
  if (proxies_.empty() && !note_.options.needs_no_proxy)
    co_return LinkError{
        "No proxy follows this link. Set muir.proxy.link.name, or stop the clients and use --no-proxy."};
  auto done = co_await driven_.connect(link_);
  if (done) done = co_await await_proxies(driven_.now() + kProxyPatience);
  deadline_ = driven_.now() + kApproachPatience;
  if (done) done = co_await repeat(&LinkSwitch::approach);
  if (!done) co_return done;
  co_await driven_.pause(link_, std::chrono::milliseconds{note_.options.watch_ms});
  deadline_ = driven_.now() + kApproachPatience;
  note_.source_producer_id = co_await driven_.source->newest_producer_id();
  done = co_await repeat(&LinkSwitch::check_destination);
  if (done) done = co_await repeat(&LinkSwitch::approach);
  if (done) done = check_members();
  if (done) done = check_same_proxies();
  if (!done) co_return done;
  note_.held_since_ms = driven_.context.shard().clock().wall_ms();
  done = co_await driven_.context.change(phase_change(link_, LinkPhase::holding, note_));
  if (!done) co_return done;
  LinkRecord holding = driven_.record();
  if (holding.phase != LinkPhase::holding) co_return interrupted();
  link_ = std::move(holding);
  deadline_ = driven_.now() + std::chrono::milliseconds{note_.options.hold_ms_max};
  co_return done;
}

// Succeeds if the copies are at most kCopyPatience behind.
Task<LinkResult<>> LinkSwitch::approach() {
  const auto mirrored = co_await mirror_metadata();
  if (!mirrored) co_return mirrored;
  const auto ends = co_await source_ends();
  if (!ends) co_return ends.error();
  if (!watched_from_) watched_from_ = *ends;
  const auto copied = co_await await_copies(*ends);
  if (!copied) co_return copied;
  if (driven_.state.lag_ms() < 0 || !driven_.state.problem().empty())
    co_return LinkError{"The groups and transactions are not copied yet. " + driven_.state.problem()};
  co_return copied;
}

Task<LinkResult<>> LinkSwitch::check_destination() {
  auto done = co_await driven_.state.freeze();
  if (done) {
    const auto caught_up = co_await driven_.state.catch_up(link_);
    if (!caught_up) done = caught_up.error();
  }
  StateImport import(driven_.context, link_, driven_.state.state());
  if (done) done = co_await import.prepare();
  if (done) done = co_await import.check_conflicts(copies_);
  if (driven_.is_in(link_)) driven_.state.follow(link_);
  co_return done;
}

Task<LinkResult<>> LinkSwitch::hold() { co_return co_await await_proxies(deadline_); }

Task<LinkResult<>> LinkSwitch::drain() {
  const auto frozen = co_await driven_.state.freeze();
  if (!frozen) co_return frozen;
  driven_.obstacle = "The source has not sent its groups and transactions.";
  // This saves a round.  The next call reports a failure.
  [[maybe_unused]] const auto caught_up = co_await driven_.state.catch_up(link_);
  co_return co_await repeat(&LinkSwitch::drain_once);
}

// The source's coordinators still write markers.  The copies and the state belong together only if neither has
// changed at the source while both were read.
Task<LinkResult<>> LinkSwitch::drain_once() {
  auto done = co_await mirror_metadata();
  if (!done) co_return done;
  const auto ends = co_await source_ends();
  if (!ends) co_return ends.error();
  if (!held_from_) held_from_ = *ends;
  done = co_await await_copies(*ends);
  if (done) done = check_same_proxies();
  if (done) done = check_producers();
  if (!done) co_return done;
  const auto has_changed = co_await driven_.state.catch_up(link_);
  if (!has_changed) co_return has_changed.error();
  if (done = check_members(); !done) co_return done;
  if (*has_changed)
    co_return LinkError{"Offsets or transactions still change at the source: a client avoids the proxies."};
  const auto later = co_await source_ends();
  if (!later) co_return later.error();
  for (const SurveyedPartition& copy : copies_) {
    const SourceEnd& before = ends->at({copy.topic_id, copy.partition});
    const auto after = later->find({copy.topic_id, copy.partition});
    const bool is_still = after != later->end() && after->second.offset == before.offset &&
                          after->second.leader_epoch == before.leader_epoch;
    if (!is_still || copy.end != before.offset)
      co_return LinkError{partition_name_in(*driven_.context.image(), copy) + " still changes at the source."};
  }
  StateImport import(driven_.context, link_, driven_.state.state());
  done = co_await import.prepare();
  if (done) done = co_await import.check_conflicts(copies_);
  if (done) done = co_await freeze_copies();
  co_return done;
}

// A transaction can time out at the source at any moment.  Its markers must not reach the copies without its state.
Task<LinkResult<>> LinkSwitch::freeze_copies() {
  LinkChange change = change_in_phase(link_);
  change.notes[kFrozenNote] = std::to_string(link_.phase_version);
  auto done = co_await driven_.context.change(change);
  if (done) {
    const SurveyOptions options;
    const ClusterSurvey survey = co_await survey_cluster(driven_.context, link_.name, options);
    const auto is_unchanged = [](const auto& now, const auto& then) { return now.is_settled && now.end == then.end; };
    if (std::ranges::equal(survey.partitions, copies_, is_unchanged)) co_return done;
    change.notes[kFrozenNote] = std::nullopt;
    done = co_await driven_.context.change(change);
  }
  if (!done) co_return LinkError{done.error().message, true};
  co_return LinkError{"The copies or their replicas still change."};
}

Task<LinkResult<>> LinkSwitch::commit() {
  if (auto same = check_same_proxies(); !same) co_return same;
  note_.drained_offsets = sum_of_ends(copies_);
  LinkChange change = phase_change(link_, LinkPhase::promoting, note_);
  change.if_version = driven_.record().version;  // No proxy registers in between.
  co_return co_await driven_.context.change(std::move(change));
}

Task<LinkResult<>> LinkSwitch::repeat(Task<LinkResult<>> (LinkSwitch::*step)()) {
  for (Backoff backoff(kSwitchRetryPause, kSwitchRetryPauseMax); driven_.is_in(link_);) {
    const auto done = co_await (this->*step)();
    if (done || done.error().is_final || driven_.now() >= deadline_) co_return done;
    driven_.obstacle = done.error().message;
    co_await driven_.pause(link_, backoff.next());
  }
  co_return interrupted();
}

Task<LinkResult<>> LinkSwitch::await_proxies(Instant deadline) {
  for (auto ids = driven_.proxies.unconfirmed(link_); !ids.empty(); ids = driven_.proxies.unconfirmed(link_)) {
    if (!driven_.is_in(link_)) co_return interrupted();
    if (auto same = check_same_proxies(); !same) co_return same;
    driven_.obstacle =
        fmt::format("These proxies have not confirmed: {}. If one has stopped, name it with --without-proxy.",
                    fmt::join(ids, ", "));
    if (driven_.now() >= deadline) co_return LinkError{driven_.obstacle};
    co_await driven_.wakeups.wait(deadline - driven_.now());
  }
  driven_.obstacle.clear();
  for (const ProxyStatus& proxy : driven_.proxies.statuses(link_, driven_.now())) {
    if (!proxy.problem.empty())
      co_return LinkError{fmt::format("The proxy {} cannot switch: {}", proxy.id, proxy.problem)};
  }
  co_return LinkResult<>();
}

Task<LinkResult<>> LinkSwitch::mirror_metadata() {
  if (!driven_.is_in(link_)) co_return interrupted();
  const auto mirrored = co_await driven_.mirror->sync(driven_.record());
  if (!mirrored || driven_.mirror->problems().empty()) co_return mirrored;
  co_return LinkError{driven_.mirror->problems().front(), true};
}

Task<LinkResult<LinkSwitch::Ends>> LinkSwitch::source_ends() {
  std::map<std::string, Uuid> ids;
  std::vector<std::string> topics;
  for (const TopicCopy& copy : copies_of(*driven_.context.image(), link_.name)) {
    ids[copy.source_topic] = copy.topic_id;
    topics.push_back(copy.source_topic);
  }
  Ends ends;
  if (topics.empty()) co_return ends;
  const auto found = co_await driven_.source->ends(std::move(topics));
  if (!found) co_return found.error();
  for (const auto& [partition, end] : *found) {
    if (const auto id = ids.find(partition.first); id != ids.end()) ends[{id->second, partition.second}] = end;
  }
  co_return ends;
}

Task<LinkResult<>> LinkSwitch::await_copies(const Ends& ends) {
  const Instant deadline = driven_.now() + kCopyPatience;
  SurveyOptions options;
  options.lists_producers = true;
  for (auto pause = kSwitchRetryPause; driven_.is_in(link_); pause += kSwitchRetryPause) {
    ClusterSurvey survey = co_await survey_cluster(driven_.context, link_.name, options);
    copies_ = std::move(survey.partitions);
    const std::string behind = survey.gap.empty() ? first_behind(ends) : survey.gap;
    if (behind.empty()) co_return LinkResult<>();
    driven_.obstacle = behind;
    if (driven_.now() >= deadline) co_return LinkError{behind};
    co_await driven_.pause(link_, pause);
  }
  co_return interrupted();
}

// Returns why a copy is incomplete, or an empty text.
std::string LinkSwitch::first_behind(const Ends& ends) const {
  for (const SurveyedPartition& copy : copies_) {
    const auto name = [&] { return partition_name_in(*driven_.context.image(), copy); };
    const auto found = ends.find({copy.topic_id, copy.partition});
    if (!copy.problem.empty()) return fmt::format("{}: {}", name(), copy.problem);
    if (found == ends.end()) return fmt::format("The source does not have {}.", name());
    const SourceEnd& end = found->second;
    if (copy.high_watermark < end.offset)
      return fmt::format("{} is {} records behind the source.", name(), end.offset - copy.high_watermark);
    if (copy.source_end < 0 || copy.source_epoch < end.leader_epoch)
      return fmt::format("{} has not been compared with its current leader at the source.", name());
  }
  return copies_.size() == ends.size() ? "" : "The source has partitions that are not copied yet.";
}

// A new process does not know what its predecessor has forwarded.
LinkResult<> LinkSwitch::check_same_proxies() const {
  if (driven_.record().proxies == proxies_) return {};
  return LinkError{"A proxy has started or stopped during the switch. Run it again.", true};
}

LinkResult<> LinkSwitch::check_members() const {
  std::set<std::string> allowed{"", "0.0.0.0"};  // The source does not tell these hosts.
  for (const std::string& host : driven_.proxies.addresses()) allowed.insert(comparable_host(host));
  for (const std::string& host : note_.options.proxy_hosts) allowed.insert(comparable_host(host));
  if (allowed.contains("*")) return {};
  std::set<std::string> writers;
  for (const auto& member : driven_.state.state().members()) {
    if (!allowed.contains(comparable_host(member.host)))
      writers.insert(fmt::format("client {} at {} in group {}", member.client_id, member.host, member.group));
  }
  return reject_writers(writers,
                        "Stop or redirect them. If that is the address of a proxy, name it with --proxy-host.");
}

LinkResult<> LinkSwitch::check_producers() const {
  const std::set<std::int64_t> forwarded = driven_.proxies.producer_ids(link_);
  std::set<std::string> writers;
  for (const SurveyedPartition& copy : copies_) {
    const auto is_foreign = [&](std::int64_t producer_id, std::int64_t last_offset) {
      const Ends& since = forwarded.contains(producer_id) ? *held_from_ : *watched_from_;
      const auto end = since.find({copy.topic_id, copy.partition});
      return last_offset >= (end == since.end() ? 0 : end->second.offset);
    };
    const auto topic = [&] { return topic_name_in(*driven_.context.image(), copy.topic_id); };
    if (is_foreign(kNoProducerId.value, copy.last_plain_offset))
      writers.insert("a producer without an id to " + topic());
    for (const SurveyedProducer& producer : copy.producers) {
      if (!is_foreign(producer.id, producer.last_offset)) continue;
      const std::string id = driven_.state.state().transactional_id_of(producer.id);
      writers.insert(id.empty() ? fmt::format("producer {} to {}", producer.id, topic())
                                : fmt::format("transactional id {} to {}", id, topic()));
    }
  }
  return reject_writers(writers, "Stop or redirect them.");
}

}  // namespace muir::server
