#include "compat-tests/faults/simulation/checks/invariants.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/checks/availability.h"
#include "compat-tests/faults/simulation/cluster/tiered_store.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "compat-tests/faults/simulation/system/network.h"
#include "server/broker/services/broker_services.h"
#include "server/kraft/quorum/log/quorum_state_file.h"
#include "server/process/node/node.h"

namespace muir::simulation {
namespace {

constexpr std::size_t kRecentImages = 64;

TopicPartition key_of(const server::Partition& partition) {
  return {partition.id().key.topic_id, partition.id().key.partition};
}

std::string describe(const server::Partition& partition) {
  return fmt::format("{} on {} in leader epoch {}", partition.id().to_string(), this_process().name(),
                     partition.state().leader_epoch().value);
}

std::optional<Epoch> epoch_before(storage::Log& log, Offset end) {
  // The epoch of a missing record is compared when the gap is filled.
  if (const auto gap = log.gaps().first(end + -1); gap && gap->begin < end) return std::nullopt;
  return end > log.log_start_offset() ? log.leader_epochs().epoch_for_offset(Offset{end.value - 1}) : std::nullopt;
}

// Returns whether the machine would still know of this epoch after a power cut.
bool has_stored_epoch(const Machine& machine, const std::string& disk, Epoch epoch) {
  const InodePtr file =
      machine.disks.contains(disk) ? machine.disks.at(disk)->find("__cluster_metadata-0/quorum-state") : nullptr;
  if (!file) return false;
  const auto election = server::parse_quorum_state(file->contents.stored());
  return election && election->epoch >= epoch;
}

std::string list_nodes(const server::Replicas& replicas) {
  std::string text;
  for (const NodeId replica : replicas) text += (text.empty() ? "" : ",") + std::to_string(replica.value);
  return text;
}

void note_partition_changes(const server::MetadataImage& before, const server::MetadataImage& after) {
  for (const auto& [id, topic] : after.topics.by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      const auto* const former = before.topics.find(id, index);
      if (former != nullptr && former->partition_epoch == partition->partition_epoch) continue;
      note(fmt::format("committed at {}: {}-{} leader={} leader_epoch={} replicas={} isr={} elr={}",
                       after.last_offset.value, topic->name.name, index.value, partition->leader.value,
                       partition->leader_epoch.value, list_nodes(partition->replicas), list_nodes(partition->isr),
                       list_nodes(partition->elr)));
    }
  }
}

}  // namespace

void Invariants::check(Node& node, Incarnation& incarnation) {
  server::Shard* const shard = server::Shard::current();
  const server::Services* const services = incarnation.product != nullptr ? incarnation.product->services() : nullptr;
  if (shard == nullptr || services == nullptr) return;
  Incarnation::ShardState& state = incarnation.shards[shard->id().value];
  state.tasks = shard->tasks().size();
  state.timers = shard->timers().size();
  const auto& kraft = services->get<server::NodeServices>();
  if (shard == &kraft.controller_shard) {
    incarnation.directory_id = kraft.quorum.local_key().directory_id;
    if (kraft.quorum.is_leader()) check_controller(node, kraft.quorum);
    const server::MetadataImagePtr image = kraft.publisher.latest().run_inline();
    if (std::exchange(incarnation.metadata_offset, image->last_offset) != image->last_offset) check_image(image);
    return;
  }
  if (shard == services->shards.front()) incarnation.published_offset = services->metadata.image()->last_offset;
  if (!node.is_broker() || shard->id().value >= services->shards.size()) return;
  note_commits_of_all_shards(incarnation, *services);
  const server::ShardReplicas& replicas = services->get<server::BrokerServices>().replicas.on(shard->id().value);
  const std::uint64_t version = replicas.moves() + static_cast<std::uint64_t>(cluster_.image->last_offset.value);
  if (std::exchange(state.version_checked, version) == version) return;
  for (const auto& partition : replicas.all()) {
    if (partition->is_stopped()) continue;
    if (partition->state().is_leader()) check_leader(incarnation, *partition);
    if (&incarnation == &node.incarnation()) check_replica(node, *partition);
  }
}

void Invariants::check_controller(Node& node, const server::MetadataQuorum& quorum) {
  const Epoch epoch = quorum.epoch();
  const auto [known, is_new] = controllers_.emplace(epoch, node.id());
  const auto who = [&] { return fmt::format("{} in epoch {}", this_process().name(), epoch.value); };
  if (known->second != node.id())
    violation("two controllers", fmt::format("node {} and {}", known->second.value, who()));
  if (std::next(known) != controllers_.end()) return;
  cluster_.active_controller = node.id();
  check_voters(quorum, is_new);
  if (!is_new) return;
  cluster_.leader_changes.wake_all();
  note_in_timeline("the active controller is " + who());
  if (quorum.log_end_offset() <= cluster_.image->last_offset) violation("committed metadata is lost", who());
  const auto stored = std::ranges::count_if(network().machines(), [&](const Machine& machine) {
    return machine.name.starts_with(cluster_.layout.name) &&
           has_stored_epoch(machine, cluster_.layout.metadata_disk, epoch);
  });
  if (static_cast<std::size_t>(stored) < quorum.voters().majority()) violation("votes are not on the disks", who());
}

// Two majorities overlap only if the voters change one at a time, and only after the leader has committed its epoch.
void Invariants::check_voters(const server::MetadataQuorum& quorum, bool is_new_leader) {
  if (cluster_.voters != quorum.voters()) {
    std::vector<NodeId> changed;
    std::ranges::set_symmetric_difference(cluster_.voters.ids(), quorum.voters().ids(), std::back_inserter(changed));
    const bool is_early = !quorum.leader().has_committed_epoch() || quorum.high_watermark() <= voters_offset_;
    const std::string event =
        fmt::format("{} has the voters {}", this_process().name(), list_nodes(quorum.voters().ids()));
    if (!is_new_leader && (changed.size() > 1 || (is_early && !changed.empty())))
      violation("voters change too early", event);
    note_in_timeline(event);
    cluster_.voters = quorum.voters();
  }
  voters_offset_ = quorum.voters_offset().value_or(kNoOffset);
  cluster_.are_voters_committed = quorum.leader().has_committed_epoch() && quorum.leader().has_committed_voters();
}

void Invariants::check_image(const server::MetadataImagePtr& image) {
  const auto [known, is_new] = recent_images_.emplace(image->last_offset, image);
  if (!is_new && (known->second->last_epoch != image->last_epoch || !known->second->is_same_cluster(*image)))
    violation("metadata differs", fmt::format("{} at offset {}", this_process().name(), image->last_offset.value));
  if (recent_images_.size() > kRecentImages) recent_images_.erase(recent_images_.begin());
  if (image->last_offset <= cluster_.image->last_offset) return;
  note_partition_changes(*cluster_.image, *image);
  check_fencing(cluster_, *image);
  cluster_.image = image;
  cluster_.leader_changes.wake_all();
}

void Invariants::check_leader(const Incarnation& incarnation, const server::Partition& partition) {
  const storage::PartitionState& state = partition.state();
  // While a copy is truncated, its log has the new end before its state does.
  const Offset high_watermark =
      state.is_copy() ? std::min(state.high_watermark(), partition.log().log_end_offset()) : state.high_watermark();
  Leadership& leadership =
      leaderships_.try_emplace({key_of(partition), state.leader_epoch()}, Leadership{&incarnation}).first->second;
  if (leadership.leader != &incarnation)
    violation("two leaders", fmt::format("{}, and {}", describe(partition), leadership.leader->process->name()));
  const auto restarted = cluster_.first_binding_epochs.find(key_of(partition));
  if (restarted != cluster_.first_binding_epochs.end() && state.leader_epoch() < restarted->second) return;
  // A new leader of the source can have records that the last one had deleted.  A copy without records goes back to
  // them.
  const bool is_empty_copy = state.is_copy() && partition.log().log_start_offset() == partition.log().log_end_offset();
  const bool was_empty_copy = std::exchange(leadership.is_empty_copy, is_empty_copy);
  if (was_empty_copy && is_empty_copy && high_watermark < leadership.high_watermark) {
    leadership.high_watermark = high_watermark;
    committed_.erase(key_of(partition));
    cluster_.first_binding_epochs[key_of(partition)] = state.leader_epoch();
  }
  if (high_watermark < std::exchange(leadership.high_watermark, high_watermark))
    violation("high watermark moved back", fmt::format("{}, to {}", describe(partition), high_watermark.value));
  note_commit(partition, high_watermark);
}

// Shards with little load take their turns on the thread of another one, which alone is checked then.  A fault must
// not destroy all copies of what they have committed.
void Invariants::note_commits_of_all_shards(Incarnation& incarnation, const server::Services& services) {
  for (const server::Shard* const shard : services.shards) {
    const std::uint32_t id = shard->id().value;
    const server::ShardReplicas& replicas = services.get<server::BrokerServices>().replicas.on(id);
    if (std::exchange(incarnation.shards[id].moves_noted, replicas.moves()) == replicas.moves()) continue;
    for (const auto& partition : replicas.all()) {
      const storage::PartitionState& state = partition->state();
      const bool is_of_link = state.is_copy() || cluster_.first_binding_epochs.contains(key_of(*partition));
      if (!partition->is_stopped() && state.is_leader() && !is_of_link) note_commit(*partition, state.high_watermark());
    }
  }
}

void Invariants::note_commit(const server::Partition& partition, Offset high_watermark) {
  const storage::PartitionState& state = partition.state();
  if (partition.id().topic.name == kUncleanTopic) return;
  CommittedEnd& committed = committed_[key_of(partition)];
  committed.was_compacted = committed.was_compacted || partition.log().config().cleanup_compact;
  committed.log_start = std::max(committed.log_start, partition.log().log_start_offset());
  if (high_watermark <= committed.offset) return;
  // An empty copy moves to the log start of its source without its followers.
  if (state.is_copy() && high_watermark == partition.log().log_start_offset()) return;
  committed.offset = high_watermark;
  committed.epoch_of_last_record = epoch_before(*partition.shared_log(), high_watermark);
  committed.partition_epoch = state.partition_epoch();
}

// Each member of the ISR has all committed records.
void Invariants::check_replica(const Node& node, const server::Partition& partition) {
  const TopicPartition key = key_of(partition);
  if (cluster_.on_replica)
    cluster_.on_replica({node.id(), key, partition.state().partition_epoch(), partition.log().log_start_offset(),
                         partition.log().high_watermark(), partition.log().log_end_offset()});
  const CommittedEnd& committed = committed_[key];
  const auto* const registration = cluster_.image->topics.find(key.first, key.second);
  if (registration == nullptr || registration->partition_epoch < committed.partition_epoch) return;
  if (!server::contains(registration->isr, node.id()) || partition.log().is_offline()) return;
  const Offset end = partition.log().log_end_offset();
  if (end < committed.offset)
    violation("in-sync replica lacks records", fmt::format("{} ends at {}, and {} is committed", describe(partition),
                                                           end.value, committed.offset.value));
  const std::optional<Epoch> epoch = epoch_before(*partition.shared_log(), committed.offset);
  if (epoch && committed.epoch_of_last_record && epoch != committed.epoch_of_last_record &&
      !cluster_.partitions_with_damaged_epochs.contains(partition.id().to_string()))
    violation("in-sync replica has other records",
              fmt::format("{}, before {}: epoch {} instead of {}, in a log from {} to {}", describe(partition),
                          committed.offset.value, epoch->value, committed.epoch_of_last_record->value,
                          partition.log().log_start_offset().value, end.value));
}

}  // namespace muir::simulation
