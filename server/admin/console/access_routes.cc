#include "server/admin/console/api_call.h"
#include "server/client/admin/acl_explanation.h"
#include "server/client/admin/acls.h"
#include "server/client/admin/connections.h"
#include "server/client/admin/quotas.h"
#include "server/client/admin/users.h"
#include "server/client/connection/broker_client.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::server::console {
namespace {

using operations::JsonResult;

JsonResult set_user(ApiCall& call) {
  const std::string password = call.arguments.required_text("password");
  const operations::ScramUser user{call.name, call.arguments.text("mechanism").value_or("")};
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::set_user(call.cluster, user, password);
}

JsonResult delete_user(ApiCall& call) {
  const bool removes_access = call.arguments.boolean("remove_access").value_or(false);
  const bool is_dry_run = call.arguments.boolean("is_dry_run").value_or(false);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  if (!is_dry_run) return operations::delete_user(call.cluster, {call.name, ""}, removes_access);
  return json::object{{"name", call.name},
                      {removes_access ? "removed" : "remaining", operations::access_of_user(call.cluster, call.name)}};
}

JsonResult add_acl(operations::ClusterConnection& cluster, const operations::AclFields& acl) {
  return operations::add_acls(cluster, {acl});
}

operations::AclFields read_acl_fields(ApiArguments& arguments) {
  const auto text = [&](std::string_view name) { return arguments.text(name).value_or(""); };
  return {text("resource_type"), text("resource_name"), text("pattern_type"), text("principal"),
          text("host"),          text("operation"),     text("permission")};
}

JsonResult put_acls(ApiCall& call) {
  const json::value* const list = call.arguments.find("acls");
  if (list == nullptr || !list->is_array()) return operations::invalid_argument("acls must be a list");
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  std::vector<operations::AclFields> acls;
  for (const json::value& element : list->get_array()) {
    if (!element.is_object()) return operations::invalid_argument("acls must contain objects");
    ApiArguments fields(element.get_object());
    acls.push_back(read_acl_fields(fields));
    if (auto valid = fields.finish(); !valid) return valid.error();
  }
  return operations::replace_acls(call.cluster, acls);
}

template <auto Operation>
JsonResult with_acl_fields(ApiCall& call) {
  const operations::AclFields fields = read_acl_fields(call.arguments);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return Operation(call.cluster, fields);
}

// The node's settings do not apply to another cluster, or to a tenant, which has a cluster id of its own.
bool has_own_authorizer(const ConsoleSettings& settings, BrokerClient& broker) {
  wire::MetadataRequest request;
  request.topics.emplace();
  const auto response = broker.call<wire::MetadataResponse>(request);
  return response && response->cluster_id == settings.cluster_id && settings.authorizer.is_configured();
}

JsonResult explain(ApiCall& call) {
  ApiArguments& arguments = call.arguments;
  const std::string principal = arguments.required_text("principal");
  const std::string operation = arguments.required_text("operation");
  const std::string resource = arguments.required_text("resource");
  const auto query = AclQuery::parse(principal, operation, resource, arguments.text("host").value_or("*"));
  if (auto valid = arguments.finish(); !valid) return valid.error();
  if (!query) return operations::invalid_argument(query.error().message);
  auto broker = BrokerClient::connect_to_any(call.settings.bootstrap_servers, call.dialer);
  if (!broker) return operation_error(broker.error());
  const bool knows_settings = has_own_authorizer(call.settings, *broker);
  const auth::Authorizer acls_only{auth::Authorizer::Settings()};
  const auto explanation = explain_access(*broker, knows_settings ? call.settings.authorizer : acls_only, *query);
  if (!explanation) return operation_error(explanation.error());
  json::array acls;
  for (const auto& [acl, why_not] : explanation->acls)
    acls.push_back(json::object{{"acl", acl}, {"why_not", why_not.empty() ? json::value() : json::string(why_not)}});
  return json::object{{"is_allowed", explanation->is_allowed},
                      {"reason", explanation->reason},
                      {"considers_super_users", knows_settings},
                      {"acls", std::move(acls)}};
}

JsonResult list_quotas(operations::ClusterConnection& cluster) { return operations::list_quotas(cluster, {}); }

operations::QuotaChanges read_quota_values(ApiArguments& arguments) {
  operations::QuotaChanges changes;
  const json::value* values = arguments.find("values");
  if (values == nullptr || !values->is_object() || values->get_object().empty()) {
    arguments.reject("values", "must be an object with at least one quota");
    return changes;
  }
  for (const auto& [key, value] : values->get_object()) {
    if (!value.is_null() && !value.is_number()) arguments.reject("values", "must contain numbers or null");
    changes[key] = value.is_number() ? std::optional(value.to_number<double>()) : std::nullopt;
  }
  return changes;
}

JsonResult alter_quotas(ApiCall& call) {
  const operations::QuotaEntity entity = call.arguments.texts("entity");
  const operations::QuotaChanges changes = read_quota_values(call.arguments);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::alter_quotas(call.cluster, entity, changes);
}

// An empty name would widen the filter.
operations::ConnectionFilter read_connection_filter(ApiArguments& arguments) {
  for (const char* const name : {"tenant", "user"})
    if (arguments.text(name) == "") arguments.reject(name, "must not be empty");
  return {arguments.text("tenant").value_or(""), arguments.text("user").value_or("")};
}

template <auto kList>
JsonResult with_connection_filter(ApiCall& call) {
  const operations::ConnectionFilter filter = read_connection_filter(call.arguments);
  const auto limit = call.arguments.integer("limit", 1, kListedConnectionsMax).value_or(kListedConnectionsDefault);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return kList(call.cluster, filter, static_cast<std::int32_t>(limit));
}

JsonResult close_connections(ApiCall& call) {
  const operations::ConnectionFilter filter = read_connection_filter(call.arguments);
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  return operations::close_connections(call.cluster, filter);
}

constexpr ApiRoute kAccessRoutes[] = {
    {"GET", "connections", with_connection_filter<operations::list_connections>},
    {"GET", "old-clients", with_connection_filter<operations::list_old_clients>},
    {"DELETE", "connections", close_connections},
    {"GET", "users", without_arguments<operations::list_users>},
    {"PUT", "users/*", set_user},
    {"DELETE", "users/*", delete_user},
    {"GET", "acls", with_acl_fields<operations::list_acls>},
    {"POST", "acls", with_acl_fields<add_acl>},
    {"DELETE", "acls", with_acl_fields<operations::remove_acls>},
    {"GET", "acls/explain", explain},
    {"GET", "quotas", without_arguments<list_quotas>},
    {"PATCH", "quotas", alter_quotas},
    {"GET", "tenants/*/users", without_arguments<operations::list_users>},
    {"PUT", "tenants/*/users/*", set_user},
    {"DELETE", "tenants/*/users/*", delete_user},
    {"GET", "tenants/*/acls", with_acl_fields<operations::list_acls>},
    {"POST", "tenants/*/acls", with_acl_fields<add_acl>},
    {"PUT", "tenants/*/acls", put_acls},
    {"DELETE", "tenants/*/acls", with_acl_fields<operations::remove_acls>},
};

}  // namespace

std::span<const ApiRoute> access_routes() { return kAccessRoutes; }

}  // namespace muir::server::console
