#include "server/broker/links/state/record_renaming.h"

#include <gmock/gmock.h>

#include "server/broker/links/state/described_records.h"
#include "server/broker/links/state/followed_partition_testing.h"
#include "server/broker/links/state/group_record_types.h"
#include "server/coordinator/consumer_group/consumer_record.h"
#include "server/coordinator/machine/record_coding.h"
#include "server/coordinator/transaction/producer_salt.h"
#include "server/coordinator/transaction/transaction_record.h"
#include "server/tenancy/tenant/name_pattern.h"
#include "server/tenancy/tenant/topic_id_cipher.h"
#include "wire/codec/any_message.h"
#include "wire/schema/consumer_protocol_subscription.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

struct RecordRenaming : ::testing::Test {
  LinkedTransaction open_transaction(const PartitionSet& partitions) {
    const TransactionMetadata open{
        .producer = {ProducerId{4}, 3}, .state = TransactionState::ongoing, .partitions = partitions};
    transactions.write({transaction_record("x", open, TransactionVersion::v0)});
    return state.transactions().at(0);
  }
  std::optional<std::string_view> unreadable() {
    return table.part(FollowedTopic::groups, 0).section.unreadable_name();
  }

  LinkNames names = names_into_acme("", std::make_shared<TopicIdCipher>(OwnedBytes(32)));
  StateTable table;
  const LinkedState state{table};
  FollowedPartition groups{table, names};
  FollowedPartition transactions{table, names, FollowedTopic::transactions};
  const TopicPartition offsets{"__consumer_offsets", 41};
};

std::vector<CoordinatorRecord> consumer_group_in(const std::string& prefix, const Uuid& id, std::int64_t version) {
  std::vector<CoordinatorRecord> records;
  const std::string group = prefix + "g";
  const std::string regex = prefix.empty() ? "t.*" : to_stored_pattern(prefix, "t.*");
  consumer::RecordWriter writer(group, records);
  writer.write("m", consumer::MemberMetadata{
                        .client_id = "app", .client_host = "/10.0.0.1", .topics = {prefix + "other"}, .regex = regex});
  writer.write(regex, consumer::ResolvedRegex{{prefix + "t"}, version, 5});
  writer.write(consumer::GroupEpoch{2, 0});
  writer.write("m", consumer::Partitions{{id, PartitionId{1}}});
  return records;
}

OwnedBytes default_body(const wire::MessageTable& table, std::int16_t version) {
  wire::Writer writer;
  writer.write_int16(version);
  wire::encode(table, writer, version, wire::AnyMessage(table).get()).value();
  return owned_bytes_of(as_text(writer.bytes()));
}

TEST_F(RecordRenaming, KnowsEveryTypeAndVersionOfTheSchemas) {
  const std::string rest = std::string("\0\1t\0\0\0\0", 7);
  for (const wire::MessageTable* const value : wire::all_messages()) {
    const bool is_of_group = value->name.find("Group") != std::string::npos || value->name == "OffsetCommitValue";
    if (value->type != wire::MessageType::coordinator_value || !is_of_group ||
        value->name == "ConsumerGroupPartitionMetadataValue")
      continue;
    for (std::int16_t version = 0; version <= value->versions.max; ++version) {
      const std::string name = std::string(value->name) + std::to_string(version);
      groups.write({{EntryKey{name, value->api_key, rest}.record_key(), default_body(*value, version)}});
      const LinkedGroup found = state.group("acme." + name);
      EXPECT_EQ(found.records.size() + found.offsets.size(), 1U) << name;
    }
  }
  EXPECT_GT(state.group_count(), group_record_types().size());
}

TEST_F(RecordRenaming, RenamesTopicsIdsAndExpressionsOfAConsumerGroup) {
  const Uuid id = Uuid::random();
  groups.write({group_metadata_record("g", {})});
  groups.write(consumer_group_in("", id, 900));
  EXPECT_NE(names.topic_id(id), id);
  EXPECT_EQ(state.group("acme.g").records, consumer_group_in("acme.", names.topic_id(id), 0));
  EXPECT_EQ(state.members().at(0).host, "/10.0.0.1");
}

TEST_F(RecordRenaming, KeepsTheNamesOfAMovingTenantAndNothingOfOthers) {
  names = names_into_acme("acme.");
  groups.write(consumer_group_in("rival.", {}, 0));
  groups.write({test_offset(1, "rival.g", "rival.t")}, 4);
  groups.write({test_offset(1, "acme.g", "rival.t")});
  EXPECT_EQ(table.bytes_without(FollowedTopic::shares), 0U);
  const auto own = consumer_group_in("acme.", Uuid::random(), 0);
  groups.write(own);
  EXPECT_EQ(state.group("acme.g").records, own);
}

TEST_F(RecordRenaming, RenamesTheSubscriptionsOfClassicConsumersOnly) {
  const auto classic = [](std::string_view group, std::string_view protocol_type, std::string_view topic) {
    const OwnedBytes subscription = encode_value(1, wire::ConsumerProtocolSubscription{.topics = {topic}});
    return std::vector{
        group_metadata_record(group, {.protocol_type = protocol_type, .members = {{.subscription = subscription}}})};
  };
  groups.write(classic("a", "consumer", "t"));
  groups.write(classic("b", "connect", "t"));
  EXPECT_EQ(state.group("acme.a").records, classic("acme.a", "consumer", "acme.t"));
  EXPECT_EQ(state.group("acme.b").records, classic("acme.b", "connect", "t"));
}

TEST_F(RecordRenaming, IgnoresUnknownTypesAndReportsUnknownVersions) {
  groups.write({{EntryKey{"g", 10'000}.record_key(), OwnedBytes(3)},
                {EntryKey{"g", EntryKey::kPendingOffset}.record_key(), OwnedBytes(3)},
                {test_offset(1, "other").key, OwnedBytes(1)},
                {}});
  EXPECT_EQ(state.group_count(), 0U);
  for (const OwnedBytes& value : {OwnedBytes(40, std::byte{1}), OwnedBytes(kStateValueBytesMax + 1)}) {
    groups.write({{test_offset(1).key, value}});
    EXPECT_EQ(unreadable(), "acme.g");
    EXPECT_TRUE(state.group("acme.g").offsets.empty());
    groups.write({test_offset(1)});
    EXPECT_FALSE(unreadable());
  }
}

TEST_F(RecordRenaming, ATransactionWithAnythingOutsideTheScopeIsIncomplete) {
  const LinkedTransaction cut = open_transaction({offsets, {"t", 0}, {"other", 0}, {"__transaction_state", 0}});
  EXPECT_EQ(cut.metadata.partitions, (PartitionSet{offsets, {"acme.t", 0}}));
  EXPECT_TRUE(cut.is_incomplete);
  EXPECT_EQ(state.transactional_id_of(4), "acme.x");
  for (const CoordinatorRecord& record : {test_offset(1, "other"), test_offset(1, "g", "other")}) {
    EXPECT_FALSE(open_transaction({offsets}).is_incomplete);
    groups.write({record}, 4);
    EXPECT_TRUE(open_transaction({offsets}).is_incomplete);
    groups.mark(4, true);
  }
  groups.write({offset_commit_tombstone("g", "other", 0)});  // The table notes that the group spans two waves.
  EXPECT_EQ(table.bytes_without(FollowedTopic::transactions), 0U);
}

TEST_F(RecordRenaming, UndoesTheAliasOfAProducer) {
  const ProducerId alias = salted_producer_id(ProducerId{4}, 0x123456789abc);
  groups.write({test_offset(1)}, alias.value);
  EXPECT_TRUE(open_transaction({offsets}).is_incomplete);
  StateSection& section = table.part(FollowedTopic::groups, 0).section;
  StateChange change{section.entries().begin()->first, section.entries().begin()->second};
  undo_producer_alias(change, 0x123456789abc);
  section.apply(change);
  EXPECT_FALSE(open_transaction({offsets}).is_incomplete);
  EXPECT_EQ(state.group("acme.g").pending.at(0).producer, (ProducerIdAndEpoch{ProducerId{4}, 3}));
  groups.mark(alias.value, true);
  EXPECT_EQ(state.group("acme.g").offsets.size(), 1U);
}

TEST_F(RecordRenaming, ADescribedTransactionIsIncompleteIfItMayHaveOffsets) {
  table.part(FollowedTopic::groups, StateTable::kDescribed).position = StatePosition();
  for (const bool shows_offsets : {true, false}) {
    transactions.write({described_record({.transactional_id = "x", .transaction_state = "Ongoing"}, shows_offsets)});
    EXPECT_EQ(state.transactions().at(0).is_incomplete, !shows_offsets);
  }
}

TEST(DescribedRecords, KeepOnlyTheMembersOfAStableConsumerGroup) {
  wire::ConsumerGroupDescribeResponse::DescribedGroup group{.group_state = "Stable", .members = {{.member_type = 1}}};
  EXPECT_TRUE(described_records(group).has_members);
  group.group_state = "Reconciling";
  EXPECT_FALSE(described_records(group).has_members);
  group.group_state = "Stable";
  group.members[0].member_type = 0;
  EXPECT_FALSE(described_records(group).has_members);
}

}  // namespace

}  // namespace muir::server
