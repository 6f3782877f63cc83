#include "server/replica/partitions/damage_repairs.h"

#include "server/runtime/log.h"
#include "storage/log/segment_repair.h"

namespace muir::server {

Task<bool> DamageRepairs::repair(std::shared_ptr<Partition> partition) {
  const Clock& clock = Shard::current()->clock();
  const std::string file = partition->log().reader().corruption().file;
  const std::uint64_t repaired_before = repaired_bytes_;
  const auto turn = co_await turns_.turn();
  if (repaired_bytes_ != repaired_before) co_return true;  // Another reader may have found the same damage.
  std::erase_if(paused_until_, [&clock](const auto& entry) { return entry.second <= clock.now(); });
  if (is_closed_ || paused_until_.contains(file)) co_return false;

  const auto repaired = co_await repair_segment(*partition, file);
  const std::uint64_t bytes = repaired_bytes_ - repaired_before;
  if (bytes > 0) log_warn("Repaired damaged records from another replica", field("file", file), field("bytes", bytes));
  if (!repaired) {
    log_error("Failed to repair damaged records from other replicas", field("file", file),
              field("error", partition->failures().failed(repaired.error()).message()));
  }
  if (!repaired || bytes == 0) paused_until_[file] = clock.now() + kRetryPause;
  co_return bytes > 0;
}

Task<Result<void>> DamageRepairs::repair_segment(Partition& partition, const std::string& file) {
  std::vector<storage::SegmentRepair::Source> sources;
  for (const NodeId replica : partition.state().registration().replicas) {
    if (replica == settings_.self || !cluster_.alive_broker_epoch(replica)) continue;
    sources.emplace_back([this, &partition, replica](Offset offset) { return fetch(partition, replica, offset); });
  }
  const auto log = partition.shared_log();
  storage::SegmentRepair repair = log->begin_repair(file, std::move(sources));
  Result<void> outcome = ok();
  while (outcome && !repair.is_finished() && !is_closed_ && !partition.is_stopped()) {
    outcome = co_await repair.step();
    co_await YieldToLoop();
  }
  repaired_bytes_ += repair.repaired_bytes();
  if (outcome || outcome.error() != storage::Errc::corrupt_batch) co_return outcome;
  const bool is_intact = co_await is_intact_elsewhere(partition, repair.damaged_offset());
  if (is_intact) partition.recopier().copy_again_from(repair.base_offset());
  partition.failures().hand_over_to_eligible_leader(repair.damaged_offset());
  co_return outcome;
}

// If all replicas have the damage, it would cost the intact records behind it to copy the log again.
Task<bool> DamageRepairs::is_intact_elsewhere(const Partition& partition, Offset offset) {
  const std::vector<NodeId> isr = partition.state().registration().isr;
  for (const NodeId replica : isr) {
    if (replica == settings_.self) continue;
    const OwnedBytes records = co_await fetch(partition, replica, offset);
    const auto batch = wire::BatchView::parse(records);
    if (batch ? batch->crc_is_valid() : batch.error() == wire::RecordErrc::old_format) co_return true;
  }
  co_return false;
}

// Fetches as a consumer, because followers serve no other replicas.
Task<OwnedBytes> DamageRepairs::fetch(const Partition& partition, NodeId replica, Offset offset) {
  const auto address = cluster_.address_of(replica, settings_.listener);
  if (!address) co_return OwnedBytes{};
  wire::FetchRequest request;
  request.replica_state.replica_id = kDebuggingConsumer;
  request.max_bytes = settings_.partition_bytes_max;
  auto& topic = request.topics.emplace_back();
  topic.topic = partition.id().topic.name;
  topic.topic_id = partition.id().key.topic_id;
  auto& wanted = topic.partitions.emplace_back();
  wanted.partition = partition.id().key.partition.value;
  wanted.fetch_offset = offset.value;
  wanted.partition_max_bytes = settings_.partition_bytes_max;

  const auto received = co_await clients_.of(*address).call<wire::FetchResponse>(request, kFetchTimeout);
  std::string error = received ? std::string(wire::name(received->message.error_code)) : received.error().message;
  if (received && received->message.responses.size() == 1 && received->message.responses[0].partitions.size() == 1) {
    const auto& data = received->message.responses[0].partitions[0];
    const ByteView records = data.records.bytes;
    if (data.error_code == wire::ErrorCode::NONE) co_return OwnedBytes(records.begin(), records.end());
    error = wire::name(data.error_code);
  }
  log_warn("Failed to fetch records for a repair", field("partition", partition.id().to_string()),
           field("replica", replica.value), field("offset", offset.value), field("error", error));
  co_return OwnedBytes{};
}

Task<void> DamageRepairs::close() {
  is_closed_ = true;
  clients_.close();
  const auto turn = co_await turns_.turn();
}

}  // namespace muir::server
