#include "server/client/admin/broker_troubles.h"

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "server/client/admin/configs.h"
#include "server/client/admin/json_values.h"
#include "server/client/status/figure.h"
#include "server/config/tenant_resource.h"
#include "server/runtime/troubles.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server::operations {
namespace {

json::object trouble_json(std::int32_t broker_id,
                          const wire::DescribeConfigsResponse::DescribeConfigsResourceResult& entry) {
  const auto field = [&entry](std::string_view name) {
    const auto found = std::ranges::find_if(entry.synonyms, [name](const auto& one) { return one.name == name; });
    return std::string(found == entry.synonyms.end() ? "" : found->value.value_or(""));
  };
  json::object trouble{{"kind", json_text(entry.value.value_or(""))}, {"broker_id", broker_id}};
  for (const char* const name : {"subject", "message", "effect", "remedy"}) trouble[name] = json_text(field(name));
  trouble["seconds"] = std::strtoll(field("seconds").c_str(), nullptr, 10);
  if (field("seconds").empty()) Figure::exact_or_unknown(-1, "The broker does not tell it.").add_to(trouble, "seconds");
  trouble["blocks_stop"] = field("blocks_stop") == "true";
  return trouble;
}

}  // namespace

json::array read_troubles(ClusterConnection& cluster, const ClusterLayout& layout, const std::set<std::int32_t>& silent,
                          std::vector<OperationError>& errors, bool* is_of_tenant) {
  auto brokers = layout.brokers;
  for (const std::int32_t id : silent) brokers.erase(id);
  auto failures = cluster.connect_all(brokers);
  json::array all;
  for (const auto& [id, address] : brokers) {
    if (failures.contains(id)) continue;
    const std::string name = std::to_string(id);
    cluster.report_progress("Reading the troubles of broker " + name);
    wire::DescribeConfigsRequest request;
    request.resources.push_back(
        {static_cast<std::int8_t>(ConfigResource::Type::broker), name, std::vector{kTroublesKey}});
    const auto response = cluster.call<wire::DescribeConfigsResponse>(address, request);
    if (!response) failures[id] = response.error().message;
    if (!response || response->results.empty()) continue;
    const auto& result = response->results.front();
    if (result.error_code != wire::ErrorCode::NONE)
      errors.push_back(refused(result.error_code, "the troubles of the brokers"));
    for (const auto& entry : result.configs) {
      if (entry.name == kTroublesKey) all.push_back(trouble_json(id, entry));
      if (entry.name == kOwnTenant && is_of_tenant != nullptr) *is_of_tenant = true;
    }
  }
  for (const auto& [id, reason] : failures)
    errors.push_back(unreachable(fmt::format("The troubles of broker {} are unknown: {}", id, reason)));
  return all;
}

std::string trouble_text(const json::value& trouble) {
  const std::string_view subject = trouble.at("subject").as_string(), message = trouble.at("message").as_string();
  if (state_of_figure(trouble.as_object(), "seconds") != Figure::State::exact) return std::string(message);
  return fmt::format("{}{}for {} s: {}", subject, subject.empty() ? "" : ", ", trouble.at("seconds").as_int64(),
                     message);
}

}  // namespace muir::server::operations
