#include "server/cli/tiered/restored_logs.h"

#include <map>

#include <fmt/format.h>

#include "server/broker/tenants/usage_reading.h"
#include "server/cli/tiered/restore_plan.h"
#include "server/metadata/state/system_topics.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "storage/disk/atomic_file.h"
#include "storage/encryption/log_cipher.h"
#include "storage/log/batches/batch_header.h"
#include "storage/log/files/file_names.h"
#include "storage/log/files/offset_checkpoint.h"
#include "storage/log/files/partition_metadata.h"
#include "storage/tiering/remote_records.h"
#include "wire/base/clock.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

constexpr std::size_t kRestoredSegmentBytes = 64 << 20;

// The files of one partition.
struct RestoredFiles {
  Offset start_offset{0};
  Offset end_offset{0};
  storage::LeaderEpochs epochs;
  std::map<std::string, OwnedBytes> files;
  Offset base_offset = end_offset;  // Identifies the last segment.
  std::map<ProducerId, std::int16_t> open_transactions{};

  OwnedBytes& segment() { return files[storage::offset_file_name(base_offset, storage::kLogSuffix)]; }

  void add_text(std::string_view name, std::string_view text) {
    const ByteView bytes = as_bytes(text);
    files[std::string(name)].assign(bytes.begin(), bytes.end());
  }

  void append(OwnedBytes batch, Epoch epoch) {
    if (epochs.latest_epoch() != epoch) epochs.assign(epoch, end_offset);
    wire::set_base_offset(batch, end_offset);
    wire::set_leader_epoch(batch, epoch);
    add_stored(batch, wire::BatchView::parse(batch)->end_offset());
  }

  // Keeps the offsets and the epoch.  Messages of the old formats have no epoch.
  void add_stored(ByteView bytes, Offset end) {
    const auto batch = wire::BatchView::parse(bytes);
    const Offset first = batch ? batch->base_offset() : end_offset;
    if (segment().size() > kRestoredSegmentBytes || end - base_offset > INT32_MAX) base_offset = first;
    if (batch && epochs.latest_epoch().value_or(kNoEpoch) < batch->leader_epoch())
      epochs.assign(batch->leader_epoch(), epochs.latest_epoch() ? first : std::min(first, start_offset));
    if (batch && batch->is_control()) open_transactions.erase(batch->producer_id());
    if (batch && batch->is_transactional() && !batch->is_control())
      open_transactions[batch->producer_id()] = batch->producer_epoch();
    segment().insert(segment().end(), bytes.begin(), bytes.end());
    end_offset = end;
  }

  // No coordinator knows an open transaction, so it would block read_committed forever.
  void abort(ProducerId id, std::int16_t producer_epoch, std::int32_t coordinator_epoch, Epoch epoch) {
    const storage::EndTxnMarker marker{true, std::max(coordinator_epoch, 0), system_clock().wall_ms()};
    append(marker.to_batch(id, producer_epoch), epoch);
  }
};

RestoredFiles files_of_partition(const RestoredPartition& partition) {
  RestoredFiles log{partition.start_offset, partition.end_offset, partition.epochs};
  if (!partition.producer_snapshot.empty()) {
    log.files[storage::offset_file_name(partition.end_offset, storage::kSnapshotSuffix)] = partition.producer_snapshot;
  }
  if (partition.is_encrypted_at_rest) log.add_text(storage::kEncryptionMetadataFile, "");
  for (const storage::ProducerEntry& producer : partition.open_transactions)
    log.abort(producer.producer_id, producer.producer_epoch, producer.coordinator_epoch, partition.next_epoch);
  return log;
}

RestoredFiles files_of_entries(const StateEntries& entries) {
  RestoredFiles log;
  for (const auto& [key, value] : entries) {
    wire::BatchBuilder builder({});
    CHECK(builder.append({system_clock().wall_ms(), as_bytes(key), as_bytes(value)}));
    log.append(*builder.build(), Epoch{0});
  }
  return log;
}

storage::StoreResult<> as_store_result(const Result<>& done) {
  return done ? storage::StoreResult<>() : storage::StoreError{.message = done.error().message()};
}

// Puts partitions into the log directories in turn.
class RestoredDirectories {
 public:
  RestoredDirectories(const TieredStore& store, const ClusterBackup& backup, storage::Disk& disk,
                      const std::vector<std::string>& log_dirs)
      : store_(store), backup_(backup), disk_(disk), log_dirs_(log_dirs) {}

  storage::StoreResult<> write(const storage::RemotePartition& name, RestoredFiles log) {
    const auto begun = begin(name);
    return as_store_result(begun ? finish(name, log) : begun);
  }

  // A system topic begins again with the offset and the leader epoch 0.
  storage::StoreResult<> write_pieces(const storage::RemotePartition& name, const RestoredPartition& partition) {
    const bool is_system = find_system_topic(name.topic) != nullptr;
    RestoredFiles log{partition.start_offset, partition.start_offset};
    if (!encrypted_tenant_of(name.topic).empty()) log.add_text(storage::kEncryptionMetadataFile, "");
    const auto add = [&](ByteView bytes, Offset end) -> Result<> {
      const auto batch = wire::BatchView::parse(bytes);
      if (end <= log.start_offset || (is_system && !batch)) return ok();
      // The log start may lie inside the first batch.
      if (log.end_offset == log.start_offset && !is_system)
        log.base_offset = batch ? std::min(log.base_offset, batch->base_offset()) : Offset{0};
      const Offset last_segment = log.base_offset;
      if (is_system) log.append(OwnedBytes(bytes.begin(), bytes.end()), Epoch{0});
      if (!is_system) log.add_stored(bytes, end);
      return last_segment == log.base_offset
                 ? ok()
                 : write_file(log, storage::offset_file_name(last_segment, storage::kLogSuffix));
    };
    auto done = as_store_result(begin(name));
    if (done) done = visit_chain(store_, backup_, *partition.chain, add);
    if (!done) return done;
    if (!is_system && log.end_offset < partition.end_offset) {  // The cleaner has removed the last batches.
      log.segment();
      log.base_offset = log.end_offset = partition.end_offset;
    }
    for (const auto& [id, epoch] : std::exchange(log.open_transactions, {}))
      log.abort(id, epoch, 0, partition.next_epoch);
    return as_store_result(finish(name, log));
  }

  Result<> write_checkpoints() {
    for (const auto& [file, offsets] : checkpoints_) {
      if (auto done = storage::write_offset_checkpoint(disk_, file.first, file.second, offsets).run_inline(); !done)
        return done;
    }
    return ok();
  }

 private:
  Result<> begin(const storage::RemotePartition& name) {
    log_dir_ = log_dirs_[count_++ % log_dirs_.size()];
    directory_ = log_dir_ + "/" + storage::partition_directory_name(name.topic, name.partition);
    return disk_.create_directory(directory_).get();
  }

  Result<> write_file(RestoredFiles& log, const std::string& file) {
    const std::string path = fmt::format("{}/{}", directory_, file);
    OwnedBytes bytes = std::move(log.files.extract(file).mapped());
    return storage::write_atomically(disk_, path, std::move(bytes), storage::NameDurability::with_directory)
        .run_inline();
  }

  Result<> finish(const storage::RemotePartition& name, RestoredFiles& log) {
    checkpoints_[{log_dir_, storage::kLogStartCheckpoint}][{name.topic, name.partition}] = log.start_offset;
    checkpoints_[{log_dir_, storage::kReplicationCheckpoint}][{name.topic, name.partition}] = log.end_offset;
    log.segment();
    log.add_text(storage::kLeaderEpochFile, log.epochs.format());
    log.add_text(storage::kPartitionMetadataFile, storage::format_partition_metadata(name.topic_id));
    Result<> done = ok();
    while (done && !log.files.empty()) done = write_file(log, log.files.begin()->first);
    return done ? disk_.sync_directory(directory_).get() : done;
  }

  const TieredStore& store_;
  const ClusterBackup& backup_;
  storage::Disk& disk_;
  const std::vector<std::string>& log_dirs_;
  std::size_t count_ = 0;
  std::string log_dir_, directory_;  // The current partition is written to these directories.
  std::map<std::pair<std::string, std::string_view>, storage::OffsetCheckpoint> checkpoints_;
};

}  // namespace

OwnedBytes batch_of_states(storage::RemoteRecord record, const std::vector<storage::RemoteState>& states) {
  wire::BatchBuilder builder({});
  for (const auto state : states) {
    record.segment.state = state;
    const OwnedBytes value = storage::encode_remote_record(record);
    CHECK(builder.append({.timestamp = system_clock().wall_ms(), .value = ByteView(value)}));
  }
  return *builder.build();
}

storage::StoreResult<> write_restored_logs(const TieredStore& store, storage::Disk& disk,
                                           const std::vector<std::string>& log_dirs, const RestorePlan& plan,
                                           const RestoreLayout& layout, const TieredProgress& progress) {
  RestoredDirectories directories(store, plan.backup, disk, log_dirs);
  std::map<PartitionId, RestoredFiles> metadata;
  for (const auto& [topic_name, topic] : plan.topics) {
    for (std::int32_t index = 0; const RestoredPartition& partition : topic.partitions) {
      const storage::RemotePartition name{topic_name, topic.id, PartitionId{index++}};
      progress("Writing " + storage::partition_directory_name(name.topic, name.partition));
      auto done = partition.chain ? directories.write_pieces(name, partition)
                                  : directories.write(name, files_of_partition(partition));
      if (!done) return done;
      RestoredFiles& log =
          metadata[storage::metadata_partition_of(topic.id, name.partition, layout.metadata_partition_count)];
      for (const storage::RemoteSegment& segment : partition.segments)
        log.append(batch_of_states({{topic.name_in_store, topic.id, name.partition}, segment},
                                   {storage::RemoteState::copy_started, storage::RemoteState::copy_finished}),
                   Epoch{0});
    }
  }
  for (PartitionId index{0}; index.value < layout.metadata_partition_count; ++index.value) {
    const storage::RemotePartition name{std::string(storage::kRemoteLogMetadataTopic), layout.metadata_topic_id, index};
    if (auto done = directories.write(name, std::move(metadata[index])); !done) return done;
  }
  const auto write_entries = [&](const char* topic, std::int32_t index, const StateEntries& entries) {
    return directories.write({topic, layout.id_of(topic), PartitionId{index}}, files_of_entries(entries));
  };
  const auto& offsets = plan.backup.offsets;
  auto done =
      plan.backup.tenants.empty() ? storage::StoreResult<>() : write_entries("__muir_tenants", 0, plan.backup.tenants);
  const std::string usage(kUsageTopic);
  if (done && plan.usage.chain)
    done = directories.write_pieces({usage, layout.id_of(usage), PartitionId{0}}, plan.usage);
  for (std::int32_t i = 0; done && i < plan.offsets_partitions; ++i)
    done = write_entries("__consumer_offsets", i, offsets.contains(i) ? offsets.at(i) : StateEntries());
  return done ? as_store_result(directories.write_checkpoints()) : done;
}

}  // namespace muir::server
