#include "server/broker/tenants/tenant_topic.h"

#include <limits>
#include <utility>

#include "server/metadata/internal_topics.h"
#include "server/metadata/listener_view.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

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

}  // namespace

TenantTopic::TenantTopic(NodeId self, std::string listener, const MetadataPublisher& metadata, HostedReplicas& replicas,
                         const NodeDialer& dialer)
    : self_(self),
      listener_(std::move(listener)),
      metadata_(metadata),
      replicas_(replicas),
      readers_(dialer),
      producer_(replicas, dialer,
                {.origin = storage::AppendOrigin::coordinator,
                 .commit_timeout = kCommitTimeout,
                 .response_timeout = kRequestTimeout,
                 .version_max = kLastVersionWithNames,
                 .tries_fenced_leader = true}) {}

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
  const TopicImage* const topic = metadata_.published()->topics.find(kTenantsTopic.view());
  if (topic == nullptr) co_return std::string(kNoLeader);
  const InternalProducer::Destination destination{*metadata_.published(), self_, listener_, *topic, PartitionId{0}};
  const auto end = co_await producer_.produce(destination, batch);
  if (!end) co_return end.error().message;
  co_return *end;
}

void TenantTopic::close() {
  readers_.close();
  producer_.close();
}

}  // namespace muir::server
