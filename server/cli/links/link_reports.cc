#include "server/cli/links/link_reports.h"

#include <algorithm>
#include <set>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "server/client/status/link_judgement.h"
#include "server/config/files/config_text.h"
#include "server/config/keys/client_keys.h"
#include "server/metadata/calls/link_json.h"

namespace muir::server::link_reports {
namespace {

namespace json = boost::json;

constexpr std::size_t kTopicsShownMax = 50;

// The command has made `result` from a T.
template <class T>
T message_of(const json::value& result) {
  return *from_link_json<T>(result);
}

std::string time_text(std::int64_t ms) {
  const std::int64_t seconds = ms / 1000;
  if (ms < 0) return "-";
  if (seconds < 10) return fmt::format("{} ms", ms);
  if (seconds < 120) return fmt::format("{} s", seconds);
  if (seconds < 3600) return fmt::format("{} min", seconds / 60);
  return fmt::format("{} h {} min", seconds / 3600, seconds / 60 % 60);
}

std::string time_cell(const json::value& ms) { return time_text(ms.as_int64()); }
std::string optional_cell(const json::value& text) { return text.as_string().empty() ? "-" : cell_text(text); }
bool has_problem(const json::value& row) { return !row.at("problem").as_string().empty(); }
bool is_error(const json::value& finding) { return finding.at("severity").as_string() == "error"; }

std::string lag_text(const LinkLag& lag) {
  return fmt::format("{} records, {}, {}", lag.records, bytes_text(lag.bytes), time_text(lag.ms));
}

// `lag` is that of the link, or of one of its topics.
std::string lag_text(const LinkStatus& link, const LinkLag& lag) {
  const operations::Figure figure = operations::lag_figure(link, std::max({lag.records, lag.bytes, lag.ms}));
  if (figure.state() == operations::Figure::State::unknown) return "unknown";
  return (figure.is_exact() ? "" : "at least ") + lag_text(lag);
}

std::string remaining_text(const LinkStatus& status) {
  if (!is_copying_in(status.phase) || !status.is_measured) return "-";
  if (status.lag.records == 0) return status.problems.empty() ? "none" : "unknown";
  return status.remaining_ms < 0 ? "unknown, the lag does not fall" : time_text(status.remaining_ms);
}

// The proxies release their clients later than the driver finishes.
std::int64_t pause_ms_of(const LinkStatus& status) {
  std::int64_t longest = status.pause_ms;
  for (const ProxyStatus& proxy : status.proxies)
    if (longest >= 0 && proxy.is_current) longest = std::max(longest, proxy.held_ms);
  return longest;
}

json::object summary_of(const LinkStatus& status) {
  const ClientKeys settings{status.settings};
  return {{"name", status.name},
          {"status", operations::judge_link(status).to_json()},
          {"phase", (status.is_drill ? "drill" : cell_text(to_link_json(status.phase))) +
                        (status.step.empty() ? "" : ", step " + status.step)},
          {"source", settings.text("source.bootstrap.servers", "-")},
          {"tenant", settings.text("tenant", carries_tenants({.settings = status.settings}) ? "(all)" : "-")},
          {"driver", status.driver < 0 ? "none" : fmt::format("broker {}", status.driver)},
          {"copies", fmt::format("topics {}, partitions {}, groups {}, transactional ids {}", status.topic_count,
                                 status.partition_count, status.groups, status.transactions)},
          {"lag", is_promoted_in(status.phase) && !status.is_drill ? "-" : lag_text(status, status.lag)},
          {"rate", bytes_text(status.bytes_per_second) + "/s"},
          {"remaining", remaining_text(status)},
          {"pause", time_text(pause_ms_of(status))},
          {"problems", std::ssize(status.problems)}};
}

void add_list(const std::vector<LinkStatus>& links, Report& report) {
  if (links.empty()) return report.add_sentence("The cluster has no links.");
  json::array rows;
  for (const LinkStatus& link : links) rows.push_back(summary_of(link));
  report.add_table(rows, {{"LINK", "name"},
                          {"PHASE", "phase"},
                          {"SOURCE", "source"},
                          {"TENANT", "tenant"},
                          {"LAG", "lag"},
                          {"REMAINING", "remaining"},
                          {"PROBLEMS", "problems"},
                          {"STATE", "status"}});
}

void add_settings(ConfigMap settings, Report& report) {
  std::erase_if(settings, [](const auto& one) { return one.first.starts_with("source.") || one.first == "tenant"; });
  if (!settings.empty()) report.add_sentence("Settings: " + cell_text(to_link_json(settings)));
}

void add_topics(const LinkStatus& link, Report& report) {
  std::vector<CopyStatus> topics = link.topics;
  if (topics.empty()) return;
  std::ranges::stable_sort(topics, std::greater(),
                           [](const CopyStatus& one) { return std::pair(!one.problem.empty(), one.lag.bytes); });
  const std::size_t count = topics.size();
  topics.resize(std::min(count, kTopicsShownMax));
  json::value rows = to_link_json(topics);
  for (json::value& row : rows.as_array()) row.at("lag") = lag_text(link, message_of<LinkLag>(row.at("lag")));
  report.add_table(rows, {{"TOPIC", "topic"},
                          {"PARTITIONS", "partitions"},
                          {"LAG", "lag"},
                          {"PROBLEM", "problem", optional_cell, has_problem}});
  if (count > topics.size())
    report.add_sentence(
        fmt::format("These are the {} of {} topics that lag most. --json has all.", topics.size(), count));
}

void add_problems(const LinkStatus& status, Report& report) {
  if (status.late_records > 0) {
    report.add_sentence(fmt::format("Records that the source got after the promotion, and that are not here: {}.",
                                    status.late_records));
  }
  for (const std::string& problem : std::set(status.problems.begin(), status.problems.end()))
    report.add_sentence("Problem: " + problem);
}

void add_findings(const json::value& result, Report& report) {
  auto findings = message_of<std::vector<LinkFinding>>(result);
  if (findings.empty()) return;
  std::ranges::stable_sort(findings, std::greater(), &LinkFinding::severity);
  report.add_table(to_link_json(findings), {{"SEVERITY", "severity", cell_text, is_error},
                                            {"CODE", "code"},
                                            {"SUBJECT", "subject", optional_cell},
                                            {"FINDING", "message"}});
}

json::object row_of(const LinkRange& range) {
  json::object row = to_link_json(range).as_object();
  row["count"] = nullptr;
  if (range.begin >= 0 && range.end >= 0) row["count"] = std::max<std::int64_t>(range.end - range.begin, 0);
  if (range.begin < 0) row["begin"] = nullptr;
  if (range.end < 0) row["end"] = nullptr;
  return row;
}

json::array rows_of(const std::vector<LinkRange>& ranges) {
  json::array rows;
  for (const LinkRange& range : ranges) rows.push_back(row_of(range));
  return rows;
}

void add_cut_offsets(const std::vector<CutOffset>& offsets, Report& report) {
  if (offsets.empty()) return report.add_sentence("No offset of a group was cut.");
  json::array rows;
  for (const CutOffset& cut : offsets) rows.emplace_back(row_of(cut.range)).as_object()["group"] = cut.group;
  report.add_sentence("These groups had read beyond the end of the copy:");
  report.add_table(rows, {{"GROUP", "group"},
                          {"TOPIC", "topic"},
                          {"PARTITION", "partition"},
                          {"COMMITTED", "end"},
                          {"CONTINUES-AT", "begin"}});
}

std::string ranges_cell(const json::value& ranges) {
  std::vector<std::string> parts;
  for (const LinkRange& range : message_of<std::vector<LinkRange>>(ranges))
    parts.push_back(fmt::format("{}-{} from {}", range.topic, range.partition, range.begin));
  return parts.empty() ? "-" : join(parts, ", ");
}

std::string outcome_cell(const json::value& is_committed) { return is_committed.as_bool() ? "committed" : "aborted"; }

std::string access_sentence(std::int64_t copied_at_ms) {
  constexpr std::int64_t kSecondsMax = std::int64_t{1} << 36;  // The conversion throws far beyond that.
  const std::string when = copied_at_ms < 0 ? "an unknown time"
                                            : fmt::format("{:%Y-%m-%d %H:%M:%S} UTC",
                                                          fmt::gmtime(std::min(copied_at_ms / 1000, kSecondsMax)));
  return fmt::format("ACLs, quotas and tenants were last copied at {}. Repeat here what the source has revoked since.",
                     when);
}

void add_restrictions(const std::vector<KeptRestriction>& restrictions, Report& report) {
  if (restrictions.empty()) return;
  report.add_sentence(
      "A failover keeps these restrictions of the hour before it. If one was only meant to close the source, run its "
      "command after the failover, with the address of this cluster:");
  for (const KeptRestriction& one : restrictions) {
    const std::string whose = one.tenant.empty() ? "" : ", as an administrator of the tenant " + one.tenant;
    report.add_sentence(fmt::format("To lift {}{}:", one.change, whose));
    report.add_sentence("  " + one.command);
  }
}

void add_transactions(const json::value& transactions, Report& report) {
  if (transactions.as_array().empty()) return report.add_sentence("The promotion ended no transaction.");
  report.add_sentence("The promotion ended these transactions:");
  report.add_table(transactions, {{"TRANSACTIONAL-ID", "transactional_id", optional_cell},
                                  {"PRODUCER", "producer_id"},
                                  {"OUTCOME", "is_committed", outcome_cell},
                                  {"MAY-BE-PARTIAL", "may_be_partial"},
                                  {"PARTITIONS", "partitions", ranges_cell}});
}

}  // namespace

std::string progress_text(const LinkStatus& status) {
  if (!status.is_measured) return "Measuring the lag";
  return fmt::format("Lag: {}; copying {}/s; remaining: {}", lag_text(status.lag), bytes_text(status.bytes_per_second),
                     remaining_text(status));
}

std::string lag_sentence(const LinkStatus& status) {
  return status.is_measured ? "The last known lag is " + lag_text(status.lag) : "The lag is not known";
}

bool has_error(const json::value& findings) { return std::ranges::any_of(findings.as_array(), is_error); }

void show_check(const json::value& result, Report& report) {
  add_findings(result, report);
  report.add_sentence(has_error(result) ? "Each error prevents the link or its switch." : "Found no error.");
}

void show_creation(const json::value& result, Report& report) {
  add_findings(result, report);
  report.add_sentence(has_error(result) ? "The link was not created."
                                        : "Created the link. `muir link status` shows its progress.");
}

void show_status(const json::value& result, Report& report) {
  if (result.is_array()) return add_list(message_of<std::vector<LinkStatus>>(result), report);
  const auto status = message_of<LinkStatus>(result);
  std::vector<Column> fields{
      {"Link", "name"}, {"State", "status"}, {"Phase", "phase"}, {"Source", "source"}, {"Driver", "driver"}};
  if (status.settings.contains("tenant")) fields.push_back({"Tenant", "tenant"});
  if (!is_promoted_in(status.phase))
    fields.insert(fields.end(), {{"Copies", "copies"}, {"Lag", "lag"}, {"Rate", "rate"}, {"Remaining", "remaining"}});
  if (status.pause_ms >= 0) fields.push_back({"Pause of writes", "pause"});
  report.add_fields(summary_of(status), fields);
  add_settings(status.settings, report);
  add_topics(status, report);
  if (!status.proxies.empty()) {
    report.add_table(result.at("proxies"), {{"PROXY", "id"},
                                            {"SILENT", "silent_ms", time_cell},
                                            {"CURRENT", "is_current"},
                                            {"LAST-HOLD", "held_ms", time_cell},
                                            {"PROBLEM", "problem", optional_cell, has_problem}});
  }
  if (!status.cancellation.empty()) report.add_sentence("The last switch was cancelled: " + status.cancellation);
  add_problems(status, report);
}

void show_phase(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("The link {} is {}.", cell_text(result.at("name")), cell_text(result.at("phase"))));
}

void show_switch(const json::value& result, Report& report) {
  const auto status = message_of<LinkStatus>(result);
  if (!is_promoted_in(status.phase))
    return report.add_sentence("The switch was cancelled, and clients stay with the source. " + status.cancellation);
  report.add_sentence(status.is_source_closed ? "The moved topics are closed for writes at the source."
                                              : "The source still accepts writes. Close it by a firewall or ACLs.");
  report.add_sentence(
      fmt::format("Switched the link {}. This cluster serves its clients now.{}", status.name,
                  status.pause_ms < 0 ? "" : fmt::format(" Writes paused for {} ms.", pause_ms_of(status))));
  for (const ProxyStatus& proxy : status.proxies) {
    if (!proxy.is_current)
      report.add_sentence(fmt::format("The proxy {} has not yet confirmed that it uses this cluster.", proxy.id));
  }
  add_problems(status, report);
}

void show_promotion(const json::value& result, Report& report) {
  const auto promotion = message_of<PromotionReport>(result);
  if (promotion.is_drill)
    report.add_sentence("This is a drill. A failover at its beginning would have had this report.");
  report.add_sentence(promotion.is_failover
                          ? "Promoted by a failover. The source's records from COPY-END on are not here. SOURCE-END is "
                            "the last end that the link saw; the source may have more."
                          : "Promoted by a switch.");
  if (!promotion.not_copied.empty())
    report.add_sentence(fmt::format("Not copied: {}.", fmt::join(promotion.not_copied, "; ")));
  if (promotion.is_failover) report.add_sentence(access_sentence(promotion.access_copied_at_ms));
  if (promotion.may_lack_state)
    report.add_sentence("The link had not finished its first pass. Topics, groups and transactions may be missing.");
  std::vector<Column> columns{{"TOPIC", "topic"}, {"PARTITION", "partition"}, {"COPY-END", "begin"}};
  if (promotion.is_failover) columns.insert(columns.end(), {{"SOURCE-END", "end"}, {"MISSING", "count"}});
  report.add_table(rows_of(promotion.ends), columns);
  add_cut_offsets(promotion.cut_offsets, report);
  add_transactions(result.at("transactions"), report);
  add_restrictions(promotion.restrictions, report);
  for (const std::string& warning : promotion.warnings) report.add_sentence("Warning: " + warning);
}

void show_drill(const json::value& result, Report& report) {
  report.add_sentence(
      message_of<LinkStatus>(result).is_drill
          ? "The drill runs: applications can use this cluster. Nothing is copied until `muir link drill --end`."
          : "No drill runs, and the copies have only the records of the source.");
}

void show_reopening(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("Topics that accept writes again: {}.", cell_text(result.at("topics"))));
}

void show_reversal(const json::value& result, Report& report) {
  const auto plan = message_of<ReversalPlan>(result);
  report.add_sentence(plan.discarded.empty() ? "The reversal discards no records."
                                             : "The reversal discards these records, which only this cluster has:");
  if (!plan.discarded.empty()) {
    report.add_table(
        rows_of(plan.discarded),
        {{"TOPIC", "topic"}, {"PARTITION", "partition"}, {"FROM", "begin"}, {"END", "end"}, {"OFFSETS", "count"}});
  }
  if (!plan.kept_topics.empty())
    report.add_sentence("These topics stay, because the other cluster lacks them or has other topics of their names: " +
                        join(plan.kept_topics, ", "));
  report.add_sentence("If the link copies all tenants, those that the other cluster lacks are suspended here.");
  report.add_sentence(result.at("is_dry_run").as_bool()
                          ? "It also deletes the link's groups and transactions here. Add --yes to do it."
                          : "Reversed the link. This cluster now copies from the other one.");
}

void show_deletion(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("Deleted the link {}.", cell_text(result.at("name"))));
}

}  // namespace muir::server::link_reports
