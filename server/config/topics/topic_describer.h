#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/config/topics/describe.h"

namespace muir::server {

// Describes many topics of one broker.  What topics have in common is described once, and so is a setting that several
// topics share.  Owner: the request that describes them.
class TopicDescriber {
 public:
  explicit TopicDescriber(const BrokerConfig& config) : config_(config), common_(describe_topic({}, config)) {}
  TopicDescriber(const TopicDescriber&) = delete;
  TopicDescriber& operator=(const TopicDescriber&) = delete;

  // The entries of describe_topic(topic, config).  They live as long as this object.
  std::vector<const ConfigEntry*> describe(const ConfigMap& topic);

 private:
  const ConfigEntry* describe_setting(const std::string& name, const std::string& value);

  const BrokerConfig config_;
  const std::vector<ConfigEntry> common_;  // Of a topic without settings of its own.
  // By name and value of a topic's own setting; none if Kafka has no such key.
  std::map<std::pair<std::string, std::string>, std::optional<ConfigEntry>> settings_;
};

}  // namespace muir::server
