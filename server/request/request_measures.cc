#include "server/request/request_measures.h"

#include <algorithm>

#include "server/request/services.h"
#include "server/runtime/metrics/shard_metrics.h"
#include "wire/codec/error_code.h"
#include "wire/codec/table.h"

namespace muir::server {
namespace {

void count_error(RequestMeasures& measures, std::int16_t code) {
  const auto known = std::ranges::find(measures.errors, code, [](const auto& entry) { return entry.first; });
  if (known == measures.errors.end()) {
    measures.errors.emplace_back(code, 1);
  } else {
    ++known->second;
  }
}

// Objects of one structure, at equal distances.
struct Objects {
  std::byte* first;
  std::size_t count = 1;
  std::size_t distance = 0;
};

// Looks at each field once for all objects, because most fields have no error code.
void count_errors_in(RequestMeasures& measures, const wire::StructTable& table, Objects objects, std::int16_t version) {
  if (objects.count == 0) return;
  for (const wire::FieldTable& field : table.fields) {
    const bool is_error = field.type == wire::FieldType::int16 && field.name.ends_with("error_code");
    if ((!is_error && field.structure == nullptr) || !field.versions.contains(version)) continue;
    if (!is_error && field.optional == nullptr && field.array == nullptr) {
      const Objects members{objects.first + field.offset, objects.count, objects.distance};
      count_errors_in(measures, *field.structure, members, version);
      continue;
    }
    for (std::size_t i = 0; i < objects.count; ++i) {
      void* value = objects.first + i * objects.distance + field.offset;
      if (field.optional != nullptr) value = field.optional->find(value);
      if (value == nullptr) continue;
      if (is_error) {
        count_error(measures, static_cast<std::int16_t>(*static_cast<wire::ErrorCode*>(value)));
        continue;
      }
      Objects inner{static_cast<std::byte*>(value)};
      if (const wire::ArrayOps* const array = field.array)
        inner = {static_cast<std::byte*>(array->elements(value)), array->count(value), array->element_size};
      count_errors_in(measures, *field.structure, inner, version);
    }
  }
}

// Returns whether all of a request's time counts as waiting: for its group, for records, or for metadata.
bool mostly_waits(RequestContext& ctx) {
  using enum wire::ApiKey;
  return ctx.api_key == JOIN_GROUP || ctx.api_key == SYNC_GROUP || ctx.api_key == SHARE_FETCH ||
         (ctx.api_key == FETCH && ctx.session().is_controller_listener);
}

}  // namespace

void RequestContext::count_errors(const wire::MessageTable& table, const void* response) {
  // The table has no functions for constant objects.  Nothing is written.
  count_errors_in(*measures, *table.body, {static_cast<std::byte*>(const_cast<void*>(response))}, api_version);
}

void record_request(RequestContext& ctx, EncodedResponse& response) {
  using enum RequestMeasure;
  const RequestMeasures& measures = *ctx.measures;
  const RequestKind kind{static_cast<std::int16_t>(ctx.api_key), measures.is_from_follower};
  ShardMetrics& shard = *shard_metrics();
  RequestMetrics& metrics = shard.requests[kind];
  // ApiVersions accepts every version, and a client must not create a series for each.
  ++metrics.by_version[ctx.is_version_unsupported ? std::int16_t{0} : ctx.api_version];
  for (const auto& [code, count] : measures.errors) metrics.by_error[code] += count;
  const Instant now = ctx.services().clock.now();
  const auto waited = mostly_waits(ctx) ? now - measures.began : measures.waited;
  metrics.measures[request_queue].add(microseconds_of(measures.began - measures.noticed));
  metrics.measures[local].add(microseconds_of(now - measures.began - waited));
  metrics.measures[remote].add(microseconds_of(waited));
  metrics.measures[throttle].add(microseconds_of(std::max(ctx.session().muted_until, now) - now));
  metrics.measures[bytes].add(ctx.request_bytes);
  metrics.measures[temporary_bytes].add(measures.temporary_bytes);

  constexpr std::size_t kSizeBytes = 4;
  ChannelMetrics& listener = shard.listener(ctx.session().listener_name);
  listener.received_bytes.add(ctx.request_bytes + kSizeBytes);
  if (response.is_silent) return metrics.measures[total].add(microseconds_of(now - measures.noticed));
  listener.sent_bytes.add(response.writer.size() + kSizeBytes);
  response.timing = {&metrics, measures.noticed, now};
}

}  // namespace muir::server
