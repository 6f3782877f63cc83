#include "server/broker/links/import/group_plan.h"

#include <algorithm>
#include <utility>

#include "server/coordinator/consumer_group/consumer_record.h"
#include "server/coordinator/group/group_record.h"
#include "server/coordinator/host/record_cost.h"
#include "server/coordinator/share_group/share_group_record.h"
#include "server/coordinator/streams_group/records.h"

namespace muir::server {
namespace {

// Returns the offset up to which the state had knowledge.
std::int64_t cut_share_state(ShareState& state, std::int64_t end) {
  std::int64_t reached = state.start_offset;
  for (ShareStateBatch& batch : state.batches) {
    reached = std::max(reached, std::min(batch.last_offset, INT64_MAX - 1) + 1);
    batch.last_offset = std::min(batch.last_offset, end - 1);
  }
  if (reached <= end) return reached;
  std::erase_if(state.batches, [](const ShareStateBatch& batch) { return batch.first_offset > batch.last_offset; });
  state.start_offset = std::min(state.start_offset, end);
  state.delivery_complete_count = state.batches.empty() ? 0 : -1;
  return reached;
}

class GroupPlanner {
 public:
  GroupPlanner(PlannedGroup& group, const CopyIndex& copies, const TransactionPlan& transactions)
      : group_(group),
        id_(group.entry.id),
        copies_(copies),
        transactions_(transactions),
        is_failover_(transactions.rules().is_failover) {}

  void run() {
    for (const CoordinatorRecord& record : group_.entry.records) add(record);
    for (ImportedOffsets& pending : group_.entry.pending) resolve(pending);
    group_.is_share_group |= !group_.shares.empty() && written_.records.empty() && offsets_.empty();
    if (!group_.is_share_group) group_.shares.clear();
    if (group_.is_share_group) plan_shares();
    for (auto& [partition, value] : offsets_) write_offset(partition, value, written_.records);
    group_.entry.records = std::move(written_.records);
    group_.entry.pending = std::move(pending_);
  }

 private:
  using Offsets = std::map<TopicPartition, wire::OffsetCommitValue>;  // The values view the source's records.

  bool is_own(const CoordinatorRecord& record) const {
    const auto key = StateKey::parse(StateTopicKind::groups, record.key);
    return record.value && key && key->id == id_;
  }

  void add(const CoordinatorRecord& record) {
    if (!is_own(record)) return;
    auto parsed = parse_group_record(record.key, ByteView(*record.value));
    if (!parsed) return;
    if (const auto* const offset = std::get_if<OffsetCommitRecord>(&*parsed)) {
      offsets_[{std::string(offset->topic), offset->partition}] = *offset->value;
    } else if (auto* const classic = std::get_if<GroupMetadataRecord>(&*parsed)) {
      add_classic(*classic->value);
    } else {
      add_other(record, *StateKey::parse(StateTopicKind::groups, record.key));
    }
  }

  void add_classic(wire::GroupMetadataValue& value) {
    if (is_failover_ && !value.members.empty()) {
      value.members.clear();
      value.leader.reset();
      value.protocol.reset();
      value.current_state_timestamp = transactions_.rules().now_ms;  // The retention of its offsets begins.
    }
    value.unknown_tagged_fields = {};  // The written version has no tagged fields.
    for (auto& member : value.members) member.unknown_tagged_fields = {};
    written_.records.push_back(group_metadata_record(id_, value));
  }

  // A key has more than the group id only for a member, or for the regular expression of one.
  void add_other(const CoordinatorRecord& record, const StateKey& key) {
    if (is_failover_ && !key.rest.empty()) return;
    const ReplayedRecord replayed{Offset{0}, kNoProducerId, record.key, ByteView(*record.value)};
    if (consumer::is_record_type(key.type)) {
      auto parsed = consumer::parse_record(replayed.key, replayed.value);
      if (!parsed) return;
      if (auto* const regex = std::get_if<consumer::ResolvedRegex>(&*parsed->value)) {
        regex->version = 0;  // It was an offset of the source's metadata log.
        return consumer::RecordWriter(id_, written_.records).write(parsed->name, *regex);
      }
    } else if (streams::is_streams_record(key.type)) {
      if (!streams::parse_record(replayed)) return;
    } else {
      const auto parsed = parse_share_group_record(replayed);
      if (!parsed) return;
      group_.is_share_group = true;
      parsed->apply(share_group_);
      if (parsed->type == ShareRecordType::state_partitions) return;
    }
    written_.records.push_back(record);
  }

  void resolve(const ImportedOffsets& source) {
    const TransactionFate fate = transactions_.fate_of_offsets({ProducerId{source.producer_id}, source.epoch});
    ImportedOffsets open{source.producer_id, source.epoch, {}};
    for (const CoordinatorRecord& record : source.records) {
      if (!is_own(record)) continue;
      auto parsed = parse_group_record(record.key, ByteView(*record.value));
      auto* const offset = parsed ? std::get_if<OffsetCommitRecord>(&*parsed) : nullptr;
      if (offset == nullptr) continue;
      const TopicPartition partition{std::string(offset->topic), offset->partition};
      if (fate == TransactionFate::committed) offsets_[partition] = *offset->value;
      if (fate == TransactionFate::open) write_offset(partition, *offset->value, open.records);
    }
    if (!open.records.empty()) pending_.push_back(std::move(open));
  }

  void write_offset(const TopicPartition& partition, wire::OffsetCommitValue& value,
                    std::vector<CoordinatorRecord>& into) {
    const SurveyedPartition* const copy = copies_.find(partition.topic, partition.index);
    if (copy == nullptr || (!value.topic_id.is_zero() && value.topic_id != copy->topic_id)) return;
    value.topic_id = copy->topic_id;
    value.unknown_tagged_fields = {};
    // A client ignores metadata with a lower epoch than that of its committed offset.
    if (value.leader_epoch > copy->leader_epoch) value.leader_epoch = -1;
    if (is_failover_) {
      // Without members, old offsets could expire at once.
      value.commit_timestamp = std::max(value.commit_timestamp, transactions_.rules().now_ms);
      if (value.offset > copy->end) {
        group_.cuts.push_back({id_, {partition.topic, partition.index, copy->end, value.offset}});
        value.offset = copy->end;
        value.leader_epoch = -1;
      }
    }
    into.push_back(offset_commit_record(id_, partition.topic, partition.index, value));
  }

  // The group lists exactly the partitions that have a state.  It would reset any other state when it initializes the
  // partition, and nobody could read a listed partition that has none.
  void plan_shares() {
    StateTopics topics;
    for (auto& [key, stored] : std::exchange(group_.shares, {})) {
      const SurveyedPartition* const copy = copies_.find(key.topic_id, key.partition);
      if (copy == nullptr || share_group_.state_topics[key.topic_id].is_deleting) continue;
      StateTopic& topic = topics[key.topic_id];
      topic.name = copies_.topic_of(*copy);
      topic.initialized.insert(key.partition);
      // Higher epochs would fence the leader here, and the next initialization by the group.
      stored.state.leader_epoch = 0;
      stored.state.state_epoch = std::max(0, std::min(stored.state.state_epoch, share_group_.epoch));
      const std::int64_t reached = is_failover_ ? cut_share_state(stored.state, copy->end) : -1;
      if (reached > copy->end) group_.cuts.push_back({id_, {topic.name, key.partition, copy->end, reached}});
      group_.shares.emplace(key, std::move(stored));
    }
    ShareGroupWriter(id_, written_).state_partitions(topics);
  }

  PlannedGroup& group_;
  const std::string& id_;
  const CopyIndex& copies_;
  const TransactionPlan& transactions_;
  const bool is_failover_;
  Effects written_;
  Offsets offsets_;
  std::vector<ImportedOffsets> pending_;
  ShareGroup share_group_;
};

}  // namespace

PlannedGroup plan_group(PlannedGroup source, const CopyIndex& copies, const TransactionPlan& transactions) {
  GroupPlanner(source, copies, transactions).run();
  return source;
}

}  // namespace muir::server
