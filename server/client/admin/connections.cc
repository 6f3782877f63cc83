#include "server/client/admin/connections.h"

#include <cstdlib>
#include <functional>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include "server/client/admin/json_values.h"
#include "server/client/connection/cluster_layout.h"
#include "wire/schema/describe_configs_request.h"
#include "wire/schema/describe_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

namespace muir::server::operations {
namespace {

using wire::ErrorCode;

// Makes the call at one address.  The id of a proxy is null.
using ConnectionStep = std::function<OperationResult<>(std::string_view address, const json::value& broker_id)>;

template <class Results>
OperationResult<std::int32_t> count_of_connections(const Results& results) {
  const auto count =
      results.size() == 1 ? results.front().unknown_tagged_fields.find(kConnectionCountTag) : std::nullopt;
  if (!count || count->size() != sizeof(std::int32_t)) {
    return refused(ErrorCode::UNSUPPORTED_VERSION, "",
                   "It cannot list or close connections: it is not Muir, or is of an earlier release.");
  }
  const auto& result = results.front();
  if (result.error_code != ErrorCode::NONE) return refused(result.error_code, "the connections", result.error_message);
  return load_big_endian<std::int32_t>(count->data());
}

// Every broker address of a proxy leads to the same process.  A rejection also says who has responded.
OperationResult<bool> is_connected_to_proxy(ClusterConnection& cluster) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back({kConnectionResourceType, "", std::vector<std::string_view>{"limit=1"}});
  const auto response = cluster.call<wire::DescribeConfigsResponse>(kAnyBroker, request);
  if (!response) return response.error();
  return response->results.size() == 1 && response->results.front().resource_name == kConnectionsOfProxy;
}

// Returns the failures of single brokers.  Fails if all have failed.
OperationResult<std::vector<OperationError>> on_every_node(ClusterConnection& cluster, const ConnectionStep& step) {
  std::vector<OperationError> errors;
  const auto is_proxy = is_connected_to_proxy(cluster);
  if (!is_proxy) return is_proxy.error();
  if (*is_proxy) {
    if (const auto done = step(kAnyBroker, nullptr); !done) return done.error();
    return errors;
  }
  const auto layout = read_layout(cluster, std::vector<std::string>());
  if (!layout) return layout.error();
  const auto failures = cluster.connect_all(layout->brokers);
  for (const auto& [id, address] : layout->brokers) {
    const auto done = failures.contains(id) ? OperationResult<>(unreachable(failures.at(id))) : step(address, id);
    if (!done) errors.emplace_back(done.error()).message = fmt::format("Broker {}: {}", id, done.error().message);
  }
  if (!errors.empty() && errors.size() == layout->brokers.size()) return errors.front();
  return errors;
}

// The connections, or the old clients, of several nodes.
struct ConnectionListing {
  OperationResult<> add(ClusterConnection& cluster, std::string_view address, const json::value& broker_id) {
    std::vector<std::string> keys{fmt::format("limit={}", std::max<std::int64_t>(1, limit - std::ssize(entries)))};
    if (!filter.tenant.empty()) keys.push_back("tenant=" + filter.tenant);
    if (!filter.user.empty()) keys.push_back("user=" + filter.user);
    if (is_of_old_clients) keys.emplace_back(kOldClientsFilter);
    wire::DescribeConfigsRequest request;
    request.resources.push_back({kConnectionResourceType, "", std::vector<std::string_view>(keys.begin(), keys.end())});
    const auto response = cluster.call<wire::DescribeConfigsResponse>(address, request);
    if (!response) return response.error();
    const auto count = count_of_connections(response->results);
    if (!count) return count.error();
    total += *count;
    for (const auto& entry : response->results.front().configs)
      if (std::ssize(entries) < limit) entries.push_back(to_json(entry, broker_id));
    return {};
  }

  json::object to_json(const wire::DescribeConfigsResponse::DescribeConfigsResourceResult& entry,
                       const json::value& broker_id) const {
    json::object one{{"broker_id", broker_id}, {"tenant", nullptr}, {"user", nullptr}, {"host", nullptr}};
    if (!is_of_old_clients) one.insert({{"port", nullptr}, {"listener", nullptr}});
    for (const auto& field : entry.synonyms) {
      const std::string text(field.value.value_or(""));
      if (field.name == "port" || field.name == "version" || field.name.ends_with("_seconds"))
        one[field.name] = std::strtoll(text.c_str(), nullptr, 10);
      else
        one[field.name] = text.empty() ? json::value() : json_text(text);
    }
    return one;
  }

  JsonResult of_all_nodes(ClusterConnection& cluster) {
    if (limit < 1 || limit > kListedConnectionsMax)
      return invalid_argument(fmt::format("The limit must be from 1 to {}, not {}.", kListedConnectionsMax, limit));
    const auto errors = on_every_node(
        cluster, [&](std::string_view address, const json::value& id) { return add(cluster, address, id); });
    if (!errors) return errors.error();
    return result(*errors);
  }

  json::object result(const std::vector<OperationError>& errors) {
    json::array warnings;
    add_warnings(warnings, errors);
    const char* const last_key = is_of_old_clients ? "idle_seconds" : "port";
    return {{is_of_old_clients ? "clients" : "connections",
             sorted_by(std::move(entries), {"tenant", "user", "broker_id", "host", last_key})},
            {"total", total},
            {"warnings", std::move(warnings)}};
  }

  ConnectionFilter filter;
  std::int32_t limit = 0;
  bool is_of_old_clients = false;
  json::array entries{};
  std::int64_t total = 0;
};

}  // namespace

JsonResult list_connections(ClusterConnection& cluster, const ConnectionFilter& filter, std::int32_t limit) {
  return ConnectionListing{filter, limit, false}.of_all_nodes(cluster);
}

JsonResult list_old_clients(ClusterConnection& cluster, const ConnectionFilter& filter, std::int32_t limit) {
  return ConnectionListing{filter, limit, true}.of_all_nodes(cluster);
}

JsonResult list_old_clients_of(ClusterConnection& cluster, std::string_view address, std::int32_t limit) {
  ConnectionListing listing{{}, limit, true};
  if (const auto added = listing.add(cluster, address, nullptr); !added) return added.error();
  return listing.result({});
}

JsonResult close_connections(ClusterConnection& cluster, const ConnectionFilter& filter) {
  if (filter.tenant.empty() && filter.user.empty())
    return invalid_argument("Name the user or the tenant whose connections are to be closed.");
  wire::IncrementalAlterConfigsRequest request;
  auto& resource = request.resources.emplace_back();
  resource.resource_type = kConnectionResourceType;
  if (!filter.tenant.empty()) resource.configs.push_back({.name = "tenant", .value = filter.tenant});
  if (!filter.user.empty()) resource.configs.push_back({.name = "user", .value = filter.user});
  std::int64_t closed = 0;
  const auto errors = on_every_node(cluster, [&](std::string_view address, const json::value&) -> OperationResult<> {
    const auto response = cluster.call<wire::IncrementalAlterConfigsResponse>(address, request);
    if (!response) return response.error();
    const auto count = count_of_connections(response->responses);
    if (!count) return count.error();
    closed += *count;
    return {};
  });
  if (!errors) return errors.error();
  if (errors->empty()) return json::object{{"closed", closed}};
  OperationError error = errors->front();
  error.message = fmt::format("Closed {} connections, but {} of the brokers may still have some. {}", closed,
                              errors->size(), error.message);
  return error;
}

}  // namespace muir::server::operations
