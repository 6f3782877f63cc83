#pragma once

#include <cstdint>
#include <forward_list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/tenancy/tenant/tenant_session.h"
#include "wire/codec/visit_entities.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The part of a Translation that both directions share.
struct TranslationState {
  // Limits the patterns and the unknown nodes of a request, because both lists are searched linearly.
  static constexpr std::size_t kRememberedMax = 64;

  TranslationState(TenantSession& of, wire::ApiKey key) : session(of), api(key) {}

  const Tenant& tenant() const { return *session.tenant; }
  std::string_view keep(std::string text) { return texts.emplace_front(std::move(text)); }

  TenantSession& session;
  const wire::ApiKey api;
  std::forward_list<std::string> texts;
  std::vector<std::pair<std::string_view, std::string_view>> patterns;  // As stored, and as the client has sent them.
  std::map<std::string_view, std::string_view> shortened_names;         // The same, for names too long with the prefix.
  std::vector<Uuid> topic_ids;                                          // The request's ids, as stored.  Sorted.
  Uuid last_topic_id;                       // The last one that was visited in the response, as stored.
  std::vector<std::int32_t> unknown_nodes;  // Numbers without a node.  Element i is stored as stand_in_for(i).

  // Returns a node id that no broker has in practice.
  static std::int32_t stand_in_for(std::size_t index) { return INT32_MAX - static_cast<std::int32_t>(index); }
};

// Kafka's ConfigResource.Type.
inline bool names_a_node(const wire::Selector& config_type) {
  constexpr std::int64_t kBroker = 4, kBrokerLogger = 8;
  return config_type.number == kBroker || config_type.number == kBrokerLogger;
}

// The one configuration key whose value is the name of a topic (KIP-1191).
inline constexpr std::string_view kDeadLetterTopicKey = "errors.deadletterqueue.topic.name";

// Returns the number by which the client knows a node, or by which it has named one that does not exist.
std::optional<std::int32_t> number_of(const TranslationState& state, std::int32_t node_id);

// The two directions.  `message` is an object of the table's type.
void translate_request(TranslationState& state, const wire::MessageTable& table, std::int16_t version, void* message);
void translate_response(TranslationState& state, const wire::MessageTable& table, std::int16_t version, void* message);

}  // namespace muir::server
