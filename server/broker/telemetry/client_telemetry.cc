#include "server/broker/telemetry/client_telemetry.h"

#include <algorithm>
#include <iterator>
#include <set>

namespace muir::server {
namespace {

using wire::ErrorCode;

constexpr std::chrono::milliseconds kLifetimeMin{60'000};
constexpr int kIntervalsOfLifetime = 3;
constexpr std::size_t kClientIdBytesMax = 256;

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
                {"principal", client.principal},
                {"client_id", std::string_view(client.client_id).substr(0, kClientIdBytesMax)}};
  std::set<std::string> taken{"client_instance_id", "principal", "client_id", "instance", "job"};
  for (const auto& [key, value] : point.attributes) {
    const std::string name = as_name(key);
    const bool begins_with_letter = !name.empty() && name.front() > '9' && name.front() != '_';
    if (begins_with_letter && taken.insert(name).second) labels = labels.with(name, value);
  }
  return labels;
}

}  // namespace

void ClientTelemetry::forget(std::map<Key, Instance>::iterator instance) {
  series_ -= instance->second.series.size();
  by_last_use_.erase(instance->second.in_order);
  instances_.erase(instance);
}

// A changed subscription lets the client ask and push at once.
ClientTelemetry::Instance& ClientTelemetry::touch(const Client& client, Instant now) {
  const Key key{client.instance_id, client.principal};
  auto found = instances_.find(key);
  if (found != instances_.end() &&
      (found->second.subscription_id != client.subscription.id || found->second.expires_at <= now)) {
    forget(std::exchange(found, instances_.end()));
  }
  if (found == instances_.end()) {
    if (instances_.size() == kClientsMax) forget(instances_.find(by_last_use_.front()));
    found = instances_.emplace(key, Instance{.subscription_id = client.subscription.id}).first;
    found->second.in_order = by_last_use_.insert(by_last_use_.end(), key);
  }
  Instance& instance = found->second;
  by_last_use_.splice(by_last_use_.end(), by_last_use_, instance.in_order);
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
  const std::lock_guard lock(mutex_);
  const auto instance = instances_.find({client.instance_id, client.principal});
  if (instance == instances_.end()) return;
  Series& series = instance->second.series;
  for (const ClientDataPoint& point : points) {
    if (!is_subscribed(point)) continue;
    Series::key_type key{metric_name(point.name), labels_of(client, point)};
    if (!series.contains(key)) {
      if (series.size() == kClientSeriesMax || series_ == kSeriesMax) {
        ++dropped_points_;
        continue;
      }
      ++series_;
    }
    double& value = series[std::move(key)];
    value = point.is_delta ? value + point.value : point.value;
  }
}

void ClientTelemetry::write(Exposition& out, Instant now) {
  const std::lock_guard lock(mutex_);
  std::map<std::string_view, Exposition::Family*> families;
  for (auto next = instances_.begin(); next != instances_.end();) {
    const auto instance = next++;
    if (instance->second.expires_at <= now) {
      forget(instance);
      continue;
    }
    for (const auto& [key, value] : instance->second.series) {
      Exposition::Family*& family = families[key.first];
      if (family == nullptr) family = &out.family(key.first, "untyped", "Pushed by a client.");
      family->add(key.second, value);
    }
  }
  out.gauge("muir_telemetry_clients", "Clients that have recently asked for their subscription or pushed metrics.",
            instances_.size());
  out.counter("muir_telemetry_dropped_points_total",
              "Values of clients that were dropped because there are too many series.", dropped_points_);
}

}  // namespace muir::server
