#include "server/client/doctor/replica_comparison.h"

#include <algorithm>
#include <map>
#include <set>
#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/client/admin/configs.h"
#include "server/client/admin/json_values.h"
#include "server/client/doctor/replica_reader.h"

namespace muir::server::doctor {
namespace {

class ReplicaComparison {
 public:
  ReplicaComparison(operations::ClusterConnection& cluster, operations::ClusterLayout layout,
                    std::function<void(const ComparisonProgress&)> on_progress)
      : cluster_(cluster), layout_(std::move(layout)), on_progress_(std::move(on_progress)) {}

  operations::JsonResult run() {
    for (const auto& [name, topic] : layout_.topics) {
      if (const auto found = layout_.topic(name); !found) return found.error();
      progress_.partitions += std::ssize(topic.partitions);
    }
    boost::json::array all;
    for (const auto& [name, topic] : layout_.topics) {
      if (const auto read = read_settings(name); !read) return read.error();
      for (const auto& [index, partition] : topic.partitions) {
        // Replication, retention and compaction go on, so a difference has to show twice.
        if (!compare({name, index}, partition)) {
          std::this_thread::sleep_for(kSettleTime);
          compare({name, index}, partition);
        }
        for (const std::string& problem : problems_)
          all.push_back(boost::json::object{{"topic", operations::json_text(name)},
                                            {"partition", index},
                                            {"problem", operations::json_text(problem)}});
        ++progress_.done;
        on_progress_(progress_);
      }
    }
    return boost::json::object{{"is_healthy", all.empty()},
                               {"partitions", progress_.partitions},
                               {"bytes", progress_.bytes},
                               {"problems", all}};
  }

 private:
  using Brokers = std::vector<std::int32_t>;

  // Longer than the default of replica.fetch.wait.max.ms, after which a follower knows the high watermark.
  static constexpr std::chrono::milliseconds kSettleTime{700};

  operations::OperationResult<> read_settings(const std::string& topic) {
    const auto described = operations::describe_configs(cluster_, {operations::ConfigResource::Type::topic, topic},
                                                        operations::ConfigScope::all);
    if (!described) return described.error();
    is_compacted_ = is_tiered_ = false;
    for (const auto& config : described->at("configs").as_array()) {
      const auto* const value = config.at("value").if_string();
      if (value == nullptr) continue;
      is_compacted_ |= config.at("name") == "cleanup.policy" && value->find("compact") != boost::json::string::npos;
      is_tiered_ |= config.at("name") == "remote.storage.enable" && *value == "true";
    }
    return {};
  }

  // Calls `read` for each replica, and groups the brokers by its results.  Removes the replicas for which it fails.
  // A broker that does not respond is not asked again, because each partition would wait for the time-out.
  template <class Value>
  std::map<Value, Brokers> ask(const std::function<operations::OperationResult<Value>(ReplicaReader&)>& read) {
    std::map<Value, Brokers> results;
    for (auto next = readers_.begin(); next != readers_.end();) {
      auto& [broker, reader] = *next;
      const auto result = read(reader);
      if (result) {
        results[*result].push_back(broker);
        ++next;
        continue;
      }
      problems_.push_back(fmt::format("Cannot read broker {}: {}", broker, result.error().to_string()));
      if (result.error().cause == operations::OperationError::Cause::unreachable) layout_.brokers.erase(broker);
      next = readers_.erase(next);
    }
    return results;
  }

  // Sets `problems_`.  Returns false if reading the replicas has found one.
  bool compare(const operations::PartitionKey& key, const operations::PartitionLayout& partition) {
    problems_.clear();
    readers_.clear();
    for (const std::int32_t broker : partition.replicas) {
      if (!layout_.brokers.contains(broker)) {
        problems_.push_back(fmt::format("Not compared: broker {} does not respond.", broker));
      } else if (std::ranges::count(partition.isr, broker) == 0) {
        problems_.push_back(fmt::format("Not compared: broker {} is not in sync.", broker));
      } else {
        readers_.try_emplace(broker, cluster_, layout_.brokers.at(broker), key);
      }
    }
    const std::size_t known = problems_.size();
    compare_readers();
    return problems_.size() == known;
  }

  void compare_readers() {
    const auto starts = ask<std::int64_t>([this](ReplicaReader& one) { return one.start_offset(is_tiered_); });
    if (starts.empty()) return;
    const std::int64_t begin = starts.rbegin()->first;
    if (starts.size() > 1 && !is_tiered_)
      problems_.push_back(fmt::format("The log starts at {} on the brokers {}, and at {} on {}.", begin,
                                      starts.rbegin()->second, starts.begin()->first, starts.begin()->second));
    const auto ends = ask<std::int64_t>([begin](ReplicaReader& one) { return one.stable_offset(begin); });
    if (ends.empty()) return;
    const std::int64_t end = ends.begin()->first;
    const std::function<void(std::size_t)> count = [this](std::size_t bytes) {
      progress_.bytes += static_cast<std::int64_t>(bytes);
      on_progress_(progress_);
    };
    const auto digests =
        ask<ReplicaDigest>([&](ReplicaReader& one) { return one.digest(begin, end, is_compacted_, count); });
    if (digests.size() < 2) return;
    std::vector<std::string> groups;
    groups.reserve(digests.size());
    for (const auto& [digest, brokers] : digests)
      groups.push_back(
          fmt::format("{} {} on the brokers {}", digest.records, is_compacted_ ? "keys" : "records", brokers));
    problems_.push_back(
        fmt::format("The contents differ from offset {} to {}: {}.", begin, end, fmt::join(groups, ", ")));
  }

  operations::ClusterConnection& cluster_;
  operations::ClusterLayout layout_;
  const std::function<void(const ComparisonProgress&)> on_progress_;
  ComparisonProgress progress_;
  bool is_compacted_ = false;  // The rest is of the present partition.
  bool is_tiered_ = false;
  std::map<std::int32_t, ReplicaReader> readers_;
  std::vector<std::string> problems_;
};

}  // namespace

operations::JsonResult compare_replicas(operations::ClusterConnection& cluster, const std::vector<std::string>& topics,
                                        const std::function<void(const ComparisonProgress&)>& on_progress) {
  auto layout = operations::read_layout(cluster, topics.empty() ? std::nullopt : std::optional(topics));
  if (!layout) return layout.error();
  return ReplicaComparison(cluster, std::move(*layout), on_progress).run();
}

}  // namespace muir::server::doctor
