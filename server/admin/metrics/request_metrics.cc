#include <algorithm>
#include <limits>
#include <map>
#include <utility>

#include <fmt/format.h>

#include "server/admin/metrics/writers.h"
#include "server/request/old_clients.h"
#include "wire/codec/error_code.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

using Requests = std::map<std::string, RequestMetrics>;  // By the value of the label `request`.

constexpr std::string_view kPrefix = "kafka_network_requestmetrics_";

std::string name_of(wire::ApiKey key) {
  constexpr std::string_view kSuffix = "Request";
  const std::string_view name = wire::find_request(key)->name;
  return std::string(name.substr(0, name.size() - kSuffix.size()));
}

// The requests that dashboards show have series before the first of them arrives.
Requests by_name(const ShardMetrics& total) {
  Requests requests{{"Produce", {}}, {"Fetch", {}}, {"FetchConsumer", {}}, {"FetchFollower", {}}, {"Metadata", {}}};
  for (const auto& [kind, metrics] : total.requests) {
    const auto key = static_cast<wire::ApiKey>(kind.api_key);
    requests[name_of(key)] += metrics;
    if (key == wire::ApiKey::FETCH) requests[kind.is_from_follower ? "FetchFollower" : "FetchConsumer"] += metrics;
  }
  return requests;
}

void write_counts(Exposition& out, const Requests& requests) {
  auto& by_version = out.counter(fmt::format("{}requests_total", kPrefix), "Requests that were served.");
  auto& by_error = out.counter(fmt::format("{}errors_total", kPrefix), "Error codes in responses, NONE included.");
  for (const auto& [name, metrics] : requests) {
    const Labels request{{"request", name}};
    for (const auto& [version, count] : metrics.by_version)
      by_version.add(request.with("version", fmt::to_string(version)), count);
    if (name == "FetchConsumer" || name == "FetchFollower") continue;
    for (const auto& [code, count] : metrics.by_error)
      by_error.add(request.with("error", wire::name(static_cast<wire::ErrorCode>(code))), count);
  }
}

void write_old_requests(Exposition& out) {
  auto& requests = out.counter("muir_old_client_requests_total", "Requests and logins that Kafka 4 would reject.");
  for (const OldClients::Group& group : OldClients::of_process().counts(system_clock().now()))
    for (const auto& [use, count] : group.requests)
      requests.add({{"api", use.first}, {"version", fmt::to_string(use.second)}, {"tenant", group.tenant}}, count);
}

void write_summaries(const Scrape& scrape, const Requests& requests) {
  using enum RequestMeasure;
  const auto write = [&](std::string_view name, std::string_view help, RequestMeasure measure, double unit) {
    Summary summary(scrape.out, scrape.recent, fmt::format("{}{}", kPrefix, name), help, unit);
    for (const auto& [request, metrics] : requests) summary.add({{"request", request}}, metrics.measures[measure]);
  };
  write("totaltimems", "Time from when a shard notices a request until its response is sent.", total,
        kMicrosecondsPerMs);
  write("requestqueuetimems", "Time from when a shard notices a request until it begins to serve it.", request_queue,
        kMicrosecondsPerMs);
  write("localtimems", "Time until the response is ready, without the remote time.", local, kMicrosecondsPerMs);
  write("remotetimems", "Time in which a request waits for replicas, records or its group.", remote,
        kMicrosecondsPerMs);
  write("throttletimems", "Time for which a quota mutes the connection after a request.", throttle, kMicrosecondsPerMs);
  write("responsequeuetimems", "Time from a ready response to the first attempt to send it.", response_queue,
        kMicrosecondsPerMs);
  write("responsesendtimems", "Time to send a response.", response_send, kMicrosecondsPerMs);
  write("requestbytes", "Size of a request.", bytes, 1);
  write("temporarymemorybytes", "Memory that decoding a request allocates.", temporary_bytes, 1);

  Summary conversions(scrape.out, scrape.recent, fmt::format("{}messageconversionstimems", kPrefix),
                      "Always 0: the time of conversions is a part of the local time.", 1);
  for (const auto& [request, metrics] : requests)
    conversions.add_zeros({{"request", request}}, metrics.measures[local].count());
}

// For systems that cannot compute it from the histogram, such as Datadog's check.
void write_mean_times(const Scrape& scrape, const Requests& requests) {
  auto& means = scrape.out.gauge("muir_request_mean_time_ms", "Mean total time of recent requests; 0 without any.");
  for (const auto& [name, metrics] : requests) {
    const Histogram times = scrape.recent.gain("mean time " + name, metrics.measures[RequestMeasure::total]);
    means.add({{"request", name}}, times.count() == 0 ? 0 : average_of(times) / kMicrosecondsPerMs);
  }
}

void write_durations(Exposition& out, const Requests& requests) {
  constexpr std::uint64_t kFirstBound = 1 << 5, kLastBound = 1 << 26;  // Microseconds.
  constexpr double kMicrosecondsPerSecond = 1e6;
  auto& durations = out.family("muir_request_duration_seconds", "histogram",
                               "Time from when a shard notices a request until its response is sent.");
  for (const auto& [name, metrics] : requests) {
    const Histogram& times = metrics.measures[RequestMeasure::total];
    const Labels request{{"request", name}};
    for (std::uint64_t bound = kFirstBound; bound <= kLastBound; bound *= 2) {
      const std::string seconds = fmt::format("{:.6f}", static_cast<double>(bound) / kMicrosecondsPerSecond);
      durations.add(request.with("le", seconds), times.count_up_to(bound), "_bucket");
    }
    durations.add(request.with("le", "+Inf"), times.count(), "_bucket");
    durations.add(request, static_cast<double>(times.sum()) / kMicrosecondsPerSecond, "_sum");
    durations.add(request, times.count(), "_count");
  }
}

}  // namespace

Summary::Summary(Exposition& out, RecentValues& recent, const std::string& name, std::string_view help, double unit)
    : recent_(recent),
      name_(name),
      unit_(unit),
      quantiles_(out.gauge(name, help)),
      count_(out.counter(name + "_count_total", "How many values were measured.")) {}

void Summary::add(const Labels& labels, const Histogram& values) {
  add(labels, recent_.gain(name_ + labels.text(), values), values.count());
}

void Summary::add_zeros(const Labels& labels, std::uint64_t count) { add(labels, Histogram(), count); }

void Summary::add(const Labels& labels, const Histogram& recent_values, std::uint64_t count) {
  constexpr std::pair<std::string_view, double> kQuantiles[] = {{"0.50", 0.5},  {"0.75", 0.75}, {"0.95", 0.95},
                                                                {"0.98", 0.98}, {"0.99", 0.99}, {"0.999", 0.999}};
  for (const auto& [text, fraction] : kQuantiles)
    quantiles_.add(labels.with("quantile", text), static_cast<double>(recent_values.quantile(fraction)) / unit_);
  count_.add(labels, count);
}

double average_of(const Histogram& values) {
  if (values.count() == 0) return std::numeric_limits<double>::quiet_NaN();
  return static_cast<double>(values.sum()) / static_cast<double>(values.count());
}

double maximum_of(const Histogram& values) {
  return values.count() == 0 ? std::numeric_limits<double>::quiet_NaN() : static_cast<double>(values.quantile(1));
}

void write_request_metrics(const Scrape& scrape) {
  const Requests requests = by_name(scrape.sample.total);
  write_counts(scrape.out, requests);
  write_old_requests(scrape.out);
  write_summaries(scrape, requests);
  write_mean_times(scrape, requests);
  write_durations(scrape.out, requests);
}

}  // namespace muir::server
