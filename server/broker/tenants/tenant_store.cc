#include "server/broker/tenants/tenant_store.h"

#include <algorithm>
#include <utility>

#include "auth/sasl/digest.h"
#include "server/broker/tenants/access_decision.h"
#include "server/broker/tenants/old_secrets.h"
#include "server/metadata/state/internal_topics.h"
#include "server/replica/partitions/same_payer.h"
#include "server/replica/partitions/special_timestamp.h"
#include "server/runtime/log.h"
#include "server/runtime/pool.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/state_budget.h"
#include "wire/codec/base64.h"
#include "wire/schema/alter_user_scram_credentials_request.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kPatience{10};
constexpr std::chrono::milliseconds kRetryPause{50};
constexpr std::chrono::milliseconds kPollPause{2};
constexpr std::chrono::seconds kQuietFailures{5};  // Reads fail for a moment whenever the leader changes.
constexpr std::size_t kSecretBytes = 32;
constexpr std::chrono::milliseconds kFetchWait{250};
constexpr std::chrono::seconds kCommitTimeout{3};
constexpr std::chrono::seconds kRequestTimeout{5};
constexpr std::int16_t kLastVersionWithNames = 12;

// Once the table is loaded, decisions use it together with the set that publish() takes from it.
// After a crash, a table without the last records would give removed access back.
constexpr TopicReplay::Settings kTenantReplay{
    .absence_max = std::chrono::hours{12}, .needs_true_end = true, .yields_when_loaded = false};

Task<void> show(TenantCache& cache, std::shared_ptr<const TenantSet> set) {
  cache.publish(std::move(set));
  co_return;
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
      client_(dependencies.replicas, dialer,
              {.self = dependencies.config.node_id,
               .listener = dependencies.config.inter_broker_listener_name,
               .image = [this] { return dependencies_.metadata.published(); },
               .timeout = kRequestTimeout,
               .origin = storage::AppendOrigin::coordinator,
               .produce_version_max = kLastVersionWithNames,
               .produces_to_fenced_leader = true}),
      replay_(shard_.clock(), *this, {kTenantsTopic.name}, kTenantReplay),
      turn_key_(fmt::format("{}{}", TurnRecords::kKeyPrefix, dependencies.config.node_id.value)) {}

void TenantStore::stop() {
  pauses_.stop();
  client_.close();
}

// --- following the topic

Task<void> TenantStore::run() {
  Instant last_read = shard_.clock().now();
  bool has_warned = false;
  for (bool is_running = true; is_running;) {
    const auto wait = is_loaded_ ? kFetchWait : std::chrono::milliseconds{0};
    const auto read = co_await replay_.catch_up(client_, kNoOffset, wait);
    if (read) co_await publish();
    CpuAccount::leave();
    const Instant now = shard_.clock().now();
    troubles().set(Job::tenants, kTenantsTopic.name, read.error().message);
    if (read) {
      last_read = now;
      if (std::exchange(has_warned, false)) log_info("Reading the tenants again");
    } else if (now - last_read > kQuietFailures && !std::exchange(has_warned, true)) {
      log_warn(is_loaded_ ? "Failed to read changes of the tenants"
                          : "Failed to load the tenants: their clients are refused",
               field("topic", kTenantsTopic.name), field("why", read.error().message));
    }
    is_running = co_await pauses_.sleep(read ? std::chrono::milliseconds(0) : kRetryPause);
  }
}

// The shards keep the old tenants until the topic has been read again.
void TenantStore::reset() {
  table_.clear();
  published_end_ = Offset{0};
  has_new_old_secrets_ = true;
  is_loaded_ = false;
}

CallResult<> TenantStore::apply(std::string_view key, std::optional<ByteView> value) {
  if (!changing_.empty()) enter_payer_of(key);
  if (key.starts_with(TurnRecords::kKeyPrefix)) turns_.apply(key, value.has_value(), shard_.clock().now());
  const auto text = value ? std::optional(as_text(*value)) : std::nullopt;
  has_new_old_secrets_ = has_new_old_secrets_ || supersedes_secret(table_, key, text);
  table_.apply(key, text);
  return {};
}

// The request that waits for a record also pays for applying and publishing it.
void TenantStore::enter_payer_of(std::string_view key_text) const {
  const auto key = TenantKey::parse(key_text);
  const auto found = key ? changing_.find(key->tenant) : changing_.end();
  CpuAccount::enter(found == changing_.end() ? nullptr : found->second.get());
}

Task<void> TenantStore::publish() {
  if (std::exchange(has_new_old_secrets_, false)) end_of_old_secrets_ = replay_.end();
  const MetadataImage& cluster = *dependencies_.metadata.published();
  ServingBrokers brokers = serving_brokers(cluster, listeners_, dependencies_.config.node_id);
  const bool is_one_stopping = std::ranges::any_of(
      brokers.running, [&](std::int32_t id) { return id != brokers.self && !cluster.cluster.is_active(NodeId{id}); });
  absences_.complete(brokers, is_one_stopping, shard_.clock().now(), dependencies_.cache.hand_over_time());
  table_.set_brokers(std::move(brokers));
  table_.follow_rates(shard_.clock().now(), dependencies_.cache.usage_interval());
  if (const auto set = table_.take_set()) {
    TenantCache& cache = dependencies_.cache;
    for (Shard* const shard : dependencies_.replicas.shards()) {
      const auto show_there = [&cache, &set] { return show(cache, set); };
      co_await call(*shard, show_there);
    }
    if (!is_loaded_) log_info("Loaded the tenants", field("tenants", set->all().size()));
  }
  published_end_ = replay_.end();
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
  for (;;) {
    OwnedBytes attempt = batch;  // An append on this broker changes its bytes.
    const auto end = co_await client_.produce(replay_.partition(), attempt, kCommitTimeout);
    payer.enter();
    if (end) co_return co_await await_published(*end, deadline);
    const bool is_running = co_await pauses_.sleep(kRetryPause);
    if (!is_running || shard_.clock().now() >= deadline) {
      log_debug("Failed to write a change of the tenants", field("why", end.error().message));
      co_return ReplicaErrc::request_timed_out;
    }
  }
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
    const auto end = co_await client_.list_offset(replay_.partition(), kLatestTimestamp);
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

Task<Result<ConfigResult<>>> TenantStore::change(TenantChange change) {
  const auto has_turn = co_await take_turn(change.name);
  if (!has_turn) co_return has_turn.error();
  const Turn turn(*this, change.name);
  const Instant deadline = shard_.clock().now() + kPatience;
  const auto local_turn = co_await operator_changes_.turn();
  const auto is_first = co_await take_turn_of_brokers(deadline);
  if (!is_first) co_return is_first.error();
  const auto decided = decide_tenant_change(change, table_, *dependencies_.metadata.published(), dependencies_.config,
                                            wire::to_base64(auth::random_bytes(kSecretBytes)));
  TenantRecords records = decided ? *decided : TenantRecords();
  records.push_back({turn_key_, std::nullopt});
  const bool is_new = table_.find(change.name) == nullptr;
  const auto written = co_await write(std::move(records));
  if (!decided) co_return ConfigResult<>(decided.error());
  if (decided->empty()) co_return ConfigResult<>();
  if (!written) co_return written.error();
  log_info(is_new ? "Created tenant" : "Changed tenant", field("tenant", change.name));
  co_return ConfigResult<>();
}

Task<Result<KeptTexts>> TenantStore::change_access(std::string tenant, DecisionToMake decision,
                                                   ControllerRequest surroundings, const DecisionToMake* second) {
  const bool changes_users = decision.request_if<wire::AlterUserScramCredentialsRequest>() != nullptr;
  std::optional<Turn> turn;
  if (!changes_users || surroundings.principal != nullptr) {  // A user cannot delay its removal by the operator.
    const auto has_turn = co_await take_turn(tenant);
    if (!has_turn) co_return has_turn.error();
    turn.emplace(*this, tenant);
  }
  if (!changes_users) {
    const auto caught_up = co_await catch_up();
    if (!caught_up) co_return caught_up.error();
    co_return co_await decide_and_write(tenant, decision, surroundings);
  }
  const SamePayer payer;
  const Instant deadline = shard_.clock().now() + kPatience;
  const auto local_turn = co_await operator_changes_.turn();
  payer.enter();
  const auto is_first = co_await take_turn_of_brokers(deadline);
  if (!is_first) co_return is_first.error();
  auto texts = co_await decide_and_write(tenant, decision, surroundings);
  if (texts && second != nullptr) texts = co_await decide_and_write(tenant, *second, surroundings);
  TenantRecords end_of_turn(1, TenantRecord{turn_key_, std::nullopt});
  [[maybe_unused]] const auto ended = co_await write(std::move(end_of_turn));  // Otherwise it expires.
  co_return texts;
}

Task<Result<KeptTexts>> TenantStore::decide_and_write(const std::string& tenant, DecisionToMake decision,
                                                      ControllerRequest surroundings) {
  const TenantTable::Entry* entry = table_.find(tenant);
  if (entry == nullptr || entry->is_deleted()) co_return ReplicaErrc::policy_violation;
  if (surroundings.permissions != nullptr && !surroundings.permissions->hold_in(entry->access))
    co_return ReplicaErrc::policy_violation;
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
