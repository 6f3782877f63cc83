#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "server/coordinator/host/state_account.h"
#include "server/coordinator/machine/state_machine.h"
#include "server/runtime/shard.h"

namespace muir::server {

class Partition;
class TenantCache;

// Counts the state that tenants have in one partition of an internal topic, and decides whether a command may add to it
// (ADR 123).  It sees the records that the machine replays, and keeps the cost of the last one of each key.  An `id` is
// a group id or a transactional id; those without the prefix of a tenant are ignored.
// Owner: a StateMachinePartition, on its shard.
class StateLedger final : private Timer {
 public:
  // The arguments live until close().
  StateLedger(Shard& shard, const TenantCache& tenants, const Partition& partition, const StateMachine& machine);

  // --- called after the machine's functions of the same names.  Usage is reported from loaded() on.
  void replay(const ReplayedRecord& record, bool is_live);
  void replay_end_of_transaction(ProducerId producer, bool is_commit);
  void loaded();
  void imported(std::string_view id);

  // Counts the memory of `id` that is in no record again.
  void measure(std::string_view id);

  // Takes everything out of the usage of the tenants.  Later calls count nothing.
  void close();

  // As Effects::has_room.
  bool has_room(std::string_view id, std::size_t bytes);

  // Returns NONE if the records may be appended, and else the error for the client.  `producer` is that of their
  // transaction.  Only commands of clients are rejected for their rate.
  wire::ErrorCode admit(const Effects& effects, ProducerId producer, bool is_of_client);

  // As Effects::nearly_full_prefixes.
  std::vector<std::string> nearly_full_prefixes();

  // As StateAccount::write_delay().
  std::chrono::milliseconds write_delay(std::string_view id);

 private:
  struct Kept {
    RecordCost cost;
    Offset offset;
  };
  // The type and the rest of a key, and the producer whose open transaction has written it.
  using KeptKey = std::tuple<std::int16_t, std::string, ProducerId>;
  using Records = std::map<KeptKey, Kept, std::less<>>;

  // A group or a transactional id.
  struct Entity {
    Records records;
    std::int64_t unlogged_bytes = 0;
    std::int64_t memory_bytes = 0;  // Of both.
  };
  struct Growth {
    std::int64_t bytes = 0;
    bool has_new_keys = false;
  };

  void fired() override;
  StateAccount& account_of(std::string_view id);
  void follow(std::string_view prefix, StateAccount& account);
  const Entity& find(std::string_view id) const;
  Entity& find_or_add(std::string_view id);
  static void put(StateAccount& account, Entity& entity, KeptKey key, Kept kept);
  static Records::iterator erase(StateAccount& account, Entity& entity, Records::iterator record);
  bool is_kept(const StateKey& key) const;
  Growth growth_of(std::string_view id, const Effects& effects, ProducerId producer) const;
  bool admits(std::string_view id, Growth growth);

  Shard& shard_;
  const TenantCache& tenants_;
  const Partition& partition_;
  const StateMachine& machine_;
  const StateTopicKind topic_;
  const Entity no_entity_{};
  std::map<std::string, Entity, std::less<>> entities_;        // By id.
  std::map<std::string, StateAccount, std::less<>> accounts_;  // By prefix.
  std::map<ProducerId, std::set<std::string>> pending_ids_;    // The groups with offsets in each open transaction.
  std::set<std::string, std::less<>> without_tenant_;          // Prefixes.  The timer looks for their tenants.
  std::uint64_t tenants_version_ = 0;                          // Of its last attempt.
  std::optional<Instant> hand_over_end_;  // Until then the former leader may report the disk space.
  bool is_loaded_ = false;
  bool is_closed_ = false;
};

}  // namespace muir::server
