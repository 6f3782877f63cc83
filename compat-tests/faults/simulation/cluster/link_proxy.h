#pragma once

#include <string>

#include "compat-tests/faults/simulation/cluster/layout.h"
#include "compat-tests/faults/simulation/system/process.h"

namespace muir::simulation {

inline constexpr const char* kLinkName = "move";
inline constexpr const char* kRestingGroup = "resting";  // It commits once, before the faults.

// Returns true for the seeds from 2,000,000 to 2,999,999, and for a fifth of the higher ones that are not tiered.
bool is_linked(std::uint64_t seed);

// A proxy that follows the link, and a supervisor that starts it again whenever it has ended.
class LinkProxy {
 public:
  explicit LinkProxy(std::string name) : name_(std::move(name)) {}

  // Starts the supervisor, as a thread of the calling process.
  void supervise(const Layout& source, const Layout& destination);

  server::NodeAddress address() const { return {name_, kProxyPort}; }
  // Returns the newest process, which may have ended.
  Process& process() const { return *process_; }

  int holds = 0;  // While there is one, the supervisor starts no process.

 private:
  const std::string name_;
  Process* process_ = nullptr;
};

}  // namespace muir::simulation
