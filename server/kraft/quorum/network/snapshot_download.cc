#include "server/kraft/quorum/network/snapshot_download.h"

#include <utility>

#include "server/kraft/quorum/network/transfer_watch.h"
#include "server/runtime/log.h"
#include "wire/schema/fetch_snapshot_request.h"
#include "wire/schema/fetch_snapshot_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int64_t kSnapshotBytesMaxInMemory = std::int64_t{2} << 30;

ErrorCode snapshot_error_of(const wire::FetchSnapshotResponse& response) {
  if (response.error_code != ErrorCode::NONE) return response.error_code;
  if (response.topics.size() != 1 || response.topics[0].partitions.size() != 1) return ErrorCode::INVALID_REQUEST;
  return response.topics[0].partitions[0].error_code;
}

void add_snapshot_partition(wire::FetchSnapshotRequest& request, const SnapshotDownload::Source& source,
                            const Uuid& directory_id, std::int64_t position) {
  auto& topic = request.topics.emplace_back();
  topic.name = "__cluster_metadata";
  auto& partition = topic.partitions.emplace_back();
  partition.current_leader_epoch = source.leader_epoch.value;
  partition.snapshot_id.end_offset = source.id.offset.value;
  partition.snapshot_id.epoch = source.id.epoch.value;
  partition.position = position;
  partition.replica_directory_id = directory_id;
}

}  // namespace

void SnapshotDownload::start(Source source) {
  const bool is_running = wanted_.has_value();
  wanted_ = std::move(source);
  if (!is_running) Shard::current()->tasks().spawn("snapshot of the metadata", run());
}

void SnapshotDownload::abandon() {
  if (wanted_) return;
  started_.reset();
  bytes_ = OwnedBytes();
}

Task<void> SnapshotDownload::run() {
  Step step = Step::more;
  while (step == Step::more) {
    // Two nodes write different bytes for one snapshot id.
    const bool continues = started_ && started_->id == wanted_->id && started_->address == wanted_->address;
    if (!continues) bytes_.clear();
    started_ = wanted_;
    step = co_await fetch_part(*started_);
    if (wanted_ != started_ && (step == Step::failed || wanted_->id != started_->id)) step = Step::more;
  }
  const Source source = *std::exchange(wanted_, std::nullopt);
  if (step == Step::complete) {
    log_info("Fetched a snapshot of the metadata", field("from", source.address.to_string()),
             field("end_offset", source.id.offset.value), field("bytes", bytes_.size()));
    started_.reset();
    quorum_.replicas().snapshot_arrived(source.id, std::exchange(bytes_, {}));
    co_return;
  }
  log_warn("Failed to fetch a snapshot of the metadata: trying again", field("from", source.address.to_string()),
           field("end_offset", source.id.offset.value), field("position", bytes_.size()), field("error", failure_));
  quorum_.replicas().snapshot_failed(source.id);
}

Task<SnapshotDownload::Step> SnapshotDownload::fetch_part(Source source) {
  wire::FetchSnapshotRequest request;
  request.cluster_id = settings_.cluster_id;
  request.replica_id = quorum_.local_id().value;
  request.max_bytes = settings_.part_bytes_max;
  add_snapshot_partition(request, source, quorum_.local_key().directory_id, std::ssize(bytes_));
  NodeClient& client = clients_.of(source.address);
  TransferWatch watch(quorum_, client, source.node, settings_.request_timeout);
  const auto received = co_await client.call<wire::FetchSnapshotResponse>(request, settings_.request_timeout);
  if (!received) {
    failure_ = received.error().message;
    co_return Step::failed;
  }
  if (const ErrorCode error = snapshot_error_of(received->message); error != ErrorCode::NONE) {
    failure_ = wire::name(error);
    if (error == ErrorCode::SNAPSHOT_NOT_FOUND || error == ErrorCode::POSITION_OUT_OF_RANGE) bytes_.clear();
    co_return Step::failed;
  }
  const auto& part = received->message.topics[0].partitions[0];
  const ByteView records = part.unaligned_records.bytes;
  const std::int64_t end = std::ssize(bytes_) + std::ssize(records);
  if (records.empty() || part.position != std::ssize(bytes_) || part.size < end ||
      part.size > kSnapshotBytesMaxInMemory) {
    failure_ = "the part does not continue the snapshot, or the snapshot is larger than 2 GiB";
    bytes_.clear();
    co_return Step::failed;
  }
  bytes_.insert(bytes_.end(), records.begin(), records.end());
  quorum_.replicas().part_arrived(source.node);
  co_return end == part.size ? Step::complete : Step::more;
}

}  // namespace muir::server
