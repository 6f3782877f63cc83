#include "compat-tests/faults/simulation/undamaged/false_alarms.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {
namespace {

enum class AlarmCause : std::uint8_t { outage, outage_of_one_node, failover, removed_records, policies };

struct AllowedAlarm {
  std::string_view event;  // Its beginning.
  AlarmCause cause;
};

constexpr AllowedAlarm kAllowedAlarms[] = {
    {"WARN Failed to reach the active controller", AlarmCause::outage},
    {"WARN Failed to reach a controller of the metadata quorum", AlarmCause::outage},
    {"WARN Failed to fetch a snapshot of the metadata", AlarmCause::outage},
    {"WARN Resigned as the leader of the metadata quorum", AlarmCause::outage},
    {"WARN Lost the leadership of the metadata quorum", AlarmCause::outage},
    {"WARN Heartbeat failed", AlarmCause::outage},
    {"WARN Controlled shutdown timed out", AlarmCause::outage},
    {"WARN A partition has no leader", AlarmCause::outage},
    {"WARN A coordinator waits for its log", AlarmCause::outage},
    {"WARN Request to another broker failed", AlarmCause::outage},
    {"WARN Failed to write a transaction marker", AlarmCause::outage},
    {"WARN Failed to write records of a coordinator timer", AlarmCause::outage},
    {"WARN Failed to report the directories of replicas", AlarmCause::outage},
    {"ERROR Handing over partitions because no follower reaches this broker", AlarmCause::outage_of_one_node},
    {"WARN A replica gives up records that its leader lacks", AlarmCause::failover},
    {"WARN Starting a replica anew: its leader has deleted the records", AlarmCause::removed_records},
    {"WARN Not compacting a log, because its leader has not confirmed", AlarmCause::policies},
};

// A line of the level INFO must not have these in its event.
constexpr std::string_view kWordsOfDamage[] = {"amage", "orrupt", "epair", "stray", "nclean leader"};

// Returns the line without its fields.
std::string_view event_of(std::string_view line) {
  const std::size_t field = line.find('=');
  return field == std::string_view::npos ? line : line.substr(0, line.rfind(' ', field));
}

bool contains_text(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

}  // namespace

void FalseAlarms::check_line(std::string_view line) {
  const std::string_view event = event_of(line);
  const auto is_in_event = [event](std::string_view word) { return contains_text(event, word); };
  const bool is_alarm = event.starts_with("WARN ") || event.starts_with("ERROR ") || event.starts_with("FATAL ") ||
                        std::ranges::any_of(kWordsOfDamage, is_in_event);
  if (is_alarm && !is_justified(event, line)) add(event, line);
}

bool FalseAlarms::is_justified(std::string_view event, std::string_view line) const {
  const auto* const allowed =
      std::ranges::find_if(kAllowedAlarms, [event](const AllowedAlarm& one) { return event.starts_with(one.event); });
  if (allowed == std::end(kAllowedAlarms)) return false;
  switch (allowed->cause) {
    case AlarmCause::outage:
      return !is_serving || !cluster_.outages.empty();
    case AlarmCause::outage_of_one_node:
      return std::ranges::any_of(cluster_.outages, [](const Outage& outage) {
        return outage.node != kNoNode && this_process().name().starts_with(fmt::format("node-{}.", outage.node.value));
      });
    case AlarmCause::failover:
      return !cluster_.outages.empty() && contains_text(line, " committed=unknown");
    case AlarmCause::removed_records:
      return std::ranges::any_of(trimmed_partitions,
                                 [line](const std::string& name) { return contains_text(line, "partition=" + name); });
    case AlarmCause::policies:
      return may_policies_differ;
  }
  return false;
}

void FalseAlarms::check_files() {
  for (const Node& node : cluster_.nodes)
    for (const std::string& disk : cluster_.layout.data_disks)
      for (const auto& [directory, inode] : node.machine().disks.at(disk)->find("")->entries)
        for (const auto& [name, file] : inode->entries)
          if (name.ends_with(".damaged") || name.ends_with(".gap"))
            add("a file " + name.substr(name.rfind('.')),
                fmt::format("{} has /{}/{}/{}", node.machine().name, disk, directory, name));
}

void FalseAlarms::add(std::string_view event, std::string_view details) {
  if (events_.emplace(event).second) note_in_timeline(fmt::format("false alarm: {}", details));
}

void FalseAlarms::finish() const {
  if (!events_.empty()) violation("false alarm", fmt::format("{}", fmt::join(events_, " | ")));
}

}  // namespace muir::simulation
