// The switch of the deliberate bugs.  Only the generated copies of sources include this file.
#pragma once

#include <cstdlib>
#include <string_view>

namespace muir {

// The value of MUIR_MUTANT.  It is read before main(), because the simulation clears the environment.
inline const std::string_view kChosenMutant = []() noexcept {
  const char* const name = std::getenv("MUIR_MUTANT");
  return std::string_view(name != nullptr ? name : "");
}();

// Returns whether this process has the bug with this name.
inline bool is_mutant(std::string_view name) { return name == kChosenMutant; }

}  // namespace muir
