#include "server/coordinator/host/coordinator_partitions.h"

#include <algorithm>
#include <utility>

#include "server/metadata/links/link_record.h"
#include "server/runtime/log.h"
#include "server/runtime/yield_to_loop.h"
#include "wire/codec/java_string.h"

namespace muir::server {
namespace {

using HostedPtr = std::shared_ptr<StateMachinePartition>;

Task<void> load_and_keep(HostedPtr partition, HostedPtr predecessor) {
  co_await partition->load(std::move(predecessor));
}

Task<void> unload_and_keep(HostedPtr partition) { co_await partition->unload(); }

Task<void> replace_prefixes(std::vector<std::string>& prefixes, std::vector<std::string> next) {
  prefixes = std::move(next);
  co_return;
}

constexpr std::chrono::milliseconds kLogCheckInterval{100};  // A stop waits for this long.

// No broker is fenced so soon after it has heard from the controller or from its followers.
constexpr std::chrono::milliseconds kRecentContact{1'000};

Task<void> repeat_until_done(std::function<bool()> attempt) {
  for (bool is_done = false; !is_done; is_done = attempt())
    co_await sleep_until(Shard::current()->clock().now() + kLogCheckInterval);
}

}  // namespace

CoordinatorPartitions::CoordinatorPartitions(HostedReplicas& replicas, NodeId node_id, Settings settings,
                                             MakeMachine make_machine)
    : replicas_(replicas),
      node_id_(node_id),
      settings_(std::move(settings)),
      make_machine_(std::move(make_machine)),
      hosted_(replicas.shards().size()),
      unloading_(replicas.shards().size()),
      linked_(replicas.shards().size()) {}

PartitionId CoordinatorPartitions::partition_of(const MetadataImage& image, std::string_view key) const {
  const TopicImage* topic = image.topics.find(settings_.topic.view());
  const auto count = topic ? static_cast<std::int32_t>(topic->partitions.size()) : settings_.num_partitions;
  return PartitionId{wire::coordinator_partition(key, count)};
}

NodeId CoordinatorPartitions::coordinator_of(const MetadataImage& image, std::string_view key) const {
  const TopicImage* topic = image.topics.find(settings_.topic.view());
  const PartitionRegistration* registration = topic ? topic->partition(partition_of(image, key)) : nullptr;
  return registration ? registration->leader : kNoNode;
}

std::optional<CoordinatorPartitions::Home> CoordinatorPartitions::find_home(const MetadataImage& image,
                                                                            std::string_view key) const {
  const PartitionId partition = partition_of(image, key);
  const TopicImage* topic = image.topics.find(settings_.topic.view());
  const PartitionRegistration* registration = topic ? topic->partition(partition) : nullptr;
  if (!registration || registration->leader != node_id_) return std::nullopt;
  return Home{{topic->id, partition}, registration->leader_epoch};
}

std::shared_ptr<StateMachinePartition> CoordinatorPartitions::find_hosted(const PartitionKey& key) const {
  const Hosted& here = hosted_[replicas_.shard_index(key)];
  const auto found = here.find(key);
  return found == here.end() ? nullptr : found->second.partition;
}

// A link is promoted without the brokers that are fenced.  Such a broker would tell a consumer that it has no offsets.
Task<HostedPtr> CoordinatorPartitions::find_serving(Home home, std::string_view key) const {
  HostedPtr hosted = find_hosted(home.key);
  const bool is_linked = std::ranges::any_of(linked_[replicas_.shard_index(home.key)],
                                             [key](const std::string& prefix) { return key.starts_with(prefix); });
  if (!hosted || !hosted->is_active() || !is_linked) co_return hosted;
  const wire::ErrorCode error = co_await hosted->confirm_leadership(kRecentContact, lease_);
  if (error != wire::ErrorCode::NONE) hosted.reset();
  co_return hosted;
}

Task<void> CoordinatorPartitions::follow(MetadataImagePtr image, const MetadataChanges& changes) {
  if (is_stopped_) co_return;
  const TopicImage* topic = image->topics.find(settings_.topic.view());
  const bool has_changed =
      changes.is_snapshot || (topic && changes.changed_topics.contains(topic->id)) ||
      std::ranges::any_of(changes.deleted_topics, [&](const auto& one) { return one.second == settings_.topic; });
  if (has_changed) co_await follow_leaders(topic);
  if (concerns_links(changes)) co_await follow_links(*image);
}

Task<void> CoordinatorPartitions::follow_links(const MetadataImage& image) {
  Prefixes linked;
  for (const LinkRecord& link : all_links(image))
    if (is_unfinished(link)) linked.push_back(link.prefix);
  if (linked == linked_.front()) co_return;
  for (std::size_t shard = 0; shard < linked_.size() && !is_stopped_; ++shard) {
    const auto there = [this, shard, &linked] { return replace_prefixes(linked_[shard], linked); };
    co_await call(*replicas_.shards()[shard], there);
  }
}

Task<void> CoordinatorPartitions::follow_leaders(const TopicImage* topic) {
  std::vector<Led> led(hosted_.size());
  if (topic != nullptr) {
    for (const auto& [index, registration] : topic->partitions) {
      const PartitionKey key{topic->id, index};
      if (registration->leader == node_id_) led[replicas_.shard_index(key)].emplace(key, registration->leader_epoch);
    }
  }
  for (std::size_t shard = 0; shard < hosted_.size() && !is_stopped_; ++shard) {
    const auto there = [this, shard, &led] { return follow_on(shard, led[shard]); };
    co_await call(*replicas_.shards()[shard], there);
  }
}

Task<void> CoordinatorPartitions::follow_on(std::size_t shard, const Led& led) {
  Hosted& here = hosted_[shard];
  std::map<PartitionKey, HostedPtr> lost;
  for (auto hosted = here.begin(); hosted != here.end();) {
    if (stays_loaded(hosted->first, hosted->second, led)) {
      ++hosted;
      continue;
    }
    if (hosted->second.partition) lost.emplace(hosted->first, hosted->second.partition);
    hosted = here.erase(hosted);
  }
  for (const auto& [key, partition] : lost) unloading_[shard].spawn("unload a coordinator", unload_and_keep(partition));
  for (const auto& [key, epoch] : led) {
    if (!here.contains(key)) load(key, epoch, lost[key]);
  }
  co_return;
}

bool CoordinatorPartitions::stays_loaded(const PartitionKey& key, Loaded& loaded, const Led& led) const {
  const auto still = led.find(key);
  if (still == led.end()) return false;
  if (still->second == loaded.leader_epoch) return true;
  const auto partition = replicas_.at_home_of(key).get(key);
  if (!partition || !loaded.partition || !loaded.partition->continue_in(**partition, still->second)) return false;
  loaded.leader_epoch = still->second;
  return true;
}

// Requests that arrive while the partition loads get COORDINATOR_LOAD_IN_PROGRESS.
void CoordinatorPartitions::load(PartitionKey key, Epoch leader_epoch, HostedPtr predecessor) {
  const auto partition = replicas_.at_home_of(key).get(key);
  Hosted& here = hosted_[replicas_.shard_index(key)];
  if (!partition) {  // The disk was full.  The log is created later, and the metadata may not change then.
    log_warn("A coordinator waits for its log", field("topic", settings_.topic.name),
             field("partition", key.partition.value), field("error", partition.error().message()));
    here.emplace(key, Loaded{leader_epoch, nullptr});
    const auto load_if_hosted = [this, &here, key, leader_epoch] {
      const auto waiting = here.find(key);
      if (waiting == here.end() || waiting->second.partition || waiting->second.leader_epoch != leader_epoch)
        return true;
      const auto created = replicas_.at_home_of(key).get(key);
      if (!created || !(*created)->state().is_leader()) return false;
      load(key, leader_epoch, nullptr);
      return true;
    };
    return unloading_[replicas_.shard_index(key)].spawn("wait for a log", repeat_until_done(load_if_hosted));
  }
  Shard& shard = *Shard::current();
  auto loaded =
      std::make_shared<StateMachinePartition>(shard, *partition, make_machine_, settings_.writes, settings_.on_change);
  if (tenants_ != nullptr) loaded->serve_tenants(*tenants_);
  here.insert_or_assign(key, Loaded{leader_epoch, loaded});
  shard.tasks().spawn("load a coordinator", load_and_keep(std::move(loaded), std::move(predecessor)));
}

Task<void> CoordinatorPartitions::for_each(Visit visit) const {
  for (std::size_t shard = 0; shard < hosted_.size(); ++shard) {
    const auto there = [this, shard, &visit] { return visit_on(shard, visit); };
    co_await call(*replicas_.shards()[shard], there);
  }
}

Task<void> CoordinatorPartitions::visit_on(std::size_t shard, const Visit& visit) const {
  std::vector<std::shared_ptr<StateMachinePartition>> partitions;  // The map may change during a visit.
  for (const auto& [key, hosted] : hosted_[shard])
    if (hosted.partition) partitions.push_back(hosted.partition);
  constexpr std::size_t kVisitMicroseconds = 32;  // For a hundred groups.
  TurnBudget budget;
  for (const auto& partition : partitions) {
    if (budget.is_spent(kVisitMicroseconds)) co_await budget.next();
    co_await visit(*partition);
  }
}

Task<bool> CoordinatorPartitions::are_settled() const {
  for (std::size_t shard = 0; shard < hosted_.size(); ++shard) {
    const auto there = [this, shard] { return are_settled_on(shard); };
    const bool is_settled = co_await call(*replicas_.shards()[shard], there);
    if (!is_settled) co_return false;
  }
  co_return !is_stopped_;
}

Task<bool> CoordinatorPartitions::are_settled_on(std::size_t shard) const {
  const Hosted partitions = hosted_[shard];  // The map may change meanwhile.
  for (const auto& [key, hosted] : partitions) {
    if (!hosted.partition) co_return false;
    StateMachinePartition::Decide nothing = [](Moment, Effects&) {};
    const wire::ErrorCode error = co_await hosted.partition->execute(std::move(nothing));
    if (error != wire::ErrorCode::NONE) co_return false;
  }
  co_return true;
}

Task<void> CoordinatorPartitions::stop() {
  is_stopped_ = true;
  for (std::size_t shard = 0; shard < hosted_.size(); ++shard) {
    const auto there = [this, shard] { return stop_on(shard); };
    co_await call(*replicas_.shards()[shard], there);
  }
}

Task<void> CoordinatorPartitions::stop_on(std::size_t shard) {
  const Led none;
  co_await follow_on(shard, none);
  co_await unloading_[shard].close();
}

}  // namespace muir::server
