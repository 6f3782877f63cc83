#include "server/broker/links/driver/link_driver.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/driver/link_switch.h"
#include "server/broker/links/driver/source_notices.h"
#include "server/broker/links/mirror/link_dangers.h"
#include "server/broker/links/source/link_settings.h"
#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kWorkPauseMin{10};
constexpr std::chrono::milliseconds kWorkPauseMax{1'000};
constexpr std::chrono::seconds kStateGrace{2};  // Covers a pass over groups and transactions.
constexpr std::size_t kGapsMax = 100;
constexpr std::chrono::milliseconds kMeasureInterval{500};  // And one millisecond for every two partitions.
constexpr std::chrono::hours kUntilNextPhase{1};

std::chrono::milliseconds refresh_interval_of(const LinkRecord& link) {
  const auto settings = LinkSettings::read(link.settings);
  return settings ? settings->refresh_interval : kWorkPauseMax;
}

}  // namespace

Task<void> LinkDriver::run() {
  TaskGroup measuring;
  measuring.spawn("measure a link", measure());
  measuring.spawn("report the troubles of a link", report_troubles());
  for (Backoff backoff(kWorkPauseMin, kWorkPauseMax); !driven_.wakeups.is_stopped();) {
    co_await interruptions_.close();
    const LinkRecord link = driven_.record();
    const auto done = co_await work(link);
    if (done || !driven_.is_in(link)) {
      problem_.clear();
      backoff.reset();
      continue;
    }
    if (std::exchange(problem_, done.error().message) != done.error().message)
      log_warn("A link cannot go on yet", field("link", link.name), field("error", problem_));
    co_await driven_.pause(link, backoff.next());
  }
  co_await measuring.close();
  co_await interruptions_.close();
  co_await driven_.state.close();
}

void LinkDriver::stop() {
  driven_.wakeups.stop();
  driven_.state.stop();
  driven_.disconnect();
}

// A cancellation or a failover must not wait for a source that hangs.
void LinkDriver::metadata_changed() {
  const LinkRecord before = std::exchange(seen_, driven_.record());
  if (seen_.phase_version != before.phase_version) {
    const bool has_ended_switch = is_cancellable_in(before.phase) && seen_.phase != LinkPhase::holding;
    if (is_loaded_ && has_ended_switch) interruptions_.spawn("interrupt a link", interrupt_state());
    if (!is_cancellable_in(seen_.phase) || seen_.settings != before.settings) driven_.disconnect();
  }
  driven_.wakeups.notify();
}

Task<void> LinkDriver::interrupt_state() {
  followed_in_ = -1;
  const auto frozen = co_await driven_.state.freeze();
  if (!frozen) problem_ = frozen.error().message;
}

void LinkDriver::add_report(ProxyPoll report) {
  driven_.proxies.add(driven_.record(), std::move(report), driven_.now());
  driven_.wakeups.notify();
}

Task<LinkResult<>> LinkDriver::work(LinkRecord link) {
  LinkResult<> done;
  if (link.phase_version != seen_.phase_version) metadata_changed();
  co_await interruptions_.close();
  if (!driven_.is_in(link)) co_return done;
  if (!is_loaded_ && link.phase != LinkPhase::holding) {
    done = co_await driven_.state.load();
    is_loaded_ = done.has_value();
  } else if (SwitchMachine::runs_in(link.phase)) {
    if (link.phase == LinkPhase::watching) follow_state(link);
    if (link.phase == LinkPhase::reversing) has_mirrored_ = false;
    problem_.clear();
    LinkSwitch steps(driven_, promotion_);
    co_await steps.run();
  } else if (link.phase == LinkPhase::copying) {
    done = co_await copy(link);
  } else if (link.phase == LinkPhase::promoted && !is_in_drill(link)) {
    co_await watch_source(link);
  } else {
    done = co_await driven_.state.freeze();
    if (done && link.phase == LinkPhase::promoted) co_await follow_access(link);
    if (done)
      co_await driven_.pause(link, link.phase == LinkPhase::promoted ? refresh_interval_of(link) : kUntilNextPhase);
  }
  co_return done;
}

// A drill needs no source, so a failure is no problem of the link.
Task<void> LinkDriver::follow_access(const LinkRecord& link) {
  auto done = co_await driven_.connect(link);
  if (done) done = co_await driven_.mirror->sync(link);
  if (done || !driven_.is_in(link) || std::exchange(warned_in_, link.phase_version) == link.phase_version) co_return;
  log_warn("Failed to copy changes of access during a drill", field("link", link.name),
           field("error", done.error().message));
}

Task<LinkResult<>> LinkDriver::copy(const LinkRecord& link) {
  follow_state(link);
  const std::int64_t began_ms = driven_.context.shard().clock().wall_ms();
  auto done = co_await driven_.connect(link);
  if (done) done = co_await driven_.mirror->sync(link);
  if (done) driven_.mirrored_at_ms = began_ms;
  if (driven_.is_connected && (done || !driven_.mirror->problems().empty())) {
    const auto noted = co_await note_gaps(link);
    if (done) done = noted;
  }
  if (!done) co_return done;
  co_await notify_once(link);
  problem_.clear();
  has_mirrored_ = true;
  co_await driven_.pause(link, refresh_interval_of(link));
  co_return done;
}

Task<LinkResult<>> LinkDriver::note_gaps(const LinkRecord& link) {
  const auto before = note_of<LinkGaps>(link, LinkGaps::kNote);
  LinkGaps gaps{driven_.mirror->problems(),
                before.since_ms < 0 ? driven_.context.shard().clock().wall_ms() : before.since_ms};
  gaps.problems.resize(std::min(gaps.problems.size(), kGapsMax));
  if (gaps.problems == before.problems) co_return LinkResult<>();
  LinkChange change = change_in_phase(link);
  change.notes[LinkGaps::kNote] = gaps.problems.empty() ? std::nullopt : std::optional(to_link_text(gaps));
  co_return co_await driven_.context.change(std::move(change));
}

Task<void> LinkDriver::notify_once(const LinkRecord& link) {
  if (notified_in_ == link.phase_version) co_return;
  const LinkSeal* const seal = is_promoted_in(link.phase) ? promotion_.seal() : nullptr;
  const auto notified = co_await notify_source(driven_, link, seal);
  if (notified) notified_in_ = link.phase_version;
}

void LinkDriver::follow_state(const LinkRecord& link) {
  if (std::exchange(followed_in_, link.phase_version) != link.phase_version) driven_.state.follow(link);
}

// A source that does not respond is no problem: the operator may have stopped it.
Task<void> LinkDriver::watch_source(const LinkRecord& link) {
  if (switch_note_of(link).options.skips_offline && skipped_problem_ != "") {
    const auto finished = co_await promotion_.finish_skipped(link);
    skipped_problem_ = finished ? "" : finished.error().message;
  }
  const auto connected = co_await driven_.connect(link);
  if (connected) co_await notify_once(link);
  has_tried_to_close_ = true;
  const bool goes_on = co_await driven_.pause(link, refresh_interval_of(link));
  if (!goes_on || !connected || promotion_.seal() == nullptr) co_return;
  const auto late = co_await count_late_records(driven_, *promotion_.seal());
  if (!late || *late <= late_records_) co_return;
  late_records_ = *late;
  log_error("The source of a link has got records after the switch", field("link", link.name), field("records", *late));
}

Task<void> LinkDriver::report_troubles() {
  constexpr std::chrono::seconds kReportInterval{3};
  const std::string name = driven_.record().name;
  while (!driven_.wakeups.is_stopped()) {
    const LinkRecord link = driven_.record();
    const std::vector<std::string> problems = status(false).problems;
    troubles().set(Job::link, name, problems.empty() || link.phase == LinkPhase::paused ? "" : problems.front());
    co_await driven_.pause(link, kReportInterval);
  }
  troubles().clear(Job::link, name);
}

Task<void> LinkDriver::measure() {
  const SurveyOptions options;
  while (!driven_.wakeups.is_stopped()) {
    const LinkRecord link = driven_.record();
    if (link.phase >= LinkPhase::holding) {
      co_await driven_.pause(link, kUntilNextPhase);
      continue;
    }
    const bool knows_topics = has_mirrored_;
    const ClusterSurvey survey = co_await survey_cluster(driven_.context, link.name, options);
    if (knows_topics || !survey.partitions.empty()) meter_.add(*driven_.context.image(), survey, driven_.now());
    co_await note_first_read(link);
    co_await end_adoption(link, survey);
    co_await driven_.pause(link, kMeasureInterval + std::chrono::milliseconds{meter_.partition_count() / 2});
  }
}

Task<void> LinkDriver::note_first_read(const LinkRecord& link) {
  if (link.notes.contains(kReadOnceNote) || !has_mirrored_ || driven_.state.lag_ms() < 0) co_return;
  LinkChange change = change_in_phase(link);
  change.notes[std::string(kReadOnceNote)] = "true";
  const auto changed = co_await driven_.context.change(std::move(change));
  if (changed) log_info("A link has read all topics, groups and transactions", field("link", link.name));
}

// From then on the copies of a reversed link are protected from a source that has lost everything, as others are.
Task<void> LinkDriver::end_adoption(const LinkRecord& link, const ClusterSurvey& survey) {
  if (link.phase != LinkPhase::copying || !link.notes.contains(kAdoptedNote) || !survey.gap.empty()) co_return;
  const auto matches = [](const SurveyedPartition& copy) { return copy.source_epoch >= 0 && copy.is_settled; };
  for (const SurveyedPartition& copy : survey.partitions) {
    if (matches(copy)) adopted_.insert({copy.topic_id, PartitionId{copy.partition}});
  }
  const auto is_adopted = [this](const SurveyedPartition& copy) {
    return adopted_.contains({copy.topic_id, PartitionId{copy.partition}});
  };
  if (!std::ranges::all_of(survey.partitions, is_adopted)) co_return;
  LinkChange change = change_in_phase(link);
  change.notes[std::string(kAdoptedNote)] = std::nullopt;
  const auto changed = co_await driven_.context.change(std::move(change));
  if (changed) adopted_.clear();
}

LinkStatus LinkDriver::status(bool lists_topics) const {
  const LinkRecord link = driven_.record();
  LinkStatus status = recorded_status(link);
  status.driver = driven_.context.config().node_id.value;
  if (is_cancellable_in(link.phase)) status.step = driven_.step;
  if (link.phase != LinkPhase::reversed) status.proxies = driven_.proxies.statuses(link, driven_.now());
  status.groups = static_cast<std::int64_t>(driven_.state.state().group_count());
  status.transactions = static_cast<std::int64_t>(driven_.state.state().transaction_count());
  if (!problem_.empty()) status.problems.push_back(problem_);
  if (link.phase == LinkPhase::promoted) status.late_records = late_records_;
  if (!skipped_problem_.value_or("").empty()) status.problems.push_back(*skipped_problem_);
  const SwitchNote note = switch_note_of(link);
  if (link.phase == LinkPhase::promoted && note.closes_source && !has_tried_to_close_ && !status.is_source_closed)
    status.step = "close";
  if (!is_cancellable_in(link.phase) && !driven_.obstacle.empty()) {
    const bool can_skip = link.phase == LinkPhase::promoting && !status.is_drill && !note.options.skips_offline &&
                          (note.step == PromotionStep::seal || note.step == PromotionStep::markers);
    status.problems.push_back(driven_.obstacle +
                              (can_skip ? " If that lasts, run `muir link failover` with --skip-offline." : ""));
  }
  const std::int64_t now_ms = driven_.context.shard().clock().wall_ms();
  if (status.is_drill) status.lag.ms = std::max<std::int64_t>(now_ms - note.held_since_ms, 0);
  if (link.phase >= LinkPhase::promoting || status.is_drill) return status;
  if (driven_.mirror) std::ranges::copy(driven_.mirror->problems(), std::back_inserter(status.problems));
  for (const LinkFinding& one : open_dangers(driven_.context, link))
    status.problems.push_back(
        fmt::format("{} (To go on anyway: muir link alter {} --accept {})", one.message, link.name, one.code));
  if (!driven_.state.problem().empty()) status.problems.push_back(driven_.state.problem());
  meter_.describe(status, lists_topics);
  if (std::chrono::milliseconds{driven_.state.lag_ms()} > refresh_interval_of(link) + kStateGrace)
    status.lag.ms = std::max(status.lag.ms, driven_.state.lag_ms());
  if (const auto gaps = note_of<LinkGaps>(link, LinkGaps::kNote); !gaps.problems.empty()) {
    status.is_measured = false;
    status.lag.ms = std::max(status.lag.ms, now_ms - gaps.since_ms);
  }
  if (!link.notes.contains(kReadOnceNote)) status.is_measured = false;
  if (driven_.state.lag_ms() < 0 || (link.phase == LinkPhase::copying && !has_mirrored_)) status.is_measured = false;
  return status;
}

Task<LinkResult<LinkFindings>> LinkDriver::findings() {
  LinkSwitch examination(driven_, promotion_);
  auto all = co_await examination.examine_clients();
  if (!all) co_return all;
  const LinkRecord link = driven_.record();
  std::ranges::move(driven_.proxies.findings(link), std::back_inserter(*all));
  const auto recent = driven_.recent_restrictions(link, driven_.context.shard().clock().wall_ms());
  for (const KeptRestriction& one : std::span(recent).first(std::min(recent.size(), kGapsMax)))
    all->push_back({LinkSeverity::note, "recent-restriction", "", "A failover would keep " + one.change + "."});
  co_return all;
}

LinkResult<PromotionReport> LinkDriver::report() {
  if (driven_.record().phase < LinkPhase::promoting)
    return LinkError{"A link has a report only after its switch or failover.", true};
  const LinkSeal* const seal = is_loaded_ ? promotion_.seal() : nullptr;
  if (seal == nullptr) return LinkError{"The report is not available yet."};
  return seal->report;
}

LinkStatus recorded_status(const LinkRecord& link) {
  const SwitchNote note = switch_note_of(link);
  LinkStatus status;
  status.name = link.name;
  status.phase = link.phase;
  status.version = link.version;
  status.generation = link.generation;
  status.settings = without_secrets(link.settings);
  status.cancellation = note.cancellation;
  status.pause_ms = note.pause_ms;
  status.is_drill = is_in_drill(link);
  status.is_source_closed = link.notes.contains(kSourceClosedNote);
  if (link.phase == LinkPhase::promoting) status.step = boost::describe::enum_to_string(note.step, "");
  return status;
}

}  // namespace muir::server
