#include "server/coordinator/group/group_cluster.h"

#include <cstdlib>
#include <utility>

#include "server/config/files/config_text.h"
#include "server/config/topics/group_config.h"
#include "wire/base/check.h"

namespace muir::server {

std::string_view GroupConfig::text(std::string_view key) const {
  const auto found = resolved_.find(key);
  CHECK(found != resolved_.end());
  return trim(found->second);
}

std::int64_t GroupConfig::number(std::string_view key) const {
  constexpr int kDecimal = 10;
  return std::strtoll(std::string(text(key)).c_str(), nullptr, kDecimal);
}

// The value is a valid boolean, in any case.
bool GroupConfig::is_true(std::string_view key) const {
  return text(key).starts_with('t') || text(key).starts_with('T');
}

GroupCluster::GroupCluster(CurrentImage image, std::shared_ptr<const BrokerConfig> broker)
    : image_(std::move(image)), broker_(std::move(broker)) {}

std::shared_ptr<const BrokerConfig> GroupCluster::broker_config() const {
  const std::lock_guard lock(mutex_);
  return broker_;
}

std::shared_ptr<const GroupConfig> GroupCluster::config_of(std::string_view group_id) const {
  const MetadataImagePtr current = image();
  const DynamicConfigs& own = current->configs.of({ConfigResourceType::GROUP, std::string(group_id)});
  if (own.empty()) {
    if (const auto& defaults = defaults_.get()) return defaults;
  }
  const std::lock_guard lock(mutex_);
  if (const auto found = resolved_.find(own); found != resolved_.end()) return found->second;
  if (resolved_.size() == kResolvedMax) resolved_.clear();
  const auto config = std::make_shared<const GroupConfig>(resolve_group_configs(own, *broker_));
  if (own.empty()) defaults_.set(config);
  return resolved_[own] = config;
}

void GroupCluster::reconfigure(std::shared_ptr<const BrokerConfig> broker) {
  const std::lock_guard lock(mutex_);
  broker_ = std::move(broker);
  resolved_.clear();
  defaults_.set(nullptr);
}

}  // namespace muir::server
