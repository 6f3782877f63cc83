#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "server/net/listener_tls.h"
#include "server/runtime/service_groups.h"

namespace muir::server {

class ClientStores;

// The current certificates and settings of the TLS listeners, and of a node's connections to the listeners of other
// nodes.  A connection takes its context when it begins, and keeps it.
// Used from every shard: the mutex is held for the copy of a pointer, once per connection, never on the data path.
class CurrentTls {
 public:
  static constexpr ServiceSlot kServiceSlot = ServiceSlot::tls;

  using Clients = std::map<std::string, std::shared_ptr<ClientStores>>;  // By the name of the listener that they reach.

  std::shared_ptr<const ListenerTls> get() const {
    const std::lock_guard lock(mutex_);
    return tls_;
  }
  void set(ListenerTls tls) {
    auto next = std::make_shared<const ListenerTls>(std::move(tls));
    const std::lock_guard lock(mutex_);
    tls_.swap(next);
  }

  // Called before the shards run.  Ignores null.
  void add_client(const std::string& listener, std::shared_ptr<ClientStores> stores) {
    if (stores) clients_[listener] = std::move(stores);
  }
  const Clients& clients() const { return clients_; }

  bool is_empty() const { return clients_.empty() && get()->is_empty(); }

 private:
  Clients clients_;
  mutable std::mutex mutex_;
  std::shared_ptr<const ListenerTls> tls_ = std::make_shared<const ListenerTls>();
};

}  // namespace muir::server
