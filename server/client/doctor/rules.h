#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

// The rules of `muir doctor`, without I/O: docs/reference/command-line.md.
namespace muir::server::doctor {

// The keys and values of a broker, a topic or a client.
struct Settings {
  std::map<std::string, std::string, std::less<>> values;

  bool has(std::string_view key) const { return values.contains(key); }
  std::string text(std::string_view key) const;                    // Trimmed and in lower case; empty if absent.
  std::optional<std::int64_t> number(std::string_view key) const;  // Nothing if it is absent or no number.
};

// What is known about the cluster as a whole.  A count of 0 is unknown.
struct ClusterFacts {
  std::int64_t broker_count = 0;  // With the missing ones.
  std::int64_t voter_count = 0;
  std::int64_t rack_count = 0;
  std::int64_t brokers_without_rack = 0;
  std::vector<std::int32_t> missing_brokers;
  std::vector<std::int32_t> missing_controllers;
  bool lacks_active_controller = false;
  bool has_reassignments = false;
  bool has_offsets_topic = false;
  bool has_transactions_topic = false;
  std::int64_t unbalanced_bytes = 0;         // The balancer would copy this many bytes.
  Settings broker;                           // One broker's settings.  The rules take the clients' limits from them.
  std::set<std::string> retentions;          // The result of retention_of() for each broker.
  std::vector<std::string> lost_by_restore;  // The names of kinds of state.
  std::vector<std::string> lost_by_failover;
};

// Describes the default retention of a broker.  Equal retentions have equal texts.
std::string retention_of(const Settings& broker);

// The input of a rule.  The members after `settings` describe a broker, a topic, a tenant, a link and a group.
struct Subject {
  enum class Kind : std::uint8_t { cluster, broker, topic, client, tenant, link, group };

  Kind kind = Kind::cluster;
  std::string name;
  Settings settings;
  bool has_full_disk = false;
  std::int64_t clock_error_seconds = 0;  // Against the median of the brokers and this machine.
  std::int64_t replication_factor = 0;   // The lowest of its partitions.
  std::int64_t offline_partitions = 0;
  std::int64_t partitions_below_minimum = 0;
  std::int64_t under_replicated_partitions = 0;
  std::int64_t single_rack_partitions = 0;  // They have several replicas, all in one rack.
  std::int64_t upload_lag_segments = 0;     // The largest of its partitions.
  std::string state = {};                   // That of the judgement of a link or a group, whose reason is in `problem`.
  std::string problem = {};
  std::string shared_trust = {};  // Names the issuer or CA that a tenant has in common with another one.
  bool is_unlimited = false;
  bool is_open = false;  // It does not enforce ACLs, and no setting says so.
  bool has_unenforced_acls = false;
};

enum class Severity : std::uint8_t {
  error,    // Something fails now.
  warning,  // Something will fail, or data can be lost.
  advice,   // It may be intended.
};

// What a rule has seen, such as "acks=1", or nothing if the subject is fine.  It never contains a secret.
using Evidence = std::optional<std::string>;

struct Rule {
  std::string_view id;
  Severity severity;
  Evidence (*check)(const Subject& subject, const ClusterFacts& cluster);
  std::string_view reason;
  std::string_view cure;
};

std::span<const Rule> rules_for(Subject::Kind kind);

struct Finding {
  const Rule* rule = nullptr;
  Subject::Kind kind = Subject::Kind::cluster;
  std::string evidence;
  std::vector<std::string> subjects;  // The names of all that have this evidence.
};

// Returns the findings, the most severe first.
std::vector<Finding> apply_rules(const std::vector<Subject>& subjects, const ClusterFacts& cluster);

}  // namespace muir::server::doctor
