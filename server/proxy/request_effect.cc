#include "server/proxy/request_effect.h"

#include <algorithm>
#include <initializer_list>

#include "wire/codec/reader.h"
#include "wire/schema/metadata_request.h"

namespace muir::server {
namespace {

bool is_api_among(wire::ApiKey api, std::initializer_list<wire::ApiKey> apis) {
  return std::ranges::find(apis, api) != apis.end();
}

}  // namespace

bool may_create_topics(std::int16_t version, ByteView body) {
  constexpr std::size_t kDecodedBytesMax = 64 << 10;
  wire::MetadataRequest request;
  wire::Reader reader(body, kDecodedBytesMax);
  if (!decode(reader, version, request)) return true;
  return request.allow_auto_topic_creation && request.topics && !request.topics->empty();
}

// Clients do not repeat asynchronous commits or records with acks=0, and some do not repeat changes of topics.  The
// other requests of these lists can precede them on a connection.
RelayTarget relay_target_of(wire::ApiKey api, bool has_response) {
  using enum wire::ApiKey;
  if (api == PRODUCE) return has_response ? RelayTarget::nobody : RelayTarget::leaders;
  if (is_api_among(api, {OFFSET_COMMIT, LEAVE_GROUP, HEARTBEAT, CONSUMER_GROUP_HEARTBEAT, STREAMS_GROUP_HEARTBEAT}))
    return RelayTarget::group_coordinator;
  if (is_api_among(api, {METADATA, CREATE_TOPICS, DELETE_TOPICS, CREATE_PARTITIONS, CREATE_ACLS, DELETE_ACLS}))
    return RelayTarget::any_broker;
  return RelayTarget::nobody;
}

}  // namespace muir::server
