#include "server/broker/tiering/state_uploader.h"

#include <fmt/format.h>

#include "server/broker/client/topic_replay.h"
#include "server/coordinator/group/group_machine.h"
#include "server/coordinator/group/group_record.h"
#include "server/coordinator/host/coordinator_partitions.h"
#include "server/metadata/image/record_codec.h"
#include "server/metadata/links/link_record.h"
#include "server/metadata/state/state_catalog.h"
#include "server/metadata/state/system_topics.h"
#include "storage/tiering/remote_records.h"
#include "wire/schema/config_record.h"

namespace muir::server {
namespace {

const NamedPartition kTenantsPartition{"__muir_tenants"};

const PartitionRegistration* first_metadata_partition(const MetadataImage& image) {
  const TopicImage* const topic = image.topics.find(StoredTopicView(storage::kRemoteLogMetadataTopic));
  return topic == nullptr ? nullptr : topic->partition(PartitionId{0});
}

bool is_restorable(ByteView frame) {
  const RecordHead head = *read_record_head(frame);
  if (head.type != MetadataRecordType::CONFIG_RECORD) return row_of(kind_of(head.type)).is_uploaded();
  const auto record = *decode_record<wire::ConfigRecord>(head);
  const auto kind =
      kind_of(ConfigResource{config_resource_type_of(record.resource_type), std::string(record.resource_name)});
  return kind && row_of(*kind).is_uploaded();
}

void add_records(const MetadataImage& part, StateEntries& entries) {
  for (const OwnedBytes& frame : part.to_records())
    if (is_restorable(frame)) entries.emplace_back("record", as_text(frame));
}

void add_cluster(const MetadataImage& image, StateEntries& entries) {
  for (const auto& [id, topic] : image.topics.by_id()) {
    Epoch epoch{0};
    for (const auto& [index, partition] : topic->partitions) epoch = std::max(epoch, partition->leader_epoch);
    entries.emplace_back(
        "topic", fmt::format("{} {} {} {}", id.to_string(), topic->partitions.size(), epoch.value, topic->name.name));
  }
  MetadataImage part;
  part.features = image.features;
  part.configs = image.configs;
  part.client_quotas = image.client_quotas;
  part.acls = image.acls;
  part.next_producer_id = image.next_producer_id;
  add_records(part, entries);
}

// The records of the tenants that a restore returns.
struct LastingTenantRecords final : ReplayTable {
  CallResult<> apply(std::string_view key, std::optional<ByteView> value) override {
    if (!row_of(kind_of_tenant_record(key)).is_uploaded()) return {};
    if (value) {
      records[std::string(key)] = {++count, std::string(as_text(*value))};
    } else {
      records.erase(std::string(key));
    }
    return {};
  }
  void reset() override { records.clear(); }

  // Keeps the order of the topic, which says which password of a user is the newest.
  void move_to(StateEntries& entries) {
    std::map<std::size_t, StateEntries::value_type> ordered;
    for (auto& [key, record] : std::exchange(records, {}))
      ordered[record.first] = {"tenant/" + key, std::move(record.second)};
    for (auto& [number, entry] : ordered) entries.push_back(std::move(entry));
  }

  std::map<std::string, std::pair<std::size_t, std::string>> records;
  std::size_t count = 0;
};

Task<void> add_log_ends(ShardReplicas& replicas, StateEntries& entries) {
  TurnBudget budget;
  for (const auto& partition : replicas.all()) {
    if (budget.is_spent(1)) co_await budget.next();
    const storage::Log& log = partition->log();
    const TopicIdPartition& id = partition->id();
    if (log.high_watermark() == Offset{0} || find_system_topic(id.topic.name) != nullptr) continue;
    entries.emplace_back("log", fmt::format("{} {} {} {}", id.key.topic_id.to_string(), id.key.partition.value,
                                            log.log_start_offset().value, log.high_watermark().value));
  }
}

// Returns whether it has added all offsets.
Task<bool> add_offsets(const CoordinatorPartitions& coordinator, PartitionKey key, StateEntries& entries) {
  const auto hosted = coordinator.find_hosted(key);
  TurnBudget budget;
  for (std::optional<std::string> last; hosted && hosted->is_active();) {
    const auto& groups = static_cast<const GroupMachine&>(hosted->machine()).offsets().stable().groups();
    const auto group = last ? groups.upper_bound(*last) : groups.begin();
    if (group == groups.end()) co_return true;
    last = group->first;
    const std::size_t before = entries.size();
    for (const auto& [topic, partitions] : group->second) {
      for (const auto& [index, committed] : partitions) {
        const CoordinatorRecord record = offset_commit_record(
            *last, topic, index,
            {.offset = committed.offset, .metadata = committed.metadata, .topic_id = committed.topic_id});
        entries.emplace_back(as_text(record.key), as_text(*record.value));
      }
    }
    if (budget.is_spent(entries.size() - before)) co_await budget.next();
  }
  co_return false;
}

}  // namespace

// The barrier keeps a broker that is cut off from replacing newer state.
Task<void> StateUploader::upload_if_due() {
  constexpr std::size_t kRoundsPerRenewal = 12;  // An object may have been removed, or replaced by a late write.
  if (!context_.is_owner)
    for (const std::string_view subject : {std::string_view(), PieceUploader::kSubject})
      troubles().clear(Job::tiered_state, subject);
  if (context_.now() < due_at_ || !context_.is_owner) co_return;
  due_at_ = Instant::max();
  problem_.clear();
  if (++rounds_ % kRoundsPerRenewal == 0) uploaded_.clear();
  const bool is_current = co_await context_.broker.pass_barrier();
  const MetadataImagePtr image = context_.broker.publisher.published();
  const PartitionRegistration* const first = is_current ? first_metadata_partition(*image) : nullptr;
  if (first != nullptr) {
    if (const TopicImage* const offsets = image->topics.find(StoredTopicView("__consumer_offsets"))) {
      for (const auto& one : offsets->partitions) {
        const PartitionKey key{offsets->id, one.first};
        if (one.second->leader == context_.settings.self) co_await upload_offsets(key, one.second->leader_epoch);
      }
    }
    co_await upload_log_ends();
    if (first->leader == context_.settings.self) co_await upload_cluster(image);
    if (first->leader == context_.settings.self) co_await upload_secrets(image);
    // The offsets of groups are older than the pieces, so they point into them.
    context_.tasks.spawn("upload compacted logs", pieces_.upload_round(first->leader == context_.settings.self));
  }
  troubles().set(Job::tiered_state, "", problem_);
  due_at_ = first != nullptr && problem_.empty() ? context_.now() + context_.settings.state_interval() : Instant{};
}

Task<void> StateUploader::upload_cluster(MetadataImagePtr image) {
  const TieringSettings& settings = context_.settings;
  const bool has_secrets =
      image->scram.all().size() > 0 || image->topics.find(StoredTopicView(kTenantsPartition.topic)) != nullptr;
  StateEntries entries;
  entries.emplace_back("time.ms", std::to_string(context_.wall_ms()));
  entries.emplace_back("interval.ms", std::to_string(settings.state_interval().count()));
  entries.emplace_back("retention.ms", std::to_string(settings.default_retention_ms));
  entries.emplace_back("retention.bytes", std::to_string(settings.default_retention_bytes));
  if (has_secrets) entries.emplace_back("secrets", "");
  const std::string key_file = settings.secrets_key_file;
  const bool compacts = settings.compacts_by_default;
  const auto add = [&] {
    if (has_secrets) {
      const auto key = key_file.empty() ? storage::StoreError() : SecretsKey::read(key_file);
      entries.back().second = key ? key->object : "no key";
    }
    entries.emplace_back("names.losses", "true");
    const bool has_link = std::ranges::any_of(all_links(*image), is_unfinished);
    for (std::string& name : find_state_losses(*image, compacts, !key_file.empty(), has_link).by_restore)
      entries.emplace_back("lost", std::move(name));
    add_cluster(*image, entries);
  };
  co_await pool_.run_paid(add);
  co_await upload("cluster", entries, kNoEpoch);
}

Task<void> StateUploader::upload_secrets(MetadataImagePtr image) {
  const std::string key_file = context_.settings.secrets_key_file;
  if (key_file.empty()) co_return;
  LastingTenantRecords tenants;
  if (image->topics.find(StoredTopicView(kTenantsPartition.topic)) != nullptr) {
    TopicReplay replay(context_.shard.clock(), tenants, kTenantsPartition, {.needs_true_end = true});
    const auto read = co_await replay.catch_up(client_, kNoOffset, std::chrono::milliseconds{0});
    if (!read) problem_ = "failed to read the tenants: " + read.error().message;
  }
  StateEntries entries;
  const auto prepare = [&] {
    MetadataImage part;
    part.features = image->features;
    part.scram = image->scram;
    add_records(part, entries);
    tenants.move_to(entries);
    return SecretsKey::read(key_file);
  };
  const auto key = co_await pool_.run(prepare);
  if (!key) problem_ = key.error().message;
  if (key) co_await upload(key->object, entries, first_metadata_partition(*image)->leader_epoch, &key->key);
}

Task<void> StateUploader::upload_log_ends() {
  HostedReplicas& replicas = context_.broker.replicas;
  StateEntries entries;
  for (std::size_t shard = 0; shard < replicas.shards().size(); ++shard)
    co_await call(*replicas.shards()[shard], [&] { return add_log_ends(replicas.on(shard), entries); });
  co_await upload(fmt::format("logs-{}", context_.settings.self.value), entries, kNoEpoch);
}

Task<void> StateUploader::upload_offsets(PartitionKey key, Epoch leader_epoch) {
  StateEntries entries;
  const auto add_there = [&] { return add_offsets(*context_.broker.groups, key, entries); };
  const bool has_all = co_await call(context_.broker.replicas.home_of(key), add_there);
  if (has_all) co_await upload(fmt::format("offsets-{}", key.partition.value), entries, leader_epoch);
}

Task<void> StateUploader::upload(std::string name, const StateEntries& entries, Epoch leader_epoch,
                                 const storage::ChunkKey* key) {
  OwnedStore& store = *context_.broker.owned;
  const auto claim = store.claim();
  if (!claim || !problem_.empty() || context_.is_stopping) co_return;
  name = claim->folder(store.unchecked()) + name;
  auto& uploaded = uploaded_[name];
  const auto put_if_changed = [&] {
    const Troubles::Attempt attempt(Job::tiered_state, "");
    const std::pair version(leader_epoch, std::hash<std::string_view>()(as_text(entries.encode())));
    return std::exchange(uploaded, version) == version ? storage::StoreResult<>() : entries.store(store, name, key);
  };
  const auto stored = co_await pool_.run(put_if_changed);
  if (stored) co_return;
  uploaded_.erase(name);
  problem_ = stored.error().message;
}

}  // namespace muir::server
