#include "server/broker/tenants/tenant_table.h"

#include <map>
#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "server/metadata/record_codec.h"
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
  add(table, setting_record("acme", "max.cluster.fetch.bytes.per.second", "1000"));
  add(table, usage_record("acme", 2, {.requests = 7, .stored_bytes = 100, .fetch_demand = 1000}));
  const auto before = table.take_set()->find("acme");
  EXPECT_NE(before->refusal_of_records(), "");
  EXPECT_LT(before->settings().limits.cluster_fetch.own_share, 0.05);
  table.set_brokers({.self = 1, .running = {1}, .stopped = {2}});
  const auto after = table.take_set()->find("acme");
  EXPECT_EQ(after->refusal_of_records(), "");
  EXPECT_DOUBLE_EQ(after->settings().limits.cluster_fetch.own_share, 1);
  EXPECT_EQ(table.find("acme")->total_usage().requests, 7);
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
