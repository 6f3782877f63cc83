#include "server/broker/tenants/tenant_topic.h"

#include <limits>
#include <utility>

#include "server/metadata/internal_topics.h"
#include "server/metadata/listener_view.h"
#include "wire/record/batch.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using Read = TenantTopic::Read;

constexpr std::chrono::milliseconds kWait{250};
constexpr std::chrono::milliseconds kCommitTimeout{3'000};
constexpr std::chrono::milliseconds kRequestTimeout{5'000};
constexpr std::int32_t kReadBytes = 256 << 10;
constexpr std::int16_t kLastVersionWithNames = 12;
constexpr std::string_view kNoLeader = "the topic has no leader";

Task<Result<Read>> read_here(Partition& partition, Offset from, bool waits) {
  if (waits) {
    // Any outcome ends the wait.  The read reports what matters of it.
    const Epoch any_epoch{std::numeric_limits<std::int32_t>::max()};
    static_cast<void>(
        co_await partition.appender().await_committed(from + 1, any_epoch, Shard::current()->clock().now() + kWait));
  }
  const PartitionFetch fetch{.fetch_offset = from, .bytes_max = kReadBytes, .at_least_one_batch = true};
  const auto found = co_await partition.reader().read(fetch, FetchReader());
  if (!found && found.error() == ReplicaErrc::offset_out_of_range) co_return Read{.is_out_of_range = true};
  if (!found) co_return found.error();
  Read read{OwnedBytes(found->records.size_bytes), found->high_watermark};
  if (read.batches.empty()) co_return read;
  const auto size = co_await found->records.file->read(found->records.position, read.batches);
  if (!size) co_return size.error();
  read.batches.resize(*size);
  co_return read;
}

Task<Result<Offset>> append_here(Partition& partition, MutableByteView batch) {
  const auto appended = co_await partition.appender().append(batch, true, storage::AppendOrigin::coordinator);
  if (appended.error) co_return appended.error;
  const Instant deadline = Shard::current()->clock().now() + kCommitTimeout;
  const auto committed =
      co_await partition.appender().await_committed(appended.end_offset(), appended.leader_epoch, deadline);
  if (!committed) co_return committed.error();
  co_return appended.end_offset();
}

template <class T>
BasicResult<T, std::string> with_text(Result<T> result) {
  if (!result) return result.error().message();
  return std::move(*result);
}

Task<BasicResult<Read, std::string>> read_there(NodeClient& client, Offset from, bool waits) {
  wire::FetchRequest request;
  request.max_wait_ms = waits ? static_cast<std::int32_t>(kWait.count()) : 0;
  request.min_bytes = 1;
  auto& topic = request.topics.emplace_back();
  topic.topic = kTenantsTopic.name;
  auto& wanted = topic.partitions.emplace_back();
  wanted.fetch_offset = from.value;
  wanted.partition_max_bytes = kReadBytes;
  const auto received = co_await client.call<wire::FetchResponse>(request, kRequestTimeout, kLastVersionWithNames);
  if (!received) co_return received.error().message;
  const auto& topics = received->message.responses;
  if (topics.empty() || topics.front().partitions.empty()) co_return std::string("the response is empty");
  const auto& partition = topics.front().partitions.front();
  if (partition.error_code == ErrorCode::OFFSET_OUT_OF_RANGE) co_return Read{.is_out_of_range = true};
  if (partition.error_code != ErrorCode::NONE) co_return std::string(name(partition.error_code));
  const ByteView bytes = partition.records.bytes;
  co_return Read{OwnedBytes(bytes.begin(), bytes.end()), Offset{partition.high_watermark}};
}

Task<BasicResult<Offset, std::string>> append_there(NodeClient& client, ByteView batch) {
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = static_cast<std::int32_t>(kCommitTimeout.count());
  auto& topic = request.topic_data.emplace_back();
  topic.name = kTenantsTopic.name;
  topic.partition_data.emplace_back().records = wire::Records::of(batch);
  const auto received = co_await client.call<wire::ProduceResponse>(request, kRequestTimeout, kLastVersionWithNames);
  if (!received) co_return received.error().message;
  const auto& topics = received->message.responses;
  if (topics.empty() || topics.front().partition_responses.empty()) co_return std::string("the response is empty");
  const auto& partition = topics.front().partition_responses.front();
  if (partition.error_code != ErrorCode::NONE) co_return std::string(name(partition.error_code));
  co_return Offset{partition.base_offset} + wire::BatchView::parse(batch)->record_count();
}

}  // namespace

TenantTopic::TenantTopic(NodeId self, std::string listener, const MetadataPublisher& metadata, HostedReplicas& replicas,
                         const NodeDialer& dialer)
    : self_(self),
      listener_(std::move(listener)),
      metadata_(metadata),
      replicas_(replicas),
      readers_(dialer),
      writers_(dialer) {}

Uuid TenantTopic::id() const {
  const TopicImage* const topic = metadata_.published()->topics.find(kTenantsTopic.view());
  return topic == nullptr ? kZeroUuid : topic->id;
}

NodeId TenantTopic::leader() const {
  const PartitionRegistration* const partition = metadata_.published()->topics.find(id(), PartitionId{0});
  return partition == nullptr ? kNoNode : partition->leader;
}

bool TenantTopic::is_led_here() const { return leader() == self_; }

std::optional<NodeAddress> TenantTopic::leader_address() const {
  const NodeEndpoint* const endpoint = ListenerView(*metadata_.published(), listener_).endpoint(leader());
  if (endpoint == nullptr) return std::nullopt;
  return NodeAddress{endpoint->host, endpoint->port};
}

Task<BasicResult<Read, std::string>> TenantTopic::read(Offset from, bool waits) {
  if (is_led_here()) {
    const auto read = [from, waits](Partition& partition) { return read_here(partition, from, waits); };
    co_return with_text(co_await replicas_.on_partition({id(), PartitionId{0}}, read));
  }
  const auto address = leader_address();
  if (!address) co_return std::string(kNoLeader);
  co_return co_await read_there(readers_.of(*address), from, waits);
}

Task<BasicResult<Offset, std::string>> TenantTopic::append(OwnedBytes batch) {
  if (is_led_here()) {
    const auto append = [&batch](Partition& partition) { return append_here(partition, batch); };
    co_return with_text(co_await replicas_.on_partition({id(), PartitionId{0}}, append));
  }
  const auto address = leader_address();
  if (!address) co_return std::string(kNoLeader);
  co_return co_await append_there(writers_.of(*address), batch);
}

void TenantTopic::close() {
  readers_.close();
  writers_.close();
}

}  // namespace muir::server
