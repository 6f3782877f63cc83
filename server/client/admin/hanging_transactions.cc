#include "server/client/admin/hanging_transactions.h"

#include <algorithm>
#include <thread>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/admin/transactions.h"
#include "server/client/admin/whole_view.h"
#include "wire/schema/describe_producers_request.h"
#include "wire/schema/describe_producers_response.h"
#include "wire/schema/write_txn_markers_request.h"
#include "wire/schema/write_txn_markers_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

struct OpenTransaction {
  std::int32_t partition = 0;
  std::int64_t producer_id = 0;
  std::int64_t first_offset = 0;
  std::int32_t producer_epoch = 0;
  std::int32_t coordinator_epoch = 0;
  std::string leader;

  bool operator==(const OpenTransaction&) const = default;
};

using OpenInTopic = std::vector<OpenTransaction>;

OperationResult<OpenInTopic> read_open_transactions(ClusterConnection& cluster, const std::string& name) {
  const auto layout = read_layout(cluster, std::vector{name});
  const auto topic = layout ? layout->topic(name) : layout.error();
  if (!topic) return topic.error();
  const auto leaders = layout->leaders_of(**topic);
  if (!leaders) return refused(ErrorCode::LEADER_NOT_AVAILABLE, "topic " + name);
  std::map<std::string, std::vector<std::int32_t>> by_leader;
  for (const auto& [index, partition] : (*topic)->partitions)
    by_leader[layout->brokers.at(partition.leader)].push_back(index);
  OpenInTopic open;
  for (const auto& [leader, indexes] : by_leader) {
    wire::DescribeProducersRequest request;
    request.topics.push_back({.name = name, .partition_indexes = indexes});
    const auto response = cluster.call<wire::DescribeProducersResponse>(leader, request);
    if (!response) return response.error();
    for (const auto& described : response->topics) {
      for (const auto& partition : described.partitions) {
        if (partition.error_code != ErrorCode::NONE) return refused(partition.error_code, "the producers of " + name);
        for (const auto& one : partition.active_producers) {
          if (one.current_txn_start_offset < 0) continue;
          open.push_back({partition.partition_index, one.producer_id, one.current_txn_start_offset, one.producer_epoch,
                          one.coordinator_epoch, leader});
        }
      }
    }
  }
  return open;
}

// Returns the leader epochs of the coordinators.  Fails if a list of transactions could silently be incomplete.
OperationResult<std::vector<std::int32_t>> read_coordinator_epochs(ClusterConnection& cluster) {
  const std::string name = "__transaction_state";
  const auto layout = read_layout(cluster, std::vector{name});
  const auto topic = layout ? layout->topic(name) : layout.error();
  if (!topic && topic.error().code == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION)
    return refused(
        ErrorCode::COORDINATOR_NOT_AVAILABLE, "",
        "This listener does not show the coordinators. Use that of the operator, and the stored name of the topic.");
  if (!topic) return topic.error();
  if (!layout->leaders_of(**topic)) return refused(ErrorCode::COORDINATOR_NOT_AVAILABLE, "topic " + name);
  if (const auto whole = check_sees_all_transactions(cluster); !whole) return whole.error();
  std::vector<std::int32_t> epochs;
  for (const auto& [index, partition] : (*topic)->partitions) epochs.push_back(partition.leader_epoch);
  return epochs;
}

bool includes(const json::value& known, const std::string& topic, const OpenTransaction& open) {
  return known.at("producer_id") == open.producer_id &&
         std::ranges::any_of(known.at("topics").as_array(), [&](const json::value& one) {
           return one.at("topic").as_string() == topic &&
                  std::ranges::count(one.at("partitions").as_array(), json::value(open.partition)) > 0;
         });
}

// A transaction hangs if it is open before and after a time in which no coordinator knows it.  The coordinators are
// asked twice, because a broker learns a little later than others that it has become one.
OperationResult<OpenInTopic> find_hanging(ClusterConnection& cluster, const std::string& topic) {
  auto open = read_open_transactions(cluster, topic);
  if (!open || open->empty()) return open;
  const auto epochs = read_coordinator_epochs(cluster);
  if (!epochs) return epochs.error();
  for (const std::chrono::seconds pause : {std::chrono::seconds{0}, std::chrono::seconds{2}}) {
    std::this_thread::sleep_for(pause);
    const auto listed = list_transactions(cluster, SIZE_MAX, true);
    if (!listed) return listed.error();
    if (const json::array& warnings = listed->at("warnings").as_array(); !warnings.empty())
      return refused(ErrorCode::COORDINATOR_NOT_AVAILABLE, "", std::string_view(warnings.front().as_string()));
    for (const json::value& known : listed->at("transactions").as_array())
      std::erase_if(*open, [&](const OpenTransaction& one) { return includes(known, topic, one); });
    if (open->empty()) return open;
  }
  const auto later_epochs = read_coordinator_epochs(cluster);
  if (!later_epochs) return later_epochs.error();
  if (*later_epochs != *epochs)
    return refused(ErrorCode::NOT_COORDINATOR, "", "A coordinator has just changed. Try again.");
  const auto still_open = read_open_transactions(cluster, topic);
  if (!still_open) return still_open.error();
  std::erase_if(*open, [&](const OpenTransaction& one) { return std::ranges::count(*still_open, one) == 0; });
  return open;
}

OperationResult<> write_abort_marker(ClusterConnection& cluster, const std::string& topic,
                                     const OpenTransaction& open) {
  wire::WriteTxnMarkersRequest request;
  request.markers.push_back({.producer_id = open.producer_id,
                             .producer_epoch = static_cast<std::int16_t>(open.producer_epoch),
                             .transaction_result = false,
                             .topics = {{.name = topic, .partition_indexes = {open.partition}}},
                             .coordinator_epoch = std::max(open.coordinator_epoch, 0)});
  const auto response = cluster.call<wire::WriteTxnMarkersResponse>(open.leader, request);
  if (!response) return response.error();
  for (const auto& marker : response->markers)
    for (const auto& written : marker.topics)
      for (const auto& one : written.partitions)
        if (one.error_code != ErrorCode::NONE)
          return refused(one.error_code, fmt::format("{}-{}", topic, open.partition));
  return {};
}

}  // namespace

JsonResult abort_hanging_transactions(ClusterConnection& cluster, const std::string& topic, bool is_dry_run) {
  const auto hanging = find_hanging(cluster, topic);
  if (!hanging) return hanging.error();
  json::array rows;
  for (const OpenTransaction& one : *hanging) {
    if (!is_dry_run)
      if (const auto written = write_abort_marker(cluster, topic, one); !written) return written.error();
    rows.push_back(json::object{
        {"partition", one.partition}, {"producer_id", one.producer_id}, {"first_offset", one.first_offset}});
  }
  return json::object{{"name", json_text(topic)},
                      {"transactions", sorted_by(std::move(rows), {"partition"})},
                      {"is_dry_run", is_dry_run}};
}

}  // namespace muir::server::operations
