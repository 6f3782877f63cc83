#pragma once

#include <string_view>

#include "server/kraft/controller/configs/alter_config_resource.h"

// The rules that links add to the controller's other decisions.
namespace muir::server {

// Returns why clients may not change this topic.
ApiError problem_with_linked_topic(const MetadataImage& image, const TopicImage& topic);

// The same for a deletion, which is allowed for the copies of a paused link.  The link then copies the topic anew.
ApiError problem_with_linked_deletion(const MetadataImage& image, const TopicImage& topic);

// Returns why clients may not change these settings.
ApiError problem_with_linked_configs(const MetadataImage& image, const ConfigChange& change);

// Returns whether a setting of a copy belongs to this cluster: the throttles of reassignments name its brokers.
bool is_kept_in_copies(std::string_view key);

// Adds the records that give a resource of links exactly these settings.
void write_link_configs(const MetadataImage& image, const ConfigResource& resource, const DynamicConfigs& wanted,
                        RecordBatch& records);

// Adds the records that delete a topic, with its mark if it is a copy.
void write_topic_removal(const MetadataImage& image, const Uuid& topic_id, RecordBatch& records);

}  // namespace muir::server
