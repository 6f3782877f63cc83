#include "server/metadata/image/configurations_image.h"

#include "server/metadata/image/errc.h"
#include "server/metadata/image/metadata_changes.h"

namespace muir::server {

const DynamicConfigs& ConfigurationsImage::of(const ConfigResource& resource) const {
  static const DynamicConfigs none;
  const auto* found = configs_.find(resource);
  return found == nullptr ? none : **found;
}

Result<> ConfigurationsImage::apply(const wire::ConfigRecord& record, MetadataChanges& changes) {
  const ConfigResource resource{config_resource_type_of(record.resource_type), std::string(record.resource_name)};
  if (resource.type == ConfigResourceType::UNKNOWN) return make_error_code(MetadataErrc::invalid_value);
  if (record.value) {
    configs_[resource].write()[std::string(record.name)] = std::string(*record.value);
  } else if (auto* found = configs_.find_to_write(resource)) {
    auto& configs = found->write();
    const auto at = configs.find(record.name);
    if (at != configs.end()) configs.erase(at);
    if (configs.empty()) configs_.erase(resource);
  }
  if (resource.type == ConfigResourceType::TOPIC && is_schema_topic_key(record.name)) {
    const ValidationRules rules = ValidationRules::of(of(resource));
    validated_.erase(resource.name);
    if (rules.key.checks_id || rules.value.checks_id) validated_.set(resource.name, rules);
  }
  changes.configs.insert(resource);
  return ok();
}

void ConfigurationsImage::topic_removed(const StoredTopic& topic, MetadataChanges& changes) {
  const ConfigResource resource{ConfigResourceType::TOPIC, topic.name};
  validated_.erase(topic.name);
  if (configs_.erase(resource)) changes.configs.insert(resource);
}

}  // namespace muir::server
