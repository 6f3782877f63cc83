#include "server/proxy/address_rewrite.h"

#include <algorithm>
#include <utility>

#include "wire/codec/error_code.h"
#include "wire/codec/visit_entities.h"
#include "wire/schema/api_key.h"
#include "wire/schema/fetch_response.h"
#include "wire/schema/metadata_response.h"
#include "wire/schema/produce_response.h"

namespace muir::server {
namespace {

using wire::Entity;
using wire::EntityKind;

constexpr std::string_view kHiddenClientHost = "/0.0.0.0";

bool has_host(const wire::StructTable& table, std::int16_t version) {
  return table.names_entities && std::ranges::any_of(table.fields, [version](const wire::FieldTable& field) {
           if (!field.versions.contains(version)) return false;
           return field.kind == EntityKind::host || (field.structure != nullptr && has_host(*field.structure, version));
         });
}

// Returns the field `name` of a struct whose type is known only by its table, or null if `version` has no such field.
// The field has the type T in every schema.
template <class T>
T* find_field(const wire::StructTable& table, std::int16_t version, void* object, std::string_view name) {
  const auto field = std::ranges::find(table.fields, name, &wire::FieldTable::name);
  if (field == table.fields.end() || !field->versions.contains(version)) return nullptr;
  return reinterpret_cast<T*>(static_cast<std::byte*>(object) + field->offset);
}

// In every schema the id of a node comes before its host, and the port after it.
class AddressRewrite final : public wire::EntityVisitor {
 public:
  AddressRewrite(std::int16_t version, const BrokerAddresses& addresses, RemoteCluster* cluster)
      : version_(version), addresses_(addresses), cluster_(cluster) {}

  void text(const Entity& entity, std::string_view& value) override {
    if (entity.kind != EntityKind::host) return;
    upstream_host_ = std::exchange(value, {});
    if (upstream_host_.empty()) return;  // It stands beside an error.
    outcome.is_changed = true;
    auto address = addresses_.advertised(node_);
    port_ = address ? address->port : 0;
    if (!address) return leave_out(entity);
    value = outcome.hosts.emplace_front(std::move(address->host));
  }

  void number(const Entity& entity, std::int64_t& value) override {
    if (entity.kind == EntityKind::node_id) node_ = NodeId{static_cast<std::int32_t>(value)};
    if (entity.kind != EntityKind::port || upstream_host_.empty()) return;
    if (cluster_ != nullptr) cluster_->learn(node_, upstream_host_, value);
    value = port_ == 0 && entity.field->type == wire::FieldType::int32 ? -1 : port_;
  }

  void uuid(const Entity&, Uuid&) override {}
  void bytes(const Entity&, ByteView&) override {}
  void null(const Entity&) override {}

  RewrittenAddresses outcome;

 private:
  void leave_out(const Entity& host) {
    if (cluster_ != nullptr && node_.value >= 0) outcome.unlisted = node_;
    auto* const error = find_field<wire::ErrorCode>(*host.structure, version_, host.object, "error_code");
    if (error == nullptr) return host.drop();
    *find_field<std::int32_t>(*host.structure, version_, host.object, "node_id") = kNoNode.value;
    if (*error == wire::ErrorCode::NONE) *error = wire::ErrorCode::COORDINATOR_NOT_AVAILABLE;
  }

  const std::int16_t version_;
  const BrokerAddresses& addresses_;
  RemoteCluster* const cluster_;  // Null if the addresses are not those of brokers.
  NodeId node_ = kNoNode;
  std::string_view upstream_host_;
  std::uint16_t port_ = 0;  // 0: the node has no address in the proxy.
};

class HideClientHosts final : public wire::EntityVisitor {
 public:
  // The endpoints of Kafka Streams have the same kind under another name.  They come from the tenant's own clients.
  void text(const Entity& entity, std::string_view& value) override {
    if (entity.kind == wire::EntityKind::client_host && entity.field->name == "client_host") value = kHiddenClientHost;
  }
  void uuid(const Entity&, Uuid&) override {}
  void bytes(const Entity&, ByteView&) override {}
  void number(const Entity&, std::int64_t&) override {}
  void null(const Entity&) override {}
};

// Produce and Fetch are frequent, and have addresses only if a leader has changed (KIP-951).
bool has_no_endpoints(const wire::MessageTable& table, const void* response) {
  if (&table == &wire::ProduceResponse::table()) {
    return static_cast<const wire::ProduceResponse*>(response)->node_endpoints.empty();
  }
  return &table == &wire::FetchResponse::table() &&
         static_cast<const wire::FetchResponse*>(response)->node_endpoints.empty();
}

}  // namespace

bool can_have_addresses(const wire::MessageTable& table, std::int16_t version) {
  return has_host(*table.body, version);
}

RewrittenAddresses rewrite_addresses(const wire::MessageTable& table, std::int16_t version, void* response,
                                     const BrokerAddresses& addresses, RemoteCluster& cluster) {
  if (has_no_endpoints(table, response) || !can_have_addresses(table, version)) return {};
  // A node that is broker and controller has the same id in both roles, and DescribeQuorum has the controller's port.
  const bool is_of_controllers = table.api_key == static_cast<std::int16_t>(wire::ApiKey::DESCRIBE_QUORUM);
  if (&table == &wire::MetadataResponse::table())
    cluster.remove_retired_brokers(*static_cast<const wire::MetadataResponse*>(response));
  AddressRewrite rewrite(version, addresses, is_of_controllers ? nullptr : &cluster);
  wire::visit_entities(table, version, response, rewrite);
  return std::move(rewrite.outcome);
}

void hide_client_hosts(const wire::MessageTable& table, std::int16_t version, void* response) {
  const auto api = static_cast<wire::ApiKey>(table.api_key);
  if (api == wire::ApiKey::PRODUCE || api == wire::ApiKey::FETCH) return;  // They are frequent, and have none.
  HideClientHosts visitor;
  wire::visit_entities(table, version, response, visitor);
}

}  // namespace muir::server
