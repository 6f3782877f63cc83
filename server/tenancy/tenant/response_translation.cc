#include <algorithm>

#include "server/tenancy/tenant/error_message.h"
#include "server/tenancy/tenant/member_metadata.h"
#include "server/tenancy/tenant/name_pattern.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/base/ids.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

using wire::Entity;
using wire::EntityKind;

bool has_error_code(const wire::StructTable& table) {
  return std::ranges::find(table.fields, "error_code", &wire::FieldTable::name) != table.fields.end();
}

class ResponseTranslation final : public wire::EntityVisitor {
 public:
  explicit ResponseTranslation(TranslationState& state) : state_(state), tenant_(state.tenant()) {}

  void text(const Entity& entity, std::string_view& value) override {
    switch (entity.kind) {
      case EntityKind::topic_name:
        if (!is_invalid_name(value)) remove_prefix(entity, value);
        return;
      case EntityKind::transactional_id:
        if (!value.empty()) remove_prefix(entity, value);
        return;
      case EntityKind::group:
      case EntityKind::coordinator_key:
        return remove_prefix(entity, value);
      case EntityKind::topic_regex:
        value = state_.keep(to_client_pattern(tenant_.prefix(), value));
        return;
      case EntityKind::config_resource_name:
        return config_resource(entity, value);
      case EntityKind::config_value:
        return config_value(entity.selector.text.value_or(""), value);
      case EntityKind::error_message:
        if (!value.empty()) value = state_.keep(to_client_message(state_, value));
        return;
      case EntityKind::cluster_id:
        if (!value.empty()) value = state_.keep(tenant_.cluster_id());
        return;
      case EntityKind::host:
        return host(entity, value);
      case EntityKind::rack:
        if (!tenant_.settings().shows_racks) entity.set_null();
        return;
      default:
        return;
    }
  }

  void uuid(const Entity& entity, Uuid& value) override {
    if (entity.kind == EntityKind::directory_id) value = kZeroUuid;
    if (entity.kind != EntityKind::topic_id) return;
    state_.last_topic_id = value;
    value = state_.session.topic_ids().to_client(value);
  }

  // Old versions do not name the protocol.  So these bytes count as those of consumers if they have a stored name.
  void bytes(const Entity& entity, ByteView& value) override {
    const bool is_of_consumers = entity.selector.text == "consumer";
    if (!is_of_consumers && as_text(value).find(tenant_.prefix()) == std::string_view::npos) return;
    if (auto translated = translate_member_metadata(entity.kind, value, *this))
      value = as_bytes(state_.keep(std::move(*translated)));
  }

  void number(const Entity& entity, std::int64_t& value) override {
    const auto id = static_cast<std::int32_t>(value);
    if (entity.kind == EntityKind::fetch_session && id != 0) state_.session.add_fetch_session(id);
    if (entity.kind != EntityKind::node_id) return;
    last_node_ = kNoNode.value;
    if (id < 0) return;
    // A broker has no number in the first moments after it has registered.
    value = last_node_ = number_of(state_, id).value_or(kNoNode.value);
    if (value == kNoNode.value && entity.field->array != nullptr) entity.drop();
  }

  void null(const Entity&) override {}

 private:
  // A name without the prefix belongs to somebody else, and is removed with everything that is said about it.
  void remove_prefix(const Entity& entity, std::string_view& name) const {
    if (const auto found = state_.shortened_names.find(name); found != state_.shortened_names.end()) {
      name = found->second;
      return;
    }
    const bool is_own = tenant_.owns(name);
    name = is_own ? name.substr(tenant_.prefix().size()) : std::string_view();
    if (!is_own) entity.drop();
  }

  void config_resource(const Entity& entity, std::string_view& name) {
    if (name.empty()) return;
    const auto id = names_a_node(entity.selector) ? parse_java_integer<std::int32_t>(name) : std::nullopt;
    if (!id) return remove_prefix(entity, name);
    if (*id < 0) return;
    const auto number = number_of(state_, *id);
    name = state_.keep(std::to_string(number.value_or(kNoNode.value)));
    if (!number) entity.drop();
  }

  void config_value(std::string_view key, std::string_view& value) const {
    if (key == kDeadLetterTopicKey) value = tenant_.owns(value) ? tenant_.to_client(value) : std::string_view();
    // The operator's tools set these lists of node ids while replicas move.  A tenant could not copy them.
    if (key.ends_with(".replication.throttled.replicas")) value = {};
  }

  // Every struct with a host has the id of the node before it.
  void host(const Entity& entity, std::string_view& value) {
    if (last_node_ == kNoNode.value) {
      value = {};
      if (!has_error_code(*entity.structure)) entity.drop();
      return;
    }
    const std::string& own = tenant_.settings().advertised_host;
    if (!own.empty() && !value.empty()) value = state_.keep(host_of_node(own, last_node_));
  }

  TranslationState& state_;
  const Tenant& tenant_;
  std::int32_t last_node_ = kNoNode.value;  // As the client sees it.
};

}  // namespace

void translate_response(TranslationState& state, const wire::MessageTable& table, std::int16_t version, void* message) {
  ResponseTranslation translation(state);
  wire::visit_entities(table, version, message, translation);
}

}  // namespace muir::server
