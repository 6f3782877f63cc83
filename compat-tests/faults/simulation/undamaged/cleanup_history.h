#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "compat-tests/faults/simulation/cluster/cluster.h"

namespace muir::simulation {

// The limits by which one broker removes records.  They follow Kafka's rules, not the product's code.
struct CleanupRule {
  static CleanupRule of(const Cluster& cluster, const std::string& topic, int broker);

  bool operator==(const CleanupRule&) const = default;
  // Returns whether retention may remove a record with this timestamp by `time`.
  bool expires(std::int64_t timestamp, Time time) const;

  bool compacts = false;
  bool deletes = false;
  bool limits_bytes = false;
  std::int64_t retention_ms = -1;
};

// Where an acknowledged record has to be in the end, unless compaction has replaced it.
enum class Promise : std::uint8_t { in_topic, in_topic_or_undeleted, none };

// The rules that the brokers may have applied to one topic, and when.
class CleanupHistory {
 public:
  CleanupHistory(Cluster& cluster, std::string topic) : cluster_(cluster), topic_(std::move(topic)) {}

  // Call it for each image of the cluster, and several times a second.
  void follow();

  Promise promise_for(std::int64_t timestamp, Time sent, Time acknowledged) const;
  // Returns whether no broker can still apply a rule with a retention.
  bool keeps_everything() const;
  // Returns the retention of the newest rule, or -1.
  std::int64_t retention_ms() const;

  bool may_be_compacted = false;
  bool may_have_expired = false;
  bool do_policies_differ = false;
  Time protected_since = kNever;

 private:
  // How a rule has come into force.
  enum class Cause : std::uint8_t { other, dynamic_change, change_of_file };

  struct Period {
    int broker = 0;
    CleanupRule rule;
    Cause cause = Cause::other;
    CleanupRule former;
    Time begin{};
    Offset replaced_at = kNoOffset;  // The broker applies the rule until it has this metadata.
    Time end = kNever;
  };

  void follow_rules(bool exists);
  Promise promise_during(const Period& period, std::int64_t timestamp, Time acknowledged) const;

  Cluster& cluster_;
  const std::string topic_;
  std::vector<Period> periods_;
  server::MetadataImagePtr image_;
  std::map<int, Settings> files_;
  Time last_return_ = -1h;  // The whole topic was last undeleted at this time.
  std::size_t undeleted_topics_ = 0;
};

}  // namespace muir::simulation
