#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>

#include "server/config/broker_config.h"
#include "server/metadata/image/metadata_image.h"
#include "wire/base/published_value.h"

namespace muir::server {

// The effective settings of one group, by keys such as `consumer.session.timeout.ms`.  Each key is one of group_keys().
class GroupConfig {
 public:
  explicit GroupConfig(ConfigMap resolved) : resolved_(std::move(resolved)) {}

  std::string_view text(std::string_view key) const;
  std::int64_t number(std::string_view key) const;
  std::chrono::milliseconds duration(std::string_view key) const { return std::chrono::milliseconds(number(key)); }
  bool is_true(std::string_view key) const;

 private:
  ConfigMap resolved_;
};

// The parts of the cluster that groups depend on: its metadata, the broker's settings, and the settings of each group.
// Any shard may call it.  Owner: the broker.
class GroupCluster {
 public:
  using CurrentImage = std::function<MetadataImagePtr()>;

  GroupCluster(CurrentImage image, std::shared_ptr<const BrokerConfig> broker);

  // Returns the newest image of the calling shard.
  MetadataImagePtr image() const { return image_(); }
  std::shared_ptr<const BrokerConfig> broker_config() const;
  std::shared_ptr<const GroupConfig> config_of(std::string_view group_id) const;

  // Applies the broker's dynamic settings.
  void reconfigure(std::shared_ptr<const BrokerConfig> broker);

 private:
  static constexpr std::size_t kResolvedMax = 1024;

  const CurrentImage image_;
  mutable std::mutex mutex_;
  std::shared_ptr<const BrokerConfig> broker_;
  mutable std::map<DynamicConfigs, std::shared_ptr<const GroupConfig>> resolved_;  // By a group's own settings.
  // For groups without settings of their own.  Null until the first of them asks.
  mutable PublishedValue<std::shared_ptr<const GroupConfig>> defaults_;
};

}  // namespace muir::server
