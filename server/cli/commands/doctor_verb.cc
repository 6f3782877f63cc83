#include <memory>

#include <fmt/format.h>

#include "server/cli/commands/upkeep_verbs.h"
#include "server/cli/commands/verbs.h"
#include "server/client/doctor/bundle.h"
#include "server/client/doctor/examination.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

namespace json = boost::json;

constexpr std::size_t kNamesShownMax = 8;

struct DoctorOptions {
  std::string client_config;
  std::string bundle;
  bool is_offline = false;
};

std::string names_text(const json::value& subjects) {
  const json::array& names = subjects.as_array();
  std::vector<std::string> shown;
  shown.reserve(kNamesShownMax);
  for (std::size_t i = 0; i < std::min(names.size(), kNamesShownMax); ++i) shown.push_back(cell_text(names[i]));
  return join(shown, ", ") +
         (shown.size() < names.size() ? fmt::format(" and {} more", names.size() - shown.size()) : "");
}

bool is_serious(const json::value& finding) { return finding.at("severity").as_string() != "advice"; }

void show_findings(const json::value& result, Report& report) {
  if (const json::value* const tiered = result.as_object().if_contains("tiered_topics")) {
    report.add_table(*tiered, {{"TIERED-TOPIC", "name"},
                               {"LOCAL", "local_bytes", bytes_text},
                               {"REMOTE", "remote_bytes", bytes_text},
                               {"UPLOAD-LAG", "upload_lag_bytes", bytes_text},
                               {"LAG-SECONDS", "upload_lag_seconds"}});
  }
  const json::array& findings = result.at("findings").as_array();
  for (const json::value& finding : findings) {
    report.add_fields(finding, {{finding.at("severity").as_string(), "rule", cell_text, is_serious},
                                {finding.at("kind").as_string(), "subjects", names_text},
                                {"found", "evidence"},
                                {"reason", "reason"},
                                {"cure", "cure"}});
  }
  const bool is_complete = result.at("warnings").as_array().empty();
  if (findings.empty())
    report.add_sentence(is_complete ? "Found no problem." : "Found no problem in what could be read.");
}

operations::JsonResult run_doctor(operations::ClusterConnection& cluster, const DoctorOptions& options) {
  if (options.is_offline && options.client_config.empty())
    return operations::invalid_argument("--offline needs --client-config.");
  if (options.is_offline && !options.bundle.empty()) return operations::invalid_argument("--bundle needs a cluster.");
  if (options.bundle == "-") return operations::invalid_argument("--bundle needs the name of a new file.");
  auto result = doctor::examine(options.is_offline ? nullptr : &cluster, options.client_config);
  if (!result || options.bundle.empty()) return result;
  const auto written = doctor::write_bundle(cluster, *result, options.bundle);
  return written ? result : written.error();
}

}  // namespace

void add_doctor_verb(Verbs& verbs, const Command& program) {
  const auto options = std::make_shared<DoctorOptions>();
  const Command command =
      verbs.add(program, {"doctor", "Find settings of a cluster, its topics and a client that will cause trouble",
                          "muir doctor -b localhost:9092 --client-config producer.properties",
                          [options](operations::ClusterConnection& cluster) { return run_doctor(cluster, *options); },
                          show_findings});
  command.add("--client-config", options->client_config, "Properties file of a producer or a consumer to examine")
      .not_empty();
  command.add("--bundle", options->bundle, "Also write a new file for a bug report, without secrets or records")
      .not_empty();
  command.add_flag("--offline", options->is_offline, "Examine only that file, and connect to no cluster");
}

}  // namespace muir::server
