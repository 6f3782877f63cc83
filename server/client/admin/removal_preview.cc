#include "server/client/admin/removal_preview.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/replica_sizes.h"
#include "server/client/admin/time_argument.h"
#include "server/client/admin/topics.h"
#include "server/client/admin/whole_view.h"
#include "server/client/links/deletion_client.h"
#include "server/config/files/config_text.h"
#include "server/metadata/state/protections.h"
#include "server/metadata/state/system_topics.h"
#include "wire/base/clock.h"
#include "wire/base/java_integer.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server::operations {
namespace {

using DescribedKey = wire::DescribeConfigsResponse::DescribeConfigsResourceResult;

// The keys of a topic.  Those of a broker begin with `log.`.
constexpr std::array<std::string_view, 3> kRetentionKeys{"retention.ms", "retention.bytes", "cleanup.policy"};
constexpr std::string_view kNoOffsets = "A leader has not told its offsets.";

struct RetentionRule {
  void set(std::string_view key, std::string_view value) {
    const auto number = static_cast<double>(parse_number<std::int64_t>(trim(value)).value_or(-1));
    if (key.ends_with(".bytes")) bytes = number;
    if (key.ends_with(".ms")) ms = number;
    if (key.ends_with(".minutes")) ms = number * 60'000;
    if (key.ends_with(".hours")) ms = number * 3'600'000;
    if (!key.ends_with(".policy")) return;
    deletes = value.find("delete") != std::string_view::npos;
    compacts = value.find("compact") != std::string_view::npos;
  }

  // Returns whether `limit` is in force, and removes more than that of `before`.
  bool lowers(const RetentionRule& before, double RetentionRule::* limit) const {
    return deletes && this->*limit >= 0 && (!before.deletes || before.*limit < 0 || this->*limit < before.*limit);
  }

  double ms = -1, bytes = -1;  // Negative: no limit.
  bool deletes = true, compacts = false;
};

// Kafka's ConfigSource of the level that a change is made on.  A lower one takes precedence.
int source_of(const ConfigResource& resource) {
  return resource.type == ConfigResource::Type::topic ? 1 : resource.name.empty() ? 3 : 2;
}

std::string key_in(const ConfigResource& resource, std::string_view topic_key) {
  return fmt::format("{}{}", resource.type == ConfigResource::Type::topic ? "" : "log.", topic_key);
}

// Returns the retention that the file or the defaults of a broker give in minutes or hours.  A topic's synonyms lack
// it. If it cannot be read, it is 0, so that the count is an upper bound.
RetentionRule read_coarse_retention(ClusterConnection& cluster, const ClusterLayout& layout) {
  RetentionRule rule{.ms = 0};
  const std::string id = layout.brokers.empty() ? "" : std::to_string(layout.brokers.begin()->first);
  const JsonResult described = describe_configs(cluster, {ConfigResource::Type::broker, id}, ConfigScope::all);
  if (!described) return rule;
  for (const json::value& config : described->at("configs").as_array()) {  // The minutes are sorted last, and win.
    const std::string_view key = config.at("name").as_string();
    if ((key == "log.retention.hours" || key == "log.retention.minutes") && config.at("value").is_string())
      rule.set(key, config.at("value").as_string());
  }
  return rule;
}

// The synonyms have the values of the levels, in the order of their precedence.
void apply_change(const DescribedKey& key, const ConfigResource& resource, const ConfigChanges& changes,
                  const RetentionRule& coarse, RetentionRule& rule) {
  const auto change = changes.find(key_in(resource, key.name));
  if (change == changes.end() || key.config_source < source_of(resource)) return;
  if (change->second) return rule.set(key.name, *change->second);
  if (key.config_source != source_of(resource)) return;
  const auto is_kept = [&resource](const auto& synonym) { return synonym.source != source_of(resource); };
  if (const auto inherited = std::ranges::find_if(key.synonyms, is_kept); inherited != key.synonyms.end())
    rule.set(inherited->name, inherited->value.value_or(""));
  else if (key.name == "retention.ms")
    rule.ms = coarse.ms;
}

// Returns the offsets of a topic that are beyond the limits of `after`, where these are lower.
Figure count_beyond(ClusterConnection& cluster, const ClusterLayout& all, const std::string& name,
                    const RetentionRule& before, const RetentionRule& after) {
  const ClusterLayout layout{all.brokers, all.controller_id, {{name, all.topics.at(name)}}};
  std::vector<PartitionKey> keys;
  for (const auto& [index, partition] : layout.topics.at(name).partitions) keys.emplace_back(name, index);
  const PartitionOffsets starts = read_offsets(cluster, layout, keys, kEarliestTimestamp);
  const PartitionOffsets ends = read_offsets(cluster, layout, keys, kLatestTimestamp);
  const bool by_time = after.lowers(before, &RetentionRule::ms), by_size = after.lowers(before, &RetentionRule::bytes);
  const auto oldest_ms =
      static_cast<std::int64_t>(std::max(static_cast<double>(system_clock().wall_ms()) - after.ms, 0.0));
  const auto kept = by_time ? read_offsets(cluster, layout, keys, oldest_ms) : starts;
  json::array ignored;
  const auto sizes = by_size ? read_replica_sizes(cluster, layout, SizedReplicas::leaders, ignored) : ReplicaSizes();
  Figure total;
  for (const PartitionKey& key : keys) {
    const std::int64_t start = starts.of(key), stored = ends.of(key) - start;
    const auto size = static_cast<double>(by_size ? sizes.of(key, layout.find(key)->leader) : 0);
    std::int64_t count = kept.of(key) < 0 ? stored : kept.of(key) - start;
    if (by_size && size > after.bytes)
      count = std::max(count, stored - static_cast<std::int64_t>(static_cast<double>(stored) * after.bytes / size));
    if (after.compacts && !before.compacts) count = stored;
    const bool is_known = start >= 0 && stored >= 0 && kept.offsets.contains(key) && (size >= 0 || stored == 0);
    total += Figure::exact_or_unknown(is_known ? count : -1, kNoOffsets);
  }
  return total;
}

std::string count_in_words(const Figure& count, std::string_view bound = "") {
  if (count.state() == Figure::State::unknown) return "an unknown number of offsets";
  return fmt::format("{}{} offset{}", count.is_exact() ? bound : "at least ", count.value(),
                     count.value() == 1 ? "" : "s");
}

// Without a `topic`, the brokers keep nothing of the removal.
json::object removal_json(ClusterConnection& cluster, const Figure& count, const std::string& effect,
                          const std::optional<std::string>& topic) {
  json::object removal{{"can_be_undone", false}, {"text", effect + " It cannot be undone."}};
  count.add_to(removal, "offset_count");
  if (!topic) return removal;
  const JsonResult kept = ask_about_deletions(cluster, "deleted", {.topic = *topic});
  if (kept ? kept->at("retention_ms") == 0 : kept.error().code == wire::ErrorCode::UNSUPPORTED_VERSION) return removal;
  const bool is_known = kept && kept->at("warnings").as_array().empty();
  removal["can_be_undone"] = is_known ? json::value(true) : json::value();
  removal["text"] = effect + (is_known ? fmt::format(" An undelete can undo it for {}, while the disks have room.",
                                                     period_text(kept->at("retention_ms").to_number<std::int64_t>()))
                                       : " It is not known whether an undelete could undo it.");
  return removal;
}

json::object unknown_removal() {
  constexpr const char* kText = "Some topics may be hidden from this user, and this may remove their records.";
  json::object removal{{"can_be_undone", nullptr}, {"text", kText}};
  Figure::exact_or_unknown(-1, kText).add_to(removal, "offset_count");
  return removal;
}

// Only the operator sees its own protections of a tenant's topics.
OperationResult<> check_unprotected(ClusterConnection& cluster, const std::string& topic) {
  const JsonResult listed = ask_about_deletions(cluster, "protected", {});
  if (!listed) return {};
  for (const json::value& protection : listed->at("protections").as_array()) {
    const std::string_view pattern = protection.at("pattern").as_string();
    if (matches_wildcards(pattern, topic))
      return refused(wire::ErrorCode::POLICY_VIOLATION, "",
                     fmt::format("The topic is protected by the pattern {0}. First run `muir topic unprotect '{0}'`, "
                                 "or choose Unprotect in the console under Deletions.",
                                 pattern));
  }
  return {};
}

bool keeps_records_of(const std::string& topic) {
  return find_system_topic(topic) == nullptr && !is_repartition_topic(topic);
}

}  // namespace

JsonResult preview_record_deletion(ClusterConnection& cluster, const std::string& topic, std::int64_t offset_count) {
  if (const auto open = is_repartition_topic(topic) ? OperationResult<>() : check_unprotected(cluster, topic); !open)
    return open.error();
  const Figure count = Figure::exact_or_unknown(offset_count, kNoOffsets);
  return removal_json(cluster, count, fmt::format("This deletes {} of {}.", count_in_words(count), topic),
                      keeps_records_of(topic) ? std::optional(topic) : std::nullopt);
}

JsonResult preview_topic_deletion(ClusterConnection& cluster, const std::string& topic, std::string_view accepted) {
  if (const auto kept = check_keeps_coordinator_state(topic, accepted); !kept) return kept.error();
  const auto described = describe_topic(cluster, topic);
  if (!described) return described.error();
  if (const auto open = check_unprotected(cluster, topic); !open) return open.error();
  const std::int64_t* const offsets = described->at("offset_count").if_int64();
  const Figure count(offsets == nullptr ? -1 : *offsets, state_of_figure(described->as_object(), "offset_count"),
                     kNoOffsets);
  const std::string effect = fmt::format("This would delete the topic {} with all its records: partitions {}, {}.",
                                         topic, described->at("partitions").as_array().size(), count_in_words(count));
  return removal_json(cluster, count, effect,
                      find_system_topic(topic) == nullptr ? std::optional(topic) : std::nullopt);
}

JsonResult preview_config_change(ClusterConnection& cluster, const ConfigResource& resource,
                                 const ConfigChanges& changes) {
  const bool is_topic = resource.type == ConfigResource::Type::topic;
  const auto is_changed = [&](std::string_view key) { return changes.contains(key_in(resource, key)); };
  if ((!is_topic && resource.type != ConfigResource::Type::broker) || std::ranges::none_of(kRetentionKeys, is_changed))
    return json::value();
  if (!is_topic && !check_sees_all_topics(cluster)) return unknown_removal();
  const auto layout = read_layout(cluster, is_topic ? std::optional(std::vector{resource.name}) : std::nullopt);
  if (!layout) return layout.error();
  wire::DescribeConfigsRequest request{.include_synonyms = true};
  for (const auto& [name, topic] : layout->topics) {
    if (topic.error_code != wire::ErrorCode::NONE) continue;
    request.resources.push_back({static_cast<std::int8_t>(ConfigResource::Type::topic), name,
                                 std::vector(kRetentionKeys.begin(), kRetentionKeys.end())});
  }
  const auto address = address_for_configs(cluster, resource);
  if (!address) return address.error();
  const auto response = cluster.call<wire::DescribeConfigsResponse>(*address, request);
  if (!response) return response.error();
  const auto time = changes.find(key_in(resource, "retention.ms"));
  const auto coarse =
      time != changes.end() && !time->second ? read_coarse_retention(cluster, *layout) : RetentionRule();
  const RetryTimer timer(cluster.timeout());
  Figure total;
  std::vector<std::string> topics;
  bool is_kept = true;
  for (const auto& result : response->results) {
    const std::string name(result.resource_name);
    RetentionRule before;
    for (const DescribedKey& key : result.configs) before.set(key.name, key.value.value_or(""));
    RetentionRule after = before;
    for (const DescribedKey& key : result.configs) apply_change(key, resource, changes, coarse, after);
    const bool begins_compaction = after.compacts && !before.compacts;
    const bool removes =
        begins_compaction || after.lowers(before, &RetentionRule::ms) || after.lowers(before, &RetentionRule::bytes);
    if (!layout->topics.contains(name) || (!removes && result.error_code == wire::ErrorCode::NONE)) continue;
    const Figure count = result.error_code == wire::ErrorCode::NONE && !timer.is_expired()
                             ? count_beyond(cluster, *layout, name, before, after)
                             : Figure::exact_or_unknown(-1, "Not all topics could be read.");
    if (count.is_exact() && count.value() == 0) continue;
    total += count;
    topics.push_back(name);
    is_kept = is_kept && !begins_compaction && keeps_records_of(name);
  }
  if (topics.empty()) return json::value();
  const std::string others = topics.size() > 1 ? fmt::format(" and {} other topics", topics.size() - 1) : "";
  return removal_json(cluster, total,
                      fmt::format("This removes {} of {}{}.", count_in_words(total, "up to "), topics[0], others),
                      is_kept ? std::optional(topics[0]) : std::nullopt);
}

}  // namespace muir::server::operations
