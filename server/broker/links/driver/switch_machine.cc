#include "server/broker/links/driver/switch_machine.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/links/context/copy_freeze.h"
#include "server/broker/links/driver/direct_clients.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kProxyPatience{10};  // It also covers the interval of a member's heartbeats.
constexpr std::chrono::seconds kApproachPatience{30};
constexpr std::chrono::seconds kCopyPatience{1};  // Then the ends are read again: the source may have truncated.

}  // namespace

SwitchMachine::SwitchMachine(const SwitchFacts& facts)
    : facts_(facts), link_(facts.link), note_(switch_note_of(link_)), proxies_(link_.proxies) {
  if (link_.phase == LinkPhase::promoting) rounds_.push_back(promotion_round());
  if (link_.phase == LinkPhase::reversing) rounds_.push_back(return_round());
  if (is_cancellable_in(link_.phase)) rounds_ = switch_rounds();
  begin_round(0);
  if (link_.phase == LinkPhase::holding) cancel("A node of the destination failed during the switch. Run it again.");
  if (link_.phase == LinkPhase::watching && proxies_.empty() && !note_.options.needs_no_proxy)
    cancel("No proxy follows this link. Set muir.proxy.link.name, or stop the clients and use --no-proxy.");
}

// Everything that can fail without a hold fails before it.  During the hold the source's coordinators still write
// markers, so the copies and the state belong together only if neither has changed while both were read.
std::vector<SwitchMachine::Round> SwitchMachine::switch_rounds() const {
  using enum SwitchTask;
  using M = SwitchMachine;
  const std::chrono::milliseconds once{0}, watch{note_.options.watch_ms}, held{note_.options.hold_ms_max};
  const Step first_ends{read_ends, &M::keep_first_ends},
      copied{survey, &M::are_copies_complete, nullptr, kCopyPatience};
  const Round approach{"watch", kApproachPatience, {{mirror}, first_ends, copied, {nothing, &M::is_state_followed}}};
  return {
      {"watch", once, {{connect}}},
      {"watch", kProxyPatience, {{nothing, &M::are_proxies_ready}}},
      approach,
      {"watch",
       kApproachPatience,
       {{read_producer_id}, {rehearse_import}, {prove_clients, &M::do_clients_work}},
       watch},
      {"watch", proxies_.empty() ? once : kProxyPatience, {{list_members, &M::are_members_forwarded}}},
      approach,
      {"watch", once, {{nothing, &M::has_same_proxies}, {record, &M::enter_hold, &M::hold}}},
      {"hold", held, {{nothing, &M::are_proxies_ready}}},
      {"drain", held, {{read_state}}},  // This saves an attempt.
      {"drain",
       held,
       {{record, nullptr, &M::thaw},
        {mirror},
        first_ends,
        copied,
        {nothing, &M::are_writes_forwarded},
        {read_state},
        {list_members, &M::is_state_still},
        {prove_clients, &M::do_clients_work},
        {read_ends, &M::are_ends_still},
        {check_conflicts},
        {record, nullptr, &M::freeze},
        {survey, &M::are_copies_still}}},
      {"commit", once, {{nothing, &M::has_same_proxies}, {record, nullptr, &M::commit}}},
  };
}

SwitchMachine::Round SwitchMachine::promotion_round() const {
  using enum SwitchTask;
  constexpr SwitchTask kByStep[] = {nothing, raise,         import_groups, import_transactions,
                                    release, write_markers, await_brokers};
  Round round{boost::describe::enum_to_string(note_.step, ""), {}, {{seal}}};
  round.steps.push_back({kByStep[static_cast<std::size_t>(note_.step)]});
  round.steps.push_back({record, nullptr, &SwitchMachine::advance});
  return round;
}

// The topics become read-only first, so that no client or coordinator adds to what is discarded.  The end of a drill
// needs no source, so that a real failover can follow it.
SwitchMachine::Round SwitchMachine::return_round() const {
  using enum SwitchTask;
  const Step last{record, nullptr, &SwitchMachine::advance};
  if (is_in_drill(link_))
    return {"discard", {}, {{take_back}, {wipe}, {truncate, nullptr, nullptr, kProxyPatience}, last}};
  return {"adopt", {}, {{connect}, {mirror}, {wipe}, last}};
}

void SwitchMachine::begin_round(std::size_t round) {
  round_ = round;
  step_ = 0;
  obstacle_.clear();
  backoff_.reset();
  if (round == rounds_.size()) return;
  pause_ = rounds_[round].delay;
  step_began_ = facts_.now + pause_;
  deadline_ = (link_.phase == LinkPhase::holding ? held_at_ : step_began_) + rounds_[round].patience;
}

void SwitchMachine::cancel(std::string reason) {
  obstacle_ = reason;
  cancellation_ = std::move(reason);
  pause_ = {};
}

// If a commit is in doubt, the controller accepts either it or the cancellation.
std::optional<SwitchAction> SwitchMachine::next() const {
  if (facts_.link.phase_version != link_.phase_version || round_ == rounds_.size()) return std::nullopt;
  const Round& round = rounds_[round_];
  if (cancellation_) return SwitchAction{"", SwitchTask::record, pause_, cancellation_of(link_, *cancellation_)};
  const Step& step = round.steps[step_];
  if (step.change == nullptr) return SwitchAction{round.stage, step.task, pause_};
  const std::optional<LinkChange> change = (this->*step.change)();
  return SwitchAction{round.stage, change ? step.task : SwitchTask::nothing, pause_, change.value_or(LinkChange())};
}

void SwitchMachine::finish(LinkResult<> outcome) {
  const Step& step = rounds_[round_].steps[step_];
  if (outcome && !cancellation_ && step.judge != nullptr) outcome = (this->*step.judge)();
  pause_ = outcome ? std::chrono::milliseconds{0} : backoff_.next();
  if (cancellation_) return;
  if (outcome) {
    step_began_ = facts_.now;
    if (++step_ == rounds_[round_].steps.size()) begin_round(round_ + 1);
    return;
  }
  obstacle_ = outcome.error().message;
  // A record that has failed may still be committed later.
  const bool is_final = outcome.error().is_final || step.task == SwitchTask::record || facts_.now >= deadline_;
  if (is_final && is_cancellable_in(link_.phase)) return cancel(obstacle_);
  if (facts_.now < step_began_ + step.patience) return;
  step_ = 0;
  step_began_ = facts_.now;
}

// A new process does not know what its predecessor has forwarded.
LinkResult<> SwitchMachine::has_same_proxies() {
  if (facts_.link.proxies == proxies_) return {};
  return LinkError{"A proxy has started or stopped during the switch. Run it again.", true};
}

LinkResult<> SwitchMachine::are_proxies_ready() {
  if (auto same = has_same_proxies(); !same) return same;
  if (const auto ids = facts_.proxies.unconfirmed(link_); !ids.empty()) {
    return LinkError{
        fmt::format("These proxies have not confirmed: {}. If one has stopped, name it with --without-proxy.",
                    fmt::join(ids, ", "))};
  }
  for (const ProxyPoll* const proxy : facts_.proxies.reports(link_))
    if (!proxy->problem.empty())
      return LinkError{fmt::format("The proxy {} cannot switch: {}", proxy->id, proxy->problem), true};
  return {};
}

LinkResult<> SwitchMachine::keep_first_ends() {
  std::optional<CopyEnds>& first = link_.phase == LinkPhase::holding ? held_from_ : watched_from_;
  if (!first) first = facts_.ends;
  return {};
}

LinkResult<> SwitchMachine::are_copies_complete() {
  if (!facts_.survey.gap.empty()) return LinkError{facts_.survey.gap};
  for (const SurveyedPartition& copy : facts_.survey.partitions) {
    const auto name = [&] { return fmt::format("{}-{}", facts_.topic_of(copy), copy.partition); };
    const auto found = facts_.ends.find({copy.topic_id, copy.partition});
    if (!copy.problem.empty()) return LinkError{fmt::format("{}: {}", name(), copy.problem), copy.is_lost_at_source};
    if (found == facts_.ends.end()) return LinkError{fmt::format("The source does not have {}.", name())};
    const SourceEnd& end = found->second;
    if (copy.high_watermark < end.offset)
      return LinkError{fmt::format("{} is {} records behind the source.", name(), end.offset - copy.high_watermark)};
    if (copy.source_end < 0 || copy.source_epoch < end.leader_epoch)
      return LinkError{fmt::format("{} has not been compared with its current leader at the source.", name())};
  }
  if (facts_.survey.partitions.size() != facts_.ends.size())
    return LinkError{"The source has partitions that are not copied yet."};
  drained_ = facts_.ends;
  return {};
}

LinkResult<> SwitchMachine::is_state_followed() {
  if (facts_.state_problem.empty()) return {};
  return LinkError{facts_.state_problem};
}

LinkResult<> SwitchMachine::do_clients_work() { return reject_findings(facts_.findings, note_.options.accepted); }

// Before the hold there is time for the next heartbeat of a member.
LinkResult<> SwitchMachine::are_members_forwarded() {
  const bool is_held = link_.phase == LinkPhase::holding;
  auto forwarded =
      reject_findings(find_direct_members(facts_, note_.options.proxy_hosts, is_held), note_.options.accepted);
  if (forwarded || is_held) return forwarded;
  return LinkError{forwarded.error().message};
}

LinkResult<> SwitchMachine::enter_hold() {
  if (facts_.link.phase != LinkPhase::holding) return LinkError{"The switch was interrupted.", true};
  link_ = facts_.link;
  note_ = switch_note_of(link_);
  held_at_ = facts_.now;
  return {};
}

LinkResult<> SwitchMachine::are_writes_forwarded() {
  if (auto same = has_same_proxies(); !same) return same;
  return reject_findings(find_direct_writers(facts_, *watched_from_, *held_from_), note_.options.accepted);
}

LinkResult<> SwitchMachine::is_state_still() {
  if (auto forwarded = are_members_forwarded(); !forwarded || !facts_.has_state_changed) return forwarded;
  return LinkError{"Offsets or transactions still change at the source: a client avoids the proxies."};
}

LinkResult<> SwitchMachine::are_ends_still() {
  for (const SurveyedPartition& copy : facts_.survey.partitions) {
    const SourceEnd& before = drained_.at({copy.topic_id, copy.partition});
    const auto after = facts_.ends.find({copy.topic_id, copy.partition});
    if (after == facts_.ends.end() || after->second != before || copy.end != before.offset)
      return LinkError{fmt::format("{}-{} still changes at the source.", facts_.topic_of(copy), copy.partition)};
  }
  return {};
}

LinkResult<> SwitchMachine::are_copies_still() {
  const auto is_unchanged = [](const SurveyedPartition& copy, const CopyEnds::value_type& drained) {
    return copy.is_settled && copy.end == drained.second.offset;
  };
  if (std::ranges::equal(facts_.survey.partitions, drained_, is_unchanged)) return {};
  return LinkError{"The copies or their replicas still change."};
}

std::optional<LinkChange> SwitchMachine::hold() const {
  SwitchNote note = note_;
  note.source_producer_id = facts_.source_producer_id;
  note.held_since_ms = facts_.wall_ms;
  return phase_change(link_, LinkPhase::holding, note);
}

std::optional<LinkChange> SwitchMachine::thaw() const {
  if (may_change_copies(facts_.link)) return std::nullopt;
  LinkChange change = change_in_phase(link_);
  change.notes[kFrozenNote] = std::nullopt;
  return change;
}

// A transaction can time out at the source at any moment.  Its markers must not reach the copies without its state.
std::optional<LinkChange> SwitchMachine::freeze() const {
  LinkChange change = change_in_phase(link_);
  change.notes[kFrozenNote] = std::to_string(link_.phase_version);
  return change;
}

std::optional<LinkChange> SwitchMachine::commit() const {
  SwitchNote note = note_;
  note.drained_offsets = sum_of_ends(facts_.survey.partitions);
  note.used_ids = facts_.used_ids;
  note.closes_source = true;
  LinkChange change = phase_change(link_, LinkPhase::promoting, note);
  change.if_version = facts_.link.version;  // No proxy registers in between.
  return change;
}

std::optional<LinkChange> SwitchMachine::advance() const {
  if (link_.phase == LinkPhase::reversing) {
    LinkChange change = phase_change(link_, LinkPhase::copying, {});
    if (is_in_drill(link_)) change.notes[kDrillNote] = std::nullopt;
    return change;
  }
  SwitchNote note = note_;
  if (note.step == PromotionStep::turn) {
    note.pause_ms = is_in_drill(link_) ? -1 : std::max<std::int64_t>(facts_.wall_ms - note.held_since_ms, 0);
    return phase_change(link_, LinkPhase::promoted, note);
  }
  note.step = static_cast<PromotionStep>(static_cast<int>(note.step) + 1);
  return phase_change(link_, LinkPhase::promoting, note);
}

}  // namespace muir::server
