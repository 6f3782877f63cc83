#include "server/broker/registry/loaded_registry.h"

#include "server/metadata/publishing/metadata_cache.h"
#include "server/runtime/log.h"
#include "server/runtime/log_rate_limiter.h"
#include "server/runtime/pool.h"
#include "server/runtime/troubles.h"
#include "server/runtime/yield_to_loop.h"
#include "server/tenancy/quota/client_quota_manager.h"
#include "server/tenancy/quota/tenant_budget.h"
#include "server/tenancy/tenant/tenant_cache.h"
#include "wire/base/text.h"

namespace muir::server {

namespace {

// The short time-out ends a catch_up() after each fetch, whose records are then applied on the pool.
constexpr TopicReplay::Settings kSchemasReplay{
    .absence_max = std::chrono::minutes{30}, .timeout = Instant::duration::zero(), .needs_true_end = true};

}  // namespace

std::shared_ptr<const Tenant> tenant_of_topic(const Services& services, std::string_view topic) {
  const TenantSet* const tenants = services.tenants == nullptr ? nullptr : services.tenants->current();
  return tenants == nullptr ? nullptr : tenants->owner_of(topic);
}

LoadedRegistry::LoadedRegistry(const Services& services, ClusterClient& client, TaskGroup& tasks,
                               const std::string& topic)
    : services_(services), client_(client), tasks_(tasks), replay_(services.clock, *this, {topic}, kSchemasReplay) {}

LoadedRegistry::~LoadedRegistry() { troubles().clear(Job::schema_registry, topic()); }

std::size_t LoadedRegistry::bytes_max() const {
  const auto tenant = tenant_of_topic(services_, topic());
  return static_cast<std::size_t>(std::min(services_.config.number("muir.schema.registry.max.bytes"),
                                           tenant ? state_bytes_max(tenant->settings().limits) / 4 : INT64_MAX));
}

Task<void> LoadedRegistry::run_for_owner(std::function<void()> work) const {
  const auto tenant = tenant_of_topic(services_, topic());
  const auto budget = tenant ? services_.quotas.budget_of(*tenant) : nullptr;
  const auto time = co_await services_.request_pool.run_for(budget.get(), std::move(work));
  if (budget) budget->charge(time, services_.clock.now());
}

std::string LoadedRegistry::problem_with_topic() const {
  const MetadataImage& image = *services_.metadata.image();
  const TopicImage* const found = image.topics.find(StoredTopicView(topic()));
  if (found == nullptr) return "";
  if (found->partitions.size() != 1) return "The topic _schemas must have one partition";
  return has_topic_setting(image, topic(), "cleanup.policy", "compact")
             ? ""
             : "The topic _schemas needs cleanup.policy=compact, or its schemas expire";
}

CallResult<> LoadedRegistry::apply(std::string_view key, std::optional<ByteView> value) {
  if (key.find("keytype") != std::string_view::npos)
    fetched_.push_back({std::string(key), value ? std::optional<std::string>(as_text(*value)) : std::nullopt});
  return {};
}

void LoadedRegistry::reset() {
  fetched_.clear();
  state_ = {};
  is_changed_ = true;
}

// Clients can write to the topic themselves.
bool LoadedRegistry::is_overloaded(std::size_t limit) const {
  return state_.memory_bytes() > 2 * limit || state_.work_done() > 10 * limit;
}

Task<RegistryResult<>> LoadedRegistry::catch_up() {
  const ClusterClient::Leader leader = client_.leader_of(replay_.partition());
  if (leader.node == kNoNode) co_return RegistryError{RegistryCode::no_leader, "The topic _schemas has no leader"};
  // A new leader may have other records: after an unclean election, or at the end of a link's drill.
  const ClusterClient::Leader before = std::exchange(leader_, leader);
  if (before.epoch != leader.epoch || before.topic_id != leader.topic_id) replay_.restart();
  const std::size_t limit = bytes_max();
  const std::function<void()> apply_fetched = [&] {
    for (; !fetched_.empty() && !is_overloaded(limit); fetched_.pop_front()) state_.apply(fetched_.front());
    is_changed_ = true;
  };
  for (bool is_complete = false; !is_complete || !fetched_.empty();) {
    if (is_overloaded(limit))
      co_return RegistryError{
          RegistryCode::store_failed,
          "The topic _schemas is too large. Raise muir.schema.registry.max.bytes, or the tenant's max.state.bytes"};
    if (!fetched_.empty()) {
      co_await run_for_owner(apply_fetched);
      continue;
    }
    const Offset from = replay_.end();
    const auto read = co_await replay_.catch_up(client_, Offset{0}, {});
    is_complete = read.has_value();
    if (!read && (replay_.end() == from || read.error().code != wire::ErrorCode::OFFSET_NOT_AVAILABLE)) {
      static thread_local LogRateLimiter limiter;
      if (limiter.admits(services_.clock.now()))
        log_warn("Failed to read schemas", field("topic", topic()), field("error", read.error().message));
      co_return RegistryError{RegistryCode::no_leader,
                              fmt::format("Failed to read the topic _schemas: {}", name(read.error().code))};
    }
  }
  if (!replay_.has_loaded(leader.topic_id))
    co_return RegistryError{RegistryCode::no_leader, "The topic _schemas was deleted"};
  if (std::exchange(is_changed_, false) || !last_.view)
    last_.view = std::make_shared<RegistryView>(
        RegistryView{state_, last_.view ? last_.view->parsed : std::make_shared<ParsedSchemas>(limit)});
  last_.topic_id = leader.topic_id;
  last_.end = replay_.end();
  co_return RegistryResult<>();
}

Task<void> LoadedRegistry::serve_waiting() {
  while (!waiting_.empty()) {
    ++rounds_;
    RegistryResult<> result = co_await catch_up();
    last_.is_fresh = std::move(result);
    const auto tenant = tenant_of_topic(services_, topic());
    charge_.try_set(tenant.get(), 0, StateUse::growth);
    charge_.set(state_.memory_bytes() + (last_.view ? last_.view->parsed->memory_bytes() : 0));
    // A tenant can cause these failures, and learns of them from its responses.
    const bool is_lasting = !last_.is_fresh && last_.is_fresh.error().code == RegistryCode::store_failed;
    if (!tenant)
      troubles().set(Job::schema_registry, topic(), is_lasting ? last_.is_fresh.error().message : problem_with_topic());
    for (TurnBudget budget; !waiting_.empty() && waiting_.front().first < rounds_;) {
      Sleep* const sleep = waiting_.front().second;
      waiting_.pop_front();
      sleep->wake();
      if (budget.is_spent(8)) co_await budget.next();
    }
  }
  is_reading_ = false;
}

Task<RegistryReading> LoadedRegistry::read(Instant::duration patience) {
  Sleep sleep(Shard::current()->timers(), services_.clock.now() + patience);
  const auto place = waiting_.emplace(waiting_.end(), rounds_, &sleep);
  if (!std::exchange(is_reading_, true)) tasks_.spawn("read schemas", serve_waiting());
  const bool has_timed_out = co_await sleep;
  if (has_timed_out) waiting_.erase(place);
  if (last_.topic_id != client_.leader_of(replay_.partition()).topic_id) last_.view = nullptr;
  RegistryReading reading = last_;
  if (has_timed_out || (reading.is_fresh && !reading.view))
    reading.is_fresh = RegistryError{RegistryCode::timed_out, "The topic _schemas was not read in time"};
  co_return reading;
}

}  // namespace muir::server
