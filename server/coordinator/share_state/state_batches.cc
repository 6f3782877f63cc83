#include "server/coordinator/share_state/state_batches.h"

#include <algorithm>
#include <limits>
#include <queue>
#include <tuple>

namespace muir::server {
namespace {

constexpr std::int64_t kOffsetMax = std::numeric_limits<std::int64_t>::max() - 1;  // The next offset must exist.

struct IsOlder {
  bool operator()(const ShareStateBatch& a, const ShareStateBatch& b) const {
    return std::tie(a.delivery_count, a.delivery_state) < std::tie(b.delivery_count, b.delivery_state);
  }
};

std::vector<ShareStateBatch> sorted_from(const std::vector<ShareStateBatch>& batches, std::int64_t start_offset) {
  std::vector<ShareStateBatch> sorted;
  sorted.reserve(batches.size());
  for (ShareStateBatch batch : batches) {
    batch.first_offset = std::max(batch.first_offset, start_offset);
    batch.last_offset = std::min(batch.last_offset, kOffsetMax);
    if (batch.first_offset <= batch.last_offset) sorted.push_back(batch);
  }
  std::ranges::sort(sorted, {}, &ShareStateBatch::first_offset);
  return sorted;
}

void append_or_extend(std::vector<ShareStateBatch>& batches, const ShareStateBatch& next) {
  if (!batches.empty()) {
    ShareStateBatch& last = batches.back();
    if (last.last_offset + 1 == next.first_offset && last.delivery_state == next.delivery_state &&
        last.delivery_count == next.delivery_count) {
      last.last_offset = next.last_offset;
      return;
    }
  }
  batches.push_back(next);
}

}  // namespace

std::vector<ShareStateBatch> combine_batches(const std::vector<ShareStateBatch>& batches, std::int64_t start_offset) {
  const std::vector<ShareStateBatch> sorted = sorted_from(batches, start_offset);
  std::vector<ShareStateBatch> combined;
  std::priority_queue<ShareStateBatch, std::vector<ShareStateBatch>, IsOlder> begun;  // They begin at or before `at`.
  std::int64_t at = 0;
  for (auto next = sorted.begin(); next != sorted.end() || !begun.empty();) {
    if (begun.empty()) at = next->first_offset;
    while (next != sorted.end() && next->first_offset <= at) begun.push(*next++);
    ShareStateBatch piece = begun.top();
    piece.first_offset = at;
    if (next != sorted.end()) piece.last_offset = std::min(piece.last_offset, next->first_offset - 1);
    append_or_extend(combined, piece);
    at = piece.last_offset + 1;
    while (!begun.empty() && begun.top().last_offset < at) begun.pop();
  }
  return combined;
}

}  // namespace muir::server
