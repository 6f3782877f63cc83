#include <algorithm>
#include <map>
#include <utility>

#include "server/broker/links/driver/link_setup.h"
#include "server/broker/links/source/cluster_survey.h"
#include "server/broker/links/source/link_names.h"
#include "server/coordinator/host/concurrently.h"

namespace muir::server {
namespace {

// A partition that both clusters have.
struct Divergence {
  const SurveyedPartition* here = nullptr;
  LinkRange range;
  LinkResult<> result;
};

// This cluster may have replaced records that were copied, in an unclean election.  As a follower does, it goes back
// to the last epoch that the other side has too (KIP-279).
Task<void> find_divergence(SourceCluster& source, Divergence& found) {
  LinkRange& range = found.range;
  for (auto epoch = found.here->epochs.rbegin(); epoch != found.here->epochs.rend(); ++epoch) {
    if (epoch->start >= range.begin) continue;
    const auto end = co_await source.epoch_end(range.topic, range.partition, epoch->epoch);
    if (!end) found.result = end.error();
    if (!end || end->offset < 0) co_return;
    range.begin = std::min(range.begin, end->offset);
    if (end->leader_epoch == epoch->epoch) co_return;
    range.begin = std::min(range.begin, epoch->start);
  }
}

}  // namespace

Task<LinkResult<ReversalPlan>> plan_reversal(LinkContext& context, SourceCluster& source, const LinkRecord& link) {
  const auto names = LinkNames::of(context, link);
  if (!names) co_return names.error();
  const LinkCall call{link.name, "report", {}};
  const LinkReply reply = co_await source.call_link(call);
  if (!reply) co_return reply.error();
  const auto report = from_link_json<PromotionReport>(*reply);
  if (!report) co_return report.error();
  std::map<std::pair<std::string, std::int32_t>, std::int64_t> copied;
  for (const LinkRange& end : report->ends) copied[{end.topic, end.partition}] = end.begin;

  ReversalPlan plan;
  SurveyOptions shared;
  const MetadataImagePtr image = context.image();
  for (const auto& [name, id] : image->topics.ids_by_name()) {
    if (!names->has_topic(name.name)) continue;
    const auto* const there = source.layout().topic(name.name);
    if (there != nullptr && there->id == id) {
      shared.topics.push_back(id);
    } else {
      plan.kept_topics.push_back(name.name);
    }
  }
  if (shared.topics.empty()) co_return plan;
  const ClusterSurvey survey = co_await survey_cluster(context, link.name, shared);
  if (!survey.gap.empty()) co_return LinkError{survey.gap};
  std::vector<Divergence> divergences;
  for (const SurveyedPartition& partition : survey.partitions) {
    const std::string topic = topic_name_in(*image, partition.topic_id);
    const std::int64_t common_end = std::min(copied[{topic, partition.partition}], partition.end);
    divergences.push_back({&partition, {topic, partition.partition, common_end, partition.end}, {}});
  }
  const auto find = [&source](Divergence& one) { return find_divergence(source, one); };
  co_await visit_concurrently(divergences, find);
  for (Divergence& one : divergences) {
    if (!one.result) co_return one.result.error();
    one.range.begin = std::max(one.range.begin, one.here->start);
    if (one.range.begin < one.range.end) plan.discarded.push_back(std::move(one.range));
  }
  std::ranges::stable_sort(plan.discarded, {}, &LinkRange::topic);
  co_return plan;
}

}  // namespace muir::server
