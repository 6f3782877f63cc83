#include "server/client/admin/tenants.h"

#include <charconv>
#include <limits>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/time_argument.h"
#include "server/client/status/judging.h"
#include "server/config/files/config_text.h"
#include "server/config/tenant_resource.h"
#include "wire/base/java_integer.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server::operations {
namespace {

constexpr std::string_view kUsageOfTenant = "usage.";

json::value tenant_figure(std::string_view text) {
  std::int64_t number = 0;
  return std::from_chars(text.begin(), text.end(), number).ec == std::errc() ? json::value(number) : json::value();
}

ClientResult<std::int64_t> time_of_period(std::string_view name, const std::optional<std::string>& text,
                                          std::int64_t absent) {
  constexpr std::int64_t kTimeMin = 100'000'000'000;  // A smaller number is a year, or counts seconds.
  if (!text) return absent;
  std::string whole = *text;
  // A URL turns the plus of a time zone into a space.
  if (const std::size_t space = whole.find(' ');
      space != std::string::npos && whole.find_first_of("+-Z", space) == std::string::npos)
    whole[space] = '+';
  const auto time = parse_time(whole);
  if (time && (*time == 0 || *time >= kTimeMin)) return *time;
  return client_error(
      std::string(name) + " must be a time such as 2027-01-31 or 2027-01-31T23:00:00+01:00, or milliseconds since 1970",
      wire::ErrorCode::INVALID_REQUEST);
}

json::object used_by_tenant(std::string_view key, const std::string& figures) {
  json::object usage;
  for (const std::string& figure : split_list(figures)) {
    const std::size_t equals = figure.find('=');
    usage[figure.substr(0, equals)] = tenant_figure(figure.substr(equals + 1));
  }
  const bool is_deleted = usage["is_deleted"] == 1;
  usage.erase("is_deleted");
  const std::size_t slash = key.find('/');
  return {{"name", json_text(key.substr(0, slash))},
          {"cluster_id", json_text(key.substr(slash + 1))},
          {"is_deleted", is_deleted},
          {"usage", std::move(usage)}};
}

std::int64_t number_in(const ConfigMap& description, const std::string& key) {
  const auto found = description.find(key);
  return found == description.end() ? -1 : parse_number<std::int64_t>(trim(found->second)).value_or(-1);
}

// Returns the limits that apply to the sums of all brokers, and makes `worst` the most urgent of their judgements.
json::array limits_of_tenant(const ConfigMap& description, Judgement& worst) {
  const bool is_outdated = description.contains(std::string(kTenantIsOutdatedKey));
  json::array limits;
  for (const std::string name : {"stored.bytes", "remote.bytes", "topics", "partitions"}) {
    const std::int64_t used = number_in(description, "usage." + name);
    std::int64_t limit = number_in(description, "max." + name);
    if (limit < 0 && name == "remote.bytes") limit = number_in(description, "max.stored.bytes");
    Judgement status =
        limit < 0 ? Judgement{"not set", Judgement::Level::info} : judge_use(used, limit, name.ends_with(".bytes"));
    if (used < 0 || is_outdated) status.worsen({"unknown", Judgement::Level::unknown});
    worst.worsen(status);
    json::object row{{"key", "max." + name}, {"limit", json_known(limit)}, {"status", status.to_json()}};
    Figure(used, is_outdated ? Figure::State::old : Figure::State::exact, "The present usage is not known.")
        .add_to(row, "used");
    limits.push_back(std::move(row));
  }
  return limits;
}

void add_tenant_status(const ConfigMap& description, json::object& tenant) {
  const auto text = [&description](std::string_view key) {
    const auto found = description.find(std::string(key));
    return found == description.end() ? "" : found->second;
  };
  const std::int64_t delete_at_ms = number_in(description, "delete.at.ms");
  TenantFacts facts{text("state"), delete_at_ms < 0 ? "" : time_in_utc(delete_at_ms), text("problem"),
                    !text(kTenantIsFullKey).empty(),
                    !text(kTenantIsOutdatedKey).empty() || text("usage.topics").empty()};
  tenant["limits"] = limits_of_tenant(description, facts.use);
  tenant["status"] = judge_tenant(facts).to_json();
  tenant["delete_at_ms"] = json_known(delete_at_ms);
}

}  // namespace

json::object tenant_json(std::string_view name, const ConfigMap& description) {
  json::object tenant{{"name", json_text(name)}, {"state", nullptr}, {"problem", nullptr}};
  json::object settings, usage;
  json::array stopped, hosts;
  for (const auto& [key, value] : description) {
    if (key.starts_with(kUsageOfTenant))
      usage[key.substr(kUsageOfTenant.size())] = tenant_figure(value);
    else
      (key == "state" ? tenant : settings)[key] = json_text(value);
    if (key == "problem") tenant[key] = json_text(value);
    if (key == "broker.all.hosts")
      for (const std::string& host : split_list(value)) hosts.push_back(json_text(host));
    if (key == "stopped.brokers")
      for (const std::string& id : split_list(value)) stopped.push_back(tenant_figure(id));
  }
  tenant["stopped_brokers"] = std::move(stopped);
  tenant["hosts"] = std::move(hosts);
  tenant["settings"] = std::move(settings);
  tenant["usage"] = std::move(usage);
  add_tenant_status(description, tenant);
  return tenant;
}

json::object changed_tenant_json(TenantClient& client, const std::string& name) {
  const auto description = client.describe_existing(name);
  if (description) return tenant_json(name, *description);
  json::array warnings;
  add_warnings(warnings, {operation_error(description.error())});
  return {{"name", json_text(name)}, {"warnings", std::move(warnings)}};
}

json::object deletion_json(std::string_view name, const ConfigMap& last, bool is_complete) {
  json::object tenant = tenant_json(name, last);
  if (is_complete) tenant["stopped_brokers"].emplace_array();
  return {{"name", tenant["name"]},
          {"state", "deleted"},
          {"is_complete", is_complete},
          {"stopped_brokers", tenant["stopped_brokers"]},
          {"usage", tenant["usage"]}};
}

ClientResult<json::object> usage_in_period(TenantClient& client, const UsageSelection& selection) {
  constexpr std::size_t kNameBytesMax = 249;
  const auto from = time_of_period("from", selection.from, 0);
  const auto to = time_of_period("to", selection.to, std::numeric_limits<std::int64_t>::max());
  if (!from || !to) return (from ? to : from).error();
  if (*to <= *from) return client_error("to must be later than from", wire::ErrorCode::INVALID_REQUEST);
  const std::string tenant = selection.tenant.value_or("");
  if (selection.tenant && (tenant.empty() || tenant.size() > kNameBytesMax))
    return client_error("tenant must be the name of a tenant", wire::ErrorCode::INVALID_REQUEST);
  auto found = client.describe(selection.is_own ? fmt::format("{}{}/{}", kOwnUsageInPeriod, *from, *to)
                                                : fmt::format("{}{}/{}/{}", kUsageInPeriod, *from, *to, tenant));
  if (!found) return found.error();
  if (!*found)
    return client_error("This broker keeps no history of usage. Upgrade it, or ask another one",
                        wire::ErrorCode::UNSUPPORTED_VERSION);
  ConfigMap& keys = **found;
  json::array tenants, warnings;
  for (const auto& [key, figures] : keys)
    if (key.find('/') != std::string::npos) tenants.push_back(used_by_tenant(key, figures));
  if (selection.from && tenant_figure(keys["from"]) != *from)
    warnings.emplace_back("The history begins later than the period, so earlier usage is missing.");
  if (const std::string& gap = keys["gap"]; !gap.empty()) {
    const auto text_of = [](const std::string& time_ms) {
      return time_in_utc(parse_java_integer<std::int64_t>(time_ms).value_or(0));
    };
    warnings.emplace_back(fmt::format(
        "Usage between {} and {} may be missing, or count later. Another cluster has served the tenants then.",
        text_of(gap.substr(0, gap.find(' '))), text_of(gap.substr(gap.find(' ') + 1))));
  }
  if (selection.tenant && tenants.empty())
    warnings.emplace_back("The history has no tenant of this name in the period.");
  return json::object{{"from", tenant_figure(keys["from"])},
                      {"to", tenant_figure(keys["to"])},
                      {"is_final", keys["is_final"] == "true"},
                      {"tenants", std::move(tenants)},
                      {"warnings", std::move(warnings)}};
}

bool is_reported_by_broker(std::string_view key) {
  return key.starts_with(kUsageOfTenant) || key.starts_with("broker.") || key.starts_with("key.rotation.") ||
         key == "problem" || key == "warning" || key == "waiting.for" || key == "stopped.brokers" ||
         key == "cluster.id" || key == "prefix";
}

OperationResult<ConfigMap> find_tenants(ClusterConnection& cluster, const ClusterLayout& layout,
                                        std::string_view selection) {
  ConfigMap found;
  if (!layout.topics.contains("__muir_tenants")) return found;
  wire::DescribeConfigsRequest request;
  request.resources.push_back({.resource_type = kTenantResourceType, .resource_name = selection});
  const auto response = cluster.call<wire::DescribeConfigsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  for (const auto& result : response->results) {
    if (result.error_code != wire::ErrorCode::NONE)
      return refused(result.error_code, "", "The tenants were not checked, because this broker does not report them.");
    for (const auto& config : result.configs) found.emplace(config.name, config.value.value_or(""));
  }
  return found;
}

}  // namespace muir::server::operations
