#pragma once

#include <cstdint>
#include <limits>
#include <map>
#include <string>

namespace muir::simulation {

// The writes to keys that have one value each, such as committed offsets or settings.  A write without a known
// outcome may take effect at any later time.  The value of a write is the logical time of its beginning.
class WriteHistory {
 public:
  static constexpr std::int64_t kAbsent = -1;
  static constexpr std::int64_t kEndOfTime = std::numeric_limits<std::int64_t>::max();

  // Returns the value to write, which is positive and unique.
  std::int64_t begin(const std::string& key);
  // `may_repeat`: a copy of the request may still be on its way.
  void acknowledge(const std::string& key, std::int64_t value, bool may_repeat = false);
  // Records that the write has no effect.
  void reject(const std::string& key, std::int64_t value) { writes_[key].erase(value); }

  // Judges a read that must reflect the writes that were acknowledged before `time`.  Returns an empty string if it
  // may return `value`.
  std::string problem_of_read(const std::string& key, std::int64_t value, std::int64_t time = kEndOfTime);

  int acknowledged() const { return acknowledged_; }

 private:
  struct Write {
    std::int64_t acknowledged_at = kEndOfTime;
    bool may_repeat = false;
  };

  std::map<std::string, std::map<std::int64_t, Write>> writes_;  // By key and value.
  std::int64_t time_ = 0;
  int acknowledged_ = 0;
};

}  // namespace muir::simulation
