#include "server/client/doctor/rules.h"

#include <functional>
#include <set>

#include <gtest/gtest.h>

namespace muir::server::doctor {
namespace {

using Kind = Subject::Kind;
using Ids = std::set<std::string_view>;

ClusterFacts sound_cluster() {
  ClusterFacts cluster{.broker_count = 3, .voter_count = 3, .rack_count = 3};
  cluster.broker.values = {{"message.max.bytes", "1048588"},
                           {"transaction.max.timeout.ms", "900000"},
                           {"group.min.session.timeout.ms", "6000"},
                           {"group.max.session.timeout.ms", "1800000"}};
  return cluster;
}

// Has a value just within the limit of each rule.
Subject sound(Kind kind) {
  Subject subject{.kind = kind, .name = "orders", .replication_factor = 3};
  subject.settings.values = {{"offsets.topic.replication.factor", "3"},
                             {"transaction.state.log.replication.factor", "3"},
                             {"default.replication.factor", "2"},
                             {"log.dirs", "/tmpfiles/kafka"},
                             {"listeners", "A://127.0.0.1:9092,B://localhost:9093"},
                             {"offsets.retention.minutes", "1440"},
                             {"leader.replication.throttled.rate", "9223372036854775807"},
                             {"min.insync.replicas", "2"},
                             {"cleanup.policy", "delete"},
                             {"retention.bytes", "-1"},
                             {"segment.ms", "60000"},
                             {"acks", "all"},
                             {"retries", "1"},
                             {"batch.size", "1024"},
                             {"delivery.timeout.ms", "30005"},
                             {"max.request.size", "1048588"},
                             {"transaction.timeout.ms", "900000"},
                             {"session.timeout.ms", "6000"},
                             {"heartbeat.interval.ms", "2000"},
                             {"bootstrap.servers", "a:9092,b:9092"},
                             {"security.protocol", "SASL_PLAINTEXT"},
                             {"sasl.mechanism", "SCRAM-SHA-256"}};
  return subject;
}

using Change = std::function<void(Subject&, ClusterFacts&)>;

Change set(const char* key, const char* value) {
  return [key, value](Subject& subject, ClusterFacts&) { subject.settings.values[key] = value; };
}

template <class T>
Change set(T Subject::* member, const std::type_identity_t<T>& value) {
  return [member, value](Subject& subject, ClusterFacts&) { subject.*member = value; };
}

template <class T>
Change set(T ClusterFacts::* member, const std::type_identity_t<T>& value) {
  return [member, value](Subject&, ClusterFacts& cluster) { cluster.*member = value; };
}

Ids found_after(Kind kind, const std::vector<Change>& changes) {
  Subject subject = sound(kind);
  ClusterFacts cluster = sound_cluster();
  for (const Change& change : changes) change(subject, cluster);
  Ids ids;
  for (const Finding& finding : apply_rules({subject}, cluster)) {
    EXPECT_FALSE(finding.evidence.empty()) << finding.rule->id;
    ids.insert(finding.rule->id);
  }
  return ids;
}

// Each change breaks its rule and no other, and each rule has such a change.
void expect_rules(Kind kind, const std::vector<std::pair<std::string_view, std::vector<Change>>>& cases) {
  EXPECT_EQ(found_after(kind, {}), Ids());
  Ids untested;
  for (const Rule& rule : rules_for(kind)) untested.insert(rule.id);
  for (const auto& [id, changes] : cases) {
    EXPECT_EQ(found_after(kind, changes), Ids{id});
    untested.erase(id);
  }
  EXPECT_EQ(untested, Ids());
}

TEST(DoctorRules, FindEachFaultOfACluster) {
  expect_rules(Kind::cluster, {{"missing-broker", {set(&ClusterFacts::missing_brokers, {2})}},
                               {"no-active-controller", {set(&ClusterFacts::lacks_active_controller, true)}},
                               {"missing-controller", {set(&ClusterFacts::missing_controllers, {2})}},
                               {"single-controller", {set(&ClusterFacts::voter_count, 1)}},
                               {"even-voters", {set(&ClusterFacts::voter_count, 4)}},
                               {"partial-racks", {set(&ClusterFacts::brokers_without_rack, 1)}},
                               {"unbalanced", {set(&ClusterFacts::unbalanced_bytes, 1)}},
                               {"not-in-store", {set(&ClusterFacts::lost_by_restore, {"links"})}},
                               {"not-on-standby", {set(&ClusterFacts::lost_by_failover, {"delegation tokens"})}}});
}

TEST(DoctorRules, FindEachFaultOfABroker) {
  expect_rules(Kind::broker, {{"offsets-topic-impossible", {set("offsets.topic.replication.factor", "4")}},
                              {"transactions-topic-impossible", {set("transaction.state.log.replication.factor", "4")}},
                              {"full-disk", {set(&Subject::has_full_disk, true)}},
                              {"old-clients", {set(&Subject::problem, "uses: 1")}},
                              {"different-clock", {set(&Subject::clock_error_seconds, -3600)}},
                              {"different-retention", {set(&ClusterFacts::retentions, {"a week", "an hour"})}},
                              {"temporary-directory", {set("log.dirs", "/data,/tmp/kafka")}},
                              {"temporary-directory", {set("log.dirs", ""), set("log.dir", "/tmp")}},
                              {"default-single-replica", {set("default.replication.factor", "1")}},
                              {"no-controlled-shutdown", {set("controlled.shutdown.enable", "false")}},
                              {"no-authorizer", {set("listeners", "A://:9092")}},
                              {"mistyped-super-users", {set("super.users", "User:a,User:b")}},
                              {"open-resources", {set("allow.everyone.if.no.acl.found", " TRUE")}},
                              {"forgotten-throttle", {set("follower.replication.throttled.rate", "1000")}},
                              {"short-offsets-retention", {set("offsets.retention.minutes", "1439")}},
                              {"no-undelete", {set("muir.undelete.retention.ms", "0")}},
                              {"automatic-topics", {set("auto.create.topics.enable", "true")}}});
}

TEST(DoctorRules, FindEachFaultOfATopic) {
  expect_rules(Kind::topic, {{"below-min-isr", {set(&Subject::partitions_below_minimum, 1)}},
                             {"offline-partitions", {set(&Subject::offline_partitions, 1)}},
                             {"state-not-compacted", {set(&Subject::name, "__consumer_offsets")}},
                             {"under-replicated", {set(&Subject::under_replicated_partitions, 1)}},
                             {"single-replica", {set(&Subject::replication_factor, 1)}},
                             {"min-isr-too-high", {set(&Subject::replication_factor, 2)}},
                             {"min-isr-too-low", {set("min.insync.replicas", "1")}},
                             {"unclean-election", {set("unclean.leader.election.enable", "true")}},
                             {"single-rack", {set(&Subject::single_rack_partitions, 1)}},
                             {"upload-lag", {set(&Subject::upload_lag_segments, 4)}},
                             {"short-segments", {set("segment.ms", "59999")}},
                             {"unlimited-retention", {set("retention.ms", "-1")}}});
}

TEST(DoctorRules, FindEachFaultOfAClient) {
  expect_rules(
      Kind::client,
      {{"idempotence-conflict", {set("transactional.id", "a"), set("max.in.flight.requests.per.connection", "6")}},
       {"malformed-value", {set(&Subject::problem, "acks='1'")}},
       {"short-delivery-timeout", {set("linger.ms", "6")}},
       {"long-transaction-timeout", {set("transaction.timeout.ms", "900001")}},
       {"session-timeout", {set("session.timeout.ms", "1800001")}},
       {"session-timeout", {set("session.timeout.ms", "5999"), set("heartbeat.interval.ms", "100")}},
       {"classic-group-keys", {set("group.protocol", "CONSUMER")}},
       {"weak-acks", {set("acks", "1")}},
       {"no-idempotence", {set("enable.idempotence", "false")}},
       {"no-retries", {set("retries", "0")}},
       {"no-batching", {set("batch.size", "0")}},
       {"large-requests", {set("max.request.size", "1048589")}},
       {"rare-heartbeats", {set("heartbeat.interval.ms", "2001")}},
       {"single-bootstrap-server", {set("bootstrap.servers", "a:9092")}},
       {"readable-password", {set("sasl.mechanism", "PLAIN")}},
       {"unchecked-host", {set("ssl.endpoint.identification.algorithm", "")}},
       {"unused-rack", {set("client.rack", "east")}}});
}

TEST(DoctorRules, FindEachFaultOfATenant) {
  expect_rules(Kind::tenant, {{"tenant-problem", {set(&Subject::problem, "the key is missing")}},
                              {"shared-trust", {set(&Subject::shared_trust, "the same CA as zenith")}},
                              {"unenforced-acls", {set(&Subject::has_unenforced_acls, true)}},
                              {"open-tenant", {set(&Subject::is_open, true)}},
                              {"unlimited-tenant", {set(&Subject::is_unlimited, true)}}});
}

TEST(DoctorRules, FindEachFaultOfALink) {
  expect_rules(Kind::link,
               {{"link-problem", {set(&Subject::state, "failing"), set(&Subject::problem, "the reason")}},
                {"late-records", {set(&Subject::state, "source written"), set(&Subject::problem, "the reason")}},
                {"link-behind", {set(&Subject::state, "paused")}},
                {"link-behind", {set(&Subject::state, "behind"), set(&Subject::problem, "the reason")}}});
}

TEST(DoctorRules, FindEachFaultOfAGroup) {
  expect_rules(Kind::group, {{"group-behind", {set(&Subject::state, "behind"), set(&Subject::problem, "the reason")}}});
}

TEST(DoctorRules, AcceptWhatIsRightInItsContext) {
  const Change alone = set(&ClusterFacts::broker_count, 1);
  EXPECT_EQ(found_after(Kind::topic, {alone, set(&Subject::replication_factor, 1)}), Ids());
  EXPECT_EQ(found_after(Kind::cluster, {alone, set(&ClusterFacts::voter_count, 1)}), Ids());
  EXPECT_EQ(found_after(Kind::broker,
                        {set("leader.replication.throttled.rate", "1"), set(&ClusterFacts::has_reassignments, true)}),
            Ids());
  EXPECT_EQ(found_after(Kind::broker, {set("listeners", "A://:9092"), set("authorizer.class.name", "a")}), Ids());
}

TEST(DoctorRules, FindNothingInWhatIsUnknown) {
  EXPECT_TRUE(apply_rules({{Kind::cluster}, {Kind::broker}, {Kind::topic}, {Kind::client}}, {}).empty());
}

TEST(DoctorRules, GroupEqualFindingsAndPutErrorsFirst) {
  const auto findings =
      apply_rules({{.kind = Kind::topic, .name = "a", .replication_factor = 1},
                   {.kind = Kind::topic, .name = "b", .replication_factor = 1, .offline_partitions = 2}},
                  sound_cluster());
  ASSERT_EQ(findings.size(), 2U);
  EXPECT_EQ(findings[0].evidence, "partitions: 2");
  EXPECT_EQ(findings[1].subjects, (std::vector<std::string>{"a", "b"}));
}

}  // namespace
}  // namespace muir::server::doctor
