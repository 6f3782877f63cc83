#pragma once

#include <cstdint>
#include <string>

#include <boost/json/object.hpp>

namespace muir::server::operations {

// The state of a broker, a partition, a group, a link or a tenant.  Results have it as "status".  The commands, the
// console and the doctor show it, and decide nothing themselves.
struct Judgement {
  // The most urgent is first.
  enum class Level : std::uint8_t {
    error,  // Clients are rejected, or wait.
    warning,
    unknown,
    info,  // The state may be intended, such as a move or a stopped group.
    ok,
  };

  std::string state;  // One or two words.
  Level level = Level::ok;
  std::string reason = {};  // Sentences.  Empty if the state says all.

  bool is_fault() const { return level <= Level::warning; }

  // Keeps the more urgent of the two, and of equal ones the first.
  void worsen(const Judgement& other) {
    if (other.level < level) *this = other;
  }

  // {"state", "level", "reason"}
  boost::json::object to_json() const {
    constexpr const char* kLevels[] = {"error", "warning", "unknown", "info", "ok"};
    return {{"state", state}, {"level", kLevels[static_cast<std::size_t>(level)]}, {"reason", reason}};
  }
};

}  // namespace muir::server::operations
