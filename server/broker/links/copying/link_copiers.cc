#include "server/broker/links/copying/link_copiers.h"

#include <algorithm>
#include <utility>

#include "server/broker/links/copying/shard_copiers.h"
#include "server/broker/services/broker_services.h"
#include "server/request/services.h"
#include "server/runtime/broadcast.h"

namespace muir::server {
namespace {

std::size_t own_shard_index() { return Shard::current()->id().value; }

}  // namespace

LinkCopiers::LinkCopiers(LinkContext& context) : context_(context) {}

LinkCopiers::~LinkCopiers() = default;

void LinkCopiers::start() {
  if (is_stopped_) return;
  HostedReplicas& replicas = context_.broker().replicas;
  const LinkCopier::Broker broker{context_, context_.shard(), context_.pool(), context_.services().tenants};
  for (std::size_t index = 0; index < replicas.shards().size(); ++index)
    shards_.push_back(std::make_unique<ShardCopiers>(broker, replicas, index));
  if (!image_) image_ = context_.image();
  tasks_.spawn("start copiers", update(nullptr));
}

Task<void> LinkCopiers::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  image_ = std::move(image);
  const MetadataChanges* const known = changes.is_snapshot ? nullptr : &changes;
  if (!shards_.empty()) co_await update(known);
}

// Without `changes`, anything may have changed.
Task<void> LinkCopiers::update(const MetadataChanges* changes) {
  const auto turn = co_await updates_.turn();
  if (is_stopped_ || (changes != nullptr && copies_.empty() && !concerns_links(*changes))) co_return;
  CopyUpdate planned;
  for (const Uuid& id : topics_to_plan(*image_, changes)) plan_topic(*image_, id, planned);
  if (planned.topics.empty() && (changes == nullptr || !concerns_links(*changes))) co_return;
  plan_links(*image_, planned);
  const auto apply_there = [this, &planned] { return shards_[own_shard_index()]->apply(planned); };
  co_await broadcast(context_.broker().replicas.shards(), apply_there);
}

std::set<Uuid> LinkCopiers::topics_to_plan(const MetadataImage& image, const MetadataChanges* changes) const {
  std::set<Uuid> ids;
  if (changes == nullptr) {
    for (const auto& [id, known] : copies_) ids.insert(id);
    for (const LinkRecord& link : all_links(image))
      for (const TopicCopy& mark : copies_of(image, link.name)) ids.insert(mark.topic_id);
    return ids;
  }
  ids = changes->changed_topics;
  for (const auto& [id, name] : changes->deleted_topics) ids.insert(id);
  for (const Uuid& id : changed_copies(*changes)) ids.insert(id);
  return ids;
}

void LinkCopiers::plan_topic(const MetadataImage& image, const Uuid& id, CopyUpdate& planned) {
  const TopicImage* const topic = image.topics.find(id);
  const std::optional<TopicCopy> mark = topic == nullptr ? std::nullopt : find_copy(image, id);
  if (const auto known = copies_.extract(id); known && (!mark || mark->link != known.mapped().mark.link))
    planned.topics.push_back({known.mapped().mark, {}});
  if (!mark) return;
  KnownCopy& known = copies_[id];
  known.mark = *mark;
  planned.topics.push_back({*mark, {}});
  for (const auto& [index, partition] : topic->partitions) {
    if (partition->has_leader()) known.leaders.insert(partition->leader);
    if (partition->leader == context_.config().node_id) planned.topics.back().led[index] = partition->leader_epoch;
  }
}

// The brokers that lead copies of a link share its rate limit equally.
void LinkCopiers::plan_links(const MetadataImage& image, CopyUpdate& planned) {
  std::map<std::string, std::set<NodeId>> leaders;
  for (const auto& [id, known] : copies_) leaders[known.mark.link].insert(known.leaders.begin(), known.leaders.end());
  auto former_rates = std::exchange(rates_, {});
  for (const auto& [name, brokers] : leaders) {
    CopyUpdate::Link& link = planned.links[name];
    link.record = find_link(image, name);
    if (brokers.empty() || !link.record.settings.contains("max.bytes.per.second")) continue;
    const auto settings = LinkSettings::read(link.record.settings);
    if (!settings || settings->bytes_per_second_max == 0) continue;
    const std::int64_t share = std::max<std::int64_t>(settings->bytes_per_second_max / std::ssize(brokers), 1);
    link.rate = former_rates[name];
    if (!link.rate || link.rate->bytes_per_second() != share) link.rate = std::make_shared<CopyRate>(share);
    rates_[name] = link.rate;
  }
}

Task<LinkReply> LinkCopiers::survey(LinkCall link_call) {
  const auto options = from_link_json<SurveyOptions>(link_call.body);
  if (!options) co_return options.error();
  if (shards_.empty() || is_stopped_) co_return LinkError{"The broker is starting or stopping."};
  const MetadataImagePtr image = context_.image();
  std::vector<CopySurvey> by_shard(shards_.size());
  const auto survey_there = [&] {
    return shards_[own_shard_index()]->survey(*image, link_call.link, *options, by_shard[own_shard_index()]);
  };
  co_await broadcast(context_.broker().replicas.shards(), survey_there);
  boost::json::array all;
  TurnBudget budget;
  for (const CopySurvey& found : by_shard) {
    for (const SurveyedPartition& partition : found) {
      if (budget.is_spent(4 + partition.producers.size())) co_await budget.next();
      all.push_back(to_link_json(partition));
    }
  }
  co_return boost::json::value(std::move(all));
}

void LinkCopiers::stop() {
  if (!std::exchange(is_stopped_, true) && !shards_.empty()) tasks_.spawn("stop copiers", close_shards());
}

Task<void> LinkCopiers::close_shards() {
  const auto turn = co_await updates_.turn();
  const auto close_there = [this] { return shards_[own_shard_index()]->close(); };
  co_await broadcast(context_.broker().replicas.shards(), close_there);
}

Task<void> LinkCopiers::close() {
  stop();
  co_await tasks_.close();
}

}  // namespace muir::server
