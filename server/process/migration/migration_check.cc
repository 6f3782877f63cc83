#include "server/process/migration/migration_check.h"

#include <array>

#include "server/client/admin/json_values.h"
#include "server/process/migration/jvm_check.h"
#include "server/process/migration/listener_check.h"
#include "server/process/migration/plugin_check.h"
#include "server/process/migration/settings_check.h"
#include "server/process/migration/stop_check.h"
#include "server/process/migration/storage_check.h"
#include "server/runtime/loggers.h"

namespace muir::server::migration {
namespace {

namespace json = boost::json;
using operations::json_text;

constexpr std::array<std::string_view, 6> kLevelNames{"stops_start", "needs_change", "unsafe_to_stop",
                                                      "no_effect",   "not_checked",  "works"};

json::array to_json(std::vector<Finding> findings) {
  std::ranges::stable_sort(findings, {}, &Finding::level);
  json::array listed;
  for (const Finding& finding : findings) {
    json::object one{{"level", kLevelNames.at(static_cast<std::size_t>(finding.level))},
                     {"subject", json_text(finding.subject)},
                     {"found", json_text(finding.found)},
                     {"remedy", finding.remedy.empty() ? json::value() : json_text(finding.remedy)}};
    json::array& remove = one["remove"].emplace_array();
    for (const std::string& key : finding.remove) remove.push_back(json_text(key));
    json::object& set = one["set"].emplace_object();
    for (const auto& [key, value] : finding.set) set[key] = json_text(value);
    listed.push_back(std::move(one));
  }
  return listed;
}

// Without a metadata log, only the settings tell whether there are other controllers.
bool needs_others(const BrokerConfig& config, const std::optional<StoredCluster>& stored) {
  if (stored && stored->image) return !stored->is_only_voter;
  return !config.is_controller ||
         std::max(config.controller_quorum_voters.size(), config.controller_quorum_bootstrap_servers.size()) > 1;
}

void check_node(const ConfigurationSource& source, const UsableSettings& settings,
                operations::ClusterConnection* cluster, Findings& findings, json::object& result) {
  const BrokerConfig& config = settings.config;
  const auto running = find_running_node(config);
  const auto stored = check_storage(config, findings);
  check_listeners(settings, needs_others(config, stored), findings);
  check_jvm(source, config, running, findings);
  check_plugins(config, findings);
  const auto voters = cluster == nullptr ? std::nullopt : ask_cluster(*cluster, config, stored, findings);
  result["node_id"] = config.node_id.value;
  result["is_running"] = running.has_value();
  if (!stored) return;
  result["cluster_id"] = json_text(stored->id);
  if (!running || !stored->image || !stored->image->features.metadata_version()) return;
  if (const auto is_safe = check_stop(config, *stored, voters, findings)) result["is_safe_to_stop"] = *is_safe;
}

}  // namespace

json::object check_migration(const ConfigurationSource& source, operations::ClusterConnection* cluster) {
  set_logger_level(kRootLogger, LogLevel::kFatal);  // The code of the start logs to the standard output.
  json::object result;
  for (const char* const key : {"would_start", "is_running", "is_safe_to_stop", "node_id", "cluster_id"})
    result[key] = nullptr;
  Findings findings;
  const auto settings = check_settings(source, findings);
  if (settings) {
    check_node(source, *settings, cluster, findings, result);
  } else {
    findings.add({Level::not_checked, "directories, listeners and metadata", "The settings cannot be loaded.",
                  "Run this check again after the remedies."});
  }
  // The checks above took the configuration apart.  The start loads it as a whole.
  const auto whole = load_configuration(source);
  if (!findings.has(Level::stops_start))
    findings.require(whole, subject_of(source), "Correct the settings as the message says.");
  if (whole)
    for (const std::string& warning : whole->file_warnings)
      findings.add({Level::needs_change, subject_of(source), warning});
  result["would_start"] = !findings.has(Level::stops_start);
  result["findings"] = to_json(findings.all());
  return result;
}

}  // namespace muir::server::migration
