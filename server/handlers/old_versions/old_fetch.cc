// Fetch 0-3: the batches become messages of format 0, or from version 2 on of format 1.
#include <algorithm>
#include <chrono>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "server/config/topics/topic_values.h"
#include "server/errors/to_wire.h"
#include "server/handlers/old_versions/old_exchange.h"
#include "server/metadata/image/metadata_image.h"
#include "server/request/large_request.h"
#include "server/request/old_clients.h"
#include "server/request/services.h"
#include "server/tenancy/quota/client_throttle.h"
#include "server/tenancy/quota/tenant_scheduler.h"
#include "server/tenancy/tenant/tenant.h"
#include "storage/log/files/append_queue.h"
#include "wire/record/legacy_conversion.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/fetch_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kFirstVersionWithTimestamps = 2, kFirstVersionWithoutHardLimit = 3;
constexpr std::int32_t kOldFetchBytesMax = 8 << 20;  // They are in memory, unlike those of a current client.
constexpr int kReadsMax = 16;

// Owner: one shard.
struct OldFetches {
  // A plain count would give the same start to each of several clients that take turns.
  std::size_t next_start() { return (++reads * 0x9E3779B97F4A7C15) >> 32; }

  std::map<std::string, storage::AppendQueue> conversions;  // Each tenant has the memory of one at a time.
  std::uint64_t reads = 0;
};

struct WantedPartition {
  std::string_view topic;
  wire::FetchRequest::FetchPartition requested{};
  bool needs_read = true;
  bool has_result = false;
  ErrorCode error = ErrorCode::NONE;
  std::int64_t high_watermark = -1;
  OwnedBytes messages{};
};

// The handler can return only markers, or batches that compaction has emptied.  An old client would never learn that
// it has to fetch a later offset, so such a partition is read again from there.
class OldFetch {
 public:
  explicit OldFetch(OldExchange& exchange) : exchange_(exchange), ctx_(exchange.ctx) {}

  PendingResponse serve(ByteView body) {
    wire::FetchRequest request;
    auto done = co_await exchange_.decode(body, &request);
    if (!done) co_return done.error();
    const std::function<void()> list = [&] { list_partitions(request); };
    co_await run_in_background_if_large(ctx_, list);
    const Instant deadline = ctx_.services().clock.now() + std::chrono::milliseconds(request.max_wait_ms);
    request.replica_id = -1;  // A follower would not get what the log has.
    request.max_bytes = std::min(request.max_bytes, bytes_max_);
    for (int reads = 0; reads < kReadsMax && (reads == 0 || must_read_again_); ++reads) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - ctx_.services().clock.now());
      request.max_wait_ms = has_news_ ? 0 : static_cast<std::int32_t>(std::max<std::int64_t>(left.count(), 0));
      done = co_await read(request);
      if (!done) co_return done.error();
    }
    const Session& session = ctx_.session();
    if (session.tenant != nullptr && !session.is_closed) session.throttle->tenant_share()->meter().count_read(bytes_);
    const wire::FetchResponse response = respond();
    co_return co_await exchange_.encode(&response);
  }

 private:
  void list_partitions(const wire::FetchRequest& request) {
    for (const auto& topic : request.topics) {
      for (const auto& partition : topic.partitions) {
        const auto [entry, is_new] = indexes_.try_emplace({topic.topic, partition.partition}, wanted_.size());
        if (is_new) wanted_.push_back({topic.topic});
        wanted_[entry->second].requested = partition;
      }
    }
  }

  Task<Result<>> read(wire::FetchRequest& request) {
    OldFetches& shard = Shard::current()->local<OldFetches>();
    // Clients without a limit of the response do not rotate their partitions, so the last ones would starve.
    const std::size_t first = exchange_.version < kFirstVersionWithoutHardLimit ? shard.next_start() : 0;
    request.topics.clear();
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
      const WantedPartition& one = wanted_[(first + i) % wanted_.size()];
      if (!one.needs_read) continue;
      if (request.topics.empty() || request.topics.back().topic != one.topic)
        request.topics.push_back({.topic = one.topic});
      request.topics.back().partitions.push_back(one.requested);
    }
    auto begun = co_await exchange_.begin_current(&request);
    if (!begun) co_return begun.error();
    PendingResponse finish = std::move(*begun);
    auto current = co_await finish;
    if (!current) co_return current.error();
    const Tenant* const tenant = ctx_.session().tenant;
    storage::AppendQueue& conversions = shard.conversions[tenant == nullptr ? "" : tenant->name()];
    const auto turn = co_await conversions.turn();
    wire::FetchResponse response;
    const auto decoded = co_await exchange_.read_current(std::move(*current), &response);
    if (!decoded) co_return decoded.error();
    throttle_time_ms_ = std::max(throttle_time_ms_, response.throttle_time_ms);
    co_await convert_all(response);
    co_return ok();
  }

  Task<void> convert_all(const wire::FetchResponse& response) {
    bool has_moved = false, has_more = false;
    for (const auto& topic : response.responses) {
      for (const auto& partition : topic.partitions) {
        if (ctx_.budget.is_spent(1)) co_await ctx_.budget.next();
        const auto index = indexes_.find({topic.topic, partition.partition_index});
        if (index == indexes_.end()) continue;
        WantedPartition& one = wanted_[index->second];
        const std::int64_t offset = one.requested.fetch_offset;
        co_await convert(partition, one);
        one.needs_read = one.messages.empty() && one.error == ErrorCode::NONE;
        has_news_ |= !one.needs_read;
        has_moved |= offset < one.requested.fetch_offset;
        has_more |= offset < one.requested.fetch_offset && one.requested.fetch_offset < one.high_watermark;
      }
    }
    must_read_again_ = has_room() && (has_more || (has_moved && !has_news_));
  }

  Task<void> convert(const wire::FetchResponse::PartitionData& partition, WantedPartition& one) {
    one.has_result = true;
    one.error = partition.error_code;
    one.high_watermark = partition.high_watermark;
    const bool is_readable = one.error == ErrorCode::NONE || one.error == ErrorCode::OFFSET_OUT_OF_RANGE;
    if (is_readable && stores_zstd(one.topic)) one.error = ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
    const ByteView batches = partition.records.bytes;
    const bool is_too_large = exchange_.version < kFirstVersionWithoutHardLimit &&
                              std::cmp_greater(batches.size(), one.requested.partition_max_bytes);
    if (one.error != ErrorCode::NONE || batches.empty() || is_too_large || !has_room()) co_return;
    Result<wire::OldMessages> converted;
    const std::function<void()> work = [&] {
      const std::int8_t magic = exchange_.version < kFirstVersionWithTimestamps ? 0 : 1;
      converted = wire::to_old_format(batches, magic, Offset{one.requested.fetch_offset}, decompressed_bytes_max());
    };
    co_await run_for_client(ctx_, work);
    if (!converted) {
      one.error = down_conversion_to_wire(converted.error());
      // The work that it has taken is not known.
      if (one.error != ErrorCode::UNSUPPORTED_COMPRESSION_TYPE) decompressed_bytes_ += decompressed_bytes_max() / 2;
      co_return;
    }
    OldClients::of_process().converted_fetched_records += converted->records;
    decompressed_bytes_ += converted->decompressed_bytes;
    bytes_ += converted->bytes.size();
    ctx_.decoded(converted->bytes.size());
    one.messages = std::move(converted->bytes);
    if (one.messages.empty())
      one.requested.fetch_offset = std::max(one.requested.fetch_offset, converted->end_offset.value);
  }

  bool stores_zstd(std::string_view topic) {
    const auto& own = ctx_.image().configs.of({ConfigResourceType::TOPIC, exchange_.stored_topic(topic)});
    return own_topic_value("compression.type", own) == "zstd";
  }

  std::size_t decompressed_bytes_max() const {
    return static_cast<std::size_t>(ctx_.services().config.decompressed_batch_max_bytes);
  }
  bool has_room() const { return std::cmp_less(bytes_, bytes_max_) && decompressed_bytes_ < decompressed_bytes_max(); }

  // As in Kafka, the partitions that were not admitted come last.
  wire::FetchResponse respond() {
    std::ranges::stable_partition(wanted_, [](const WantedPartition& one) {
      return one.error != ErrorCode::UNKNOWN_TOPIC_OR_PARTITION && one.error != ErrorCode::TOPIC_AUTHORIZATION_FAILED;
    });
    wire::FetchResponse response{.throttle_time_ms = throttle_time_ms_};
    for (const WantedPartition& one : wanted_) {
      if (!one.has_result) continue;  // A quota is exceeded.
      if (response.responses.empty() || response.responses.back().topic != one.topic)
        response.responses.push_back({.topic = one.topic});
      const bool has_error = one.error != ErrorCode::NONE;
      response.responses.back().partitions.push_back({.partition_index = one.requested.partition,
                                                      .error_code = one.error,
                                                      .high_watermark = has_error ? -1 : one.high_watermark,
                                                      .records = wire::Records::of(one.messages)});
    }
    return response;
  }

  OldExchange& exchange_;
  RequestContext& ctx_;
  const std::int32_t bytes_max_ = std::min(kOldFetchBytesMax, ctx_.session().held_records_bytes_max);
  std::vector<WantedPartition> wanted_;
  std::map<std::pair<std::string_view, std::int32_t>, std::size_t> indexes_;
  bool has_news_ = false;  // A partition has messages or an error, so the client should not wait.
  bool must_read_again_ = false;
  std::size_t bytes_ = 0, decompressed_bytes_ = 0;
  std::int32_t throttle_time_ms_ = 0;
};

}  // namespace

PendingResponse serve_old_fetch(OldExchange& exchange, ByteView body) {
  OldFetch fetch(exchange);
  co_return co_await fetch.serve(body);
}

}  // namespace muir::server
