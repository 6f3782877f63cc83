#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "server/config/topic_policy.h"

// The changes that a request makes to the settings of one topic or group, whichever API it has.
namespace muir::server {

struct SettingChange {
  // The numbers are those of IncrementalAlterConfigs.
  enum class Operation : std::int8_t { SET = 0, DELETE = 1, APPEND = 2, SUBTRACT = 3 };

  std::string_view key;
  std::optional<std::string_view> value;  // Nothing for DELETE.  SET without a value deletes too.
  Operation operation = Operation::SET;

  bool edits_list() const { return operation == Operation::APPEND || operation == Operation::SUBTRACT; }
};

template <class Config>
SettingChange setting_change(const Config& config) {
  SettingChange change{config.name, config.value};
  if constexpr (requires { config.config_operation; })
    change.operation = static_cast<SettingChange::Operation>(config.config_operation);
  if (change.operation == SettingChange::Operation::DELETE) change.value.reset();
  return change;
}

template <class Config>
std::vector<SettingChange> setting_changes(const std::vector<Config>& configs) {
  std::vector<SettingChange> changes;
  changes.reserve(configs.size());
  for (const Config& config : configs) changes.push_back(setting_change(config));
  return changes;
}

// Refuses far more settings, or elements of a list, than any use needs.  A controller takes quadratic time for them.
MaybeTopicRefusal check_sizes(std::span<const SettingChange> changes);

// Returns the bytes that the settings of a topic or group count for: about their records, and their memory on a node.
std::int64_t bytes_of_settings(std::string_view resource, const ConfigMap& settings);

// Returns the same after the changes, which have passed check_sizes().  For a list it can be off by a few bytes.
std::int64_t bytes_after(std::string_view resource, const ConfigMap& settings, std::span<const SettingChange> changes);

}  // namespace muir::server
