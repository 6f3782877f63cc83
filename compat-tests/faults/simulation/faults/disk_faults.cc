// Faults of disks and of the files on them.
#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/faults/fault.h"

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

// Stops a broker, and damages a segment of one of its partitions.
void damage_segment(Fault& fault, void (*damage)(Fault&, const InodePtr&)) {
  Node& node = fault.pick_broker();
  if (!node.is_recovered || !fault.cluster.damaged_files.empty() || !fault.try_loss(node)) return;
  fault.begin(node.process().name() + " stops");
  fault.raise(node.holds);
  node.stop(kNever);
  auto segments = node.machine().disks.at(fault.random.pick(fault.cluster.layout.data_disks))->files();
  std::erase_if(segments, [](const auto& file) {
    return !file.first.ends_with(".log") || file.first.starts_with("__cluster_metadata") ||
           file.second->contents.cached().empty();
  });
  if (segments.empty()) return;
  const auto& [path, file] = fault.random.pick(segments);
  fault.begin(path);
  damage(fault, file);
  fault.cluster.damaged_files.push_back(file);
  has_damaged_records = true;
}

void flip_bit(Fault& fault, const InodePtr& file) {
  const std::size_t position = fault.random.below(file->contents.cached().size());
  fault.begin(fmt::format("at byte {}", position));
  file->contents.flip_bit(position, fault.random.between(0, 7));
}

void cut_end(Fault& fault, const InodePtr& file) {
  file->contents.resize(fault.random.below(file->contents.cached().size()));
  file->contents.store(file->contents.unsynced_changes());
}

void replace_data_disk(Fault& fault) {
  Node& node = fault.pick_broker();
  const std::string name = fault.random.pick(fault.cluster.layout.data_disks);
  if ((node.is_controller() && name == fault.cluster.layout.metadata_disk) || !node.is_running() ||
      !fault.try_loss(node))
    return;
  fault.begin(fmt::format("{} of {}", name, node.machine().name));
  fault.raise(node.holds);
  if (fault.random.percent(50)) node.stop(kNever);
  node.process().kill();
  node.replace_disk(name);
  node.format(false);
  fault.last();
}

}  // namespace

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
