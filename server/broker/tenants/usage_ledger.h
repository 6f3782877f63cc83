#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "server/broker/tenants/tenant_table.h"
#include "server/broker/tenants/usage_reading.h"
#include "wire/base/clock.h"

namespace muir::server {

// Follows the usage reports of all brokers, and turns them into the readings of __muir_usage (ADR 137).  Every broker
// has one, so any of them can take the next round.  Pure.  Owner: the UsageHistory.
class UsageLedger {
 public:
  static constexpr std::string_view kLastRoundNote = "round";
  static constexpr std::size_t kRemovedMax = 100'000;  // The removed tenants whose last reading is not stored yet.

  struct Now {
    Instant steady;
    std::int64_t wall = 0;
  };
  using Readings = std::map<std::string, UsageReading>;  // By `NAME/CLUSTER_ID`.

  struct Round {
    TenantRecords records() const;

    Readings readings;
    std::optional<RoundMark> mark;  // Absent for readings between two rounds.
    bool has_all = false;
  };

  UsageLedger(NodeId self, std::int64_t resolution_ms) : self_(self.value), resolution_(resolution_ms) {}

  // Costs what has changed, and a step for each tenant after a round.
  void observe(const TenantTable& table, const TenantTable::UsageNews& news, Now now);

  const std::optional<RoundMark>& last_round() const { return last_round_; }

  // Returns the note that tells the others which time this broker's clock has reached, unless the table has it.
  TenantRecords clock_note(const TenantTable& table, Now now) const;

  // Returns the mark of the round that is due by the clocks of most running brokers.
  std::optional<RoundMark> due_round(const TenantTable& table, Now now) const;
  // Returns whether no running broker with a lower id takes rounds.
  bool is_first_to_take_rounds(const TenantTable& table) const;
  Round take_round(const RoundMark& mark, Now now) const;

  // These return readings between two rounds.  An empty `name` selects all tenants.  They need a last_round().
  Round read_now(std::string_view name, Now now) const;
  Round read_deleted(Now now) const;  // Returns the unstored readings of deleted tenants.

  void note_stored(const Round& round);
  // Returns whether the history has the present totals of a deleted tenant.
  bool has_stored(const std::string& name, const TenantTable::Entry& entry) const;

 private:
  struct Account {
    bool is_stored() const;
    void advance(Instant now);

    std::string key;
    UsageReading present;  // Without times and means.
    std::optional<UsageReading> stored;
    std::optional<UsageTotals> at_start;  // Absent if the tenant was created after the start of this broker.
    std::array<double, 2> byte_ms{};      // From the last round until `advanced_at`.
    Instant advanced_at;
  };

  void observe_tenant(const std::string& name, const TenantTable& table, const TenantTable::UsageNews& news, Now now);
  std::int64_t next_time() const;
  std::int64_t time_between_rounds(Now now) const;
  UsageReading read(Account account, std::int64_t time, Instant now) const;

  const std::int32_t self_;
  const std::int64_t resolution_;
  std::map<std::string, Account, std::less<>> accounts_;  // By name.
  TenantNames deleted_;                                   // They may need a reading.
  Readings removed_;
  std::optional<RoundMark> last_round_;
  std::optional<RoundMark> own_round_;     // The last one that this process has stored.
  std::optional<Instant> observed_since_;  // The first call of observe() since the last round.
};

}  // namespace muir::server
