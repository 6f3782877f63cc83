#include "compat-tests/faults/simulation/undamaged/table_workload.h"

#include <fmt/ranges.h>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "compat-tests/faults/simulation/runner/link_operator.h"
#include "compat-tests/faults/simulation/undamaged/broker_settings.h"
#include "compat-tests/faults/simulation/undamaged/harmless_faults.h"
#include "compat-tests/faults/simulation/workloads/repeated_steps.h"
#include "server/metadata/links/deletion_calls.h"
#include "wire/schema/delete_records_request.h"
#include "wire/schema/delete_records_response.h"

namespace muir::simulation {
namespace {

constexpr Duration kUndeleteTimeMax = 60s;
constexpr Duration kReadTimeMax = 20s;

}  // namespace

TableWorkload::TableWorkload(Cluster& cluster, const WorkloadContext& context, const std::string& name, Random random)
    : topic(name),
      cleanup(cluster, name),
      history(name, cleanup, random.branch("records")),
      cluster_(cluster),
      context_(context),
      random_(random),
      producer_(context.bootstrap, random.branch("producer")),
      operator_(context.bootstrap, random.branch("operator")),
      is_protected_(!name.starts_with(kTablePrefix) && random_.percent(12)),
      is_deleted_at_times_(!is_protected_ && random_.percent(50)) {}

const server::TopicImage* TableWorkload::find_topic() const {
  return cluster_.image->topics.find(server::StoredTopicView{topic});
}

void TableWorkload::prepare() {
  const bool is_table = topic.starts_with(kTablePrefix);
  Settings settings{{"segment.ms", random_.one_of({"300", "1000"})},
                    {"min.cleanable.dirty.ratio", "0"},
                    {"message.timestamp.after.max.ms", std::to_string(100 * kDayMs)},
                    {"delete.retention.ms", random_.one_of({"86400000", "86400000", "3600000", "5000"})}};
  if (is_table ? random_.percent(85) : random_.percent(30))
    settings["cleanup.policy"] = is_table ? "compact" : "delete";
  if (random_.percent(40)) settings["retention.ms"] = "-1";
  const auto replicas = static_cast<std::int16_t>(is_table ? random_.between(1, 3) : random_.one_of({1, 2, 3, 3, 3}));
  producer_.insist("create " + topic, [&] { return producer_.try_create_topic(topic, 1, settings, replicas); });
  for (int left = random_.between(8, 30); left > 0; --left, sleep_for(random_.between(0ms, 250ms)))
    producer_.insist("fill " + topic, [this] { return history.produce(producer_); });
  if (!is_protected_) return;
  operator_.insist("protect " + topic, [this] {
    return call_link(random_.pick(context_.brokers), server::deletion_call("protect", server::DeletionQuery{topic}))
        .has_value();
  });
  cleanup.protected_since = now();
}

// A table that gets no more records keeps its gaps at its end.
void TableWorkload::run() {
  RepeatedSteps steps(context_);
  if (random_.percent(75))
    steps.add(producer_, random_.one_of({1s, 3s}), [this] { return history.produce(producer_); });
  steps.add(operator_, random_.one_of({4s, 8s}), [this] { return operate(); });
}

bool TableWorkload::operate() {
  if (find_topic() == nullptr) return undelete("topic");
  const std::size_t choice = random_.below(100);
  if (choice < 60 || is_protected_) return change_setting();
  if (choice < 73) return delete_records();
  if (choice < 85) return undelete_records();
  return !is_deleted_at_times_ || delete_topic();
}

bool TableWorkload::change_setting() {
  const std::string key = random_.one_of({"cleanup.policy", "cleanup.policy", "cleanup.policy", "retention.ms",
                                          "retention.ms", "retention.ms", "retention.bytes", "segment.ms"});
  std::string value = std::to_string(draw_retention_ms(random_));
  if (key == "cleanup.policy") value = draw_cleanup_policy(random_);
  if (key == "retention.bytes") value = random_.one_of({"-1", "2000"});
  if (key == "segment.ms") value = "1000";
  if (random_.percent(30)) value.clear();
  return alter_settings(operator_.any_broker(), {server::ConfigResourceType::TOPIC, topic}, {{key, value}});
}

bool TableWorkload::delete_records() {
  Connection* const leader = operator_.leader(topic, 0);
  if (leader == nullptr) return false;
  const std::int64_t left = history.acknowledged_end() - history.deleted_end;
  history.deleted_end += left * random_.one_of({1, 10, 50, 100}) / 100;
  const std::string subject = fmt::format("{} offset={}", topic, history.deleted_end);
  note("Deleting records of " + subject);
  wire::DeleteRecordsRequest request{.timeout_ms = 2000};
  request.topics.push_back({.name = topic, .partitions = {{.partition_index = 0, .offset = history.deleted_end}}});
  const auto response = leader->call<wire::DeleteRecordsResponse>(request, 2);
  // A topic that is only compacted rejects the request, and so does a leader with an old high watermark.
  return response &&
         check_success(
             sole_result(sole_result(response->topics, "DeleteRecords").partitions, "DeleteRecords").error_code,
             "DeleteRecords", subject, {wire::ErrorCode::POLICY_VIOLATION, wire::ErrorCode::OFFSET_OUT_OF_RANGE});
}

bool TableWorkload::delete_topic() {
  note("Deleting " + topic);
  return operator_.try_delete_topic(topic);
}

// As the manual says, the retention is corrected first.
bool TableWorkload::undelete_records() {
  const Settings unlimited{{"retention.ms", "-1"}, {"retention.bytes", "-1"}};
  if (!alter_settings(operator_.any_broker(), {server::ConfigResourceType::TOPIC, topic}, unlimited)) return false;
  return wait_until([this] { return cleanup.keeps_everything(); }, now() + 4s) && undelete("records");
}

bool TableWorkload::undelete(std::string_view kind) {
  const server::NodeAddress& broker = random_.pick(context_.brokers);
  const auto call = [&](const char* verb, const server::DeletionQuery& query) {
    auto reply = call_link(broker, server::deletion_call(verb, query));
    refusal_ = reply ? "" : reply.error().message;
    return reply;
  };
  const auto listed = call("deleted", {.topic = topic});
  if (!listed) return false;
  for (const auto& row : listed->at("deletions").as_array()) {
    if (std::string_view(row.at("kind").as_string()) != kind) continue;
    const bool is_empty = row.at("offset_count") == 0 && row.at("problem").as_string().empty();
    if (kind == "records" && is_empty) continue;
    if (!call("undelete", {.id = std::string(row.at("id").as_string())})) return false;
    ++returns_;
  }
  return true;
}

std::optional<std::string> TableWorkload::find_fault() {
  const server::MetadataImagePtr image = cluster_.image;
  std::map<std::int64_t, Record> undeleted;
  for (const server::TopicImage* const one : server::topics_with_prefix(*image, topic + "-undeleted")) {
    const NodeId broker = random_.pick(one->partition(PartitionId{0})->replicas);
    auto log = read_replica(operator_.connection_to(cluster_.layout.host_of(broker.value), kClientPort),
                            {one->name.name, 0}, IsolationLevel::read_uncommitted);
    if (!log) return fmt::format("{} cannot be read on broker {}", one->name.name, broker.value);
    for (Record& record : log->records) undeleted.emplace(record.offset, std::move(record));
  }
  const server::TopicImage* const own = image->topics.find(server::StoredTopicView{topic});
  if (own == nullptr) return topic + " does not exist";
  for (const NodeId broker : own->partition(PartitionId{0})->replicas) {
    const auto log = read_replica(operator_.connection_to(cluster_.layout.host_of(broker.value), kClientPort),
                                  {topic, 0}, IsolationLevel::read_uncommitted);
    if (const auto fault = log ? history.find_fault(*log, undeleted) : "cannot be read")
      return fmt::format("{} on broker {} {}", topic, broker.value, *fault);
  }
  return std::nullopt;
}

std::string TableWorkload::verify() {
  const auto has_returned = [this] { return (find_topic() != nullptr || undelete("topic")) && undelete_records(); };
  if (!wait_until(has_returned, now() + kUndeleteTimeMax, 1s))
    violation("undelete has no effect", fmt::format("{}: {}", topic, refusal_));
  remove_throttles(cluster_, random_.branch("throttles"));
  cluster_.wait_until_whole();
  // A follower learns the high watermark with its next fetch.
  std::optional<std::string> fault;
  const auto is_right = [&] {
    // A request to delete may have waited for the controller until now.
    if (fault && has_returned()) cluster_.wait_until_whole();
    return !(fault = find_fault());
  };
  if (!wait_until(is_right, now() + kReadTimeMax, 2s)) violation("lost record", *fault);
  return fmt::format("end={} deleted={} returns={}", history.acknowledged_end(), history.deleted_end, returns_);
}

}  // namespace muir::simulation
