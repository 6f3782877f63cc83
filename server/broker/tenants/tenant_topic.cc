#include "server/broker/tenants/tenant_topic.h"

#include <chrono>
#include <utility>

#include "server/metadata/internal_topics.h"

namespace muir::server {
namespace {

using Read = TenantTopic::Read;

constexpr std::chrono::milliseconds kWait{250};
constexpr std::chrono::milliseconds kCommitTimeout{3'000};
constexpr std::chrono::milliseconds kRequestTimeout{5'000};
constexpr std::int16_t kLastVersionWithNames = 12;
constexpr std::string_view kNoLeader = "the topic has no leader";

}  // namespace

TenantTopic::TenantTopic(NodeId self, std::string listener, const MetadataPublisher& metadata, HostedReplicas& replicas,
                         const NodeDialer& dialer)
    : self_(self),
      listener_(std::move(listener)),
      metadata_(metadata),
      consumer_(replicas, dialer, {.timeout = kRequestTimeout}),
      lookups_(replicas, dialer, {.timeout = kRequestTimeout}),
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

Task<BasicResult<Read, std::string>> TenantTopic::read(Offset from, bool waits) {
  const TopicImage* const topic = metadata_.published()->topics.find(kTenantsTopic.view());
  if (topic == nullptr) co_return std::string(kNoLeader);
  const InternalConsumer::Source source{*metadata_.published(), self_, listener_, *topic, PartitionId{0}};
  const std::chrono::milliseconds wait = waits ? kWait : std::chrono::milliseconds{0};
  co_return co_await consumer_.read(source, from, wait);
}

Task<BasicResult<Offset, std::string>> TenantTopic::list_offset(std::int64_t timestamp) {
  const TopicImage* const topic = metadata_.published()->topics.find(kTenantsTopic.view());
  if (topic == nullptr) co_return std::string(kNoLeader);
  const InternalConsumer::Source source{*metadata_.published(), self_, listener_, *topic, PartitionId{0}};
  co_return co_await lookups_.list_offset(source, timestamp);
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
  consumer_.close();
  lookups_.close();
  producer_.close();
}

}  // namespace muir::server
