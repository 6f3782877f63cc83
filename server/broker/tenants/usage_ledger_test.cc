#include "server/broker/tenants/usage_ledger.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/broker/tenants/usage_period.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

constexpr std::int64_t kMinute = 60'000, kHour = 60 * kMinute, kNewYear = 20'819 * kUsageDayMs;

// Brokers that share both topics.  Times of the tests are relative to kNewYear.
class UsageBooks : public ::testing::Test {
 protected:
  struct Node {
    UsageLedger ledger;
    TenantTable table{};
    std::int64_t clock_error = 0;
  };

  void start(std::int32_t id, std::int64_t clock_error = 0) {
    Node& node = nodes_.emplace(id, Node{{NodeId{id}, kHour}, {}, clock_error}).first->second;
    for (const TenantRecord& record : tenants_topic_) node.table.apply(record.key, record.value);
    write({});
  }

  void write(const TenantRecords& records) {
    tenants_topic_.insert(tenants_topic_.end(), records.begin(), records.end());
    ServingBrokers brokers;
    for (const auto& [id, node] : nodes_) brokers.running.insert(id);
    for (auto& [id, node] : nodes_) {
      for (const TenantRecord& record : records) node.table.apply(record.key, record.value);
      node.table.set_brokers(brokers);
      node.table.take_set();
      node.ledger.observe(node.table, node.table.take_usage_news(), now_of(node));
    }
  }

  void create(const std::string& name, char secret = 's') {
    write({setting_record(name, "secret", std::string(20, secret))});
  }

  void report(std::int32_t id, std::int64_t written, std::int64_t stored = 0, std::int64_t remote = 0) {
    write({usage_record(
        "acme", id, {.requests = written, .written_bytes = written, .stored_bytes = stored, .remote_bytes = remote})});
  }

  // An earlier release removes a tenant without waiting for its last reading.
  void remove(TenantRecords records = {}) {
    write({setting_record("acme", "state", "deleted")});
    std::ranges::move(nodes_.begin()->second.table.removal_of("acme"), std::back_inserter(records));
    write(records);
  }

  void store(Node& node, const UsageLedger::Round& round) {
    std::ranges::move(round.records(), std::back_inserter(history_));
    node.ledger.note_stored(round);
  }

  void run_until(std::int64_t end) {
    for (;; time_ += kMinute) {
      for (auto& [id, node] : nodes_) write(node.ledger.clock_note(node.table, now_of(node)));
      for (auto& [id, node] : nodes_) {
        if (const auto mark = node.ledger.due_round(node.table, now_of(node))) {
          store(node, node.ledger.take_round(*mark, now_of(node)));
          write({note_record(UsageLedger::kLastRoundNote, mark->to_string())});
        }
        store(node, node.ledger.read_deleted(now_of(node)));
      }
      if (time_ == end) return;
    }
  }

  ConfigMap period(std::int64_t from, std::int64_t to, std::size_t first_record = 0) const {
    UsagePeriod sum = *UsagePeriod::parse(fmt::format("{}/{}/acme", kNewYear + from, kNewYear + to));
    for (std::size_t i = first_record; i < history_.size(); ++i) sum.apply(history_[i].key, *history_[i].value);
    return sum.finish(kNewYear + time_);
  }

  // Returns one figure of each tenant with the name acme, in ascending order.
  std::vector<std::int64_t> used(const std::string& figure, std::int64_t from, std::int64_t to,
                                 std::size_t first_record = 0) const {
    std::vector<std::int64_t> values;
    for (const auto& [key, text] : period(from, to, first_record)) {
      for (const std::string& part : split_list(text))
        if (part.starts_with(figure + "=")) values.push_back(std::stoll(part.substr(figure.size() + 1)));
    }
    std::ranges::sort(values);
    return values;
  }
  std::int64_t written(std::int64_t from, std::int64_t to) const { return used("written.bytes", from, to).at(0); }

  UsageLedger::Now now_of(const Node& node) const {
    return {Instant() + std::chrono::milliseconds(time_), kNewYear + time_ + node.clock_error};
  }

  void SetUp() override { create("acme"); }

  std::map<std::int32_t, Node> nodes_;
  TenantRecords tenants_topic_;
  TenantRecords history_;
  std::int64_t time_ = 0;
};

using Figures = std::vector<std::int64_t>;

TEST_F(UsageBooks, PeriodsAddUpAndStorageIsAMeanOverTime) {
  report(1, 5000);  // Before the upgrade.
  start(1);
  run_until(30 * kMinute);
  report(1, 5100, 1000, 400);
  run_until(90 * kMinute);
  report(2, 30);
  EXPECT_EQ(period(0, 2 * kHour).at("is_final"), "false");
  run_until(5 * kHour);
  EXPECT_EQ(period(0, 2 * kHour).at("is_final"), "true");
  EXPECT_EQ(Figures({written(0, kHour), written(kHour, 2 * kHour), written(2 * kHour, 5 * kHour)}),
            Figures({100, 30, 0}));
  EXPECT_EQ(written(-kHour, 100 * kMinute) + written(100 * kMinute, 9 * kHour), 130);
  EXPECT_EQ(used("stored.byte.hours", 0, kHour), Figures{500});
  EXPECT_EQ(used("stored.byte.hours", 3 * kHour, 270 * kMinute), Figures{1500});
  EXPECT_EQ(used("remote.byte.hours", 0, 5 * kHour), Figures{1800});
}

TEST_F(UsageBooks, IdleTenantsCostOneReadingADay) {
  constexpr std::size_t kTenants = 10'000;
  TenantRecords secrets;
  for (std::size_t i = 1; i < kTenants; ++i)
    secrets.push_back(setting_record(fmt::format("t{}", i), "secret", std::string(20, 's')));
  write(secrets);
  report(1, 1, 1000);
  start(1);
  run_until(30 * kHour);
  EXPECT_EQ(history_.size(), 2 * (kTenants + 1) + 31);
  EXPECT_EQ(used("stored.byte.hours", 25 * kHour, 30 * kHour, kTenants / 2), Figures{5000});
  EXPECT_EQ(used("written.bytes", 0, 30 * kHour, kTenants / 2), Figures{0});
}

TEST_F(UsageBooks, UsageBeforeALongOutageStaysInItsHour) {
  start(1);
  report(1, 0, 1000);
  run_until(70 * kMinute);
  report(1, 100, 1000);
  nodes_.clear();
  time_ = 100 * kHour;
  start(1);
  run_until(101 * kHour);
  EXPECT_EQ(Figures({written(kHour, 2 * kHour), written(2 * kHour, 101 * kHour)}), Figures({100, 0}));
  EXPECT_EQ(used("stored.byte.hours", 0, 101 * kHour), Figures{101'000});
}

TEST_F(UsageBooks, TwoTenantsOfOneNameHaveTheirOwnBills) {
  start(1);
  start(2);
  report(1, 100, 1000);
  run_until(90 * kMinute);
  const std::string former = nodes_.at(1).table.find("acme")->cluster_id;
  remove({usage_record("acme", 1, {.requests = 170, .written_bytes = 170})});
  create("acme", 'n');
  report(1, 7);
  write({usage_record("acme", 2, {.written_bytes = 9999, .cluster_id = former})});
  run_until(3 * kHour);
  EXPECT_EQ(used("written.bytes", 0, 3 * kHour), Figures({7, 170}));
  EXPECT_EQ(used("is_deleted", 0, 3 * kHour), Figures({0, 1}));
  EXPECT_EQ(used("stored.byte.hours", 0, 3 * kHour), Figures({0, 1500}));
  EXPECT_EQ(used("is_deleted", 0, kHour), Figures{0});
  EXPECT_EQ(used("is_deleted", 2 * kHour, 3 * kHour), Figures{0});
}

TEST_F(UsageBooks, ATenantThatIsMovedAwayAndBackBeginsAtZero) {
  start(1);
  report(1, 100);
  run_until(90 * kMinute);
  remove();
  run_until(150 * kMinute);
  create("acme");
  report(1, 20);
  run_until(3 * kHour);
  EXPECT_EQ(written(0, 3 * kHour), 120);
}

TEST_F(UsageBooks, RepeatedAndOldRecordsChangeNoPeriod) {
  start(1);
  run_until(kMinute);
  report(1, 100, 1000);
  run_until(kHour);
  report(1, 60, 1000);  // A report that the network has delayed.
  run_until(2 * kHour);
  remove();
  run_until(25 * kHour);
  const ConfigMap before = period(0, 25 * kHour);
  const TenantRecords once = history_;
  history_.insert(history_.end(), once.begin(), once.end() - 1);
  history_.erase(history_.begin() + std::ssize(once), history_.begin() + std::ssize(once) + 3);
  EXPECT_EQ(period(0, 25 * kHour), before);
  EXPECT_EQ(written(0, 30 * kHour), 100);
}

TEST_F(UsageBooks, MostClocksDecide) {
  start(1, 1000 * kHour);
  start(2);
  start(3, -3 * kHour);
  run_until(30 * kMinute);
  report(1, 100);
  run_until(2 * kHour);
  EXPECT_EQ(written(0, kHour), 100);
  EXPECT_EQ(period(0, 3 * kHour).at("is_final"), "false");
}

TEST_F(UsageBooks, ACorrectedClockReopensTheFuture) {
  start(1);
  report(1, 0, 1000);
  run_until(kHour);
  nodes_.at(1).clock_error = 9000 * kHour;
  run_until(2 * kHour);
  report(1, 100, 1000);
  run_until(3 * kHour);
  nodes_.at(1).clock_error = 0;
  run_until(5 * kHour);
  EXPECT_EQ(period(0, 6 * kHour).at("is_final"), "false");
  EXPECT_EQ(written(0, 5 * kHour), 100);
  EXPECT_EQ(used("stored.byte.hours", 0, 5 * kHour), Figures{5000});
  const ConfigMap before = period(0, 5 * kHour);
  nodes_.at(1).clock_error = -9000 * kHour;
  run_until(7 * kHour);
  EXPECT_EQ(period(0, 5 * kHour), before);
}

}  // namespace
}  // namespace muir::server
