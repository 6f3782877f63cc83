#include "compat-tests/faults/simulation/broker.h"

#include <fmt/format.h>

#include "compat-tests/faults/simulation/ask.h"
#include "server/replica/partitions/isr_messages.h"
#include "server/replica/partitions/replica_change.h"
#include "storage/log/clean_shutdown_file.h"

namespace muir::simulation {
namespace {

constexpr const char* kLogDir = "/data";
constexpr milliseconds kHeartbeatInterval{200};
constexpr milliseconds kRetry{20};
constexpr milliseconds kLagMax{1000};

}  // namespace

Broker::Broker(Process& process, storage::Disk& disk) : process_(process), disk_(disk) {
  const auto left = storage::read_clean_shutdown(disk_, kLogDir).run_inline();
  CHECK(left && storage::remove_clean_shutdown(disk_, kLogDir).run_inline());
  previous_epoch_ = left->broker_epoch.value_or(-1);
}

void Broker::set_image(server::MetadataImagePtr image) {
  liveness_.set(image);
  image_ = std::move(image);
}

bool Broker::knows_registration() const {
  const server::BrokerRegistration* const own = image_->cluster.broker(process_.id());
  return own != nullptr && own->epoch == epoch_;
}

void Broker::work() {
  const Instant now = process_.shard().clock().now();
  if (next_beat_ <= now) beat();
  if (next_check_ <= now) check_replicas();
  if (knows_registration() && !is_following_ && followed_ != image_)
    process_.shard().tasks().spawn("follow the metadata", follow_metadata());
  for (auto& [key, hosted] : partitions_) fetch(key, hosted);
}

void Broker::beat() {
  if (std::exchange(is_beating_, true)) return;
  if (epoch_ < 0) return register_with_controller();
  wire::BrokerHeartbeatRequest request;
  request.broker_id = process_.id().value;
  request.broker_epoch = epoch_;
  request.current_metadata_offset = image_->last_offset.value;
  // As a real broker, it opens its logs first: a clean stop also syncs what a killed process has left.
  request.want_shut_down = is_shutting_down_ && followed_ != nullptr;
  process_.ask_controller(request, [this](const wire::BrokerHeartbeatResponse* response) {
    is_beating_ = false;
    const bool is_settled = response != nullptr && !response->is_fenced && !is_shutting_down_;
    next_beat_ = process_.shard().clock().now() + (is_settled ? kHeartbeatInterval : kRetry);
    if (response == nullptr) return;
    is_released_ = is_released_ || response->should_shut_down;
    if (response->error_code == wire::ErrorCode::STALE_BROKER_EPOCH) is_replaced_ = true;
  });
}

void Broker::register_with_controller() {
  wire::BrokerRegistrationRequest request;
  request.broker_id = process_.id().value;
  request.cluster_id = "cluster";
  request.incarnation_id = Uuid::from_halves(static_cast<std::uint64_t>(process_.id().value),
                                             static_cast<std::uint64_t>(process_.self().life));
  auto& listener = request.listeners.emplace_back();
  listener.name = "PLAINTEXT";
  listener.host = "host";
  listener.port = 9092;
  static const auto kFeatures = server::ControllerSettings::default_supported_features();
  for (const auto& [name, range] : kFeatures)
    request.features.push_back({.name = name, .min_supported_version = range.min, .max_supported_version = range.max});
  request.log_dirs = {Uuid::from_halves(9, 1000 + static_cast<std::uint64_t>(process_.id().value))};
  request.previous_broker_epoch = previous_epoch_;
  process_.ask_controller(request, [this](const wire::BrokerRegistrationResponse* response) {
    is_beating_ = false;
    next_beat_ = process_.shard().clock().now() + kRetry;
    if (response != nullptr && response->error_code == wire::ErrorCode::NONE) epoch_ = response->broker_epoch;
  });
}

void Broker::check_replicas() {
  next_check_ = process_.shard().clock().now() + kLagMax / 2;
  for (const auto& [key, hosted] : partitions_) {
    if (!hosted.partition) continue;
    hosted.partition->roles().check_isr();
    process_.shard().tasks().spawn("chores", hosted.partition->upkeep().do_chores());
  }
}

Task<void> Broker::follow_metadata() {
  is_following_ = true;
  while (followed_ != image_ && knows_registration() && !process_.is_ending()) {
    followed_ = image_;
    const server::MetadataImagePtr image = followed_;
    for (const auto& [topic_id, topic] : image->topics.by_id()) {
      for (const auto& [index, registration] : topic->partitions) {
        const server::PartitionKey key{topic_id, index};
        if (server::contains(registration->replicas, process_.id())) co_await host(key, *topic, *registration);
      }
    }
  }
  is_following_ = false;
}

Task<void> Broker::host(server::PartitionKey key, const server::TopicImage& topic,
                        const server::PartitionRegistration& registration) {
  Hosted& hosted = partitions_[key];
  if (hosted.partition_epoch >= registration.partition_epoch) co_return;
  hosted.partition_epoch = registration.partition_epoch;
  if (!hosted.partition) hosted.partition = open(key, topic);
  const auto partition = hosted.partition;
  storage::PartitionRegistration replication = server::replication_of(registration);
  Result<void> became = ok();
  if (registration.leader == process_.id()) {
    became = co_await partition->roles().become_leader(std::move(replication));
  } else {
    became = co_await partition->roles().become_follower(std::move(replication));
  }
  CHECK(became || process_.is_ending());
}

std::shared_ptr<server::Partition> Broker::open(server::PartitionKey key, const server::TopicImage& topic) {
  const server::TopicIdPartition id{key, topic.name};
  storage::LogConfig config;
  config.segment_bytes = 5000;
  config.index_interval_bytes = 500;
  auto log = storage::Log::open(disk_, {fmt::format("{}/{}", kLogDir, id.to_string()), config, key.topic_id},
                                process_.shard().clock());
  CHECK(log);
  server::PartitionHost host{
      process_.shard(),
      {process_.id(), kLagMax},
      liveness_,
      [this](const auto& partition, const storage::IsrProposal& proposal) { propose(partition, proposal); },
      [](const auto&, const Error&) {},
      {},
      {},
      {}};
  return std::make_shared<server::Partition>(id, std::move(host), std::move(*log), kMinInSync, Offset{0});
}

void Broker::propose(const std::shared_ptr<server::Partition>& partition, const storage::IsrProposal& proposal) {
  wire::AlterPartitionRequest request;
  request.broker_id = process_.id().value;
  request.broker_epoch = epoch_;
  add_proposal(partition->id().key, proposal, request);
  process_.ask_controller(request, [this, partition, id = proposal.id](const wire::AlterPartitionResponse* response) {
    if (response != nullptr && response->error_code == wire::ErrorCode::NONE)
      return take_decision(*partition, id, response);
    process_.later(kRetry, [partition, id] { take_decision(*partition, id, nullptr); });
  });
}

Task<std::optional<Offset>> Broker::produce(server::PartitionKey key, OwnedBytes batch) {
  const auto found = partitions_.find(key);
  if (found == partitions_.end() || !found->second.partition) co_return std::nullopt;
  const auto partition = found->second.partition;
  const auto appended = co_await partition->appender().append(batch, true, storage::AppendOrigin::client);
  if (appended.error) co_return std::nullopt;
  const Instant deadline = process_.shard().clock().now() + kRequestTimeout;
  const auto committed =
      co_await partition->appender().await_committed(appended.end_offset(), appended.leader_epoch, deadline);
  if (!committed) co_return std::nullopt;
  co_return appended.info.first_offset;
}

Task<std::optional<Fetched>> Broker::serve_fetch(server::PartitionKey key, server::PartitionFetch fetch,
                                                 server::FetchReader reader) {
  const auto found = partitions_.find(key);
  if (found == partitions_.end() || !found->second.partition) co_return std::nullopt;
  const auto partition = found->second.partition;
  const auto read = co_await partition->reader().read(fetch, reader);
  Fetched fetched;
  fetched.log_start = partition->log().log_start_offset();
  fetched.log_end = partition->log().log_end_offset();
  fetched.is_out_of_range = !read && read.error() == server::ReplicaErrc::offset_out_of_range;
  if (fetched.is_out_of_range) co_return fetched;
  if (!read) co_return std::nullopt;
  fetched.diverging = read->diverging_epoch;
  fetched.high_watermark = read->high_watermark;
  fetched.records.resize(read->records.size_bytes);
  if (fetched.records.empty()) co_return fetched;
  const auto count = read->records.file->read(read->records.position, fetched.records).get();
  if (!count) co_return std::nullopt;
  co_return fetched;
}

void Broker::fetch(server::PartitionKey key, Hosted& hosted) {
  if (!hosted.partition || hosted.is_fetching || process_.shard().clock().now() < hosted.next_fetch) return;
  const auto position = hosted.partition->follower().follow_position();
  if (!position || position->leader == process_.id()) return;
  hosted.is_fetching = true;
  server::PartitionFetch fetch;
  fetch.fetch_offset = position->fetch_offset;
  fetch.bytes_max = 1 << 20;
  fetch.at_least_one_batch = true;
  fetch.current_leader_epoch = position->leader_epoch;
  if (position->last_fetched_epoch != kNoEpoch) fetch.last_fetched_epoch = position->last_fetched_epoch;
  fetch.follower_log_start = position->log_start_offset;
  server::FetchReader reader{server::FetchIsolation::log_end, true, process_.id(), epoch_};
  process_.cluster().ask<Fetched>(
      process_.self(), machine_of(position->leader),
      [key, fetch, reader](Process& leader) { return leader.broker().serve_fetch(key, fetch, reader); },
      [this, key, epoch = position->leader_epoch](const std::optional<Fetched>& fetched) {
        process_.shard().tasks().spawn("copy records", take(key, epoch, fetched));
      });
}

Task<void> Broker::take(server::PartitionKey key, Epoch leader_epoch, std::optional<Fetched> fetched) {
  Hosted& hosted = partitions_.at(key);
  const auto partition = hosted.partition;
  Result<void> taken = ok();
  if (fetched && fetched->diverging) {
    taken = co_await partition->follower().truncate_diverged(*fetched->diverging, leader_epoch);
  } else if (fetched && fetched->is_out_of_range) {
    if (fetched->log_end < partition->log().log_end_offset())
      taken = co_await partition->follower().truncate_to(fetched->log_end, leader_epoch);
  } else if (fetched) {
    taken = co_await partition->follower().append_fetched(fetched->records, leader_epoch, fetched->high_watermark,
                                                          fetched->log_start);
  }
  static_cast<void>(taken);  // It follows another leader by now.
  const bool has_more = fetched && !fetched->records.empty();
  hosted.next_fetch = process_.shard().clock().now() + (has_more ? milliseconds{0} : kRetry);
  hosted.is_fetching = false;
}

Task<void> Broker::close() {
  for (const auto& [key, hosted] : partitions_) {
    if (!hosted.partition) continue;
    hosted.partition->stop(server::ReplicaErrc::not_leader_or_follower);
    const auto closed = co_await hosted.partition->close();
    CHECK(closed);
  }
}

Task<void> Broker::mark_clean() {
  const auto written = co_await storage::write_clean_shutdown(disk_, kLogDir, epoch_);
  CHECK(written);
}

void Broker::stop() {
  for (const auto& [key, hosted] : partitions_)
    if (hosted.partition && !hosted.partition->is_stopped())
      hosted.partition->stop(server::ReplicaErrc::not_leader_or_follower);
}

}  // namespace muir::simulation
