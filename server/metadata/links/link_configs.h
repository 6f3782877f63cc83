#pragma once

#include <cstddef>
#include <string_view>

#include "server/metadata/image/config_resource.h"
#include "server/metadata/links/link_record.h"

// The settings that store links in the metadata log.  Only the controller writes them.
namespace muir::server {

ConfigResource link_resource(std::string_view link);
ConfigResource copy_resource(const Uuid& topic_id);
ConfigResource mark_resource(const Uuid& topic_id, TopicMark mark);
ConfigResource producer_ids_resource();
ConfigResource mirror_resource(std::string_view link);

// The keys are the hashes of the ACLs, quotas and settings of groups that a link has created.
const ConfigMap& mirrored_items(const MetadataImage& image, std::string_view link);

inline constexpr std::string_view kProducerIdFloorKey = "floor";
std::string producer_id_salt_key(std::string_view prefix);

// Both return all settings of the resource.  A long value of a link takes several keys.
ConfigMap to_configs(const LinkRecord& link);
ConfigMap to_configs(const TopicCopy& copy);

LinkRecord link_of_configs(std::string_view name, const ConfigMap& configs);

}  // namespace muir::server
