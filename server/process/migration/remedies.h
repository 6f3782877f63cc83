#pragma once

#include <span>
#include <string>
#include <string_view>

#include "server/config/listeners/listener_keys.h"
#include "server/process/migration/findings.h"

// Advice for the operator.  Nothing here decides whether a node starts.
namespace muir::server::migration {

// Returns what to do about a key that is refused, or that names a class which is not loaded.
std::string remedy_for_key(std::string_view key);

// Returns what to do about a SASL mechanism of a listener that is refused.
std::string remedy_for_mechanism(const std::string& mechanism, const ListenerKeys& listener);

// Keys without effect that have a common beginning, such as those of a vendor.
struct KeyFamily {
  std::string_view prefix;
  Level level;
  std::string_view found;
  std::string_view remedy;
};

// A key belongs to the first family that matches.
std::span<const KeyFamily> key_families();

}  // namespace muir::server::migration
