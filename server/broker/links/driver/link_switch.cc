#include "server/broker/links/driver/link_switch.h"

#include "server/broker/links/driver/client_proof.h"
#include "server/broker/links/driver/direct_clients.h"
#include "server/broker/links/mirror/link_dangers.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kReportPatience{2};
constexpr std::size_t kUsedIdBytesMax = 100'000;  // They become a note of the link.
constexpr std::size_t kClientFindingsMax = 1'000;

TransactionalIds used_transactional_ids(const SwitchFacts& facts) {
  const auto settings = LinkSettings::read(facts.link.settings);
  if (!settings || settings->topics.matches_all() || !facts.proxies.knows_clients(facts.link)) return std::nullopt;
  std::set<std::string> ids;
  std::size_t bytes = 0;
  for (const ProxyPoll* const report : facts.proxies.reports(facts.link)) {
    for (const ClientUse& use : *report->uses)
      if (use.kind == UseKind::transactional_id && ids.insert(facts.link.prefix + use.name).second)
        bytes += facts.link.prefix.size() + use.name.size();
  }
  return bytes <= kUsedIdBytesMax ? TransactionalIds(ids) : std::nullopt;
}

}  // namespace

LinkSwitch::LinkSwitch(DrivenLink& driven, Promotion& promotion)
    : driven_(driven), promotion_(promotion), facts_{driven.proxies} {
  facts_.transactional_id_of = [&driven](std::int64_t id) { return driven.state.state().transactional_id_of(id); };
  refresh_facts();
}

void LinkSwitch::refresh_facts() {
  facts_.link = driven_.record();
  facts_.now = driven_.now();
  facts_.wall_ms = driven_.context.shard().clock().wall_ms();
  const bool is_followed = driven_.state.lag_ms() >= 0 && driven_.state.problem().empty();
  facts_.state_problem =
      is_followed ? "" : "The groups and transactions are not copied yet. " + driven_.state.problem();
}

Task<void> LinkSwitch::run() {
  SwitchMachine machine(facts_);
  for (auto action = machine.next(); action; action = machine.next()) {
    const LinkRecord link = machine.link();
    if (action->stage.empty()) {
      log_warn("Cancelling the switch", field("link", link.name), field("reason", machine.obstacle()));
    } else {
      co_await driven_.begin_step(link, action->stage);
    }
    if (action->task != SwitchTask::nothing) co_await driven_.pause(link, action->pause);
    if (action->task == SwitchTask::nothing && action->pause.count() > 0) co_await driven_.wakeups.wait(action->pause);
    if (!driven_.is_in(link)) break;
    auto task = action->task <= SwitchTask::record ? prepare(*action, link) : promotion_.run(action->task, link);
    auto outcome = co_await std::move(task);
    refresh_facts();
    machine.finish(std::move(outcome));
    if (std::exchange(driven_.obstacle, machine.obstacle()) != machine.obstacle() && !is_cancellable_in(link.phase) &&
        !machine.obstacle().empty())
      log_warn("A link cannot go on yet", field("link", link.name), field("error", machine.obstacle()));
  }
  driven_.step.clear();
  driven_.obstacle.clear();
}

Task<LinkResult<>> LinkSwitch::prepare(const SwitchAction& action, LinkRecord link) {
  LinkResult<> done;
  switch (action.task) {
    case SwitchTask::connect:
      co_return co_await driven_.connect(link);
    case SwitchTask::mirror:
      co_return co_await mirror(link);
    case SwitchTask::read_ends:
      if (link.phase == LinkPhase::watching && !first_offsets_) co_await note_first_offsets(link);
      co_return co_await read_ends();
    case SwitchTask::survey:
      co_await survey();
      break;
    case SwitchTask::read_producer_id:
      facts_.source_producer_id = co_await driven_.source->newest_producer_id();
      break;
    case SwitchTask::prove_clients:
      co_return co_await prove();
    case SwitchTask::rehearse_import:
      done = co_await read_state(link);
      if (done) done = co_await check_conflicts(link);
      if (driven_.is_in(link)) driven_.state.follow(link);
      break;
    case SwitchTask::list_members:
      facts_.members = import_of(link).members();
      if (link.phase == LinkPhase::watching) find_committing_groups();
      break;
    case SwitchTask::read_state:
      co_return co_await read_state(link);
    case SwitchTask::check_conflicts:
      co_return co_await check_conflicts(link);
    case SwitchTask::record:
      co_return co_await driven_.context.change(action.change);
    default:
      break;
  }
  co_return done;
}

// A commit just before the switch must not count, so it reads up to the source's end.  A later step reports a failure.
Task<void> LinkSwitch::note_first_offsets(const LinkRecord& link) {
  const auto read = co_await read_state(link);
  first_offsets_ = read ? driven_.state.state().offset_hashes() : std::map<std::string, std::size_t>();
  if (driven_.is_in(link)) driven_.state.follow(link);
}

void LinkSwitch::find_committing_groups() {
  if (!first_offsets_) return;
  for (const auto& [group, hash] : driven_.state.state().offset_hashes()) {
    const auto first = first_offsets_->find(group);
    if (first != first_offsets_->end() && first->second != hash) facts_.committing_groups.insert(group);
  }
}

StateImport LinkSwitch::import_of(const LinkRecord& link) const {
  return {driven_.context, link, driven_.state.state(), facts_.survey.partitions, false};
}

Task<LinkResult<>> LinkSwitch::mirror(const LinkRecord& link) {
  const auto mirrored = co_await driven_.mirror->sync(driven_.record());
  facts_.names = names_of_copies(driven_.context, link);
  if (!mirrored || link.phase == LinkPhase::reversing) co_return mirrored;
  if (driven_.mirror->problems().empty())
    co_return reject_findings(open_dangers(driven_.context, driven_.record()), switch_note_of(link).options.accepted);
  co_return LinkError{driven_.mirror->problems().front(), true};
}

Task<LinkResult<>> LinkSwitch::read_ends() {
  std::map<std::string, Uuid> ids;
  std::vector<std::string> topics;
  for (const TopicCopy& copy : copies_of(*driven_.context.image(), driven_.name)) {
    ids[copy.source_topic] = copy.topic_id;
    topics.push_back(copy.source_topic);
  }
  facts_.ends.clear();
  if (topics.empty()) co_return LinkResult<>();
  const auto found = co_await driven_.source->ends(std::move(topics));
  if (!found) co_return found.error();
  for (const auto& [partition, end] : *found)
    if (const auto id = ids.find(partition.first); id != ids.end()) facts_.ends[{id->second, partition.second}] = end;
  co_return LinkResult<>();
}

Task<void> LinkSwitch::survey() {
  SurveyOptions options;
  options.lists_producers = true;
  facts_.survey = co_await survey_cluster(driven_.context, driven_.name, options);
}

// Where a filter does not select them, the table also has the transactions of other applications, which go on.
Task<LinkResult<>> LinkSwitch::read_state(const LinkRecord& link) {
  if (driven_.obstacle.empty()) driven_.obstacle = "The source has not sent its groups and transactions.";
  const auto frozen = co_await driven_.state.freeze();
  if (!frozen) co_return frozen;
  StateImport import = import_of(link);
  const auto own = co_await import.infer_ids(used_transactional_ids(facts_));
  if (!own) co_return own.error();
  const auto has_changed = co_await driven_.state.catch_up(link, *own);
  if (!has_changed) co_return has_changed.error();
  facts_.has_state_changed = *has_changed;
  co_return LinkResult<>();
}

Task<LinkResult<>> LinkSwitch::check_conflicts(const LinkRecord& link) {
  StateImport import = import_of(link);
  facts_.used_ids = used_transactional_ids(facts_);
  const auto inferred = co_await import.infer_ids(facts_.used_ids);
  if (!inferred) co_return inferred.error();
  co_return co_await import.run(StateImport::Step::conflicts);
}

Task<LinkResult<>> LinkSwitch::prove() {
  const std::shared_ptr<SourceCluster> source = driven_.source;
  auto findings = co_await prove_clients(driven_.context, *source, facts_);
  if (!findings) co_return findings.error();
  facts_.findings = std::move(*findings);
  co_return LinkResult<>();
}

// The reports of the proxies have to be newer than what is compared with them.
Task<LinkResult<LinkFindings>> LinkSwitch::examine_clients() {
  const LinkRecord link = facts_.link;
  if (link.proxies.empty() || !is_copying_in(link.phase) || !driven_.is_connected) co_return LinkFindings();
  co_await survey();
  facts_.names = names_of_copies(driven_.context, link);
  facts_.members = import_of(link).members();
  const Instant began = driven_.now();
  while (driven_.is_in(link) && driven_.now() < began + kReportPatience &&
         !driven_.proxies.has_heard_all_since(link, began))
    co_await driven_.wakeups.wait(began + kReportPatience - driven_.now());
  const auto proven = co_await prove();
  if (!proven) co_return LinkError{proven.error().message};
  LinkFindings& all = facts_.findings;
  std::ranges::move(find_directly_written_topics(facts_), std::back_inserter(all));
  std::ranges::move(find_direct_members(facts_, {}, false), std::back_inserter(all));
  all.resize(std::min(all.size(), kClientFindingsMax));
  co_return std::move(all);
}

}  // namespace muir::server
