#include "compat-tests/faults/simulation/committed_records.h"

#include <algorithm>

#include <fmt/format.h>

#include "wire/record/batch.h"

namespace muir::simulation {

std::vector<std::uint32_t> checksums(storage::Log& log, Offset from, Offset to) {
  std::vector<std::uint32_t> found;
  while (from < to) {
    constexpr std::uint64_t kAnySize = 1 << 30;
    const auto slice = log.reader().read(from, kAnySize, true, to).get();
    CHECK(slice && slice->bytes.size_bytes > 0);
    OwnedBytes bytes(slice->bytes.size_bytes);
    CHECK(slice->bytes.file->read(slice->bytes.position, bytes).get() == bytes.size());
    for (ByteView rest = bytes; !rest.empty() && from < to;) {
      const auto batch = wire::BatchView::parse(rest);
      CHECK(batch && batch->record_count() == 1);
      rest = rest.subspan(batch->size_bytes());
      if (batch->base_offset() < from) continue;
      found.push_back(batch->crc());
      from = batch->end_offset();
    }
  }
  return found;
}

std::string CommittedRecords::look_at(server::Partition& leader, NodeId node) {
  const auto& key = leader.id().key;
  const Offset high_watermark = leader.state().high_watermark();
  auto& committed = committed_[key];
  const Offset known{static_cast<std::int64_t>(committed.size())};
  const auto [reign, is_new] =
      reigns_.try_emplace(std::pair{key, leader.state().leader_epoch()}, Reign{node, high_watermark});
  const auto where = [&] {
    return fmt::format("partition {} in leader epoch {}: ", key.partition.value, leader.state().leader_epoch().value);
  };
  if (reign->second.leader != node)
    return where() + fmt::format("nodes {} and {} lead", reign->second.leader.value, node.value);
  if (high_watermark < reign->second.high_watermark)
    return where() + fmt::format("the high watermark moved back to {}", high_watermark.value);
  reign->second.high_watermark = high_watermark;
  const auto next = std::next(reign);
  const bool is_newest = next == reigns_.end() || next->first.first != key;
  if (is_new && is_newest) {  // A paused node may believe in an old reign when it wakes.
    if (leader.log().log_end_offset() < known)
      return where() + fmt::format("node {} has records up to {} of {} committed ones", node.value,
                                   leader.log().log_end_offset().value, known.value);
    if (checksums(leader.log(), Offset{0}, known) != committed)
      return where() + fmt::format("node {} has other records than the committed ones", node.value);
  }
  if (known < high_watermark) {
    const auto more = checksums(leader.log(), known, high_watermark);
    committed.insert(committed.end(), more.begin(), more.end());
  }
  return "";
}

std::string CommittedRecords::compare(const server::PartitionKey& key, storage::Log& log) const {
  const auto committed = committed_.find(key);
  const auto found = checksums(log, Offset{0}, log.log_end_offset());
  if (committed == committed_.end() || found != committed->second)
    return fmt::format("the log {} has other records than the committed ones", log.directory());
  const auto acknowledged = acknowledged_.find(key);
  if (acknowledged == acknowledged_.end()) return "";
  for (const auto& [offset, checksum] : acknowledged->second)
    if (offset >= log.log_end_offset() || found[static_cast<std::size_t>(offset.value)] != checksum)
      return fmt::format("the acknowledged record {} of {} is lost", offset.value, log.directory());
  return "";
}

Offset CommittedRecords::end_of(const server::PartitionKey& key) const {
  const auto committed = committed_.find(key);
  return Offset{committed == committed_.end() ? 0 : static_cast<std::int64_t>(committed->second.size())};
}

std::size_t CommittedRecords::size() const {
  std::size_t size = 0;
  for (const auto& [key, committed] : committed_) size += committed.size();
  return size;
}

}  // namespace muir::simulation
