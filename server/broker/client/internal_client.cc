#include "server/broker/client/internal_client.h"

#include <limits>
#include <utility>

#include "server/errors/to_wire.h"
#include "server/metadata/image/listener_view.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;

constexpr std::int16_t kLastFetchVersionWithNames = 12;

CallError local_failure(const Error& error) { return {to_wire(error), error.message()}; }

Task<Result<ClusterClient::Fetched>> await_and_read(Partition& partition, Offset from, milliseconds wait) {
  if (wait.count() > 0) {
    // Any outcome ends the wait.  The read reports what matters of it.
    const Epoch any_epoch{std::numeric_limits<std::int32_t>::max()};
    static_cast<void>(
        co_await partition.appender().await_committed(from + 1, any_epoch, Shard::current()->clock().now() + wait));
  }
  co_return co_await read_own_log(partition, from, ClusterClient::kFetchBytes);
}

Task<Result<Offset>> append_and_commit(Partition& partition, MutableByteView batch, storage::AppendOrigin origin,
                                       milliseconds timeout, Offset required_end = kNoOffset) {
  const auto appended = co_await partition.appender().append(batch, true, origin, {}, required_end);
  if (appended.error) co_return appended.error;
  const Instant deadline = Shard::current()->clock().now() + timeout;
  const auto committed =
      co_await partition.appender().await_committed(appended.end_offset(), appended.leader_epoch, deadline);
  if (!committed) co_return committed.error();
  co_return appended.end_offset();
}

}  // namespace

Task<Result<ClusterClient::Fetched>> read_own_log(Partition& partition, Offset from, std::uint64_t bytes_max) {
  const PartitionFetch fetch{.fetch_offset = from, .bytes_max = bytes_max, .at_least_one_batch = true};
  const auto found = co_await partition.reader().read(fetch, FetchReader());
  if (!found) co_return found.error();
  ClusterClient::Fetched fetched{OwnedBytes(found->records.size_bytes), found->high_watermark};
  if (fetched.batches.empty()) co_return std::move(fetched);
  const auto size = co_await found->records.file->read(found->records.position, fetched.batches);
  if (!size) co_return size.error();
  // An empty result would mean the end of the log.
  if (*size == 0) co_return make_error_code(ReplicaErrc::kafka_storage_error);
  fetched.batches.resize(*size);
  co_return std::move(fetched);
}

InternalClient::InternalClient(HostedReplicas& replicas, const NodeDialer& dialer, Settings settings)
    : replicas_(replicas), settings_(std::move(settings)), writes_(dialer), waiting_reads_(dialer), reads_(dialer) {}

void InternalClient::close() {
  is_closed_ = true;
  for (NodeClients* const clients : {&waiting_reads_, &reads_, &writes_}) clients->close();
}

ClusterClient::Leader InternalClient::leader_of(const NamedPartition& partition) const {
  const MetadataImagePtr image = settings_.image();
  const TopicImage* const topic = image ? image->topics.find(StoredTopicView(partition.topic)) : nullptr;
  const PartitionRegistration* const known = topic == nullptr ? nullptr : topic->partition(partition.index);
  if (known == nullptr) return {};
  return {topic->id, known->leader, settings_.checks_leader_epoch ? known->leader_epoch : kNoEpoch};
}

std::optional<PartitionKey> InternalClient::key_if_led_here(const NamedPartition& partition) const {
  const Leader leader = leader_of(partition);
  if (leader.node != settings_.self || is_closed_) return std::nullopt;
  return PartitionKey{leader.topic_id, partition.index};
}

Task<CallResult<ResponseFrame>> InternalClient::send(NodeId leader, MessagePair messages, milliseconds wait) {
  if (leader == kNoNode || leader == settings_.self) co_return no_leader();
  const bool is_write = messages.api_key() == wire::ApiKey::PRODUCE;
  const MetadataImagePtr image = settings_.image();
  const ListenerView view(*image, settings_.listener);
  const NodeEndpoint* const endpoint =
      is_write && !settings_.produces_to_fenced_leader ? view.alive_endpoint(leader) : view.endpoint(leader);
  if (endpoint == nullptr) co_return no_leader();
  auto version_max = is_write ? settings_.produce_version_max : std::nullopt;
  if (messages.api_key() == wire::ApiKey::FETCH) version_max = kLastFetchVersionWithNames;
  NodeClients& readers = wait.count() > 0 ? waiting_reads_ : reads_;
  NodeClient& client = (is_write ? writes_ : readers).of({endpoint->host, endpoint->port});
  auto frame = co_await client.exchange(messages, settings_.timeout, version_max, wait);
  if (!frame) co_return CallError{wire::ErrorCode::NETWORK_EXCEPTION, frame.error().message};
  co_return std::move(*frame);
}

Task<CallResult<ClusterClient::Fetched>> InternalClient::fetch(const NamedPartition& partition, Offset from,
                                                               milliseconds wait) {
  const auto key = key_if_led_here(partition);
  if (!key) co_return co_await ClusterClient::fetch(partition, from, wait);
  const auto read = [from, wait](Partition& own) { return await_and_read(own, from, wait); };
  auto fetched = co_await replicas_.on_partition(*key, read);
  if (!fetched) co_return local_failure(fetched.error());
  co_return std::move(*fetched);
}

Task<CallResult<Offset>> InternalClient::list_offset(const NamedPartition& partition, std::int64_t timestamp) {
  const auto key = key_if_led_here(partition);
  if (!key) co_return co_await ClusterClient::list_offset(partition, timestamp);
  const auto look_up = [timestamp](Partition& own) {
    return own.reader().offset_for(timestamp, FetchIsolation::high_watermark, std::nullopt, true);
  };
  const auto found = co_await replicas_.on_partition(*key, look_up);
  if (!found) co_return local_failure(found.error());
  co_return found->value_or(storage::TimestampedOffset()).offset;
}

Task<CallResult<Offset>> InternalClient::produce(const NamedPartition& partition, MutableByteView batch,
                                                 milliseconds commit_timeout) {
  const auto key = key_if_led_here(partition);
  if (!key) co_return co_await ClusterClient::produce(partition, batch, commit_timeout);
  const auto append = [&](Partition& own) { return append_and_commit(own, batch, settings_.origin, commit_timeout); };
  const auto end = co_await replicas_.on_partition(*key, append);
  if (!end) co_return local_failure(end.error());
  co_return *end;
}

Task<CallResult<Offset>> InternalClient::append_at(const NamedPartition& partition, MutableByteView batch, Offset end) {
  const auto key = key_if_led_here(partition);
  if (!key) co_return no_leader();
  const auto append = [&](Partition& own) {
    return append_and_commit(own, batch, settings_.origin, settings_.timeout, end);
  };
  const auto new_end = co_await replicas_.on_partition(*key, append);
  if (!new_end) co_return local_failure(new_end.error());
  co_return *new_end;
}

Task<CallResult<>> InternalClient::raise_log_start(const NamedPartition& partition, Offset start) {
  const auto key = key_if_led_here(partition);
  if (!key) co_return no_leader();
  const auto raise = [start](Partition& own) {
    return own.upkeep().delete_records(start, Shard::current()->clock().now());
  };
  const auto raised = co_await replicas_.on_partition(*key, raise);
  // The followers learn of it from their next fetch.
  if (!raised && raised.error() != ReplicaErrc::request_timed_out) co_return local_failure(raised.error());
  co_return CallResult<>();
}

}  // namespace muir::server
