#include "compat-tests/faults/simulation/workloads/admin_setting.h"

#include <charconv>

#include "wire/schema/alter_client_quotas_request.h"
#include "wire/schema/alter_client_quotas_response.h"
#include "wire/schema/alter_user_scram_credentials_request.h"
#include "wire/schema/alter_user_scram_credentials_response.h"
#include "wire/schema/describe_client_quotas_request.h"
#include "wire/schema/describe_client_quotas_response.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/describe_user_scram_credentials_request.h"
#include "wire/schema/describe_user_scram_credentials_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::simulation {

namespace {

ErrorCode write_quota_setting(const AdminSetting& setting, Connection& broker, std::int64_t value) {
  wire::AlterClientQuotasRequest request;
  auto& entry = request.entries.emplace_back();
  entry.entity.push_back({.entity_type = "client-id", .entity_name = setting.resource});
  entry.ops.push_back({.key = setting.key, .value = static_cast<double>(value)});
  const auto response = broker.call<wire::AlterClientQuotasResponse>(request, 1);
  return response ? sole_result(response->entries).error_code : kResponseMissing;
}

ErrorCode write_scram_setting(const AdminSetting& setting, Connection& broker, std::int64_t value) {
  constexpr std::int8_t kSha256 = 1;
  const OwnedBytes filler(32, std::byte{7});
  wire::AlterUserScramCredentialsRequest request;
  request.upsertions.push_back({.name = setting.resource,
                                .mechanism = kSha256,
                                .iterations = static_cast<std::int32_t>(value),
                                .salt = filler,
                                .salted_password = filler});
  const auto response = broker.call<wire::AlterUserScramCredentialsResponse>(request, 0);
  return response ? sole_result(response->results).error_code : kResponseMissing;
}

ErrorCode write_admin_setting(const AdminSetting& setting, Connection& broker, std::int64_t value) {
  if (setting.kind == AdminSetting::Kind::quota) return write_quota_setting(setting, broker, value);
  if (setting.kind == AdminSetting::Kind::scram_user) return write_scram_setting(setting, broker, value);
  return setting.write_config(broker, std::to_string(value));
}

std::optional<std::int64_t> read_quota_setting(const AdminSetting& setting, Connection& broker) {
  const wire::DescribeClientQuotasRequest request{
      .components = {{.entity_type = "client-id", .match = setting.resource}}, .strict = true};
  const auto response = broker.call<wire::DescribeClientQuotasResponse>(request, 1);
  if (!response || response->error_code != ErrorCode::NONE) return std::nullopt;
  if (!response->entries || response->entries->empty()) return WriteHistory::kAbsent;
  return static_cast<std::int64_t>(sole_result(sole_result(*response->entries).values).value) - setting.base;
}

std::optional<std::int64_t> read_scram_setting(const AdminSetting& setting, Connection& broker) {
  wire::DescribeUserScramCredentialsRequest request;
  request.users->push_back({.name = setting.resource});
  const auto response = broker.call<wire::DescribeUserScramCredentialsResponse>(request, 0);
  if (!response || response->error_code != ErrorCode::NONE) return std::nullopt;
  const auto& user = sole_result(response->results);
  if (user.error_code == ErrorCode::RESOURCE_NOT_FOUND) return WriteHistory::kAbsent;
  if (user.error_code != ErrorCode::NONE) return std::nullopt;
  return sole_result(user.credential_infos).iterations - setting.base;
}

std::optional<std::int64_t> read_config_setting(const AdminSetting& setting, Connection& broker) {
  constexpr std::int8_t kStaticSource = 4;
  constexpr std::int8_t kDefaultSource = 5;
  wire::DescribeConfigsRequest request;
  request.resources.push_back(
      {.resource_type = static_cast<std::int8_t>(setting.kind), .resource_name = setting.resource});
  request.resources.front().configuration_keys->emplace_back(setting.key);
  const auto response = broker.call<wire::DescribeConfigsResponse>(request, 4);
  if (!response || sole_result(response->results).error_code != ErrorCode::NONE) return std::nullopt;
  for (const auto& config : response->results.front().configs) {
    const bool is_dynamic = config.config_source != kStaticSource && config.config_source != kDefaultSource;
    if (config.name != setting.key || !config.value || !is_dynamic) continue;
    const std::string text(*config.value);
    std::int64_t value = 0;
    std::from_chars(text.data(), text.data() + text.size(), value);
    return value - setting.base;
  }
  return WriteHistory::kAbsent;
}

}  // namespace

ErrorCode AdminSetting::write_config(Connection& broker, const std::string& value) const {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({.resource_type = static_cast<std::int8_t>(kind),
                               .resource_name = resource,
                               .configs = {{.name = key, .value = value}}});
  const auto response = broker.call<wire::IncrementalAlterConfigsResponse>(request, 1);
  return response ? sole_result(response->responses).error_code : kResponseMissing;
}

bool AdminSetting::change(ClusterClient& client, WriteHistory& history) const {
  const std::int64_t value = history.begin(name());
  const std::string details = fmt::format("setting={} value={}", name(), value);
  const auto began = std::chrono::steady_clock::now();
  if (!judge_error(client, "to change " + details, write_admin_setting(*this, client.any_broker(), base + value)))
    return false;
  note("Changed " + details);
  // After a slow response, the broker may have forwarded the request more than once.
  history.acknowledge(name(), value, std::chrono::steady_clock::now() - began > 500ms);
  return true;
}

std::optional<std::int64_t> AdminSetting::read(Connection& broker) const {
  if (kind == Kind::quota) return read_quota_setting(*this, broker);
  if (kind == Kind::scram_user) return read_scram_setting(*this, broker);
  return read_config_setting(*this, broker);
}

}  // namespace muir::simulation
