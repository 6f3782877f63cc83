#include "storage/log/epoch_check.h"

#include <algorithm>
#include <span>

namespace muir::storage {
namespace {

constexpr std::size_t kCheckedEntries = 2;

struct EpochCheck {
  // Returns the batch at `offset` if the file gives it another epoch.
  Result<std::optional<BatchHeader>> differing_batch(Offset offset) const {
    const std::size_t index = segments.floor(offset);
    if (index == SegmentList::kNone) return std::optional<BatchHeader>();
    const auto batch = segments[index]->locate(offset).run_inline();
    if (!batch && !is_damage(batch.error())) return batch.error();
    if (!batch || !*batch || (*batch)->header.leader_epoch == kNoEpoch) return std::optional<BatchHeader>();
    const BatchHeader& header = (*batch)->header;
    const auto stored = epochs.epoch_for_offset(header.last_offset());
    return stored && *stored != header.leader_epoch ? std::optional(header) : std::nullopt;
  }

  Result<bool> is_contradicted_at(Offset offset) const {
    const auto batch = differing_batch(offset);
    if (!batch) return batch.error();
    if (!*batch) return false;
    for (const Offset beside : {(*batch)->base_offset + -1, (*batch)->last_offset() + 1}) {
      const auto other = differing_batch(beside);
      if (!other) return other.error();
      if (*other && (*other)->base_offset != (*batch)->base_offset && (*other)->leader_epoch == (*batch)->leader_epoch)
        return true;
    }
    return false;
  }

  const LeaderEpochs& epochs;
  const SegmentList& segments;
};

}  // namespace

Result<bool> batches_contradict(const LeaderEpochs& epochs, const SegmentList& segments) {
  const std::span entries(epochs.entries());
  if (entries.empty() || segments.empty()) return false;
  const auto end = segments.active()->read_next_offset().run_inline();
  if (!end && !is_damage(end.error())) return end.error();
  std::vector<Offset> offsets;
  if (end) offsets.push_back(*end + -1);
  for (const EpochEntry& entry : entries.last(std::min(entries.size(), kCheckedEntries))) {
    offsets.push_back(entry.start_offset + -1);
    offsets.push_back(entry.start_offset);
  }
  for (const Offset offset : offsets) {
    const auto is_contradicted = EpochCheck{epochs, segments}.is_contradicted_at(offset);
    if (!is_contradicted || *is_contradicted) return is_contradicted;
  }
  return false;
}

}  // namespace muir::storage
