#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "compat-tests/faults/simulation/workloads/expectations.h"
#include "compat-tests/faults/simulation/workloads/write_history.h"

namespace muir::simulation {

// One value in the metadata of the cluster: a configuration, the quota of a client id, or the number of iterations of
// a SCRAM user.
struct AdminSetting {
  // The first three have the values of their resource types.
  enum class Kind : std::int8_t { topic = 2, broker = 4, group = 32, quota = -1, scram_user = -2 };

  Kind kind = Kind::topic;
  std::string resource;
  std::string key;
  std::int64_t base = 0;  // Is added to the values of a WriteHistory, so that they are valid and harmless.

  // Tries once to set a new value.  Returns whether that was acknowledged.
  bool change(ClusterClient& client, WriteHistory& history) const;
  // Returns the value without the base, or WriteHistory::kAbsent.  Returns nothing after an error.
  std::optional<std::int64_t> read(Connection& broker) const;
  // Sends one IncrementalAlterConfigs.
  ErrorCode write_config(Connection& broker, const std::string& value) const;

  // Returns its key in a WriteHistory.
  std::string name() const { return resource + ":" + key; }
};

}  // namespace muir::simulation
