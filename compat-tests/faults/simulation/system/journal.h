#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

// The record of one simulation: a timeline of faults, the merged output of all processes, and a digest of all events.
namespace muir::simulation {

// Adds a line to the merged log, with the time and the name of the calling process.
void note(std::string_view line);

// Adds a line to the timeline and to the merged log.
void note_in_timeline(std::string_view line);

// Adds an event to the digest.  Two runs have the same digest only if they had the same events in the same order.
void add_to_digest(std::uint64_t event);

// Ends the simulation as a failure.  `rule` is the same for all violations of one kind, such as "lost record".
[[noreturn]] void violation(std::string_view rule, std::string_view details);

struct Journal {
  std::string timeline;
  std::string log;
  std::uint64_t digest = 0;
  std::function<void(std::string_view line)> on_output;  // Gets what the processes print, without the time.
  std::function<void(std::string_view rule, std::string_view details)> on_violation;  // Must not return.
};

Journal& journal();

}  // namespace muir::simulation
