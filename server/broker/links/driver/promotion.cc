#include "server/broker/links/driver/promotion.h"

#include <algorithm>
#include <utility>

#include "server/broker/links/driver/lag_meter.h"
#include "server/broker/links/driver/producer_id_gap.h"
#include "server/broker/links/import/state_import.h"
#include "server/runtime/log.h"
#include "wire/base/task_group.h"

namespace muir::server {
namespace {

constexpr const char* kSealDocument = "seal";
constexpr std::chrono::milliseconds kBrokerPatience{1'000};

Task<void> await_broker(LinkContext& context, NodeId broker, LinkCall call) {
  const LinkReply reply = co_await context.call(broker, std::move(call), kBrokerPatience);
  if (!reply)
    log_warn("A broker may not have seen a promotion yet", field("broker", broker.value),
             field("error", reply.error().message));
}

}  // namespace

Task<LinkResult<>> Promotion::advance(LinkRecord link) {
  SwitchNote note = switch_note_of(link);
  const bool goes_on = co_await driven_.begin_step(link, boost::describe::enum_to_string(note.step, ""));
  if (!goes_on) co_return LinkResult<>();
  auto done = co_await driven_.state.freeze();
  if (done) done = co_await run_step(link, note);
  if (!done || !driven_.is_in(link)) co_return done;
  if (note.step != PromotionStep::turn) {
    note.step = static_cast<PromotionStep>(static_cast<int>(note.step) + 1);
    co_return co_await driven_.context.change(phase_change(link, LinkPhase::promoting, note));
  }
  note.pause_ms = std::max<std::int64_t>(driven_.context.shard().clock().wall_ms() - note.held_since_ms, 0);
  done = co_await driven_.context.change(phase_change(link, LinkPhase::promoted, note));
  if (done) log_info("Promoted the copies of a link", field("link", link.name), field("pause_ms", note.pause_ms));
  co_return done;
}

const LinkSeal* Promotion::seal() {
  if (!seal_) {
    auto stored = from_link_text<LinkSeal>(driven_.state.document(kSealDocument).value_or(""));
    if (stored) seal_ = std::move(*stored);
  }
  return seal_ ? &*seal_ : nullptr;
}

Task<LinkResult<>> Promotion::run_step(const LinkRecord& link, const SwitchNote& note) {
  // A seal is never replaced: an earlier driver may be about to record the next step.
  if (seal() == nullptr) {
    if (note.step > PromotionStep::transactions) co_return LinkError{"The topic of the link has lost records."};
    const auto sealed = co_await seal_copies(link, note);
    if (!sealed) co_return sealed;
  }
  StateImport import(driven_.context, link, driven_.state.state());
  const bool is_failover = seal_->report.is_failover;
  LinkResult<> done;
  switch (note.step) {
    case PromotionStep::seal:
      break;
    case PromotionStep::raise:
      done = co_await raise_producer_ids(link, note);
      if (done) done = co_await import.prepare();
      if (done) done = co_await import.raise_coordinator_epochs(seal_->copies, is_failover);
      break;
    case PromotionStep::groups:
      done = co_await import.import_groups(seal_->copies, is_failover);
      break;
    case PromotionStep::transactions:
      done = co_await import.import_transactions(seal_->copies, is_failover);
      break;
    case PromotionStep::release:
      done = co_await change_all_copies(driven_.context, link, &LinkChange::released_copies);
      break;
    case PromotionStep::markers:
      done = co_await import.write_markers(seal_->copies, is_failover);
      break;
    case PromotionStep::turn:
      co_await await_brokers();
      break;
  }
  co_return done;
}

Task<LinkResult<>> Promotion::seal_copies(const LinkRecord& link, const SwitchNote& note) {
  SurveyOptions options;
  options.lists_producers = true;
  ClusterSurvey survey = co_await survey_cluster(driven_.context, link.name, options);
  if (!survey.gap.empty()) co_return LinkError{survey.gap};
  const MetadataImagePtr image = driven_.context.image();
  std::vector<LinkRange> ends;
  for (SurveyedPartition& copy : survey.partitions) {
    if (!copy.is_settled || copy.high_watermark != copy.end)
      co_return LinkError{"The replicas of " + partition_name_in(*image, copy) + " are not in sync."};
    ends.push_back({topic_name_in(*image, copy.topic_id), copy.partition, copy.end, copy.source_end});
    copy.problem.clear();
  }
  // A copy may have lost records since it was frozen.  Then no open transaction can be trusted.
  const bool is_failover = note.is_failover || sum_of_ends(survey.partitions) != note.drained_offsets;
  if (is_failover && !note.is_failover)
    log_warn("The copies changed during the commit of a switch: open transactions are aborted",
             field("link", link.name));
  LinkSeal sealed;
  sealed.copies = std::move(survey.partitions);
  for (const TopicCopy& copy : copies_of(*image, link.name)) sealed.source_topics[copy.source_topic] = copy.topic_id;
  sealed.report = StateImport(driven_.context, link, driven_.state.state()).report(sealed.copies, is_failover);
  sealed.report.is_failover = is_failover;
  sealed.report.may_lack_state = note.is_failover && !link.notes.contains(kReadOnceNote);
  sealed.report.ends = std::move(ends);
  std::ranges::stable_sort(sealed.report.ends, {}, &LinkRange::topic);
  const auto saved = co_await driven_.state.save(kSealDocument, to_link_text(sealed));
  if (saved) seal_ = std::move(sealed);
  co_return saved;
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

// The source aborts its side of each transaction that was open, with one marker in each of its partitions.
Task<LinkResult<std::int64_t>> Promotion::count_late_records() {
  std::int64_t late = 0;
  if (seal() == nullptr || seal_->source_topics.empty()) co_return late;
  std::vector<std::string> topics;
  std::map<Uuid, std::string> names;
  for (const auto& [name, id] : seal_->source_topics) {
    topics.push_back(name);
    names[id] = name;
  }
  const auto ends = co_await driven_.source->ends(std::move(topics));
  if (!ends) co_return ends.error();
  const auto open_ids = static_cast<std::int64_t>(driven_.state.state().open_transaction_count());
  for (const SurveyedPartition& copy : seal_->copies) {
    const auto end = ends->find({names[copy.topic_id], copy.partition});
    if (end == ends->end() || end->second.offset <= copy.end) continue;
    const std::int64_t open_here =
        std::ranges::count_if(copy.producers, [](const auto& one) { return one.open_from >= 0; });
    late = bounded_sum(late, end->second.offset - copy.end - std::max(open_ids, open_here));
  }
  co_return late;
}

Task<LinkResult<>> change_all_copies(LinkContext& context, LinkRecord link, std::vector<Uuid> LinkChange::* field) {
  const MetadataImagePtr image = context.image();
  std::vector<LinkChange> changes;
  std::size_t partitions = 0;
  for (const TopicCopy& copy : copies_of(*image, link.name)) {
    const TopicImage* const topic = image->topics.find(copy.topic_id);
    const std::size_t count = topic == nullptr ? 0 : topic->partitions.size();
    if (changes.empty() || (changes.back().*field).size() == LinkChange::kTopicsMax ||
        partitions + count > LinkChange::kPartitionsMax) {
      changes.push_back(change_in_phase(link));
      partitions = 0;
    }
    (changes.back().*field).push_back(copy.topic_id);
    partitions += count;
  }
  for (LinkChange& change : changes) {
    const auto changed = co_await context.change(std::move(change));
    if (!changed) co_return changed;
  }
  co_return LinkResult<>();
}

}  // namespace muir::server
