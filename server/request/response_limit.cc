#include "server/request/response_limit.h"

#include <algorithm>

#include "server/errors/handler_errc.h"
#include "server/metadata/image/topic_rules.h"
#include "server/request/response_memory.h"
#include "server/request/response_size.h"
#include "server/request/services.h"
#include "wire/schema/fetch_request.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

// Results up to so many times the memory of the request are in proportion to it, and that memory has a limit for each
// principal already.  So other large responses cannot keep a broker from sending a large request.
constexpr std::size_t kResultsToRequest = 8;

bool is_on_data_path(wire::ApiKey api) {
  using enum wire::ApiKey;
  return api == PRODUCE || api == FETCH || api == SHARE_FETCH || api == SHARE_ACKNOWLEDGE;
}

// A Fetch copies the name of a topic for each partition.  That is in proportion unless no topic can have the name.
bool is_fetch_of_long_name(const wire::MessageTable& table, const void* request) {
  if (&table != &wire::FetchRequest::table()) return false;
  const auto& fetch = *static_cast<const wire::FetchRequest*>(request);
  const auto is_long = [](const auto& topic) { return topic.topic.size() > kTopicNameBytesMax; };
  return std::ranges::any_of(fetch.topics, is_long) || std::ranges::any_of(fetch.forgotten_topics_data, is_long);
}

}  // namespace

Result<> reserve_results(RequestContext& ctx, const wire::MessageTable& table, const void* request,
                         std::size_t decoded_bytes) {
  if (decoded_bytes == 0 || (is_on_data_path(ctx.api_key) && !is_fetch_of_long_name(table, request))) return ok();
  const std::size_t bytes = bytes_of_results(*table.body, request);
  const std::size_t limit = ResponseMemory::bytes_max(ctx);
  const std::size_t in_proportion = ResponseMemory::kUnsharedBytes + kResultsToRequest * decoded_bytes;
  if (bytes <= std::min(limit, in_proportion)) return ok();
  if (!has_list_of_results(*wire::find_response(ctx.api_key)->body)) return ok();
  if (bytes > limit) return HandlerErrc::response_too_large;
  ResponseMemory& memory = ResponseMemory::make(ctx);
  memory.add(bytes);
  if (!memory.has_room()) return HandlerErrc::response_too_large;
  return ok();
}

Result<> check_response_size(RequestContext& ctx, const wire::MessageTable& table, const void* response) {
  if (is_on_data_path(ctx.api_key)) return ok();
  // A response may repeat what a client has sent, such as the metadata of the members of a group.
  const auto request_bytes_max = static_cast<std::size_t>(ctx.services().config.socket_request_max_bytes);
  if (text_bytes(*table.body, response) <= ResponseMemory::bytes_max(ctx) + request_bytes_max) return ok();
  return HandlerErrc::response_too_large;
}

}  // namespace muir::server
