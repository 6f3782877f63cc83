#include "server/broker/links/import/partition_import.h"

#include <algorithm>
#include <utility>

#include "server/broker/links/import/import_commands.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/coordinator/host/concurrently.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/coordinator/machine/with_prefix.h"
#include "server/coordinator/transaction/producer_salt.h"
#include "server/errors/to_wire.h"
#include "server/runtime/log.h"
#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::chrono::seconds kPartitionWaitMax{5};
constexpr std::chrono::milliseconds kLoadPollInterval{2};

const CoordinatorPartitions& coordinators_of(const BrokerServices& broker, std::string_view topic) {
  if (topic == kOffsetsTopic.name) return broker.groups.partitions();
  return topic == kShareStateTopic ? broker.shares.coordinator->partitions() : broker.transactions.partitions();
}

// The offsets of a deleted topic are about to be removed anyway.
TopicTest copy_test_of(const ServedImport& served) {
  return [image = served.broker.groups.newest_image(), &link = served.link.name](std::string_view name) {
    const TopicImage* const topic = image->topics.find(StoredTopicView(name));
    const auto copy = topic == nullptr ? std::nullopt : find_copy(*image, topic->id);
    return topic == nullptr || (copy && copy->link == link);
  };
}

// A switch has checked the sizes before its commit.  A failover has to go on.
std::size_t drop_large_records(ImportEntry& entry, std::int64_t bytes_max) {
  const auto is_large = [bytes_max](const CoordinatorRecord& record) { return !fits_into_topic(record, bytes_max); };
  std::size_t count = std::erase_if(entry.records, is_large);
  for (ImportedOffsets& offsets : entry.pending) count += std::erase_if(offsets.records, is_large);
  return count;
}

}  // namespace

Task<ErrorCode> PartitionImport::run() {
  const auto partition = served_.broker.replicas.at_home_of(key_).get(key_);
  if (!partition || !(*partition)->state().is_leader()) co_return ErrorCode::NOT_LEADER_OR_FOLLOWER;
  partition_ = *partition;
  if (topic_ == kOffsetsTopic.name)
    salt_ = producer_id_salt(*served_.broker.groups.newest_image(), served_.link.prefix);
  if (is_internal_topic(StoredTopicView(topic_))) co_await await_coordinator();
  if (served_.verb == kImportMark || served_.verb == kImportFinish) {
    co_await end_transactions();
  } else if (!hosted_) {
    note(ErrorCode::NOT_COORDINATOR);
  } else if (served_.verb == kImportReset) {
    co_await reset_epochs();
  } else {
    StateMachinePartition::Decide decide = [this](Moment now, Effects& effects) {
      if (served_.verb == kImportDescribe) describe();
      if (served_.verb == kImportWrite) write_entries(effects);
      if (served_.verb == kImportWipe) wipe(now, effects);
    };
    const InTransaction none{};
    co_await execute(std::move(decide), none);
    const auto write = [this](ImportEntry& entry) { return write_pending(entry); };
    if (served_.verb == kImportWrite && topic_ == kOffsetsTopic.name) co_await visit_concurrently(part_.entries, write);
  }
  hosted_.reset();
  partition_.reset();
  co_return error_;
}

void PartitionImport::note(ErrorCode error) {
  if (error_ == ErrorCode::NONE) error_ = error;
}

// Returns whether the work may go on.
bool PartitionImport::check_step() {
  if (served_.is_stopped) note(ErrorCode::BROKER_NOT_AVAILABLE);
  if (find_link(*served_.broker.groups.newest_image(), served_.link.name).phase_version != served_.link.phase_version)
    note(ErrorCode::STALE_CONTROLLER_EPOCH);
  return error_ == ErrorCode::NONE;
}

ProducerId PartitionImport::stored_id(std::int64_t producer_id) const {
  return salted_producer_id(ProducerId{producer_id}, salt_);
}

// A coordinator loads after its topic was created, and after its epoch was raised.
Task<void> PartitionImport::await_coordinator() {
  hosted_ = coordinators_of(served_.broker, topic_).find_hosted(key_);
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + kPartitionWaitMax;
  while (hosted_ && hosted_->is_loading() && !served_.is_stopped && clock.now() < deadline)
    co_await sleep_until(clock.now() + kLoadPollInterval);
}

// The step is checked in the command's turn, so no command of a later step can come first.
Task<void> PartitionImport::execute(StateMachinePartition::Decide decide, InTransaction transaction) {
  StateMachinePartition::Decide checked = [&](Moment now, Effects& effects) {
    if (check_step()) decide(now, effects);
  };
  const ErrorCode error = co_await hosted_->execute(std::move(checked), transaction);
  note(error);
}

void PartitionImport::describe() {
  const std::string& prefix = served_.link.prefix;
  reply_.message_bytes_max = partition_->log().config().max_message_bytes;
  const TenantSet* const tenants = served_.tenants != nullptr ? served_.tenants->current() : nullptr;
  if (const TenantSet::TenantPtr tenant = tenants != nullptr ? tenants->owner_of(prefix) : nullptr)
    reply_.state_room =
        state_bytes_max(tenant->settings().limits) - std::max<std::int64_t>(0, tenant->usage()->state_bytes);
  if (topic_ == kOffsetsTopic.name) {
    const auto& groups = machine<GroupMachine>();
    for (const GroupListing& group : groups.list(prefix)) {
      if (has_members(groups, group.group_id) || groups.offsets().has_pending(group.group_id))
        reply_.used_ids.push_back(group.group_id);
    }
  } else if (topic_ == kTransactionStateTopic.name) {
    const bool replaces_idle = replaces_former_link(*served_.broker.groups.newest_image(), served_.link);
    for_each_with_prefix(
        machine<TransactionMachine>().entries(), prefix, [&](const std::string& id, const auto& entry) {
          if (replaces_idle && is_idle(entry.metadata)) return;
          // A link without a tenant shares its producer ids with all tenants that have no salt.
          const ProducerId producer = entry.metadata.producer.id;
          reply_.producer_ids[id] =
              prefix.empty() ? served_.broker.groups.stored_producer_id(id, producer).value : producer.value;
        });
  }
}

void PartitionImport::write_entries(Effects& effects) {
  const bool is_failover = served_.request.is_failover;
  const bool replaces_idle = replaces_former_link(*served_.broker.groups.newest_image(), served_.link);
  for (ImportEntry& entry : part_.entries) {
    if (const std::size_t count = drop_large_records(entry, partition_->log().config().max_message_bytes); count > 0) {
      log_warn("Skipped imported records above max.message.bytes", field("link", served_.link.name),
               field("topic", topic_), field("id", entry.id), field("records", count));
    }
    bool is_imported = true;
    if (topic_ == kOffsetsTopic.name) {
      is_imported = import_group(machine<GroupMachine>(), entry, is_failover, copy_test_of(served_), effects);
    } else if (topic_ == kTransactionStateTopic.name) {
      is_imported = import_transaction(machine<TransactionMachine>(), entry, is_failover, effects, replaces_idle);
    } else {
      import_share_states(machine<ShareStateMachine>(), entry, effects);
    }
    if (!is_imported) reply_.used_ids.push_back(entry.id);
  }
}

// A group can have hundreds of open transactions.  They are appended in order, and wait for the replicas together.
Task<void> PartitionImport::write_pending(ImportEntry& entry) {
  const auto write = [this, &entry](ImportedOffsets& offsets) {
    const auto decide = [&entry, &offsets](Moment, Effects& effects) {
      effects.records = std::move(offsets.records);
      effects.is_atomic = false;
      effects.imported_ids.push_back(entry.id);
    };
    return execute(decide, InTransaction{{stored_id(offsets.producer_id), offsets.epoch}, {}});
  };
  return visit_concurrently(entry.pending, write);
}

void PartitionImport::wipe(Moment now, Effects& effects) {
  const LinkNames& names = served_.names;
  const TopicTest is_copy = copy_test_of(served_);
  const auto is_listed = [&ids = served_.request.ids](const std::string& id) { return !ids || ids->contains(id); };
  if (topic_ == kOffsetsTopic.name) {
    std::map<TopicPartition, std::int64_t> ends;
    for (const LinkRange& range : served_.request.discarded) ends[{range.topic, range.partition}] = range.begin;
    for (const GroupListing& group : machine<GroupMachine>().list(names.prefix())) {
      if (names.has_group(group.group_id) && is_listed(group.group_id))
        wipe_group(machine<GroupMachine>(), group.group_id, is_copy, names.infers_groups() && !served_.request.ids,
                   effects);
      else
        cut_offsets(machine<GroupMachine>(), group.group_id, ends, effects);
    }
    return;
  }
  const MetadataImagePtr image = served_.broker.groups.newest_image();
  const auto is_wiped = [&](const SharePartitionKey& key) {
    return names.has_group(key.group_id) && is_listed(key.group_id) &&
           (!names.infers_groups() || is_copy(topic_name_in(*image, key.topic_id)));
  };
  if (topic_ == kShareStateTopic) return machine<ShareStateMachine>().remove_if(is_wiped, effects);

  const auto is_in_copy = [&](const TopicPartition& partition) {
    return image->topics.find(StoredTopicView(partition.topic)) != nullptr && is_copy(partition.topic);
  };
  const auto& transactions = machine<TransactionMachine>();
  for_each_with_prefix(transactions.entries(), names.prefix(), [&](const std::string& id, const auto& entry) {
    const bool has_written = std::ranges::binary_search(served_.request.producers, entry.metadata.producer.id.value, {},
                                                        &ImportedProducer::id);
    // The markers of a transaction in a copy could never be written.
    const bool is_own = (names.has_transactional_id(id) && (is_listed(id) || has_written)) ||
                        std::ranges::any_of(entry.metadata.partitions, is_in_copy);
    if (is_own && !wipe_transaction(transactions, id, is_in_copy, now, effects)) reply_.used_ids.push_back(id);
  });
}

// The partition can remember a higher epoch of a producer id: if this cluster was the link's source before, it has
// aborted the transactions that were open at the switch.
Task<void> PartitionImport::reset_epochs() {
  std::vector<TransactionMarker> markers;
  TurnBudget budget;
  for (const ImportedProducer& producer : served_.request.producers) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto* const known = partition_->log().producers().find(stored_id(producer.id));
    if (known == nullptr) continue;
    if (known->producer_epoch > producer.epoch || known->coordinator_epoch > producer.coordinator_epoch)
      markers.push_back(
          {.producer = {known->producer_id, producer.epoch}, .coordinator_epoch = Epoch{0}, .resets_epochs = true});
  }
  co_await write_markers(std::move(markers));
}

Task<void> PartitionImport::end_transactions() {
  std::vector<TransactionMarker> markers;
  for (const ImportMarker& marker : part_.markers) {
    const auto* const known = partition_->log().producers().find(stored_id(marker.producer_id));
    if (known == nullptr || !known->current_txn_first_offset) continue;
    if (known->current_txn_first_offset->value >= marker.before) continue;
    markers.push_back({{known->producer_id, std::max(marker.epoch, known->producer_epoch)},
                       marker.is_commit,
                       Epoch{std::max(known->coordinator_epoch, 0)}});
  }
  co_await write_markers(std::move(markers));
}

// Also waits for the markers of an earlier call, which may not be committed yet.
Task<void> PartitionImport::write_markers(std::vector<TransactionMarker> markers) {
  if (!check_step()) co_return;
  const Offset end = partition_->log().log_end_offset();
  const Epoch epoch = partition_->state().leader_epoch();
  std::vector<MarkerWrite> writes;
  std::vector<MarkerWrite*> all;
  writes.reserve(markers.size());
  all.reserve(markers.size());
  for (const TransactionMarker& marker : markers)
    all.push_back(&writes.emplace_back(MarkerWrite{marker, key_, topic_ == kOffsetsTopic.name}));
  co_await served_.broker.transactions.markers().write(std::move(all));
  for (const MarkerWrite& write : writes) note(write.error);
  const Instant deadline = Shard::current()->clock().now() + kPartitionWaitMax;
  const auto committed = co_await partition_->appender().await_committed(end, epoch, deadline);
  if (!committed) note(to_wire(committed.error()));
}

}  // namespace muir::server
