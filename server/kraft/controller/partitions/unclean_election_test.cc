// Replicas on replaced log directories, and the choice of an unclean leader.
#include "server/kraft/controller/partitions/unclean_election.h"

#include <map>

#include <gtest/gtest.h>

#include "server/kraft/controller/controller_testing.h"
#include "server/kraft/controller/state/best_log.h"

namespace muir::server {
namespace {

using wire::ErrorCode;
using Ends = std::map<std::int32_t, std::int64_t>;  // By broker.

Replicas broker_ids(std::initializer_list<std::int32_t> values) {
  return replicas_of(std::vector<std::int32_t>(values));
}
Uuid original_disk(std::int32_t broker) { return Uuid::from_halves(9, 1000 + static_cast<std::uint64_t>(broker)); }
Uuid new_disk(std::int32_t broker) { return Uuid::from_halves(8, 1000 + static_cast<std::uint64_t>(broker)); }
Uuid second_disk(std::int32_t broker) { return Uuid::from_halves(7, 1000 + static_cast<std::uint64_t>(broker)); }

// Three brokers and the topic "t" of one partition.  The parameter says whether the cluster has ELR.
class LostDisks : public ::testing::TestWithParam<bool> {
 protected:
  LostDisks() {
    wire::FeatureLevelRecord elr;
    elr.name = kElrFeature;
    elr.feature_level = GetParam() ? 1 : 0;
    fixture.append({frame_of(elr)});
    for (std::int32_t id = 1; id <= 3; ++id) fixture.start_broker(id);
  }

  const PartitionRegistration& partition() const { return fixture.partition("t"); }
  std::int32_t leader() const { return partition().leader.value; }
  Uuid topic_id() const { return fixture.controller.image().topics.find(StoredTopicView{"t"})->id; }

  void configure(std::string_view key, std::string_view value) {
    wire::ConfigRecord record;
    record.resource_type = 2;
    record.resource_name = "t";
    record.name = key;
    record.value = value;
    fixture.append({frame_of(record)});
  }

  void crash(std::initializer_list<std::int32_t> brokers) {
    for (const std::int32_t id : brokers) {
      fixture.controller.broker_lost(NodeId{id}, fixture.epoch_of(id));
      fixture.append(fixture.controller.fence_stale_broker(fixture.context()).records);
    }
  }

  void start(std::int32_t id, std::vector<Uuid> directories, bool was_clean = false) {
    wire::BrokerRegistrationRequest request;
    request.broker_id = id;
    request.cluster_id = "cluster";
    request.incarnation_id = Uuid::from_halves(6, ++incarnations_);
    auto supported = ControllerSettings::default_supported_features();
    if (sends_reports) supported.emplace(kLogReportsFeature, FeatureRange{0, 1});
    for (const auto& [name, range] : supported) {
      auto& feature = request.features.emplace_back();
      feature.name = name;
      feature.min_supported_version = range.min;
      feature.max_supported_version = range.max;
    }
    request.log_dirs = std::move(directories);
    request.previous_broker_epoch = was_clean ? fixture.epoch_of(id) : -1;
    ASSERT_EQ(fixture.run(fixture.controller.register_broker(fixture.context(4), request)).error_code, ErrorCode::NONE);
    ASSERT_FALSE(fixture.heartbeat(id, false).is_fenced);
  }
  void start(std::int32_t id) { start(id, {original_disk(id)}); }

  void report(std::int32_t id, const Uuid& directory) {
    wire::AssignReplicasToDirsRequest request;
    request.broker_id = id;
    request.broker_epoch = fixture.epoch_of(id);
    request.directories.emplace_back().id = directory;
    auto& topic = request.directories[0].topics.emplace_back();
    topic.topic_id = topic_id();
    topic.partitions.emplace_back();
    const auto response = fixture.run(fixture.controller.assign_replicas_to_dirs(fixture.context(), request));
    ASSERT_EQ(response.directories.at(0).topics.at(0).partitions.at(0).error_code, ErrorCode::NONE);
  }

  void start_on_new_disk(std::int32_t id) {
    start(id, {new_disk(id)});
    report(id, new_disk(id));
  }

  void set_isr(const std::vector<std::int32_t>& isr) {
    wire::AlterPartitionRequest request;
    request.broker_id = leader();
    request.broker_epoch = fixture.epoch_of(leader());
    request.topics.emplace_back().topic_id = topic_id();
    auto& proposal = request.topics[0].partitions.emplace_back();
    proposal.leader_epoch = partition().leader_epoch.value;
    proposal.partition_epoch = partition().partition_epoch;
    proposal.new_isr = isr;
    fixture.run(fixture.controller.alter_partition(fixture.context(2), request));
    ASSERT_EQ(partition().isr, replicas_of(isr));
  }

  // Does everything that may elect a leader without an operator, as a controller that has only a snapshot.
  void fail_over_and_try_all_elections() {
    const auto records = fixture.controller.image().to_records();
    const std::vector<ByteView> frames(records.begin(), records.end());
    fixture.controller.resign();
    ASSERT_TRUE(fixture.controller.load_snapshot(fixture.end(), Epoch{1}, frames));
    fixture.append(fixture.controller.activate(fixture.context(), {})->records);
    for (std::int32_t id = 1; id <= 3; ++id) {
      if (!fixture.controller.image().cluster.is_active(NodeId{id})) continue;
      fixture.heartbeat(id, true);
      fixture.heartbeat(id, false);
    }
    fixture.append(fixture.controller.balance_leaders(fixture.context()).records);
    elect_by_setting({});
  }

  // Brokers that `ends` lacks do not respond.
  LogEnds survey(const wire::ElectLeadersRequest* request, const Ends& ends) {
    LogEnds wanted = fixture.controller.log_ends_wanted(fixture.context(), request);
    for (auto& [replica, end] : wanted)
      if (ends.contains(replica.broker.value)) end = Offset{ends.at(replica.broker.value)};
    return wanted;
  }

  void elect_by_request(const Ends& ends) {
    wire::ElectLeadersRequest request;
    request.election_type = 1;
    request.topic_partitions.reset();
    const LogEnds log_ends = survey(&request, ends);
    auto context = fixture.context(2);
    context.log_ends = &log_ends;
    fixture.run(fixture.controller.elect_leaders(context, request));
  }

  void elect_by_setting(const Ends& ends) {
    const LogEnds log_ends = survey(nullptr, ends);
    auto context = fixture.context();
    context.log_ends = &log_ends;
    fixture.append(fixture.controller.elect_unclean_leaders(context).records);
  }

  // All brokers crash and return.  Broker 1 has led last.
  void crash_all_of_this_release() {
    fixture.create("t", {{1, 2, 3}});
    configure("min.insync.replicas", "2");
    crash({3, 2, 1});
    sends_reports = true;
    for (std::int32_t id = 1; id <= 3; ++id) start(id);
  }

  // Returns the leader after the report.
  std::int32_t report_log(std::int32_t id, std::int64_t end, std::int64_t committed = 0,
                          std::int64_t second_epoch_at = 0) {
    LogReport log{{topic_id(), PartitionId{0}},
                  partition().leader_epoch,
                  Offset{end},
                  Offset{committed},
                  {{Epoch{0}, Offset{0}}}};
    if (second_epoch_at > 0) log.epochs.push_back({Epoch{1}, Offset{second_epoch_at}});
    reports.add(fixture.controller.image(), NodeId{id}, fixture.epoch_of(id),
                *decode_log_reports(encode_log_reports({&log, 1})), fixture.now);
    auto context = fixture.context();
    context.reported_logs = &reports;
    fixture.append(fixture.controller.elect_unclean_leaders(context).records);
    return leader();
  }

  // Broker 1 leads last, and returns with a new disk after the others.
  void lose_power_and_the_disk_of_the_leader() {
    fixture.create("t", {{1, 2, 3}});
    configure("min.insync.replicas", "2");
    crash({3, 2, 1});
    start(2);
    start(3);
    start_on_new_disk(1);
  }

  ControllerFixture fixture;
  ReportedLogs reports;
  bool sends_reports = false;

 private:
  std::uint64_t incarnations_ = 0;
};

TEST_P(LostDisks, TheLongestLogLeadsAfterACrashOfAll) {
  crash_all_of_this_release();
  EXPECT_EQ(report_log(1, 10), -1);
  EXPECT_EQ(report_log(2, 900), -1);
  EXPECT_EQ(report_log(3, 1000), 3);
  EXPECT_EQ(partition().isr, broker_ids({3}));
}

TEST_P(LostDisks, AnUncommittedLaterEpochDoesNotReplaceTheLogOfTheLastLeader) {
  crash_all_of_this_release();
  for (const std::int32_t id : {1, 2, 3}) report_log(id, 90);
  crash({1});  // It has led a later epoch, without records.
  start(1);
  report_log(2, 95, 90, 90);
  report_log(3, 100);
  EXPECT_EQ(report_log(1, 100), 1);
}

TEST_P(LostDisks, ALaterEpochReplacesRecordsThatOnlyTheLastLeaderHas) {
  crash_all_of_this_release();
  for (const std::int32_t id : {1, 2, 3}) report_log(id, 90);
  crash({1});
  start(1);
  report_log(2, 95, 90, 90);
  report_log(3, 90);
  EXPECT_EQ(report_log(1, 100), 2);
}

TEST_P(LostDisks, ACommittedLaterEpochReplacesAnOldDiskOfTheLastLeader) {
  crash_all_of_this_release();
  report_log(2, 95, 95, 90);
  report_log(3, 100);
  EXPECT_EQ(report_log(1, 100), 2);
}

TEST_P(LostDisks, ALaterEpochReplacesTheOldDiskOfAFollower) {
  crash_all_of_this_release();
  report_log(2, 100, 90);
  report_log(3, 95, 0, 90);
  EXPECT_EQ(report_log(1, 0), 3);
}

TEST_P(LostDisks, TheCrashOfALeavingReplicaDoesNotCompleteAReassignment) {
  fixture.create("t", {{1, 2, 3}});
  configure("min.insync.replicas", "2");
  crash({3});
  wire::PartitionChangeRecord removal;
  removal.topic_id = topic_id();
  removal.partition_id = 0;
  removal.removing_replicas = {1};
  removal.adding_replicas = {2};
  fixture.append({frame_of(removal)});
  crash({1});
  EXPECT_EQ(partition().replicas, broker_ids({1, 2, 3}));
}

TEST_P(LostDisks, ABrokerThatHangsDelaysTheElectionForALimitedTime) {
  crash_all_of_this_release();
  report_log(2, 100);
  EXPECT_EQ(report_log(1, 100, 100), -1);
  fixture.now += kLogReportWaitMax;
  EXPECT_EQ(report_log(1, 100, 100), 1);
}

TEST_P(LostDisks, LogsThatLackCommittedRecordsWaitForAStoppedReplica) {
  crash_all_of_this_release();
  crash({3});
  report_log(2, 50);
  EXPECT_EQ(report_log(1, 10, 100), -1);
  start(3);
  EXPECT_EQ(report_log(3, 100), 3);
}

TEST_P(LostDisks, TheReportOfAFormerProcessDoesNotCount) {
  crash_all_of_this_release();
  report_log(3, 1000);
  crash({3});
  start(3);
  report_log(1, 100);
  EXPECT_EQ(report_log(2, 100), -1);
  EXPECT_EQ(report_log(3, 0), 1);
}

TEST_P(LostDisks, AnOldReportHasToBeRepeated) {
  crash_all_of_this_release();
  report_log(3, 50);
  fixture.now += std::chrono::seconds{2};
  report_log(1, 100);
  EXPECT_EQ(report_log(2, 100), -1);
  EXPECT_EQ(report_log(3, 50), 1);
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutElr, LostDisks, ::testing::Bool());

TEST_P(LostDisks, TheLastLeaderIsNotElectedWithANewDisk) {
  lose_power_and_the_disk_of_the_leader();

  fail_over_and_try_all_elections();

  EXPECT_EQ(leader(), -1);
  EXPECT_TRUE(partition().isr.empty() && partition().elr.empty() && partition().last_known_elr.empty());
  EXPECT_EQ(partition().directory_of(NodeId{1}), new_disk(1));
}

TEST_P(LostDisks, AFailoverBeforeTheReportOfTheDirectoryChangesNothing) {
  fixture.create("t", {{1, 2}});
  crash({2, 1});
  start(1, {new_disk(1)});

  fail_over_and_try_all_elections();
  report(1, new_disk(1));
  fail_over_and_try_all_elections();

  EXPECT_EQ(leader(), -1);
}

TEST_P(LostDisks, TheLastLeaderIsElectedWithItsOwnDisk) {
  fixture.create("t", {{1, 2}});
  crash({2, 1});
  start_on_new_disk(2);

  start(1);

  EXPECT_EQ(leader(), 1);
}

TEST_P(LostDisks, ACleanStopDoesNotVouchForARemovedDirectory) {
  crash({1});
  start(1, {original_disk(1), second_disk(1)});
  fixture.create("t", {{1, 2}});
  report(1, second_disk(1));
  crash({2, 1});

  start(1, {original_disk(1)}, true);
  report(1, original_disk(1));
  fail_over_and_try_all_elections();

  EXPECT_EQ(leader(), -1);
}

TEST_P(LostDisks, AReplicaBesideAReplacedDirectoryLeads) {
  crash({1});
  start(1, {original_disk(1), second_disk(1)});
  fixture.create("t", {{1, 2}});
  report(1, second_disk(1));
  crash({2, 1});

  start(1, {new_disk(1), second_disk(1)});

  EXPECT_EQ(leader(), 1);
}

TEST_P(LostDisks, AReplicaLeadsWhenItsFailedDirectoryReturns) {
  fixture.create("t", {{1, 2}});
  crash({2, 1});
  start(1, {second_disk(1)});
  report(1, kLostDirectory);
  ASSERT_EQ(leader(), -1);
  crash({1});

  start(1, {original_disk(1), second_disk(1)});

  EXPECT_EQ(leader(), 1);
}

TEST_P(LostDisks, AReplicaThatMovesBetweenOnlineDirectoriesKeepsLeading) {
  fixture.create("t", {{1}});
  crash({1});
  start(1, {original_disk(1), second_disk(1)});

  report(1, second_disk(1));

  EXPECT_EQ(leader(), 1);
}

TEST_P(LostDisks, AReplicaWithoutAKnownDirectoryCountsAsOnTheReplacedOne) {
  fixture.create("t", {{1, 2}});
  report(1, kUnassignedDirectory);
  crash({2, 1});

  start(1, {new_disk(1)});
  EXPECT_EQ(leader(), -1);
  report(1, new_disk(1));
  fail_over_and_try_all_elections();

  EXPECT_EQ(leader(), -1);
}

TEST_P(LostDisks, AReplicaThatHasCaughtUpBeforeItsReportStaysInSync) {
  fixture.create("t", {{1, 2}});
  crash({2});
  start(2, {new_disk(2)});
  set_isr({1, 2});

  report(2, new_disk(2));
  crash({1});

  EXPECT_EQ(leader(), 2);
}

TEST_P(LostDisks, TheOnlyReplicaWaitsForARequest) {
  fixture.create("t", {{1}});
  crash({1});
  start_on_new_disk(1);
  elect_by_setting({});
  EXPECT_EQ(leader(), -1);

  elect_by_request({});

  EXPECT_EQ(leader(), 1);
  EXPECT_EQ(partition().isr, broker_ids({1}));
}

TEST_P(LostDisks, TheSettingElectsAReplacedReplicaOnlyIfAllAre) {
  fixture.create("t", {{1, 2}});
  configure("unclean.leader.election.enable", "true");
  crash({2, 1});

  start_on_new_disk(1);
  elect_by_setting({{1, 0}});
  EXPECT_EQ(leader(), -1);

  start_on_new_disk(2);
  elect_by_setting({{1, 0}, {2, 0}});
  EXPECT_EQ(leader(), 1);
}

TEST_P(LostDisks, AReplicaThatWasInSyncAgainIsAnOrdinaryOne) {
  fixture.create("t", {{1, 2}});
  configure("unclean.leader.election.enable", "true");
  crash({2});
  start_on_new_disk(2);
  set_isr({1, 2});
  set_isr({1});

  crash({1});

  EXPECT_EQ(leader(), 2);
}

TEST_P(LostDisks, TheSettingWaitsForTheLogEndsOfSeveralCandidates) {
  fixture.create("t", {{1, 2, 3}});
  configure("unclean.leader.election.enable", "true");
  set_isr({1});

  crash({1});
  EXPECT_EQ(leader(), -1);
  elect_by_setting({{2, 10}, {3, 11}});

  EXPECT_EQ(leader(), 3);
  EXPECT_EQ(partition().leader_recovery_state, LeaderRecoveryState::RECOVERING);
}

TEST_P(LostDisks, ARequestElectsTheLongestLog) {
  lose_power_and_the_disk_of_the_leader();
  elect_by_request({{1, 0}, {2, 90}, {3, 100}});
  EXPECT_EQ(leader(), 3);
}

TEST_P(LostDisks, ARequestElectsAReplacedReplicaThatHasTheMost) {
  lose_power_and_the_disk_of_the_leader();
  elect_by_request({{1, 101}, {2, 90}, {3, 100}});
  EXPECT_EQ(leader(), 1);
}

TEST_P(LostDisks, ARequestPassesOverABrokerThatDoesNotRespond) {
  lose_power_and_the_disk_of_the_leader();
  elect_by_request({{1, 0}, {3, 100}});
  EXPECT_EQ(leader(), 3);
}

TEST_P(LostDisks, ARequestPrefersAnUnknownLogToAnEmptyOne) {
  lose_power_and_the_disk_of_the_leader();
  elect_by_request({{1, 0}, {2, 0}});
  EXPECT_EQ(leader(), 3);
}

TEST_P(LostDisks, ARequestWithoutLogEndsPrefersAnOriginalReplica) {
  lose_power_and_the_disk_of_the_leader();
  elect_by_request({});
  EXPECT_EQ(leader(), 2);
}

TEST_P(LostDisks, ADeletedTopicLeavesNoReplacedReplica) {
  lose_power_and_the_disk_of_the_leader();
  wire::RemoveTopicRecord removal;
  removal.topic_id = topic_id();
  ControllerState state;
  MetadataChanges changes;
  for (const auto& frame : fixture.log) ASSERT_TRUE(state.apply(frame, Offset{0}, changes));
  EXPECT_EQ(state.replaced_replicas.of(removal.topic_id, PartitionId{0}), broker_ids({1}));

  ASSERT_TRUE(state.apply(frame_of(removal), Offset{1}, changes));

  EXPECT_TRUE(state.replaced_replicas.of(removal.topic_id, PartitionId{0}).empty());
}

}  // namespace
}  // namespace muir::server
