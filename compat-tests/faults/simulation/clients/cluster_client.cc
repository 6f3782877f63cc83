#include "compat-tests/faults/simulation/clients/cluster_client.h"

#include <thread>

#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "wire/schema/create_topics_request.h"
#include "wire/schema/create_topics_response.h"
#include "wire/schema/delete_topics_request.h"
#include "wire/schema/delete_topics_response.h"
#include "wire/schema/find_coordinator_request.h"
#include "wire/schema/find_coordinator_response.h"
#include "wire/schema/metadata_request.h"
#include "wire/schema/metadata_response.h"

namespace muir::simulation {
namespace {

constexpr Duration kLookUpTimeout = 1500ms;
constexpr Duration kInsistTimeMax = 90s;

}  // namespace

ClusterClient::ClusterClient(std::vector<server::NodeAddress> bootstrap, Random random, std::optional<Login> login)
    : bootstrap_(std::move(bootstrap)), random_(random), login_(std::move(login)) {}

Connection& ClusterClient::any_broker() {
  const server::NodeAddress& address = random_.pick(bootstrap_);
  return connection_to(address.host, address.port);
}

Connection* ClusterClient::leader(const std::string& topic, std::int32_t partition) {
  if (topics_[topic].leaders[partition] == nullptr) load_topic(topic);
  return topics_[topic].leaders[partition];
}

Connection* ClusterClient::coordinator(CoordinatorType type, const std::string& key) {
  Connection*& cached = coordinators_[{type, key}];
  if (cached == nullptr) cached = find_coordinator(type, key);
  return cached;
}

std::optional<Uuid> ClusterClient::topic_id(const std::string& topic) {
  if (!topics_[topic].id) load_topic(topic);
  return topics_[topic].id;
}

void ClusterClient::back_off() {
  topics_.clear();
  coordinators_.clear();
  std::this_thread::sleep_for(random_.between(50ms, 250ms));
}

void ClusterClient::create_topic(const std::string& name, std::int32_t partitions, const Settings& settings) {
  insist("create the topic " + name, [&] { return try_create_topic(name, partitions, settings); });
  for (std::int32_t partition = 0; partition < partitions; ++partition)
    insist("find the leaders of " + name, [&] { return leader(name, partition) != nullptr; });
}

bool ClusterClient::try_create_topic(const std::string& name, std::int32_t partitions, const Settings& settings,
                                     std::int16_t replicas) {
  wire::CreateTopicsRequest request{.timeout_ms = 2500};
  request.topics.push_back({.name = name, .num_partitions = partitions, .replication_factor = replicas});
  for (const auto& [key, value] : settings) request.topics.front().configs.push_back({.name = key, .value = value});
  const auto response = any_broker().call<wire::CreateTopicsResponse>(request, 7);
  if (!response) return false;
  const auto& result = sole_result(response->topics, "CreateTopics");
  if (result.error_code == wire::ErrorCode::TOPIC_ALREADY_EXISTS) return true;
  return check_success_leniently(result.error_code, "CreateTopics",
                                 fmt::format("{} ({})", name, result.error_message.value_or("")));
}

bool ClusterClient::try_delete_topic(const std::string& name) {
  const wire::DeleteTopicsRequest request{.topic_names = {name}, .timeout_ms = 2500};
  const auto response = any_broker().call<wire::DeleteTopicsResponse>(request, 5);
  if (!response) return false;
  const wire::ErrorCode error = sole_result(response->responses, "DeleteTopics").error_code;
  return error == wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION || check_success(error, "DeleteTopics", name);
}

void ClusterClient::insist(std::string_view purpose, const std::function<bool()>& attempt) {
  const auto deadline = std::chrono::steady_clock::now() + kInsistTimeMax;
  while (!attempt()) {
    if (std::chrono::steady_clock::now() > deadline) violation("no progress", purpose);
    back_off();
  }
}

Connection& ClusterClient::connection_to(std::string_view host, std::int32_t port) {
  const server::NodeAddress address{std::string(host), static_cast<std::uint16_t>(port)};
  return connections_.try_emplace(address.to_string(), address, login_).first->second;
}

// Accepts metadata that is older than the last, so that former leaders get requests too.
void ClusterClient::load_topic(const std::string& topic) {
  wire::MetadataRequest request{.allow_auto_topic_creation = false};
  request.topics->push_back({.name = topic});
  const auto version = static_cast<std::int16_t>(random_.between(10, 13));
  const auto response = any_broker().call<wire::MetadataResponse>(request, version, kLookUpTimeout);
  if (!response || !check_success_leniently(response->error_code, "Metadata", topic)) return;
  const auto& result = sole_result(response->topics, "Metadata");
  if (!check_success_leniently(result.error_code, "Metadata", topic)) return;
  CachedTopic& cached = topics_[topic] = {.id = result.topic_id};
  for (const auto& partition : result.partitions) {
    for (const auto& broker : response->brokers) {
      if (broker.node_id == partition.leader_id)
        cached.leaders[partition.partition_index] = &connection_to(broker.host, broker.port);
    }
  }
}

Connection* ClusterClient::find_coordinator(CoordinatorType type, const std::string& key) {
  const auto version = static_cast<std::int16_t>(random_.between(1, 6));
  const bool is_batched = version >= 4;
  wire::FindCoordinatorRequest request{.key_type = static_cast<std::int8_t>(type)};
  (is_batched ? request.coordinator_keys.emplace_back() : request.key) = key;
  const auto response = any_broker().call<wire::FindCoordinatorResponse>(request, version, kLookUpTimeout);
  if (!response) return nullptr;
  const auto connection_of = [&](const auto& result) {
    const bool is_found = check_success_leniently(result.error_code, "FindCoordinator", key);
    return is_found ? &connection_to(result.host, result.port) : nullptr;
  };
  return is_batched ? connection_of(sole_result(response->coordinators, "FindCoordinator")) : connection_of(*response);
}

}  // namespace muir::simulation
