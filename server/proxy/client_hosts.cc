#include "server/proxy/client_hosts.h"

#include "wire/codec/visit_entities.h"
#include "wire/schema/api_key.h"

namespace muir::server {
namespace {

using wire::Entity;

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

}  // namespace

void hide_client_hosts(const wire::MessageTable& table, std::int16_t version, void* response) {
  const auto api = static_cast<wire::ApiKey>(table.api_key);
  if (api == wire::ApiKey::PRODUCE || api == wire::ApiKey::FETCH) return;  // They are frequent, and have none.
  HideClientHosts visitor;
  wire::visit_entities(table, version, response, visitor);
}

}  // namespace muir::server
