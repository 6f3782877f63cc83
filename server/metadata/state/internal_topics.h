#pragma once

#include <cstdint>

#include "server/metadata/image/topic_name.h"

namespace muir::server {

inline const StoredTopic kOffsetsTopic{"__consumer_offsets"};
inline const StoredTopic kTransactionStateTopic{"__transaction_state"};
inline const StoredTopic kCoordinatorTopics[] = {kOffsetsTopic, kTransactionStateTopic,
                                                 StoredTopic{"__share_group_state"}};
inline const StoredTopic kTenantsTopic{"__muir_tenants"};                  // An ordinary topic for Kafka.
inline constexpr const char* kProxyTenantsTopic = "__muir_proxy_tenants";  // The default name.  An ordinary topic.
inline constexpr const char* kSchemasTopic = "_schemas";  // Each tenant has its own, which is an ordinary topic.

// Returns whether only Kafka itself writes to the topic; clients may read it.
inline bool is_internal_topic(StoredTopicView topic) {
  return topic.name == "__consumer_offsets" || topic.name == "__transaction_state" ||
         topic.name == "__share_group_state";
}

// Returns whether Muir keeps its own state in the topic.  Clients see it as internal, and no pattern matches it.
inline bool is_muir_topic(StoredTopicView topic) { return topic.name.starts_with("__muir_"); }

// With this tagged field of a Fetch, `muir cluster verify` may read the topic of the tenants.  It prints no record.
inline constexpr std::uint32_t kVerifyingFetchTag = 10'190;

}  // namespace muir::server
