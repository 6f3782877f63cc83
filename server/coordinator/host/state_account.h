#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "server/coordinator/host/record_cost.h"
#include "server/tenancy/tenant/state_budget.h"
#include "wire/base/clock.h"

namespace muir::server {

// The state of one tenant in one partition of an internal topic, and the limits that apply to it.  While it has no
// tenant it only counts, and admits everything.  Owner: a StateLedger.
class StateAccount {
 public:
  StateAccount() = default;
  StateAccount(const StateAccount&) = delete;
  StateAccount& operator=(const StateAccount&) = delete;
  ~StateAccount() { report({}); }

  // Takes the usage and the present limits of `tenant`, which may be null, and reports the total to it.
  void follow(const Tenant* tenant, std::int64_t replicas);
  std::int64_t bytes_max() const { return bytes_max_; }

  // Changes the total.  The next follow() reports it.
  void add(RecordCost change);
  bool is_empty() const { return total_.memory == 0; }

  // Admits about the present total from now on, also above the limit.
  void grant_total();

  // Returns whether a group or transactional id that has `own_bytes` may have `bytes` more.
  bool has_room(std::int64_t bytes, std::int64_t own_bytes, bool is_new) const;
  // Returns whether its tenant has little room, and removing idle producers would not help.
  bool is_nearly_full() const;

  // --- the bytes that compaction has yet to remove
  void note_write(std::int64_t bytes, bool is_tombstone, Instant now);
  // Returns how long to delay the response to a command that has written records.
  std::chrono::milliseconds write_delay(Instant now) const;
  // Returns false if the delays do not keep the tenant at its rate, for example because it uses many connections.
  bool may_write(Instant now) const;
  // Returns false if the tenant has caused too many tombstones.  `is_new` as in has_room().
  bool may_add_keys(bool is_new, Instant now) const;

 private:
  void report(RecordCost total);
  double add_writes(std::int64_t bytes, Instant now) const;
  double add_tombstones(std::int64_t bytes, Instant now) const;

  std::shared_ptr<TenantUsage> usage_;
  std::int64_t bytes_max_ = 0;
  RecordCost total_;
  RecordCost reported_;
  std::int64_t granted_bytes_ = 0;  // Always admitted: it had about this much when it was loaded or its limit changed.
};

}  // namespace muir::server
