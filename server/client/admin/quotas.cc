#include "server/client/admin/quotas.h"

#include <algorithm>
#include <cmath>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/config/name_flaws.h"
#include "wire/schema/alter_client_quotas_request.h"
#include "wire/schema/alter_client_quotas_response.h"
#include "wire/schema/describe_client_quotas_request.h"
#include "wire/schema/describe_client_quotas_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

constexpr std::string_view kQuotaSubject = "the quotas";
constexpr std::int8_t kMatchName = 0;
constexpr std::int8_t kMatchDefault = 1;

// Most quotas are whole numbers, which JSON would otherwise show as 1E6.
json::value number_of(double value) {
  constexpr double kExactMax = 0x1p53;
  if (!std::isfinite(value)) return nullptr;
  if (std::abs(value) <= kExactMax && value == std::trunc(value)) return static_cast<std::int64_t>(value);
  return value;
}

json::array entity_of(const QuotaEntity& entity) {
  json::array parts;
  for (const auto& [type, name] : entity)
    parts.push_back(json::object{{"type", json_text(type)}, {"name", json_text(name)}});
  return parts;
}

}  // namespace

JsonResult list_quotas(ClusterConnection& cluster, const QuotaEntity& filter) {
  wire::DescribeClientQuotasRequest request;
  for (const auto& [type, name] : filter) request.components.push_back({type, name ? kMatchName : kMatchDefault, name});
  const auto response = cluster.call<wire::DescribeClientQuotasResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->error_code != ErrorCode::NONE)
    return refused(response->error_code, kQuotaSubject, response->error_message);
  std::map<QuotaEntity, std::map<std::string_view, double>> sorted;
  if (response->entries) {
    for (const auto& entry : *response->entries) {
      QuotaEntity entity;
      for (const auto& part : entry.entity) entity.emplace(part.entity_type, part.entity_name);
      for (const auto& value : entry.values) sorted[entity][value.key] = value.value;
    }
  }
  json::array quotas;
  for (const auto& [entity, values] : sorted) {
    json::object numbers;
    for (const auto& [key, value] : values) numbers[json_text(key).as_string()] = number_of(value);
    quotas.push_back(json::object{{"entity", entity_of(entity)}, {"values", std::move(numbers)}});
  }
  return json::object{{"quotas", std::move(quotas)}};
}

JsonResult alter_quotas(ClusterConnection& cluster, const QuotaEntity& entity, const QuotaChanges& changes) {
  if (entity.empty()) return invalid_argument("Name a user, a client id or an IP address.");
  if (entity.contains("ip") && entity.size() > 1)
    return invalid_argument("A quota for an IP address cannot also have a user or a client id.");
  if (changes.empty()) return invalid_argument("Name at least one key to change.");
  const bool sets = std::ranges::any_of(changes, [](const auto& change) { return change.second.has_value(); });
  for (const auto& [type, name] : entity)
    if (const auto why = (type == "user" ? flaw_of_user : flaw_of_name)(name.value_or("")); sets && !why.empty())
      return invalid_argument(fmt::format("The quota of '{}' would never match: {}.", *name, why));
  wire::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  for (const auto& [type, name] : entity) entry.entity.push_back({type, name});
  json::object set;
  json::array deleted;
  for (const auto& [key, value] : changes) {
    if (value && !std::isfinite(*value)) return invalid_argument(fmt::format("{} must be a finite number.", key));
    entry.ops.push_back({key, value.value_or(0), !value});
    if (value)
      set[json_text(key).as_string()] = number_of(*value);
    else
      deleted.push_back(json_text(key));
  }
  const auto response = cluster.call<wire::AlterClientQuotasResponse>(kAnyBroker, request);
  if (!response) return response.error();
  if (response->entries.size() != 1) return refused(ErrorCode::UNKNOWN_SERVER_ERROR, kQuotaSubject);
  const auto& result = response->entries[0];
  if (result.error_code != ErrorCode::NONE) return refused(result.error_code, kQuotaSubject, result.error_message);
  return json::object{{"entity", entity_of(entity)}, {"set", std::move(set)}, {"deleted", std::move(deleted)}};
}

}  // namespace muir::server::operations
