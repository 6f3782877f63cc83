#include "server/cli/tiered/store_check.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/cli/tiered/store_inventory.h"
#include "server/client/admin/json_values.h"
#include "server/client/tiering/remote_metadata_reader.h"
#include "storage/disk/memory_file.h"
#include "storage/objects/segment_manifest.h"
#include "storage/tiering/remote_segments.h"
#include "wire/record/batch.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::json_text;
using operations::OperationResult;

constexpr std::chrono::hours kCheckedMetadataTimeMax{1};  // For one partition.  Each request has its own timeout.
constexpr std::uint64_t kCheckedBytesAtOnce = 1 << 20;

storage::StoreResult<> read_whole_segment(storage::SegmentStore& segments, const storage::SegmentAddress& address) {
  if (const auto state = segments.end_state(address); !state) return state.error();
  if (const auto aborted = segments.aborted(address); !aborted) return aborted.error();
  storage::RemoteRange range{address.segment.start_offset, address.segment.end_offset(), kCheckedBytesAtOnce, true};
  while (range.from < range.upper_bound) {
    const auto batches = segments.read(address, range, false);
    if (!batches && batches.error().kind == storage::StoreError::Kind::busy) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      continue;
    }
    if (!batches && batches.error().kind == storage::StoreError::Kind::no_key)
      break;  // Only brokers have tenants' keys.
    if (!batches) return batches.error();
    if (batches->records.size_bytes == 0) break;
    wire::BatchWalker walker(storage::MemoryFile::bytes_of(batches->records));
    while (const auto step = *walker.next()) {
      range.from = step->frame.is_v2() ? wire::BatchView::parse(step->bytes)->end_offset() : step->frame.offset + 1;
    }
  }
  return {};
}

// Reads the metadata before and after the store.  A segment that changed in between is neither missing nor orphaned.
class StoreCheck {
 public:
  StoreCheck(operations::ClusterConnection& cluster, const TieredStore& store, const StoreCheckOptions& options)
      : cluster_(cluster), store_(store), options_(options), reader_(cluster) {}

  operations::JsonResult run() {
    if (const auto read = read_metadata([this](const auto& record) { return apply(record); }); !read)
      return read.error();
    if (const auto read = read_store(); !read)
      return operations::unreachable(store_.description + ": " + read.error().message);
    const auto again = read_metadata([this](const storage::RemoteRecord& record) {
      changed_.insert(record.segment.id);
      return true;
    });
    if (!again) return again.error();
    const auto layout = operations::read_layout(cluster_, std::nullopt);
    if (!layout) return layout.error();
    for (const auto& [name, topic] : layout->topics) topic_ids_.insert(topic.id);
    for (const std::string& topic : options_.topics) {
      const auto is_of_topic = [&](const auto& entry) {
        return is_selected_topic({topic}, entry.second.name.partition);
      };
      if (layout->topics.contains(topic) || std::ranges::any_of(inventory_, is_of_topic)) continue;
      return operations::refused(wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION, "topic " + topic);
    }
    return result();
  }

 private:
  struct KnownPartition {
    storage::RemotePartition partition;
    storage::RemoteSegments segments;
  };
  struct KnownSegment {
    const storage::RemotePartition* partition;
    const storage::RemoteSegment* segment;
  };

  OperationResult<> read_metadata(const operations::RemoteMetadataReader::Visit& visit) {
    return cluster_.retry("the leaders of __remote_log_metadata", [&]() -> OperationResult<> {
      const auto count = reader_.find_partitions();
      if (!count) return count.error();
      for (std::int32_t i = 0; i < *count; ++i) {
        if (auto read = reader_.read(i, RetryTimer(kCheckedMetadataTimeMax), visit); !read) return read;
      }
      has_metadata_topic_ = *count > 0;
      return {};
    });
  }

  bool apply(const storage::RemoteRecord& record) {
    if (!is_selected_topic(options_.topics, record.partition)) return true;
    KnownPartition& known = partitions_[{record.partition.topic_id, record.partition.partition}];
    known.partition = record.partition;
    known.segments.apply(record.segment);
    return true;
  }

  storage::StoreResult<> read_store() {
    const TieredProgress progress = [this](std::string_view text) { cluster_.report_progress(text); };
    std::set<std::string> prefixes{store_.key_prefix};
    for (const auto& [key, known] : partitions_) {
      for (const storage::RemoteSegment& segment : known.segments.all()) {
        known_[storage::object_stem(store_.key_prefix, known.partition, segment)] = {&known.partition, &segment};
        const auto custom = storage::CustomMetadata::decode(segment.custom_metadata);
        if (custom && custom->prefix) prefixes.insert(*custom->prefix);
      }
    }
    // Under a shorter prefix, the rest of a longer one looks like a part of the topic's name.
    for (auto prefix = prefixes.rbegin(); prefix != prefixes.rend(); ++prefix) {
      auto inventory = take_inventory(*store_.objects, *prefix, options_.topics, progress);
      if (!inventory) return inventory.error();
      inventory_.merge(*inventory);
    }
    std::vector<std::pair<KnownSegment, ListedSegment*>> complete;
    for (const auto& [stem, known] : known_) {
      if (known.segment->state != storage::RemoteState::copy_finished) continue;
      ListedSegment& listed =
          inventory_.try_emplace(stem, ListedSegment{.name = {*known.partition}, .problem = "all objects are missing"})
              .first->second;
      if (listed.problem.empty() && std::cmp_not_equal(listed.original_bytes, known.segment->size_bytes)) {
        listed.problem = "the manifest has another size than the segment";
      }
      if (listed.problem.empty() && options_.reads_records) complete.emplace_back(known, &listed);
    }
    return run_transfers(complete.size(), "Reading segments", progress, [&](std::size_t i) {
      const auto [known, listed] = complete[i];
      auto read = read_whole_segment(*store_.segments, {*known.partition, *known.segment});
      if (read || !storage::is_lost_object(read.error())) return read;
      listed->problem = read.error().message;
      return storage::StoreResult<>();
    });
  }

  json::value result() const {
    json::array missing, orphaned, warnings;
    std::int64_t count = 0;
    for (const auto& [stem, listed] : inventory_) {
      const auto known = known_.find(stem);
      const storage::RemoteSegment* const segment = known == known_.end() ? nullptr : known->second.segment;
      if (changed_.contains(segment != nullptr ? segment->id : listed.name.id)) continue;
      const storage::RemotePartition& partition = listed.name.partition;
      if (segment == nullptr || !topic_ids_.contains(partition.topic_id)) {
        const char* const reason =
            segment == nullptr ? "no segment of the cluster has it" : "its topic is deleted or hidden";
        for (const auto& [suffix, size] : listed.sizes) {
          orphaned.push_back(json::object{{"name", json_text(stem + std::string(suffix))},
                                          {"size_bytes", static_cast<std::int64_t>(size)},
                                          {"reason", reason}});
        }
      } else if (segment->state == storage::RemoteState::copy_finished) {
        ++count;
        if (listed.problem.empty()) continue;
        missing.push_back(json::object{{"topic", json_text(partition.topic)},
                                       {"partition", partition.partition.value},
                                       {"start_offset", segment->start_offset.value},
                                       {"last_offset", segment->last_offset.value},
                                       {"name", json_text(stem)},
                                       {"problem", json_text(listed.problem)}});
      }
    }
    if (!has_metadata_topic_ && !orphaned.empty()) {
      warnings.emplace_back(
          "This cluster or listener has no __remote_log_metadata. The store may belong to another cluster.");
    }
    return json::object{{"is_healthy", missing.empty() && orphaned.empty()},
                        {"store", json_text(store_.description)},
                        {"segment_count", count},
                        {"missing", missing},
                        {"orphaned", orphaned},
                        {"warnings", warnings}};
  }

  operations::ClusterConnection& cluster_;
  const TieredStore& store_;
  const StoreCheckOptions& options_;
  operations::RemoteMetadataReader reader_;
  bool has_metadata_topic_ = false;
  std::map<std::pair<Uuid, PartitionId>, KnownPartition> partitions_;
  std::map<std::string, KnownSegment> known_;  // Has the keys of the inventory.
  StoreInventory inventory_;
  std::set<Uuid> changed_;
  std::set<Uuid> topic_ids_;
};

}  // namespace

operations::JsonResult check_tiered_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                          const StoreCheckOptions& options) {
  return StoreCheck(cluster, store, options).run();
}

}  // namespace muir::server
