#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "server/tenancy/quota/ip_connection_rates.h"
#include "wire/base/clock.h"

namespace muir::server {

// The connection limits of one listener: listener.name.<listener>.<key>, or the broker's value if that is not set.
struct ListenerLimits {
  std::int32_t connections_max = INT32_MAX;    // max.connections
  std::int32_t creation_rate_max = INT32_MAX;  // max.connection.creation.rate, per second.
};

// The limits on the number of connections, as Kafka counts them.
struct ConnectionLimits {
  std::int32_t connections_max = INT32_MAX;                             // max.connections
  std::int32_t connections_per_ip_max = INT32_MAX;                      // max.connections.per.ip
  std::map<std::string, std::int32_t, std::less<>> per_ip_overrides;    // By address, in the format of PeerAddress.
  std::int32_t creation_rate_max = INT32_MAX;                           // max.connection.creation.rate, per second.
  std::map<std::string, ListenerLimits, std::less<>> of_listener = {};  // By listener name; no entry: no limit.
};

// Decides whether the listeners of one process role may accept another connection.
//
// The broker's limits do not apply to the inter-broker listener if there are other listeners, so that clients cannot
// lock out the other brokers.  Inter-broker connections can therefore exceed max.connections; then connections of the
// other listeners are closed (excess()).  The listener's own limits always apply.
// Pure; owner: the shard that accepts connections.
class ConnectionQuota {
 public:
  // `windows`: the time over which rates are measured.
  explicit ConnectionQuota(ConnectionLimits limits, QuotaWindows windows = {}, std::string inter_broker_listener = "")
      : limits_(std::move(limits)),
        windows_(windows),
        inter_broker_listener_(std::move(inter_broker_listener)),
        rate_(windows),
        rates_by_ip_(windows) {}

  // Adds a listener.  Call it before the listener's first connection.
  void add_listener(const std::string& name) {
    listeners_.try_emplace(name, windows_).first->second.is_removed = false;
  }

  // Marks a listener as removed.  Its connections count until they are closed().
  void remove_listener(std::string_view name) { count_of(name).is_removed = true; }

  // Drops the counts of a listener that is removed and has no connections.  Returns whether it did.
  bool forget_if_unused(std::string_view name);

  // Replaces the limits.
  void set_limits(ConnectionLimits limits) { limits_ = std::move(limits); }

  // Sets how many connections per second an address may open.
  void set_ip_rates(IpConnectionRates rates) { rates_by_ip_.set_rates(std::move(rates)); }

  // Counts a new connection to `listener` in the rates of the broker and the listener.  Returns how long the connection
  // has to wait because a rate is exceeded: at most one window.
  std::chrono::milliseconds rate_delay(std::string_view listener, Instant now);

  // Returns whether `listener` may have one more connection now.
  bool has_room(std::string_view listener) const;

  // Return how many more connections max.connections allows: that of the broker, and that of a listener.
  std::int32_t room() const { return limits_.connections_max - size_; }
  std::int32_t room_in(std::string_view listener) const;

  // Returns how long to hold a connection from `ip` without serving it before it is closed, because the address exceeds
  // its rate (KIP-612).  Zero means that the connection may be opened().
  std::chrono::milliseconds throttle_time(std::string_view ip, Instant now);

  // Counts a connection from `ip`.  Returns false if that address has too many connections; close the new one
  // immediately.
  bool opened(std::string_view listener, std::string_view ip);
  void closed(std::string_view listener, std::string_view ip);

  std::int32_t size() const { return size_; }

  // Returns how many connections exceed max.connections.  Close as many of those that may_be_closed().
  std::int32_t excess() const { return size_ > limits_.connections_max ? size_ - limits_.connections_max : 0; }
  bool may_be_closed(std::string_view listener) const { return !is_protected(listener); }

 private:
  struct Listener {
    explicit Listener(QuotaWindows windows) : rate(windows) {}
    std::int32_t size = 0;
    bool is_removed = false;
    SampledRate rate;
  };

  bool is_protected(std::string_view listener) const {
    return listener == inter_broker_listener_ && listeners_.size() > 1;
  }
  Listener& count_of(std::string_view listener);
  ListenerLimits limits_of(std::string_view listener) const;
  std::int32_t limit_of_ip(std::string_view ip) const;
  std::int64_t record(SampledRate& rate, std::int32_t rate_max, std::int64_t now_ms) const;

  ConnectionLimits limits_;
  const QuotaWindows windows_;
  const std::string inter_broker_listener_;
  std::map<std::string, Listener, std::less<>> listeners_;
  std::map<std::string, std::int32_t, std::less<>> by_ip_;
  std::int32_t size_ = 0;
  SampledRate rate_;
  IpConnectionCounts rates_by_ip_;
};

}  // namespace muir::server
