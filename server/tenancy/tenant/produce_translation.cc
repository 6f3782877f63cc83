#include "server/tenancy/tenant/produce_translation.h"

namespace muir::server {
namespace {

constexpr std::int16_t kFirstVersionWithTopicIds = 13;

static_assert(wire::ProduceRequest::kVersions.max == 13, "A new version may have more fields to translate.");

bool has_only_offsets(const wire::ProduceResponse::TopicProduceResponse& topic) {
  for (const auto& partition : topic.partition_responses) {
    if (partition.error_message || !partition.record_errors.empty() || partition.current_leader.leader_id >= 0)
      return false;
  }
  return true;
}

// Gives the topics their stored names, or returns false.  A failure undoes the earlier changes.
bool add_prefixes(TenantSession& session, wire::ProduceRequest& request) {
  for (auto topic = request.topic_data.begin(); topic != request.topic_data.end(); ++topic) {
    const std::string_view stored = is_invalid_name(topic->name) ? "" : session.keep_with_prefix(topic->name);
    if (stored.empty()) {
      for (auto done = request.topic_data.begin(); done != topic; ++done)
        done->name.remove_prefix(session.tenant->prefix().size());
      return false;
    }
    topic->name = stored;
  }
  return true;
}

}  // namespace

bool try_to_stored(TenantSession& session, std::int16_t version, wire::ProduceRequest& request) {
  std::string_view transactional_id;
  if (request.transactional_id) {
    if (!request.transactional_id->empty()) transactional_id = session.keep_with_prefix(*request.transactional_id);
    if (transactional_id.empty()) return false;
  }
  if (version >= kFirstVersionWithTopicIds) {
    for (auto& topic : request.topic_data) topic.topic_id = session.topic_ids().to_stored(topic.topic_id);
  } else if (!add_prefixes(session, request)) {
    return false;
  }
  if (request.transactional_id) request.transactional_id = transactional_id;
  return true;
}

bool try_to_client(TenantSession& session, std::int16_t version, wire::ProduceResponse& response) {
  const bool has_ids = version >= kFirstVersionWithTopicIds;
  if (!response.node_endpoints.empty()) return false;
  for (const auto& topic : response.responses)
    if (!has_only_offsets(topic) || !(has_ids || session.tenant->owns(topic.name))) return false;
  for (auto& topic : response.responses) {
    if (has_ids) {
      topic.topic_id = session.topic_ids().to_client(topic.topic_id);
    } else {
      topic.name.remove_prefix(session.tenant->prefix().size());
    }
  }
  return true;
}

}  // namespace muir::server
