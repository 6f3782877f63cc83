#pragma once

#include <chrono>
#include <functional>

#include "server/client/connection/cluster_connection.h"
#include "server/client/schemas/registry_settings.h"
#include "server/schemas/registry_call.h"
#include "wire/http/http_call.h"

namespace muir::server {

// Sends calls of Confluent's REST API to one registry.  Blocks.
class RegistryClient {
 public:
  using Sent = BasicResult<RegistryReply, HttpCallError>;
  static constexpr int kNoRegistry = 501;  // The status for a cluster without one.

  // By HTTP.  Any thread may use it.
  RegistryClient(RegistrySettings settings, std::string url) : settings_(std::move(settings)), url_(std::move(url)) {}

  // To the cluster's own registry, as the user of these connections, which outlive it.  Used on their thread.
  explicit RegistryClient(operations::ClusterConnection& cluster) : cluster_(&cluster) {}

  std::chrono::milliseconds timeout() const { return std::chrono::milliseconds(settings_.timeout_ms); }

  // The limits are for HTTP.
  Sent send(const RegistryCall& wanted, std::chrono::steady_clock::time_point deadline, std::size_t bytes_max) const;

  // Returns the JSON of a response with status 200.  Status 404 is RESOURCE_NOT_FOUND.  Retries after 429 and 5xx,
  // unless it deletes.
  operations::JsonResult call(const RegistryCall& wanted) const;

 private:
  Sent send_to_cluster(const RegistryCall& wanted) const;

  RegistrySettings settings_;
  std::string url_;
  operations::ClusterConnection* cluster_ = nullptr;
};

}  // namespace muir::server
