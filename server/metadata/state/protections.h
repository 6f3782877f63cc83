#pragma once

#include <optional>
#include <string>

#include "server/metadata/image/metadata_image.h"

namespace muir::server {

// Returns the part of a stored name that has the form of a tenant's prefix, or an empty text.
std::string_view owner_prefix_of(std::string_view stored);

// Kafka Streams deletes the records of such a topic as soon as it has processed them.
inline bool is_repartition_topic(std::string_view name) { return name.ends_with("-repartition"); }

bool matches_wildcards(std::string_view pattern, std::string_view name);

// Its keys are stored names in which `*` stands for any text, and its values say who has added them.  Each tenant has
// two of them, so that it cannot remove what the operator protects.
ConfigResource protections_resource(std::string_view prefix, bool is_of_tenant);

// Returns the patterns that the operator and the tenants have added below `prefix`, with their authors.
std::vector<std::pair<std::string, std::string>> protections_with_prefix(const MetadataImage& image,
                                                                         std::string_view prefix);

bool has_protections(const MetadataImage& image);

// Returns why the topic cannot be deleted, and the remedy.
std::optional<std::string> protection_of(const MetadataImage& image, std::string_view topic);

// Returns whether a tenant or one of its topics is protected.  The protection that its schema registry adds does not
// count.
bool has_protections_of_users(const MetadataImage& image, const std::string& prefix);

}  // namespace muir::server
