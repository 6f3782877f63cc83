#include "server/handlers/tenant/topic_allowance.h"

#include "server/tenancy/tenant/topic_rules.h"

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
  const TopicCounts before{existing_.topics + usage_->pending_topics.fetch_add(more.topics),
                           existing_.partitions + usage_->pending_partitions.fetch_add(more.partitions)};
  auto why = exceeded_topic_limit(limits_, before, more);
  if (why) {
    usage_->pending_topics -= more.topics;
    usage_->pending_partitions -= more.partitions;
  } else {
    taken_.topics += more.topics;
    taken_.partitions += more.partitions;
  }
  return why;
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
