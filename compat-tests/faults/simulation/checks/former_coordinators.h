#pragma once

#include <cstdint>

namespace muir::simulation {

// Counts the turns of shards whose broker has not yet learned that another one has become the share coordinator.
// Such a broker refuses to read a share partition that was initialized since, and the member gets UNKNOWN_SERVER_ERROR.
inline std::uint64_t turns_of_former_share_coordinators = 0;

}  // namespace muir::simulation
