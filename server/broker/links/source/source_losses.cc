#include "server/broker/links/source/source_losses.h"

#include <fmt/format.h>

#include "server/broker/links/context/adoption.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/runtime/shard.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kComparisonPatience{3};
constexpr std::chrono::milliseconds kComparisonPause{200};

// The copiers compare the logs after each failure and each election.  A loss is a final error.
LinkResult<> check_compared(const MetadataImage& image, const CopySurvey& survey, const SourceLayout& layout,
                            const std::map<Uuid, std::string>& survivors) {
  LinkResult<> compared;
  const bool has_current_copy = std::ranges::any_of(survey, [](const SurveyedPartition& copy) {
    return copy.start < copy.end && copy.source_epoch >= 0 && copy.lag.ms == 0;
  });
  for (const SurveyedPartition& copy : survey) {
    const auto name = survivors.find(copy.topic_id);
    if (name == survivors.end()) continue;
    if (copy.is_lost_at_source) {
      return LinkError{
          fmt::format("The source has lost records of {}, so the link keeps its offsets, topics and ACLs. {}",
                      partition_name_in(image, copy), kLossRemedy),
          true};
    }
    const SourcePartition* const there = layout.partition(name->second, copy.partition);
    if (there == nullptr || copy.start == copy.end) continue;
    // A source that starts has no leaders yet.  One that stays offline must not stop the offsets of the others.
    if (there->leader == kNoNode && has_current_copy) continue;
    // A fetch to a machine that has restarted can hang.
    const bool is_silent = copy.lag.records == 0 && copy.lag.ms > 0;
    if (copy.is_retrying || (copy.problem.empty() && (is_silent || copy.source_epoch != there->leader_epoch)))
      compared = LinkError{partition_name_in(image, copy) + " has not been compared with its leader at the source."};
  }
  return compared;
}

}  // namespace

Task<LinkResult<>> check_source_is_whole(LinkContext& context, SourceCluster& source, const LinkRecord& link) {
  const MetadataImagePtr image = context.image();
  const std::vector<TopicCopy> copies = copies_of(*image, link.name);
  if (copies.empty() || find_link(*image, link.name).notes.contains(kAdoptedNote)) co_return LinkResult<>();
  std::map<Uuid, std::string> survivors;
  for (const TopicCopy& copy : copies) {
    const SourceTopic* const there = source.layout().topic(copy.source_topic);
    if (there != nullptr && (copy.source_id.is_zero() || there->id == copy.source_id))
      survivors[copy.topic_id] = copy.source_topic;
  }
  if (survivors.empty())
    co_return LinkError{"The source shows none of the copied topics, so the link keeps its groups."};
  if (!is_standby(link)) co_return LinkResult<>();
  const Clock& clock = context.shard().clock();
  const SurveyOptions options;
  for (const Instant deadline = clock.now() + kComparisonPatience;;) {
    const ClusterSurvey survey = co_await survey_cluster(context, link.name, options);
    const auto compared = check_compared(*image, survey.partitions, source.layout(), survivors);
    if (compared) co_return compared;
    if (compared.error().is_final || source.is_closed() || clock.now() >= deadline)
      co_return LinkError{compared.error().message, compared.error().is_final && link.phase != LinkPhase::copying};
    co_await sleep_until(clock.now() + kComparisonPause);
  }
}

}  // namespace muir::server
