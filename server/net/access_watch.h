#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "server/net/connection.h"

namespace muir::server {

class ListenerTls;
struct MetadataImage;
struct SaslListenerConfig;
struct Services;

// Closes the connections of one shard whose clients have lost their access (ADR 135).  Once in each interval it
// compares the tenants, the cluster's users and the listeners' settings with those that it has seen.  It looks at
// connections only if one of these has changed in a way that can end an access. Owner: the ShardConnections.  Used on
// its shard.
class AccessWatch final : private Timer {
 public:
  static constexpr std::chrono::seconds kInterval{1};

  using SaslListeners = std::map<std::string, std::shared_ptr<const SaslListenerConfig>, std::less<>>;

  AccessWatch(Services& services, boost::intrusive::list<Connection>& open);

  // Call these after a connection was added to `open`, and after one was removed.
  void opened();
  void closed();

  // Closes the connection if it has lost its access.  For one that earlier checks may have missed: it has just finished
  // a handshake or a login, or has come from another shard.
  void check(Connection& connection) const;

  void set_sasl_listeners(SaslListeners listeners);

 private:
  void fired() override;
  bool follow_listeners();
  bool follow_cluster();
  void end_unless_kept(Connection& connection, std::string_view why);
  std::string_view lost_at_listener(const Session& session) const;
  std::string_view lost_at_tenant(const Session& session, std::uint64_t unchanged_until) const;

  Services& services_;
  boost::intrusive::list<Connection>& open_;
  const bool closes_on_removal_;
  SaslListeners sasl_;  // Empty until the settings change.
  bool has_new_sasl_ = false;
  bool has_kept_ = false;  // A connection has lost its access, and is closed at a later look.
  // What the last look has seen:
  std::set<std::string> unserved_;  // The result of unserved_listeners().
  std::shared_ptr<const ListenerTls> tls_;
  std::shared_ptr<const MetadataImage> cluster_;
  std::uint64_t tenants_version_ = 0;
};

}  // namespace muir::server
