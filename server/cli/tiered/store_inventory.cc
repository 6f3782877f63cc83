#include "server/cli/tiered/store_inventory.h"

#include <algorithm>
#include <mutex>

#include <fmt/format.h>

#include "storage/objects/segment_manifest.h"
#include "wire/base/thread_count.h"

namespace muir::server {
namespace {

constexpr std::size_t kInventoryThreads = 16;

std::string size_problem(const ListedSegment& listed, std::string_view suffix, std::uint64_t expected) {
  const auto found = listed.sizes.find(suffix);
  if (found == listed.sizes.end()) return fmt::format("the {} object is missing", suffix);
  return found->second == expected
             ? ""
             : fmt::format("the {} object has {} bytes instead of {}", suffix, found->second, expected);
}

storage::StoreResult<> read_listed_manifest(storage::ObjectStore& objects, const std::string& stem,
                                            ListedSegment& listed) {
  if (listed.is_archived) return storage::damaged_object("an object is archived, and cannot be read");
  if (!listed.sizes.contains(storage::kManifestObjectSuffix)) return storage::damaged_object("the manifest is missing");
  const auto text =
      objects.get(stem + std::string(storage::kManifestObjectSuffix), storage::SegmentManifest::kBytesMax);
  if (!text) return text.error();
  const auto manifest = storage::SegmentManifest::parse(as_text(*text));
  if (!manifest) return manifest.error();
  for (const std::string& problem :
       {size_problem(listed, storage::kLogObjectSuffix, manifest->log_object_bytes()),
        size_problem(listed, storage::kIndexesObjectSuffix, manifest->indexes_object_bytes())}) {
    if (!problem.empty()) return storage::damaged_object(problem);
  }
  listed.original_bytes = manifest->chunks.file_bytes;
  listed.is_encrypted_at_rest = manifest->is_encrypted_at_rest;
  listed.lineage = manifest->lineage;
  if (!manifest->record) return {};
  const auto& [partition, segment] = *manifest->record;
  if (partition != listed.name.partition || segment.id != listed.name.id ||
      segment.start_offset != listed.name.start_offset) {
    return storage::damaged_object("the manifest belongs to another segment, or the key prefix is wrong");
  }
  listed.segment = segment;
  return {};
}

}  // namespace

storage::StoreResult<StoreInventory> take_inventory(storage::ObjectStore& objects, const std::string& prefix,
                                                    const std::vector<std::string>& topics,
                                                    const TieredProgress& progress) {
  StoreInventory inventory;
  std::vector<StoreInventory::iterator> order;
  progress("Listing the store");
  const auto listed = objects.list(prefix, [&](const storage::ObjectInfo& object) {
    if (!object.name.starts_with(prefix)) return;
    const auto name = storage::ObjectName::parse(std::string_view(object.name).substr(prefix.size()));
    if (!name || !is_selected_topic(topics, name->partition)) return;
    const auto [entry, is_new] =
        inventory.try_emplace(object.name.substr(0, object.name.size() - name->suffix.size()), ListedSegment{*name});
    entry->second.sizes[name->suffix] = object.size_bytes;
    entry->second.modified_ms = std::max(entry->second.modified_ms, object.modified_ms);
    entry->second.is_archived |= object.is_archived;
    if (is_new) order.push_back(entry);
    progress(fmt::format("Listing the store: {} segments", order.size()));
  });
  if (!listed) return listed.error();
  const auto done = run_transfers(order.size(), "Reading manifests", progress, [&](std::size_t i) {
    auto read = read_listed_manifest(objects, order[i]->first, order[i]->second);
    if (read || !storage::is_lost_object(read.error())) return read;
    order[i]->second.problem = read.error().message;
    return storage::StoreResult<>();
  });
  if (!done) return done.error();
  return inventory;
}

std::set<Uuid> find_rolled_back_segments(const StoreInventory& inventory) {
  std::map<std::pair<Uuid, PartitionId>, std::multimap<Offset, const storage::RemoteSegment*>> logs;
  for (const auto& [stem, listed] : inventory) {
    const storage::RemotePartition& name = listed.name.partition;
    if (listed.segment) logs[{name.topic_id, name.partition}].emplace(listed.segment->start_offset, &*listed.segment);
  }
  const auto replaces = [](const storage::RemoteSegment& later, const storage::RemoteSegment& old) {
    // A replica that was copied again may have the same records in segments of other lengths.
    const bool differs = later.max_timestamp_ms > old.max_timestamp_ms &&
                         (later.last_offset <= old.last_offset || later.max_timestamp_ms > old.event_timestamp_ms);
    return differs && later.broker == old.broker && later.event_timestamp_ms > old.event_timestamp_ms &&
           later.epochs.back().epoch <= old.epochs.back().epoch;
  };
  std::set<Uuid> ids;
  for (const auto& [key, segments] : logs) {
    std::int64_t rolled_back_at = 0;
    for (const auto& [start, segment] : segments) {
      for (auto [other, end] = segments.equal_range(start); other != end; ++other)
        if (replaces(*other->second, *segment))
          rolled_back_at = std::max(rolled_back_at, other->second->event_timestamp_ms);
      if (segment->event_timestamp_ms < rolled_back_at) ids.insert(segment->id);
    }
  }
  return ids;
}

bool is_selected_topic(const std::vector<std::string>& topics, const storage::RemotePartition& partition) {
  return topics.empty() || std::ranges::count(topics, partition.topic) > 0 ||
         std::ranges::count(topics, partition.topic_id.to_string()) > 0;
}

storage::StoreResult<> run_transfers(std::size_t count, std::string_view activity, const TieredProgress& progress,
                                     const std::function<storage::StoreResult<>(std::size_t)>& work) {
  std::mutex mutex;
  std::size_t next = 0;
  storage::StoreResult<> outcome;
  auto threads = start_pool_threads(std::min(count, kInventoryThreads), [&](std::size_t) {
    for (std::unique_lock lock(mutex); outcome && next < count;) {
      const std::size_t own = next++;
      progress(fmt::format("{}: {} of {}", activity, own, count));
      lock.unlock();
      const auto done = work(own);
      lock.lock();
      if (!done) outcome = done;
    }
  });
  for (std::thread& thread : threads) thread.join();
  return outcome;
}

}  // namespace muir::server
