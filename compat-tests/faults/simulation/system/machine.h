#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "compat-tests/faults/simulation/system/disk.h"

namespace muir::simulation {

// A host with one IPv4 address and some disks.  Owner: the Network.
struct Machine {
  std::string name;
  std::uint32_t address = 0;  // In host byte order.
  bool has_power = true;
  Duration clock_error{};                                           // Added to the wall clock.
  int name_server_outages = 0;                                      // While there is one, look-ups hang.
  std::map<std::string, std::shared_ptr<Disk>, std::less<>> disks;  // By the first name of a path, such as "data".

  // Returns the time since 1970.
  Duration wall_clock() const { return 1'800'000'000s + now() + clock_error; }
};

}  // namespace muir::simulation
