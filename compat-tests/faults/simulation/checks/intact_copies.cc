#include "compat-tests/faults/simulation/checks/intact_copies.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"
#include "storage/log/files/checkpoint_file.h"
#include "wire/base/java_integer.h"
#include "wire/record/batch.h"

namespace muir::simulation {
namespace {

// The last offset and the leader epoch of a batch.  Compaction changes neither.
using BatchName = std::pair<Offset, Epoch>;

// The wrong base offsets, each with the checksum of its batch.
std::set<std::pair<Offset, std::uint32_t>> damaged_offsets;

struct ExaminedPartition {
  std::string topic;
  TopicPartition key;
  CommittedEnd committed;
  Offset start;  // A log that begins later has lost its first segments.

  std::string directory() const { return fmt::format("{}-{}", topic, key.second.value); }
};

Backup disks_of(const Cluster& cluster, const Node& node) {
  Backup roots;
  for (const auto& [name, disk] : node.machine().disks)
    if (disk != cluster.layout.store && name != "etc") roots[name] = disk->find("");
  return roots;
}

std::string_view text_in(const Inode& directory, const char* name) {
  return directory.entries.contains(name) ? directory.entries.at(name)->contents.cached() : std::string_view();
}

Offset checkpoint_in(const Inode& disk, const char* file, const ExaminedPartition& partition) {
  const auto lines = storage::parse_checkpoint(text_in(disk, file));
  Offset found{0};
  for (const std::string_view line : lines ? *lines : std::vector<std::string_view>()) {
    const auto fields = storage::split_fields(line);
    if (fields.size() != 3 || !parse_java_integer<std::int32_t>(fields[1])) return Offset{0};
    const auto offset = parse_java_integer<std::int64_t>(fields[2]);
    if (!offset) return Offset{0};
    if (fmt::format("{}-{}", fields[0], fields[1]) == partition.directory()) found = Offset{*offset};
  }
  return found;
}

// Damage above `synced_end` ends the log, because it cannot be told from an unfinished write.
std::set<BatchName> intact_batches_in(const Inode& directory, Offset start, Offset synced_end, bool may_skip_offsets) {
  std::set<BatchName> batches;
  bool follows_damage = false;
  std::optional<Offset> end;
  for (const auto& [name, file] : directory.entries) {
    if (!name.ends_with(".log")) continue;
    if (!end) end = std::min(start, Offset{std::stoll(name)});
    for (ByteView rest = as_bytes(file->contents.cached()); !rest.empty();) {
      const auto batch = wire::BatchView::parse(rest);
      const bool is_intact =
          batch && batch->crc_is_valid() && !damaged_offsets.contains({batch->base_offset(), batch->crc()});
      rest = rest.subspan(is_intact ? batch->size_bytes() : 1);
      follows_damage |=
          !is_intact || batch->base_offset() < *end || (!may_skip_offsets && batch->base_offset() != *end);
      if (!is_intact || (follows_damage && (synced_end < batch->base_offset() || synced_end <= *end))) continue;
      follows_damage = false;
      batches.emplace(batch->last_offset(), batch->leader_epoch());
      end = batch->end_offset();
    }
  }
  return batches;
}

// Without its topic id a directory may be that of a deleted topic.
std::set<BatchName> intact_batches_on(const Backup& disks, const ExaminedPartition& partition) {
  std::set<BatchName> batches;
  for (const auto& [name, disk] : disks) {
    const auto found = disk->entries.find(partition.directory());
    if (found == disk->entries.end()) continue;
    if (text_in(*found->second, "partition.metadata") != "version: 0\ntopic_id: " + partition.key.first.to_string())
      continue;
    const Offset kept_end = std::max(checkpoint_in(*disk, "recovery-point-offset-checkpoint", partition),
                                     checkpoint_in(*disk, "replication-offset-checkpoint", partition));
    batches.merge(intact_batches_in(*found->second, partition.start, kept_end, partition.committed.was_compacted));
    // After the deletion of all records only the name of a segment tells the next offset.  An empty one before it keeps
    // the place of a lost start.
    const auto& files = found->second->entries;
    const Offset end = partition.committed.offset;
    const auto first = std::ranges::find_if(files, [end](const auto& file) {
      return file.first.ends_with(".log") &&
             (end.value <= std::stoll(file.first) || !file.second->contents.cached().empty());
    });
    const bool starts_at_end = first != files.end() && end.value <= std::stoll(first->first);
    if (Offset{0} < end && (starts_at_end || (!batches.empty() && end <= batches.rbegin()->first + 1)))
      batches.emplace(end + -1, kNoEpoch);
  }
  return batches;
}

}  // namespace

Backup back_up(const Cluster& cluster, const Node& node) {
  Backup backup = disks_of(cluster, node);
  for (auto& [name, root] : backup) root = copy_of(*root);
  return backup;
}

void note_damaged_offsets(std::string_view before, std::string_view after) {
  for (std::size_t position = 0; position < after.size(); ++position) {
    if (before.substr(position, sizeof(Offset)) == after.substr(position, sizeof(Offset))) continue;
    const auto batch = wire::BatchView::parse(as_bytes(after.substr(position)));
    if (!batch || !batch->crc_is_valid()) continue;
    damaged_offsets.emplace(batch->base_offset(), batch->crc());
    note_in_timeline(fmt::format("the batch at byte {} now has the offset {}", position, batch->base_offset().value));
  }
}

// An uncommitted batch counts too if a later one stays, because it may be committed with that one.
std::vector<std::string> IntactCopies::find_losses(const Backup& after) const {
  std::vector<std::string> losses;
  for (const auto& [key, committed] : cluster_.committed) {
    const auto* const registration = cluster_.image->topics.find(key.first, key.second);
    if (registration == nullptr || !server::contains(registration->replicas, node_.id())) continue;
    const ExaminedPartition partition{cluster_.image->topics.find(key.first)->name.name, key, committed,
                                      cluster_.layout.store ? committed.offset : committed.log_start};
    std::set<BatchName> left = intact_batches_on(after, partition);
    // The operator may cancel a reassignment.
    for (const NodeId replica : server::without(registration->replicas, registration->adding_replicas))
      if (replica != node_.id()) left.merge(intact_batches_on(disks_of(cluster_, cluster_.node(replica)), partition));
    const Offset end = std::max(committed.offset, left.empty() ? Offset{0} : left.rbegin()->first);
    const auto is_lost = [&](const BatchName& batch) {
      return (batch.first < end || !may_lose_tail) && !left.contains(batch);
    };
    if (std::ranges::any_of(intact_batches_on(before_, partition), is_lost)) losses.push_back(partition.directory());
  }
  return losses;
}

bool IntactCopies::has_last_copy(const std::string& disk) const {
  Backup after = disk.empty() ? Backup() : before_;
  after.erase(disk);
  return !find_losses(after).empty();
}

void IntactCopies::restore_last_copies() {
  const Backup disks = disks_of(cluster_, node_);
  for (const std::string& directory : find_losses(disks)) {
    note_in_timeline(fmt::format("{} keeps {}, which has the last copy of a batch", node_.machine().name, directory));
    for (const auto& [name, root] : disks) {
      root->entries.erase(directory);
      const auto& former = before_.at(name)->entries;
      if (former.contains(directory)) root->entries[directory] = copy_of(*former.at(directory));
    }
  }
  if (find_losses(disks).empty()) return;
  note_in_timeline(node_.machine().name + " keeps all files");
  for (const auto& [name, root] : before_) node_.machine().disks.at(name)->restore(*root);
}

std::pair<Epoch, Offset> last_metadata_of(const Cluster& cluster, const Node& node) {
  const InodePtr directory = node.machine().disks.at(cluster.layout.metadata_disk)->find(kMetadataDirectory);
  const auto batches = directory ? intact_batches_in(*directory, Offset{0}, Offset{0}, true) : std::set<BatchName>();
  return batches.empty() ? std::pair(kNoEpoch, kNoOffset)
                         : std::pair(batches.rbegin()->second, batches.rbegin()->first);
}

bool may_lose_metadata(Cluster& cluster, Node& node) {
  if (!node.is_controller()) return true;
  const Offset last = std::max(last_metadata_of(cluster, node).second, node.incarnation().metadata_offset);
  const auto copies = std::ranges::count_if(cluster.nodes, [last](Node& other) {
    return other.is_controller() && other.is_running() && last <= other.incarnation().metadata_offset;
  });
  if (last == kNoOffset || cluster.is_changing_voters || 2 * copies <= cluster.layout.controllers) return false;
  cluster.has_reverted_voter = true;
  return true;
}

}  // namespace muir::simulation
