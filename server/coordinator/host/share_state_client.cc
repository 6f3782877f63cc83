#include "server/coordinator/host/share_state_client.h"

#include <optional>
#include <string>
#include <utility>

#include "server/coordinator/host/broker_calls.h"
#include "server/coordinator/host/concurrently.h"
#include "server/coordinator/host/share_calls.h"
#include "server/coordinator/host/share_coordinator.h"
#include "server/metadata/image/listener_view.h"
#include "wire/base/backoff.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using wire::ErrorCode;

// Less than the default of group.share.initialize.retry.interval.ms, after which a group begins again.
constexpr milliseconds kRetryTime{25'000};
constexpr milliseconds kPauseMin{10};
constexpr milliseconds kPauseMax{500};

bool is_retriable(const ShareStateCommand& command, const MetadataImage& image) {
  switch (command.result.error) {
    case ErrorCode::COORDINATOR_NOT_AVAILABLE:
    case ErrorCode::COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode::NOT_COORDINATOR:
    case ErrorCode::NETWORK_EXCEPTION:
      return true;
    case ErrorCode::UNKNOWN_TOPIC_OR_PARTITION:  // The coordinator's metadata may be older.
      return image.topics.find(command.key.topic_id, PartitionId{command.key.partition}) != nullptr;
    default:
      return false;
  }
}

}  // namespace

// The connections and pauses of one shard.  Used only on that shard.
class ShareStateClient::OnShard {
 public:
  OnShard(Shard& shard, const BrokerConfig& config, const Dependencies& dependencies)
      : shard_(shard),
        dependencies_(dependencies),
        self_(config.node_id),
        listener_(config.inter_broker_listener_name),
        calls_(dependencies.make_dialer(shard), config.request_timeout_ms),
        pauses_(shard) {}

  Instant deadline() const { return shard_.clock().now() + kRetryTime; }

  Task<void> run(ShareStateCommand& command, Instant deadline) {
    // A coordinator of Kafka responds to an empty group id without a result.
    const bool is_valid = !command.key.group_id.empty();
    command.result.error = is_valid ? ErrorCode::COORDINATOR_NOT_AVAILABLE : ErrorCode::INVALID_GROUP_ID;
    for (Backoff backoff(kPauseMin, kPauseMax); is_valid && shard_.clock().now() < deadline;) {
      co_await attempt(command);
      if (!is_retriable(command, *dependencies_.metadata.image())) break;
      const bool continues = co_await pauses_.sleep(backoff.next());
      if (!continues) break;
    }
  }

  Task<ShareStateResult> result_of(ShareStateOperation operation, SharePartitionKey key, ShareState state) {
    ShareStateCommand command{operation, std::move(key), std::move(state), {}};
    co_await run(command, deadline());
    co_return std::move(command.result);
  }

  Task<void> follow(MetadataImagePtr image) {
    std::vector<NodeAddress> alive;
    for (const auto& [id, registration] : image->cluster.brokers()) {
      if (auto address = address_of(*image, id)) alive.push_back(std::move(*address));
    }
    calls_.keep_only(alive);
    co_return;
  }

  Task<void> stop() {
    is_stopped_ = true;
    pauses_.stop();
    calls_.stop();
    co_return;
  }

  Task<void> close() { return calls_.close(); }

 private:
  std::optional<NodeAddress> address_of(const MetadataImage& image, NodeId broker) const {
    const NodeEndpoint* const endpoint = ListenerView(image, listener_).alive_endpoint(broker);
    if (endpoint == nullptr) return std::nullopt;
    return NodeAddress{endpoint->host, endpoint->port};
  }

  Task<void> attempt(ShareStateCommand& command) {
    const MetadataImagePtr image = dependencies_.metadata.image();
    const NodeId coordinator = dependencies_.local.coordinator_of(*image, command.key.coordinator_key());
    command.result = {ErrorCode::COORDINATOR_NOT_AVAILABLE, {}, {}};
    if (image->topics.find(command.key.topic_id, PartitionId{command.key.partition}) == nullptr) {
      command.result.error = ErrorCode::UNKNOWN_TOPIC_OR_PARTITION;
    } else if (coordinator == self_) {
      co_await dependencies_.local.run(command);
    } else if (const auto address = address_of(*image, coordinator)) {
      ShareStateCall remote{command};
      co_await calls_.send(*address, remote);
    } else if (image->topics.find(StoredTopicView(kShareStateTopic)) == nullptr) {
      co_await create_topic();
    }
  }

  Task<void> create_topic() {
    if (is_stopped_ || shard_.clock().now() < next_creation_) co_return;
    next_creation_ = shard_.clock().now() + kPauseMax;
    co_await call(*dependencies_.shards.front(), dependencies_.create_topic);
  }

  Shard& shard_;
  const Dependencies& dependencies_;
  const NodeId self_;
  const std::string listener_;
  BrokerCalls<ShareStateCall> calls_;
  Periodic pauses_;
  Instant next_creation_{};
  bool is_stopped_ = false;
};

ShareStateClient::ShareStateClient(const BrokerConfig& config, Dependencies dependencies)
    : dependencies_(std::move(dependencies)) {
  for (Shard* const shard : dependencies_.shards)
    on_shards_.push_back(std::make_unique<OnShard>(*shard, config, dependencies_));
}

ShareStateClient::~ShareStateClient() = default;

ShareStateClient::OnShard& ShareStateClient::here() const { return *on_shards_[Shard::current()->id().value]; }

Task<ShareStateResult> ShareStateClient::read(SharePartitionKey key, std::int32_t leader_epoch) {
  ShareState state;
  state.leader_epoch = leader_epoch;
  return here().result_of(ShareStateOperation::read, std::move(key), std::move(state));
}

Task<ShareStateResult> ShareStateClient::write(SharePartitionKey key, ShareState update) {
  return here().result_of(ShareStateOperation::write, std::move(key), std::move(update));
}

Task<void> ShareStateClient::run_all(std::vector<ShareStateCommand>& commands) {
  OnShard& shard = here();
  return visit_concurrently(commands, [&shard, deadline = shard.deadline()](ShareStateCommand& command) {
    return shard.run(command, deadline);
  });
}

Task<void> ShareStateClient::apply(MetadataImagePtr image, const MetadataChanges& changes) {
  if (!changes.is_snapshot && changes.brokers.empty()) co_return;
  const auto there = [this, &image] { return here().follow(image); };
  for (Shard* const shard : dependencies_.shards) co_await call(*shard, there);
}

Task<void> ShareStateClient::stop() {
  const auto there = [this] { return here().stop(); };
  for (Shard* const shard : dependencies_.shards) co_await call(*shard, there);
}

Task<void> ShareStateClient::close() {
  const auto there = [this] { return here().close(); };
  for (Shard* const shard : dependencies_.shards) co_await call(*shard, there);
}

}  // namespace muir::server
