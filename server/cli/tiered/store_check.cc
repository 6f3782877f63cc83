#include "server/cli/tiered/store_check.h"

#include <algorithm>
#include <set>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/cli/tiered/cluster_backup.h"
#include "server/cli/tiered/restore_layout.h"
#include "server/cli/tiered/store_inventory.h"
#include "server/client/admin/broker_troubles.h"
#include "server/client/admin/json_values.h"
#include "server/client/links/deletion_client.h"
#include "server/client/links/link_client.h"
#include "server/client/tiering/remote_metadata_reader.h"
#include "server/client/tiering/tiered_usage.h"
#include "server/metadata/state/state_catalog.h"
#include "server/metadata/state/system_topics.h"
#include "server/metadata/tiering/broker_marks.h"
#include "server/runtime/trouble_kinds.h"
#include "storage/disk/memory_file.h"
#include "storage/objects/segment_manifest.h"
#include "storage/tiering/remote_segments.h"
#include "wire/record/batch.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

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
  range.skips_decryption = true;  // Only brokers have the keys of tenants.
  while (range.from < range.upper_bound) {
    const auto batches = segments.read(address, range, false);
    if (!batches && batches.error().kind == storage::StoreError::Kind::busy) {
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
      continue;
    }
    if (!batches) return batches.error();
    if (batches->records.size_bytes == 0) break;
    wire::BatchWalker walker(storage::MemoryFile::bytes_of(batches->records));
    while (const auto step = *walker.next()) {
      range.from = step->frame.is_v2() ? wire::BatchView::parse(step->bytes)->end_offset() : step->frame.offset + 1;
    }
  }
  return {};
}

// Returns nothing if the cluster has no __remote_log_metadata.
OperationResult<std::optional<StoreClaim>> read_store_claim(operations::ClusterConnection& cluster) {
  const std::string name(storage::kRemoteLogMetadataTopic);
  const auto layout = operations::read_layout(cluster, std::vector{name});
  if (!layout) return layout.error();
  const auto topic = layout->topic(name);
  if (!topic && topic.error().code == wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION) return std::optional<StoreClaim>();
  if (!topic) return topic.error();
  if (!RestoreLayout::is_restored((*topic)->id)) return std::optional(StoreClaim::of((*topic)->id, ""));
  wire::DescribeConfigsRequest request;
  request.resources.push_back({static_cast<std::int8_t>(ConfigResourceType::TOPIC), name, std::vector{kRestoredMark}});
  const auto response = cluster.call<wire::DescribeConfigsResponse>(operations::kAnyBroker, request);
  if (!response) return response.error();
  std::string_view mark;
  for (const auto& result : response->results) {
    if (result.error_code != wire::ErrorCode::NONE)
      return operations::refused(result.error_code, "the settings of " + name);
    if (!result.configs.empty()) mark = result.configs.front().value.value_or("");
  }
  return std::optional(StoreClaim::of((*topic)->id, mark));
}

// Reads the metadata before and after the store.  A segment that changed in between is neither missing nor orphaned.
class StoreCheck {
 public:
  StoreCheck(operations::ClusterConnection& cluster, const TieredStore& store, const StoreCheckOptions& options)
      : cluster_(cluster), store_(store), options_(options), reader_(cluster) {}

  OperationResult<StoreFindings> run() {
    const auto claim = read_store_claim(cluster_);
    if (!claim) return claim.error();
    found_.claim = *claim;
    const auto before = operations::read_layout(cluster_, std::nullopt);
    if (!before) return before.error();
    brokers_.brokers = before->brokers;
    selected_ = options_.topics;
    for (const auto& [name, topic] : before->topics)
      if (std::ranges::count(options_.topics, name) > 0) selected_.push_back(topic.id.to_string());
    if (found_.claim) local_starts_ = read_offsets(*before, operations::kEarliestLocalTimestamp);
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
    for (const auto& [name, topic] : layout->topics) names_[topic.id] = name;
    for (const std::string& topic : options_.topics) {
      const auto is_of_topic = [&](const auto& entry) {
        return is_selected_topic({topic}, entry.second.name.partition);
      };
      if (layout->topics.contains(topic) || std::ranges::any_of(inventory_, is_of_topic)) continue;
      return layout->topic(topic).error();
    }
    starts_ = read_offsets(*layout, operations::kEarliestTimestamp);
    ends_ = read_offsets(*layout, operations::kLatestTimestamp);
    rolled_back_ = find_rolled_back_segments(inventory_);
    find_kept_topics();
    judge_segments();
    add_losses();
    add_upload_lag(*layout);
    return std::move(found_);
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

  operations::PartitionOffsets read_offsets(const operations::ClusterLayout& layout, std::int64_t timestamp) {
    std::vector<operations::PartitionKey> keys;
    for (const auto& [name, topic] : layout.topics)
      for (const auto& [index, partition] : topic.partitions)
        if (is_selected_topic(selected_, {name, topic.id}) && !partition.is_offline()) keys.emplace_back(name, index);
    return operations::read_offsets(cluster_, layout, keys, timestamp);
  }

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
    if (!is_selected_topic(selected_, record.partition)) return true;
    KnownPartition& known = partitions_[{record.partition.topic_id, record.partition.partition}];
    known.partition = record.partition;
    known.segments.apply(record.segment);
    recorded_topics_.insert(record.partition.topic_id);
    if (record.segment.state == storage::RemoteState::delete_finished) deleted_.insert(record.segment.id);
    return true;
  }

  // A take-over removes the marks, and so ends an objection before the broker has noticed that.  The broker withdraws
  // it before it writes a new mark, so the marks are read first.
  storage::StoreResult<StoreClaim::Verdict> verdict_of_brokers() const {
    const BrokerMarks marks(store_, *found_.claim);
    std::set<std::string> existing;
    for (const auto& [id, address] : brokers_.brokers) {
      const auto mark = marks.load(NodeId{id});
      if (!mark) return mark.error();
      if (*mark) existing.insert(marks.name_of(NodeId{id}));
    }
    std::vector<operations::OperationError> silent;  // Any one broker can tell.
    for (const boost::json::value& trouble : operations::read_troubles(cluster_, brokers_, {}, silent)) {
      if (!existing.contains(std::string(trouble.at("subject").as_string()))) continue;
      return StoreClaim::Verdict{.standing = StoreClaim::Standing::reader,
                                 .reason = std::string(trouble.at("message").as_string()),
                                 .is_copy = true};
    }
    return StoreClaim::Verdict{StoreClaim::Standing::owner};
  }

  storage::StoreResult<> read_owner_and_state() {
    if (const auto is_versioned = store_.objects->is_versioned(); is_versioned && *is_versioned)
      warnings_.emplace_back(
          "The bucket keeps versions. Deleted segments stay and cost money, unless a lifecycle rule removes old "
          "versions.");
    if (!found_.claim) return {};
    auto verdict = found_.claim->check(store_);
    if (verdict && verdict->standing == StoreClaim::Standing::owner) verdict = verdict_of_brokers();
    if (!verdict) return verdict.error();
    found_.verdict = *verdict;
    if (verdict->standing == StoreClaim::Standing::reader) {
      warnings_.emplace_back(json_text("The cluster only reads this store: " + verdict->reason + "."));
      return {};
    }
    const auto state = StateEntries::load(*store_.objects, found_.claim->folder(store_) + "cluster");
    if (!state && !storage::is_lost_object(state.error())) return state.error();
    constexpr std::int64_t kLateMs = 60'000;
    if (!state ||
        (system_clock().wall_ms() - kLateMs) / 3 - state->number("time.ms") / 3 > state->number("interval.ms")) {
      warnings_.emplace_back(
          "The store has no recent state of the cluster. A restore would lack settings, users and groups.");
      return {};
    }
    found_.state_time_ms = state->number("time.ms");
    if (state->text("secrets") == "no key") {
      warnings_.emplace_back("A restore would lack users and tenants. Set muir.tiered.secrets.key.file.");
    }
    return {};
  }

  storage::StoreResult<> read_store() {
    if (auto read = read_owner_and_state(); !read) return read;
    auto backups = ClusterBackup::find_all(store_);
    if (!backups) return backups.error();
    for (ClusterBackup& one : *backups) {
      if (found_.claim && one.lineage == found_.claim->lineage)
        backup_ = std::move(one);
      else if (found_.claim)
        for (const auto& [id, topic] : one.topics) shared_topics_.insert(id);
    }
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
      auto inventory = take_inventory(*store_.objects, *prefix, selected_, progress);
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
      const bool lacks_key = !read && read.error().kind == storage::StoreError::Kind::no_key;
      if (read || (!lacks_key && !storage::is_lost_object(read.error()))) return read;
      (lacks_key ? listed->unverified : listed->problem) = read.error().message;
      return storage::StoreResult<>();
    });
  }

  static json::object row_of(const std::string& stem, const storage::RemoteRecord& record, std::string_view problem) {
    return {{"topic", json_text(record.partition.topic)},
            {"partition", record.partition.partition.value},
            {"start_offset", record.segment.start_offset.value},
            {"last_offset", record.segment.last_offset.value},
            {"name", json_text(stem)},
            {"problem", json_text(problem)}};
  }

  operations::PartitionKey key_of(const storage::RemotePartition& partition) const {
    const auto name = names_.find(partition.topic_id);
    return {name == names_.end() ? partition.topic : name->second, partition.partition.value};
  }

  // Returns whether the log has offsets in this segment that are neither on the leader nor in a listed one.
  bool is_needed(const ListedSegment& listed) {
    if (!listed.segment || !names_.contains(listed.name.partition.topic_id)) return false;
    const operations::PartitionKey key = key_of(listed.name.partition);
    Offset first = std::max(listed.segment->start_offset, Offset{starts_.of(key)});
    for (const auto& [start, end] : listed_ranges_[key])
      if (start <= first) first = std::max(first, end);
    return first <= listed.segment->last_offset && first.value < local_starts_.of(key);
  }

  // A standby has the topic ids of its source.
  bool is_of_neighbour(const ListedSegment& listed) {
    const bool may_be = listed.lineage.empty() ? shared_topics_.contains(listed.name.partition.topic_id)
                                               : found_.claim && listed.lineage != found_.claim->lineage;
    return may_be && !deleted_.contains(listed.name.id) && !is_needed(listed);
  }

  // Its objects are orphaned only if they are this cluster's, and no reader can need them.
  void judge_unused(const std::string& stem, const ListedSegment& listed) {
    const storage::RemotePartition& partition = listed.name.partition;
    const bool has_topic = names_.contains(partition.topic_id);
    const Offset start{starts_.of(key_of(partition))};
    if (found_.verdict.has_other_owner || (!has_topic && !recorded_topics_.contains(partition.topic_id))) {
      ++foreign_count_;
      if (has_topic && listed.segment && start <= listed.segment->last_offset) ++found_.newer_count;
      return;
    }
    if (!known_.contains(stem) && is_of_neighbour(listed)) {
      ++foreign_count_;
      return;
    }
    const bool has_manifest = listed.sizes.contains(storage::kManifestObjectSuffix);
    if (has_topic && has_manifest && !deleted_.contains(listed.name.id)) {
      storage::RemoteRecord record{
          partition, listed.segment.value_or(storage::RemoteSegment{.start_offset = listed.name.start_offset,
                                                                    .last_offset = listed.name.start_offset})};
      record.segment.custom_metadata =
          storage::CustomMetadata{.is_encrypted_at_rest = listed.is_encrypted_at_rest}.encode();
      if (start <= record.segment.last_offset) {
        const Offset end{ends_.of(key_of(partition))};
        std::string problem = listed.problem;
        if (listed.segment && (rolled_back_.contains(listed.name.id) || end <= record.segment.last_offset))
          problem = end.value < 0 ? "the metadata lacks it, and its partition has no leader" : kRolledBack;
        unlisted_.push_back(
            row_of(stem, record, problem.empty() ? "the metadata lacks it: run muir tiered rebuild" : problem));
        if (listed.segment && problem.empty()) found_.unlisted.push_back(std::move(record));
        return;
      }
    }
    const char* const reason = known_.contains(stem) ? "its topic is deleted or hidden" : kUnusedObject;
    for (const auto& [suffix, size] : listed.sizes) {
      orphaned_.push_back(json::object{{"name", json_text(stem + std::string(suffix))},
                                       {"size_bytes", static_cast<std::int64_t>(size)},
                                       {"modified_ms", listed.modified_ms},
                                       {"reason", reason}});
    }
  }

  // Adds the offsets that are neither on the leader nor in any segment.
  void add_gaps(json::array& missing) const {
    auto ranges = listed_ranges_;
    for (const auto& [partition, segment] : found_.unlisted)
      ranges[key_of(partition)].emplace(segment.start_offset, segment.end_offset());
    for (const auto& [key, local_start] : local_starts_.offsets) {
      ranges[key].emplace(Offset{local_start}, Offset{INT64_MAX});
      Offset covered{starts_.of(key)};
      if (covered.value < 0) continue;
      for (const auto& [start, end] : ranges[key]) {
        const storage::RemoteRecord gap{{key.first, {}, PartitionId{key.second}}, {{}, covered, start + -1}};
        if (covered < start) missing.push_back(row_of("", gap, "no segment has these offsets"));
        covered = std::max(covered, end);
      }
    }
  }

  // The leaders judge whether the lag is too long.
  void add_upload_lag(const operations::ClusterLayout& layout) {
    std::vector<operations::PartitionKey> keys;
    for (const auto& [name, topic] : layout.topics) {
      if (!is_selected_topic(selected_, {name, topic.id}) || find_system_topic(name) != nullptr) continue;
      for (const auto& [index, partition] : topic.partitions) keys.emplace_back(name, index);
    }
    const auto uploads = operations::read_offsets(cluster_, layout, keys, operations::kLatestTieredTimestamp);
    found_.report["upload_lag_seconds"] = operations::json_known(operations::upload_lag_seconds(uploads, keys.size()));
    std::set<std::string> subjects;
    for (const auto& [name, index] : keys) subjects.insert(fmt::format("{}-{}", name, index));
    std::vector<operations::OperationError> errors;
    json::array late;
    for (const json::value& trouble : operations::read_troubles(cluster_, layout, {}, errors)) {
      const std::string_view kind = trouble.at("kind").as_string();
      if (kind == kind_of_trouble(Job::tiered_upload).name)
        found_.report["warnings"].as_array().emplace_back("An upload fails: " + operations::trouble_text(trouble));
      if (kind != kind_of_trouble(Job::tiered_lag).name) continue;
      if (options_.topics.empty() || subjects.contains(std::string(trouble.at("subject").as_string())))
        late.push_back(json::object{{"partition", trouble.at("subject")}, {"problem", trouble.at("message")}});
    }
    for (const operations::OperationError& error : errors)
      late.push_back(json::object{{"partition", "unknown"}, {"problem", json_text(error.to_string())}});
    if (!late.empty()) found_.report["is_healthy"] = false;
    found_.report["late"] = std::move(late);
  }

  // A broker of an earlier release does not tell the kinds.
  void add_losses() {
    const auto losses = operations::LinkClient(cluster_).losses();
    std::vector<std::string> lost = losses ? losses->lost.by_restore : std::vector<std::string>();
    const bool lacks_key = std::ranges::count(lost, muir::server::row_of(StateKind::compacted_records).name) > 0;
    for (const auto& [id, topic] : backup_.topics) {
      const StateKind kind = kind_of_log(backup_.image, topic.name, false);
      if (kind != StateKind::schemas && (kind != StateKind::compacted_records || lacks_key)) continue;
      for (PartitionId index{0}; index.value < topic.partitions && names_.contains(id); ++index.value) {
        const auto is_whole = [](const PieceChain& one) {
          return one.is_complete() && one.usable().size() == one.pieces.size();
        };
        if (ends_.of({names_.at(id), index.value}) > 0 && std::ranges::none_of(backup_.chains[{id, index}], is_whole))
          lost.push_back(fmt::format("all records of {}-{}, whose upload is not complete", topic.name, index.value));
      }
    }
    found_.report["not_restored"] = to_link_json(lost);
  }

  // The segments of a deleted topic are needed while it can be undeleted.  An earlier release does not list those.
  void find_kept_topics() {
    if (std::ranges::all_of(recorded_topics_, [this](const Uuid& id) { return names_.contains(id); })) return;
    const auto listed = operations::ask_about_deletions(cluster_, "deleted", {});
    if (!listed) return;
    for (const json::value& one : listed->at("deletions").as_array())
      if (const auto id = Uuid::parse(one.at("id").as_string())) kept_topics_.insert(*id);
  }

  void judge_segments() {
    for (const auto& [stem, known] : known_)
      if (known.segment->state == storage::RemoteState::copy_finished && names_.contains(known.partition->topic_id))
        listed_ranges_[key_of(*known.partition)].emplace(known.segment->start_offset, known.segment->end_offset());
    json::array missing;
    std::int64_t count = 0, unreadable = 0, encrypted = 0;
    for (const auto& [stem, listed] : inventory_) {
      const auto known = known_.find(stem);
      const storage::RemoteSegment* const segment = known == known_.end() ? nullptr : known->second.segment;
      if (changed_.contains(segment != nullptr ? segment->id : listed.name.id)) continue;
      const Uuid& topic_id = listed.name.partition.topic_id;
      if (segment == nullptr || (!names_.contains(topic_id) && !kept_topics_.contains(topic_id))) {
        judge_unused(stem, listed);
      } else if (segment->state == storage::RemoteState::copy_finished) {
        ++count;
        encrypted += listed.is_encrypted_at_rest ? 1 : 0;
        if (!listed.unverified.empty() && unreadable++ == 0)
          warnings_.emplace_back(json_text("Not verified: " + listed.unverified));
        if (listed.problem.empty()) continue;
        missing.push_back(row_of(stem, {listed.name.partition, *segment}, listed.problem));
        if (!listed.is_archived) found_.missing.push_back({listed.name.partition, *segment});
      }
    }
    add_gaps(missing);
    const bool is_other_store = !has_metadata_topic_ && foreign_count_ > 0;
    if (is_other_store)
      warnings_.emplace_back(
          "This cluster or listener has no __remote_log_metadata. The store may belong to another cluster.");
    if (encrypted > 0 && options_.reads_records)
      warnings_.emplace_back(fmt::format(
          "{} segments are encrypted at rest. Their checksums were checked, but not the keys of their tenants.",
          encrypted));
    found_.report = {
        {"is_healthy", missing.empty() && orphaned_.empty() && unlisted_.empty() && unreadable == 0 && !is_other_store},
        {"store", json_text(store_.description)},
        {"is_owner", found_.verdict.standing == StoreClaim::Standing::owner},
        {"segment_count", count},
        {"unverified_count", options_.reads_records ? unreadable : count - std::ssize(missing)},
        {"foreign_count", foreign_count_},
        {"missing", missing},
        {"unlisted", unlisted_},
        {"orphaned", orphaned_},
        {"warnings", warnings_}};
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
  ClusterBackup backup_;
  std::vector<std::string> selected_;
  std::map<Uuid, std::string> names_;  // An undelete can have changed them.
  std::set<Uuid> kept_topics_;
  std::set<Uuid> shared_topics_;  // Another cluster in the store has these ids too.
  std::map<operations::PartitionKey, std::multimap<Offset, Offset>> listed_ranges_;
  std::set<Uuid> recorded_topics_;
  std::set<Uuid> deleted_, rolled_back_;
  operations::PartitionOffsets starts_, ends_;
  operations::PartitionOffsets local_starts_;  // They are read before the metadata.
  json::array unlisted_, orphaned_, warnings_;
  std::int64_t foreign_count_ = 0;
  StoreFindings found_;
  operations::ClusterLayout brokers_;
};

}  // namespace

OperationResult<StoreFindings> check_tiered_store(operations::ClusterConnection& cluster, const TieredStore& store,
                                                  const StoreCheckOptions& options) {
  return StoreCheck(cluster, store, options).run();
}

}  // namespace muir::server
