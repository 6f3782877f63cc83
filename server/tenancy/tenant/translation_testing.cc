#include "server/tenancy/tenant/translation_testing.h"

#include <set>
#include <utility>

#include <fmt/format.h>

#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/member_metadata.h"
#include "server/tenancy/tenant/translation.h"
#include "server/tenancy/tenant/translation_state.h"
#include "wire/base/check.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

using wire::Entity;
using wire::EntityKind;

struct Value {
  EntityKind kind;
  std::string text;  // A node id is written in decimal digits.
};

// Lists the texts and node ids of a message, including the names in the bytes of the consumer protocol.
class Values final : public wire::EntityVisitor {
 public:
  static std::vector<Value> of(wire::AnyMessage& message, std::int16_t version) {
    Values values(message.table().type == wire::MessageType::request);
    wire::visit_entities(message.table(), version, message.get(), values);
    return std::move(values.all_);
  }

  void text(const Entity& entity, std::string_view& value) override {
    const bool is_node = entity.kind == EntityKind::config_resource_name && names_a_node(entity.selector) &&
                         parse_java_integer<std::int32_t>(value);
    const bool is_topic = entity.kind == EntityKind::config_value && entity.selector.text == kDeadLetterTopicKey;
    all_.push_back({is_node    ? EntityKind::node_id
                    : is_topic ? EntityKind::topic_name
                               : entity.kind,
                    std::string(value)});
  }
  void bytes(const Entity& entity, ByteView& value) override {
    // A coordinator may read any bytes of a request that names no protocol.
    if (entity.selector.text.value_or(is_request_ ? "consumer" : "") == "consumer")
      translate_member_metadata(entity.kind, value, *this);
  }
  void number(const Entity& entity, std::int64_t& value) override {
    if (entity.kind == EntityKind::node_id) all_.push_back({entity.kind, std::to_string(value)});
  }
  void uuid(const Entity&, Uuid&) override {}
  void null(const Entity&) override {}

 private:
  explicit Values(bool is_request) : is_request_(is_request) {}

  const bool is_request_;
  std::vector<Value> all_;
};

bool is_name(EntityKind kind) {
  return kind == EntityKind::topic_name || kind == EntityKind::group || kind == EntityKind::transactional_id ||
         kind == EntityKind::coordinator_key || kind == EntityKind::config_resource_name;
}

bool is_without_owner(const Value& name) {
  return name.kind == EntityKind::topic_name ? is_invalid_name(name.text) : name.text.empty();
}

bool is_confined(const Tenant& tenant, const Value& stored) {
  if (is_name(stored.kind)) return tenant.owns(stored.text) || is_without_owner(stored);
  if (stored.kind == EntityKind::topic_regex || stored.kind == EntityKind::transactional_id_regex)
    return stored.text.empty() || stored.text.starts_with(tenant.prefix() + "(?:");
  if (stored.kind != EntityKind::node_id) return true;
  const std::int32_t id = *parse_java_integer<std::int32_t>(stored.text);
  return id < 0 || tenant.nodes().number_of(id) ||
         id >= TranslationState::stand_in_for(TranslationState::kRememberedMax);
}

bool is_visible(const Tenant& tenant, const std::set<std::string>& stored_texts, const Value& shown) {
  if (is_name(shown.kind)) return stored_texts.contains(tenant.prefix() + shown.text) || is_without_owner(shown);
  if (shown.kind == EntityKind::cluster_id) return shown.text.empty() || shown.text == tenant.cluster_id();
  if (shown.kind == EntityKind::node_id)
    return *parse_java_integer<std::int32_t>(shown.text) <= tenant.nodes().last_number();
  return shown.kind != EntityKind::rack;
}

}  // namespace

std::shared_ptr<const Tenant> make_tenant(std::string_view name, ConfigMap settings) {
  settings.emplace("secret", "the secret of a test");
  auto parsed = TenantSettings::parse(name, settings);
  CHECK(parsed);
  auto nodes = std::make_shared<NodeNumbers>();
  nodes->set(kFirstNodeId, 1);
  nodes->set(kSecondNodeId, 2);
  return std::make_shared<Tenant>(Tenant::Parts{std::move(*parsed), std::make_shared<MetadataImage>(), std::move(nodes),
                                                std::make_shared<TenantUsage>()});
}

std::vector<std::string> foreign_values_after_translation(wire::AnyMessage& message, std::int16_t version) {
  static const std::shared_ptr<const Tenant> tenant = make_tenant("a");
  const wire::MessageTable& table = message.table();
  const bool is_request = table.type == wire::MessageType::request;
  std::set<std::string> before;
  for (Value& value : Values::of(message, version)) before.insert(std::move(value.text));

  TenantSession session;
  session.tenant = tenant;
  Translation translation(session, static_cast<wire::ApiKey>(table.api_key), version);
  is_request ? translation.to_stored(table, message.get()) : translation.to_client(table, message.get());

  std::vector<std::string> foreign;
  for (const Value& value : Values::of(message, version)) {
    if (is_request ? is_confined(*tenant, value) : is_visible(*tenant, before, value)) continue;
    foreign.push_back(fmt::format("{} v{}: {} '{}'", table.name, version, wire::name(value.kind), value.text));
  }
  return foreign;
}

}  // namespace muir::server
