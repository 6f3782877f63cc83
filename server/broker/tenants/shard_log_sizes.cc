#include "server/broker/tenants/shard_log_sizes.h"

#include <utility>

#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

// Returns an empty text if the name has no two underscores.
std::string_view possible_prefix_of(std::string_view topic) {
  const std::size_t first = topic.find('_');
  const std::size_t second = first == std::string_view::npos ? first : topic.find('_', first + 1);
  return second == std::string_view::npos ? std::string_view() : topic.substr(0, second + 1);
}

}  // namespace

Task<void> ShardLogSizes::update(Visit visit) {
  constexpr std::size_t kSegmentsPerMicrosecond = 16;
  subtract_removed();
  const auto partitions = replicas_->moved_since(std::exchange(seen_, replicas_->moves()));
  TurnBudget budget;
  for (const auto& partition : partitions) {
    if (budget.is_spent(1 + partition->log().segment_count() / kSegmentsPerMicrosecond)) co_await budget.next();
    subtract(partition->id().key);
    add(*partition);
    visit(*partition);
  }
}

void ShardLogSizes::add(Partition& partition) {
  const std::string_view prefix = possible_prefix_of(partition.id().topic.name);
  if (prefix.empty()) return;
  const Sizes sizes{static_cast<std::int64_t>(partition.log().disk_bytes()),
                    static_cast<std::int64_t>(partition.log().appender().producer_count()),
                    static_cast<std::int64_t>(partition.log().tiering().remote_bytes()),
                    static_cast<std::int64_t>(partition.log().tiering().remote_segment_count())};
  if (sizes == Sizes()) return;
  const auto sum = sums_.try_emplace(std::string(prefix)).first;
  sum->second.sizes.disk_bytes += sizes.disk_bytes;
  sum->second.sizes.producers += sizes.producers;
  sum->second.sizes.remote_bytes += sizes.remote_bytes;
  sum->second.sizes.remote_segments += sizes.remote_segments;
  ++sum->second.logs;
  measured_.emplace(partition.id().key, Measured{sum, sizes});
}

void ShardLogSizes::subtract(const PartitionKey& key) {
  const auto node = measured_.extract(key);
  if (node.empty()) return;
  const auto& [sum, sizes] = node.mapped();
  sum->second.sizes.disk_bytes -= sizes.disk_bytes;
  sum->second.sizes.producers -= sizes.producers;
  sum->second.sizes.remote_bytes -= sizes.remote_bytes;
  sum->second.sizes.remote_segments -= sizes.remote_segments;
  if (--sum->second.logs == 0) sums_.erase(sum);
}

void ShardLogSizes::subtract_removed() {
  auto removed = replicas_->removed_since(seen_);
  if (!removed) {
    removed.emplace();
    for (const auto& [key, measured] : measured_)
      if (!replicas_->get(key)) removed->push_back(key);
  }
  for (const PartitionKey& key : *removed) subtract(key);
}

}  // namespace muir::server
