#include "server/broker/telemetry/client_telemetry.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <set>

#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::chrono::milliseconds kLifetimeMin{60'000};
constexpr int kIntervalsOfLifetime = 3;
constexpr std::size_t kClientIdBytesMax = 256;
constexpr std::size_t kPrincipalBytesMax = 1024;
constexpr std::size_t kInstanceBytes = 384;  // The memory of each, without its texts.
constexpr std::size_t kSeriesBytes = 144;
constexpr std::chrono::milliseconds kInstanceSweepInterval{100};

std::string as_name(std::string_view text) {
  const auto is_allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  std::string name(text);
  std::ranges::replace_if(name, [&](char c) { return !is_allowed(c); }, '_');
  return name;
}

// The prefix keeps clients from writing the broker's own metrics.
std::string metric_name(std::string_view name) {
  constexpr std::string_view kOfKafka = "org.apache.kafka.";
  return "kafka_client_" + as_name(name.starts_with(kOfKafka) ? name.substr(kOfKafka.size()) : name);
}

// Leaves out attributes whose names are invalid, reserved by Prometheus, or taken.
Labels labels_of(const ClientTelemetry::Client& client, const ClientDataPoint& point) {
  Labels labels{{"client_instance_id", client.instance_id.to_string()},
                {"principal", std::string_view(client.principal).substr(0, kPrincipalBytesMax)},
                {"client_id", std::string_view(client.client_id).substr(0, kClientIdBytesMax)}};
  std::set<std::string> taken{"client_instance_id", "principal", "client_id", "instance", "job"};
  if (client.tenant != nullptr) {
    labels = labels.with("tenant", client.tenant->name());
    taken.insert("tenant");
  }
  for (const auto& [key, value] : point.attributes) {
    const std::string name = as_name(key);
    const bool begins_with_letter = !name.empty() && name.front() > '9' && name.front() != '_';
    if (begins_with_letter && taken.insert(name).second) labels = labels.with(name, value);
  }
  return labels;
}

std::size_t scope_bytes_max(const Tenant* tenant) {
  if (tenant == nullptr) return std::numeric_limits<std::size_t>::max();
  const std::int64_t part = state_bytes_max(tenant->settings().limits) / ClientTelemetry::kTenantStateDivisor;
  return static_cast<std::size_t>(std::min(part, ClientTelemetry::kTenantBytesMax));
}

}  // namespace

void ClientTelemetry::Scope::grow(Instance& instance, std::size_t more_bytes) {
  instance.bytes += more_bytes;
  bytes += more_bytes;
  charge.set(bytes);
}

void ClientTelemetry::Scope::forget(std::map<Key, Instance>::iterator instance) {
  series -= instance->second.series.size();
  bytes -= instance->second.bytes;
  charge.set(bytes);
  by_last_use.erase(instance->second.in_order);
  instances.erase(instance);
}

void ClientTelemetry::Scope::forget_expired(Instant now) {
  for (auto next = instances.begin(); next != instances.end();) {
    const auto instance = next++;
    if (instance->second.expires_at <= now) forget(instance);
  }
}

ClientTelemetry::Scope& ClientTelemetry::scope_of(const Client& client) {
  if (client.tenant == nullptr) return scopes_[""];
  Scope& scope = scopes_[client.tenant->name()];
  if (scope.cluster_id != client.tenant->cluster_id()) {
    scope = Scope{.cluster_id = client.tenant->cluster_id()};
    scope.charge.try_set(client.tenant, 0, StateUse::cache);
  }
  return scope;
}

// Frees the memory of silent and deleted tenants, also if nobody reads the metrics.
void ClientTelemetry::sweep_next_scope(Instant now) {
  if (now < next_sweep_ || scopes_.empty()) return;
  next_sweep_ = now + kInstanceSweepInterval;
  auto scope = scopes_.upper_bound(last_swept_);
  if (scope == scopes_.end()) scope = scopes_.begin();
  last_swept_ = scope->first;
  scope->second.forget_expired(now);
  if (scope->second.instances.empty()) scopes_.erase(scope);
}

// A changed subscription lets the client ask and push at once.
ClientTelemetry::Instance& ClientTelemetry::touch(const Client& client, Instant now) {
  sweep_next_scope(now);
  Scope& scope = scope_of(client);
  auto& instances = scope.instances;
  const Key key{client.instance_id, client.principal};
  auto found = instances.find(key);
  if (found != instances.end() &&
      (found->second.subscription_id != client.subscription.id || found->second.expires_at <= now)) {
    scope.forget(std::exchange(found, instances.end()));
  }
  if (found == instances.end()) {
    const std::size_t bytes = kInstanceBytes + 2 * client.principal.size();
    const std::size_t bytes_max = scope_bytes_max(client.tenant);
    while (instances.size() == kClientsMax || (!instances.empty() && scope.bytes + bytes > bytes_max))
      scope.forget(instances.find(scope.by_last_use.front()));
    found = instances.emplace(key, Instance{.subscription_id = client.subscription.id}).first;
    found->second.in_order = scope.by_last_use.insert(scope.by_last_use.end(), key);
    scope.grow(found->second, bytes);
  }
  Instance& instance = found->second;
  scope.by_last_use.splice(scope.by_last_use.end(), scope.by_last_use, instance.in_order);
  instance.expires_at = now + std::max(kLifetimeMin, kIntervalsOfLifetime * client.subscription.interval);
  return instance;
}

ErrorCode ClientTelemetry::admit_subscription_request(const Client& client, Instant now) {
  const std::lock_guard lock(mutex_);
  Instance& instance = touch(client, now);
  const auto last = std::max(instance.asked_at, instance.pushed_at);
  const bool is_early = last && now - *last < client.subscription.interval;
  if (is_early && !instance.must_ask_again) return ErrorCode::THROTTLING_QUOTA_EXCEEDED;
  if (!is_early) instance.asked_at = now;
  instance.must_ask_again = false;
  return ErrorCode::NONE;
}

ErrorCode ClientTelemetry::admit_push(const Client& client, const Push& push, Instant now) {
  const std::lock_guard lock(mutex_);
  Instance& instance = touch(client, now);
  const bool had_terminated = std::exchange(instance.is_terminating, push.is_terminating);
  instance.must_ask_again = false;
  if (had_terminated) return ErrorCode::INVALID_REQUEST;
  const bool is_due = !instance.pushed_at || instance.asked_at > instance.pushed_at ||
                      now - *instance.pushed_at >= client.subscription.interval;
  if (is_due) instance.pushed_at = now;
  if (!is_due && !push.is_terminating) return ErrorCode::THROTTLING_QUOTA_EXCEEDED;
  instance.must_ask_again = push.subscription_id != instance.subscription_id || !push.has_known_compression;
  if (push.subscription_id != instance.subscription_id) return ErrorCode::UNKNOWN_SUBSCRIPTION_ID;
  if (!push.has_known_compression) return ErrorCode::UNSUPPORTED_COMPRESSION_TYPE;
  return push.is_too_large ? ErrorCode::TELEMETRY_TOO_LARGE : ErrorCode::NONE;
}

void ClientTelemetry::store(const Client& client, const std::vector<ClientDataPoint>& points) {
  const auto is_subscribed = [&client](const ClientDataPoint& point) {
    return std::ranges::any_of(client.subscription.metrics, [&point](const std::string& prefix) {
      return prefix == "*" || point.name.starts_with(prefix);
    });
  };
  // The texts are made without the lock, which the clients of all tenants need.
  std::vector<std::pair<Series::key_type, const ClientDataPoint*>> named;
  for (const ClientDataPoint& point : points) {
    if (is_subscribed(point))
      named.emplace_back(Series::key_type{metric_name(point.name), labels_of(client, point)}, &point);
  }
  // Series leave a quarter of the memory to new clients, which would else evict the others.
  const std::size_t bytes_max = scope_bytes_max(client.tenant) / 4 * 3;
  const std::lock_guard lock(mutex_);
  Scope& scope = scope_of(client);
  const auto instance = scope.instances.find({client.instance_id, client.principal});
  if (instance == scope.instances.end()) return;
  Series& series = instance->second.series;
  for (const auto& [key, point] : named) {
    if (!series.contains(key)) {
      const std::size_t bytes = kSeriesBytes + key.first.size() + key.second.text().size();
      if (series.size() == kClientSeriesMax || scope.series == kSeriesMax || scope.bytes + bytes > bytes_max) {
        ++dropped_points_;
        continue;
      }
      ++scope.series;
      scope.grow(instance->second, bytes);
    }
    double& value = series[key];
    value = point->is_delta ? value + point->value : point->value;
  }
}

// Holds the lock only to copy the series of one scope at a time.
void ClientTelemetry::write(Exposition& out, Instant now) {
  const bool wants_series = out.wants("kafka_client_");
  std::map<std::string, Exposition::Family*> families;
  std::size_t clients = 0;
  std::string name;
  std::unique_lock lock(mutex_);
  for (auto scope = scopes_.begin(); scope != scopes_.end(); scope = scopes_.upper_bound(name)) {
    name = scope->first;
    scope->second.forget_expired(now);
    clients += scope->second.instances.size();
    std::vector<std::pair<Series::key_type, double>> values;
    for (const auto& [key, instance] : scope->second.instances) {
      if (wants_series) values.insert(values.end(), instance.series.begin(), instance.series.end());
    }
    lock.unlock();
    for (const auto& [key, value] : values) {
      Exposition::Family*& family = families[key.first];
      if (family == nullptr) family = &out.family(key.first, "untyped", "Pushed by a client.");
      family->add(key.second, value);
    }
    lock.lock();
  }
  out.gauge("muir_telemetry_clients", "Clients that have recently asked for their subscription or pushed metrics.",
            clients);
  out.counter("muir_telemetry_dropped_points_total",
              "Values of clients that were dropped because there are too many series.", dropped_points_);
}

}  // namespace muir::server
