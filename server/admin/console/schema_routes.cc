#include <boost/json/serialize.hpp>

#include "server/admin/console/api_call.h"
#include "server/client/admin/tenant_client.h"
#include "server/client/schemas/schema_registry.h"
#include "server/client/schemas/subjects.h"
#include "server/metadata/state/protections.h"
#include "wire/codec/json_members.h"

namespace muir::server::console {

namespace {

using operations::JsonResult;

JsonResult list_schemas(ApiCall& call) {
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return list_subjects(RegistryClient(call.cluster), false);
}

JsonResult describe_schema(ApiCall& call) {
  const std::string version = call.arguments.text("version").value_or("latest");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return describe_subject(RegistryClient(call.cluster), call.name, version);
}

JsonResult register_schema(ApiCall& call) {
  json::object body{{"schemaType", call.arguments.text("type").value_or("AVRO")}};
  for (const char* const name : {"schema", "references"})
    if (const json::value* const given = call.arguments.find(name)) body[name] = *given;
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  if (auto named = check_subject_name(RegistryClient(call.cluster), call.name); !named) return named.error();
  JsonResult added =
      RegistryClient(call.cluster).call({"POST", {"subjects", call.name, "versions"}, {}, json::serialize(body)});
  if (!added) return added;
  return json::object{{"version", json_members::integer(*added, "version").value_or(0)},
                      {"id", json_members::integer(*added, "id").value_or(0)}};
}

JsonResult delete_schema(ApiCall& call) {
  const auto version = call.arguments.integer("version", 1, INT32_MAX);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return delete_versions(RegistryClient(call.cluster), call.name, version ? std::to_string(*version) : "", false);
}

constexpr ApiRoute kSchemaRoutes[] = {
    {"GET", "schemas", list_schemas},
    {"GET", "schemas/*", describe_schema},
    {"POST", "schemas/*", register_schema},
    {"DELETE", "schemas/*", delete_schema},
};

bool is_about_topic_of_tenant(const ApiCall& call) {
  if (owner_prefix_of(call.name).empty()) return false;
  auto broker = BrokerClient::connect_to_any(call.settings.bootstrap_servers, call.dialer);
  return broker && TenantClient(std::move(*broker)).describe_existing(call.name.substr(0, call.name.find('_')));
}

}  // namespace

std::span<const ApiRoute> schema_routes() { return kSchemaRoutes; }

std::shared_ptr<SchemaRegistry> registry_of(const ApiCall& call) {
  if (call.settings.registry && !is_about_topic_of_tenant(call)) return call.settings.registry;
  return std::make_shared<SchemaRegistry>(call.settings.bootstrap_servers, call.dialer);
}

}  // namespace muir::server::console
