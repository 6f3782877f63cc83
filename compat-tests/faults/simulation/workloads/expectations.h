#pragma once

#include <cstdint>
#include <functional>
#include <initializer_list>
#include <string>
#include <string_view>

#include "compat-tests/faults/simulation/clients/cluster_client.h"
#include "compat-tests/faults/simulation/clients/response_checks.h"
#include "wire/codec/error_code.h"

namespace muir::simulation {

using wire::ErrorCode;
using ExpectedErrors = std::initializer_list<ErrorCode>;

// Returns whether `error` is NONE.  The client backs off after an error that faults cause.  Any other error is a
// violation unless it is in `expected`.
bool judge_error(ClusterClient& client, std::string_view request, ErrorCode error, ExpectedErrors expected = {});

// Blocks until `find_problem` returns an empty string.  After 60 s the last problem is a violation of `rule`.
void expect_eventually(std::string_view rule, const std::function<std::string()>& find_problem);

// Returns the result for the only item of a request.
template <class Results>
const auto& sole_result(const Results& results) {
  return sole_result(results, "a request of a group or an administrator");
}

inline std::int16_t version_between(Random& random, int low, int high) {
  return static_cast<std::int16_t>(random.between(low, high));
}

}  // namespace muir::simulation
