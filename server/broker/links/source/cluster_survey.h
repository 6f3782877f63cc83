#pragma once

#include <cstdint>
#include <string>

#include "server/broker/links/context/copy_survey.h"
#include "server/broker/links/context/link_context.h"

namespace muir::server {

// The partitions of a link, as their current leaders describe them.
struct ClusterSurvey {
  CopySurvey partitions;  // Sorted by topic id and partition.
  std::string gap;        // Why a partition is missing.  Empty if none is.
};

// Asks all leaders at the same time.
Task<ClusterSurvey> survey_cluster(LinkContext& context, std::string link, SurveyOptions options);

// Returns the stored name of a topic, or its id if it does not exist.
std::string topic_name_in(const MetadataImage& image, const Uuid& topic_id);
std::string partition_name_in(const MetadataImage& image, const SurveyedPartition& partition);

std::uint64_t sum_of_ends(const CopySurvey& survey);

}  // namespace muir::server
