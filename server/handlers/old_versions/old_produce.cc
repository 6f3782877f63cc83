// Produce 0-2: the messages of each partition become one batch of format 2.  Old formats are never stored.
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "server/errors/to_wire.h"
#include "server/handlers/old_versions/old_exchange.h"
#include "server/handlers/steps/topic_lookup.h"
#include "server/request/client_names.h"
#include "server/request/large_request.h"
#include "server/request/old_clients.h"
#include "server/request/services.h"
#include "wire/record/batch_builder.h"
#include "wire/record/legacy_batch.h"
#include "wire/record/legacy_conversion.h"
#include "wire/schema/produce_request.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

// The result for a partition whose records are not passed on.
using OwnResult = std::optional<ErrorCode>;

// Stands in for records that are not passed on.  The handler then makes all its other checks, which come first.
wire::Records corrupt_batch() {
  static const OwnedBytes kBatch = [] {
    wire::BatchBuilder builder({});
    CHECK(builder.append({}));
    OwnedBytes batch = builder.build().value();
    batch.back() = ~batch.back();
    return batch;
  }();
  return wire::Records::of(kBatch);
}

bool has_no_message(const wire::Records& records) {
  const auto first = wire::BatchWalker(records.bytes).next();
  return first && !*first;
}

// Makes `records` a batch of format 2, which may be a new one in `batches`.
Task<OwnResult> convert_records(RequestContext& ctx, wire::Records& records, std::deque<OwnedBytes>& batches) {
  if (has_no_message(records)) co_return ErrorCode::NONE;
  const auto frame = wire::BatchFrame::read(records.bytes);
  if (frame && frame->is_v2()) {
    constexpr std::int16_t kFirstVersionWithZstd = 7;  // The old versions do not check the codec.
    const auto batch = wire::BatchView::parse(records.bytes);
    if (batch && batch->compression() == wire::CompressionType::zstd) ctx.api_version = kFirstVersionWithZstd;
    co_return OwnResult();
  }
  const auto first = wire::LegacyBatchView::parse(records.bytes);
  if (!first) co_return ErrorCode::CORRUPT_MESSAGE;
  Result<OwnedBytes> batch;
  const std::function<void()> convert = [&] {
    const auto bytes_max = static_cast<std::size_t>(ctx.services().config.decompressed_batch_max_bytes);
    batch = wire::to_current_format(records.bytes, bytes_max);
  };
  constexpr std::size_t kBytesOnShardMax = 16 << 10, kBytesPerMicrosecond = 256;
  if (first->compression() != wire::CompressionType::none || records.bytes.size() > kBytesOnShardMax) {
    co_await run_for_client(ctx, convert);
  } else {
    convert();
    if (ctx.budget.is_spent(1 + records.bytes.size() / kBytesPerMicrosecond)) co_await ctx.budget.next();
  }
  if (!batch) co_return up_conversion_to_wire(batch.error());
  OldClients::of_process().converted_produced_records +=
      static_cast<std::uint64_t>(wire::BatchView::parse(*batch)->record_count());
  records = wire::Records::of(batches.emplace_back(std::move(*batch)));
  co_return OwnResult();
}

// Returns an entry for each partition.  Nothing is decompressed for a client that may not write it.
Task<std::vector<OwnResult>> convert_request(RequestContext& ctx, wire::ProduceRequest& request,
                                             std::deque<OwnedBytes>& batches) {
  wire::ProduceRequest stored;
  for (const auto& topic : request.topic_data) stored.topic_data.push_back({.name = topic.name});
  Translation names = translation_for(ctx);
  names.to_stored(stored);
  if (ctx.services().authorizer.is_remote()) co_await ctx.load_verdicts(wire::ProduceRequest::table(), &stored);
  std::vector<OwnResult> results;
  for (std::size_t i = 0; i < request.topic_data.size(); ++i) {
    if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
    const StoredTopicView name(stored.topic_data[i].name);
    const bool may_write = ctx.may_see_topic(auth::Operation::WRITE, name);
    const TopicImage* const topic = ctx.image().topics.find(name);
    auto& partitions = request.topic_data[i].partition_data;
    // Without a response, an error would close the connection.
    if (request.acks == 0) std::erase_if(partitions, [](const auto& one) { return has_no_message(one.records); });
    for (auto& partition : partitions) {
      if (ctx.budget.is_spent(1)) co_await ctx.budget.next();
      OwnResult result = ErrorCode::TOPIC_AUTHORIZATION_FAILED;
      if (may_write && find_partition(topic, partition.index))
        result = co_await convert_records(ctx, partition.records, batches);
      if (result) partition.records = corrupt_batch();
      results.push_back(result);
    }
  }
  co_return results;
}

PendingResponse finish_old_produce(OldExchange& exchange, PendingResponse finish, std::vector<OwnResult> results) {
  auto current = co_await finish;
  if (!current || current->is_silent) co_return current;
  wire::ProduceResponse response;
  const auto read = co_await exchange.read_current(std::move(*current), &response);
  if (!read) co_return read.error();
  auto own = results.begin();
  for (auto& topic : response.responses) {
    for (auto& partition : topic.partition_responses) {
      const OwnResult result = own != results.end() ? *own++ : OwnResult();
      if (partition.error_code == ErrorCode::CORRUPT_MESSAGE && result) partition.error_code = *result;
    }
  }
  co_return co_await exchange.encode(&response);
}

}  // namespace

Task<Result<PendingResponse>> begin_old_produce(OldExchange& exchange, ByteView body) {
  wire::ProduceRequest request;
  const auto decoded = co_await exchange.decode(body, &request);
  if (!decoded) co_return decoded.error();
  std::deque<OwnedBytes> batches;
  std::vector<OwnResult> results = co_await convert_request(exchange.ctx, request, batches);
  auto begun = co_await exchange.begin_current(&request);
  if (!begun) co_return begun.error();
  co_return finish_old_produce(exchange, std::move(*begun), std::move(results));
}

}  // namespace muir::server
