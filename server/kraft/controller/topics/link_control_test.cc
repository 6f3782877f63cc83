#include "server/kraft/controller/topics/link_control.h"

#include <gmock/gmock.h>

#include "server/kraft/controller/controller_testing.h"
#include "server/kraft/controller/topics/link_edit.h"
#include "server/metadata/calls/link_json.h"
#include "server/metadata/links/link_configs.h"

namespace muir::server {
namespace {

class LinkControl : public ::testing::Test, public ControllerFixture {
 protected:
  LinkControl() {
    for (const std::int32_t broker : {1, 2}) {
      start_broker(broker);
      BrokerRegistration registration = *image().cluster.broker(NodeId{broker});
      registration.features.emplace(kLinksFeature, FeatureRange{0, 1});
      const RecordOptions options = image().features.record_options();
      RecordBatch records;
      records.add(registration.to_record(options), register_broker_record_version(options.metadata_version));
      append(records.take());
    }
    next.phase = LinkPhase::copying;
    next.copies = {orders};
    EXPECT_EQ(send(), "");
  }

  const MetadataImage& image() const { return controller.image(); }

  // Sends and resets `next`.  Returns the error.
  std::string send(const std::string& link = "east", const auth::Principal* client = nullptr) {
    KeptTexts kept;
    const auto request = make_link_request({link, "change", to_link_json(std::exchange(next, {}))}, kept);
    ControllerRequest surroundings = context(1);
    surroundings.principal = client;
    const auto reply = read_link_response(run(controller.incremental_alter_configs(surroundings, request)));
    if (!reply) return reply.error().message;
    const auto outcome = from_link_json<LinkChangeOutcome>(*reply);
    EXPECT_EQ(outcome->metadata_end, end().value);
    return outcome->is_made ? "" : "outdated";
  }

  void expect_refusal(const char* part, const std::string& link = "east") {
    const std::size_t before = log.size();
    EXPECT_THAT(send(link), ::testing::HasSubstr(part));
    EXPECT_EQ(log.size(), before);
  }

  const Uuid id = Uuid::from_halves(7, 7);
  CopyChange orders{"orders", id, "orders", id, 2, {5, 0}, ConfigMap{{"retention.ms", "9"}}, false};
  LinkChange next;
};

TEST_F(LinkControl, CreatesACopyWithItsIdAndEpochs) {
  EXPECT_EQ(find_copy(image(), id)->link, "east");
  EXPECT_EQ(partition("orders").leader_epoch.value, 5);
  EXPECT_EQ(partition("orders", 1).isr.size(), 2U);
  const std::size_t before = log.size();
  next.copies = {orders};
  EXPECT_EQ(send(), "");
  EXPECT_EQ(log.size(), before);
}

TEST_F(LinkControl, FollowsPartitionsAndSettingsButLowersNoEpoch) {
  orders.leader_epochs = {1, 2, 3};
  orders.configs = ConfigMap{{"cleanup.policy", "compact"}};
  next.copies = {orders};
  EXPECT_EQ(send(), "");
  EXPECT_EQ(partition("orders", 0).leader_epoch.value, 5);
  EXPECT_EQ(partition("orders", 2).leader_epoch.value, 3);
  EXPECT_EQ(image().configs.of({ConfigResourceType::TOPIC, "orders"}), *orders.configs);
  EXPECT_EQ(find_link(image(), "east").version, 1);
}

TEST_F(LinkControl, ReleasesACopyOnceAndChangesOnlyItsEpochs) {
  heartbeat(partition("orders").leader.value, true);
  PartitionRegistration expected = partition("orders");
  expected.leader_epoch.value += LinkChange::kReleaseEpochs;
  ++expected.partition_epoch;
  next.released_copies = {id, id};
  EXPECT_EQ(send(), "");
  EXPECT_TRUE(partition("orders") == expected);
  EXPECT_FALSE(find_copy(image(), id));
}

TEST_F(LinkControl, TakesAnOrdinaryTopicOnlyByAdoption) {
  create("own", {{1}});
  CopyChange own{"own", {}, "own", {}, -1, {0}, {}, false};
  next.copies = {own};
  next.deleted_copies = {id};
  expect_refusal("of that name already");
  own.adopts = true;
  next.copies = {own};
  EXPECT_EQ(send(), "");
  EXPECT_EQ(partition("own").leader_epoch.value, 1);
}

TEST_F(LinkControl, DeletesOnlyItsOwnCopies) {
  next.deleted_copies = {id};
  EXPECT_EQ(send("west"), "");
  EXPECT_TRUE(find_copy(image(), id));
  next.deleted_copies = {id};
  EXPECT_EQ(send(), "");
  EXPECT_EQ(image().topics.size(), 0U);
  EXPECT_TRUE(image().configs.of(copy_resource(id)).empty());
}

TEST_F(LinkControl, RefusesNamesIdsAndNumbersThatWouldHarmTheCluster) {
  next.copies.emplace_back(orders).topic = "second";
  expect_refusal("has its id");
  next.copies.emplace_back(orders).topic = "__consumer_offsets";
  expect_refusal("may not use this name");
  next.copies = {orders};
  next.prefix = "acme.";
  expect_refusal("may not use this name");
  next.copies.emplace_back(orders).leader_epochs = {INT32_MAX};
  expect_refusal("too large");
  next.copies.emplace_back(orders).leader_epochs.resize(10'001);
  expect_refusal("too many partitions");
  next.epochs = {{id, -1, INT32_MAX}};
  expect_refusal("too large");
  next.producer_id_floor = INT64_MAX;
  expect_refusal("out of range");
}

TEST_F(LinkControl, ChecksItsConditionsAndItsSender) {
  next.proxies["p"] = "";
  EXPECT_EQ(send(), "");
  next.if_version = 1;
  next.phase = LinkPhase::promoting;
  expect_refusal("outdated");
  const auth::Principal client;
  next.phase = LinkPhase::promoting;
  EXPECT_NE(send("east", &client), "");
  next.if_phase_version = 1;
  next.phase = LinkPhase::promoting;
  EXPECT_EQ(send(), "");
  next.copies = {orders};
  expect_refusal("does not copy");
}

TEST_F(LinkControl, NeverLowersTheFloorOrReplacesASalt) {
  for (const std::int64_t number : {5'000, 4'000}) {
    next.producer_id_floor = next.producer_id_salt = number;
    EXPECT_EQ(send(), "");
    EXPECT_EQ(image().next_producer_id, 5'000);
    EXPECT_EQ(producer_id_floor(image()), 5'000);
    EXPECT_EQ(producer_id_salt(image(), ""), 5'000);
  }
}

TEST_F(LinkControl, KeepsLongValuesInSnapshots) {
  ConfigMap settings{{"empty", ""}};
  for (int number = 0; number < 30'000; ++number) settings["certificates"] += std::to_string(number);
  next.settings = settings;
  EXPECT_EQ(send(), "");
  MetadataImage loaded;
  MetadataChanges changes;
  for (const OwnedBytes& frame : image().to_records()) ASSERT_TRUE(loaded.apply(frame, changes));
  EXPECT_TRUE(find_link(loaded, "east").settings == settings);
  EXPECT_EQ(copies_of(loaded, "east").size(), 1U);
  EXPECT_TRUE(concerns_links(changes));
  EXPECT_TRUE(changed_copies(changes) == std::vector{id});
}

TEST_F(LinkControl, LimitsLinksProxiesAndSettings) {
  next.settings = ConfigMap{{"key", std::string(kLinkEntryBytesMax, 'a')}};
  expect_refusal("settings");
  for (std::size_t i = 0; i <= kLinkEntriesMax; ++i) next.proxies[std::to_string(i)] = "";
  expect_refusal("1000 proxies");
  for (std::size_t i = 1; i <= kUnfinishedLinksMax; ++i) {
    next.phase = LinkPhase::copying;
    EXPECT_EQ(send(std::to_string(i)).empty(), i < kUnfinishedLinksMax);
  }
}

TEST_F(LinkControl, ExcludesBrokersWithoutLinksUntilThePromotion) {
  EXPECT_EQ(register_broker(3, 3).error_code, wire::ErrorCode::UNSUPPORTED_VERSION);
  next.released_copies = {id};
  next.phase = LinkPhase::promoted;
  EXPECT_EQ(send(), "");
  EXPECT_EQ(register_broker(3, 3).error_code, wire::ErrorCode::NONE);
  next.phase = LinkPhase::copying;
  expect_refusal("broker 3 does not support links", "west");
}

}  // namespace
}  // namespace muir::server
