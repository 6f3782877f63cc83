#pragma once

#include "server/metadata/image/topic_name.h"

namespace muir::server {

inline const StoredTopic kOffsetsTopic{"__consumer_offsets"};
inline const StoredTopic kTransactionStateTopic{"__transaction_state"};
inline const StoredTopic kTenantsTopic{"__muir_tenants"};  // An ordinary topic for Kafka.
inline constexpr const char* kSchemasTopic = "_schemas";   // Each tenant has its own, which is an ordinary topic.

// Returns whether only Kafka itself writes to the topic; clients may read it.
inline bool is_internal_topic(StoredTopicView topic) {
  return topic.name == "__consumer_offsets" || topic.name == "__transaction_state" ||
         topic.name == "__share_group_state";
}

}  // namespace muir::server
