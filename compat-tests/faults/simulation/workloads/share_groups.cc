// A producer and a share group, which has to process each record at least once.

#include "compat-tests/faults/simulation/clients/records.h"
#include "compat-tests/faults/simulation/workloads/admin_setting.h"
#include "compat-tests/faults/simulation/workloads/group_workload.h"
#include "compat-tests/faults/simulation/workloads/share_member.h"
#include "wire/schema/delete_share_group_offsets_request.h"
#include "wire/schema/delete_share_group_offsets_response.h"
#include "wire/schema/describe_share_group_offsets_request.h"
#include "wire/schema/describe_share_group_offsets_response.h"
#include "wire/schema/share_group_describe_request.h"
#include "wire/schema/share_group_describe_response.h"

namespace muir::simulation {

namespace {

class ShareGroupsWorkload final : public GroupWorkload {
 public:
  ShareGroupsWorkload(const WorkloadContext& context, Random random)
      : GroupWorkload(context, random.branch("group"), "sharers"),
        history_(random.one_of({3, 25, 25, 25})),
        begins_at_latest_(random.percent(50)),
        has_long_locks_(random.percent(begins_at_latest_ ? 60 : 20)) {}

  void configure(Settings& nodes) override {
    configure_sessions(nodes, "share");
    nodes["group.share.min.record.lock.duration.ms"] = "1000";
    nodes["group.share.record.lock.duration.ms"] = has_long_locks_ ? "15000" : random().one_of({"1000", "3000"});
    nodes["group.share.max.delivery.count.limit"] = "25";
    nodes["group.share.partition.max.record.locks"] = random().one_of({"100", "2000"});
    nodes["group.share.initialize.retry.interval.ms"] = "5000";
    nodes["share.coordinator.snapshot.update.records.per.snapshot"] = random().one_of({"0", "5", "500"});
    nodes["share.coordinator.state.topic.prune.interval.ms"] = random().one_of({"3000", "300000"});
    nodes["share.coordinator.cold.partition.snapshot.interval.ms"] = random().one_of({"2000", "300000"});
  }

  void prepare() override {
    add_topic(kTopic, random().between(1, 3));
    set("share.delivery.count.limit", std::to_string(history_.delivery_count_limit()));
    set("share.isolation.level", random().one_of({"read_committed", "read_uncommitted"}));
    if (!begins_at_latest_) set("share.auto.offset.reset", "earliest");
    if (random().percent(30)) {
      cluster_.create_topic("dlq.shared", 1, {{"errors.deadletterqueue.group.enable", "true"}});
      set("errors.deadletterqueue.topic.name", "dlq.shared");
      set("errors.deadletterqueue.copy.record.enable", "true");
    }
    std::this_thread::sleep_for(1s);  // Every broker needs the settings before the faults begin.
    // With long locks, a leader can fail after its first deliveries and before it has stored any outcome.
    if (has_long_locks_) neglect_.always_until = std::chrono::steady_clock::now() + random().between(10s, 20s);
    neglect_.later_percent = has_long_locks_ ? 0 : 10;
  }

  std::string verify() override {
    await_stable_group();
    for (const GroupPartition& partition : group_.partitions) {
      cluster_.insist("produce to " + partition_text(partition), [&] { return produce(partition.second); });
    }
    for (const GroupPartition& partition : group_.partitions) await_no_lag(partition.second);
    stop_members();
    history_.check_complete(begins_at_latest_);
    verify_offset_changes();
    verify_deletion();
    return fmt::format("latest={} deliveries={}", begins_at_latest_, history_.deliveries());
  }

 private:
  struct Progress {
    std::int64_t start_offset = -1;
    std::int64_t lag = -1;
  };

  static constexpr const char* kTopic = "shared";

  void set(const std::string& key, const std::string& value) {
    const AdminSetting setting{AdminSetting::Kind::group, group_.id, key};
    tool_.expect("set " + key, ErrorCode::NONE, [&] { return setting.write_config(cluster_.any_broker(), value); });
  }

  GroupMemberPtr new_member(const MemberStart& start) override { return new_share_member(start, history_, neglect_); }

  std::optional<GroupSnapshot> describe() override {
    const wire::ShareGroupDescribeRequest request{.group_ids = {group_.id}};
    const auto response = tool_.call<wire::ShareGroupDescribeResponse>(request, 1);
    const ErrorCode error = response ? sole_result(response->groups).error_code : kResponseMissing;
    if (!tool_.judge("ShareGroupDescribe", error, {ErrorCode::GROUP_ID_NOT_FOUND})) return std::nullopt;
    GroupSnapshot snapshot{std::string(response->groups.front().group_state)};
    for (const auto& member : response->groups.front().members) {
      snapshot.members.emplace(member.member_id, group_.with_names(member.assignment.topic_partitions));
    }
    return snapshot;
  }

  void work() override {
    const std::int32_t partition = random().pick(group_.partitions).second;
    if (!produce(partition)) cluster_.back_off();
    if (random().percent(5)) describe_progress(partition);
  }

  bool produce(std::int32_t partition) {
    Connection* const leader = cluster_.leader(kTopic, partition);
    if (leader == nullptr) return false;
    const std::string value = std::to_string(++values_);
    const std::optional<std::int64_t> offset = produce_once(*leader, kTopic, partition, value);
    if (offset) history_.add_record(partition, *offset, value);
    return offset.has_value();
  }

  std::optional<Progress> describe_progress(std::int32_t index) {
    wire::DescribeShareGroupOffsetsRequest request{.groups = {{.group_id = group_.id, .topics = std::nullopt}}};
    if (random().percent(50)) request.groups.front().topics.emplace().push_back({kTopic, {index}});
    const auto response = tool_.call<wire::DescribeShareGroupOffsetsResponse>(request, 1);
    if (!tool_.judge("DescribeShareGroupOffsets",
                     response ? sole_result(response->groups).error_code : kResponseMissing))
      return std::nullopt;
    for (const auto& topic : response->groups.front().topics) {
      for (const auto& partition : topic.partitions) {
        if (partition.partition_index != index) continue;
        if (!tool_.judge("DescribeShareGroupOffsets", partition.error_code)) return std::nullopt;
        return Progress{partition.start_offset, partition.lag};
      }
    }
    return Progress();
  }

  void await_no_lag(std::int32_t partition) {
    expect_eventually("share group has lag", [&] {
      const Progress progress = describe_progress(partition).value_or(Progress());
      return progress.lag == 0
                 ? ""
                 : fmt::format("partition={} start_offset={} lag={}", partition, progress.start_offset, progress.lag);
    });
  }

  void await_start_offset(std::int64_t expected) {
    expect_eventually("wrong start offset of a share group", [&]() -> std::string {
      const std::optional<Progress> progress = describe_progress(0);
      if (!progress) return "DescribeShareGroupOffsets fails";
      if (progress->start_offset == expected) return {};
      return fmt::format("partition=0 start_offset={} expected={}", progress->start_offset, expected);
    });
  }

  void verify_offset_changes() {
    tool_.expect("AlterShareGroupOffsets", ErrorCode::NONE,
                 [this] { return tool_.alter_share_offset({kTopic, 0}, 1); });
    await_start_offset(1);
    if (random().percent(50)) return;  // DeleteGroups then has to delete the state.
    tool_.expect("DeleteShareGroupOffsets", ErrorCode::NONE, [this] { return delete_offsets(); });
    await_start_offset(-1);
  }

  ErrorCode delete_offsets() {
    const wire::DeleteShareGroupOffsetsRequest request{.group_id = group_.id, .topics = {{.topic_name = kTopic}}};
    const auto response = tool_.call<wire::DeleteShareGroupOffsetsResponse>(request, 0);
    if (!response) return kResponseMissing;
    if (response->responses.empty()) return response->error_code;
    const ErrorCode error = sole_result(response->responses).error_code;
    // An earlier attempt may have deleted the offsets.
    return error == ErrorCode::UNKNOWN_TOPIC_OR_PARTITION ? ErrorCode::NONE : error;
  }

  ShareHistory history_;
  const bool begins_at_latest_;
  const bool has_long_locks_;
  ShareNeglect neglect_;
  int values_ = 0;
};

}  // namespace

WorkloadPtr share_groups(const WorkloadContext& context, Random random) {
  return std::make_unique<ShareGroupsWorkload>(context, random);
}

}  // namespace muir::simulation
