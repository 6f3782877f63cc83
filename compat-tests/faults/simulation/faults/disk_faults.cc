// Faults of disks and of the files on them.
#include <algorithm>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/checks/intact_copies.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/faults/fault.h"
#include "compat-tests/faults/simulation/faults/unclean_elections.h"
#include "wire/record/batch.h"

namespace muir::simulation {
namespace {

void disturb_disk(Fault& fault, Node& node, int DiskFaults::* count) {
  const Layout& layout = fault.cluster.layout;
  const std::string name =
      !node.is_broker() || fault.random.percent(30) ? layout.metadata_disk : fault.random.pick(layout.data_disks);
  const std::shared_ptr<Disk> disk = node.machine().disks.at(name);
  fault.begin(fmt::format("{} of {}", name, node.machine().name));
  fault.harm(node);
  if (count == &DiskFaults::slow || name == layout.metadata_disk) fault.suspend_bounds();
  ++(disk->faults.*count);
  fault.last();
  --(disk->faults.*count);
}

template <int DiskFaults::* kCount>
void delay_disk(Fault& fault) {
  disturb_disk(fault, fault.pick_node(), kCount);
}

void allow_failure(Fault& fault, Node& node) {
  fault.raise(node.fatal_faults);
  if (node.is_broker() && node.is_controller()) has_failed_controller = true;
  node.incarnation().may_fail = true;
}

// A directory that was full at the start may stay offline until the node restarts.
void fill_disk(Fault& fault) {
  Node& node = fault.pick_node();
  const bool was_recovered = node.is_recovered;
  if (!fault.try_crash(node)) return;
  allow_failure(fault, node);
  const Process* const started = node.is_running() && was_recovered ? &node.process() : nullptr;
  disturb_disk(fault, node, &DiskFaults::full);
  if (node.is_running() && &node.process() != started) node.stop(kNever);
}

// A directory that has failed stays offline until the node restarts.
void fail_disk(Fault& fault) {
  Node& node = fault.pick_node();
  if (!fault.try_crash(node)) return;
  allow_failure(fault, node);
  disturb_disk(fault, node, &DiskFaults::failing);
  if (node.is_running()) node.stop(kNever);
}

// One segment of a stopped broker.
struct SegmentFiles {
  InodePtr log;
  InodePtr index;  // May be null.
  bool is_last = false;
};

SegmentFiles files_of_segment(const Disk& disk, const std::string& path) {
  const std::size_t slash = path.find('/');
  const auto& entries = disk.find(path.substr(0, slash))->entries;
  const bool is_last = std::none_of(entries.upper_bound(path.substr(slash + 1)), entries.end(),
                                    [](const auto& entry) { return entry.first.ends_with(".log"); });
  return {disk.find(path), disk.find(path.substr(0, path.rfind('.')) + ".index"), is_last};
}

// Stops a broker, and damages a segment of one of its partitions.
void damage_segment(Fault& fault, void (*damage)(Fault&, const SegmentFiles&)) {
  if (fault.cluster.layout.has_free_faults) return file_losses().front().run(fault);
  Node& node = fault.pick_broker();
  if (!node.is_recovered || !fault.cluster.damaged_files.empty() || !fault.try_loss(node)) return;
  fault.begin(node.process().name() + " stops");
  fault.raise(node.holds);
  node.stop(kNever);
  const Disk& disk = *node.machine().disks.at(fault.random.pick(fault.cluster.layout.data_disks));
  auto segments = disk.files();
  std::erase_if(segments, [](const auto& file) {
    return !file.first.ends_with(".log") || file.first.starts_with("__cluster_metadata") ||
           file.second->contents.cached().empty();
  });
  if (segments.empty()) return;
  const auto& [path, file] = fault.random.pick(segments);
  fault.begin(path);
  const std::size_t size = file->contents.cached().size();
  const SegmentFiles segment = files_of_segment(disk, path);
  damage(fault, segment);
  // The start finds the lost end of a log.  Other damage stays until it is read.
  if (segment.is_last && file->contents.cached().size() < size) return;
  fault.cluster.damaged_files.push_back(file);
  node.has_hidden_damage = has_damaged_records = true;
}

// Prefers the first bytes of a batch, which its CRC does not cover.
void flip_bit(Fault& fault, const SegmentFiles& segment) {
  const InodePtr& file = segment.log;
  std::size_t position = fault.random.below(file->contents.cached().size());
  if (Random choice = fault.random.branch("header"); choice.percent(30))
    position =
        std::min(position, start_of_batch(file->contents.cached(), position) + choice.below(wire::kBatchFrameBytes));
  fault.begin(fmt::format("at byte {}", position));
  const std::size_t start = start_of_batch(file->contents.cached(), position);
  file->contents.flip_bit(position, fault.random.between(0, 7));
  const auto batch = wire::BatchView::parse(as_bytes(file->contents.cached()).subspan(start));
  const std::size_t epoch_end = start + wire::kBatchMagicAt;
  if (batch && epoch_end - sizeof(Epoch) <= position && position < epoch_end)
    fault.cluster.flipped_epoch = {batch->base_offset(), batch->leader_epoch()};
}

std::size_t last_indexed_position(const InodePtr& index) {
  const ByteView entries = index ? as_bytes(index->contents.cached()) : ByteView();
  constexpr std::size_t kPositionBytes = sizeof(std::uint32_t);
  return entries.size() < kPositionBytes ? 0 : load_big_endian<std::uint32_t>(entries.last(kPositionBytes).data());
}

// A closed segment that loses only whole batches after its last index entry looks like a compacted one
// (docs/operate/recovery.md), so it loses the indexed batch too.
void cut_end(Fault& fault, const SegmentFiles& segment) {
  const InodePtr& file = segment.log;
  std::size_t size = fault.random.below(file->contents.cached().size());
  const std::size_t border = start_of_batch(file->contents.cached(), size);
  if (size == border || fault.random.branch("between batches").percent(30))
    size = segment.is_last ? border : std::min(border, last_indexed_position(segment.index));
  fault.begin(fmt::format("at byte {}", size));
  file->contents.resize(size);
  file->contents.store(file->contents.unsynced_changes());
}

// Follows docs/operate/elections.md, when all brokers have registered again and no other fault harms them.
void elect_after_healing(Fault& fault, const server::MetadataImage& before) {
  Cluster& cluster = fault.cluster;
  const auto is_back = [&](Node& node) {
    if (!node.is_broker()) return node.harms == 0;
    return node.harms == 1 && node.is_running() && cluster.image->cluster.is_active(node.id()) &&
           cluster.image->cluster.broker(node.id())->epoch != before.cluster.broker(node.id())->epoch;
  };
  for (;; sleep_for(1s)) {
    if (!cluster.is_healing || cluster.partial_failures > 0 || !std::ranges::all_of(cluster.nodes, is_back)) continue;
    if (!request_unclean_elections(fault, [](const auto&...) { return true; })) return;
  }
}

// The other replicas were in sync and keep their records, so none may be lost.
void replace_disk_in_outage(Fault& fault, Node& node, const std::string& name) {
  const server::MetadataImagePtr before = fault.cluster.image;
  fault.begin(fmt::format("{} of {}, and all brokers are killed", name, node.machine().name));
  ++node.holds;
  for (Node& one : fault.cluster.nodes)
    if (one.is_broker() && fault.try_crash(one)) one.process().kill();
  node.may_lack_records = true;
  node.replace_disk(name);
  node.format(false);
  if (fault.random.percent(50)) fault.last();
  --node.holds;
  elect_after_healing(fault, *before);
}

void replace_data_disk(Fault& fault) {
  Node& node = fault.pick_broker();
  const std::string name = fault.random.pick(fault.cluster.layout.data_disks);
  if ((node.is_controller() && name == fault.cluster.layout.metadata_disk) || !node.is_running()) return;
  if (fault.random.branch("outage").percent(50) && fault.cluster.is_undisturbed() &&
      !fault.cluster.layout.has_free_faults) {
    replace_disk_in_outage(fault, node, name);
    return;
  }
  if (!fault.try_loss(node)) return;
  fault.begin(fmt::format("{} of {}", name, node.machine().name));
  fault.raise(node.holds);
  if (fault.random.percent(50)) node.stop(kNever);
  node.process().kill();
  if (fault.cluster.layout.has_free_faults && IntactCopies(fault.cluster, node).has_last_copy(name)) return;
  node.replace_disk(name);
  node.format(false);
  fault.last();
}

}  // namespace

std::size_t start_of_batch(std::string_view segment, std::size_t position) {
  const ByteView bytes = as_bytes(segment);
  for (std::size_t start = 0;;) {
    const auto batch = wire::BatchView::parse(bytes.subspan(start));
    if (!batch || position < start + batch->size_bytes()) return start;
    start += batch->size_bytes();
  }
}

std::vector<FaultKind> disk_faults() {
  return {{"slow disk", delay_disk<&DiskFaults::slow>},
          {"syncs hang", delay_disk<&DiskFaults::hanging_syncs>},
          {"writes hang", delay_disk<&DiskFaults::hanging_writes>},
          {"full disk", fill_disk},
          {"failing disk", fail_disk},
          {"flipped bit", [](Fault& fault) { damage_segment(fault, flip_bit); }},
          {"lost end of a file", [](Fault& fault) { damage_segment(fault, cut_end); }},
          {"new disk", replace_data_disk}};
}

}  // namespace muir::simulation
