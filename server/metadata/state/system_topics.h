#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace muir::server {

enum class StateKind : std::uint8_t;

// A setting of a system topic.
struct SystemSetting {
  enum class Use : std::uint8_t {
    initial,  // The topic is created with it.
    fixed,    // The same, and no request may change it.
    allowed,  // A request may set only this value.
  };

  std::string_view key;
  std::string_view value;
  Use use = Use::initial;
};

// A topic in which brokers keep their state: docs/reference/system-topics.md.  None is tiered, copied by a link, or
// subject to the rules for topics.
struct SystemTopic {
  enum class Owner : std::uint8_t { kafka, tenants, tiering, link };

  // Returns whether requests may not delete, expire or grow it.  Those of Kafka keep Kafka's behaviour.
  bool is_guarded() const { return owner != Owner::kafka; }

  std::string_view name;  // If it ends with a dot, it is a prefix.
  StateKind kind;
  Owner owner = Owner::kafka;
  bool is_for_brokers_only = false;  // Any operation but to describe it needs CLUSTER_ACTION.
  bool is_compacted = true;
  std::string_view content = {};  // For messages.
  std::span<const SystemSetting> settings = {};
};

// Returns null for an ordinary topic.
const SystemTopic* find_system_topic(std::string_view name);
// Returns null also for a topic of Kafka.
const SystemTopic* find_guarded_topic(std::string_view name);

}  // namespace muir::server
