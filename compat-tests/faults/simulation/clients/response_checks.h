#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "compat-tests/faults/simulation/system/journal.h"
#include "wire/codec/error_code.h"

namespace muir::simulation {

// Set when a fault damages a segment.  Readers may then get CORRUPT_MESSAGE until another replica leads.
extern bool has_damaged_records;
// Set when a disk of a node with both roles fails or is full.  Its controller may then reject changes.
extern bool has_failed_controller;
// Set when the clock of a node jumps.
extern bool has_wrong_clock;

// Functions that return the error code of a request use these two if there is no response.
inline constexpr wire::ErrorCode kRequestNotSent = wire::ErrorCode::BROKER_NOT_AVAILABLE;
inline constexpr wire::ErrorCode kResponseMissing = wire::ErrorCode::NETWORK_EXCEPTION;

// Returns whether a failure or a change of a leader or a coordinator explains `error`.
bool is_caused_by_faults(wire::ErrorCode error);

// Returns whether `error` is NONE, and notes it otherwise.  It is a violation unless faults cause it or it is
// `allowed`.
bool check_success(wire::ErrorCode error, std::string_view request, std::string_view subject,
                   std::initializer_list<wire::ErrorCode> allowed = {});

// The same for a caller that cannot know which errors are justified: only UNKNOWN_SERVER_ERROR is a violation.
bool check_success_leniently(wire::ErrorCode error, std::string_view request, std::string_view subject);

// Returns the result in the response to a request for one topic, partition or key.
template <class T>
const T& sole_result(const std::vector<T>& results, std::string_view request) {
  if (results.size() != 1) violation("wrong number of results", request);
  return results.front();
}

}  // namespace muir::simulation
