#include <fstream>
#include <map>

#include <unistd.h>

#include "server/admin/metrics/writers.h"

namespace muir::server {
namespace {

// The formula of docs/operate/capacity.md.
constexpr std::uint64_t kHeapOfPartition = 512, kHeapOfReplica = 3 << 10, kHeapOfSegment = 3 << 10;
constexpr std::uint64_t kHeapOfProducer = 256, kHeapOfOffset = 192, kHeapOfConnection = 2 << 10;

std::uint64_t anonymous_bytes() {
  std::uint64_t all_pages = 0, resident_pages = 0, file_pages = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> resident_pages >> file_pages;
  return (resident_pages - file_pages) * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

}  // namespace

void write_heap_metrics(const Scrape& scrape) {
  const Sample& sample = scrape.sample;
  std::map<std::string_view, std::uint64_t> parts{{"connections", 0}};
  for (const ShardSample& shard : sample.shards) {
    parts["requests"] += static_cast<std::uint64_t>(shard.request_bytes);
    for (const auto& [kind, count] : shard.software)
      parts["connections"] += static_cast<std::uint64_t>(count) * kHeapOfConnection;
  }
  if (sample.image)
    for (const auto& [id, topic] : sample.image->topics.by_id())
      parts["metadata"] += topic->partitions.size() * kHeapOfPartition;
  if (sample.broker) {
    parts["offsets"] = sample.coordinators.offsets * kHeapOfOffset;
    parts["replicas"] = sample.broker->partitions.size() * kHeapOfReplica;
    for (const PartitionSample& one : sample.broker->partitions) {
      parts["segments"] += one.segments * kHeapOfSegment;
      parts["indexes"] += one.index_memory_bytes;
      parts["producers"] += one.producers * kHeapOfProducer;
    }
  }
  auto& family = scrape.out.gauge("muir_heap_bytes",
                                  "The heap by its use, estimated from counts. The part `other` is the measured rest.");
  std::uint64_t other = anonymous_bytes();
  for (const auto& [part, bytes] : parts) {
    family.add({{"part", part}}, bytes);
    other -= std::min(other, bytes);
  }
  family.add({{"part", "other"}}, other);
}

}  // namespace muir::server
