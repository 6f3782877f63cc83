#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "server/broker/links/context/copy_survey.h"

namespace muir::server {

// Finds the partitions and producers of a survey, which outlives this object.
class CopyIndex {
 public:
  // A producer in one partition.
  struct Trace {
    const SurveyedPartition* copy;
    const SurveyedProducer* producer;
  };
  using Traces = std::map<std::int64_t, std::vector<Trace>>;

  // `names` lacks the topics that were deleted after the survey.
  CopyIndex(const CopySurvey& survey, std::map<Uuid, std::string> names) : names_(std::move(names)) {
    for (const auto& [id, name] : names_) ids_.emplace(name, id);
    for (const SurveyedPartition& copy : survey) {
      copies_[{copy.topic_id, copy.partition}] = &copy;
      for (const SurveyedProducer& producer : copy.producers) traces_[producer.id].push_back({&copy, &producer});
    }
  }

  // Both return null if the partition is no copy.
  const SurveyedPartition* find(const Uuid& topic_id, std::int32_t partition) const {
    const auto found = copies_.find({topic_id, partition});
    return found == copies_.end() ? nullptr : found->second;
  }
  const SurveyedPartition* find(std::string_view topic, std::int32_t partition) const {
    const auto found = ids_.find(topic);
    return found == ids_.end() ? nullptr : find(found->second, partition);
  }

  std::string topic_of(const SurveyedPartition& copy) const {
    const auto found = names_.find(copy.topic_id);
    return found == names_.end() ? std::string() : found->second;
  }

  const Traces& traces() const { return traces_; }
  std::span<const Trace> traces_of(std::int64_t producer_id) const {
    const auto found = traces_.find(producer_id);
    return found == traces_.end() ? std::span<const Trace>() : found->second;
  }

 private:
  std::map<Uuid, std::string> names_;
  std::map<std::string, Uuid, std::less<>> ids_;
  std::map<std::pair<Uuid, std::int32_t>, const SurveyedPartition*> copies_;
  Traces traces_;
};

}  // namespace muir::server
