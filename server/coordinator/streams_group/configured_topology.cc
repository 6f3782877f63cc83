#include "server/coordinator/streams_group/configured_topology.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "server/coordinator/streams_group/java_map_order.h"
#include "server/coordinator/streams_group/tasks.h"

namespace muir::server::streams {
namespace {

constexpr std::int32_t kUndecided = 0;

// Names the first three topics.
std::string summarize(const std::vector<std::string_view>& topics) {
  constexpr std::size_t kNamedMax = 3;
  std::string text;
  for (std::size_t at = 0; at < std::min(kNamedMax, topics.size()); ++at) {
    text.append(at == 0 ? "" : ", ").append(topics[at]);
  }
  return topics.size() <= kNamedMax ? text
                                    : fmt::format("{} and {} additional topics", text, topics.size() - kNamedMax);
}

std::int32_t largest(const PartitionCounts& counts) {
  std::int32_t most = 0;
  for (const auto& [topic, count] : counts) most = std::max(most, count);
  return most;
}

// Returns the count that all topics have, or nullopt if they differ.  `counts` is not empty.
std::optional<std::int32_t> common_count(const PartitionCounts& counts) {
  const std::int32_t most = largest(counts);
  const bool are_same = std::ranges::all_of(counts, [most](const auto& topic) { return topic.second == most; });
  return are_same ? std::optional(most) : std::nullopt;
}

bool are_indexes_into(const std::vector<std::int16_t>& indexes, std::size_t size) {
  return std::ranges::all_of(indexes, [size](std::int16_t at) { return at >= 0 && std::cmp_less(at, size); });
}

// The steps of configure().  Each returns false if it has found a refusal or a problem.
class Configurer {
 public:
  Configurer(const MetadataImage& image, ConfiguredTopology& result)
      : image_(image), topology_(*result.topology), result_(result) {}

  bool run() {
    return check_form() && find_sources() && derive_repartition_counts() && enforce_copartitioning() && count_tasks() &&
           find_internal_topics();
  }

 private:
  // The input and output counts of a subtopology that writes to repartition topics.
  struct Repartitioner {
    std::int32_t source_partitions = 0;
    std::vector<const std::int32_t*> inputs;
    std::vector<std::int32_t*> sinks;
  };

  bool refuse(std::string message) {
    result_.refusal = ApiError{wire::ErrorCode::STREAMS_INVALID_TOPOLOGY, std::move(message)};
    return false;
  }

  bool report(Status::Code code, std::string detail) {
    result_.problem = Status{code, std::move(detail)};
    return false;
  }

  bool report_different(const PartitionCounts& counts) {
    constexpr std::size_t kListBytesMax = 16'000;  // A status must fit into a string of the protocol.
    std::string list;
    for (const auto& [topic, count] : counts) {
      if (list.size() < kListBytesMax) list += fmt::format("{}{}={}", list.empty() ? "" : ", ", topic, count);
    }
    return report(Status::Code::INCORRECTLY_PARTITIONED_TOPICS,
                  "Following topics do not have the same number of partitions: [{" + list + "}]");
  }

  std::int32_t existing_count(std::string_view topic) const {
    const TopicImage* found = image_.topics.find(StoredTopicView(topic));
    return found == nullptr ? 0 : static_cast<std::int32_t>(found->partitions.size());
  }

  // Returns the partitions that a topic has, or else those that it will get.
  std::int32_t count_of(std::string_view topic) {
    const std::int32_t existing = existing_count(topic);
    return existing > 0 ? existing : result_.internal_partitions[topic];
  }

  bool check_form() {
    if (topology_.epoch() < 0) return refuse("Topology epoch must be non-negative.");
    std::set<std::string_view> ids;
    for (const Subtopology& one : topology_.subtopologies()) {
      const std::string_view id = one.subtopology_id;
      if (!ids.insert(id).second) return refuse(fmt::format("Subtopology {} is defined twice.", id));
      for (const auto& group : one.copartition_groups) {
        if (!are_indexes_into(group.source_topics, one.source_topics.size()) ||
            !are_indexes_into(group.repartition_source_topics, one.repartition_source_topics.size())) {
          return refuse(fmt::format("A copartition group refers to a topic that subtopology {} does not read.", id));
        }
      }
      for (const InternalTopic& topic : one.repartition_source_topics) {
        if (topic.partitions < 0) return refuse(fmt::format("Topic {} has a negative partition count.", topic.name));
        repartition_topics_.insert(topic.name);
        if (topic.partitions != kUndecided) fixed_[topic.name] = topic.partitions;
      }
    }
    return true;
  }

  bool find_sources() {
    std::set<std::string_view> missing;
    for (const Subtopology& one : topology_.subtopologies()) {
      for (const std::string_view topic : one.source_topics) {
        if (existing_count(topic) == 0) missing.insert(topic);
      }
    }
    return missing.empty() || report(Status::Code::MISSING_SOURCE_TOPICS,
                                     "Source topics " + summarize({missing.begin(), missing.end()}) + " are missing.");
  }

  std::vector<Repartitioner> repartitioners() {
    std::vector<Repartitioner> all;
    PartitionCounts& counts = result_.internal_partitions;
    for (const Subtopology& one : topology_.subtopologies()) {
      Repartitioner& writer = all.emplace_back();
      for (const std::string_view topic : one.source_topics) {
        writer.source_partitions = std::max(writer.source_partitions, existing_count(topic));
      }
      for (const InternalTopic& topic : one.repartition_source_topics) writer.inputs.push_back(&counts[topic.name]);
      for (const std::string_view topic : one.repartition_sink_topics) writer.sinks.push_back(&counts[topic]);
    }
    return all;
  }

  // A repartition topic gets as many partitions as the largest input of the first subtopology that writes to it.
  bool derive_repartition_counts() {
    result_.internal_partitions = fixed_;
    const std::vector<Repartitioner> writers = repartitioners();
    for (bool is_complete = false; !is_complete;) {
      bool has_progressed = false;
      is_complete = true;
      for (const Repartitioner& writer : writers) {
        std::int32_t count = writer.source_partitions;
        for (const std::int32_t* input : writer.inputs) count = std::max(count, *input);
        for (std::int32_t* sink : writer.sinks) {
          if (*sink != kUndecided) continue;
          *sink = count;
          has_progressed = has_progressed || count != kUndecided;
          is_complete = is_complete && count != kUndecided;
        }
      }
      if (!is_complete && !has_progressed) {
        return refuse(
            "Failed to compute number of partitions for all repartition topics. There may be loops in the "
            "topology that cannot be resolved.");
      }
    }
    const auto is_decided = [this](std::string_view topic) { return result_.internal_partitions[topic] != kUndecided; };
    return std::ranges::all_of(repartition_topics_, is_decided) ||
           refuse(
               "Failed to compute number of partitions for all repartition topics, because a repartition source "
               "topic is never used as a sink topic.");
  }

  bool enforce_copartitioning() {
    PartitionCounts of_fixed;
    for (const auto& [topic, count] : fixed_) of_fixed[topic] = count_of(topic);
    const std::optional<std::int32_t> fixed_count = common_count(of_fixed);
    for (const Subtopology& one : topology_.subtopologies()) {
      for (const auto& group : one.copartition_groups) {
        PartitionCounts external;
        PartitionCounts internal;
        const auto add = [&](std::string_view topic) {
          (repartition_topics_.contains(topic) ? internal : external)[topic] = count_of(topic);
        };
        for (const std::int16_t at : group.source_topics) add(one.source_topics[static_cast<std::size_t>(at)]);
        for (const std::int16_t at : group.repartition_source_topics) {
          add(one.repartition_source_topics[static_cast<std::size_t>(at)].name);
        }
        if (!copartition(external, internal, fixed_count)) return false;
      }
    }
    return true;
  }

  // Gives the repartition topics of one group the same count.  Source topics decide about it, or else the fixed
  // repartition topics of the whole topology, as in Kafka, or else the largest topic.
  bool copartition(const PartitionCounts& external, const PartitionCounts& internal,
                   std::optional<std::int32_t> fixed_count) {
    if (external.empty() && internal.empty()) return true;
    std::optional<std::int32_t> wanted = fixed_.empty() ? largest(internal) : fixed_count;
    if (!external.empty()) wanted = common_count(external);
    if (!wanted) return report_different(external.empty() ? internal : external);
    for (const auto& [topic, count] : internal) {
      if (!fixed_.contains(topic)) {
        result_.internal_partitions[topic] = *wanted;
      } else if (count != *wanted) {
        return report(Status::Code::INCORRECTLY_PARTITIONED_TOPICS,
                      fmt::format("Number of partitions [{}] of repartition topic [{}] doesn't match number of "
                                  "partitions [{}] of the source topic.",
                                  count, topic, *wanted));
      }
    }
    return true;
  }

  bool count_tasks() {
    std::size_t input_partitions = 0;
    for (const Subtopology& one : topology_.subtopologies()) {
      ConfiguredSubtopology& configured = result_.subtopologies[one.subtopology_id];
      for (const std::string_view topic : one.source_topics) configured.inputs[topic] = count_of(topic);
      for (const InternalTopic& topic : one.repartition_source_topics)
        configured.inputs[topic.name] = count_of(topic.name);
      if (configured.inputs.empty()) {
        return refuse(fmt::format("No source topics found for subtopology {}", one.subtopology_id));
      }
      configured.task_count = largest(configured.inputs);
      configured.is_stateful = !one.state_changelog_topics.empty();
      for (const InternalTopic& topic : one.state_changelog_topics) {
        result_.internal_partitions[topic.name] = configured.task_count;
      }
      for (const auto& [topic, count] : configured.inputs) input_partitions += static_cast<std::size_t>(count);
    }
    return input_partitions <= kInputPartitionsMax ||
           refuse(fmt::format("A topology may have at most {} input partitions.", kInputPartitionsMax));
  }

  bool find_internal_topics() {
    std::vector<const InternalTopic*> topics;
    std::set<std::string_view> seen;
    for (const Subtopology& one : topology_.subtopologies()) {
      for (const auto* of_kind : {&one.repartition_source_topics, &one.state_changelog_topics}) {
        for (const InternalTopic& topic : *of_kind) {
          if (seen.insert(topic.name).second) topics.push_back(&topic);
        }
      }
    }
    sort_as_java_map(topics, [](const InternalTopic* topic) { return topic->name; });
    std::vector<std::string_view> missing;
    for (const InternalTopic* topic : topics) {
      const std::int32_t found = existing_count(topic->name);
      const std::int32_t expected = result_.internal_partitions[topic->name];
      if (found == 0) missing.push_back(topic->name);
      if (found == 0 || found == expected) continue;
      return report(Status::Code::INCORRECTLY_PARTITIONED_TOPICS,
                    fmt::format("Existing topic {} has different number of partitions: expected {}, found {}",
                                topic->name, expected, found));
    }
    std::erase_if(topics, [this](const InternalTopic* topic) { return existing_count(topic->name) > 0; });
    result_.missing_topics = std::move(topics);
    return missing.empty() ||
           report(Status::Code::MISSING_INTERNAL_TOPICS, "Internal topics are missing: " + summarize(missing));
  }

  const MetadataImage& image_;
  const Topology& topology_;
  ConfiguredTopology& result_;
  std::set<std::string_view> repartition_topics_;
  PartitionCounts fixed_;  // The repartition topics whose counts the application has chosen.
};

}  // namespace

ConfiguredTopology configure(std::shared_ptr<const Topology> topology, const MetadataImage& image) {
  ConfiguredTopology result;
  result.topology = std::move(topology);
  Configurer(image, result).run();
  return result;
}

}  // namespace muir::server::streams
