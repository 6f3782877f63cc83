#include "compat-tests/faults/simulation/undamaged/false_alarms.h"

#include <algorithm>

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {
namespace {

constexpr Duration kOutageEffectMax = 20s;  // After its end.

enum class AlarmCause : std::uint8_t {
  none,
  outage,
  own_outage,
  failover,
  long_absence,     // The replica was behind for delete.retention.ms.
  missed_removal,   // Its broker was down, and has lost this replica.  Kafka calls such a log stray too.
  removed_records,  // By retention or DeleteRecords.
  policies
};

struct AllowedAlarm {
  std::string_view event;  // Its beginning.
  AlarmCause cause;
};

constexpr AllowedAlarm kAllowedAlarms[] = {
    {"WARN Configuration keys without effect. For a listener that does not exist", AlarmCause::none},
    {"WARN Failed to reach the active controller", AlarmCause::outage},
    {"WARN Failed to reach a controller of the metadata quorum", AlarmCause::outage},
    {"WARN Failed to fetch a snapshot of the metadata", AlarmCause::outage},
    {"WARN Resigned as the leader of the metadata quorum", AlarmCause::outage},
    {"WARN Lost the leadership of the metadata quorum", AlarmCause::outage},
    {"WARN Heartbeat failed", AlarmCause::outage},
    {"WARN Controlled shutdown timed out", AlarmCause::outage},
    {"WARN Closing connections that are busy after", AlarmCause::outage},  // A client or a peer is cut off.
    {"WARN A partition has no leader", AlarmCause::outage},
    {"WARN A coordinator waits for its log", AlarmCause::outage},
    {"WARN Request to another broker failed", AlarmCause::outage},
    {"WARN Failed to write a transaction marker", AlarmCause::outage},
    {"WARN Failed to write records of a coordinator timer", AlarmCause::outage},
    {"WARN Failed to report the directories of replicas", AlarmCause::outage},
    {"ERROR Handing over partitions because no follower reaches this broker", AlarmCause::own_outage},
    {"WARN A replica gives up records that its leader lacks", AlarmCause::failover},
    {"WARN Copying a compacted log again", AlarmCause::long_absence},
    {"WARN Keeping unassigned or duplicate partition directory as stray", AlarmCause::missed_removal},
    {"WARN Ignored stray partition directory", AlarmCause::missed_removal},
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

// Returns the partition in the first field, which has its name or its directory.
std::string_view partition_of(std::string_view line) {
  std::string_view value = line.substr(line.find('=') + 1);
  value = value.substr(0, value.find(' '));
  value = value.substr(value.rfind('/') + 1);
  return value.substr(0, value.find('.'));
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
  const auto node =
      std::ranges::find_if(cluster_.nodes, [](const Node& one) { return &one.machine() == &this_process().machine(); });
  if (node == cluster_.nodes.end()) return false;
  const bool had_outage = std::ranges::count(cluster_.outages, node->id(), &Outage::node) > 0;
  switch (allowed->cause) {
    case AlarmCause::none:
      return true;
    case AlarmCause::outage:
      return !is_serving || !cluster_.outages.empty();
    case AlarmCause::own_outage:
      return std::ranges::any_of(cluster_.outages, [&](const Outage& outage) {
        return outage.node == node->id() && now() - kOutageEffectMax <= outage.end;
      });
    case AlarmCause::long_absence:
      return replicas.may_begin_again(partition_of(line), node->id());
    case AlarmCause::missed_removal:
      return had_outage && replicas.was_removed(partition_of(line), node->id());
    case AlarmCause::failover:
      return !cluster_.outages.empty() && contains_text(line, " committed=unknown");
    case AlarmCause::removed_records:
      return std::ranges::any_of(trimmed_topics,
                                 [line](const std::string& topic) { return partition_of(line).starts_with(topic); });
    case AlarmCause::policies:
      return may_policies_differ || !cluster_.outages.empty();  // A leader that cannot be reached confirms nothing.
  }
  return false;
}

void FalseAlarms::check_replica(const ReplicaState& state) {
  if (const auto erased = replicas.check(state))
    add("an erased replica", fmt::format("{} has erased records: {}", this_process().name(), *erased));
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
