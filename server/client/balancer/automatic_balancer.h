#pragma once

#include <memory>
#include <string>

namespace muir::server {
struct BrokerConfig;
class NodeSecurity;
}  // namespace muir::server

namespace muir::server::balancer {

// Balances the cluster at an interval, on a thread of its own, while this broker has the lowest id of the running
// brokers with muir.balancer.enable.  It is a client of the listener between brokers.
// Owner: the Node.
class AutomaticBalancer {
 public:
  // Returns null unless the configuration enables it.  `address` is that of this broker, host:port.  Throws
  // std::system_error if the system refuses to create a thread.
  static std::unique_ptr<AutomaticBalancer> start(const BrokerConfig& config, std::string address,
                                                  std::shared_ptr<const NodeSecurity> security);

  // Ends the thread without waiting for a broker.  A running batch completes under its throttle, which the next broker
  // that balances removes.
  ~AutomaticBalancer();

 private:
  class Worker;
  explicit AutomaticBalancer(std::unique_ptr<Worker> worker);

  std::unique_ptr<Worker> worker_;
};

}  // namespace muir::server::balancer
