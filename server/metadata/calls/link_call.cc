#include "server/metadata/calls/link_call.h"

#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/metadata/image/topic_rules.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::uint32_t kLinkBodyTag = 7676;
constexpr std::size_t kLinkNameBytesMax = 100;
constexpr std::size_t kLinkMessageBytesMax = 8'000;
constexpr std::size_t kRegistryBodyBytesMax = 4 << 20;
constexpr std::size_t kReadingBodyBytesMax = 4 << 10;  // The parsed JSON can take many times as much memory.

LinkError body_too_large(std::size_t bytes_max) {
  return {fmt::format("A message of the link is larger than {} bytes.", bytes_max), true};
}

LinkReply read_link_body(const wire::UnknownTags& fields, std::size_t bytes_max) {
  const auto content = fields.find(kLinkBodyTag);
  if (!content) return LinkError{"A message of the link has no body.", true};
  if (content->size() > bytes_max) return body_too_large(bytes_max);
  boost::json::parse_options options;
  options.allow_invalid_utf8 = true;  // Clients choose the names of groups.
  Error error;
  boost::json::value body = boost::json::parse(as_text(*content), error, {}, options);
  if (error) return LinkError{"A message of the link is not valid JSON.", true};
  return body;
}

}  // namespace

LinkResult<> check_link_name(std::string_view name) {
  if (name.size() <= kLinkNameBytesMax && !topic_name_problem(name)) return {};
  return LinkError{fmt::format("The name of a link has 1 to {} letters, digits, '.', '_' or '-'.", kLinkNameBytesMax),
                   true};
}

wire::IncrementalAlterConfigsRequest make_link_request(const LinkCall& call, KeptTexts& texts) {
  wire::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kLinkResourceType;
  resource.resource_name = texts(call.link);
  auto& verb = resource.configs.emplace_back();
  verb.name = texts(call.verb);
  verb.value = texts(std::to_string(call.metadata_end));
  resource.unknown_tagged_fields.add(kLinkBodyTag, as_bytes(texts.keep(boost::json::serialize(call.body))));
  return request;
}

std::optional<std::string_view> link_verb_of(const wire::IncrementalAlterConfigsRequest& request) {
  if (request.validate_only || request.resources.size() != 1) return std::nullopt;
  const auto& resource = request.resources.front();
  if (resource.resource_type != kLinkResourceType || resource.configs.size() != 1) return std::nullopt;
  return resource.configs.front().name;
}

LinkResult<LinkCall> read_link_request(const wire::IncrementalAlterConfigsRequest& request) {
  const auto verb = link_verb_of(request);
  if (!verb) return LinkError{"The request is not about a link.", true};
  const auto& resource = request.resources.front();
  const PrivateCall known = find_link_call(*verb);
  if (known.kind != PrivateCall::Kind::list && known.kind != PrivateCall::Kind::salt &&
      known.kind != PrivateCall::Kind::state) {
    if (auto named = check_link_name(resource.resource_name); !named) return named.error();
  }
  const bool is_small = known.operation == auth::Operation::DESCRIBE_CONFIGS || known.kind == PrivateCall::Kind::undo;
  const std::size_t bytes_max = known.kind == PrivateCall::Kind::registry ? kRegistryBodyBytesMax : kLinkBodyBytesMax;
  auto body = read_link_body(resource.unknown_tagged_fields, is_small ? kReadingBodyBytesMax : bytes_max);
  if (!body) return body.error();
  const auto end = parse_java_integer<std::int64_t>(resource.configs.front().value.value_or(""));
  return LinkCall{std::string(resource.resource_name), std::string(*verb), std::move(*body), end.value_or(0)};
}

wire::IncrementalAlterConfigsResponse make_link_response(std::string_view link, const LinkReply& reply,
                                                         KeptTexts& texts) {
  std::string body = reply ? boost::json::serialize(*reply) : std::string();
  if (body.size() > kLinkBodyBytesMax) return make_link_response(link, body_too_large(kLinkBodyBytesMax), texts);
  wire::IncrementalAlterConfigsResponse response;
  auto& result = response.responses.emplace_back();
  result.resource_type = kLinkResourceType;
  result.resource_name = texts(link);
  if (reply) {
    result.unknown_tagged_fields.add(kLinkBodyTag, as_bytes(texts.keep(std::move(body))));
  } else {
    result.error_code = reply.error().is_final ? ErrorCode::INVALID_CONFIG : ErrorCode::REQUEST_TIMED_OUT;
    result.error_message = texts(reply.error().message.substr(0, kLinkMessageBytesMax));
  }
  return response;
}

LinkReply read_link_response(const wire::IncrementalAlterConfigsResponse& response) {
  if (response.responses.size() != 1) return LinkError{"The response is not about one link.", true};
  const auto& result = response.responses.front();
  const ErrorCode code = result.error_code;
  if (code == ErrorCode::NONE) return read_link_body(result.unknown_tagged_fields, kLinkBodyBytesMax);
  if (code == ErrorCode::INVALID_REQUEST || code == ErrorCode::UNSUPPORTED_VERSION) {
    return LinkError{
        .message =
            "The node does not support links. They need this release of Muir on all brokers and controllers, and a "
            "listener without tenants.",
        .is_final = true,
        .is_unsupported = true};
  }
  const std::string_view message = result.error_message.value_or("").substr(0, kLinkMessageBytesMax);
  return LinkError{std::string(message.empty() ? wire::name(code) : message),
                   code == ErrorCode::INVALID_CONFIG || code == ErrorCode::CLUSTER_AUTHORIZATION_FAILED,
                   code == ErrorCode::INVALID_CONFIG, message == kUnknownToBroker || message == kUnknownToController};
}

}  // namespace muir::server
