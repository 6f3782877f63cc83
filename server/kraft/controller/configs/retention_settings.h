#pragma once

#include <map>
#include <set>

#include "server/kraft/controller/configs/alter_config_resource.h"
#include "server/metadata/state/retention.h"

namespace muir::server {

// The settings that decide which records the brokers remove: those of the image, and changes that are not yet in it.
// Lives for one decision.
class RetentionSettings {
 public:
  explicit RetentionSettings(const DecideContext& context) : context_(&context) {}

  // Adds the values that undo it to `undo`, unless that is null.
  void apply(const ConfigChange& change, ConfigChange* undo = nullptr);

  const DynamicConfigs& own(const TopicImage& topic) const;
  // The controller's file stands in for that of a broker that has not reported its own.
  const DynamicConfigs& defaults(NodeId broker) const;
  // Returns the highest retention that a replica applies, also through former defaults.
  Retention highest(const TopicImage& topic) const;
  bool is_below(const Retention& other, const TopicImage& topic) const;  // On some replica.

  // Return whether these settings remove records on some replica that `before` keeps there.
  bool lowers_retention(const RetentionSettings& before, const TopicImage& topic) const;
  bool removes_more(const RetentionSettings& before, const TopicImage& topic) const;  // Also in other ways.

 private:
  const DynamicConfigs& of(const ConfigResource& resource) const;

  const DecideContext* context_;
  std::map<ConfigResource, DynamicConfigs> changed_;
  mutable std::map<NodeId, DynamicConfigs> defaults_;
};

// Returns the brokers that have a replica of the topic.  Each of them may come to lead it.
std::set<NodeId> brokers_of(const TopicImage& topic);

}  // namespace muir::server
