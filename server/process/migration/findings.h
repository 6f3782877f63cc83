#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "server/config/files/config_error.h"

namespace muir::server::migration {

// One result of `muir migrate check`.  It contains no secret.
struct Finding {
  enum class Level : std::uint8_t {
    stops_start,
    needs_change,    // Muir starts, but does not do something that the Java node does.
    unsafe_to_stop,  // Clients would be affected while this node is down.
    no_effect,       // A setting is ignored, and clients do not notice.
    not_checked,
    works,
  };

  Level level = Level::works;
  std::string subject;  // A key, an option of the JVM, a directory, a listener.
  std::string found;
  std::string remedy = {};
  // The remedy as changes of the file, if it needs no value from the operator.
  std::vector<std::string> remove = {};
  ConfigMap set = {};
};

using Level = Finding::Level;

// The findings of one run, in the order in which they were made.
class Findings {
 public:
  // Ignores a finding whose text is already there: several checks of the start may report the same cause.
  void add(Finding finding) {
    const auto is_same = [&](const Finding& other) {
      return other.found == finding.found && (other.subject == finding.subject || other.level == Level::stops_start);
    };
    if (std::ranges::none_of(all_, is_same)) all_.push_back(std::move(finding));
  }

  // Adds the error of a check of the start, if it has one.  Returns whether the check passed.
  template <class T>
  bool require(const ConfigResult<T>& result, std::string subject, std::string remedy) {
    if (!result) add({Level::stops_start, std::move(subject), result.error().message, std::move(remedy)});
    return static_cast<bool>(result);
  }

  bool has(Level level) const { return std::ranges::find(all_, level, &Finding::level) != all_.end(); }
  const std::vector<Finding>& all() const { return all_; }

 private:
  std::vector<Finding> all_;
};

}  // namespace muir::server::migration
