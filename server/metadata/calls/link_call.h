#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <boost/json/value.hpp>

#include "server/metadata/calls/link_error.h"
#include "server/metadata/calls/private_calls.h"
#include "wire/base/kept_texts.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

// Tools, proxies and brokers talk about links by IncrementalAlterConfigs 1, with a resource type that Kafka does not
// have.  A tagged field carries JSON (server/metadata/calls/private-calls.md).
namespace muir::server {

inline constexpr std::int8_t kLinkResourceType = 76;
inline constexpr std::size_t kLinkBodyBytesMax = 64 << 20;
inline constexpr std::string_view kLinkChangeVerb = "change";  // Only controllers serve it.
// Released nodes have no error code for a call that they do not know, so these texts are part of the protocol.
inline constexpr std::string_view kUnknownToBroker = "A broker does not serve this request about a link.";
inline constexpr std::string_view kUnknownToController = "Send requests about links to a broker.";

struct LinkCall {
  std::string link;
  std::string verb;
  boost::json::value body;
  std::int64_t metadata_end = 0;  // The broker first applies its metadata log up to this offset.
};
using LinkReply = LinkResult<boost::json::value>;

LinkResult<> check_link_name(std::string_view name);

inline PrivateCall find_link_call(std::string_view verb) {
  return find_private_call(PrivateCall::Carrier::alter_link, verb);
}

// The request views `texts`.
wire::IncrementalAlterConfigsRequest make_link_request(const LinkCall& call, KeptTexts& texts);

// Returns the verb if the request is a call.  Does not parse the body, so that the caller can be authorized first.
std::optional<std::string_view> link_verb_of(const wire::IncrementalAlterConfigsRequest& request);
LinkResult<LinkCall> read_link_request(const wire::IncrementalAlterConfigsRequest& request);

// The response views `texts`.
wire::IncrementalAlterConfigsResponse make_link_response(std::string_view link, const LinkReply& reply,
                                                         KeptTexts& texts);

// Fails with a final error if the node does not know links.
LinkReply read_link_response(const wire::IncrementalAlterConfigsResponse& response);

}  // namespace muir::server
