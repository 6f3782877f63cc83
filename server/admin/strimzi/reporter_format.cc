#include "server/admin/strimzi/reporter_format.h"

#include <algorithm>

#include <fmt/format.h>
#include <re2/re2.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/metric_reporters.h"

namespace muir::server {
namespace {

constexpr std::string_view kHelpPrefix = "# HELP ";

struct ReporterName {
  std::string listed;       // The name for the allow list.  Empty: the reporter has no such metric.
  std::string_view suffix;  // Follows it in the output.
  bool becomes_gauge = false;
};

// The reporter joins group, type and name of a metric without rules.  A meter is a counter with the suffix _total.
// A metric that Kafka does not measure with Yammer is a gauge without that suffix.
ReporterName reporter_name(std::string name) {
  struct Rule {
    re2::RE2 pattern;
    const char* rewrite;
    std::string_view suffix;
    bool becomes_gauge = false;
  };
  static const Rule kRules[] = {
      {{"^kafka_server_raftmetrics_current_state$"}, "kafka_server_raft_metrics_current_state", "_info", true},
      {{"^kafka_server_raftmetrics_(.+?)(_total)?$"}, R"(kafka_server_raft_metrics_\1)", "", true},
      {{"^kafka_server_raftchannelmetrics_(.+?)(_total)?$"}, R"(kafka_server_raft_channel_metrics_\1)", "", true},
      {{"^kafka_server_brokermetadatametrics_"}, "kafka_server_broker_metadata_metrics_", "", true},
      {{"^(kafka_server_socket_server_metrics_.+)_total$"}, R"(\1)", "", true},
      {{"^kafka_server_kafkarequesthandlerpool_.+_percent$"}, "", ""},
      {{"^(kafka(_[a-z]+){3})_percent$"}, R"(\1percent)", ""},
      {{"^(kafka_.+(percent|rate|_io))_count_total$"}, R"(\1)", "_total"},
      {{"^(kafka_.+)_count_total$"}, R"(\1)", "_count"},
      {{"^(kafka_(server|network|controller)(_[a-z]+){2})_total$"}, R"(\1persec)", "_total"},
  };
  for (const Rule& rule : kRules)
    if (re2::RE2::Replace(&name, rule.pattern, rule.rewrite)) return {name, rule.suffix, rule.becomes_gauge};
  return {name, ""};
}

// Removes the beginning of `text`, up to and including the first character of `end`, and returns it.
std::string_view take_through(std::string_view& text, std::string_view end) {
  const std::size_t found = text.find(end);
  const std::string_view taken = found == std::string_view::npos ? text : text.substr(0, found + 1);
  text.remove_prefix(taken.size());
  return taken;
}

}  // namespace

ConfigResult<ReporterFormat> ReporterFormat::from(const ConfigMap& settings) {
  auto allowed = parse_allow_list(setting_or(settings, kReporterAllowListKey, ".*"));
  if (!allowed) return allowed.error();
  ReporterFormat format;
  format.allowed_ = std::move(*allowed);
  return format;
}

// The reporter's list does not apply to the metrics of the process.
bool ReporterFormat::allows(const std::string& name) const {
  return name.starts_with("process_") ||
         std::ranges::any_of(allowed_, [&name](const auto& pattern) { return re2::RE2::FullMatch(name, *pattern); });
}

// A family has a line with its help, one with its type, and then lines that begin with its name.
void ReporterFormat::convert_family(std::string_view family, std::string& out) const {
  family.remove_prefix(kHelpPrefix.size());
  const std::string_view old_name = trim(take_through(family, " "));
  const ReporterName renamed = reporter_name(std::string(old_name));
  if (renamed.listed.empty() || !allows(renamed.listed)) return;
  const std::string name = fmt::format("{}{}", renamed.listed, renamed.suffix);
  const std::string_view help = take_through(family, "\n");
  const std::string_view type_line = take_through(family, "\n");
  const std::string_view type = renamed.becomes_gauge ? "gauge\n" : type_line.substr(type_line.rfind(' ') + 1);
  out += fmt::format("# HELP {0} {1}# TYPE {0} {2}", name, help, type);
  while (!family.empty()) out.append(name).append(take_through(family, "\n").substr(old_name.size()));
}

std::string ReporterFormat::convert(std::string_view exposition) const {
  std::string out;
  while (exposition.starts_with(kHelpPrefix)) convert_family(take_through(exposition, "\n# HELP "), out);
  return out;
}

}  // namespace muir::server
