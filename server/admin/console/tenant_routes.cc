#include <boost/json/serialize.hpp>

#include "server/admin/console/api_call.h"
#include "server/client/admin/tenants.h"
#include "server/client/status/judging.h"

namespace muir::server::console {
namespace {

using operations::JsonResult;

constexpr std::int64_t kDescribedTenantsMax = 200;  // In a list.  Each of them costs a request.

operations::OperationResult<TenantClient> connect_to_tenants(ApiCall& call) {
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  auto broker = BrokerClient::connect_to_any(call.settings.bootstrap_servers, call.dialer);
  if (!broker) return operation_error(broker.error());
  return TenantClient(std::move(*broker));
}

JsonResult list_tenants(ApiCall& call) {
  const std::string after = call.arguments.text("after").value_or("");
  const auto limit = call.arguments.integer("limit", 1, kDescribedTenantsMax);
  auto client = connect_to_tenants(call);
  if (!client) return client.error();
  const auto states = client->list();
  if (!states) return operation_error(states.error());
  const RetryTimer timer(kRetryMax);
  json::array tenants;
  auto next = states->upper_bound(after);
  for (; next != states->end() && std::ssize(tenants) != limit; ++next) {
    const auto& [name, state] = *next;
    const bool may_describe = tenants.empty() || (std::ssize(tenants) < kDescribedTenantsMax && !timer.is_expired());
    if (limit && !may_describe) break;
    const auto description = may_describe ? client->describe(name) : std::optional<ConfigMap>();
    if (limit && !description) return operation_error(description.error());
    if (description && *description)
      tenants.push_back(operations::tenant_json(name, **description));
    else if (!limit)
      tenants.push_back(
          json::object{{"name", name},
                       {"state", state},
                       {"settings", nullptr},
                       {"usage", nullptr},
                       {"status", operations::judge_tenant({.state = state, .may_be_outdated = true}).to_json()}});
  }
  return json::object{{"tenants", std::move(tenants)}, {"has_more", next != states->end()}};
}

JsonResult describe_tenant(ApiCall& call) {
  auto client = connect_to_tenants(call);
  if (!client) return client.error();
  const auto description = client->describe_existing(call.name);
  if (!description) return operation_error(description.error());
  return operations::tenant_json(call.name, *description);
}

JsonResult describe_tenant_usage(ApiCall& call) {
  auto tenant = describe_tenant(call);
  if (!tenant) return tenant;
  return json::object{{"name", call.name}, {"usage", tenant->at("usage")}};
}

JsonResult describe_account(ApiCall& call) {
  auto client = connect_to_tenants(call);
  if (!client) return client.error();
  const auto description = client->describe(kOwnTenant);
  if (!description) return operation_error(description.error());
  if (!*description) return operations::invalid_argument("Only the user of a tenant has an account. Use tenants/NAME.");
  return operations::tenant_json(call.settings.tenant, **description);
}

template <bool kIsOwn>
JsonResult describe_period(ApiCall& call) {
  ApiArguments& arguments = call.arguments;
  const operations::UsageSelection selection{arguments.text("from"), arguments.text("to"),
                                             kIsOwn ? std::nullopt : arguments.text("tenant"), kIsOwn};
  auto client = connect_to_tenants(call);
  if (!client) return client.error();
  auto usage = operations::usage_in_period(*client, selection);
  if (!usage) return operation_error(usage.error());
  return std::move(*usage);
}

void read_tenant_settings(ApiArguments& arguments, bool replaces, TenantClient::Changes& changes) {
  const json::value* const settings = arguments.find("settings");
  if (settings == nullptr && !replaces) return;
  if (settings == nullptr || !settings->is_object()) return arguments.reject("settings", "must be an object");
  for (const auto& entry : settings->get_object()) {
    const std::string key(entry.key());
    const json::value& value = entry.value();
    if (replaces && operations::is_reported_by_broker(key)) continue;
    if (key == "state" || key.starts_with('@') || key.size() > ApiArguments::kTextBytesMax)
      arguments.reject(key, "is not a key of settings");
    else if (value.is_structured() || value.is_double())
      arguments.reject(key, "must be a string, an integer, true, false or null");
    else if (value.is_null())
      changes.emplace_back(key, std::nullopt);
    else
      changes.emplace_back(key, value.is_string() ? std::string(value.get_string()) : json::serialize(value));
  }
}

TenantClient::Changes read_tenant_changes(ApiArguments& arguments, bool replaces) {
  TenantClient::Changes changes;
  read_tenant_settings(arguments, replaces, changes);
  if (const auto state = arguments.text("state")) {
    if (*state != "active" && *state != "suspended") arguments.reject("state", "must be active or suspended");
    changes.emplace_back("state", *state);
  }
  if (arguments.boolean("recommended").value_or(false)) changes.emplace_back(kRecommendedSettingsKey, "");
  return changes;
}

JsonResult change_tenant(ApiCall& call, const std::string& name, const TenantClient::Changes& changes) {
  auto client = connect_to_tenants(call);
  if (!client) return client.error();
  if (auto altered = client->alter(name, changes); !altered) return operation_error(altered.error());
  json::object tenant = operations::changed_tenant_json(*client, name);
  if (const auto state = call.arguments.text("state")) tenant.emplace("state", *state);
  return tenant;
}

JsonResult create_tenant(ApiCall& call) {
  const std::string name = call.arguments.required_text("name");
  TenantClient::Changes changes = read_tenant_changes(call.arguments, false);
  changes.emplace_back(kCreateTenantKey, "");
  return change_tenant(call, name, changes);
}

// It accepts the response of a GET, and ignores what the brokers have computed.
JsonResult put_tenant(ApiCall& call) {
  if (call.arguments.text("name").value_or(call.name) != call.name)
    call.arguments.reject("name", "differs from the path");
  for (const char* const computed :
       {"problem", "stopped_brokers", "hosts", "usage", "limits", "status", "delete_at_ms"})
    call.arguments.find(computed);
  TenantClient::Changes changes = read_tenant_changes(call.arguments, true);
  changes.emplace_back(kReplaceTenantKey, "");
  return change_tenant(call, call.name, changes);
}

JsonResult patch_tenant(ApiCall& call) {
  const TenantClient::Changes changes = read_tenant_changes(call.arguments, false);
  if (changes.empty()) call.arguments.reject("settings, recommended or state", "is required");
  return change_tenant(call, call.name, changes);
}

JsonResult delete_tenant(ApiCall& call) {
  constexpr int kAccepted = 202;
  const auto grace_ms = call.arguments.integer("grace_ms", 1, std::int64_t{1} << 45);
  auto client = connect_to_tenants(call);
  if (!client) return client.error();
  const auto last = client->describe_existing(call.name);
  if (!last) return operation_error(last.error());
  const std::int64_t now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
  const auto altered =
      grace_ms
          ? client->alter(call.name, {{"state", "suspended"}, {"delete.at.ms", std::to_string(now_ms + *grace_ms)}})
          : client->alter(call.name, {{"state", "deleted"}});
  if (!altered) return operation_error(altered.error());
  call.status = kAccepted;
  return operations::deletion_json(call.name, *last, false);
}

constexpr ApiRoute kTenantRoutes[] = {
    {"GET", "tenants", list_tenants},
    {"POST", "tenants", create_tenant},
    {"GET", "tenants/*", describe_tenant},
    {"PUT", "tenants/*", put_tenant},
    {"PATCH", "tenants/*", patch_tenant},
    {"DELETE", "tenants/*", delete_tenant},
    {"GET", "tenants/*/usage", describe_tenant_usage},
    {"GET", "usage", describe_period<false>},
    {"GET", "account", describe_account},
    {"GET", "account/usage", describe_period<true>},
};

}  // namespace

std::span<const ApiRoute> tenant_routes() { return kTenantRoutes; }

}  // namespace muir::server::console
