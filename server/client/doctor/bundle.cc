#include "server/client/doctor/bundle.h"

#include <cerrno>
#include <cstdio>
#include <system_error>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/client/admin/cluster.h"
#include "server/client/admin/configs.h"
#include "server/client/admin/health.h"
#include "server/client/admin/json_values.h"
#include "server/client/connection/cluster_layout.h"

namespace muir::server::doctor {
namespace {

boost::json::value part_of_bundle(const operations::JsonResult& result) {
  return result ? *result : boost::json::object{{"error", operations::json_text(result.error().to_string())}};
}

// A broker does not count URLs and commands as secret, but they can contain passwords.
boost::json::value settings_for_bundle(operations::ClusterConnection& cluster, const std::string& broker) {
  const auto described = operations::describe_configs(cluster, {operations::ConfigResource::Type::broker, broker},
                                                      operations::ConfigScope::all);
  if (!described) return part_of_bundle(described);
  boost::json::object settings;
  for (const boost::json::value& config : described->at("configs").as_array()) {
    if (config.at("source") == "DEFAULT_CONFIG") continue;
    const boost::json::string& key = config.at("name").as_string();
    const boost::json::string* const value = config.at("value").if_string();
    const bool is_hidden =
        value == nullptr || key.ends_with(".command") ||
        (value->find("://") != boost::json::string::npos && value->find_first_of("@?") != boost::json::string::npos);
    settings[key] = is_hidden ? boost::json::string("[hidden]") : *value;
  }
  return settings;
}

}  // namespace

operations::OperationResult<> write_bundle(operations::ClusterConnection& cluster, const boost::json::value& findings,
                                           const std::string& path) {
  boost::json::object settings;
  if (const auto layout = operations::read_layout(cluster, std::vector<std::string>()))
    for (const auto& [id, address] : layout->brokers)
      settings[std::to_string(id)] = settings_for_bundle(cluster, std::to_string(id));
  const boost::json::object bundle{{"doctor", findings},
                                   {"health", part_of_bundle(operations::check_cluster_health(cluster))},
                                   {"cluster", part_of_bundle(operations::describe_cluster_with_states(cluster))},
                                   {"log_dirs", part_of_bundle(operations::describe_log_dirs(cluster))},
                                   {"settings", std::move(settings)}};
  const std::string text = boost::json::serialize(bundle) + "\n";
  if (std::FILE* const file = std::fopen(path.c_str(), "wxe")) {
    const bool is_written = std::fwrite(text.data(), 1, text.size(), file) == text.size();
    if (std::fclose(file) == 0 && is_written) return {};
  }
  return operations::invalid_argument(
      fmt::format("Failed to write {}: {}.", path, std::generic_category().message(errno)));
}

}  // namespace muir::server::doctor
