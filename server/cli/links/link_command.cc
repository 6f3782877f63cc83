#include "server/cli/links/link_command.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "server/cli/command_line/printable_text.h"
#include "server/cli/commands/verbs.h"
#include "server/cli/links/link_reports.h"
#include "server/cli/links/link_waits.h"
#include "server/cli/links/source_options.h"
#include "server/client/status/link_judgement.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::as_json;
using operations::invalid_argument;
using operations::JsonResult;
using operations::LinkClient;

struct LinkArguments {
  std::string verb;
  std::string name;
  LinkSourceOptions source;
  SwitchOptions switching;
  LinkDeletion deletion;
  bool waits = false;
  bool skips_check = false;
  bool accepts_loss = false;
  bool ends_drill = false;
  bool is_confirmed = false;
};

operations::OperationResult<LinkCall> definition_call(const LinkArguments& given) {
  const auto settings = given.source.settings();
  if (!settings) return settings.error();
  const bool is_existing = given.verb == "check" && settings->empty();
  if (!is_existing && !settings->contains("source.bootstrap.servers"))
    return invalid_argument("Give --source HOST:PORT, or a --source-config with bootstrap.servers.");
  return LinkCall{
      given.name, given.verb,
      to_link_json(LinkDefinition{
          .settings = *settings, .is_confirmed = given.is_confirmed, .accepted = given.switching.accepted})};
}

// The brokers of an earlier release do not know what they leave out.  They say that they do not know the call only
// if it names a link.
void add_losses_of_earlier_release(const LinkClient& client, const std::string& link,
                                   std::vector<LinkFinding>& findings) {
  const auto losses = LinkClient(client.cluster(), "").call({link, std::string(kLossesVerb), {}});
  if (losses || losses.error().code != wire::ErrorCode::UNSUPPORTED_VERSION) return;
  findings.push_back({LinkSeverity::warning, "not-copied", "an earlier release",
                      "This cluster runs an earlier release. From a Muir source it copies neither protections nor the "
                      "usage of tenants, and it cannot list what else is lost. After a failover it may give out the "
                      "ids of lost schemas again. Upgrade it."});
}

JsonResult run_examination(LinkClient& client, const LinkArguments& given) {
  const auto call = definition_call(given);
  if (!call) return call.error();
  auto findings = client.call_for<std::vector<LinkFinding>>(*call);
  if (findings && given.verb == "check") add_losses_of_earlier_release(client, given.name, *findings);
  return as_json(findings);
}

// A client file replaces all settings for TLS and SASL.
JsonResult run_alteration(LinkClient& client, const LinkArguments& given) {
  auto settings = given.source.settings();
  if (!settings) return settings.error();
  if (settings->empty() && given.switching.accepted.empty())
    return invalid_argument("Give --set, --source, --source-config or --accept.");
  if (!given.source.source_config.empty()) {
    const auto before = client.status(given.name);
    if (!before) return before.error();
    for (const auto& [key, value] : before->settings) {
      if (key.starts_with("source.ssl.") || key.starts_with("source.sasl.") || key == "source.security.protocol")
        settings->try_emplace(key);
    }
  }
  return as_json(client.change(
      {given.name, "alter",
       to_link_json(LinkDefinition{
           .settings = *settings, .skips_check = given.skips_check, .accepted = given.switching.accepted})}));
}

JsonResult run_status(LinkClient& client, const LinkArguments& given) {
  if (!given.name.empty()) {
    const auto link = given.waits ? wait_for_small_lag(client, given.name) : client.status(given.name);
    if (!link) return link.error();
    return operations::judged_link_json(*link);
  }
  if (given.waits) return invalid_argument("--wait needs the name of a link.");
  const auto links = client.list();
  if (!links) return links.error();
  boost::json::array rows;
  for (const LinkStatus& link : *links) rows.push_back(operations::judged_link_json(link));
  return boost::json::value(std::move(rows));
}

JsonResult run_phase_change(LinkClient& client, const LinkArguments& given) {
  if (given.accepts_loss && !given.is_confirmed) {
    const auto status = client.status(given.name);
    if (!status) return status.error();
    for (const std::string& problem : status->problems) print_notice("muir", problem);
    return invalid_argument(
        "This would discard here all that the source lacks when the link next reads it. This cluster may have the only "
        "copy. Add --yes to do it.");
  }
  return as_json(
      client.change({given.name, given.verb, to_link_json(LinkDefinition{.accepts_loss = given.accepts_loss})}));
}

JsonResult run_report(LinkClient& client, const LinkArguments& given) { return as_json(client.report(given.name)); }

JsonResult follow_switch(LinkClient& client, const LinkCall& start) {
  const auto status = follow_promotion(client, start);
  if (!status || status->phase != LinkPhase::promoted) return as_json(status);
  const auto report = LinkClient(client.cluster()).report(start.link);
  if (!report) {
    print_notice("muir: warning", "Failed to read the report: " + report.error().message);
  } else if (report->is_failover) {
    print_notice("muir: warning", "The link was promoted as in a failover. Read `muir link report`.");
  } else if (!std::ranges::all_of(report->transactions, &EndedTransaction::is_committed)) {
    print_notice("muir: warning", "The switch has aborted transactions. `muir link report` lists them.");
  }
  return as_json(status);
}

JsonResult in_drill(const LinkArguments& given) {
  return operations::refused(
      wire::ErrorCode::INVALID_REQUEST, "",
      fmt::format("The link is in a drill. First run `muir link drill {} --end --yes`, which needs no source.",
                  given.name));
}

JsonResult run_switch(LinkClient& client, const LinkArguments& given) {
  const auto status = client.status(given.name);
  if (!status) return status.error();
  if (status->is_drill) return in_drill(given);
  if (given.is_confirmed) return follow_switch(client, {given.name, "switch", to_link_json(given.switching)});
  if (is_switch_in_progress(*status) || status->phase == LinkPhase::promoted)
    return follow_switch(client, {given.name, "status", {}});
  return invalid_argument(fmt::format(
      "This would hold writes and move all clients of the link {} to this cluster: topics {}, groups {}, "
      "proxies {}. {}. Add --yes to do it.",
      given.name, status->topic_count, status->groups, status->proxies.size(), link_reports::lag_sentence(*status)));
}

JsonResult run_failover(LinkClient& client, const LinkArguments& given) {
  auto status = client.status(given.name);
  if (status && status->is_drill) return in_drill(given);
  if (status && status->phase != LinkPhase::promoted) {
    if (!given.is_confirmed) {
      return invalid_argument(fmt::format(
          "This would promote the link {} without its source, and lose the records that are not copied. {}. "
          "Add --yes to do it.",
          given.name, link_reports::lag_sentence(*status)));
    }
    status = follow_promotion(client, {given.name, "failover", to_link_json(given.switching)});
  }
  if (!status) return status.error();
  if (!is_promoted_in(status->phase))
    return operations::refused(wire::ErrorCode::INVALID_REQUEST, "", "Failed to promote. " + status->cancellation);
  for (const ProxyStatus& proxy : status->proxies) {
    if (!proxy.is_current)
      print_notice("muir: warning", fmt::format("The proxy {} may still send its clients to the source.", proxy.id));
  }
  return run_report(client, given);
}

JsonResult run_drill(LinkClient& client, const LinkArguments& given) {
  if (const auto status = client.status(given.name); !status) return status.error();
  if (!given.is_confirmed) {
    return invalid_argument(
        given.ends_drill
            ? "This would discard what was written to the copies during the drill. Stop its applications, and add "
              "--yes to do it."
            : "This would make the copies writable, and copy nothing until the drill ends. Add --yes to do it.");
  }
  return as_json(
      follow_promotion(client, {given.name, given.ends_drill ? "end-drill" : "drill", to_link_json(given.switching)}));
}

JsonResult run_reopening(LinkClient& client, const LinkArguments& given) {
  if (!given.is_confirmed)
    return invalid_argument(
        "This would let clients write to topics that have moved to another cluster. Add --yes to do it.");
  JsonResult count = client.call({given.name, "reopen", {}});
  if (!count) return count;
  return json::object{{"name", given.name}, {"topics", *count}};
}

JsonResult run_reversal(LinkClient& client, const LinkArguments& given) {
  const auto call = definition_call(given);
  if (!call) return call.error();
  JsonResult plan = as_json(client.call_for<ReversalPlan>(*call));
  if (plan) plan->as_object()["is_dry_run"] = !given.is_confirmed;
  return plan;
}

JsonResult run_deletion(LinkClient& client, const LinkArguments& given) {
  if (!given.is_confirmed) {
    const auto status = client.status(given.name);
    if (!status) return status.error();
    const bool loses_topics = given.deletion.deletes_copies && !is_promoted_in(status->phase);
    return invalid_argument(
        fmt::format("This would delete the link {}{}. Add --yes to do it.", given.name,
                    loses_topics ? fmt::format(" and its copies: topics {}", status->topic_count) : ", and no topic"));
  }
  if (auto deleted = client.call({given.name, "delete", to_link_json(given.deletion)}); !deleted) return deleted;
  return json::object{{"name", given.name}};
}

template <Verbs::ExitCode kOnError>
int exit_code_of_findings(const json::value& findings) {
  return link_reports::has_error(findings) ? kOnError : Verbs::kDone;
}

int exit_code_of_switch(const json::value& status) {
  return is_promoted_in(*from_link_json<LinkPhase>(status.at("phase"))) ? Verbs::kDone : Verbs::kRefused;
}

// Adds verbs that share their arguments.
struct LinkVerbs {
  Verbs& verbs;
  Command link;
  std::shared_ptr<LinkArguments> given = std::make_shared<LinkArguments>();

  Command add(JsonResult (*run)(LinkClient&, const LinkArguments&), Verb::Show show, Verb verb) const {
    verb.show = show;
    verb.run = [run, arguments = given, name = verb.name](operations::ClusterConnection& cluster) {
      arguments->verb = name;
      LinkClient client(cluster);
      return run(client, *arguments);
    };
    const Command command = verbs.add(link, verb);
    Option name = command.add("NAME", given->name, "Name of the link");
    name.not_empty();
    if (verb.name != "status") name.required();
    if (verb.effect == Verb::Effect::destructive)
      command.add_flag("--yes", given->is_confirmed, "Do it; without this, only say what would be done");
    verbs.add_json_flag(command);
    return command;
  }
};

void add_accept_option(const Command& command, SwitchOptions& options) {
  command.add("--accept", options.accepted, "CODE of a finding that must not stop it; may be repeated")
      .take_one_value();
}

void add_copying_verbs(const LinkVerbs& to) {
  using namespace link_reports;
  const Command create = to.add(run_examination, show_creation,
                                {.name = "create",
                                 .description = "Start to copy another Kafka cluster into this one",
                                 .example = "muir link create move --source kafka-1:9092",
                                 .exit_code = exit_code_of_findings<Verbs::kRefused>});
  const Command check = to.add(run_examination, show_check,
                               {.name = "check",
                                .description = "List what a link cannot copy, and what clients will notice",
                                .example = "muir link check move --source kafka-1:9092",
                                .exit_code = exit_code_of_findings<Verbs::kUnhealthy>});
  for (const Command& command : {create, check}) {
    to.given->source.add_to(command);
    to.given->source.add_tenants_to(command);
  }
  const Command alter = to.add(run_alteration, show_status,
                               {"alter", "Change settings of a link; an empty value removes one",
                                "muir link alter move --set max.bytes.per.second=50000000"});
  to.given->source.add_to(alter);
  for (const Command& command : {create, check, alter}) add_accept_option(command, to.given->switching);
  alter.add_flag("--no-check", to.given->skips_check, "Store a new address or login without trying it");
  to.add(run_status, show_status,
         {"status", "Show the lag and the remaining time of a link, or list all", "muir link status move --wait"})
      .add_flag("--wait", to.given->waits, "Wait until the lag is small and no problem is left");
  to.add(run_phase_change, show_phase, {"pause", "Stop copying for a while", "muir link pause move"});
  const Command resume = to.add(run_phase_change, show_phase, {"resume", "Continue copying", "muir link resume move"});
  resume.add_flag("--yes", to.given->is_confirmed, "Confirm --accept-loss");
  resume.add_flag("--accept-loss", to.given->accepts_loss,
                  "Discard here the records, offsets and ACLs that the source has lost");
}

void add_switch_options(const Command& command, SwitchOptions& options) {
  command.add("--watch", options.watch_ms, "Milliseconds to look for writers that avoid the proxies").show_default();
  command.add("--max-hold", options.hold_ms_max, "Cancel if the copies are not complete after a hold of this many ms")
      .show_default();
  command.add("--without-proxy", options.without_proxies, "Id of a proxy that you have stopped; may be repeated")
      .take_one_value();
  command.add("--proxy-host", options.proxy_hosts, "Address that the source sees for a proxy, or *; may be repeated")
      .take_one_value();
  command
      .add("--accept", options.accepted, "CODE or CODE:SUBJECT of a finding that must not cancel it; may be repeated")
      .take_one_value();
  command.add_flag("--no-proxy", options.needs_no_proxy, "Switch without proxies; you have stopped all clients");
}

void add_promotion_verbs(const LinkVerbs& to) {
  using namespace link_reports;
  constexpr auto kDestructive = Verb::Effect::destructive;
  add_switch_options(to.add(run_switch, show_switch,
                            {.name = "switch",
                             .description = "Move the running clients to this cluster, or follow a switch in progress",
                             .example = "muir link switch move --yes",
                             .effect = kDestructive,
                             .exit_code = exit_code_of_switch}),
                     to.given->switching);
  to.add(run_phase_change, show_phase, {"cancel", "Cancel a switch that is not committed", "muir link cancel move"});
  const Command failover =
      to.add(run_failover, show_promotion,
             {.name = "failover",
              .description = "Make the copies writable without the source; what was not copied is lost",
              .example = "muir link failover standby --yes",
              .effect = kDestructive});
  failover.add_flag("--skip-offline", to.given->switching.skips_offline,
                    "Do not wait for partitions that take no writes here");
  add_accept_option(failover, to.given->switching);
  const Command drill = to.add(run_drill, show_drill,
                               {.name = "drill",
                                .description = "Rehearse a failover; the source and its clients go on",
                                .example = "muir link drill standby --yes",
                                .effect = kDestructive});
  drill.add_flag("--skip-offline", to.given->switching.skips_offline,
                 "With --end: do not wait for replicas that are lost");
  drill.add_flag("--end", to.given->ends_drill, "Discard the writes of the drill, and follow the source again");
  to.add(run_reopening, show_reopening,
         {.name = "reopen",
          .description = "Let clients write to the topics that a switch has closed in this cluster",
          .example = "muir link reopen move --yes",
          .effect = kDestructive});
  to.add(run_report, show_promotion,
         {"report", "Show the offsets and transactions of a switch or failover", "muir link report standby"});
  to.given->source.add_to(to.add(run_reversal, show_reversal,
                                 {.name = "reverse",
                                  .description = "Make this cluster, the former source, a copy of the promoted one",
                                  .example = "muir link reverse standby --source west-1:9092",
                                  .effect = kDestructive}));
  to.add(run_deletion, show_deletion,
         {.name = "delete",
          .description = "Delete a link; promoted topics stay",
          .example = "muir link delete move --yes",
          .effect = kDestructive})
      .add_flag("--with-copies", to.given->deletion.deletes_copies, "Also delete the topics that are still copies");
}

}  // namespace

void add_link_command(Verbs& verbs, const Command& program) {
  const LinkVerbs to{verbs, program.add_command("link", "Copy another cluster, and switch its clients to this one")};
  to.link.require_command();
  add_copying_verbs(to);
  add_promotion_verbs(to);
}

}  // namespace muir::server
