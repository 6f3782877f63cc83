#include "server/cli/tiered/restored_logs.h"

#include <map>

#include <fmt/format.h>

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

  OwnedBytes& segment() { return files[storage::offset_file_name(base_offset, storage::kLogSuffix)]; }

  void add_text(std::string_view name, std::string_view text) {
    const ByteView bytes = as_bytes(text);
    files[std::string(name)].assign(bytes.begin(), bytes.end());
  }

  void append(OwnedBytes batch, Epoch epoch) {
    if (segment().size() > kRestoredSegmentBytes) base_offset = end_offset;
    if (epochs.latest_epoch() != epoch) epochs.assign(epoch, end_offset);
    wire::set_base_offset(batch, end_offset);
    wire::set_leader_epoch(batch, epoch);
    end_offset = wire::BatchView::parse(batch)->end_offset();
    OwnedBytes& bytes = segment();
    bytes.insert(bytes.end(), batch.begin(), batch.end());
  }
};

// No coordinator knows the open transactions, so they would block read_committed forever.
RestoredFiles files_of_partition(const RestoredPartition& partition) {
  RestoredFiles log{partition.start_offset, partition.end_offset, partition.epochs};
  if (!partition.producer_snapshot.empty()) {
    log.files[storage::offset_file_name(partition.end_offset, storage::kSnapshotSuffix)] = partition.producer_snapshot;
  }
  if (partition.is_encrypted_at_rest) log.add_text(storage::kEncryptionMetadataFile, "");
  for (const storage::ProducerEntry& producer : partition.open_transactions) {
    const storage::EndTxnMarker abort{true, std::max(producer.coordinator_epoch, 0), system_clock().wall_ms()};
    log.append(abort.to_batch(producer.producer_id, producer.producer_epoch), partition.next_epoch);
  }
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

// Puts partitions into the log directories in turn.
class RestoredDirectories {
 public:
  RestoredDirectories(storage::Disk& disk, const std::vector<std::string>& log_dirs)
      : disk_(disk), log_dirs_(log_dirs) {}

  Result<> write(const storage::RemotePartition& name, RestoredFiles log) {
    const std::string& log_dir = log_dirs_[count_++ % log_dirs_.size()];
    const std::string directory = log_dir + "/" + storage::partition_directory_name(name.topic, name.partition);
    checkpoints_[{log_dir, storage::kLogStartCheckpoint}][{name.topic, name.partition}] = log.start_offset;
    checkpoints_[{log_dir, storage::kReplicationCheckpoint}][{name.topic, name.partition}] = log.end_offset;
    log.segment();
    log.add_text(storage::kLeaderEpochFile, log.epochs.format());
    log.add_text(storage::kPartitionMetadataFile, storage::format_partition_metadata(name.topic_id));
    auto done = disk_.create_directory(directory).get();
    for (auto& [file, bytes] : log.files) {
      if (done)
        done = storage::write_atomically(disk_, fmt::format("{}/{}", directory, file), std::move(bytes),
                                         storage::NameDurability::with_directory)
                   .run_inline();
    }
    return done ? disk_.sync_directory(directory).get() : done;
  }

  Result<> write_checkpoints() {
    for (const auto& [file, offsets] : checkpoints_) {
      if (auto done = storage::write_offset_checkpoint(disk_, file.first, file.second, offsets).run_inline(); !done)
        return done;
    }
    return ok();
  }

 private:
  storage::Disk& disk_;
  const std::vector<std::string>& log_dirs_;
  std::size_t count_ = 0;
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

Result<> write_restored_logs(storage::Disk& disk, const std::vector<std::string>& log_dirs, const RestorePlan& plan,
                             const RestoreLayout& layout, const TieredProgress& progress) {
  RestoredDirectories directories(disk, log_dirs);
  std::map<PartitionId, RestoredFiles> metadata;
  for (const auto& [topic_name, topic] : plan.topics) {
    for (std::int32_t index = 0; const RestoredPartition& partition : topic.partitions) {
      const storage::RemotePartition name{topic_name, topic.id, PartitionId{index++}};
      progress("Writing " + storage::partition_directory_name(name.topic, name.partition));
      if (auto done = directories.write(name, files_of_partition(partition)); !done) return done;
      RestoredFiles& log =
          metadata[storage::metadata_partition_of(topic.id, name.partition, layout.metadata_partition_count)];
      for (const storage::RemoteSegment& segment : partition.segments)
        log.append(
            batch_of_states({name, segment}, {storage::RemoteState::copy_started, storage::RemoteState::copy_finished}),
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
  auto done = plan.backup.tenants.empty() ? ok() : write_entries("__muir_tenants", 0, plan.backup.tenants);
  for (std::int32_t i = 0; done && i < plan.offsets_partitions; ++i)
    done = write_entries("__consumer_offsets", i, offsets.contains(i) ? offsets.at(i) : StateEntries());
  return done ? directories.write_checkpoints() : done;
}

}  // namespace muir::server
