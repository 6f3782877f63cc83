#pragma once

#include <map>
#include <string>
#include <string_view>

#include "server/config/keys/schema_keys.h"
#include "server/metadata/image/bucket_map.h"
#include "server/metadata/image/config_resource.h"
#include "server/metadata/image/topic_name.h"
#include "wire/base/result.h"
#include "wire/schema/config_record.h"

namespace muir::server {

struct MetadataChanges;

// The dynamic settings of one resource, by key.
using DynamicConfigs = std::map<std::string, std::string, std::less<>>;

// The dynamic settings of all resources that have any.
class ConfigurationsImage {
 public:
  // Returns an empty map for a resource without settings.
  const DynamicConfigs& of(const ConfigResource& resource) const;

  const BucketMap<ConfigResource, Cow<DynamicConfigs>>& all() const { return configs_; }

  // Returns null unless the records of the topic are checked against schemas.
  const ValidationRules* validation_of(std::string_view topic) const { return validated_.find(topic); }
  bool has_validation() const { return !validated_.empty(); }

  // A null value deletes the key.  Fails with MetadataErrc::invalid_value for a resource type that does not exist.
  Result<> apply(const wire::ConfigRecord& record, MetadataChanges& changes);

  // Deletes the settings of a topic that a RemoveTopic record removes.
  void topic_removed(const StoredTopic& topic, MetadataChanges& changes);

  bool operator==(const ConfigurationsImage&) const = default;

 private:
  BucketMap<ConfigResource, Cow<DynamicConfigs>> configs_;
  BucketMap<std::string, ValidationRules> validated_;
};

}  // namespace muir::server
