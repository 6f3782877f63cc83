#include "server/admin/metrics/quota_metrics.h"

#include <algorithm>
#include <limits>
#include <map>

#include <fmt/format.h>

#include "server/kraft/channel/node_services.h"
#include "server/runtime/http/http_text.h"
#include "server/runtime/yield_to_loop.h"

namespace muir::server {
namespace {

struct QuotaNames {
  QuotaType type;
  std::string_view prefix;
  std::string_view rate;
  std::string_view rate_help;
};

constexpr QuotaNames kQuotaNames[] = {
    {QuotaType::produce, "kafka_server_produce_", "byte_rate", "Bytes per second that count for producer_byte_rate."},
    {QuotaType::fetch, "kafka_server_fetch_", "byte_rate", "Bytes per second that count for consumer_byte_rate."},
    {QuotaType::request, "kafka_server_request_", "request_time",
     "Percent of one thread that count for request_percentage."},
    {QuotaType::controller_mutation, "kafka_server_controllermutation_", "mutation_rate",
     "Partitions per second that count for controller_mutation_rate."},
};
constexpr std::string_view kOmittedEntities = "muir_quota_entities_omitted";

Task<void> read_sensors(const QuotaSensors& sensors, QuotaReadings& readings) {
  const auto all = sensors.all();
  TurnBudget budget;
  for (const auto& sensor : all) {
    if (budget.is_spent(1)) co_await budget.next();
    const auto now = Shard::current()->clock().now().time_since_epoch();
    readings.add(*sensor, std::chrono::duration_cast<std::chrono::milliseconds>(now).count());
  }
}

Task<void> read_scope(const Services& services, QuotaScope& scope, const CpuAccountPtr& payer,
                      QuotaReadings& readings) {
  if (payer) CpuAccount::enter(payer);
  const auto read_rates = [&] { return read_sensors(scope.sensors(), readings); };
  for (Shard* const shard : scope.shards()) co_await call(*shard, read_rates);
  const auto read_mutations = [&] { return read_sensors(scope.mutation_sensors(), readings); };
  if (services.has<NodeServices>()) co_await call(services.get<NodeServices>().controller_shard, read_mutations);
  if (payer) CpuAccount::flush();
}

// Kafka percent-encodes the tag `user`, but not `client-id`.
std::string sanitized_user(std::string_view user) {
  std::string text;
  for (const char letter : form_escaped(user)) {
    if (letter == '+' || letter == '*') {
      text += letter == '+' ? "%20" : "%2A";
    } else {
      text += letter;
    }
  }
  return text;
}

// An entity has two sensors if it uses the listeners of both roles of a node.  Its series must appear only once.
std::map<Labels, QuotaSensor::Metrics> merge_by_labels(const std::vector<QuotaReadings::Reading>& readings) {
  std::map<Labels, QuotaSensor::Metrics> merged;
  for (const auto& [entity, metrics] : readings) {
    Labels labels;
    if (!entity.user.empty()) labels = labels.with("user", sanitized_user(entity.user));
    if (!entity.client_id.empty()) labels = labels.with("client_id", entity.client_id);
    QuotaSensor::Metrics& sum = merged[labels];
    sum.rate += metrics.rate;
    sum.tokens += metrics.tokens;
    sum.throttle_time = std::max(sum.throttle_time, metrics.throttle_time);
  }
  return merged;
}

void write_quota_type(Exposition& out, const QuotaNames& names, const QuotaReadings& readings) {
  constexpr double kNoAverage = std::numeric_limits<double>::quiet_NaN();
  const auto series = merge_by_labels(readings.of(names.type));
  auto& rates = out.gauge(fmt::format("{}{}", names.prefix, names.rate), names.rate_help);
  auto& times = out.gauge(fmt::format("{}throttle_time", names.prefix),
                          "Average of the recent throttle times, in milliseconds; NaN if there were none.");
  for (const auto& [labels, metrics] : series) {
    rates.add(labels, metrics.rate);
    times.add(labels, metrics.throttle_time > 0 ? metrics.throttle_time : kNoAverage);
  }
  if (names.type != QuotaType::controller_mutation) return;
  auto& tokens = out.gauge(fmt::format("{}tokens", names.prefix),
                           "Partitions that may be created or deleted now; negative while the client is throttled.");
  for (const auto& [labels, metrics] : series) tokens.add(labels, metrics.tokens);
}

}  // namespace

bool wants_quota_metrics(const Exposition& out) {
  return out.wants(kOmittedEntities) ||
         std::ranges::any_of(kQuotaNames, [&out](const QuotaNames& names) { return out.wants(names.prefix); });
}

QuotaReadings read_quotas(const MetricSources& sources, QuotaScope& scope, const CpuAccountPtr& payer) {
  QuotaReadings readings;
  const Services& services = sources.services;
  sources.run_on(*services.shards.front(), [&] { return read_scope(services, scope, payer, readings); });
  return readings;
}

void write_quota_metrics(Exposition& out, const QuotaReadings& readings) {
  for (const QuotaNames& names : kQuotaNames) write_quota_type(out, names, readings);
  out.gauge(kOmittedEntities, "Users and client ids whose quota has no series: too many, or their names are too long.",
            readings.omitted());
}

}  // namespace muir::server
