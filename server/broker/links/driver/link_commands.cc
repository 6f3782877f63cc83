#include "server/broker/links/driver/link_commands.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/broker/links/driver/switch_note.h"
#include "server/broker/links/mirror/link_dangers.h"
#include "server/broker/links/source/link_settings.h"

namespace muir::server {
namespace {

using CommandDecision = LinkResult<std::optional<LinkChange>>;

constexpr std::int64_t kWatchMsMax = 24LL * 3600 * 1000;
constexpr std::int64_t kHoldMsMax = 3600LL * 1000;
constexpr std::string_view kAcceptableFindings[] = {
    "acls-unenforced", "broker-setting",    "denied",
    "direct-member",   "direct-writer",     "group-left-behind",
    "login",           "old-client",        "other-registry",
    "revoked-acls",    "topic-left-behind", "transactional-id-left-behind"};

CommandDecision decide_alter(const LinkRecord& link, const boost::json::value& body) {
  const auto wanted = from_link_json<LinkDefinition>(body);
  if (!wanted) return wanted.error();
  ConfigMap settings = link.settings;
  for (const auto& [key, value] : wanted->settings) {
    if (key == "tenant" || key == "source.tenant" || key == "tenants.enable")
      return LinkError{"The tenant of a link cannot change.", true};
    settings[key] = value;
    if (value.empty()) settings.erase(key);
  }
  if (const auto valid = LinkSettings::read(settings); !valid) return valid.error();
  LinkChange change = phase_change(link, link.phase, switch_note_of(link));
  change.settings = std::move(settings);
  if (wanted->accepted.empty()) return change;
  const auto accepted = with_accepted_dangers(link, wanted->accepted);
  if (!accepted) return accepted.error();
  change.notes[kAcceptedDangersNote] = *accepted;
  return change;
}

CommandDecision decide_switch(const LinkRecord& link, const LinkCall& call, std::int64_t now_ms) {
  SwitchNote note;
  if (!call.body.is_null() && !read_link_json(call.body, note.options))
    return LinkError{"The options of the switch are invalid.", true};
  if (note.options.watch_ms < 0 || note.options.watch_ms > kWatchMsMax)
    return LinkError{fmt::format("The time to watch must be from 0 to {} ms.", kWatchMsMax), true};
  if (note.options.hold_ms_max < 1 || note.options.hold_ms_max > kHoldMsMax)
    return LinkError{fmt::format("The longest hold must be from 1 to {} ms.", kHoldMsMax), true};
  for (const std::string& name : note.options.accepted) {
    if (std::ranges::count(kAcceptableFindings, name.substr(0, name.find(':'))) == 0)
      return LinkError{fmt::format("--accept takes CODE or CODE:SUBJECT, with one of these codes: {}.",
                                   fmt::join(kAcceptableFindings, ", ")),
                       true};
  }
  note.is_failover = call.verb != "switch";
  if (note.is_failover) note.used_ids.emplace();
  if (call.verb == "drill") note.options = {};
  note.held_since_ms = now_ms;
  LinkChange change = phase_change(link, note.is_failover ? LinkPhase::promoting : LinkPhase::watching, note);
  for (const std::string& id : note.options.without_proxies) change.proxies[id] = std::nullopt;
  if (call.verb == "drill") change.notes[kDrillNote] = std::to_string(link.version);
  return change;
}

// A promotion or the end of a drill that waits can be told to go on.
CommandDecision decide_repetition(const LinkRecord& link, const LinkCall& call) {
  const auto options = from_link_json<SwitchOptions>(call.body);
  SwitchNote note = switch_note_of(link);
  if (link.phase == LinkPhase::promoted || !options || !options->skips_offline || note.options.skips_offline)
    return std::nullopt;
  note.options.skips_offline = true;
  return phase_change(link, link.phase, note);
}

CommandDecision decide_in_drill(const LinkRecord& link, const LinkCall& call) {
  const bool is_ending = link.phase == LinkPhase::reversing;
  if (call.verb == "drill" && !is_ending) return std::nullopt;
  if (call.verb != "end-drill") return wrong_phase(link, call.verb);
  if (is_ending) return decide_repetition(link, call);
  SwitchNote note = switch_note_of(link);
  if (const auto options = from_link_json<SwitchOptions>(call.body)) note.options = *options;
  return phase_change(link, LinkPhase::reversing, note);
}

LinkChange accept_loss(const LinkRecord& link) {
  LinkChange change = phase_change(link, LinkPhase::copying, {});
  change.notes[std::string(kAdoptedNote)] = "true";
  change.notes[std::string(kAcceptedLossNote)] = std::to_string(link.version);
  return change;
}

}  // namespace

CommandDecision decide_link_command(const LinkRecord& link, const LinkCall& call, std::int64_t now_ms) {
  if (!is_defined(link)) return unknown_link(link);
  if (is_in_drill(link)) return decide_in_drill(link, call);
  const bool is_steady = link.phase == LinkPhase::copying || link.phase == LinkPhase::paused;
  const bool is_switching = is_cancellable_in(link.phase);
  const bool is_committed = link.phase == LinkPhase::promoting || link.phase == LinkPhase::promoted;
  if (call.verb == "alter") {
    if (!is_switching && link.phase != LinkPhase::promoting) return decide_alter(link, call.body);
  } else if (call.verb == "pause" || call.verb == "resume") {
    const LinkPhase wanted = call.verb == "pause" ? LinkPhase::paused : LinkPhase::copying;
    const auto options = from_link_json<LinkDefinition>(call.body);
    if (is_steady && call.verb == "resume" && options && options->accepts_loss) return accept_loss(link);
    if (link.phase == wanted) return std::nullopt;
    if (is_steady) return phase_change(link, wanted, {});
  } else if (call.verb == "cancel") {
    if (is_committed) return LinkError{"The switch is committed, and cannot be cancelled any more.", true};
    if (is_steady) return std::nullopt;
    if (is_switching) return cancellation_of(link, "The operator has cancelled the switch.");
  } else if (call.verb == "switch") {
    if (is_switching || is_committed) return std::nullopt;
    if (link.phase == LinkPhase::copying) return decide_switch(link, call, now_ms);
  } else if (call.verb == "drill") {
    if (is_steady) return decide_switch(link, call, now_ms);
  } else if (call.verb == "end-drill") {
    if (is_steady) return std::nullopt;
  } else if (call.verb == "failover") {
    if (is_committed) return decide_repetition(link, call);
    if (is_steady || is_switching || link.phase == LinkPhase::reversing) return decide_switch(link, call, now_ms);
  } else {
    return LinkError{"This broker does not know the command.", true};
  }
  return wrong_phase(link, call.verb);
}

LinkChange deletion_of(const LinkRecord& link) {
  LinkChange change = change_in_phase(link);
  change.phase = is_promoted_in(link.phase) ? link.phase : LinkPhase::none;
  if (link.phase == LinkPhase::promoted) change.phase = LinkPhase::retired;
  change.settings.emplace();
  for (const auto& [key, value] : link.notes) change.notes[key] = std::nullopt;
  if (is_promoted_in(link.phase)) {
    for (const auto& [id, incarnation] : link.proxies) change.proxies[id] = std::nullopt;
  }
  return change;
}

LinkError unknown_link(const LinkRecord& link) { return {fmt::format("The link {} does not exist.", link.name), true}; }

LinkError wrong_phase(const LinkRecord& link, std::string_view verb) {
  if (is_in_drill(link)) {
    return {fmt::format("The link {0} is in a drill, so `{1}` is not possible. First run `muir link drill {0} --end "
                        "--yes`, which needs no source.",
                        link.name, verb),
            true};
  }
  return {fmt::format("The link {} is {}, so `{}` is not possible.", link.name,
                      boost::describe::enum_to_string(link.phase, ""), verb),
          true};
}

}  // namespace muir::server
