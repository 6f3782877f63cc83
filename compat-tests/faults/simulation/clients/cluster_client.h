#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "compat-tests/faults/simulation/clients/connection.h"
#include "wire/base/uuid.h"

namespace muir::simulation {

using Settings = std::map<std::string, std::string>;

// The values of FindCoordinator's key type.
enum class CoordinatorType : std::int8_t { group = 0, transaction = 1 };

// A blocking client that finds leaders and coordinators.  Its connections stay valid as long as it lives.
// Owner: one thread.
class ClusterClient {
 public:
  ClusterClient(std::vector<server::NodeAddress> bootstrap, Random random, std::optional<Login> login = std::nullopt);

  // Returns the connection to a random bootstrap server.
  Connection& any_broker();
  Connection& connection_to(std::string_view host, std::int32_t port);

  // These return what is cached, or else ask one broker.  They return null or nothing if that broker does not know.
  Connection* leader(const std::string& topic, std::int32_t partition);
  Connection* coordinator(CoordinatorType type, const std::string& key);
  std::optional<Uuid> topic_id(const std::string& topic);

  // Empties the cache and sleeps for 50 to 250 ms.  Call it after an error.
  void back_off();

  // Creates a topic with the default number of replicas, and waits for its leaders.  Needs a healthy cluster.
  void create_topic(const std::string& name, std::int32_t partitions, const Settings& settings = {});
  // Sends CreateTopics once.  Returns whether the topic exists.
  bool try_create_topic(const std::string& name, std::int32_t partitions, const Settings& settings = {},
                        std::int16_t replicas = -1);
  // Sends DeleteTopics once.  Returns whether the topic no longer exists.
  bool try_delete_topic(const std::string& name);

  // Repeats `attempt`, with back_off(), until it returns true.  After 90 s that is the violation "no progress".
  void insist(std::string_view purpose, const std::function<bool()>& attempt);

  Random& random() { return random_; }

 private:
  struct CachedTopic {
    std::optional<Uuid> id;
    std::map<std::int32_t, Connection*> leaders;
  };

  void load_topic(const std::string& topic);
  Connection* find_coordinator(CoordinatorType type, const std::string& key);

  std::vector<server::NodeAddress> bootstrap_;
  Random random_;
  std::optional<Login> login_;
  std::map<std::string, Connection> connections_;  // By address.
  std::map<std::string, CachedTopic> topics_;
  std::map<std::pair<CoordinatorType, std::string>, Connection*> coordinators_;
};

}  // namespace muir::simulation
