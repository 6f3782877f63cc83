#include "server/broker/tenants/tenant_table.h"

#include <functional>
#include <map>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/broker/tenants/broker_absences.h"
#include "server/metadata/image/record_codec.h"
#include "server/tenancy/tenant/tenant.h"
#include "wire/schema/access_control_entry_record.h"
#include "wire/schema/client_quota_record.h"
#include "wire/schema/remove_access_control_entry_record.h"
#include "wire/schema/remove_user_scram_credential_record.h"
#include "wire/schema/topic_record.h"
#include "wire/schema/user_scram_credential_record.h"

namespace muir::server {
namespace {

constexpr std::string_view kSecret = "a secret of some length";

void add(TenantTable& table, const TenantRecord& record) { table.apply(record.key, record.value); }

template <class Record>
TenantRecord access(std::string_view tenant, const Record& record) {
  return *access_record(tenant, *encode_record(record, 0));
}

TenantTable with_acme() {
  TenantTable table;
  add(table, setting_record("acme", "secret", std::string(kSecret)));
  return table;
}

TenantRecord random_record(std::mt19937& random) {
  const auto below = [&random](int limit) { return static_cast<int>(random() % static_cast<unsigned>(limit)); };
  const std::string tenant = below(2) == 0 ? "acme" : "zenith";
  const std::string name = fmt::format("name-{}", below(3));
  const Uuid id = Uuid::from_halves(1, static_cast<std::uint64_t>(below(3)));
  const bool removes = below(3) == 0;
  switch (below(6)) {
    case 0:
      return setting_record(tenant, "secret", removes ? std::nullopt : std::optional(std::string(kSecret)));
    case 1:
      if (removes) return access(tenant, wire::RemoveAccessControlEntryRecord{.id = id});
      return access(tenant, wire::AccessControlEntryRecord{id, 2, name, 3, "User:alice", "*", 2, 3});
    case 2:
      if (removes) return access(tenant, wire::RemoveUserScramCredentialRecord{.name = name, .mechanism = 1});
      return access(tenant,
                    wire::UserScramCredentialRecord{.name = name, .mechanism = 1, .iterations = 4096 + below(2)});
    case 3:
      return access(tenant, wire::ClientQuotaRecord{{{"user", name}}, "producer_byte_rate", 1.0 + below(3), removes});
    case 4:
      return usage_record(tenant, below(3), {.requests = below(100)});
    default:
      return node_record(1 + below(3), below(4));
  }
}

TEST(TenantTable, IsTheSameAfterCompaction) {
  for (unsigned seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937 random(seed);
    TenantTable live, compacted;
    std::map<std::string, std::optional<std::string>> last;
    for (int i = 0; i < 60; ++i) {
      const TenantRecord record = random_record(random);
      add(live, record);
      last[record.key] = record.value;
    }
    for (const auto& [key, value] : last)
      if (value) compacted.apply(key, value);
    ASSERT_EQ(live.entries().size(), compacted.entries().size());
    for (const auto& [name, entry] : live.entries()) {
      const TenantTable::Entry& other = compacted.entries().at(name);
      EXPECT_EQ(entry.settings, other.settings);
      EXPECT_EQ(entry.usage, other.usage);
      EXPECT_TRUE(entry.access.is_same_cluster(other.access));
    }
    for (std::int32_t id = 0; id < 4; ++id) EXPECT_EQ(live.nodes().number_of(id), compacted.nodes().number_of(id));
  }
}

TEST(TenantTable, RemovalLeavesNothingOfTheTenant) {
  TenantTable table = with_acme();
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    add(table, random_record(random));
  }
  add(table, access("acme", wire::UserScramCredentialRecord{.name = "alice", .mechanism = 1}));
  ASSERT_FALSE(table.entries().at("acme").access_records.empty());
  for (const TenantRecord& record : table.removal_of("acme")) add(table, record);
  EXPECT_FALSE(table.entries().contains("acme"));
  EXPECT_TRUE(table.entries().contains("zenith"));
}

TEST(TenantTable, LeavesOutATenantWithAnUnknownSetting) {
  TenantTable table = with_acme();
  EXPECT_EQ(table.take_set()->all().size(), 1u);
  add(table, setting_record("acme", "restriction.of.a.later.version", "true"));
  EXPECT_TRUE(table.take_set()->all().empty());
}

TEST(TenantTable, UsageMakesANewSetOnlyAtTheLimit) {
  TenantTable table = with_acme();
  add(table, setting_record("acme", "max.stored.bytes", "100"));
  const auto counters = table.take_set()->find("acme")->usage();
  add(table, usage_record("acme", 1, {.stored_bytes = 60}));
  EXPECT_EQ(table.take_set(), nullptr);
  add(table, usage_record("acme", 2, {.stored_bytes = 40}));
  const auto full = table.take_set()->find("acme");
  EXPECT_TRUE(full->is_storage_full());
  EXPECT_EQ(full->usage(), counters);
}

TEST(TenantTable, AChangeLeavesOtherTenantsAsTheyAre) {
  TenantTable table = with_acme();
  const auto acme = table.take_set()->find("acme");
  table.take_active();
  add(table, setting_record("zenith", "secret", std::string(kSecret)));
  EXPECT_EQ(table.take_set()->find("acme"), acme);
  EXPECT_EQ(table.take_active(), TenantNames{"zenith"});
  acme->usage()->note_change();
  EXPECT_EQ(table.take_active(), TenantNames{"acme"});
}

TEST(TenantTable, ReadingAgainRemovesTheTenantsThatAreNoLongerThere) {
  TenantTable table = with_acme();
  const auto acme = table.take_set()->find("acme");
  table.clear();
  EXPECT_TRUE(table.take_set()->all().empty());
  EXPECT_EQ(table.take_deleted(), std::vector{acme});
}

TEST(TenantTable, TheReportOfAStoppedBrokerCountsOnlyForTheTotals) {
  TenantTable table = with_acme();
  table.set_brokers({.self = 1, .running = {1, 2}});
  add(table, setting_record("acme", "max.stored.bytes", "100"));
  add(table, usage_record("acme", 2, {.requests = 7, .stored_bytes = 100}));
  const auto before = table.take_set()->find("acme");
  EXPECT_NE(before->refusal_of_records(), "");
  table.set_brokers({.self = 1, .running = {1}, .stopped = {2}});
  const auto after = table.take_set()->find("acme");
  EXPECT_EQ(after->refusal_of_records(), "");
  EXPECT_EQ(table.find("acme")->total_usage().requests, 7);

  table.set_brokers({.self = 1, .running = {1, 2}, .returned = {2}});
  EXPECT_EQ(table.find("acme")->total_usage().stored_bytes, 0) << "others may have taken over what it had reported";
  add(table, usage_record("acme", 2, {.requests = 7, .stored_bytes = 60}));
  EXPECT_EQ(table.find("acme")->total_usage().stored_bytes, 60);
}

// Brokers report at different moments, and each has a table.  `wanted` gives a broker's load as a part of the limit.
// Returns the use of all brokers over `seconds`, in seconds of the limit.
double use_of_cluster_rate(int brokers, int seconds, const std::function<double(int broker, int second)>& wanted) {
  constexpr int kInterval = 5;
  constexpr double kLimit = 1e6;
  ServingBrokers serving;
  for (int id = 0; id < brokers; ++id) serving.running.insert(id);
  std::vector<TenantTable> tables;
  for (serving.self = 0; serving.self < brokers; ++serving.self) {
    tables.push_back(with_acme());
    tables.back().set_brokers(serving);
    add(tables.back(), setting_record("acme", "max.cluster.fetch.bytes.per.second", "1000000"));
  }
  std::vector<double> unreported(tables.size());
  double total = 0;
  for (int second = 1; second <= seconds; ++second) {
    for (int id = 0; id < brokers; ++id) {
      TenantTable& table = tables[static_cast<std::size_t>(id)];
      double& own = unreported[static_cast<std::size_t>(id)];
      table.follow_rates(Instant(std::chrono::seconds(second)), std::chrono::seconds(kInterval));
      table.take_set();
      const ClusterRate rate = table.last_set()->find("acme")->settings().limits.cluster_fetch;
      const double used = std::min(wanted(id, second), rate.own_share);
      total += used;
      own += used;
      if ((second + id) % kInterval != 0) continue;
      const double per_second = std::exchange(own, 0) * kLimit / kInterval;
      const UsageFigures report{.fetch_demand = demand_after(per_second, rate),
                                .fetch_rate = static_cast<std::int64_t>(per_second)};
      for (TenantTable& other : tables) add(other, usage_record("acme", id, report));
    }
  }
  return total;
}

TEST(TenantTable, ALoadBelowTheClusterRateIsNotThrottledWhenItMoves) {
  for (const int stay : {1, 3, 5, 7, 30}) {
    const auto sticky = [stay](int broker, int second) { return second / stay % 3 == broker ? 0.85 : 0; };
    EXPECT_NEAR(use_of_cluster_rate(3, 300, sticky), 0.85 * 300, 1e-6) << stay;
  }
}

TEST(TenantTable, AGreedyTenantGetsItsClusterRateAndABoundedBurst) {
  for (const int brokers : {3, 12}) {
    for (const int period : {10, 30, 1000}) {
      const auto greedy = [period](int, int second) { return second % period < period * 7 / 10 ? 1 : 0; };
      const double used = use_of_cluster_rate(brokers, 600, greedy);
      EXPECT_LT(used, 600 + (2 * brokers + 3) * 5) << brokers << " brokers, period " << period;
      EXPECT_GT(used, 600) << brokers << " brokers, period " << period;
    }
  }
}

TEST(BrokerAbsences, ABrokerStandsInWhileAnotherIsStoppedAndUntilTheLeadersHaveReturned) {
  using namespace std::chrono_literals;
  BrokerAbsences absences;
  const auto at = [&absences](std::chrono::seconds time, ServingBrokers brokers) {
    absences.complete(brokers, false, Instant(time), 20s);
    return brokers;
  };
  const ServingBrokers both{.self = 1, .running = {1, 2}}, alone{.self = 1, .running = {1}, .stopped = {2}};
  EXPECT_TRUE(at(1s, alone).stands_in);
  EXPECT_FALSE(at(2s, both).stands_in) << "it has only started later";
  EXPECT_TRUE(at(100s, alone).stands_in);
  EXPECT_EQ(at(119s, both).returned, std::set{2});
  EXPECT_TRUE(at(120s, both).returned.empty());
  EXPECT_TRUE(at(699s, both).stands_in);
  EXPECT_FALSE(at(700s, both).stands_in);
}

TEST(TenantTable, ANodeWithTwoNumbersKeepsTheLowest) {
  TenantTable table;
  add(table, node_record(2, 500));
  add(table, node_record(1, 500));
  EXPECT_EQ(table.nodes().number_of(500), 1);
  EXPECT_EQ(table.nodes().node_id_of(2), std::nullopt);
  EXPECT_EQ(table.next_node_number(), 3);
}

TEST(AccessRecord, RefusesOtherMetadataRecords) {
  EXPECT_FALSE(access_record("acme", *encode_record(wire::TopicRecord{.name = "orders"}, 0)));
  EXPECT_FALSE(access_record("acme", as_bytes("")));
}

TEST(TenantTable, OnlyTheCredentialThatWasSetLastIsThePasswordOfAUser) {
  const auto credential = [](std::int8_t mechanism) {
    return access("acme", wire::UserScramCredentialRecord{.name = "user", .mechanism = mechanism, .iterations = 4096});
  };
  const auto passwords = [](const TenantTable& table) {
    std::vector<int> mechanisms;
    for (const auto& [key, one] : table.find("acme")->access.scram.all())
      if (!one->is_superseded) mechanisms.push_back(key.mechanism);
    return mechanisms;
  };
  TenantTable table = with_acme();
  for (const int mechanism : {1, 2, 1}) {
    add(table, credential(static_cast<std::int8_t>(mechanism)));
    EXPECT_EQ(passwords(table), std::vector{mechanism});
  }
  const OwnedBytes removal = *encode_record(wire::RemoveUserScramCredentialRecord{.name = "user", .mechanism = 2}, 0);
  TenantTable compacted = with_acme();
  add(compacted, *access_record("acme", *supersede_other_credential(table.find("acme")->access.scram, removal)));
  add(table, *access_record("acme", removal));
  EXPECT_TRUE(passwords(table).empty());
  EXPECT_EQ(compacted.find("acme")->access.scram, table.find("acme")->access.scram);
}

}  // namespace
}  // namespace muir::server
