#pragma once

#include <string_view>
#include <vector>

namespace muir::server {

// Returns the topics that the subtopologies of a streams group name, in their order.  A topic can occur several times.
template <class Subtopology>
std::vector<std::string_view> topics_of_topology(const std::vector<Subtopology>& subtopologies) {
  std::vector<std::string_view> names;
  for (const Subtopology& one : subtopologies) {
    names.insert(names.end(), one.source_topics.begin(), one.source_topics.end());
    names.insert(names.end(), one.repartition_sink_topics.begin(), one.repartition_sink_topics.end());
    for (const auto& topic : one.repartition_source_topics) names.push_back(topic.name);
    for (const auto& topic : one.state_changelog_topics) names.push_back(topic.name);
  }
  return names;
}

}  // namespace muir::server
