// An administrator who changes topics, settings, quotas and users that no other workload depends on.

#include <thread>

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/workloads/admin_topic.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::simulation {

namespace {

class AdministrationWorkload final : public Workload {
 public:
  AdministrationWorkload(const WorkloadContext& context, Random random)
      : context_(context), client_(context.bootstrap, random.branch("client")) {
    using Kind = AdminSetting::Kind;
    for (int left = random.between(1, 3); left > 0; --left)
      topics_.emplace_back(fmt::format("admin-{}", left), client_, history_);
    settings_.push_back({Kind::broker, "", "max.connections.per.ip", 1'000'000});
    // With many settings, a later change is less likely to hide a lost one.
    for (int number = 0; number < 6; ++number) {
      settings_.push_back({Kind::group, fmt::format("admin-group-{}", number), "consumer.session.timeout.ms", 45'000});
      settings_.push_back({Kind::quota, fmt::format("admin-client-{}", number), "producer_byte_rate", 1'000'000});
      settings_.push_back({Kind::scram_user, fmt::format("admin-user-{}", number), "iterations", 4096});
    }
  }

  void prepare() override { create_topics(); }

  void run() override {
    Random& random = client_.random();
    while (!context_.is_stopping) {
      if (random.percent(20)) {
        random.pick(settings_).change(client_, history_);
      } else {
        random.pick(topics_).step();
      }
      std::this_thread::sleep_for(random.between(20ms, 300ms));
    }
  }

  std::string verify() override {
    client_.insist("change a setting", [this] { return settings_.back().change(client_, history_); });
    await_topics();
    create_topics();
    await_topics();
    expect_eventually("lost setting", [this] { return problem_in_settings(); });
    expect_eventually("different metadata", [this] { return difference_in_metadata(); });
    std::size_t deletions = 0;
    for (AdminTopic& topic : topics_) {
      topic.verify_contents();
      deletions += topic.deletions();
    }
    return fmt::format("changes={} deleted_topics={}", history_.acknowledged(), deletions);
  }

 private:
  static std::optional<wire::MetadataResponse> metadata_of(Connection& broker) {
    return broker.call<wire::MetadataResponse>(
        wire::MetadataRequest{.topics = std::nullopt, .allow_auto_topic_creation = false}, 12);
  }

  // Returns a line for each broker and each partition.
  static std::set<std::string> lines_of(const wire::MetadataResponse& metadata) {
    std::set<std::string> lines;
    for (const auto& broker : metadata.brokers) lines.insert(fmt::format("broker={}", broker.node_id));
    for (const auto& topic : metadata.topics) {
      for (const auto& one : topic.partitions) {
        lines.insert(fmt::format("topic={} id={} partition={} leader={} epoch={} replicas={} isr={}",
                                 topic.name.value_or(""), topic.topic_id.to_string(), one.partition_index,
                                 one.leader_id, one.leader_epoch, one.replica_nodes, one.isr_nodes));
      }
    }
    return lines;
  }

  void create_topics() {
    for (AdminTopic& topic : topics_) client_.insist("create a topic", [&] { return topic.ensure_exists(); });
  }

  // Returns the first problem that `find_problem` has with a broker, or an empty string.
  std::string ask_each_broker(const std::function<std::string(Connection&)>& find_problem) {
    const auto metadata = metadata_of(client_.any_broker());
    if (!metadata || metadata->brokers.empty()) return "Metadata has no brokers";
    for (const auto& broker : metadata->brokers) {
      Connection connection({std::string(broker.host), static_cast<std::uint16_t>(broker.port)});
      const std::string problem = find_problem(connection);
      if (!problem.empty()) return fmt::format("broker={}: {}", broker.node_id, problem);
    }
    return {};
  }

  void await_topics() {
    for (AdminTopic& topic : topics_) {
      const auto find_problem = [&](Connection& broker) { return topic.problem_in_metadata(broker); };
      expect_eventually("lost change of a topic", [&] { return ask_each_broker(find_problem); });
    }
  }

  std::string problem_in_settings() {
    std::map<std::string, std::int64_t> first_values;
    return ask_each_broker([&](Connection& broker) -> std::string {
      for (const AdminSetting& setting : settings_) {
        const std::optional<std::int64_t> value = setting.read(broker);
        if (!value) return "failed to describe " + setting.name();
        const std::int64_t first = first_values.try_emplace(setting.name(), *value).first->second;
        if (*value != first) return fmt::format("{} is {}, but {} on the first broker", setting.name(), *value, first);
        if (std::string problem = history_.problem_of_read(setting.name(), *value); !problem.empty()) return problem;
      }
      return {};
    });
  }

  std::string difference_in_metadata() {
    std::optional<std::set<std::string>> first;
    return ask_each_broker([&](Connection& broker) -> std::string {
      const auto metadata = metadata_of(broker);
      if (!metadata) return "Metadata has no response";
      std::set<std::string> lines = lines_of(*metadata);
      if (!first) first = lines;
      for (const std::string& line : *first) {
        if (lines.erase(line) == 0) return "it lacks " + line;
      }
      return lines.empty() ? "" : "the first broker lacks " + *lines.begin();
    });
  }

  const WorkloadContext& context_;
  ClusterClient client_;
  WriteHistory history_;
  std::vector<AdminTopic> topics_;
  std::vector<AdminSetting> settings_;
};

}  // namespace

WorkloadPtr administration(const WorkloadContext& context, Random random) {
  return std::make_unique<AdministrationWorkload>(context, random);
}

}  // namespace muir::simulation
