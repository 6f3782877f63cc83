#include "server/broker/links/driver/link_commands.h"

#include <fmt/format.h>

#include "server/broker/links/driver/switch_note.h"
#include "server/broker/links/source/link_settings.h"

namespace muir::server {
namespace {

using CommandDecision = LinkResult<std::optional<LinkChange>>;

constexpr std::int64_t kWatchMsMax = 24LL * 3600 * 1000;
constexpr std::int64_t kHoldMsMax = 3600LL * 1000;

CommandDecision decide_alter(const LinkRecord& link, const boost::json::value& body) {
  const auto wanted = from_link_json<LinkDefinition>(body);
  if (!wanted) return wanted.error();
  ConfigMap settings = link.settings;
  for (const auto& [key, value] : wanted->settings) {
    if (key == "tenant" || key == "source.tenant") return LinkError{"The tenant of a link cannot change.", true};
    settings[key] = value;
    if (value.empty()) settings.erase(key);
  }
  if (const auto valid = LinkSettings::read(settings); !valid) return valid.error();
  LinkChange change = phase_change(link, link.phase, switch_note_of(link));
  change.settings = std::move(settings);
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
  note.is_failover = call.verb == "failover";
  note.held_since_ms = now_ms;
  LinkChange change = phase_change(link, note.is_failover ? LinkPhase::promoting : LinkPhase::watching, note);
  for (const std::string& id : note.options.without_proxies) change.proxies[id] = std::nullopt;
  return change;
}

}  // namespace

CommandDecision decide_link_command(const LinkRecord& link, const LinkCall& call, std::int64_t now_ms) {
  if (!is_defined(link)) return unknown_link(link);
  const bool is_steady = link.phase == LinkPhase::copying || link.phase == LinkPhase::paused;
  const bool is_switching = is_cancellable_in(link.phase);
  const bool is_committed = link.phase == LinkPhase::promoting || link.phase == LinkPhase::promoted;
  if (call.verb == "alter") {
    if (!is_switching && link.phase != LinkPhase::promoting) return decide_alter(link, call.body);
  } else if (call.verb == "pause" || call.verb == "resume") {
    const LinkPhase wanted = call.verb == "pause" ? LinkPhase::paused : LinkPhase::copying;
    if (link.phase == wanted) return std::nullopt;
    if (is_steady) return phase_change(link, wanted, {});
  } else if (call.verb == "cancel") {
    if (is_committed) return LinkError{"The switch is committed, and cannot be cancelled any more.", true};
    if (is_steady) return std::nullopt;
    if (is_switching) return cancellation_of(link, "The operator has cancelled the switch.");
  } else if (call.verb == "switch") {
    if (is_switching || is_committed) return std::nullopt;
    if (link.phase == LinkPhase::copying) return decide_switch(link, call, now_ms);
  } else if (call.verb == "failover") {
    if (is_committed) return std::nullopt;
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
  return {fmt::format("The link {} is {}, so `{}` is not possible.", link.name,
                      boost::describe::enum_to_string(link.phase, ""), verb),
          true};
}

}  // namespace muir::server
