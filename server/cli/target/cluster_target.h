#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "server/cli/target/client_properties.h"
#include "server/cli/target/cluster_options.h"
#include "server/client/connection/cluster_connection.h"
#include "server/client/connection/dialer.h"

namespace muir::server {

class SchemaRegistry;

// The cluster that a command uses, and its client settings.  It outlives all copies of its dialer.
class ClusterTarget {
 public:
  // Reads the files and the profile.  Connects to nothing.  `limits` apply where the settings have none.
  static ClientResult<ClusterTarget> resolve(const ClusterOptions& options, NodeDialer::Settings limits = {});

  // Does the same for a command that has no settings of its own, and prints the warnings.
  static ClientResult<ClusterTarget> resolve_and_warn(const ClusterOptions& options);

  bool is_named() const { return !bootstrap_servers_.empty(); }  // False if the user has named no broker.
  std::string bootstrap_servers() const { return is_named() ? bootstrap_servers_ : "localhost:9092"; }
  const std::string& profile() const { return profile_; }  // Empty if none is used.
  const Dialer& dialer() const { return *dialer_; }
  ClientProperties& properties() { return properties_; }

  // Returns the limit for each response: --timeout-ms, default.api.timeout.ms or request.timeout.ms.
  ClientResult<std::chrono::milliseconds> take_timeout(const ClusterOptions& options);

  // Returns the schema registry at `url`, or that of schema.registry.url, or else the cluster's own.
  ClientResult<std::shared_ptr<SchemaRegistry>> take_registry(const std::string& url);

  // Prints the warnings about the settings.  The command has taken its own keys before.
  void print_warnings();

  // Returns a line with the brokers, the profile and the cluster id.  Fails if no broker can be reached.
  operations::OperationResult<std::string> identify(operations::ClusterConnection& cluster) const;
  // Prints that line on the standard error, with a connection of its own.
  ClientResult<> print_identity() const;

 private:
  ClientResult<> read_settings(const ClusterOptions& options);
  ClientResult<> add_profile(const ClusterOptions& options);
  ClientResult<> choose_brokers(const ClusterOptions& options);
  ClientResult<> create_dialer(NodeDialer::Settings limits);

  ClientProperties properties_;
  std::string profile_;
  std::string bootstrap_servers_;
  std::unique_ptr<Pool> pool_ = std::make_unique<Pool>(0);  // It has no threads.
  std::optional<Dialer> dialer_;
};

}  // namespace muir::server
