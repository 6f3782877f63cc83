#include "compat-tests/faults/simulation/undamaged/broker_settings.h"

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::simulation {

std::int64_t draw_retention_ms(Random& random) {
  return random.one_of<std::int64_t>({-1, -1, 1000 * kDayMs, 200 * kDayMs, 50 * kDayMs, 10 * kDayMs, kDayMs});
}

const char* draw_cleanup_policy(Random& random) {
  return random.one_of({"delete", "delete", "compact", "compact,delete"});
}

Settings draw_cleanup_of_file(Random& random) {
  Settings file;
  for (const auto& [key, unit_ms] : {std::pair("log.retention.hours", 3'600'000),
                                     std::pair("log.retention.minutes", 60'000), std::pair("log.retention.ms", 1)}) {
    const std::int64_t retention_ms = random.percent(50) ? -1 : draw_retention_ms(random);
    if (random.percent(45)) file[key] = std::to_string(retention_ms < 0 ? -1 : retention_ms / unit_ms);
  }
  if (random.percent(20)) file["log.cleanup.policy"] = draw_cleanup_policy(random);
  return file;
}

bool alter_settings(Connection& broker, const server::ConfigResource& resource, const Settings& changes) {
  constexpr std::int8_t kSet = 0, kDelete = 1;
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back(
      {.resource_type = static_cast<std::int8_t>(resource.type), .resource_name = resource.name});
  for (const auto& [key, value] : changes)
    request.resources.front().configs.push_back(
        {.name = key, .config_operation = value.empty() ? kDelete : kSet, .value = value});
  const std::string subject = fmt::format("\"{}\" {}", resource.name, changes);
  note("Changing the settings of " + subject);
  const auto response = broker.call<wire::IncrementalAlterConfigsResponse>(request, 1);
  return response && check_success(sole_result(response->responses, "IncrementalAlterConfigs").error_code,
                                   "IncrementalAlterConfigs", subject, {wire::ErrorCode::POLICY_VIOLATION});
}

}  // namespace muir::simulation
