#include "server/coordinator/host/state_ledger.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/metadata/state/internal_topics.h"
#include "server/replica/partitions/partition.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "wire/schema/share_update_key.h"

namespace muir::server {
namespace {

constexpr std::chrono::milliseconds kTenantLookupInterval{250};
constexpr std::int64_t kBatchHeaderBytes = 61;

StateTopicKind state_topic_kind_of(const Partition& partition) {
  if (partition.id().topic == kOffsetsTopic) return StateTopicKind::groups;
  return partition.id().topic == kTransactionStateTopic ? StateTopicKind::transactions : StateTopicKind::shares;
}

// Returns about what a new group needs beside its records.  Its first record needs less.
std::int64_t new_group_bytes(std::string_view id) { return 1024 + (4 * std::ssize(id)); }

// Returns the first record with this key.  Those of open transactions follow the committed one.
template <class Records>
auto first_with_key(Records& records, const StateKey& key) {
  return records.lower_bound(std::tuple(key.type, key.rest, kNoProducerId));
}

template <class Records, class Iterator>
bool is_at_key(const Records& records, Iterator at, const StateKey& key) {
  return at != records.end() && std::get<0>(at->first) == key.type && std::get<1>(at->first) == key.rest;
}

void log_state_rejection(std::string_view id, const StateAccount& account, std::string_view why, Instant now) {
  thread_local LogRateLimiter limiter;
  if (!limiter.admits(now)) return;
  log_warn("Rejected a change of a tenant's state", field("tenant", id.substr(0, id.find('_'))), field("why", why),
           field("max.state.bytes", account.bytes_max()), field("not_logged_before", limiter.left_out()));
}

}  // namespace

StateLedger::StateLedger(Shard& shard, const TenantCache& tenants, const Partition& partition,
                         const StateMachine& machine)
    : shard_(shard),
      tenants_(tenants),
      partition_(partition),
      machine_(machine),
      topic_(state_topic_kind_of(partition)) {}

// --- tenants

// measure() removes the account again if it stays empty.
StateAccount& StateLedger::account_of(std::string_view id) {
  const std::string_view prefix = tenant_prefix_in(id);
  auto found = accounts_.find(prefix);
  if (found == accounts_.end()) found = accounts_.try_emplace(std::string(prefix)).first;
  follow(prefix, found->second);
  return found->second;
}

void StateLedger::follow(std::string_view prefix, StateAccount& account) {
  if (!is_loaded_) return;
  const TenantSet* const tenants = tenants_.current();
  const TenantSet::TenantPtr tenant = tenants != nullptr ? tenants->owner_of(prefix) : nullptr;
  const storage::PartitionRegistration& placed = partition_.state().registration();
  account.follow(tenant.get(), hand_over_end_ ? 0 : std::ssize(placed.replicas) - std::ssize(placed.adding_replicas));
  if (!tenant) without_tenant_.emplace(prefix);
  if ((!tenant || hand_over_end_) && !is_armed())
    shard_.timers().arm(*this, shard_.clock().now() + kTenantLookupInterval);
}

// A coordinator can be loaded before this broker knows the tenants, or the newest of them.
void StateLedger::fired() {
  const TenantSet* const tenants = tenants_.current();
  if (tenants != nullptr && std::exchange(tenants_version_, tenants->version()) != tenants->version()) {
    for (const std::string& prefix : std::exchange(without_tenant_, {})) follow(prefix, accounts_.at(prefix));
  }
  if (hand_over_end_ && *hand_over_end_ <= shard_.clock().now()) {
    hand_over_end_.reset();
    for (auto& [prefix, account] : accounts_) follow(prefix, account);
  }
  if (!without_tenant_.empty() || hand_over_end_)
    shard_.timers().arm(*this, shard_.clock().now() + kTenantLookupInterval);
}

void StateLedger::loaded() {
  for (auto next = entities_.begin(); next != entities_.end();) measure(std::string((next++)->first));
  is_loaded_ = true;
  if (!accounts_.empty() && partition_.state().registration().replicas.size() > 1)
    hand_over_end_ = shard_.clock().now() + tenants_.hand_over_time();
  for (auto& [prefix, account] : accounts_) follow(prefix, account);
}

void StateLedger::imported(std::string_view id) {
  measure(id);
  const auto found = accounts_.find(tenant_prefix_in(id));
  if (found != accounts_.end()) found->second.grant_total();
}

void StateLedger::close() {
  is_closed_ = true;
  cancel();
  entities_.clear();
  accounts_.clear();
  pending_ids_.clear();
}

// --- counting

const StateLedger::Entity& StateLedger::find(std::string_view id) const {
  const auto found = entities_.find(id);
  return found != entities_.end() ? found->second : no_entity_;
}

StateLedger::Entity& StateLedger::find_or_add(std::string_view id) {
  const auto found = entities_.find(id);
  return found != entities_.end() ? found->second : entities_[std::string(id)];
}

void StateLedger::put(StateAccount& account, Entity& entity, KeptKey key, Kept kept) {
  const auto [record, is_new] = entity.records.try_emplace(std::move(key));
  if (!is_new && record->second.offset > kept.offset) return;  // A transaction has ended after a later commit.
  const RecordCost before = std::exchange(record->second, kept).cost;
  account.add({kept.cost.memory - before.memory, kept.cost.disk - before.disk});
  entity.memory_bytes += kept.cost.memory - before.memory;
}

StateLedger::Records::iterator StateLedger::erase(StateAccount& account, Entity& entity, Records::iterator record) {
  const RecordCost cost = record->second.cost;
  account.add({-cost.memory, -cost.disk});
  entity.memory_bytes -= cost.memory;
  return entity.records.erase(record);
}

// The updates of a share partition get no tombstone.  They count with its next snapshot.
bool StateLedger::is_kept(const StateKey& key) const {
  return topic_ != StateTopicKind::shares || key.type != wire::ShareUpdateKey::kApiKey;
}

void StateLedger::replay(const ReplayedRecord& record, bool is_live) {
  const auto key = StateKey::parse(topic_, record.key);
  if (is_closed_ || !key || tenant_prefix_in(key->id).empty()) return;
  StateAccount& account = account_of(key->id);
  Entity& entity = find_or_add(key->id);
  const RecordCost cost = cost_of_record(topic_, *key, record.value.value_or(ByteView()));
  if (is_live) account.note_write(cost.disk, !record.value, shard_.clock().now());
  if (!record.value) {
    for (auto at = first_with_key(entity.records, *key); is_at_key(entity.records, at, *key);)
      at = erase(account, entity, at);
  } else if (is_kept(*key)) {
    put(account, entity, {key->type, std::string(key->rest), record.producer_id}, {cost, record.offset});
    if (record.producer_id != kNoProducerId) pending_ids_[record.producer_id].emplace(key->id);
  }
  measure(key->id);
}

void StateLedger::replay_end_of_transaction(ProducerId producer, bool is_commit) {
  const auto pending = pending_ids_.extract(producer);
  if (pending.empty()) return;
  for (const std::string& id : pending.mapped()) {
    StateAccount& account = account_of(id);
    Entity& entity = find_or_add(id);
    for (auto at = entity.records.begin(); at != entity.records.end();) {
      const auto& [type, rest, writer] = at->first;
      if (writer == producer && is_commit) put(account, entity, {type, rest, kNoProducerId}, at->second);
      at = writer == producer ? erase(account, entity, at) : std::next(at);
    }
    measure(id);
  }
}

void StateLedger::measure(std::string_view id) {
  const std::string_view prefix = tenant_prefix_in(id);
  if (is_closed_ || prefix.empty()) return;
  StateAccount& account = account_of(id);
  Entity& entity = find_or_add(id);
  const std::int64_t more = static_cast<std::int64_t>(machine_.unlogged_bytes(id)) - entity.unlogged_bytes;
  entity.unlogged_bytes += more;
  entity.memory_bytes += more;
  account.add({more, 0});
  if (more != 0) follow(prefix, account);
  if (entity.memory_bytes == 0) entities_.erase(entities_.find(id));
  if (!account.is_empty()) return;
  accounts_.erase(accounts_.find(prefix));
  without_tenant_.erase(std::string(prefix));
}

// --- admission

// Only the last record of each key counts.  Timers write for several ids at once, and never add state then.
StateLedger::Growth StateLedger::growth_of(std::string_view id, const Effects& effects, ProducerId producer) const {
  const Records& kept = find(id).records;
  std::set<std::string_view> seen;
  Growth growth;
  for (auto record = effects.records.rbegin(); record != effects.records.rend(); ++record) {
    const auto key = StateKey::parse(topic_, record->key);
    if (!key || key->id != id || !is_kept(*key) || !seen.insert(as_text(record->key)).second) continue;
    const auto before = kept.find(std::tuple(key->type, key->rest, producer));
    if (before != kept.end() && topic_ == StateTopicKind::shares) continue;  // Acknowledgements are always stored.
    if (before != kept.end()) growth.bytes -= before->second.cost.memory;
    if (!record->value) continue;
    growth.bytes += cost_of_record(topic_, *key, *record->value).memory;
    if (!kept.empty() && key->rest.empty()) continue;  // A member that leaves can add a record of its group.
    growth.has_new_keys |= !is_at_key(kept, first_with_key(kept, *key), *key);
  }
  return growth;
}

// The group coordinator has already admitted the group of a share partition.
bool StateLedger::admits(std::string_view id, Growth growth) {
  const StateAccount& account = account_of(id);
  const Entity& entity = find(id);
  const bool is_new = entity.records.empty() && topic_ != StateTopicKind::shares;
  if (is_new && topic_ == StateTopicKind::groups) growth.bytes += new_group_bytes(id);
  const Instant now = shard_.clock().now();
  std::string_view why;
  if (growth.has_new_keys && !account.may_add_keys(is_new, now)) why = "too many deletions in the last day";
  if (!account.has_room(growth.bytes, entity.memory_bytes, is_new)) why = "too much state";
  if (!why.empty()) log_state_rejection(id, account, why, now);
  return why.empty();
}

// A member of a new classic group can get its response before the first record is admitted, so that counts here too.
bool StateLedger::has_room(std::string_view id, std::size_t bytes) {
  if (is_closed_ || tenant_prefix_in(id).empty()) return true;
  const bool is_new = find(id).records.empty();
  return admits(id, {static_cast<std::int64_t>(bytes) + (is_new ? new_group_bytes(id) : 0), is_new});
}

wire::ErrorCode StateLedger::admit(const Effects& effects, ProducerId producer, bool is_of_client) {
  const auto first = std::ranges::find_if(effects.records, [](const auto& record) { return record.value.has_value(); });
  if (is_closed_ || first == effects.records.end() || !effects.imported_ids.empty()) return wire::ErrorCode::NONE;
  const auto key = StateKey::parse(topic_, first->key);
  if (!key || tenant_prefix_in(key->id).empty()) return wire::ErrorCode::NONE;
  if (!effects.only_converts && !admits(key->id, growth_of(key->id, effects, producer)))
    return wire::ErrorCode::POLICY_VIOLATION;
  StateAccount& account = account_of(key->id);
  const Instant now = shard_.clock().now();
  if (is_of_client && !account.may_write(now)) {
    log_state_rejection(key->id, account, "too many writes", now);
    return wire::ErrorCode::COORDINATOR_NOT_AVAILABLE;
  }
  account.note_write(kBatchHeaderBytes, false, now);
  return wire::ErrorCode::NONE;
}

std::vector<std::string> StateLedger::nearly_full_prefixes() {
  std::vector<std::string> prefixes;
  for (auto& [prefix, account] : accounts_) {
    follow(prefix, account);
    if (account.is_nearly_full()) prefixes.push_back(prefix);
  }
  return prefixes;
}

std::chrono::milliseconds StateLedger::write_delay(std::string_view id) {
  const auto found = accounts_.find(tenant_prefix_in(id));
  return found != accounts_.end() ? found->second.write_delay(shard_.clock().now()) : std::chrono::milliseconds(0);
}

}  // namespace muir::server
