#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "compat-tests/faults/simulation/workloads/expectations.h"
#include "compat-tests/faults/simulation/workloads/workload.h"

namespace muir::simulation {

using GroupPartition = std::pair<std::string, std::int32_t>;  // The name of a topic, and an index.
using GroupAssignment = std::set<GroupPartition>;
using GroupOffsets = std::map<GroupPartition, std::int64_t>;

std::string partition_text(const GroupPartition& partition);
std::string assignment_text(const GroupAssignment& assignment);

// Converts the list of a message, whose entries have `partitions` and the field `name`.
template <class Entry>
GroupAssignment assignment_from(const std::vector<Entry>& entries, std::string_view Entry::* name) {
  GroupAssignment assignment;
  for (const Entry& entry : entries) {
    for (const std::int32_t index : entry.partitions) assignment.emplace(entry.*name, index);
  }
  return assignment;
}

// The inverse of assignment_from().  The result has views of `assignment`.
template <class Entry>
std::vector<Entry> entries_from(const GroupAssignment& assignment, std::string_view Entry::* name) {
  std::vector<Entry> entries;
  for (const auto& [topic, index] : assignment) {
    if (entries.empty() || entries.back().*name != topic) entries.emplace_back().*name = topic;
    entries.back().partitions.push_back(index);
  }
  return entries;
}

// An OffsetCommit for one partition.  The defaults are those of a tool.
struct GroupCommit {
  GroupPartition partition;
  std::int64_t offset = 0;
  std::int16_t version = 9;
  Uuid topic_id;  // For version 10.
  std::string_view member_id;
  std::optional<std::string_view> instance_id;
  std::int32_t epoch = -1;
  std::int64_t retention_ms = -1;
};

// Sends requests to the coordinator of one group, each of them once.  Owner: the thread of its ClusterClient.
class GroupClient {
 public:
  GroupClient(ClusterClient& cluster, std::string id, std::string sender = "tool")
      : cluster_(cluster), id_(std::move(id)), sender_(std::move(sender)) {}

  const std::string& id() const { return id_; }

  template <class Response, class Request>
  std::optional<Response> call(const Request& request, std::int16_t version, Duration timeout = 3s) {
    Connection* const coordinator = cluster_.coordinator(CoordinatorType::group, id_);
    if (coordinator == nullptr) return std::nullopt;
    return coordinator->call<Response>(request, version, timeout);
  }

  // As judge_error().
  bool judge(std::string_view request, ErrorCode error, ExpectedErrors expected = {});
  // Sends a request until its result is not caused by faults.  A result other than `expected` is a violation.
  void expect(std::string_view request, ErrorCode expected, const std::function<ErrorCode()>& send);

  // The caller judges the results of these.
  ErrorCode commit(const GroupCommit& commit);
  ErrorCode delete_offset(const GroupPartition& partition);
  ErrorCode delete_group();
  ErrorCode alter_share_offset(const GroupPartition& partition, std::int64_t offset);

  // Returns all committed offsets, or nothing after an error.
  std::optional<GroupOffsets> fetch_offsets();
  // The same with retries.  Needs a healthy cluster.
  GroupOffsets await_offsets();
  // Returns whether ListGroups of the coordinator has the group, or nothing after an error.
  std::optional<bool> is_listed();

 private:
  ClusterClient& cluster_;
  std::string id_;
  std::string sender_;
};

// Returns -1 if the partition has no offset.
std::int64_t offset_in(const GroupOffsets& offsets, const GroupPartition& partition);

}  // namespace muir::simulation
