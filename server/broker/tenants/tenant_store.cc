#include "server/broker/tenants/tenant_store.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/digest.h"
#include "server/broker/tenants/access_decision.h"
#include "server/metadata/internal_topics.h"
#include "server/replica/partitions/same_payer.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/runtime/troubles.h"
#include "server/runtime/yield_to_loop.h"
#include "server/tenancy/tenant/state_budget.h"
#include "storage/log/state_records.h"
#include "wire/codec/base64.h"
#include "wire/record/batch_builder.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kPatience{10};
constexpr std::chrono::milliseconds kRetryPause{50};
constexpr std::chrono::milliseconds kPollPause{2};
constexpr std::chrono::seconds kQuietFailures{5};  // Reads fail for a moment whenever the leader changes.
constexpr std::size_t kBatchBytes = 512 << 10;
constexpr std::size_t kDecompressedBytesMax = 16 << 20;
constexpr std::size_t kSecretBytes = 32;

// After so long without a read, compaction may have removed tombstones that this broker has not seen.
constexpr std::chrono::hours kAbsenceMax{12};

Task<void> show(TenantCache& cache, std::shared_ptr<const TenantSet> set) {
  cache.publish(std::move(set));
  co_return;
}

Result<std::vector<OwnedBytes>> to_batches(const TenantRecords& records, std::int64_t timestamp) {
  std::vector<OwnedBytes> batches;
  wire::BatchBuilder builder({});
  for (const TenantRecord& record : records) {
    wire::NewRecord added{.timestamp = timestamp, .key = as_bytes(record.key)};
    if (record.value) added.value = as_bytes(*record.value);
    if (const auto fits = builder.append(added); !fits) return fits.error();
    if (builder.size_bytes() < kBatchBytes && &record != &records.back()) continue;
    auto batch = builder.build();
    if (!batch) return batch.error();
    batches.push_back(std::move(*batch));
    builder.restart({});
  }
  return batches;
}

ServingBrokers serving_brokers(const MetadataImage& cluster, const std::vector<std::string>& listeners, NodeId self) {
  ServingBrokers brokers{.self = self.value, .running = {self.value}};
  for (const auto& [id, unused] : cluster.cluster.brokers()) {
    const BrokerRegistration& broker = *cluster.cluster.broker(id);
    const auto is_open = [&broker](const std::string& name) { return broker.listener(name) != nullptr; };
    if (id != self && std::ranges::any_of(listeners, is_open))
      (broker.is_fenced ? brokers.stopped : brokers.running).insert(id.value);
  }
  return brokers;
}

// A broker holds each record several times.
std::size_t access_bytes_max(const TenantTable::Entry& entry) {
  constexpr std::size_t kAccessBytesMin = 256 << 10;
  const std::int64_t state_bytes = entry.tenant ? state_bytes_max(entry.tenant->settings().limits) : 0;
  return std::clamp(static_cast<std::size_t>(state_bytes / 4), kAccessBytesMin, TenantStore::kAccessBytesMax);
}

bool has_room_for(const TenantTable::Entry& entry, const TenantRecords& records) {
  std::size_t count = 0, bytes = 0;
  for (const TenantRecord& record : records) {
    if (!record.value || is_superseded_credential(as_bytes(*record.value))) continue;  // A removal always fits.
    const auto old = entry.access_records.find(TenantKey::parse(record.key)->id);
    const bool is_new = old == entry.access_records.end();
    count += is_new ? 1 : 0;
    bytes += record.value->size() - (is_new ? 0 : std::min(old->second.size(), record.value->size()));
  }
  if (count > 0 && count + entry.access_records.size() > TenantStore::kAccessRecordsMax) return false;
  return bytes == 0 || bytes + entry.access_bytes() <= access_bytes_max(entry);
}

}  // namespace

// Ends the turn that take_turn() has given.
class TenantStore::Turn {
 public:
  Turn(TenantStore& store, const std::string& tenant) : store_(store), tenant_(tenant) {}
  Turn(const Turn&) = delete;
  Turn& operator=(const Turn&) = delete;
  ~Turn() { store_.changing_.erase(tenant_); }

 private:
  TenantStore& store_;
  const std::string& tenant_;
};

TenantStore::TenantStore(Dependencies dependencies, const NodeDialer& dialer)
    : dependencies_(dependencies),
      listeners_(tenant_listeners(dependencies.config)),
      shard_(dialer.shard()),
      topic_(dependencies.config.node_id, dependencies.config.inter_broker_listener_name, dependencies.metadata,
             dependencies.replicas, dialer),
      turn_key_(fmt::format("{}{}", TurnRecords::kKeyPrefix, dependencies.config.node_id.value)) {}

void TenantStore::stop() {
  pauses_.stop();
  topic_.close();
}

// --- following the topic

Task<void> TenantStore::run() {
  last_read_ = shard_.clock().now();
  bool has_warned = false;
  for (bool is_running = true; is_running;) {
    const auto read = co_await read_once();
    CpuAccount::leave();
    const Instant now = shard_.clock().now();
    troubles().set(Job::tenants, kTenantsTopic.name, read ? "" : read.error());
    if (read) {
      last_read_ = now;
      if (std::exchange(has_warned, false)) log_info("Reading the tenants again");
    } else if (now - last_read_ > kQuietFailures && !std::exchange(has_warned, true)) {
      log_warn(is_loaded_ ? "Failed to read changes of the tenants"
                          : "Failed to load the tenants: their clients are refused",
               field("topic", kTenantsTopic.name), field("why", read.error()));
    }
    is_running = co_await pauses_.sleep(read ? std::chrono::milliseconds(0) : kRetryPause);
  }
}

// Reads the topic again from its beginning.  The shards keep the old tenants until that is done.
void TenantStore::restart() {
  table_.clear();
  topic_id_ = topic_.id();
  read_end_ = published_end_ = Offset{0};
  is_loaded_ = false;
}

Task<BasicResult<void, std::string>> TenantStore::read_once() {
  if (topic_.id() != topic_id_ || (is_loaded_ && shard_.clock().now() - last_read_ > kAbsenceMax)) restart();
  const auto read = co_await topic_.read(read_end_, is_loaded_);
  if (!read) co_return read.error();
  if (read->is_out_of_range) {
    restart();
    const auto start = co_await topic_.list_offset(kEarliestTimestamp);
    if (start) read_end_ = *start;
    co_return std::string("the topic has lost records");
  }
  const auto applied = co_await apply(read->batches);
  if (!applied) co_return applied.error().message();
  // The state in the middle of the topic is outdated, or has only some settings of a tenant.
  if (read_end_ >= read->high_watermark || read->batches.empty()) co_await publish();
  co_return BasicResult<void, std::string>();
}

Task<Result<>> TenantStore::apply(ByteView batches) {
  TurnBudget budget;
  storage::StateRecords records(batches, kDecompressedBytesMax);
  while (const wire::RecordView* const record = records.next()) {
    const auto value = record->value ? std::optional(as_text(*record->value)) : std::nullopt;
    const std::string_view key = as_text(record->key.value_or(ByteView()));
    if (!changing_.empty()) enter_payer_of(key);
    if (key.starts_with(TurnRecords::kKeyPrefix)) turns_.apply(key, value.has_value(), shard_.clock().now());
    table_.apply(key, value);
    // Once the table is loaded, decisions use it together with the set that publish() takes from it.
    if (!is_loaded_ && budget.is_spent(2)) co_await budget.next();
  }
  read_end_ = std::max(read_end_, records.end_offset());
  co_return records.error() ? records.error() : ok();
}

// The request that waits for a record also pays for applying and publishing it.
void TenantStore::enter_payer_of(std::string_view key_text) const {
  const auto key = TenantKey::parse(key_text);
  const auto found = key ? changing_.find(key->tenant) : changing_.end();
  CpuAccount::enter(found == changing_.end() ? nullptr : found->second.get());
}

Task<void> TenantStore::publish() {
  table_.set_brokers(serving_brokers(*dependencies_.metadata.published(), listeners_, dependencies_.config.node_id));
  if (const auto set = table_.take_set()) {
    TenantCache& cache = dependencies_.cache;
    for (Shard* const shard : dependencies_.replicas.shards()) {
      const auto show_there = [&cache, &set] { return show(cache, set); };
      co_await call(*shard, show_there);
    }
    if (!is_loaded_) log_info("Loaded the tenants", field("tenants", set->all().size()));
  }
  published_end_ = read_end_;
  is_loaded_ = true;
}

// --- changes

Task<bool> TenantStore::pause_before(Instant deadline) {
  const SamePayer payer;
  if (shard_.clock().now() >= deadline) co_return false;
  co_return co_await pauses_.sleep(kPollPause);
}

// A batch may be appended twice, which changes nothing.
Task<Result<>> TenantStore::append(OwnedBytes batch, Instant deadline) {
  const SamePayer payer;
  auto end = co_await topic_.append(batch);
  while (!end) {
    const bool is_running = co_await pauses_.sleep(kRetryPause);
    if (!is_running || shard_.clock().now() >= deadline) {
      log_debug("Failed to write a change of the tenants", field("why", end.error()));
      co_return ReplicaErrc::request_timed_out;
    }
    end = co_await topic_.append(batch);
  }
  payer.enter();
  co_return co_await await_published(*end, deadline);
}

Task<Result<>> TenantStore::await_published(Offset end, Instant deadline) {
  while (published_end_ < end) {
    const bool has_time = co_await pause_before(deadline);
    if (!has_time) co_return ReplicaErrc::request_timed_out;
  }
  co_return ok();
}

Task<Result<>> TenantStore::write(TenantRecords records) {
  auto batches = to_batches(records, shard_.clock().wall_ms());
  if (!batches) co_return batches.error();
  for (OwnedBytes& batch : *batches) {
    const auto appended = co_await append(std::move(batch), shard_.clock().now() + kPatience);
    if (!appended) co_return appended;
  }
  co_return ok();
}

// The high watermark of a new leader can be too low for a moment, so only a record of our own shows the real end.
Task<Result<>> TenantStore::catch_up() { return write({{TenantKey{"", "barrier", ""}.to_string(), ""}}); }

Task<Result<>> TenantStore::read_to_end() {
  const Instant deadline = shard_.clock().now() + kPatience;
  for (bool is_running = true; is_running && shard_.clock().now() < deadline;) {
    const auto end = co_await topic_.list_offset(kLatestTimestamp);
    if (end) co_return co_await await_published(*end, deadline);
    is_running = co_await pauses_.sleep(kRetryPause);
  }
  co_return ReplicaErrc::request_timed_out;
}

Task<Result<>> TenantStore::take_turn_of_brokers(Instant deadline) {
  if (deadline <= shard_.clock().now()) co_return ReplicaErrc::request_timed_out;
  TenantRecords request(1, TenantRecord{turn_key_, ""});
  const auto written = co_await write(std::move(request));
  while (written && !turns_.is_turn_of(turn_key_, shard_.clock().now())) {
    const bool has_time = co_await pause_before(deadline);
    if (!has_time) co_return ReplicaErrc::request_timed_out;
  }
  co_return written;
}

Task<Result<>> TenantStore::take_turn(const std::string& tenant) {
  const Instant deadline = shard_.clock().now() + kPatience;
  const CpuAccountPtr payer(CpuAccount::current());
  while (!changing_.try_emplace(tenant, payer).second) {
    const bool is_running = co_await pauses_.sleep(kRetryPause);
    CpuAccount::enter(payer);
    if (!is_running || shard_.clock().now() >= deadline) co_return ReplicaErrc::request_timed_out;
  }
  co_return ok();
}

Task<ConfigResult<>> TenantStore::change(TenantChange change) {
  const ConfigError unavailable = invalid_request(
      fmt::format("Timed out while writing to the topic {}. It needs offsets.topic.replication.factor brokers when it "
                  "is created, and then a leader",
                  kTenantsTopic.name));
  const auto has_turn = co_await take_turn(change.name);
  if (!has_turn) co_return unavailable;
  const Turn turn(*this, change.name);
  const Instant deadline = shard_.clock().now() + kPatience;
  const auto local_turn = co_await operator_changes_.turn();
  const auto is_first = co_await take_turn_of_brokers(deadline);
  if (!is_first) co_return unavailable;
  const auto decided = decide_tenant_change(change, table_, *dependencies_.metadata.published(), dependencies_.config,
                                            wire::to_base64(auth::random_bytes(kSecretBytes)));
  TenantRecords records = decided ? *decided : TenantRecords();
  records.push_back({turn_key_, std::nullopt});
  const bool is_new = table_.find(change.name) == nullptr;
  const auto written = co_await write(std::move(records));
  if (!decided) co_return decided.error();
  if (decided->empty()) co_return ConfigResult<>();
  if (!written) co_return unavailable;
  log_info(is_new ? "Created tenant" : "Changed tenant", field("tenant", change.name));
  co_return ConfigResult<>();
}

Task<Result<KeptTexts>> TenantStore::change_access(std::string tenant, DecisionToMake decision,
                                                   ControllerRequest surroundings) {
  const auto has_turn = co_await take_turn(tenant);
  if (!has_turn) co_return has_turn.error();
  const Turn turn(*this, tenant);
  const auto caught_up = co_await catch_up();
  if (!caught_up) co_return caught_up.error();
  const TenantTable::Entry* entry = table_.find(tenant);
  if (entry == nullptr || entry->is_deleted()) co_return ReplicaErrc::policy_violation;
  MetadataImage access = entry->access;
  access.features = dependencies_.metadata.published()->features;
  Result<AccessDecision> decided = ReplicaErrc::request_timed_out;
  const auto decide = [&] { decided = decide_access(tenant, access, dependencies_.config, decision, surroundings); };
  co_await dependencies_.pool.run_paid(decide);
  if (!decided) co_return decided.error();
  entry = table_.find(tenant);
  if (entry == nullptr || !has_room_for(*entry, decided->records)) co_return ReplicaErrc::policy_violation;
  const auto written = co_await write(std::move(decided->records));
  if (!written) co_return written.error();
  co_return std::move(decided->texts);
}

}  // namespace muir::server
