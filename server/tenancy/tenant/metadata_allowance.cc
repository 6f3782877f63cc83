#include "server/tenancy/tenant/metadata_allowance.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "server/tenancy/tenant/state_budget.h"
#include "server/tenancy/tenant/topic_rules.h"

namespace muir::server {

std::int64_t partitions_max(const TenantLimits& limits) {
  constexpr std::int64_t kStateBytesEach = 8 << 10, kDefaultMin = 1000, kDefaultMax = 20'000;
  if (limits.partitions) return *limits.partitions;
  const std::int64_t by_memory = std::clamp(state_bytes_max(limits) / kStateBytesEach, kDefaultMin, kDefaultMax);
  return std::max(by_memory, limits.topics.value_or(0));
}

// The default of max.state.bytes grows with the memory of this broker, but small controllers hold the metadata too.
std::int64_t metadata_bytes_max(const TenantLimits& limits) {
  constexpr std::int64_t kDefaultMax = 64 << 20;
  return limits.state_bytes.value_or(std::min(state_bytes_max(limits), kDefaultMax));
}

MetadataAllowance::MetadataAllowance(const Tenant& tenant, NewestImage newest)
    : tenant_(tenant), limits_(tenant.settings().limits), newest_(std::move(newest)) {
  limits_.partitions = partitions_max(tenant.settings().limits);
  limits_.state_bytes = metadata_bytes_max(tenant.settings().limits);
}

MetadataAllowance::~MetadataAllowance() { add_pending({-taken_.topics, -taken_.partitions}, -taken_bytes_); }

MaybeTopicRefusal MetadataAllowance::take(TopicCounts more, std::int64_t setting_bytes) {
  add_pending(more, setting_bytes);
  auto refusal = check(more, setting_bytes);
  if (refusal) add_pending({-more.topics, -more.partitions}, -setting_bytes);
  return refusal;
}

MaybeTopicRefusal MetadataAllowance::take(wire::CreateTopicsRequest::CreatableTopic& topic,
                                          std::int32_t default_partitions) {
  std::int64_t partitions = std::max<std::int64_t>(topic.num_partitions, std::ssize(topic.assignments));
  if (topic.assignments.empty() && topic.num_partitions == kUseDefault) {
    partitions = default_partitions;
    // The controller can have another default, and a limit that the operator has set is exact.
    const TenantLimits& own = tenant_.settings().limits;
    if (own.topics || own.partitions) topic.num_partitions = default_partitions;
  }
  return take({1, partitions}, bytes_after(topic.name, {}, setting_changes(topic.configs)));
}

// A request that has ended since the last call is no longer pending, and only the newest image has its changes.
MaybeTopicRefusal MetadataAllowance::check(TopicCounts more, std::int64_t setting_bytes) {
  if (MetadataImagePtr newest = newest_(); newest != counted_) {
    counted_ = std::move(newest);
    existing_.reset();
    existing_bytes_.reset();
  }
  const TenantUsage& usage = *tenant_.usage();
  if (more.topics > 0 || more.partitions > 0) {
    if (!existing_) existing_ = count_topics(*counted_, tenant_.prefix());
    const TopicCounts before{existing_->topics + usage.pending_topics - more.topics,
                             existing_->partitions + usage.pending_partitions - more.partitions};
    if (auto why = exceeded_topic_limit(limits_, before, more)) return TopicRefusal{std::move(*why)};
  }
  if (setting_bytes == 0) return std::nullopt;
  if (!existing_bytes_) existing_bytes_ = count_metadata_bytes(*counted_, tenant_.prefix());
  const std::int64_t bytes = *existing_bytes_ + usage.pending_metadata_bytes;
  if (bytes <= *limits_.state_bytes) return std::nullopt;
  return TopicRefusal{
      fmt::format("The settings of the topics and groups of this cluster may have {} bytes, and would have {}. The "
                  "limit is max.state.bytes.",
                  *limits_.state_bytes, bytes)};
}

void MetadataAllowance::add_pending(TopicCounts more, std::int64_t setting_bytes) {
  TenantUsage& usage = *tenant_.usage();
  usage.pending_topics += more.topics;
  usage.pending_partitions += more.partitions;
  usage.pending_metadata_bytes += setting_bytes;
  taken_.topics += more.topics;
  taken_.partitions += more.partitions;
  taken_bytes_ += setting_bytes;
}

void MetadataAllowance::expect_partitions(std::string_view topic, std::size_t count) {
  expect([name = std::string(topic), count](const MetadataImage& image) {
    const TopicImage* const found = image.topics.find(StoredTopicView(name));
    return found != nullptr && found->partitions.size() >= count;
  });
}

Task<void> MetadataAllowance::until_counted(std::span<Shard* const> shards) const {
  constexpr std::chrono::seconds kPatience{5};
  if (!is_published_) co_return;
  const Instant deadline = Shard::current()->clock().now() + kPatience;
  const auto wait = [this, deadline] { return until_published(deadline); };
  for (Shard* const shard : shards) co_await call(*shard, wait);
}

Task<void> MetadataAllowance::until_published(Instant deadline) const {
  constexpr std::chrono::milliseconds kPollInterval{2};
  const Clock& clock = Shard::current()->clock();
  while (!is_published_(*newest_()) && clock.now() < deadline) co_await sleep_until(clock.now() + kPollInterval);
}

}  // namespace muir::server
