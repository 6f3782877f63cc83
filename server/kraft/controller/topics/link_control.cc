#include "server/kraft/controller/topics/link_control.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/kraft/controller/configs/link_rules.h"
#include "server/kraft/controller/topics/create_partitions.h"
#include "server/kraft/controller/topics/create_topics.h"
#include "server/kraft/controller/topics/link_edit.h"
#include "server/kraft/quorum/log/metadata_batch.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/links/link_configs.h"
#include "server/metadata/links/state_calls.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/system_topics.h"
#include "wire/schema/producer_ids_record.h"

namespace muir::server {
namespace {

constexpr std::size_t kRecordOverheadBytes = 16;

// The placement of replicas can succeed when brokers have returned.
LinkError copy_error(const CopyChange& copy, const ApiError& error) {
  return {fmt::format("Cannot copy the topic {}: {}", copy.topic,
                      error.message.value_or(std::string(wire::name(error.code)))),
          error.code != wire::ErrorCode::INVALID_REPLICATION_FACTOR};
}

LinkError copy_error(const CopyChange& copy, const char* reason) {
  return copy_error(copy, ApiError(wire::ErrorCode::INVALID_REQUEST, reason));
}

LinkResult<> check_copy(const LinkRecord& link, const CopyChange& copy) {
  if (!has_copies_in(link.phase) || link.phase == LinkPhase::promoting) return LinkError{"The link does not copy."};
  if (topic_name_problem(copy.topic) || topic_name_problem(copy.source_topic))
    return copy_error(copy, "Its name is invalid or too long.");
  if (find_system_topic(copy.topic) != nullptr || !copy.topic.starts_with(link.prefix))
    return copy_error(copy, "The link may not use this name.");
  if (std::ssize(copy.leader_epochs) > kPartitionsPerRequestMax) return copy_error(copy, "It has too many partitions.");
  if (std::ranges::any_of(copy.leader_epochs, [](std::int32_t epoch) { return epoch > LinkChange::kEpochMax; }))
    return copy_error(copy, "A leader epoch is too large.");
  return {};
}

// Collects the records of one change.  It applies them to a copy of the state, so that each step and the ordinary
// decisions that it calls see the steps before.
class LinkDecider {
 public:
  explicit LinkDecider(const DecideContext& outer)
      : state_(outer.state),
        new_uuid_([this, &outer] { return wanted_id_.is_zero() ? outer.new_uuid() : wanted_id_; }),
        context_{state_, outer.settings, outer.schema, outer.heartbeats, outer.random, new_uuid_, outer.request},
        original_(outer.image()) {}
  LinkDecider(const LinkDecider&) = delete;
  LinkDecider& operator=(const LinkDecider&) = delete;

  LinkResult<std::vector<OwnedBytes>> decide(const LinkRecord& link, const LinkChange& change) {
    if (link.version > 0) write_link_configs(image(), link_resource(link.name), to_configs(link), pending_);
    write_mirrored(link, change);
    write_marks(link, change);
    LinkResult<> done = write_state(change);
    if (done) done = raise_producer_ids(link, change);
    if (!change.copies.empty() || !change.deleted_copies.empty()) ignore_copied_protections();
    for (const Uuid& id : change.deleted_copies)
      if (done && is_copy_of(link, id)) done = remove(id);
    for (const CopyChange& copy : change.copies)
      if (done) done = match(link, copy);
    for (const Uuid& id : change.released_copies)
      if (done && is_copy_of(link, id)) done = release(link, id);
    for (const Uuid& id : change.returned_copies)
      if (done && is_marked(image(), id, TopicMark::drill) && !is_copy_of(link, id)) done = take_back(id);
    for (const EpochRaise& wanted : change.epochs)
      if (done) done = raise(wanted);
    if (!done) return done.error();
    return std::move(frames_);
  }

 private:
  const MetadataImage& image() const { return state_.image; }
  const TopicImage* topic_of(const CopyChange& copy) const { return image().topics.find(StoredTopicView{copy.topic}); }

  bool is_copy_of(const LinkRecord& link, const Uuid& id) const {
    const auto copy = find_copy(image(), id);
    return copy && copy->link == link.name;
  }

  // Invalidates pointers into the image.
  LinkResult<> apply(std::vector<OwnedBytes> frames) {
    MetadataChanges unused;
    for (OwnedBytes& frame : frames) {
      bytes_ += frame.size() + kRecordOverheadBytes;
      if (bytes_ > kMetadataBatchBytesMax) return LinkError{"The change of the link is too large.", true};
      const auto applied = state_.apply(frame, image().last_offset + 1, unused);
      if (!applied) return LinkError{"The change of the link is invalid: " + applied.error().message(), true};
      frames_.push_back(std::move(frame));
    }
    return {};
  }

  LinkResult<> apply_pending() {
    if (pending_.problem().failed()) return LinkError{"A value is too long for the metadata log.", true};
    return apply(std::exchange(pending_, RecordBatch::unlimited()).take());
  }

  // A link that is deleted before its promotion keeps them, so that it can be created again.
  void write_mirrored(const LinkRecord& link, const LinkChange& change) {
    constexpr std::size_t kRemovalsMax = 20'000;  // They must fit into the batch.
    if (change.mirrored.empty() && link.phase != LinkPhase::retired) return;
    ConfigMap items = mirrored_items(image(), link.name);
    for (const auto& [hash, is_added] : change.mirrored) {
      items.erase(hash);
      if (is_added) items.emplace(hash, "1");
    }
    for (std::size_t i = 0; link.phase == LinkPhase::retired && i < kRemovalsMax && !items.empty(); ++i)
      items.erase(items.begin());
    write_link_configs(image(), mirror_resource(link.name), items, pending_);
  }

  LinkResult<> write_state(const LinkChange& change) {
    constexpr std::size_t kTextBytesMax = 1'000;
    for (const auto& [name, values] : change.state) {
      const ConfigResource resource{ConfigResourceType::TOPIC, name};
      const auto kind = is_link_resource(resource) ? kind_of(resource) : std::nullopt;
      if (!kind || row_of(*kind).standby != OnStandby::follows) return LinkError{"A link cannot set this state.", true};
      ConfigMap configs = image().configs.of(resource);
      for (const auto& [key, value] : values) {
        if (name.size() + key.size() + value.value_or("").size() > kTextBytesMax)
          return LinkError{"A value is too long for the metadata log.", true};
        configs.erase(key);
        if (value) configs.emplace(key, *value);
      }
      write_link_configs(image(), resource, configs, pending_);
    }
    return {};
  }

  // The source has already applied them to what a link copies.  Only the state of this decision changes.
  void ignore_copied_protections() {
    RecordBatch removals = RecordBatch::unlimited();
    for (const ConfigResource& resource : resources_with_mark(image(), kProtectedMark)) {
      ConfigMap own = image().configs.of(resource);
      std::erase_if(own, [](const auto& one) { return one.second.ends_with(kCopiedAuthor); });
      write_link_configs(image(), resource, own, removals);
    }
    MetadataChanges unused;
    for (const OwnedBytes& frame : removals.frames()) std::ignore = state_.apply(frame, image().last_offset, unused);
  }

  LinkResult<> raise_producer_ids(const LinkRecord& link, const LinkChange& change) {
    const auto [low, high] = std::minmax(change.producer_id_floor, change.producer_id_salt);
    if (low < 0 || high > LinkChange::kProducerIdMax) return LinkError{"A producer id is out of range.", true};
    ConfigMap configs = image().configs.of(producer_ids_resource());
    if (change.producer_id_floor > producer_id_floor(image()))
      configs[std::string(kProducerIdFloorKey)] = std::to_string(change.producer_id_floor);
    if (change.producer_id_salt != 0)
      configs.emplace(producer_id_salt_key(link.prefix), std::to_string(change.producer_id_salt));
    for (const auto& [prefix, salt] : change.salts) {
      if (salt <= 0 || salt > LinkChange::kProducerIdMax) return LinkError{"A salt is out of range.", true};
      configs.emplace(producer_id_salt_key(prefix), std::to_string(salt));
    }
    write_link_configs(image(), producer_ids_resource(), configs, pending_);
    if (change.producer_id_floor > std::max<std::int64_t>(image().next_producer_id, 0)) {
      wire::ProducerIdsRecord record;
      record.broker_id = -1;  // As in a snapshot.
      record.broker_epoch = -1;
      record.next_producer_id = change.producer_id_floor;
      pending_.add(record);
    }
    return apply_pending();
  }

  LinkResult<> remove(const Uuid& id) {
    const std::string& name = image().topics.find(id)->name.name;
    if (const auto why = protection_of(image(), name))
      return LinkError{fmt::format("Cannot delete the copy {}. {}", name, *why), true};
    write_topic_removal(image(), id, pending_);
    return apply_pending();
  }

  void write_marks(const LinkRecord& link, const LinkChange& change) {
    for (const Uuid& id : change.closed_topics) {
      const TopicImage* const topic = image().topics.find(id);
      if (topic != nullptr && find_system_topic(topic->name.name) == nullptr && !find_copy(image(), id))
        write_link_configs(image(), mark_resource(id, TopicMark::closed), {{"link", link.name}}, pending_);
    }
    for (const Uuid& id : change.truncated_copies)
      write_link_configs(image(), mark_resource(id, TopicMark::drill), {}, pending_);
    for (const Uuid& id : change.reopened_topics)
      write_link_configs(image(), mark_resource(id, TopicMark::closed), {}, pending_);
  }

  LinkResult<> take_back(const Uuid& id) {
    const ConfigResource mark = mark_resource(id, TopicMark::drill);
    write_link_configs(image(), copy_resource(id), image().configs.of(mark), pending_);
    return advance_epochs(id, 1);
  }

  LinkResult<> release(const LinkRecord& link, const Uuid& id) {
    if (is_in_drill(link))
      write_link_configs(image(), mark_resource(id, TopicMark::drill), image().configs.of(copy_resource(id)), pending_);
    write_link_configs(image(), copy_resource(id), {}, pending_);
    return advance_epochs(id, LinkChange::kReleaseEpochs);
  }

  LinkResult<> match(const LinkRecord& link, const CopyChange& copy) {
    LinkResult<> done = check_copy(link, copy);
    if (done) done = topic_of(copy) == nullptr ? create(copy) : update(link, copy);
    if (!done) return done;
    const Uuid id = topic_of(copy)->id;
    const TopicCopy mark{id, link.name, copy.source_topic, copy.source_id};
    write_link_configs(image(), copy_resource(id), to_configs(mark), pending_);
    write_link_configs(image(), mark_resource(id, TopicMark::closed), {}, pending_);
    std::int32_t index = 0;
    for (const std::int32_t epoch : copy.leader_epochs) write_epoch(id, PartitionId{index++}, epoch);
    return apply_pending();
  }

  LinkResult<> create(const CopyChange& copy) {
    // Brokers cannot apply the deletion and the creation of one id at once.
    const bool is_taken =
        original_.topics.find(copy.topic_id) != nullptr || image().topics.find(copy.topic_id) != nullptr;
    if (is_taken || copy.topic_id == kMetadataTopicId) return copy_error(copy, "Another topic has its id.");
    wanted_id_ = copy.topic_id;
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = copy.topic;
    topic.num_partitions = static_cast<std::int32_t>(copy.leader_epochs.size());
    topic.replication_factor = static_cast<std::int16_t>(std::clamp(copy.replication_factor, INT16_MIN, INT16_MAX));
    if (copy.configs) {
      for (const auto& [key, value] : *copy.configs)
        if (!is_kept_in_copies(key)) topic.configs.push_back({.name = key, .value = value});
    }
    auto decision = decide_create_topics(context_, request);
    const auto& result = decision.response.topics.front();
    if (result.error_code == wire::ErrorCode::NONE) return apply(std::move(decision.records));
    return copy_error(copy, ApiError(result.error_code, std::string(result.error_message.value_or(""))));
  }

  LinkResult<> update(const LinkRecord& link, const CopyChange& copy) {
    const TopicImage& topic = *topic_of(copy);
    const auto mark = find_copy(image(), topic.id);
    if (mark && mark->link != link.name) return copy_error(copy, "Another link copies into it.");
    if (!mark && !copy.adopts) return copy_error(copy, "This cluster has a topic of that name already.");
    if (mark && !mark->source_id.is_zero() && mark->source_id != copy.source_id)
      return copy_error(copy, "The source has replaced it by another topic of that name.");
    ApiError error;
    if (copy.leader_epochs.size() > topic.partitions.size())
      error = add_partitions(context_, topic, static_cast<std::int32_t>(copy.leader_epochs.size()), pending_);
    if (!error.failed() && copy.configs) error = write_topic_configs(copy);
    if (error.failed()) return copy_error(copy, error);
    const Uuid id = topic.id;
    if (auto applied = apply_pending(); !applied || mark) return applied;
    return advance_epochs(id, 1);
  }

  ApiError write_topic_configs(const CopyChange& copy) {
    const ConfigResource resource{ConfigResourceType::TOPIC, copy.topic};
    ConfigOperations wanted;
    for (const auto& [key, value] : *copy.configs)
      if (!is_kept_in_copies(key)) wanted.set(key, {ConfigOperation::SET, value});
    for (const auto& [key, value] : image().configs.of(resource))
      if (is_kept_in_copies(key)) wanted.set(key, {ConfigOperation::SET, value});
    const ConfigOutcome outcome = replace_config_resource(context_, resource, wanted);
    write_config_records(outcome.change, pending_);
    write_clear_elr_records(context_, outcome.change, pending_);
    return outcome.error;
  }

  // A topic that was deleted meanwhile must not fail the others.
  LinkResult<> raise(const EpochRaise& wanted) {
    if (wanted.at_least > LinkChange::kEpochMax)
      return LinkError{fmt::format("The epoch {} of the source is too large.", wanted.at_least), true};
    if (wanted.partition >= 0) {
      write_epoch(wanted.topic_id, PartitionId{wanted.partition}, wanted.at_least);
    } else if (const TopicImage* const topic = image().topics.find(wanted.topic_id)) {
      for (const auto& [index, partition] : topic->partitions) write_epoch(topic->id, index, wanted.at_least);
    }
    return apply_pending();
  }

  LinkResult<> advance_epochs(const Uuid& id, std::int32_t step) {
    for (const auto& [index, partition] : image().topics.find(id)->partitions) {
      if (partition->leader_epoch.value > INT32_MAX - step) return LinkError{"A leader epoch is too large.", true};
      write_epoch(id, index, partition->leader_epoch.value + step);
    }
    return apply_pending();
  }

  // A PartitionChangeRecord can only add 1.  Kafka also accepts a PartitionRecord for a partition that exists.
  void write_epoch(const Uuid& id, PartitionId index, std::int32_t at_least) {
    const PartitionRegistration* const before = image().topics.find(id, index);
    if (before == nullptr || before->leader_epoch.value >= at_least) return;
    PartitionRegistration after = *before;
    after.leader_epoch = Epoch{at_least};
    ++after.partition_epoch;
    const RecordOptions options = context_.record_options();
    pending_.add(after.to_record(id, index, options), partition_record_version(options.metadata_version));
  }

  ControllerState state_;
  Uuid wanted_id_;
  const std::function<Uuid()> new_uuid_;
  const DecideContext context_;
  const MetadataImage& original_;
  RecordBatch pending_ = RecordBatch::unlimited();
  std::vector<OwnedBytes> frames_;
  std::size_t bytes_ = 0;
};

LinkReply decide_link_records(const DecideContext& context, const wire::IncrementalAlterConfigsRequest& request,
                              std::vector<OwnedBytes>& records) {
  const auto call = read_link_request(request);
  if (!call) return call.error();
  const auto change = from_link_json<LinkChange>(call->body);
  if (!change) return change.error();
  const LinkRecord before = find_link(context.image(), call->link);
  LinkChangeOutcome outcome{false, context.image().last_offset.value + 1, kLinksLevelMax};
  outcome.is_made = change->if_version.value_or(before.version) == before.version &&
                    change->if_phase_version.value_or(before.phase_version) == before.phase_version;
  if (!outcome.is_made) return to_link_json(outcome);
  const auto link = edit_link(context, before, *change);
  if (!link) return link.error();
  auto frames = LinkDecider(context).decide(*link, *change);
  if (!frames) return frames.error();
  records = std::move(*frames);
  if (!records.empty()) outcome.metadata_end = context.request.next_offset.value + std::ssize(records);
  return to_link_json(outcome);
}

}  // namespace

Decision<wire::IncrementalAlterConfigsResponse> decide_link_change(
    const DecideContext& context, const wire::IncrementalAlterConfigsRequest& request) {
  Decision<wire::IncrementalAlterConfigsResponse> decision;
  const LinkReply reply = decide_link_records(context, request, decision.records);
  decision.response = make_link_response(request.resources.front().resource_name, reply, decision.texts);
  return decision;
}

}  // namespace muir::server
