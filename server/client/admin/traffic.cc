#include "server/client/admin/traffic.h"

#include <algorithm>
#include <array>
#include <set>

#include <boost/json/parse.hpp>
#include <fmt/format.h>

#include "server/client/admin/configs.h"
#include "server/client/admin/json_values.h"
#include "server/runtime/metrics/traffic_history.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"

namespace muir::server::operations {
namespace {

constexpr std::array kRateNames{"bytes_in", "bytes_out", "messages_in"};
constexpr std::array kLatencyNames{"produce_p50_us", "produce_p99_us", "fetch_p50_us", "fetch_p99_us"};

using PointsByTime = std::map<std::int64_t, TrafficPoint>;

void request_traffic(wire::DescribeConfigsRequest& request, ConfigResource::Type type, std::string_view name) {
  request.resources.push_back({static_cast<std::int8_t>(type), name, std::vector{kTrafficKey}});
}

OperationError records_no_traffic(std::int32_t broker_id) {
  return unreachable(fmt::format(
      "The traffic of broker {} is not included. It needs a current Muir with muir.admin.listener.", broker_id));
}

// Returns nothing unless `text` is an array of at least `count` numbers that fit into 63 bits.
std::optional<std::vector<double>> traffic_numbers(std::optional<std::string_view> text, std::size_t count) {
  constexpr double kNumberMax = 1e18;
  json::error_code error;
  const json::value parsed = json::parse(text.value_or(""), error);
  if (!parsed.is_array() || parsed.get_array().size() < count) return std::nullopt;
  std::vector<double> numbers;
  for (const json::value& one : parsed.get_array()) {
    const double number = one.is_number() ? one.to_number<double>() : -1;
    if (number < 0 || number > kNumberMax) return std::nullopt;
    numbers.push_back(number);
  }
  return numbers;
}

json::object with_rates(json::object object, const TrafficRates& rates) {
  for (std::size_t i = 0; i < rates.size(); ++i) object[kRateNames[i]] = rates[i];
  return object;
}

// Returns the time of the broker's last point, or 0.
OperationResult<std::int64_t> add_points_of(ClusterConnection& cluster, std::int32_t id, const std::string& address,
                                            PointsByTime& points) {
  const std::string name = std::to_string(id);
  wire::DescribeConfigsRequest request;
  request_traffic(request, ConfigResource::Type::broker, name);
  const auto response = cluster.call<wire::DescribeConfigsResponse>(address, request);
  if (!response) return response.error();
  if (response->results.empty()) return records_no_traffic(id);
  const auto& result = response->results.front();
  if (result.error_code != wire::ErrorCode::NONE) return refused(result.error_code, "the traffic of broker " + name);
  if (result.configs.empty()) return records_no_traffic(id);
  std::int64_t time_ms = 0;
  for (const auto& entry : result.configs) {
    const auto numbers = traffic_numbers(entry.value, 1 + kRateNames.size() + kLatencyNames.size());
    if (!numbers) continue;
    auto next = numbers->begin();
    time_ms = static_cast<std::int64_t>(*next++);
    for (double& rate : points[time_ms].rates) rate += *next++;
    for (std::uint64_t& latency : points[time_ms].latencies_us)
      latency = std::max(latency, static_cast<std::uint64_t>(*next++));
  }
  return time_ms;
}

OperationResult<> add_rates_of(ClusterConnection& cluster, std::int32_t id, const ClusterLayout& layout,
                               std::map<std::string, TrafficRates>& rates) {
  // Consumers may also fetch from followers.
  const auto is_hosted = [id](const auto& partition) { return std::ranges::count(partition.second.replicas, id) > 0; };
  wire::DescribeConfigsRequest request;
  for (const auto& [name, topic] : layout.topics)
    if (std::ranges::any_of(topic.partitions, is_hosted)) request_traffic(request, ConfigResource::Type::topic, name);
  if (request.resources.empty()) return {};
  const auto response = cluster.call<wire::DescribeConfigsResponse>(layout.brokers.at(id), request);
  if (!response) return response.error();
  for (const auto& result : response->results) {
    if (result.error_code == wire::ErrorCode::TOPIC_AUTHORIZATION_FAILED) continue;
    if (result.error_code != wire::ErrorCode::NONE)
      return refused(result.error_code, fmt::format("the traffic of broker {}", id), result.error_message);
    const auto numbers =
        result.configs.empty() ? std::nullopt : traffic_numbers(result.configs[0].value, kRateNames.size());
    if (!numbers) return records_no_traffic(id);
    auto next = numbers->begin();
    for (double& rate : rates[std::string(result.resource_name)]) rate += *next++;
  }
  return {};
}

}  // namespace

JsonResult read_cluster_traffic(ClusterConnection& cluster, std::int64_t after_ms) {
  constexpr std::int64_t kClockDifferenceMsMax = 60'000;
  const auto layout = read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  PointsByTime points;
  std::multiset<std::int64_t> last_times;
  json::array listed, warnings;
  for (const auto& [id, address] : layout->brokers) {
    const auto last = add_points_of(cluster, id, address, points);
    if (last)
      last_times.insert(*last);
    else
      add_warnings(warnings, {last.error()});
  }
  // A point that only some brokers have recorded so far would show a drop.
  const std::int64_t complete_ms =
      last_times.empty() ? 0 : *last_times.lower_bound(*last_times.rbegin() - kClockDifferenceMsMax);
  for (const auto& [time_ms, point] : points) {
    if (time_ms <= after_ms || time_ms > complete_ms ||
        time_ms <= *last_times.rbegin() - TrafficHistory::kLength.count())
      continue;
    json::object row = with_rates(json::object{{"time", time_ms}}, point.rates);
    for (std::size_t i = 0; i < kLatencyNames.size(); ++i)
      row[kLatencyNames[i]] = point.latencies_us[i] == 0 ? json::value() : json::value(point.latencies_us[i]);
    listed.push_back(std::move(row));
  }
  return json::object{{"interval_ms", TrafficHistory::kInterval.count()},
                      {"broker_count", std::ssize(last_times)},
                      {"points", std::move(listed)},
                      {"warnings", std::move(warnings)}};
}

JsonResult list_topic_rates(ClusterConnection& cluster, const std::optional<std::string>& topic) {
  const auto layout = read_layout(cluster, topic ? std::optional(std::vector{*topic}) : std::nullopt);
  if (!layout) return layout.error();
  if (topic) {
    if (const auto found = layout->topic(*topic); !found) return found.error();
  }
  std::map<std::string, TrafficRates> rates;
  json::array topics, warnings;
  for (const auto& [id, address] : layout->brokers)
    if (const auto added = add_rates_of(cluster, id, *layout, rates); !added) add_warnings(warnings, {added.error()});
  for (const auto& [name, sum] : rates) topics.push_back(with_rates(json::object{{"name", json_text(name)}}, sum));
  return json::object{{"topics", std::move(topics)}, {"warnings", std::move(warnings)}};
}

}  // namespace muir::server::operations
