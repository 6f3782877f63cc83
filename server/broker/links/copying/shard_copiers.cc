#include "server/broker/links/copying/shard_copiers.h"

#include <algorithm>
#include <utility>

#include "server/broker/links/context/copy_freeze.h"
#include "server/replica/partitions/hosted_replicas.h"

namespace muir::server {
namespace {

Task<void> run_copier(std::shared_ptr<LinkCopier> copier) { co_await copier->run(); }

SurveyedPartition survey_partition(Partition& partition, const SurveyOptions& options) {
  const storage::Log& log = partition.log();
  SurveyedPartition surveyed;
  surveyed.topic_id = partition.id().key.topic_id;
  surveyed.partition = partition.id().key.partition.value;
  surveyed.leader_epoch = partition.state().leader_epoch().value;
  surveyed.start = log.log_start_offset().value;
  surveyed.end = log.log_end_offset().value;
  surveyed.high_watermark = log.high_watermark().value;
  surveyed.is_settled = partition.copier().is_settled();
  surveyed.has_enough_replicas = !partition.state().is_under_min_isr();
  if (!options.topics.empty()) {
    for (const auto& [epoch, start] : log.leader_epochs().entries())
      surveyed.epochs.push_back({epoch.value, start.value});
  }
  if (!options.lists_producers) return surveyed;
  for (const auto& [id, one] : log.producers().producers()) {
    surveyed.producers.push_back({id.value, one.producer_epoch, one.coordinator_epoch, one.last_data_offset().value,
                                  one.last_timestamp, one.current_txn_first_offset.value_or(kNoOffset).value});
  }
  std::ranges::sort(surveyed.producers, {}, &SurveyedProducer::id);
  return surveyed;
}

}  // namespace

// This never suspends: a partition of a new epoch must not be copied in a phase that has ended.
Task<void> ShardCopiers::apply(const CopyUpdate& update) {
  for (const CopyUpdate::Topic& topic : update.topics) {
    LinkCopier::Epochs led;
    for (const auto& [index, epoch] : topic.led)
      if (replicas_.shard_index({topic.mark.topic_id, index}) == shard_index_) led[index] = epoch;
    if (led.empty() && !copiers_.contains(topic.mark.link)) continue;
    std::shared_ptr<LinkCopier>& copier = copiers_[topic.mark.link];
    if (!copier) {
      copier = std::make_shared<LinkCopier>(broker_, replicas_.on(shard_index_), memory_);
      tasks_.spawn("copy for a link", run_copier(copier));
    }
    copier->set_topic(topic.mark, led);
  }
  const auto copiers = copiers_;
  for (const auto& [name, copier] : copiers) {
    if (copier->partitions().empty()) {
      copiers_.erase(name);
      copier->stop();
    } else {
      const CopyUpdate::Link& link = update.links.at(name);
      copier->set_link(link.record, link.rate);
    }
  }
  co_return;
}

Task<void> ShardCopiers::survey(const MetadataImage& image, const std::string& link, const SurveyOptions& options,
                                CopySurvey& found) {
  const auto known = copiers_.find(link);
  const std::shared_ptr<LinkCopier> copier =
      known != copiers_.end() && options.topics.empty() ? known->second : nullptr;
  std::map<PartitionKey, CopiedPartitionPtr> wanted;
  if (copier) wanted = copier->partitions();
  for (const Uuid& id : options.topics) {
    if (const TopicImage* const topic = image.topics.find(id))
      for (const auto& [index, registration] : topic->partitions) wanted.try_emplace({id, index});
  }
  for (const CopyEnd& sealed : options.ends) {
    const auto copy = wanted.find({sealed.topic_id, PartitionId{sealed.partition}});
    if (copy == wanted.end() || !copy->second) continue;
    const bool has_returned = co_await copy->second->return_to(sealed, options.phase_version);
    if (!has_returned) wanted.erase(copy);
  }
  const bool is_copying = may_change_copies(find_link(image, link));
  TurnBudget budget;
  for (const auto& one : wanted) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto hosted = replicas_.on(shard_index_).get(one.first);
    if (!hosted) continue;
    Partition& partition = **hosted;
    if (!is_copying) co_await partition.copier().await_changes();
    if (partition.is_stopped() || !partition.state().is_leader()) continue;
    found.push_back(survey_partition(partition, options));
    if (one.second) one.second->describe(found.back(), partition.log());
  }
}

Task<void> ShardCopiers::close() {
  for (const auto& [name, copier] : std::exchange(copiers_, {})) copier->stop();
  co_await tasks_.close();
}

}  // namespace muir::server
