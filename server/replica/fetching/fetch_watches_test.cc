#include "server/replica/fetching/fetch_watches.h"

#include <gtest/gtest.h>

#include "server/replica/fetching/fetcher.h"
#include "server/replica/partitions/partitions_testing.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::Pending;

// A client with a session over many partitions on two shards.  The admission counts the partitions that are looked at.
struct IdlePartitions : ::testing::Test, testing::TestBroker {
  static constexpr int kCount = 40;

  int count = kCount;
  Fetcher fetcher{replicas, 100, 1};
  std::vector<std::shared_ptr<Partition>> partitions;
  FetchReader reader;
  FetchAccess access;
  FetchGate gate;
  Error refusal;
  std::int64_t min_bytes = 1;
  FetchSessionId session_id = kNoFetchSession;
  std::int32_t epoch = kInitialFetchEpoch;
  int admissions = 0;

  FetchPartition at(int partition, std::int64_t offset = 0) const {
    return {{topic_id, StoredTopic{"t"}, PartitionId{partition}}, Offset{offset}, 1 << 20, Offset{0}};
  }

  Pending<FetchOutcome> request(std::vector<FetchPartition> changed = {}, int wait_ms = 0,
                                std::vector<FetchTarget> forgotten = {}) {
    FetchQuery query;
    query.session = {session_id, epoch++, true, reader.follower != kNoNode, std::move(changed), std::move(forgotten)};
    query.reader = reader;
    query.max_wait = milliseconds{wait_ms};
    query.min_bytes = min_bytes;
    query.max_bytes = 1 << 20;
    query.gate = gate;
    query.access = [this] { return access; };
    admissions = 0;
    const auto admission = [this](const FetchTarget&) -> Result<Uuid> {
      ++admissions;
      if (refusal) return refusal;
      return topic_id;
    };
    return start(a, fetcher.fetch(std::move(query), admission, {}, nullptr));
  }

  void open_session(const std::vector<NodeId>& brokers = {NodeId{1}}, const std::vector<NodeId>& isr = {NodeId{1}}) {
    std::vector<FetchPartition> all;
    for (int index = 0; index < count; ++index) {
      lead(partitions.emplace_back(open(index)), brokers, isr);
      all.push_back(at(index));
    }
    session_id = (*request(all))->session_id;
    ASSERT_NE(session_id, kNoFetchSession);
  }

  // Broker 2 follows.  The second request reads the partitions whose low watermark the first has moved.
  void open_follower_session(const std::vector<NodeId>& isr = {NodeId{1}, NodeId{2}}) {
    reader = {.isolation = FetchIsolation::log_end, .follower = NodeId{2}, .follower_epoch = 102};
    open_session({NodeId{1}, NodeId{2}}, isr);
    request();
  }

  void keep_fetching(seconds time) {
    for (seconds passed{0}; passed < time; ++passed) {
      pass(seconds{1});
      request();
    }
  }

  bool leaves_the_isr_after_an_append(int partition) {
    append(partitions[partition]);
    partitions[partition]->roles().check_isr();
    turns();
    return partitions[partition]->state().isr().in_flight();
  }

  static std::vector<int> with_records(const Pending<FetchOutcome>& outcome) {
    std::vector<int> indexes;
    for (const FetchedPartition& fetched : outcome->value().partitions)
      if (fetched.read.records.size_bytes > 0) indexes.push_back(fetched.target.partition.value);
    return indexes;
  }
};

TEST_F(IdlePartitions, AreNotLookedAtByARequestThatWaitsInVain) {
  open_session();
  const auto outcome = request({}, 500);
  ASSERT_FALSE(*outcome);
  pass(milliseconds{501});

  ASSERT_TRUE(*outcome);
  EXPECT_TRUE((*outcome)->partitions.empty());
  EXPECT_EQ(admissions, 0);
}

TEST_F(IdlePartitions, AreReadInOrderIfTheyMoveBetweenRequests) {
  open_session();
  for (const int moving : {9, 4, 7}) append(partitions[moving]);

  EXPECT_EQ(with_records(request()), (std::vector{4, 7, 9}));
  EXPECT_EQ(admissions, 3);
  EXPECT_EQ(with_records(request({at(4, 1), at(9, 1)})), std::vector{7}) << "the client has not advanced there";
  request({at(7, 1)});
  EXPECT_TRUE((*request())->partitions.empty());
  EXPECT_EQ(admissions, 0);
}

TEST_F(IdlePartitions, WakeAWaitingRequestFromEitherShard) {
  open_session();
  for (const int moving : {2, 3, 2, 3}) {
    const auto outcome = request({}, 500);
    ASSERT_FALSE(*outcome);
    append(partitions[moving]);
    ASSERT_TRUE(*outcome);
    EXPECT_EQ(with_records(outcome), std::vector{moving});
    EXPECT_EQ(admissions, 1);
    request({at(moving, partitions[moving]->log().log_end_offset().value)});
  }
}

TEST_F(IdlePartitions, KeepTheirOrderWhenTheyWakeDuringAWaitForMoreBytes) {
  open_session();
  min_bytes = 3000;
  const auto outcome = request({}, 500);
  for (const int moving : {8, 3, 8, 5}) {
    ASSERT_FALSE(*outcome);
    append(partitions[moving], 1, true, 800);
  }
  ASSERT_TRUE(*outcome);
  EXPECT_EQ(with_records(outcome), (std::vector{3, 5, 8}));
}

TEST_F(IdlePartitions, AreReadWhenTheClientGoesBack) {
  open_session();
  append(partitions[1]);
  request({at(1, 1)});
  EXPECT_EQ(with_records(request({at(1, 0)})), std::vector{1});
}

TEST_F(IdlePartitions, DoNotIncludeOneWhoseRecordsDidNotFit) {
  open_session();
  for (const int moving : {0, 1, 2}) append(partitions[moving], 1, true, 700'000);

  EXPECT_EQ(with_records(request()), std::vector{0});
  EXPECT_EQ(with_records(request({at(0, 1)})), std::vector{1});
  EXPECT_EQ(with_records(request({at(1, 1)})), std::vector{2});
}

TEST_F(IdlePartitions, ReportALostLeadershipEachTime) {
  open_session();
  const auto waiting = request({}, 500);
  follow(partitions[3], 1);

  for (const auto& outcome : {waiting, request({}, 500)}) {
    ASSERT_TRUE(*outcome);
    ASSERT_EQ((*outcome)->partitions.size(), 1u);
    EXPECT_EQ((*outcome)->partitions[0].error, ReplicaErrc::not_leader_or_follower);
  }
}

TEST_F(IdlePartitions, AreAdmittedAgainAfterAChangeOfAcls) {
  open_session();
  refusal = ReplicaErrc::unknown_topic_id;
  ++access.acl_version;
  EXPECT_EQ((*request())->partitions.size(), std::size_t{kCount});
}

TEST_F(IdlePartitions, AreAdmittedBeforeTheirRecordsAreRead) {
  open_session();
  const auto outcome = request({}, 500);
  refusal = ReplicaErrc::unknown_topic_id;
  append(partitions[3]);

  ASSERT_TRUE(*outcome);
  EXPECT_TRUE(with_records(outcome).empty());
  EXPECT_EQ((*outcome)->partitions.at(0).error, refusal);
}

TEST_F(IdlePartitions, AreReadAgainWithAnotherIsolation) {
  open_session();
  reader.isolation = FetchIsolation::txn_committed;
  request();
  EXPECT_EQ(admissions, kCount);
}

TEST_F(IdlePartitions, DoNotIncludeThoseThatAFollowerInTheRackCouldServe) {
  reader.near = std::make_shared<const std::vector<NodeId>>(1, NodeId{2});
  open_session({NodeId{1}, NodeId{2}}, {NodeId{1}, NodeId{2}});
  request();
  EXPECT_EQ(admissions, kCount);
}

TEST_F(IdlePartitions, LoseNoMoveToAThrottledOrAnOvertakenRequest) {
  open_session();
  append(partitions[2]);
  gate = [](const std::vector<const FetchedPartition*>&) -> Task<bool> { co_return false; };
  EXPECT_TRUE((*request())->partitions.empty());
  gate = nullptr;
  EXPECT_EQ(with_records(request()), std::vector{2});

  const auto overtaken = request({at(2, 1)}, 500);
  const auto later = request({}, 500);
  append(partitions[5]);
  ASSERT_TRUE(*overtaken && *later);
  EXPECT_EQ((*overtaken)->error, ReplicaErrc::invalid_fetch_session_epoch);
  EXPECT_EQ(with_records(later), std::vector{5});
}

TEST_F(IdlePartitions, AreSilentOnceForgotten) {
  open_session();
  const auto outcome = request({}, 500, {at(2).target, at(3).target});
  append(partitions[2]);
  append(partitions[3]);
  ASSERT_FALSE(*outcome);
  append(partitions[4]);
  EXPECT_EQ(with_records(outcome), std::vector{4});
}

TEST_F(IdlePartitions, KeepAFollowerInSyncForAsLongAsItsSessionFetches) {
  open_follower_session();
  keep_fetching(seconds{40});
  EXPECT_EQ(admissions, 0);
  EXPECT_FALSE(leaves_the_isr_after_an_append(0));
  EXPECT_FALSE(leaves_the_isr_after_an_append(1));

  pass(seconds{40});
  EXPECT_TRUE(leaves_the_isr_after_an_append(2)) << "the follower hangs";
  EXPECT_TRUE(leaves_the_isr_after_an_append(3));
}

TEST_F(IdlePartitions, DoNotKeepAFollowerInSyncThatHasForgottenThem) {
  open_follower_session();
  request({}, 0, {at(0).target, at(1).target});
  keep_fetching(seconds{40});
  EXPECT_TRUE(leaves_the_isr_after_an_append(0));
  EXPECT_TRUE(leaves_the_isr_after_an_append(1));
}

TEST_F(IdlePartitions, LetAFollowerJoinTheIsrOnceItIsUnfenced) {
  brokers.epochs.erase(NodeId{2});
  open_follower_session({NodeId{1}});
  ASSERT_TRUE(proposals.empty());

  brokers.epochs[NodeId{2}] = 102;
  request();
  EXPECT_EQ(proposals.size(), std::size_t{kCount});
}

TEST_F(IdlePartitions, DoNotKeepAFollowerWaitingWhileANewPartitionNeedsIt) {
  open_follower_session();
  const std::vector<NodeId> both{NodeId{1}, NodeId{2}};
  const bool is_even_on_a = &home(partitions[0]) == &a;
  const int index = is_even_on_a ? kCount : kCount + 1;  // On the shard of the session.
  const auto added = open(index);
  lead(added, both, both);
  const auto waiting = request({}, 500);
  pass(milliseconds{100});
  ASSERT_FALSE(*waiting);

  append(added);
  pass(milliseconds{1});
  ASSERT_TRUE(*waiting);
  const auto still_without_it = request({}, 500);
  ASSERT_FALSE(*still_without_it);
  pass(milliseconds{21});
  ASSERT_TRUE(*still_without_it);

  EXPECT_EQ(with_records(request({at(index)}, 500)), std::vector{index});
  const auto caught_up = request({at(index, 1)}, 500);
  pass(milliseconds{499});
  EXPECT_FALSE(*caught_up);
  pass(milliseconds{2});
}

TEST_F(IdlePartitions, EndTheWaitOfAFollowerWhenHundredsWake) {
  count = 300;
  open_follower_session();
  const auto waiting = request({}, 500);
  for (const auto& partition : partitions) partition->wake_idle_readers();
  turns();
  ASSERT_TRUE(*waiting);

  request();
  request();
  EXPECT_EQ(admissions, 0);
}

TEST_F(IdlePartitions, ConfirmTheirLeaderOnlyByAFetchAfterTheyWereWoken) {
  open_follower_session();
  const auto waiting = request({}, 500);
  pass(milliseconds{100});
  const Instant began = clock.now();
  partitions[0]->wake_idle_readers();
  pass(milliseconds{401});
  ASSERT_TRUE(*waiting);
  EXPECT_FALSE(partitions[0]->state().has_isr_fetched_since(began));

  request();
  EXPECT_TRUE(partitions[0]->state().has_isr_fetched_since(began));
}

TEST_F(IdlePartitions, WakeAConsumerOnlyWhenTheHighWatermarkMoves) {
  open_session({NodeId{1}, NodeId{2}}, {NodeId{1}, NodeId{2}});
  const FetchReader follower{.isolation = FetchIsolation::log_end, .follower = NodeId{2}, .follower_epoch = 102};
  ASSERT_TRUE(read(partitions[3], 0, follower));
  request();
  const auto waiting = request({}, 500);

  append(partitions[3]);
  EXPECT_EQ(admissions, 0);
  ASSERT_FALSE(*waiting);

  ASSERT_TRUE(read(partitions[3], 1, follower));
  ASSERT_TRUE(*waiting);
  EXPECT_EQ(with_records(waiting), std::vector{3});
}

TEST_F(IdlePartitions, TellAFollowerANewHighWatermarkWithItsNextResponse) {
  count = 4;
  const std::vector<NodeId> three{NodeId{1}, NodeId{2}, NodeId{3}};
  brokers.epochs[NodeId{3}] = 103;
  reader = {.isolation = FetchIsolation::log_end, .follower = NodeId{2}, .follower_epoch = 102};
  const FetchReader other{.isolation = FetchIsolation::log_end, .follower = NodeId{3}, .follower_epoch = 103};
  open_session(three, three);
  ASSERT_TRUE(read(partitions[0], 0, other));
  append(partitions[0]);
  request();
  const auto waiting = request({at(0, 1)}, 500);

  ASSERT_TRUE(read(partitions[0], 1, other));
  EXPECT_EQ(admissions, 1);
  ASSERT_FALSE(*waiting);

  append(partitions[1]);
  ASSERT_TRUE(*waiting);
  const auto& told = (*waiting)->partitions;
  const auto first = std::ranges::find(told, PartitionId{0}, [](const auto& one) { return one.target.partition; });
  ASSERT_NE(first, told.end());
  EXPECT_EQ(first->read.high_watermark, Offset{1});
}

}  // namespace
}  // namespace muir::server
