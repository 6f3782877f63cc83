#include "server/broker/links/source/cluster_survey.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/metadata/image/partition_key.h"
#include "wire/base/task_group.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kSurveyTimeout{3'000};

struct SurveyRound {
  MetadataImagePtr image;
  std::set<PartitionKey> missing;
  ClusterSurvey result;
};

PartitionKey surveyed_key(const SurveyedPartition& partition) {
  return {partition.topic_id, PartitionId{partition.partition}};
}

Task<void> survey_broker(LinkContext& context, NodeId broker, LinkCall call, SurveyRound& round) {
  const auto timeout = kSurveyTimeout + std::chrono::milliseconds{round.missing.size() / 10};
  const LinkReply reply = co_await context.call(broker, std::move(call), timeout);
  auto survey = reply ? from_link_json<CopySurvey>(*reply) : LinkResult<CopySurvey>(reply.error());
  if (!survey) {
    round.result.gap = fmt::format("Broker {} did not describe its copies: {}", broker.value, survey.error().message);
    co_return;
  }
  for (SurveyedPartition& partition : *survey) {
    const PartitionKey key = surveyed_key(partition);
    if (!round.missing.contains(key) || round.image->topics.find(key.topic_id, key.partition)->leader != broker)
      continue;
    round.missing.erase(key);
    round.result.partitions.push_back(std::move(partition));
  }
}

}  // namespace

Task<ClusterSurvey> survey_cluster(LinkContext& context, std::string link, SurveyOptions options) {
  SurveyRound round;
  round.image = context.image();
  std::vector<Uuid> topics = options.topics;
  if (topics.empty()) {
    for (const TopicCopy& copy : copies_of(*round.image, link)) topics.push_back(copy.topic_id);
  }
  std::set<NodeId> leaders;
  for (const Uuid& id : topics) {
    const TopicImage* const topic = round.image->topics.find(id);
    if (topic == nullptr) continue;
    for (const auto& [index, partition] : topic->partitions) {
      round.missing.insert({id, index});
      if (partition->has_leader()) leaders.insert(partition->leader);
    }
  }
  const LinkCall call{link, "survey", to_link_json(options)};
  TaskGroup calls;
  for (const NodeId leader : leaders) calls.spawn("survey copies", survey_broker(context, leader, call, round));
  co_await calls.close();
  if (round.result.gap.empty() && !round.missing.empty()) {
    const PartitionKey& key = *round.missing.begin();
    round.result.gap = fmt::format("{}-{} has no working leader at the destination.",
                                   topic_name_in(*round.image, key.topic_id), key.partition.value);
  }
  std::ranges::sort(round.result.partitions, {}, surveyed_key);
  co_return std::move(round.result);
}

std::string topic_name_in(const MetadataImage& image, const Uuid& topic_id) {
  const TopicImage* const topic = image.topics.find(topic_id);
  return topic == nullptr ? topic_id.to_string() : topic->name.name;
}

std::string partition_name_in(const MetadataImage& image, const SurveyedPartition& partition) {
  return fmt::format("{}-{}", topic_name_in(image, partition.topic_id), partition.partition);
}

std::uint64_t sum_of_ends(const CopySurvey& survey) {
  std::uint64_t sum = 0;
  for (const SurveyedPartition& partition : survey) sum += static_cast<std::uint64_t>(partition.end);
  return sum;
}

}  // namespace muir::server
