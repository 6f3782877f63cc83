#include "server/tenancy/tenant/translation.h"

#include <algorithm>

#include "server/tenancy/tenant/produce_translation.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using wire::EntityKind;

// There is no default case, so that a new kind does not compile until it is decided here.
bool is_translatable(EntityKind kind) {
  switch (kind) {
    case EntityKind::topic_name:
    case EntityKind::topic_id:
    case EntityKind::topic_regex:
    case EntityKind::group:
    case EntityKind::transactional_id:
    case EntityKind::transactional_id_regex:
    case EntityKind::node_id:
    case EntityKind::cluster_id:
    case EntityKind::host:
    case EntityKind::rack:
    case EntityKind::error_message:
    case EntityKind::config_resource_name:
    case EntityKind::config_value:
    case EntityKind::coordinator_key:
    case EntityKind::member_subscription:
    case EntityKind::member_assignment:
    case EntityKind::fetch_session:
    // These stay as they are.  They come from the tenant's own clients, or name nothing outside of its topics.
    case EntityKind::opaque:
    case EntityKind::port:
    case EntityKind::producer_id:
    case EntityKind::directory_id:
    case EntityKind::client_id:
    case EntityKind::client_host:
    case EntityKind::client_port:
      return true;
    case EntityKind::log_dir:
    case EntityKind::principal:
    case EntityKind::principal_name:
    case EntityKind::token_id:
    case EntityKind::client_address:
    case EntityKind::acl_host:
    case EntityKind::acl_resource_name:
    case EntityKind::quota_entity_name:
    case EntityKind::embedded_request:
    case EntityKind::embedded_response:
    case EntityKind::embedded_principal:
      return false;
  }
  return false;
}

bool is_translatable(const wire::StructTable& table) {
  return std::ranges::all_of(table.fields, [](const wire::FieldTable& field) {
    return is_translatable(field.kind) && (field.structure == nullptr || is_translatable(*field.structure));
  });
}

}  // namespace

void Translation::Delete::operator()(TranslationState* state) const { delete state; }

TranslationState& Translation::state() {
  if (!state_) state_.reset(new TranslationState(*session_, api_));
  return *state_;
}

void Translation::to_stored(const wire::MessageTable& table, void* request) {
  if (!is_needed()) return;
  const bool is_produce = api_ == wire::ApiKey::PRODUCE;
  if (is_produce && try_to_stored(*session_, version_, *static_cast<wire::ProduceRequest*>(request))) return;
  translate_request(state(), table, version_, request);
}

void Translation::to_client(const wire::MessageTable& table, void* response) {
  if (!is_needed()) return;
  const bool is_produce = api_ == wire::ApiKey::PRODUCE;
  if (is_produce && try_to_client(*session_, version_, *static_cast<wire::ProduceResponse*>(response))) return;
  translate_response(state(), table, version_, response);
}

std::optional<std::int32_t> number_of(const TranslationState& state, std::int32_t node_id) {
  const auto index = static_cast<std::size_t>(std::int64_t{TranslationState::stand_in_for(0)} - node_id);
  if (index < state.unknown_nodes.size()) return state.unknown_nodes[index];
  return state.tenant().nodes().number_of(node_id);
}

bool is_translatable(wire::ApiKey api) {
  const wire::MessageTable* const request = wire::find_request(api);
  const wire::MessageTable* const response = wire::find_response(api);
  return request != nullptr && response != nullptr && is_translatable(*request->body) &&
         is_translatable(*response->body);
}

}  // namespace muir::server
