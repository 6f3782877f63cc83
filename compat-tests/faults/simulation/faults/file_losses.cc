// Damage, loss and old versions of files and disks, for the seeds with free faults.
#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/intact_copies.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/faults/fault.h"
#include "storage/log/files/log_mark.h"
#include "storage/log/segment/segment_inventory.h"
#include "wire/record/batch.h"

namespace muir::simulation {
namespace {

constexpr std::string_view kMarkPrefix = ".muir-mark.";

bool is_in_leader_epoch(std::string_view segment, std::size_t position) {
  for (std::size_t at = wire::kBatchMagicAt - sizeof(Epoch); at < wire::kBatchMagicAt && at <= position; ++at)
    if (wire::BatchView::parse(as_bytes(segment.substr(position - at)))) return true;
  return false;
}

// Damages the files of one stopped node.
class FileDamage {
 public:
  FileDamage(Fault& fault, Node& node, const Backup& old) : fault_(fault), node_(node), old_(old) {}

  // Draws the kind of a file first, so that rare kinds are hit as often as the others.
  void damage_some(const std::string& disk, bool of_metadata) {
    disk_ = disk;
    std::string directory;
    for (int left = fault_.random.one_of({1, 2, 4, 12}); left > 0; --left) {
      std::map<std::string, std::vector<std::string>> by_kind;
      for (const auto& [path, file] : node_.machine().disks.at(disk)->files()) {
        if ((path.starts_with(kMetadataDirectory) || path == "bootstrap.checkpoint") != of_metadata ||
            !path.starts_with(directory) || path == "meta.properties")
          continue;
        by_kind[path.substr(path.find_last_of("./") + 1)].push_back(path);
      }
      if (by_kind.empty()) return;
      const bool wants_records = fault_.random.percent(45) && by_kind.contains("log");
      const std::string path = fault_.random.pick(wants_records ? by_kind["log"] : fault_.random.pick(by_kind).second);
      directory = fault_.random.percent(60) ? directory_of(path) : "";
      if (directory.empty() || fault_.random.percent(93)) {
        damage(disk, path);
      } else {
        revert(disk, directory.substr(0, directory.size() - 1), fault_.random.percent(50));
      }
    }
  }

  void damage(const std::string& disk, const std::string& path) {
    disk_ = disk;
    FileContents& contents = find(path)->contents;
    const std::string_view kind = fault_.random.one_of({"flip", "flip", "zeros", "cut", "loss", "old"});
    const bool breaks_checksum = path.ends_with(".log") && (kind == "flip" || kind == "zeros");
    if (!breaks_checksum && !leaves_a_trace(path)) return;
    if (path.ends_with("/partition.metadata") && is_only_replica(path)) return;
    node_.damaged_paths.insert(path);
    if (kind == "loss" || kind == "old" || contents.cached().empty()) return revert(disk, path, kind != "old");
    const std::size_t position = draw_position(contents.cached(), kind != "cut");
    if (breaks_checksum && kind == "flip" && is_in_unconfirmed_offset(path, contents.cached(), position)) return;
    fault_.begin(fmt::format("{} in {}/{} at byte {} of {}", kind, disk, path, position, contents.cached().size()));
    if (breaks_checksum && is_in_leader_epoch(contents.cached(), position))
      fault_.cluster.partitions_with_damaged_epochs.insert(path.substr(0, path.find('/')));
    const std::string before(contents.cached());
    if (kind == "flip") contents.flip_bit(position, fault_.random.between(0, 7));
    if (kind == "cut") contents.resize(position);
    if (kind == "zeros")
      contents.write(position, std::string(std::min<std::size_t>(512, contents.cached().size() - position), '\0'));
    if (breaks_checksum) note_damaged_offsets(before, contents.cached());
    contents.store(contents.unsynced_changes());
  }

  // Removes a file or a directory, or gives it its old version.
  void revert(const std::string& disk, const std::string& path, bool removes) {
    disk_ = disk;
    Disk backup;
    backup.restore(*old_.at(disk));
    const InodePtr former = removes ? nullptr : backup.find(path);
    // A segment does not name its topic, so one of a deleted topic would pass for this one's.
    const std::string identity = directory_of(path) + "partition.metadata";
    if (former && find(identity) &&
        (!backup.find(identity) || backup.find(identity)->contents.cached() != find(identity)->contents.cached()))
      return;
    fault_.begin(fmt::format("{}/{} is {}", disk, path, former ? "old" : "lost"));
    auto& entries = find(directory_of(path))->entries;
    const std::string name = path.substr(directory_of(path).size());
    entries.erase(name);
    if (former) entries[name] = former;
  }

 private:
  static std::string directory_of(const std::string& path) { return path.substr(0, path.find('/') + 1); }
  InodePtr find(const std::string& path) const { return node_.machine().disks.at(disk_)->find(path); }

  // Prefers the borders of batches, and the fields there that no checksum covers.
  std::size_t draw_position(std::string_view bytes, bool is_in_header) {
    const std::size_t position = fault_.random.below(bytes.size());
    if (fault_.random.percent(65)) return position;
    return std::min(position,
                    start_of_batch(bytes, position) + (is_in_header ? fault_.random.below(wire::kBatchFrameBytes) : 0));
  }

  // Returns false if the result could be a valid directory of Apache Kafka with other contents.
  bool leaves_a_trace(const std::string& path) const {
    const std::string directory = directory_of(path);
    const std::string inventory = directory + std::string(storage::kSegmentInventoryFile);
    if (path.ends_with(".swap")) return false;  // It is not listed yet.
    if (path == inventory || is_mark(path))
      return std::ranges::none_of(node_.damaged_paths,
                                  [&](const std::string& other) { return other.starts_with(directory); });
    if (!path.ends_with(".txnindex") && !(path.ends_with(".log") && may_skip_offsets(path))) return true;
    if (!find(inventory) || node_.damaged_paths.contains(inventory)) return false;
    const auto listed = storage::SegmentInventory::parse(find(inventory)->contents.cached()).entries();
    const auto entry = listed.find(Offset{std::stoll(path.substr(directory.size()))});
    return entry != listed.end() &&
           (path.ends_with(".txnindex") || (entry->second.size_bytes >= 0 && has_mark(directory)));
  }

  bool is_only_replica(const std::string& path) const {
    for (const auto& [id, topic] : fault_.cluster.image->topics.by_id())
      for (const auto& [index, partition] : topic->partitions)
        if (path.starts_with(fmt::format("{}-{}/", topic->name.name, index.value)))
          return partition->replicas.size() - partition->adding_replicas.size() == 1;
    return false;
  }

  static bool is_mark(std::string_view name) { return name.find(kMarkPrefix) != std::string_view::npos; }

  // Returns the offset up to which the log may have gaps of compaction, as far as its files show.
  Offset skips_end(const std::string& directory) const {
    const auto& entries = find(directory)->entries;
    const auto mark = std::ranges::find_if(entries, [](const auto& entry) { return is_mark(entry.first); });
    return mark == entries.end() ? storage::kSkipsAnywhere : Offset{std::stoll(mark->first.substr(kMarkPrefix.size()))};
  }

  bool has_mark(const std::string& directory) const {
    return std::ranges::any_of(find(directory)->entries, [](const auto& entry) { return is_mark(entry.first); });
  }

  // Returns the base offset of the segment after this one.
  std::optional<Offset> next_base_offset(const std::string& path) const {
    const auto& entries = find(directory_of(path))->entries;
    const auto next = std::find_if(entries.upper_bound(path.substr(directory_of(path).size())), entries.end(),
                                   [](const auto& entry) { return entry.first.ends_with(".log"); });
    return next == entries.end() ? std::nullopt : std::optional(Offset{std::stoll(next->first)});
  }

  // Returns whether this is a closed segment whose loss the offsets do not show.
  bool may_skip_offsets(const std::string& path) const {
    const auto next = next_base_offset(path);
    return next && (fault_.cluster.layout.store || *next <= skips_end(directory_of(path)));
  }

  // Returns whether the byte is in the base offset of a batch that no later one follows, and that may follow a gap.
  bool is_in_unconfirmed_offset(const std::string& path, std::string_view segment, std::size_t position) const {
    const std::size_t start = start_of_batch(segment, position);
    const auto batch = wire::BatchView::parse(as_bytes(segment.substr(start)));
    return batch && position < start + sizeof(Offset) && start + batch->size_bytes() == segment.size() &&
           !next_base_offset(path) && batch->base_offset() < skips_end(directory_of(path));
  }

  Fault& fault_;
  Node& node_;
  const Backup& old_;
  std::string disk_;
};

using Loss = void (*)(Fault&, Node&, const Backup& old);

void damage_partitions(Fault& fault, Node& node, const Backup& old) {
  FileDamage(fault, node, old).damage_some(fault.random.pick(fault.cluster.layout.data_disks), false);
}

// Replaces one disk or all by old copies, or formats them again with their directory ids.
void revert_disks(Fault& fault, Node& node, const Backup& old) {
  const bool keeps_metadata = !may_lose_metadata(fault.cluster, node);
  const bool empties = fault.random.percent(30);
  const std::string only = fault.random.percent(50) ? fault.random.pick(old).first : "";
  for (const auto& [name, root] : old) {
    Disk& disk = *node.machine().disks.at(name);
    const InodePtr identity = disk.find("meta.properties");
    if ((!only.empty() && name != only) || !identity) continue;
    fault.begin(fmt::format("{} of {} is {}", name, node.machine().name, empties ? "empty" : "old"));
    Inode restored = empties ? Inode{.is_directory = true} : *root;
    restored.entries["meta.properties"] = identity;
    if (keeps_metadata) restored.entries.erase(kMetadataDirectory);
    if (keeps_metadata && disk.find(kMetadataDirectory))
      restored.entries[kMetadataDirectory] = disk.find(kMetadataDirectory);
    disk.restore(restored);
  }
}

// Takes a snapshot of the running node, or copies its files after a clean stop.
Backup take_backup(Fault& fault, Node& node) {
  if (fault.random.percent(70)) return back_up(fault.cluster, node);
  fault.begin(node.process().name() + " stops for a backup");
  fault.harm(node);
  ++node.holds;
  node.stop(now() + 10s);
  --node.holds;
  return back_up(fault.cluster, node);
}

// Ends one broker or all.  Each of them may suffer the loss, and they return in any order.
template <Loss kLoss, bool kEndsAll>
void suffer(Fault& fault) {
  std::map<NodeId, Backup> victims;
  for (int left = kEndsAll ? fault.random.between(1, 4) : 1; left > 0; --left) {
    Node& node = fault.pick_broker();
    victims[node.id()] = take_backup(fault, node);
  }
  if (fault.random.percent(70)) fault.last();
  std::vector<Node*> ended;
  for (Node& node : fault.cluster.nodes)
    if (kEndsAll ? node.is_broker() : victims.contains(node.id()))
      ended.insert(ended.begin() + fault.random.between(0, static_cast<int>(ended.size())), &node);
  const bool is_sudden = fault.random.percent(50);
  for (Node* const node : ended) {
    fault.harm(*node);
    ++node->holds;
    if (kEndsAll && is_sudden) node->process().kill();
    fault.end_process(*node);
  }
  sleep_for(fault.random.between(0s, 1s));
  for (const auto& [id, old] : victims) {
    Node& node = fault.cluster.node(id);
    fault.begin("the disks of " + node.machine().name);
    for (const auto& [name, root] : back_up(fault.cluster, node)) node.machine().disks.at(name)->restore(*root);
    IntactCopies copies(fault.cluster, node);
    kLoss(fault, node, old);
    copies.restore_last_copies();
    has_damaged_records = true;
  }
  while (!ended.empty()) {
    Node* const node = fault.random.pick(ended);
    std::erase(ended, node);
    if (fault.random.percent(30)) fault.last();
    --node->holds;
  }
}

// If the node does not start, the operator removes its metadata log (docs/operate/recovery.md).
void damage_metadata(Fault& fault) {
  Node& node = fault.pick_node();
  const Backup old = back_up(fault.cluster, node);
  fault.last();
  fault.harm(node);
  ++node.holds;
  fault.end_process(node);
  const bool may_lose = wait_until([&] { return may_lose_metadata(fault.cluster, node); }, now() + 3s);
  --node.holds;
  if (!may_lose) return;
  FileDamage(fault, node, old).damage_some(fault.cluster.layout.metadata_disk, true);
  node.may_have_damaged_metadata = true;
}

// The operator puts the file back later.
void damage_identity(Fault& fault) {
  Node& node = fault.pick_node();
  const std::string name =
      node.is_broker() ? fault.random.pick(fault.cluster.layout.data_disks) : fault.cluster.layout.metadata_disk;
  const std::shared_ptr<Disk> disk = node.machine().disks.at(name);
  if (!node.is_recovered || fault.cluster.is_changing_voters) return;
  fault.cluster.has_reverted_voter = true;
  const Backup intact = back_up(fault.cluster, node);
  fault.harm(node);
  fault.suspend_bounds();
  // A broker exits if its controller has another cluster id.
  for (Node& one : fault.cluster.nodes) {
    if (&one != &node && !node.is_controller()) continue;
    fault.raise(one.fatal_faults);
    one.incarnation().may_fail = true;
  }
  node.process().kill();
  FileDamage(fault, node, intact).damage(name, "meta.properties");
  fault.last();
  node.process().kill();
  disk->restore(*disk->find(""));
  disk->find("")->entries["meta.properties"] = intact.at(name)->entries.at("meta.properties");
}

}  // namespace

std::vector<FaultKind> file_losses() {
  return {{"damaged files", suffer<damage_partitions, false>},
          {"damaged files in an outage", suffer<damage_partitions, true>},
          {"old disk", suffer<revert_disks, false>},
          {"old disks in an outage", suffer<revert_disks, true>},
          {"damaged metadata",
           [](Fault& fault) { fault.random.percent(75) ? damage_metadata(fault) : damage_identity(fault); }}};
}

}  // namespace muir::simulation
