#include "server/client/doctor/rules.h"

#include <algorithm>
#include <initializer_list>
#include <limits>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "server/config/files/config_text.h"
#include "server/config/name_flaws.h"
#include "server/config/tenant_trust.h"
#include "wire/base/java_integer.h"

namespace muir::server::doctor {
namespace {

using enum Severity;
using Of = const Subject&;
using In = const ClusterFacts&;

constexpr std::int64_t kNoLimit = std::numeric_limits<std::int64_t>::max();

Evidence when(bool is_so, std::string evidence) { return is_so ? Evidence(std::move(evidence)) : std::nullopt; }

// Returns those of `keys` that are set, with their values.
Evidence when_set(bool is_so, const Settings& settings, std::initializer_list<std::string_view> keys) {
  if (!is_so) return std::nullopt;
  std::vector<std::string> shown;
  for (const std::string_view key : keys)
    if (settings.has(key)) shown.push_back(fmt::format("{}={}", key, trim(settings.values.find(key)->second)));
  return join(shown, ", ");
}

Evidence equals(Of subject, std::string_view key, std::string_view value) {
  return when_set(subject.settings.has(key) && subject.settings.text(key) == value, subject.settings, {key});
}

Evidence below(Of subject, std::string_view key, std::int64_t limit) {
  return when_set(subject.settings.number(key).value_or(limit) < limit, subject.settings, {key});
}

// Compares a setting of a client with a limit of the brokers.
Evidence beyond(Of client, std::string_view key, In cluster, std::string_view limit_key, bool is_maximum) {
  const auto value = client.settings.number(key);
  const auto limit = cluster.broker.number(limit_key);
  if (!value || !limit || (is_maximum ? *value <= *limit : *value >= *limit)) return std::nullopt;
  return fmt::format("{}={}, and the brokers have {}={}", key, *value, limit_key, *limit);
}

Evidence needs_more_brokers(Of broker, In cluster, std::string_view key) {
  const std::int64_t replicas = broker.settings.number(key).value_or(0);
  return when(replicas > cluster.broker_count, fmt::format("{}={}, brokers: {}", key, replicas, cluster.broker_count));
}

Evidence min_isr(bool is_so, Of topic) {
  return when(is_so, fmt::format("min.insync.replicas={}, replicas: {}", topic.settings.text("min.insync.replicas"),
                                 topic.replication_factor));
}

Evidence partitions(std::int64_t count) { return when(count > 0, fmt::format("partitions: {}", count)); }

// The lag is intended if uploads are disabled, or delayed by time and by size.
Evidence upload_lag(Of topic, In) {
  const Settings& settings = topic.settings;
  const bool is_delayed = settings.number("remote.copy.lag.ms").value_or(0) != 0 &&
                          settings.number("remote.copy.lag.bytes").value_or(0) != 0;
  return when(topic.upload_lag_segments >= 4 && !is_delayed && settings.text("remote.log.copy.disable") != "true",
              fmt::format("segments waiting in one partition: {}", topic.upload_lag_segments));
}

Evidence in_temporary_directory(Of broker, In) {
  const std::string_view key = broker.settings.text("log.dirs").empty() ? "log.dir" : "log.dirs";
  const auto is_temporary = [](const std::string& path) { return (path + "/").starts_with("/tmp/"); };
  return when_set(std::ranges::any_of(split_list(broker.settings.text(key)), is_temporary), broker.settings, {key});
}

Evidence open_without_authorizer(Of broker, In) {
  const auto is_open = [](const std::string& listener) {
    return std::ranges::none_of(std::initializer_list<std::string_view>{"://127.", "://localhost:", "://[::1]:"},
                                [&](std::string_view host) { return listener.find(host) != std::string::npos; });
  };
  const Settings& settings = broker.settings;
  return when(settings.text("authorizer.class.name").empty() &&
                  std::ranges::any_of(split_list(settings.text("listeners")), is_open),
              "authorizer.class.name is not set");
}

Evidence mistyped_super_users(Of broker, In) {
  const auto found = broker.settings.values.find("super.users");
  const std::string_view why = found == broker.settings.values.end() ? "" : flaw_of_principals(found->second);
  return when(!why.empty(), fmt::format("super.users: {}", why));
}

Evidence forgotten_throttle(Of broker, In cluster) {
  constexpr std::string_view kLeader = "leader.replication.throttled.rate";
  constexpr std::string_view kFollower = "follower.replication.throttled.rate";
  const bool is_throttled = below(broker, kLeader, kNoLimit) || below(broker, kFollower, kNoLimit);
  return when_set(is_throttled && !cluster.has_reassignments, broker.settings, {kLeader, kFollower});
}

bool has_weak_acks(Of client) { return client.settings.text("acks") == "0" || client.settings.text("acks") == "1"; }

Evidence idempotence_conflict(Of client, In) {
  constexpr std::string_view kInFlight = "max.in.flight.requests.per.connection";
  const Settings& settings = client.settings;
  const bool is_needed = settings.text("enable.idempotence") == "true" || !settings.text("transactional.id").empty();
  const bool is_prevented = has_weak_acks(client) || settings.number("retries") == 0 ||
                            settings.number(kInFlight) > 5 || settings.text("enable.idempotence") == "false";
  return when_set(is_needed && is_prevented, settings,
                  {"enable.idempotence", "transactional.id", "acks", "retries", kInFlight});
}

Evidence short_delivery_timeout(Of client, In) {
  const Settings& settings = client.settings;
  const auto of = [&](std::string_view key, std::int64_t fallback) {
    return static_cast<double>(settings.number(key).value_or(fallback));
  };
  return when_set(of("delivery.timeout.ms", kNoLimit) < of("linger.ms", 5) + of("request.timeout.ms", 30'000), settings,
                  {"delivery.timeout.ms", "linger.ms", "request.timeout.ms"});
}

Evidence classic_keys_in_new_protocol(Of client, In) {
  const Settings& settings = client.settings;
  const bool has_classic_key = settings.has("session.timeout.ms") || settings.has("heartbeat.interval.ms") ||
                               settings.has("partition.assignment.strategy");
  return when_set(has_classic_key && settings.text("group.protocol") == "consumer", settings,
                  {"group.protocol", "session.timeout.ms", "heartbeat.interval.ms", "partition.assignment.strategy"});
}

Evidence session_timeout_out_of_range(Of client, In cluster) {
  const Evidence too_long = beyond(client, "session.timeout.ms", cluster, "group.max.session.timeout.ms", true);
  return too_long ? too_long : beyond(client, "session.timeout.ms", cluster, "group.min.session.timeout.ms", false);
}

Evidence rare_heartbeats(Of client, In) {
  const Settings& settings = client.settings;
  return when_set(settings.number("heartbeat.interval.ms").value_or(3000) >
                      settings.number("session.timeout.ms").value_or(45'000) / 3,
                  settings, {"heartbeat.interval.ms", "session.timeout.ms"});
}

// clang-format off
constexpr Rule kClusterRules[] = {
    {"missing-broker", error,
     [](Of, In c) { return when(!c.missing_brokers.empty(), fmt::format("brokers: {}", fmt::join(c.missing_brokers, ","))); },
     "These brokers have replicas and are not running.",
     "Start them, or run muir cluster remove-broker."},
    {"no-active-controller", error,
     [](Of, In c) { return when(c.lacks_active_controller, "no controller responds"); },
     "No leader is elected and no ISR changes, so acks=all fails wherever a replica has stopped.",
     "Start a majority of the controllers. If their disks are lost, see docs/operate/recovery.md."},
    {"missing-controller", warning,
     [](Of, In c) { return when(!c.missing_controllers.empty(), fmt::format("voters: {}", fmt::join(c.missing_controllers, ","))); },
     "These voters do not follow the active controller, so the quorum survives fewer failures.",
     "Start them, or replace them as docs/operate/recovery.md describes."},
    {"single-controller", warning,
     [](Of, In c) { return when(c.voter_count == 1 && c.broker_count >= 3, "voters: 1"); },
     "While the only controller is down, no leader is elected. If its disk fails, the metadata may be lost.",
     "Add two voters with kafka-metadata-quorum add-controller."},
    {"even-voters", warning,
     [](Of, In c) { return when(c.voter_count > 0 && c.voter_count % 2 == 0, fmt::format("voters: {}", c.voter_count)); },
     "This quorum survives no more failures than one with a voter less.",
     "Use three or five voters."},
    {"partial-racks", warning,
     [](Of, In c) { return when(c.rack_count > 0 && c.brokers_without_rack > 0,
                                fmt::format("brokers without a rack: {}", c.brokers_without_rack)); },
     "Replicas cannot be spread over racks reliably if only some brokers name theirs.",
     "Set broker.rack on every broker."},
    {"unbalanced", advice,
     [](Of, In c) { return when(c.unbalanced_bytes > 0, fmt::format("bytes to move: {}", c.unbalanced_bytes)); },
     "Some brokers hold much more than others, and their disks will be full first.",
     "Look at muir cluster balance --dry-run."},
    {"not-in-store", advice,
     [](Of, In c) { return when(!c.lost_by_restore.empty(), fmt::to_string(fmt::join(c.lost_by_restore, "; "))); },
     "A restore from the tiered store would not bring these back.",
     "docs/reference/state.md says what each kind needs: remote.storage.enable, or muir.tiered.secrets.key.file."},
    {"not-on-standby", advice,
     [](Of, In c) { return when(!c.lost_by_failover.empty(), fmt::to_string(fmt::join(c.lost_by_failover, "; "))); },
     "The standby does not copy these, so a failover would lose them.",
     "See docs/reference/state.md."},
};

constexpr Rule kBrokerRules[] = {
    {"offsets-topic-impossible", error,
     [](Of s, In c) { return c.has_offsets_topic ? Evidence() : needs_more_brokers(s, c, "offsets.topic.replication.factor"); },
     "__consumer_offsets cannot be created, so consumer groups wait forever.",
     "Add brokers, or lower offsets.topic.replication.factor."},
    {"transactions-topic-impossible", warning,
     [](Of s, In c) { return c.has_transactions_topic ? Evidence()
                                                      : needs_more_brokers(s, c, "transaction.state.log.replication.factor"); },
     "__transaction_state cannot be created, so transactional producers wait forever.",
     "Add brokers, or lower transaction.state.log.replication.factor and transaction.state.log.min.isr."},
    {"full-disk", warning,
     [](Of s, In) { return when(s.has_full_disk, "a disk is more than 85% full"); },
     "A full disk takes no more records.",
     "Lower the retention of large topics, add a disk, or run muir cluster balance."},
    {"different-retention", warning,
     [](Of s, In c) { return when(c.retentions.size() > 1 && !s.settings.values.empty(), retention_of(s.settings)); },
     "The brokers have different defaults. While the strictest one leads, it deletes records on all replicas.",
     "Give all brokers the same log.retention.* and log.cleanup.policy."},
    {"old-clients", advice,
     [](Of s, In) { return when(!s.problem.empty(), s.problem); },
     "These clients work here, but not with a broker of Apache Kafka 4, and their records may need a conversion.",
     "List them with muir connection old, and upgrade them or raise their protocol version."},
    {"different-clock", warning,
     [](Of s, In) { return when(std::abs(s.clock_error_seconds) > 60, fmt::format("its clock differs by {:+} s", s.clock_error_seconds)); },
     "While a broker with a wrong clock leads, records, offsets and transactions expire too early or too late.",
     "Synchronize the clocks of all brokers and of this machine by NTP."},
    {"temporary-directory", warning, in_temporary_directory,
     "The system deletes files in /tmp, at a reboot or by age.",
     "Stop the broker, move the directory, and change log.dirs."},
    {"default-single-replica", warning,
     [](Of s, In c) { return c.broker_count > 1 ? below(s, "default.replication.factor", 2) : Evidence(); },
     "Topics that are created without a replication factor have one replica.",
     "Set default.replication.factor=3, or 2 with two brokers."},
    {"no-controlled-shutdown", warning,
     [](Of s, In c) { return c.broker_count > 1 ? equals(s, "controlled.shutdown.enable", "false") : Evidence(); },
     "The broker stops before other brokers have taken over its partitions.",
     "Remove the setting."},
    {"no-authorizer", warning, open_without_authorizer,
     "The broker listens on the network, and every client that can connect may read, write and delete everything.",
     "Set authorizer.class.name, super.users and ACLs, as docs/secure/security.md describes."},
    {"mistyped-super-users", warning, mistyped_super_users,
     "This entry matches no client, so its users are not super users.",
     "Write principals such as User:admin;User:backup."},
    {"open-resources", warning,
     [](Of s, In) { return equals(s, "allow.everyone.if.no.acl.found", "true"); },
     "Every resource without an ACL is open to all users, and deleting the last ACL of one opens it.",
     "Create the ACLs that are needed, then remove the setting."},
    {"forgotten-throttle", warning, forgotten_throttle,
     "No reassignment is running. Replicas that are still listed as throttled catch up slowly after a restart.",
     "Delete both keys with muir config delete --broker ID. muir cluster balance removes those that it has set."},
    {"short-offsets-retention", warning,
     [](Of s, In) { return below(s, "offsets.retention.minutes", 1440); },
     "A group that is stopped for longer loses its offsets, and then skips or repeats records.",
     "Keep offsets at least as long as records; the default is 7 days."},
    {"no-undelete", advice,
     [](Of s, In c) { return c.broker_count > 1 ? below(s, "muir.undelete.retention.ms", 600'000) : Evidence(); },
     "A topic that is deleted by mistake cannot be brought back.",
     "Set muir.undelete.retention.ms=86400000 on all brokers and controllers."},
    {"automatic-topics", advice,
     [](Of s, In c) { return c.broker_count > 1 ? equals(s, "auto.create.topics.enable", "true") : Evidence(); },
     "A mistyped name creates a topic instead of an error.",
     "Set auto.create.topics.enable=false, and create topics explicitly."},
};

constexpr Rule kTopicRules[] = {
    {"offline-partitions", error,
     [](Of s, In) { return partitions(s.offline_partitions); },
     "These partitions have no leader, so they can be neither read nor written.",
     "Start their brokers. If their disks are lost, see docs/operate/recovery.md."},
    {"below-min-isr", error,
     [](Of s, In) { return partitions(s.partitions_below_minimum); },
     "These partitions have too few replicas in sync, so they accept no writes with acks=all.",
     "Start their brokers."},
    {"state-not-compacted", error,
     [](Of s, In) { return when_set((s.name == "__consumer_offsets" || s.name == "__transaction_state") &&
                                    s.settings.has("cleanup.policy") && s.settings.text("cleanup.policy") != "compact",
                                    s.settings, {"cleanup.policy"}); },
     "Retention deletes committed offsets or the state of transactions.",
     "Set cleanup.policy=compact."},
    {"under-replicated", warning,
     [](Of s, In) { return partitions(s.under_replicated_partitions); },
     "Some replicas are not in sync, so fewer failures are survived.",
     "Check that their brokers run, and look for full disks and throttles."},
    {"single-replica", warning,
     [](Of s, In c) { return when(s.replication_factor == 1 && c.broker_count > 1, "replicas: 1"); },
     "The topic is unavailable during each restart of a broker, and lost with one disk.",
     "Add replicas with kafka-reassign-partitions."},
    {"min-isr-too-high", warning,
     [](Of s, In) { return min_isr(s.replication_factor > 1 &&
                                   s.settings.number("min.insync.replicas") >= s.replication_factor, s); },
     "Producers with acks=all fail while a single broker is down, even for a restart.",
     "Use 3 replicas with min.insync.replicas=2."},
    {"min-isr-too-low", warning,
     [](Of s, In) { return min_isr(s.replication_factor >= 3 && s.settings.number("min.insync.replicas") == 1, s); },
     "When the followers lag, acks=all is satisfied by the leader alone, and its failure can lose those records.",
     "Set min.insync.replicas=2."},
    {"unclean-election", warning,
     [](Of s, In) { return s.replication_factor > 1 ? equals(s, "unclean.leader.election.enable", "true") : Evidence(); },
     "A replica that is behind may become the leader, which loses acknowledged records.",
     "Set unclean.leader.election.enable=false."},
    {"single-rack", warning,
     [](Of s, In c) { return c.rack_count > 1 ? partitions(s.single_rack_partitions) : Evidence(); },
     "All replicas of these partitions fail with one rack.",
     "Spread them with kafka-reassign-partitions."},
    {"upload-lag", warning, upload_lag,
     "Segments stay on the local disks until they are in the tiered store.",
     "Look for errors of the store in the leaders' logs, for upload quotas, and for a transaction that stays open."},
    {"short-segments", warning,
     [](Of s, In) { return below(s, "segment.ms", 60'000); },
     "Each partition creates more than a thousand segments a day, which slows starts and uses up inodes.",
     "Set segment.ms to an hour or more."},
    {"unlimited-retention", advice,
     [](Of s, In) { return when_set(s.settings.text("cleanup.policy") == "delete" && s.settings.number("retention.ms") == -1 &&
                                    s.settings.number("retention.bytes") == -1 && !s.name.starts_with("__") &&
                                    s.settings.text("remote.storage.enable") != "true",
                                    s.settings, {"retention.ms", "retention.bytes"}); },
     "The topic grows until the disk is full.",
     "Set retention.ms or retention.bytes, or cleanup.policy=compact."},
};

constexpr Rule kClientRules[] = {
    {"idempotence-conflict", error, idempotence_conflict,
     "Idempotence and transactions need acks=all, retries, and at most 5 requests in flight. The producer does not start.",
     "Remove acks, retries and max.in.flight.requests.per.connection, and do not disable idempotence."},
    {"malformed-value", error,
     [](Of s, In) { return when(!s.problem.empty(), s.problem); },
     "In a properties file, quotes, units and comments are a part of the value. The client rejects or misreads it.",
     "Write only the value after the equals sign, and comments on lines of their own."},
    {"short-delivery-timeout", error, short_delivery_timeout,
     "The Java producer does not start unless delivery.timeout.ms is at least linger.ms plus request.timeout.ms.",
     "Raise delivery.timeout.ms."},
    {"long-transaction-timeout", error,
     [](Of s, In c) { return beyond(s, "transaction.timeout.ms", c, "transaction.max.timeout.ms", true); },
     "The brokers refuse the producer with INVALID_TRANSACTION_TIMEOUT.",
     "Lower transaction.timeout.ms, or raise the limit of the brokers."},
    {"session-timeout", error, session_timeout_out_of_range,
     "The brokers refuse the consumer with INVALID_SESSION_TIMEOUT.",
     "Choose a session.timeout.ms within the limits of the brokers."},
    {"classic-group-keys", error, classic_keys_in_new_protocol,
     "With group.protocol=consumer the brokers decide these settings, and the consumer does not start.",
     "Remove them. Set group.remote.assignor, or configure the group with muir config set --group."},
    {"weak-acks", warning,
     [](Of s, In) { return when_set(has_weak_acks(s), s.settings, {"acks"}); },
     "Records that count as sent are lost when their leader fails.",
     "Set acks=all."},
    {"no-idempotence", warning,
     [](Of s, In) { return equals(s, "enable.idempotence", "false"); },
     "A retry can store records twice, or in another order.",
     "Set enable.idempotence=true."},
    {"no-retries", warning,
     [](Of s, In) { return below(s, "retries", 1); },
     "Each change of a leader fails the records that are under way.",
     "Remove retries, and limit the wait with delivery.timeout.ms."},
    {"no-batching", warning,
     [](Of s, In) { return below(s, "batch.size", 1024); },
     "Nearly every record is a batch of its own, which costs throughput and disk space.",
     "Remove batch.size, or set it to 16384 or more."},
    {"large-requests", warning,
     [](Of s, In c) { return beyond(s, "max.request.size", c, "message.max.bytes", true); },
     "The producer accepts records that the brokers refuse with MESSAGE_TOO_LARGE, unless the topic has a higher limit.",
     "Lower max.request.size, or set max.message.bytes for the topic."},
    {"rare-heartbeats", warning, rare_heartbeats,
     "One or two late heartbeats remove the consumer from its group, which then rebalances.",
     "Set heartbeat.interval.ms to a third of session.timeout.ms or less."},
    {"single-bootstrap-server", advice,
     [](Of s, In c) { return when_set(c.broker_count > 1 && split_list(s.settings.text("bootstrap.servers")).size() == 1,
                                      s.settings, {"bootstrap.servers"}); },
     "Unless this name leads to several brokers, the client cannot start while that one is down.",
     "List three brokers."},
    {"readable-password", warning,
     [](Of s, In) { return when_set(s.settings.text("security.protocol") == "sasl_plaintext" &&
                                    (s.settings.text("sasl.mechanism") == "plain" ||
                                     s.settings.text("sasl.mechanism") == "oauthbearer"),
                                    s.settings, {"security.protocol", "sasl.mechanism"}); },
     "The password or the token crosses the network unencrypted.",
     "Use security.protocol=SASL_SSL."},
    {"unchecked-host", warning,
     [](Of s, In) { const Evidence of_java = equals(s, "ssl.endpoint.identification.algorithm", "");
                    return of_java ? of_java : equals(s, "ssl.endpoint.identification.algorithm", "none"); },
     "Any holder of a certificate from the same authority can pose as a broker.",
     "Set it to https, and put the brokers' host names into their certificates."},
    {"unused-rack", advice,
     [](Of s, In c) { return when_set(!s.settings.text("client.rack").empty() && !c.broker.values.empty() &&
                                      c.broker.text("replica.selector.class").empty(), s.settings, {"client.rack"}); },
     "The brokers have no replica selector, so the consumer reads from leaders in any rack.",
     "Set replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector on the brokers."},
};

const Rule kTenantRules[] = {
    {"tenant-problem", error,
     [](Of s, In) { return when(!s.problem.empty(), s.problem); },
     "The brokers reject the clients of the tenant, or their records.",
     "Raise the limit or correct the setting that the finding names with muir tenant alter, or restore the key that it names."},
    {"shared-trust", error,
     [](Of s, In) { return when(!s.shared_trust.empty(), s.shared_trust); },
     "Nothing tells the clients of these tenants apart. Muir 0.3.0 lets them use both, and later releases reject them.",
     kSharedTrustRemedy},
    {"unenforced-acls", warning,
     [](Of s, In) { return when(s.has_unenforced_acls, "it has ACLs, but no super.users"); },
     "Every client of the tenant has full access to it, whatever its ACLs say.",
     "Set its super.users, or acls.enable=false if that is intended."},
    {"open-tenant", advice,
     [](Of s, In) { return when(s.is_open && !s.has_unenforced_acls, "no super.users"); },
     "Every client of the tenant has full access to it, and it cannot create ACLs.",
     "Set its super.users, or acls.enable=false if that is intended."},
    {"unlimited-tenant", advice,
     [](Of s, In) { return when(s.is_unlimited, "no limit, and no rule for topics"); },
     "The tenant can fill the disks, and use the network and the connections of all others.",
     "Run muir tenant alter NAME --recommended, or set limits of your own."},
};

constexpr Rule kLinkRules[] = {
    {"link-problem", error,
     [](Of s, In) { return when(s.state == "failing", s.problem); },
     "The link does not copy everything, or cannot be switched.",
     "Look at muir link status NAME."},
    {"late-records", error,
     [](Of s, In) { return when(s.state == "source written", s.problem); },
     "The source has records from after the promotion, which this cluster lacks.",
     "Move the remaining clients, and close the source. muir link report NAME has the offsets where the copies ended."},
    {"link-behind", warning,
     [](Of s, In) { return s.state == "paused" ? Evidence(s.state) : when(s.state == "behind", s.problem); },
     "A failover loses what is not copied, and the source may delete records before they are copied.",
     "Resume the link, or raise its max.bytes.per.second and its quota at the source."},
};

constexpr Rule kGroupRules[] = {
    {"group-behind", warning,
     [](Of s, In) { return when(s.state == "behind" || s.state == "not ready", s.problem); },
     "The group has members, and they are stuck or too slow.",
     "muir group describe NAME shows the partitions and their consumers."},
};
// clang-format on

}  // namespace

std::string Settings::text(std::string_view key) const {
  const auto found = values.find(key);
  return found == values.end() ? "" : to_lower(trim(found->second));
}

std::optional<std::int64_t> Settings::number(std::string_view key) const {
  return parse_number<std::int64_t>(text(key));
}

std::span<const Rule> rules_for(Subject::Kind kind) {
  if (kind == Subject::Kind::cluster) return kClusterRules;
  if (kind == Subject::Kind::group) return kGroupRules;
  if (kind == Subject::Kind::broker) return kBrokerRules;
  if (kind == Subject::Kind::topic) return kTopicRules;
  if (kind == Subject::Kind::tenant) return kTenantRules;
  if (kind == Subject::Kind::link) return kLinkRules;
  return kClientRules;
}

std::vector<Finding> apply_rules(const std::vector<Subject>& subjects, const ClusterFacts& cluster) {
  std::vector<Finding> findings;
  std::map<std::pair<std::string_view, std::string>, std::size_t> positions;  // By rule and evidence.
  for (const Subject& subject : subjects) {
    for (const Rule& rule : rules_for(subject.kind)) {
      const Evidence evidence = rule.check(subject, cluster);
      if (!evidence) continue;
      const auto [position, is_new] = positions.try_emplace({rule.id, *evidence}, findings.size());
      if (is_new) findings.push_back({&rule, subject.kind, *evidence, {}});
      findings[position->second].subjects.push_back(subject.name);
    }
  }
  std::ranges::stable_sort(findings, {},
                           [](const Finding& one) { return std::pair(one.rule->severity, one.rule->id); });
  return findings;
}

std::string retention_of(const Settings& broker) {
  std::int64_t minutes = broker.number("log.retention.hours").value_or(0) * 60;
  minutes = broker.number("log.retention.minutes").value_or(minutes);
  return fmt::format("log.retention.ms={}, log.retention.bytes={}, log.cleanup.policy={}",
                     std::max<std::int64_t>(broker.number("log.retention.ms").value_or(minutes * 60'000), -1),
                     broker.text("log.retention.bytes"), broker.text("log.cleanup.policy"));
}

}  // namespace muir::server::doctor
