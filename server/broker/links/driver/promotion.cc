#include "server/broker/links/driver/promotion.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/broker/links/driver/producer_id_gap.h"
#include "server/broker/links/import/state_import.h"
#include "server/broker/links/mirror/mirror_pass.h"
#include "server/broker/links/mirror/state_mirror.h"
#include "server/broker/tenants/carried_usage.h"
#include "server/broker/tenants/tenant_store.h"
#include "server/metadata/state/schema_losses.h"
#include "server/runtime/log.h"
#include "wire/base/task_group.h"

namespace muir::server {
namespace {

constexpr std::int64_t kUnknownEnd = INT64_MAX / 2;  // It cuts no offset.
constexpr std::size_t kRestrictionsNamedMax = 1'000;
constexpr std::chrono::milliseconds kBrokerPatience{1'000};

Task<void> await_broker(LinkContext& context, NodeId broker, LinkCall call) {
  const LinkReply reply = co_await context.call(broker, std::move(call), kBrokerPatience);
  if (!reply)
    log_warn("A broker may not have seen a promotion yet", field("broker", broker.value),
             field("error", reply.error().message));
}

std::string drill_of(const LinkRecord& link) { return is_in_drill(link) ? link.notes.at(kDrillNote) : ""; }
const char* seal_document(const std::string& drill) { return drill.empty() ? "seal" : "drill"; }

// Adds the partitions without a leader, with an unknown end.  Returns whether the survey is complete then.
bool add_offline(const MetadataImage& image, const std::string& link, CopySurvey& survey) {
  std::size_t count = 0;
  for (const TopicCopy& copy : copies_of(image, link)) {
    for (const auto& [index, partition] : image.topics.find(copy.topic_id)->partitions) {
      ++count;
      if (partition->has_leader()) continue;
      survey.push_back({.topic_id = copy.topic_id,
                        .partition = index.value,
                        .leader_epoch = partition->leader_epoch.value,
                        .end = kUnknownEnd,
                        .has_enough_replicas = false});
    }
  }
  return survey.size() == count;
}

LinkResult<> check_sealable(const MetadataImage& image, const LinkRecord& link, bool skips_offline,
                            ClusterSurvey& survey) {
  std::string why = survey.gap;
  if (!why.empty() && skips_offline && add_offline(image, link.name, survey.partitions)) why.clear();
  for (const SurveyedPartition& copy : survey.partitions) {
    const bool is_in_sync = copy.is_settled && copy.high_watermark == copy.end;
    if (why.empty() && !is_in_sync && (copy.has_enough_replicas || !skips_offline))
      why = "The replicas of " + partition_name_in(image, copy) + " are not in sync.";
  }
  if (why.empty()) return {};
  return LinkError{why};
}

std::vector<LinkRange> ends_of(const MetadataImage& image, const CopySurvey& copies) {
  std::vector<LinkRange> ends;
  for (const SurveyedPartition& copy : copies)
    ends.push_back({topic_name_in(image, copy.topic_id), copy.partition, copy.end == kUnknownEnd ? -1 : copy.end,
                    copy.source_end});
  std::ranges::stable_sort(ends, {}, &LinkRange::topic);
  return ends;
}

// The promotion has raised the epochs, so they tell the copied records from later ones.
void complete_skipped(SurveyedPartition& sealed, const SurveyedPartition& now) {
  const auto is_later = [&sealed](const SurveyedEpoch& one) { return one.epoch > sealed.leader_epoch; };
  const auto first = std::ranges::find_if(now.epochs, is_later);
  sealed.end = first == now.epochs.end() ? now.end : first->start;
  for (const SurveyedProducer& producer : now.producers)
    if (producer.open_from >= 0 && producer.open_from < sealed.end) sealed.producers.push_back(producer);
}

}  // namespace

const LinkSeal* Promotion::seal() {
  const std::string drill = drill_of(driven_.record());
  if (seal_ && seal_->drill == drill) return &*seal_;
  auto stored = from_link_text<LinkSeal>(driven_.state.document(seal_document(drill)).value_or(""));
  return stored && stored->drill == drill ? &seal_.emplace(std::move(*stored)) : nullptr;
}

Task<LinkResult<>> Promotion::save(LinkSeal sealed) {
  const auto saved = co_await driven_.state.save(seal_document(sealed.drill), to_link_text(sealed));
  if (saved) seal_ = std::move(sealed);
  co_return saved;
}

StateImport Promotion::import_of(const LinkRecord& link) const {
  return {driven_.context,           link,
          driven_.state.state(),     seal_->copies,
          seal_->report.is_failover, seal_->report.transactional_ids};
}

Task<LinkResult<>> Promotion::run(SwitchTask task, LinkRecord link) {
  const SwitchNote note = switch_note_of(link);
  auto done = co_await driven_.state.freeze();
  if (!done) co_return done;
  auto step = StateImport::Step::markers;
  switch (task) {
    case SwitchTask::seal:
      co_return co_await seal_copies(link, note);
    case SwitchTask::release:
      co_return co_await change_all_copies(driven_.context, link, &LinkChange::released_copies);
    case SwitchTask::await_brokers:
      co_await await_brokers();
      co_return done;
    case SwitchTask::take_back:
      co_return co_await change_topics(driven_.context, link,
                                       marked_topics(*driven_.context.image(), link.name, TopicMark::drill),
                                       &LinkChange::returned_copies);
    case SwitchTask::wipe:
      co_return co_await wipe(link);
    case SwitchTask::truncate:
      co_return co_await truncate(link);
    case SwitchTask::raise:
      done = co_await raise_producer_ids(link, note);
      if (done && seal_->report.is_failover) done = co_await note_losses(link);
      step = StateImport::Step::coordinator_epochs;
      break;
    case SwitchTask::import_groups:
      step = StateImport::Step::groups;
      break;
    case SwitchTask::import_transactions:
      step = StateImport::Step::transactions;
      break;
    default:
      break;
  }
  StateImport import = import_of(link);
  if (done) done = co_await import.run(step, note.options.skips_offline);
  co_return done;
}

// A seal is never replaced: an earlier driver may be about to record the next step.
Task<LinkResult<>> Promotion::seal_copies(const LinkRecord& link, const SwitchNote& note) {
  if (seal() != nullptr) co_return LinkResult<>();
  if (note.step > PromotionStep::transactions) co_return LinkError{"The topic of the link has lost records."};
  SurveyOptions options;
  options.lists_producers = true;
  const MetadataImagePtr image = driven_.context.image();
  ClusterSurvey survey = co_await survey_cluster(driven_.context, link.name, options);
  if (auto sealable = check_sealable(*image, link, note.options.skips_offline, survey); !sealable) co_return sealable;

  // A copy may have lost records since it was frozen.  Then no open transaction can be trusted.
  const bool is_failover = note.is_failover || sum_of_ends(survey.partitions) != note.drained_offsets;
  if (is_failover && !note.is_failover)
    log_warn("The copies changed during the commit of a switch: open transactions are aborted",
             field("link", link.name));
  StateImport import(driven_.context, link, driven_.state.state(), survey.partitions, is_failover);
  const auto inferred = co_await import.infer_ids(note.used_ids);
  if (!inferred) co_return inferred.error();

  LinkSeal sealed{std::move(survey.partitions), {}, import.report(), drill_of(link)};
  for (const TopicCopy& copy : copies_of(*image, link.name)) sealed.source_topics[copy.source_topic] = copy.topic_id;
  PromotionReport& report = sealed.report;
  report.is_drill = is_in_drill(link);
  report.may_lack_state = note.is_failover && !link.notes.contains(kReadOnceNote);
  report.ends = ends_of(*image, sealed.copies);
  report.not_copied = note_of<std::vector<std::string>>(link, kNotCopiedNote);
  if (note.is_failover) report.warnings = note_of<LinkGaps>(link, LinkGaps::kNote).problems;
  for (SurveyedPartition& copy : sealed.copies) {
    if (copy.end == kUnknownEnd)
      report.warnings.push_back(partition_name_in(*image, copy) +
                                " was offline, so the offsets of its groups were not cut.");
    if (copy.is_lost_at_source)
      report.warnings.push_back(partition_name_in(*image, copy) +
                                " has nothing that the source got after it had lost records.");
    copy.problem.clear();
  }
  if (note.is_failover) {
    report.access_copied_at_ms = driven_.mirrored_at_ms;
    report.restrictions = driven_.recent_restrictions(link, note.held_since_ms);
  }
  if (const std::size_t count = report.restrictions.size(); count > kRestrictionsNamedMax) {
    report.restrictions.resize(kRestrictionsNamedMax);
    report.warnings.push_back(
        fmt::format("The report names only the last {} of {} restrictions.", kRestrictionsNamedMax, count));
  }
  co_return co_await save(std::move(sealed));
}

Task<LinkResult<>> Promotion::finish_skipped(LinkRecord link) {
  if (seal() == nullptr || seal_->source_topics.empty()) co_return LinkResult<>();
  LinkSeal sealed = *seal_;
  SurveyOptions options;
  options.lists_producers = true;
  for (const auto& [name, id] : sealed.source_topics) options.topics.push_back(id);
  const ClusterSurvey survey = co_await survey_cluster(driven_.context, link.name, options);
  const MetadataImagePtr image = driven_.context.image();
  const auto place_of = [](const SurveyedPartition& one) { return std::pair(one.topic_id, one.partition); };
  std::string waiting = survey.gap;
  bool has_changed = false;
  for (SurveyedPartition& copy : sealed.copies) {
    const auto now = std::ranges::equal_range(survey.partitions, place_of(copy), {}, place_of);
    if (now.empty() || copy.has_enough_replicas) continue;
    if (!now.front().has_enough_replicas) {
      waiting = partition_name_in(*image, copy) + " has too few replicas in sync.";
      continue;
    }
    if (copy.end == kUnknownEnd) complete_skipped(copy, now.front());
    has_changed = copy.has_enough_replicas = true;
  }
  StateImport import(driven_.context, link, driven_.state.state(), sealed.copies, sealed.report.is_failover,
                     sealed.report.transactional_ids);
  LinkResult<> done;
  if (has_changed) {
    sealed.report.ends = ends_of(*image, sealed.copies);
    sealed.report.transactions = import.report().transactions;
    done = co_await save(std::move(sealed));
  }
  if (done) done = co_await import.run(StateImport::Step::late_markers, !waiting.empty());
  if (done && !waiting.empty())
    done = LinkError{waiting + " Keep the link until it has ended the open transactions there."};
  co_return done;
}

// Only the promotion knows the transactional ids that a link has inferred.
Task<LinkResult<>> Promotion::wipe(const LinkRecord& link) {
  TransactionalIds ids;
  if (is_in_drill(link)) {
    if (seal() == nullptr) co_return LinkResult<>();
    ids = seal_->report.transactional_ids;
  } else if (LinkNames(link, driven_.source->settings()).infers_transactional_ids()) {
    const LinkCall call{link.name, "report", {}};
    const LinkReply reply = co_await driven_.source->call_link(call);
    PromotionReport report;
    if (!reply && !reply.error().is_final) co_return reply.error();
    if (reply && read_link_json(*reply, report)) ids = report.transactional_ids;
  }
  SurveyOptions options;
  options.lists_producers = true;
  ClusterSurvey survey;
  if (ids || is_in_drill(link)) survey = co_await survey_cluster(driven_.context, link.name, options);
  if (!survey.gap.empty()) co_return LinkError{survey.gap};
  StateImport import(driven_.context, link, driven_.state.state(), survey.partitions, true, ids);
  std::vector<LinkRange> discarded;
  if (is_in_drill(link)) discarded = seal_->report.ends;
  co_return co_await import.wipe(std::move(discarded));
}

// Without a seal, the drill has released nothing.
Task<LinkResult<>> Promotion::truncate(const LinkRecord& link) {
  if (seal() == nullptr) co_return LinkResult<>();
  SurveyOptions options;
  options.phase_version = link.phase_version;
  const MetadataImagePtr began = driven_.context.image();
  for (const SurveyedPartition& copy : seal_->copies)
    options.ends.push_back({copy.topic_id, copy.partition, copy.end, copy.leader_epoch});
  const ClusterSurvey survey = co_await survey_cluster(driven_.context, link.name, options);
  const MetadataImagePtr image = driven_.context.image();
  const bool skips_offline = switch_note_of(link).options.skips_offline;
  bool is_settled = survey.gap.empty();
  for (const SurveyedPartition& copy : survey.partitions) {
    const PartitionRegistration& partition = *image->topics.find(copy.topic_id, PartitionId{copy.partition});
    const PartitionRegistration& before = *began->topics.find(copy.topic_id, PartitionId{copy.partition});
    if (partition.isr.size() < partition.replicas.size() && !skips_offline) {
      co_return LinkError{
          fmt::format("A replica of {} is not in sync, and could return with records of the drill. If its "
                      "disk is lost, repeat the command with --skip-offline.",
                      partition_name_in(*image, copy))};
    }
    is_settled = is_settled && copy.is_settled && partition.partition_epoch == before.partition_epoch;
  }
  if (!is_settled) co_return LinkError{"Not all replicas have discarded the records of the drill yet."};
  co_return co_await change_topics(driven_.context, link, marked_topics(*image, link.name, TopicMark::drill),
                                   &LinkChange::truncated_copies);
}

Task<LinkResult<>> Promotion::raise_producer_ids(const LinkRecord& link, const SwitchNote& note) {
  const std::int64_t limit = unreachable_producer_id(driven_.context.image()->next_producer_id);
  std::int64_t highest = driven_.state.state().highest_producer_id(limit);
  const auto include = [&](std::int64_t id) {
    if (id < limit) highest = std::max(highest, id);
  };
  include(note.source_producer_id);
  for (const SurveyedPartition& copy : seal_->copies) {
    include(copy.highest_producer_id);
    for (const SurveyedProducer& producer : copy.producers) include(producer.id);
  }
  LinkChange change = change_in_phase(link);
  change.producer_id_floor = producer_id_after_gap(highest, Uuid::random());
  co_return co_await driven_.context.change(std::move(change));
}

// The source may have given out ids of schemas, and counted usage, that were not copied.  A drill loses its own
// schemas.  A node of an earlier release must not stop a failover.
Task<LinkResult<>> Promotion::note_losses(const LinkRecord& link) {
  LinkContext& context = driven_.context;
  LinkChange change = change_in_phase(link);
  change.state[schema_losses_resource(link.prefix).name][context.cluster_id()] = new_schema_loss(Uuid::random());
  const auto changed = co_await context.change(std::move(change));
  if (!changed && !changed.error().is_final) co_return changed;
  if (!changed)
    log_warn("Ids of schemas that a failover has lost may be given out again", field("link", link.name),
             field("why", changed.error().message));
  if (is_in_drill(link) || context.tenants() == nullptr || !context.tenants()->is_loaded()) co_return LinkResult<>();
  const auto followed = noted_time(context.tenants()->table(), followed_usage_note(link.name, link.generation));
  if (!followed) co_return LinkResult<>();
  TenantRecords gap(1, usage_gap_record(*followed, context.shard().clock().wall_ms()));
  const auto written = co_await context.tenants()->write(std::move(gap));
  if (!written) log_warn("Failed to note the usage that a failover has lost", field("link", link.name));
  co_return LinkResult<>();
}

// Clients would have to repeat their first requests to a broker whose metadata is behind.
Task<void> Promotion::await_brokers() {
  const MetadataImagePtr image = driven_.context.image();
  const LinkCall call{driven_.name, "driver.ready", {}};
  TaskGroup calls;
  for (const auto& [id, broker] : image->cluster.brokers()) {
    if (image->cluster.is_active(id)) calls.spawn("await a broker", await_broker(driven_.context, id, call));
  }
  co_await calls.close();
}

Task<LinkResult<>> change_all_copies(LinkContext& context, LinkRecord link, std::vector<Uuid> LinkChange::* field) {
  std::vector<Uuid> ids;
  for (const TopicCopy& copy : copies_of(*context.image(), link.name)) ids.push_back(copy.topic_id);
  return change_topics(context, std::move(link), std::move(ids), field);
}

Task<LinkResult<>> change_topics(LinkContext& context, LinkRecord link, std::vector<Uuid> ids,
                                 std::vector<Uuid> LinkChange::* field) {
  const MetadataImagePtr image = context.image();
  std::vector<LinkChange> changes;
  std::size_t partitions = 0;
  for (const Uuid& id : ids) {
    const TopicImage* const topic = image->topics.find(id);
    const std::size_t count = topic == nullptr ? 0 : topic->partitions.size();
    if (changes.empty() || (changes.back().*field).size() == LinkChange::kTopicsMax ||
        partitions + count > LinkChange::kPartitionsMax) {
      changes.push_back(change_in_phase(link));
      partitions = 0;
    }
    (changes.back().*field).push_back(id);
    partitions += count;
  }
  for (LinkChange& change : changes) {
    const auto changed = co_await context.change(std::move(change));
    if (!changed) co_return changed;
  }
  co_return LinkResult<>();
}

}  // namespace muir::server
