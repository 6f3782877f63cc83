#include "server/tenant/handlers/topic_allowance.h"

#include <fmt/format.h>

namespace muir::server {
namespace {

constexpr std::chrono::seconds kPatience{5};
constexpr std::chrono::milliseconds kPollInterval{2};

}  // namespace

TopicAllowance::TopicAllowance(const Tenant& tenant, const MetadataImage& image)
    : limits_(tenant.settings().limits), usage_(tenant.usage()) {
  if (has_limits()) existing_ = count_topics(image, tenant.prefix());
}

TopicAllowance::~TopicAllowance() {
  usage_->pending_topics -= taken_.topics;
  usage_->pending_partitions -= taken_.partitions;
}

std::optional<std::string> TopicAllowance::take(TopicCounts more) {
  const std::int64_t topics = existing_.topics + (usage_->pending_topics += more.topics);
  const std::int64_t partitions = existing_.partitions + (usage_->pending_partitions += more.partitions);
  const bool exceeds_topics = more.topics > 0 && limits_.topics && topics > *limits_.topics;
  if (!exceeds_topics && (!limits_.partitions || partitions <= *limits_.partitions)) {
    taken_.topics += more.topics;
    taken_.partitions += more.partitions;
    return std::nullopt;
  }
  usage_->pending_topics -= more.topics;
  usage_->pending_partitions -= more.partitions;
  if (exceeds_topics) return fmt::format("This cluster may have {} topics, and has {}.", *limits_.topics, topics - 1);
  return fmt::format("This cluster may have {} partitions, and would have {}.", *limits_.partitions, partitions);
}

Task<void> TopicAllowance::until_counted(const MetadataCache& metadata, Expected expected) {
  const Clock& clock = Shard::current()->clock();
  const Instant deadline = clock.now() + kPatience;
  while (!expected.empty() && clock.now() < deadline) {
    const TopicImage* const topic = metadata.image()->topics.find(StoredTopicView(expected.back().first));
    if (topic != nullptr && topic->partitions.size() >= expected.back().second) {
      expected.pop_back();
    } else {
      co_await sleep_until(clock.now() + kPollInterval);
    }
  }
}

}  // namespace muir::server
