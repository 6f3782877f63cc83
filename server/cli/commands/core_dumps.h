#pragma once

namespace muir::server {

// Keeps the memory of this process and of its children out of core dumps, because it has keys and passwords.  Does
// nothing if the environment has MUIR_CORE_DUMPS=1.
void forbid_core_dumps();

}  // namespace muir::server
