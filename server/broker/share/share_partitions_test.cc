#include "server/broker/share/share_partitions.h"

#include <deque>
#include <numeric>
#include <set>

#include <gtest/gtest.h>

#include "server/broker/share/share_partition.h"
#include "server/replica/partitions/partitions_testing.h"
#include "wire/record/legacy_messages_testing.h"

namespace muir::server {
namespace {

using std::chrono::milliseconds;
using testing::Pending;
using wire::ErrorCode;
using Items = std::vector<ShareFetchItem>;

struct FakeHost final : SharePartitionHost {
  ShareGroupSettings settings_of(std::string_view) const override { return settings; }

  Task<ShareStateResult> read_state(SharePartitionKey, std::int32_t) override {
    ++reads;
    co_return ShareStateResult{read_error, {}, stored};
  }

  Task<ShareStateResult> write_state(SharePartitionKey, ShareState update) override {
    co_await sleep_until(Shard::current()->clock().now() + write_time);
    writes.push_back(std::move(update));
    co_return ShareStateResult{std::exchange(write_error, ErrorCode::NONE)};
  }

  Task<std::optional<Offset>> write_dead_letters(std::string, std::shared_ptr<Partition>,
                                                 std::vector<DeadLetters> letters) override {
    dead_letters.push_back(letters.front().offsets.first.value);
    co_return letters.front().offsets.first + 1;
  }

  ShareGroupSettings settings{.auto_offset_reset = "earliest"};
  ShareState stored{.start_offset = 0};
  ErrorCode read_error = ErrorCode::NONE;
  ErrorCode write_error = ErrorCode::NONE;  // Of the next write.
  milliseconds write_time{5};
  int reads = 0;
  std::vector<ShareState> writes;
  std::vector<std::int64_t> dead_letters;
};

Task<bool> finished(Task<void> task) {
  co_await task;
  co_return true;
}

Task<bool> cancel(FetchCancellation& cancellation) {
  cancellation.cancel();
  co_return true;
}

// Partitions 0 and 1 are on different shards.  All requests run on the first one.
struct SharePartitionsTest : ::testing::Test, testing::TestBroker {
  void TearDown() override {
    run(a, finished(shares.stop()));
    settle();
    run(a, finished(shares.close()));
  }

  void settle() {
    for (int i = 0; i < 10; ++i) pass(milliseconds(10));
  }

  PartitionKey key(int partition) const { return {topic_id, PartitionId{partition}}; }

  std::vector<SessionPartition> as_new(const std::vector<int>& partitions) const {
    std::vector<SessionPartition> added;
    added.reserve(partitions.size());
    for (const int partition : partitions) added.push_back({key(partition), true, true});
    return added;
  }

  std::shared_ptr<SessionPartitions> session_of(const std::vector<int>& partitions) {
    auto session = std::make_shared<SessionPartitions>(replicas);
    EXPECT_TRUE(session->update(as_new(partitions), {}, ShareSessions::kPartitionsMax));
    return session;
  }

  Task<Items> fetch_task(std::shared_ptr<SessionPartitions> session, ShareFetchQuery query) {
    SessionFetch fetch(session, session->begin_turn(access), [this](const SessionPartition& partition) {
      ++checks;
      return denied.contains(partition.key.partition.value) ? ErrorCode::TOPIC_AUTHORIZATION_FAILED : ErrorCode::NONE;
    });
    FetchCancellation& cancellation = cancellations.emplace_back();
    co_await shares.fetch(query, fetch, cancellation);
    fetch.end();
    Items items;
    for (const auto& entry : fetch.items()) items.push_back(entry.second);
    co_return items;
  }

  ShareFetchQuery query_of(std::string_view member = "m", std::int64_t records = 500, std::int64_t min_bytes = 1) {
    return {"g", {member, records, records}, host.settings, min_bytes, 50 << 20, after(60'000)};
  }

  // Fetches in a new session.
  Pending<Items> begin_fetch(const std::vector<int>& partitions, std::string_view member = "m",
                             std::int64_t records = 500, std::int64_t min_bytes = 1) {
    return start(a, fetch_task(session_of(partitions), query_of(member, records, min_bytes)));
  }

  static std::string acquired(const Pending<Items>& items, std::size_t index = 0) {
    if (!*items) return "waits";
    std::string text;
    for (const auto& [offsets, count] : (*items)->at(index).acquired)
      text += fmt::format("{}{}-{}:{}", text.empty() ? "" : " ", offsets.first.value, offsets.end.value - 1, count);
    return text;
  }

  Task<ErrorCode> acknowledge_task(int partition, std::int64_t first, std::int64_t last, AcknowledgeType type) {
    const std::vector<std::int8_t> types(1, static_cast<std::int8_t>(type));
    std::vector<AcknowledgeItem> items(1);
    items[0].key = key(partition);
    items[0].acknowledgements.push_back({Offset{first}, Offset{last}, types});
    co_await shares.acknowledge(member, host.settings.rules, items);
    co_return items[0].result.error;
  }

  ErrorCode acknowledge(int partition, std::int64_t first, std::int64_t last, AcknowledgeType type) {
    const auto error = start(a, acknowledge_task(partition, first, last, type));
    settle();
    return error->value();
  }

  FakeHost host;
  SharePartitions shares{replicas, host, 10};
  ShareSessionRequest member{"g", "m", kInitialShareEpoch, 7};
  std::deque<FetchCancellation> cancellations;
  ShareAccess access;
  std::set<int> denied;
  std::size_t checks = 0;  // Counts permission checks.
};

TEST_F(SharePartitionsTest, SharesTheLimitOfRecordsAmongShardsAndSendsOnlyTheAcquiredBatches) {
  const auto zero = open_leader(0), one = open_leader(1);
  append(one, 2);
  for (int i = 0; i < 3; ++i) append(zero, 2);
  const auto items = begin_fetch({1, 0}, "m", 4);
  EXPECT_EQ(acquired(items, 0), "0-1:1");
  EXPECT_EQ(acquired(items, 1), "0-1:1");
  const std::uint64_t batch_bytes = read(one, 0)->records.size_bytes;
  EXPECT_EQ((**items)[1].records.size_bytes, batch_bytes);
  const auto rest = begin_fetch({0});
  EXPECT_EQ(acquired(rest), "2-5:1");
  EXPECT_EQ((**rest)[0].records.position, batch_bytes);
  EXPECT_EQ((**rest)[0].records.size_bytes, 2 * batch_bytes);
}

TEST_F(SharePartitionsTest, ReadsAsManyBytesAsTheRecordsNeed) {
  const auto partition = open_leader(0);
  for (int i = 0; i < 10; ++i) append(partition, 1, true, 100'000);
  EXPECT_EQ(acquired(begin_fetch({0}, "m", 9)), "0-8:1");
}

TEST_F(SharePartitionsTest, WaitsOnEveryShardForNewRecordsReleasedRecordsAndExpiredLocks) {
  for (const int index : {0, 1}) {
    const auto partition = open_leader(index);
    const auto first = begin_fetch({index});
    EXPECT_EQ(acquired(first), "waits");
    append(partition, 2);
    EXPECT_EQ(acquired(first), "0-1:1");
    const auto second = begin_fetch({index}, "other");
    EXPECT_EQ(acknowledge(index, 1, 1, AcknowledgeType::release), ErrorCode::NONE);
    EXPECT_EQ(acquired(second), "1-1:2");
    const auto third = begin_fetch({index}, "third", 1);
    pass(milliseconds(29'800));
    EXPECT_EQ(acquired(third), "waits");
    settle(), settle();
    EXPECT_TRUE(acquired(third).starts_with("0-0:2"));
  }
}

TEST_F(SharePartitionsTest, AcquiresNothingUntilThereAreMinBytes) {
  const auto partition = open_leader(0);
  append(partition);
  const auto items = begin_fetch({0}, "m", 500, 1000);
  EXPECT_EQ(acquired(items), "waits");
  append(partition, 1, true, 1000);
  EXPECT_EQ(acquired(items), "0-1:1");
  const auto cancelled = begin_fetch({0});
  run(a, cancel(cancellations.back()));
  EXPECT_EQ(acquired(cancelled), "");
}

TEST_F(SharePartitionsTest, BeginsAtTheEndOfTheLogByDefaultAndStoresThatBeforeItDelivers) {
  host.settings = {};
  host.stored = {.state_epoch = 2};
  const auto partition = open_leader(0);
  append(partition, 3);
  const auto items = begin_fetch({0});
  append(partition);
  EXPECT_EQ(acquired(items), "waits");
  settle();
  EXPECT_EQ(acquired(items), "3-3:1");
  EXPECT_EQ(host.writes, (std::vector<ShareState>{{2, 0, 3, 0, {}}}));
}

TEST_F(SharePartitionsTest, DeliversNothingUntilItsStartIsStored) {
  host.stored = {};
  host.write_error = ErrorCode::NOT_COORDINATOR;
  append(open_leader(0), 3);
  const auto failed = begin_fetch({0});
  settle();
  pass(milliseconds(60'001));
  EXPECT_EQ(failed->value()[0].error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(acquired(failed), "");
  const auto items = begin_fetch({0});
  settle();
  EXPECT_EQ(acquired(items), "0-2:1");
  EXPECT_EQ(host.writes.back().start_offset, 0);
}

TEST_F(SharePartitionsTest, DeliversAllRecordsOfACompressedMessageOfAnOldFormat) {
  const auto partition = open(0);
  follow(partition, 0);
  const OwnedBytes message = wire::testing::make_old_wrapper(1, wire::CompressionType::gzip, {{0}, {1}, {2}});
  ASSERT_TRUE(run(home(partition), partition->follower().append_fetched(message, Epoch{0}, Offset{3}, Offset{0})));
  lead(partition, {NodeId{1}}, {NodeId{1}}, 1);
  EXPECT_EQ(acquired(begin_fetch({0})), "0-2:1");
}

TEST_F(SharePartitionsTest, DeliversOnlyCommittedTransactionsWithReadCommitted) {
  using storage::testing::make_batch, storage::testing::make_marker;
  host.settings.reads_committed = true;
  const auto partition = open(0);
  follow(partition, 0);
  const auto data = [](std::int64_t offset, std::int32_t sequence) {
    return make_batch({.records = 2,
                       .producer_id = 9,
                       .producer_epoch = 0,
                       .base_sequence = sequence,
                       .is_transactional = true,
                       .base_offset = offset,
                       .leader_epoch = 0});
  };
  for (const OwnedBytes& batch :
       {data(0, 0), make_marker(9, 0, true, 2), data(3, 2), make_marker(9, 0, false, 5), data(6, 4)})
    ASSERT_TRUE(run(home(partition), partition->follower().append_fetched(batch, Epoch{0}, Offset{8}, Offset{0})));
  lead(partition, {NodeId{1}}, {NodeId{1}}, 1);
  EXPECT_EQ(acquired(begin_fetch({0})), "2-5:1");  // The member acknowledges the markers as gaps.
}

TEST_F(SharePartitionsTest, SkipsDeletedRecords) {
  host.stored.start_offset = 1;
  const auto partition = open_leader(0);
  append(partition, 5);
  ASSERT_TRUE(run(home(partition), partition->upkeep().delete_records(Offset{3}, after(1000))));
  EXPECT_EQ(acquired(begin_fetch({0})), "3-4:1");
}

TEST_F(SharePartitionsTest, RespondsToAcknowledgementsWhenTheyAreDurableAndWritesThemTogether) {
  append(open_leader(1), 3);
  begin_fetch({1});
  std::vector<Pending<ErrorCode>> errors;
  for (const int offset : {0, 1, 2})
    errors.push_back(start(a, acknowledge_task(1, offset, offset, AcknowledgeType::accept)));
  EXPECT_FALSE(*errors[0]);
  pass(milliseconds(6)), turns();
  EXPECT_TRUE(*errors[0] && !*errors[1] && !*errors[2]);
  settle();
  EXPECT_EQ(*errors[2], ErrorCode::NONE);
  EXPECT_EQ(host.writes, (std::vector<ShareState>{{0, 0, 0, 1, {{0, 0, 2, 1}}}, {0, 0, 1, 2, {{1, 2, 2, 1}}}}));
}

TEST_F(SharePartitionsTest, RepeatsAWriteThatFoundNoCoordinator) {
  append(open_leader(0));
  begin_fetch({0});
  host.write_error = ErrorCode::NOT_COORDINATOR;
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::accept), ErrorCode::COORDINATOR_NOT_AVAILABLE);
  settle(), settle();
  ASSERT_EQ(host.writes.size(), 2U);
  EXPECT_EQ(host.writes[0], host.writes[1]);
}

TEST_F(SharePartitionsTest, LoadsTheStateAgainAfterItWasFenced) {
  append(open_leader(0), 3);
  begin_fetch({0});
  host.write_error = ErrorCode::FENCED_STATE_EPOCH;
  host.stored = {.state_epoch = 4, .start_offset = 2};
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::accept), ErrorCode::NOT_LEADER_OR_FOLLOWER);
  EXPECT_EQ(acknowledge(0, 1, 1, AcknowledgeType::accept), ErrorCode::UNKNOWN_TOPIC_OR_PARTITION);
  EXPECT_EQ(acquired(begin_fetch({0})), "2-2:1");
  EXPECT_EQ(acknowledge(0, 2, 2, AcknowledgeType::accept), ErrorCode::NONE);
  EXPECT_EQ(host.writes.back().state_epoch, 4);
}

TEST_F(SharePartitionsTest, ReportsAFailureToLoadAtTheDeadline) {
  open_leader(0);
  host.read_error = ErrorCode::COORDINATOR_LOAD_IN_PROGRESS;
  const auto items = begin_fetch({0});
  EXPECT_EQ(acquired(items), "waits");
  pass(milliseconds(60'001));
  EXPECT_EQ(items->value()[0].error, ErrorCode::COORDINATOR_NOT_AVAILABLE);
  EXPECT_EQ(host.reads, 1);
}

TEST_F(SharePartitionsTest, EndsAWaitingFetchAndForgetsTheLocksWhenTheLeaderChanges) {
  const auto partition = open_leader(1);
  append(partition);
  begin_fetch({1});
  const auto waiting = begin_fetch({1});
  follow(partition, 1);
  EXPECT_EQ(waiting->value()[0].error, ErrorCode::NOT_LEADER_OR_FOLLOWER);
  lead(partition, {NodeId{1}}, {NodeId{1}}, 2);
  EXPECT_EQ(acquired(begin_fetch({1})), "0-0:1");
  EXPECT_EQ(acknowledge(1, 0, 0, AcknowledgeType::accept), ErrorCode::NONE);
  EXPECT_EQ(host.writes.back().leader_epoch, 2);
}

TEST_F(SharePartitionsTest, ReleasesTheRecordsOfAClosedConnectionAndThenUnloadsItsGroup) {
  append(open_leader(1));
  const SessionPartition added[] = {{key(1)}};
  shares.sessions().begin_fetch(member, added, {}, {});
  begin_fetch({1});
  run(a, finished(shares.connection_closed(member.connection_id)));
  settle();
  EXPECT_EQ(host.writes.at(0).batches, (std::vector<ShareStateBatch>{{0, 0, 0, 1}}));
  begin_fetch({1});
  EXPECT_EQ(host.reads, 2);
}

TEST_F(SharePartitionsTest, WritesEachDeadLetterOnceAndResumesThoseOfTheFormerLeader) {
  host.settings.rules.has_dead_letter_queue = true;
  host.stored = {.start_offset = 0, .batches = {{0, 0, 3, 1}}};
  append(open_leader(0), 4);
  EXPECT_EQ(acquired(begin_fetch({0})), "1-3:1");
  EXPECT_EQ(acknowledge(0, 1, 3, AcknowledgeType::reject), ErrorCode::NONE);
  EXPECT_EQ(host.dead_letters, (std::vector<std::int64_t>{0, 1, 2, 3}));
  EXPECT_EQ(host.writes.back().batches.back().delivery_state, 4);
  EXPECT_EQ(host.writes.back().batches.back().last_offset, 3);
}

// A write to a FaultyDisk takes longer the more files it has.  These disks outlive the partitions.
struct DiskForEachPartition {
  std::deque<storage::FaultyDisk> disks;
};

// One session, whose partitions are loaded and have no records.
struct IdleSessionTest : DiskForEachPartition, SharePartitionsTest {
  void open_session(int size) {
    std::vector<int> indexes(static_cast<std::size_t>(size));
    std::iota(indexes.begin(), indexes.end(), 0);
    for (const int index : indexes) {
      log_disk = &disks.emplace_back(0, clock);
      EXPECT_TRUE(log_disk->create_directory("/data").get());
      partitions.push_back(open_leader(index));
    }
    session = shares.sessions().begin_fetch(member, as_new(indexes), {}, access).partitions;
    EXPECT_EQ(fetch_now()->value().size(), indexes.size());
    checks = 0;
  }

  Pending<Items> fetch(std::int64_t records = 500, std::int64_t min_bytes = 1) {
    return start(a, fetch_task(session, query_of("m", records, min_bytes)));
  }

  Pending<Items> fetch_now() {
    ShareFetchQuery query = query_of();
    query.deadline = clock.now();
    return start(a, fetch_task(session, query));
  }

  // Lists every partition that a fetch has visited.
  static std::string visited(const Pending<Items>& items) {
    if (!*items) return "waits";
    std::string text;
    for (std::size_t i = 0; i < (*items)->size(); ++i) {
      const ShareFetchItem& item = (**items)[i];
      const std::string result = item.error == ErrorCode::NONE ? acquired(items, i) : std::string(name(item.error));
      text += fmt::format("[{} {}]", item.key.partition.value, result);
    }
    return text;
  }

  std::vector<std::shared_ptr<Partition>> partitions;
  std::shared_ptr<SessionPartitions> session;
};

TEST_F(IdleSessionTest, VisitsOnlyWhatHasChangedAmongThousandsOfPartitions) {
  open_session(3000);
  EXPECT_EQ(visited(fetch_now()), "");
  append(partitions[2000], 2);
  EXPECT_EQ(visited(fetch()), "[2000 0-1:1]");
  const auto waiting = fetch();
  EXPECT_EQ(visited(waiting), "waits");
  append(partitions[7]);
  EXPECT_EQ(visited(waiting), "[7 0-0:1]");
  EXPECT_EQ(acknowledge(7, 0, 0, AcknowledgeType::accept), ErrorCode::NONE);
  EXPECT_EQ(visited(fetch_now()), "");
  pass(milliseconds(30'001));
  EXPECT_EQ(visited(fetch()), "[2000 0-1:2]");
  EXPECT_EQ(checks, 3U);
  EXPECT_EQ(host.reads, 3000);
}

TEST_F(IdleSessionTest, GetsTheRecordsThatAnotherMemberReleases) {
  open_session(4);
  for (const int index : {0, 1}) {
    append(partitions[static_cast<std::size_t>(index)]);
    EXPECT_EQ(acquired(begin_fetch({index}, "other")), "0-0:1");
    const auto waiting = fetch();
    EXPECT_EQ(visited(waiting), "waits");
    member.member_id = "other";
    EXPECT_EQ(acknowledge(index, 0, 0, AcknowledgeType::release), ErrorCode::NONE);
    EXPECT_EQ(visited(waiting), fmt::format("[{} 0-0:2]", index));
  }
}

TEST_F(IdleSessionTest, KeepsVisitingAPartitionWhoseRecordsItCouldNotTake) {
  host.settings.rules.record_locks_max = 2;
  open_session(4);
  for (int i = 0; i < 3; ++i) append(partitions[3]);
  EXPECT_EQ(visited(fetch(1)), "[3 0-0:1]");
  EXPECT_EQ(visited(fetch(1)), "[3 1-1:1]");
  EXPECT_EQ(visited(fetch_now()), "[3 ]");
  host.settings.rules.record_locks_max = 10;
  EXPECT_EQ(visited(fetch()), "[3 2-2:1]");
}

TEST_F(IdleSessionTest, ServesPartitionsWithRecordsInTurn) {
  open_session(4);
  for (int i = 0; i < 4; ++i) append(partitions[0]), append(partitions[1]), append(partitions[2]);
  std::set<int> served;
  for (int i = 0; i < 4; ++i) {
    const auto items = fetch(1);
    for (const ShareFetchItem& item : items->value())
      if (!item.acquired.empty()) served.insert(item.key.partition.value);
  }
  EXPECT_EQ(served, (std::set{0, 1, 2}));
}

TEST_F(IdleSessionTest, AddsUpMinBytesAndDoesNotWaitWithoutThem) {
  open_session(4);
  EXPECT_EQ(visited(fetch(500, 0)), "");
  const auto waiting = fetch(500, 1500);
  append(partitions[0], 1, true, 1000);
  EXPECT_EQ(visited(waiting), "waits");
  append(partitions[1], 1, true, 1000);
  EXPECT_EQ(visited(waiting), "[0 0-0:1][1 0-0:1]");
}

TEST_F(IdleSessionTest, FindsRecordsWhoseWatchesHaveNotBeenNotifiedYet) {
  open_session(2);
  const auto remote = partitions[&home(partitions[0]) == &b ? 0 : 1];
  struct Start final : Message {
    Task<void> task;
    void run() override { Shard::current()->tasks().spawn("test", std::move(task)); }
  } appending, fetching;
  OwnedBytes appended = storage::testing::make_batch({.records = 1});
  const auto result = std::make_shared<std::optional<AppendResult>>();
  appending.task =
      testing::keep_result(remote->appender().append(appended, false, storage::AppendOrigin::client), result);
  ShareFetchQuery query = query_of();
  query.deadline = clock.now();
  const auto items = std::make_shared<std::optional<Items>>();
  fetching.task = testing::keep_result(fetch_task(session, query), items);
  b.send(appending);
  a.send(fetching);
  turns();
  EXPECT_EQ(acquired(items), "0-0:1");
}

TEST_F(IdleSessionTest, ChecksAllPartitionsOnceAfterTheAclsHaveChanged) {
  open_session(100);
  denied = {5};
  ++access.acls_version;
  EXPECT_EQ(fetch_now()->value().size(), 100U);
  append(partitions[5]);
  EXPECT_EQ(visited(fetch_now()), "[5 TOPIC_AUTHORIZATION_FAILED]");
  EXPECT_EQ(checks, 101U);
  denied = {};
  const auto items = fetch();
  EXPECT_EQ(visited(items), "[5 0-0:1]");
  EXPECT_TRUE(items->value()[0].must_respond);
}

TEST_F(IdleSessionTest, ReportsAPartitionThatItDoesNotLeadUntilItDoesAgain) {
  open_session(4);
  follow(partitions[2], 1);
  const auto waiting = fetch();
  EXPECT_EQ(visited(waiting), "waits");
  pass(milliseconds(60'001));
  EXPECT_EQ(visited(waiting), "[2 NOT_LEADER_OR_FOLLOWER]");
  lead(partitions[2], {NodeId{1}}, {NodeId{1}}, 2);
  EXPECT_TRUE(fetch_now()->value().at(0).must_respond);
  EXPECT_EQ(visited(fetch_now()), "");
}

Task<bool> remove_at_once(ShardReplicas& replicas, PartitionKey key) {
  replicas.forget(key)->stop(ReplicaErrc::unknown_topic_or_partition);
  co_return true;
}

TEST_F(IdleSessionTest, StopsWaitingWhenAllPartitionsAreDeleted) {
  open_session(2);
  const std::weak_ptr<Partition> first = partitions[0];
  partitions.clear();
  const auto waiting = fetch();
  run(replicas.home_of(key(0)), remove_at_once(replicas.at_home_of(key(0)), key(0)));
  EXPECT_TRUE(first.expired());
  EXPECT_EQ(visited(waiting), "waits");
  run(replicas.home_of(key(1)), remove_at_once(replicas.at_home_of(key(1)), key(1)));
  EXPECT_EQ(visited(waiting), "[0 UNKNOWN_TOPIC_OR_PARTITION][1 UNKNOWN_TOPIC_OR_PARTITION]");
}

TEST_F(IdleSessionTest, IsNotKeptByPartitionsThatHaveLeftIt) {
  open_session(4);
  append(partitions[0]);
  EXPECT_EQ(visited(fetch()), "[0 0-0:1]");
  const long references = session.use_count();
  member.epoch = 1;
  run(a, finished(shares.clean_up(shares.sessions().begin_fetch(member, {}, std::vector{key(3)}, access).cleanup)));
  EXPECT_EQ(session.use_count(), references - 1);
  member.epoch = kInitialShareEpoch;
  run(a, finished(shares.clean_up(shares.sessions().begin_fetch(member, {}, {}, access).cleanup)));
  EXPECT_EQ(session.use_count(), 1);
  EXPECT_EQ(acknowledge(0, 0, 0, AcknowledgeType::accept), ErrorCode::NONE);
}

TEST(ShareGroupSettings, FindsTheStartByADuration) {
  const auto start = [](const char* reset) {
    return ShareGroupSettings{{}, false, reset}.start_timestamp(100'000'000);
  };
  EXPECT_EQ(start("latest"), -1);
  EXPECT_EQ(start("earliest"), -2);
  EXPECT_EQ(start("by_duration:P1DT2H3M4.5S"), 100'000'000 - 93'784'500);
  EXPECT_EQ(start("by_duration:pt0,25s"), 100'000'000 - 250);
  EXPECT_EQ(start("by_duration:P99999999999999999999999999D"), 0);
}

struct ShareSessionsTest : ::testing::Test, testing::TestBroker {
  static SessionPartition partition(int index) { return {{Uuid::from_halves(1, 1), PartitionId{index}}, true, true}; }

  ErrorCode fetch(std::string_view member, std::int32_t epoch, std::string_view tenant = {}) {
    last = sessions.begin_fetch({"g", member, epoch, 1, tenant}, added, forgotten, {});
    return last.error;
  }

  ShareSessions sessions{replicas, 3};
  std::vector<SessionPartition> added;
  std::vector<PartitionKey> forgotten;
  ShareSessions::Outcome last;
};

TEST_F(ShareSessionsTest, EachRequestHasTheNextEpoch) {
  EXPECT_EQ(fetch("m", 1), ErrorCode::SHARE_SESSION_NOT_FOUND);
  EXPECT_EQ(fetch("m", kFinalShareEpoch), ErrorCode::SHARE_SESSION_NOT_FOUND);
  EXPECT_EQ(sessions.begin_acknowledge({"g", "m", 0}), ErrorCode::INVALID_SHARE_SESSION_EPOCH);
  EXPECT_EQ(fetch("m", 0), ErrorCode::NONE);
  EXPECT_EQ(sessions.begin_acknowledge({"g", "m", 1}), ErrorCode::NONE);
  EXPECT_EQ(fetch("m", 1), ErrorCode::INVALID_SHARE_SESSION_EPOCH);
  EXPECT_EQ(fetch("m", 2), ErrorCode::NONE);
  const SessionCleanup cleanup = sessions.close({"g", "m", kFinalShareEpoch, 1});
  EXPECT_TRUE(cleanup.members.size() == 1 && cleanup.unused_groups.empty());
  EXPECT_EQ(fetch("m", 3), ErrorCode::SHARE_SESSION_NOT_FOUND);
  EXPECT_EQ(sessions.connection_closed(1).unused_groups, std::vector<std::string>{"g"});
}

TEST_F(ShareSessionsTest, RemembersALimitedNumberOfPartitions) {
  added = {partition(0), partition(1), partition(2), partition(0)};
  fetch("m", 0);
  added = {};
  forgotten = {partition(1).key};
  fetch("m", 1);
  EXPECT_EQ(last.turn.size, 2U);
  for (std::size_t i = 1; i < ShareSessions::kPartitionsMax; ++i) added.push_back(partition(static_cast<int>(i + 2)));
  EXPECT_EQ(fetch("m", 2), ErrorCode::INVALID_REQUEST);
  EXPECT_EQ(sessions.usage().partitions, 2U);
}

TEST_F(ShareSessionsTest, AFullCacheAdmitsOnlyATenantWithFewerSessions) {
  for (const char* member : {"a", "b", "c"}) EXPECT_EQ(fetch(member, 0, "large"), ErrorCode::NONE);
  EXPECT_EQ(fetch("d", 0, "large"), ErrorCode::SHARE_SESSION_LIMIT_REACHED);
  EXPECT_EQ(fetch("a", 0, "large"), ErrorCode::NONE);
  EXPECT_EQ(fetch("e", 0, "small"), ErrorCode::NONE);
  EXPECT_EQ(last.cleanup.members.size(), 1U);
  EXPECT_EQ(fetch("f", 0, "small"), ErrorCode::SHARE_SESSION_LIMIT_REACHED);
}

}  // namespace
}  // namespace muir::server
