#include "compat-tests/faults/simulation/system/journal.h"

#include <cstdlib>
#include <iterator>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/heap.h"
#include "compat-tests/faults/simulation/system/process.h"

namespace muir::simulation {

Journal& journal() {
  static Journal instance;
  return instance;
}

void note(std::string_view line) {
  const HeapAccount none(nullptr);
  const std::string_view writer = current_thread != nullptr ? std::string_view(this_process().name()) : "system";
  fmt::format_to(std::back_inserter(journal().log), "{:9.4f} {:<12} {}\n", in_seconds(now()), writer, line);
}

void note_in_timeline(std::string_view line) {
  const HeapAccount none(nullptr);
  note(fmt::format("*** {}", line));
  fmt::format_to(std::back_inserter(journal().timeline), "{:9.4f} {}\n", in_seconds(now()), line);
}

void add_to_digest(std::uint64_t event) { journal().digest = Random(journal().digest ^ event).next(); }

void violation(std::string_view rule, std::string_view details) {
  note_in_timeline(fmt::format("{}: {}", rule, details));
  current_thread = nullptr;  // From here on the C library is the real one.
  if (journal().on_violation) journal().on_violation(rule, details);
  fmt::print(stderr, "{}", journal().log);
  std::abort();
}

}  // namespace muir::simulation
