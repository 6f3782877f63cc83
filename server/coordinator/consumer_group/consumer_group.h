#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "server/coordinator/consumer_group/consumer_settings.h"
#include "server/coordinator/consumer_group/member.h"
#include "server/coordinator/machine/effects.h"
#include "server/metadata/image/metadata_image.h"

namespace muir::server::consumer {

// The settings, the metadata and the time for one command.
struct Context {
  const ConsumerSettings& settings;
  MetadataImagePtr image;
  std::uint64_t topics_version = 0;  // Differs whenever the topics of the image differ.  At least 1.
  Moment now;
};

// The epoch of a group.  It rises whenever the group needs a new assignment.
struct GroupEpoch {
  std::int32_t epoch = 1;
  std::int64_t topics_hash = 0;  // The hash of the subscribed topics in that epoch.

  GroupEpoch next(std::int64_t hash) const;
  bool operator==(const GroupEpoch&) const = default;
};

// The group epoch for which the targets of the members were computed.
struct TargetEpoch {
  std::int32_t epoch = 1;
  std::int64_t timestamp_ms = 0;  // Zero: the next assignment need not wait for its interval.

  bool operator==(const TargetEpoch&) const = default;
};

// The topics that match a regular expression.
struct ResolvedRegex {
  TopicNames topics;
  std::int64_t version = 0;  // The offset of the metadata image.
  std::int64_t timestamp_ms = 0;

  bool operator==(const ResolvedRegex&) const = default;
};

// Numbers by name.  A name whose number is zero is absent.
using Counts = std::map<std::string, std::ptrdiff_t, std::less<>>;
std::ptrdiff_t count_of(const Counts& counts, std::string_view name);
// Returns whether the name was added or removed.
bool add_count(Counts& counts, std::string_view name, std::ptrdiff_t by);

// The durable state of one consumer group, with indexes so that a heartbeat need not visit other members.  Only
// replayed records change it, in any order.  Owner: ConsumerGroups.
class ConsumerGroup {
 public:
  using Members = std::map<std::string, Member, std::less<>>;
  using Entry = Members::value_type;
  using Regexes = std::map<std::string, ResolvedRegex, std::less<>>;

  explicit ConsumerGroup(std::string_view id) : id_(id) {}

  const std::string& id() const { return id_; }
  const Members& members() const { return members_; }
  const Regexes& resolved_regexes() const { return resolved_; }

  // These return null if there is no such member or expression.
  const Entry* find(std::string_view member_id) const;
  const Entry* find_static(std::optional<std::string_view> instance_id) const;
  const ResolvedRegex* find_resolved(std::string_view regex) const;

  // Counts, for each topic, the members that name it and the expressions that match it.
  const Counts& topics() const { return topics_; }
  std::ptrdiff_t subscribers_of_regex(std::string_view regex) const { return count_of(regexes_, regex); }
  std::size_t classic_members() const { return classic_members_; }
  bool is_offered_by_all_classic_members(std::string_view protocol) const;

  // Returns whether the partition is assigned to a member, or a member has not yet confirmed its revocation.
  bool is_owned(const PartitionKey& partition) const { return owners_.contains(partition); }

  // Returns the assignor that most members request, after one of them has changed its request.
  Assignor preferred_assignor(const ConsumerSettings& settings, const std::optional<std::string>& from = {},
                              const std::optional<std::string>& to = {}) const;

  // Returns the present hash of topics().  It is computed again only after a change.
  std::int64_t topics_hash(const Context& context) const;

  // Returns Empty, Assigning, Reconciling or Stable.  Visits all members.
  std::string_view state() const;

  // --- changes.  The first three add the member if it does not exist.
  void set_metadata(std::string_view member_id, MemberMetadata metadata);
  void set_current(std::string_view member_id, CurrentAssignment current);
  void set_target(std::string_view member_id, std::optional<Partitions> target);
  void remove(std::string_view member_id);
  void set_resolved(std::string_view regex, std::optional<ResolvedRegex> resolved);

  GroupEpoch group_epoch;
  TargetEpoch target_epoch;
  bool has_partition_metadata = false;  // The log has a record that Kafka 4.0 wrote instead of the hash.

  bool operator==(const ConsumerGroup&) const = default;

 private:
  // A cache, which is no part of the state.
  struct KnownHash {
    std::uint64_t topics_version = 0;
    std::int64_t hash = 0;

    bool operator==(const KnownHash&) const { return true; }
  };

  Entry& get_or_create(std::string_view member_id);
  void count(const MemberMetadata& metadata, std::ptrdiff_t by);
  void count(const TopicNames& topics, std::ptrdiff_t by);
  void count(const CurrentAssignment& current, std::ptrdiff_t by);

  std::string id_;
  Members members_;
  Regexes resolved_;

  StaticMembers static_members_;
  Counts topics_, regexes_, assignors_, classic_protocols_;
  std::size_t classic_members_ = 0;
  // While a compacted log is loaded, a partition can have several owners, and an instance several members.
  std::map<PartitionKey, std::ptrdiff_t> owners_;
  mutable KnownHash known_hash_;
};

// Changes of a group's subscriptions that a command has decided.  The group shows them only after the command.
class SubscriptionChange {
 public:
  // `group` outlives this.
  explicit SubscriptionChange(const ConsumerGroup& group) : group_(group) {}

  // Adds a subscription if `by` is 1, and removes it if `by` is -1.
  void add(const MemberMetadata& member, std::ptrdiff_t by);
  void add(const TopicNames& topics, std::ptrdiff_t by);

  // Returns the regular expressions that lose their last member.
  std::vector<std::string_view> unused_regexes() const;

  // Returns the hash of the topics that the group reads after the change.
  std::int64_t topics_hash(const Context& context) const;

 private:
  const ConsumerGroup& group_;
  Counts topics_, regexes_;
};

}  // namespace muir::server::consumer
