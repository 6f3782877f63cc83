#include "compat-tests/faults/simulation/checks/stored_logs.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/clients/partition_requests.h"
#include "compat-tests/faults/simulation/system/journal.h"
#include "storage/log/batches/batch_header.h"
#include "storage/log/segment/transaction_index.h"
#include "wire/record/batch.h"

namespace muir::simulation {
namespace {

// Returns the offsets of the markers in the transaction indexes of a replica.
std::set<Offset> indexed_aborts(const Inode& directory) {
  using storage::AbortedTxn;
  std::set<Offset> markers;
  for (const auto& [name, file] : directory.entries) {
    ByteView rest = name.ends_with(".txnindex") ? as_bytes(file->contents.stored()) : ByteView();
    for (; rest.size() >= AbortedTxn::kBytes; rest = rest.subspan(AbortedTxn::kBytes))
      markers.insert(AbortedTxn::decode(rest.data()).last_offset);
  }
  return markers;
}

// Compares the replicas of one partition.
class ReplicaComparison {
 public:
  ReplicaComparison(const Cluster& cluster, std::string partition, CommittedEnd committed)
      : cluster_(cluster), partition_(std::move(partition)), committed_(committed) {}

  void add(const Machine& machine) {
    where_ = fmt::format("{} on {}", partition_, machine.name);
    std::vector<InodePtr> directories;
    for (const auto& [name, disk] : machine.disks)
      if (InodePtr directory = disk->find(partition_)) directories.push_back(std::move(directory));
    if (directories.size() != 1) fail(fmt::format("is on {} disks", directories.size()));
    indexed_aborts_ = indexed_aborts(*directories.front());
    open_transactions_.clear();
    std::optional<Offset> end;
    for (const auto& [name, file] : directories.front()->entries) {
      if (!name.ends_with(".log")) continue;
      if (std::ranges::count(cluster_.damaged_files, file) > 0) return;  // Only a reader causes a repair.
      note(fmt::format("{}: {} has {} bytes", where_, name, file->contents.stored().size()));
      const Offset base{std::stoll(name)};
      if (end) expect_next(*end, base);
      end = read_segment(base, as_bytes(file->contents.stored()));
      if (!end) return;
    }
    if (end.value_or(Offset{0}) < committed_.offset)
      fail(fmt::format("ends before the committed {}", committed_.offset.value));
  }

 private:
  std::optional<Offset> read_segment(Offset end, ByteView bytes) {
    while (!bytes.empty()) {
      const auto batch = wire::BatchView::parse(bytes);
      // Deleted records are not repaired.
      if (cluster_.layout.has_free_faults && end < committed_.log_start &&
          (!batch || !batch->crc_is_valid() || batch->base_offset() != end))
        return std::nullopt;
      if (!batch || !batch->crc_is_valid()) fail(fmt::format("is damaged at offset {}", end.value));
      expect_next(end, batch->base_offset());
      end = batch->end_offset();
      const std::pair identity(
          cluster_.partitions_with_damaged_epochs.contains(partition_) ? kNoEpoch : batch->leader_epoch(),
          committed_.was_compacted ? 0 : batch->crc());
      // The cleaner copies a damaged leader epoch.  Only a reader corrects it.
      const bool awaits_reader =
          committed_.was_compacted && cluster_.flipped_epoch == std::pair(batch->base_offset(), batch->leader_epoch());
      if (!awaits_reader && committed_.log_start < end && end <= committed_.offset &&
          batches_.emplace(end, identity).first->second != identity)
        fail(fmt::format("has another batch at offset {}", batch->base_offset().value));
      if (committed_.log_start < end) check_transaction_index(*batch);
      bytes = bytes.subspan(batch->size_bytes());
    }
    return end;
  }

  void check_transaction_index(const wire::BatchView& batch) {
    const auto marker = batch.is_control() ? storage::EndTxnMarker::of(batch) : std::nullopt;
    const bool is_abort = marker && marker->is_abort;
    const bool ends_records = batch.is_control() && open_transactions_.erase(batch.producer_id()) > 0;
    if (batch.record_count() == 0) return;
    if (batch.is_transactional() && !batch.is_control()) open_transactions_.insert(batch.producer_id());
    if (indexed_aborts_.contains(batch.base_offset()) ? !is_abort : is_abort && ends_records)
      fail(fmt::format("has a wrong transaction index at offset {}", batch.base_offset().value));
  }

  void expect_next(Offset end, Offset next) const {
    if (next < end || (next > std::max(end, committed_.log_start) && !committed_.was_compacted))
      fail(fmt::format("continues at offset {} instead of {}", next.value, end.value));
  }

  [[noreturn]] void fail(const std::string& what) const { violation("stored log is wrong", where_ + " " + what); }

  const Cluster& cluster_;
  const std::string partition_;
  const CommittedEnd committed_;
  std::string where_;  // These three describe the current replica.
  std::set<Offset> indexed_aborts_;
  std::set<ProducerId> open_transactions_;
  std::map<Offset, std::pair<Epoch, std::uint32_t>> batches_;
};

}  // namespace

void compare_stored_logs(Cluster& cluster, const CommittedEnds& committed) {
  for (auto [key, end] : committed) {
    const server::TopicImage* const topic = cluster.image->topics.find(key.first);
    if (topic == nullptr || end.offset == Offset{0}) continue;
    // A delayed request may have changed the policy while the nodes were stopping.
    const server::DynamicConfigs& own =
        cluster.image->configs.of({server::ConfigResourceType::TOPIC, topic->name.name});
    end.was_compacted |= own.contains("cleanup.policy") && own.at("cleanup.policy").starts_with("compact");
    ReplicaComparison comparison(cluster, fmt::format("{}-{}", topic->name.name, key.second.value), end);
    for (const NodeId replica : topic->partition(key.second)->replicas) comparison.add(cluster.node(replica).machine());
  }
}

void read_all_replicas(Cluster& cluster, Random random) {
  ClusterClient client(cluster.broker_addresses(), random);
  const server::MetadataImagePtr image = cluster.image;
  for (const auto& [id, topic] : image->topics.by_id()) {
    for (const auto& [index, partition] : topic->partitions) {
      const PartitionName name{topic->name.name, index.value};
      for (const NodeId replica : partition->replicas) {
        Connection& broker = client.connection_to(cluster.layout.host_of(replica.value), kClientPort);
        client.insist(fmt::format("read {} on {}", name.to_string(), broker.address().host),
                      [&, key = TopicPartition(id, index)] {
                        const auto* const present = cluster.image->topics.find(key.first, key.second);
                        return present == nullptr || !server::contains(present->replicas, replica) ||
                               read_replica(broker, name, IsolationLevel::read_uncommitted);
                      });
      }
    }
  }
}

}  // namespace muir::simulation
