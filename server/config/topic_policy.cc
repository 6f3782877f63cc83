#include "server/config/topic_policy.h"

#include <array>
#include <limits>
#include <type_traits>

#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/config/keys/config_value.h"
#include "server/config/keys/key_table.h"
#include "wire/base/closest_name.h"

namespace muir::server {
namespace {

constexpr std::array<std::string_view, 3> kKindsOfBounds{"fixed.", "min.", "max."};  // In the order of Kind.
constexpr std::string_view kAssignmentRule = "manual.assignment.enable";
constexpr std::size_t kRuledValueBytesMax = 256;

constexpr ConfigKey kCountKeys[] = {
    {TopicPolicy::kPartitions, ConfigType::INT, "1", at_least(1), Importance::MEDIUM},
    {TopicPolicy::kReplicationFactor, ConfigType::SHORT, "1", at_least(1), Importance::MEDIUM},
};

// Returns the size of kKindsOfBounds if the text begins with none of them.
std::size_t kind_of_bound(std::string_view rule) {
  const auto is_its_kind = [rule](std::string_view kind) { return rule.starts_with(kind); };
  return static_cast<std::size_t>(std::ranges::find_if(kKindsOfBounds, is_its_kind) - kKindsOfBounds.begin());
}

const ConfigKey* find_ruled_key(std::string_view name) {
  const auto* const count = std::ranges::find(kCountKeys, name, &ConfigKey::name);
  return count == std::end(kCountKeys) ? find_topic_key(name) : count;
}

ConfigError unknown_topic_rule(std::string_view name, std::string_view prefix) {
  const std::string_view rule = name.substr(prefix.size());
  const std::size_t kind = kind_of_bound(rule);
  if (kind == kKindsOfBounds.size()) {
    return unknown_setting(fmt::format("Unknown rule {0}: use {1}min.KEY, {1}max.KEY, {1}fixed.KEY or {1}{2}", name,
                                       prefix, kAssignmentRule));
  }
  std::vector<std::string_view> known{TopicPolicy::kPartitions, TopicPolicy::kReplicationFactor};
  for (const ConfigKey& key : topic_keys()) known.push_back(key.name);
  const std::string_view key = rule.substr(kKindsOfBounds.at(kind).size());
  const auto meant = find_topic_key(rule) != nullptr ? std::optional(rule) : closest_name(key, known);
  return unknown_setting(
      fmt::format("Unknown rule {}: {} is neither a setting of a topic, nor partitions or replication.factor{}", name,
                  key, meant ? fmt::format(" (did you mean {}{}{}?)", prefix, kKindsOfBounds.at(kind), *meant) : ""));
}

// The order of a list means nothing, so it is sorted.
ConfigResult<ConfigValue> parse_ruled_value(const ConfigKey& key, std::string_view text) {
  if (text.size() > kRuledValueBytesMax)
    return invalid_config(fmt::format("The value of {} may have {} bytes.", key.name, kRuledValueBytesMax));
  auto value = parse_value(key, text);
  if (!value) return value;
  if (auto* const list = std::get_if<std::vector<std::string>>(&*value)) std::ranges::sort(*list);
  return value;
}

// Returns the amount that a value stands for, or nothing if it is no number.  The type holds every LONG exactly.
std::optional<long double> amount_of(std::string_view key, const ConfigValue& value) {
  constexpr long double kDefaultGzipLevel = 6, kDefaultZstdLevel = 3;
  std::optional<long double> amount;
  const auto read = [&amount]<class T>([[maybe_unused]] const T& held) {
    if constexpr (std::is_arithmetic_v<T> && !std::is_same_v<T, bool>) amount = static_cast<long double>(held);
  };
  std::visit(read, value);
  if (!amount) return amount;
  if (key == "compression.gzip.level") return *amount < 0 ? kDefaultGzipLevel : *amount;
  if (key == "compression.zstd.level") return *amount == 0 ? kDefaultZstdLevel : *amount;
  return *amount < 0 ? std::numeric_limits<long double>::infinity() : *amount;
}

std::string_view inherited_value(const InheritedValues& inherited, const ConfigKey& key) {
  const auto found = inherited.settings.find(key.name);
  return found == inherited.settings.end() ? key.default_text : std::string_view(found->second);
}

}  // namespace

bool TopicPolicy::has_key(std::string_view key) {
  constexpr std::string_view kOfTenant = "topic.";
  if (!key.starts_with(kOfTenant)) return false;
  key.remove_prefix(kOfTenant.size());
  return find_topic_key(key) == nullptr && (kind_of_bound(key) < kKindsOfBounds.size() || key.starts_with("manual."));
}

ConfigResult<TopicPolicy> TopicPolicy::parse(const ConfigMap& keys, std::string_view prefix) {
  TopicPolicy policy;
  policy.prefix_ = prefix;
  for (const auto& [name, text] : keys) {
    if (!name.starts_with(prefix)) continue;
    if (const auto added = policy.add(name, text); !added) return added.error();
  }
  for (const auto& [key, bounds] : policy.rules_) {
    const Bound& first = bounds.front();
    if (const Bound* const other = policy.violated_bound(key, first.value)) {
      return invalid_config(
          fmt::format("No value satisfies both {}={} and {}={}", first.name, first.value, other->name, other->value));
    }
  }
  return policy;
}

ConfigResult<> TopicPolicy::add(const std::string& name, std::string_view text) {
  const std::string_view rule = std::string_view(name).substr(prefix_.size());
  if (rule == kAssignmentRule) {
    const auto value = parse_value({name, ConfigType::BOOLEAN, "true", any_value(), Importance::MEDIUM}, text);
    if (!value) return value.error();
    allows_assignment_ = std::get<bool>(*value);
    return {};
  }
  const std::size_t kind = kind_of_bound(rule);
  const ConfigKey* const key =
      kind < kKindsOfBounds.size() ? find_ruled_key(rule.substr(kKindsOfBounds.at(kind).size())) : nullptr;
  if (key == nullptr || key->internal) return unknown_topic_rule(name, prefix_);
  ConfigKey of_rule = *key;
  of_rule.name = name;
  const auto value = parse_ruled_value(of_rule, text);
  if (!value) return value.error();
  if (static_cast<Kind>(kind) != Kind::fixed && !amount_of(key->name, *value))
    return invalid_value(name, text, fmt::format("{0} is not a number; use {1}fixed.{0}", key->name, prefix_));
  rules_[key->name].push_back({static_cast<Kind>(kind), name, to_text(*value).value_or("")});
  return {};
}

const TopicPolicy::Bound* TopicPolicy::violated_bound(std::string_view key, std::string_view value) const {
  const auto bounds = rules_.find(key);
  if (bounds == rules_.end()) return nullptr;
  const ConfigKey& row = *find_ruled_key(key);
  const auto wanted = parse_ruled_value(row, value);
  for (const Bound& bound : bounds->second) {
    const auto limit = parse_ruled_value(row, bound.value);
    if (!wanted || !limit) return &bound;
    // NaN fails each of these comparisons.
    const bool is_allowed = *wanted == *limit ||
                            (bound.kind == Kind::min && amount_of(key, *wanted) >= amount_of(key, *limit)) ||
                            (bound.kind == Kind::max && amount_of(key, *wanted) <= amount_of(key, *limit));
    if (!is_allowed) return &bound;
  }
  return nullptr;
}

MaybeTopicRefusal TopicPolicy::check(std::string_view key, std::string_view value) const {
  const std::string_view ruled = key == "internal.segment.bytes" ? "segment.bytes" : key;
  const Bound* const bound = violated_bound(ruled, value);
  if (bound == nullptr) return std::nullopt;
  const auto parsed = parse_ruled_value(*find_ruled_key(key), value);
  if (!parsed) return TopicRefusal{parsed.error().message, wire::ErrorCode::INVALID_CONFIG};
  const bool is_unlimited = amount_of(key, *parsed) == std::numeric_limits<long double>::infinity();
  return TopicRefusal{fmt::format("{}={}{} violates the rule {}={}.", key, trim(value),
                                  is_unlimited ? " (unlimited)" : "", bound->name, bound->value)};
}

MaybeTopicRefusal TopicPolicy::check(std::string_view key, std::optional<std::string_view> value,
                                     const InheritedValues& inherited) const {
  const ConfigKey* const row = find_topic_key(key);
  if (row == nullptr || (!value && !has_rule_for(key))) return std::nullopt;
  if (value) return check(key, *value);
  auto refusal = check(key, inherited_value(inherited, *row));
  if (refusal) refusal->message.insert(0, "The setting cannot be deleted: the default ");
  return refusal;
}

MaybeTopicRefusal TopicPolicy::check_count(std::string_view key, std::int64_t count) const {
  if (count < 1) return std::nullopt;
  return check(key, std::to_string(count));
}

MaybeTopicRefusal TopicPolicy::check_list_edit(std::string_view key) const {
  const auto bounds = rules_.find(key);
  if (bounds == rules_.end() || find_ruled_key(key)->type != ConfigType::LIST) return std::nullopt;
  const Bound& fixed = bounds->second.front();
  return TopicRefusal{fmt::format("APPEND or SUBTRACT on {} violates the rule {}={}.", key, fixed.name, fixed.value)};
}

MaybeTopicRefusal TopicPolicy::check_growth(std::int64_t partitions, bool has_assignment) const {
  const Bound* const bound = violated_bound(kPartitions, std::to_string(partitions));
  const bool is_below_min = bound != nullptr && bound->kind == Kind::min;
  return check_layout(is_below_min ? kUseDefault : partitions, kUseDefault, has_assignment);
}

MaybeTopicRefusal TopicPolicy::check_layout(std::int64_t partitions, std::int64_t replicas, bool has_assignment) const {
  if (has_assignment && !allows_assignment_)
    return TopicRefusal{fmt::format("A manual assignment violates the rule {}{}=false.", prefix_, kAssignmentRule)};
  if (auto refusal = check_count(kPartitions, partitions)) return refusal;
  return check_count(kReplicationFactor, replicas);
}

std::map<std::string_view, std::string_view> TopicPolicy::replacements(const InheritedValues& inherited) const {
  std::map<std::string_view, std::string_view> values;
  for (const auto& [key, bounds] : rules_) {
    const ConfigKey* const row = find_topic_key(key);
    if (row == nullptr) continue;
    if (const Bound* const bound = violated_bound(key, inherited_value(inherited, *row))) values[key] = bound->value;
  }
  return values;
}

std::int32_t TopicPolicy::replacement_of_count(std::string_view key, std::int32_t inherited) const {
  if (const Bound* const bound = violated_bound(key, std::to_string(inherited))) return std::stoi(bound->value);
  return has_rule_for(key) && rules_.at(key).front().kind == Kind::fixed ? inherited : kUseDefault;
}

}  // namespace muir::server
