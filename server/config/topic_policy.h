#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/config/files/config_error.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// In CreateTopics, this number of partitions or replicas asks for the default.
inline constexpr std::int32_t kUseDefault = -1;

// What the cluster gives a topic that does not choose for itself.
struct InheritedValues {
  ConfigMap settings;  // By topic key.  A key that is absent has Kafka's default.
  std::int32_t partitions = 1;
  std::int32_t replication_factor = 1;
};

// Why a topic may not be created or changed, for the client.
struct TopicRefusal {
  std::string message;
  wire::ErrorCode code = wire::ErrorCode::POLICY_VIOLATION;
};
using MaybeTopicRefusal = std::optional<TopicRefusal>;

// The operator's rules for the topics of a tenant, or of a whole cluster: docs/features/topic-rules.md.  Immutable.
// `NewTopic` is a topic of CreateTopics, and `Setting` has a key and a value as its first two fields.
class TopicPolicy {
 public:
  static constexpr std::string_view kOfCluster = "muir.topic.";
  // Rules apply to these as to the keys of a topic.
  static constexpr std::string_view kPartitions = "partitions";
  static constexpr std::string_view kReplicationFactor = "replication.factor";

  // Keys are spelled as in the settings of a tenant, such as `topic.min.segment.ms`.  `topic.min.insync.replicas` is
  // no rule, because min.insync.replicas is a key of a topic.
  static bool has_key(std::string_view key);

  // Reads those of `keys` that begin with `prefix`.  Fails for rules that are unknown or contradict each other.
  static ConfigResult<TopicPolicy> parse(const ConfigMap& keys, std::string_view prefix = "topic.");

  bool is_empty() const { return rules_.empty() && allows_assignment_; }
  bool has_rule_for(std::string_view key) const { return rules_.contains(key); }

  // A value that cannot be compared with its rule is refused with INVALID_CONFIG.
  MaybeTopicRefusal check(std::string_view key, std::string_view value) const;
  // Without a value, the topic would have the inherited one.
  MaybeTopicRefusal check(std::string_view key, std::optional<std::string_view> value,
                          const InheritedValues& inherited) const;
  // Checks kPartitions or kReplicationFactor.  Numbers below 1 are left to the controller.
  MaybeTopicRefusal check_count(std::string_view key, std::int64_t count) const;
  // Checks APPEND and SUBTRACT without knowing their result, which another request can change.
  MaybeTopicRefusal check_list_edit(std::string_view key) const;
  // Checks CreatePartitions.  A topic may grow towards the minimum.
  MaybeTopicRefusal check_growth(std::int64_t partitions, bool has_assignment) const;

  // Checks the partitions and replicas of a new topic, after complete().
  template <class NewTopic>
  MaybeTopicRefusal check_layout(const NewTopic& topic) const {
    if (!topic.assignments.empty())
      return check_layout(std::ssize(topic.assignments), std::ssize(topic.assignments.front().broker_ids), true);
    return check_layout(topic.num_partitions, topic.replication_factor, false);
  }

  // Returns the nearest allowed value for each inherited setting that violates a rule.  The views are of this object.
  std::map<std::string_view, std::string_view> replacements(const InheritedValues& inherited) const;

  // Adds these for the keys that `settings` lacks.
  template <class Setting>
  void add_replacements(const InheritedValues& inherited, std::vector<Setting>& settings,
                        std::string_view Setting::* key_field = &Setting::name) const {
    for (const auto& [key, value] : replacements(inherited))
      if (std::ranges::count(settings, key, key_field) == 0) settings.push_back({key, value});
  }

  // Returns the nearest allowed number, or kUseDefault if the inherited one is allowed and not fixed.
  std::int32_t replacement_of_count(std::string_view key, std::int32_t inherited) const;

  // Gives a new topic all replacements.
  template <class NewTopic>
  void complete(const InheritedValues& inherited, NewTopic& topic) const {
    add_replacements(inherited, topic.configs);
    if (!topic.assignments.empty()) return;
    if (topic.num_partitions == kUseDefault)
      topic.num_partitions = replacement_of_count(kPartitions, inherited.partitions);
    if (topic.replication_factor != kUseDefault) return;
    topic.replication_factor =
        static_cast<std::int16_t>(replacement_of_count(kReplicationFactor, inherited.replication_factor));
  }

 private:
  enum class Kind : std::uint8_t { fixed, min, max };

  struct Bound {
    Kind kind = Kind::fixed;
    std::string name;  // The whole key of the rule.
    std::string value;
  };

  ConfigResult<> add(const std::string& name, std::string_view text);
  // Returns null if the value is allowed.  One that is not valid violates every bound.
  const Bound* violated_bound(std::string_view key, std::string_view value) const;
  MaybeTopicRefusal check_layout(std::int64_t partitions, std::int64_t replicas, bool has_assignment) const;

  std::string prefix_;
  std::map<std::string_view, std::vector<Bound>> rules_;  // A fixed value comes first.
  bool allows_assignment_ = true;
};

}  // namespace muir::server
