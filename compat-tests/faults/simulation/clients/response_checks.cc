#include "compat-tests/faults/simulation/clients/response_checks.h"

#include <algorithm>

#include <fmt/format.h>

namespace muir::simulation {

bool has_damaged_records = false;
bool has_failed_controller = false;
bool has_wrong_clock = false;

bool is_caused_by_faults(wire::ErrorCode error) {
  using enum wire::ErrorCode;
  switch (error) {
    case kRequestNotSent:
    case kResponseMissing:
    case REQUEST_TIMED_OUT:
    case UNKNOWN_TOPIC_OR_PARTITION:
    case UNKNOWN_TOPIC_ID:
    case LEADER_NOT_AVAILABLE:
    case NOT_LEADER_OR_FOLLOWER:
    case REPLICA_NOT_AVAILABLE:
    case OFFSET_NOT_AVAILABLE:
    case NOT_ENOUGH_REPLICAS:
    case NOT_ENOUGH_REPLICAS_AFTER_APPEND:
    case KAFKA_STORAGE_ERROR:
    case COORDINATOR_LOAD_IN_PROGRESS:
    case COORDINATOR_NOT_AVAILABLE:
    case NOT_COORDINATOR:
      return true;
    case CORRUPT_MESSAGE:
      return has_damaged_records;
    case NOT_CONTROLLER:
      return has_failed_controller;
    default:
      return false;
  }
}

bool check_success(wire::ErrorCode error, std::string_view request, std::string_view subject,
                   std::initializer_list<wire::ErrorCode> allowed) {
  if (error == wire::ErrorCode::NONE) return true;
  if (error == kRequestNotSent) return false;
  const std::string details = fmt::format("{} failed for {}: {}", request, subject, wire::name(error));
  if (!is_caused_by_faults(error) && std::ranges::count(allowed, error) == 0) violation("unexpected error", details);
  note(details);
  return false;
}

bool check_success_leniently(wire::ErrorCode error, std::string_view request, std::string_view subject) {
  if (error == wire::ErrorCode::UNKNOWN_SERVER_ERROR) return check_success(error, request, subject);
  return check_success(error, request, subject, {error});
}

}  // namespace muir::simulation
