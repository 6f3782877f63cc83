#pragma once

#include <string>
#include <string_view>

#include "wire/base/ids.h"
#include "wire/codec/error_code.h"

namespace muir::server {

// Returns for the operator what the error of a BrokerRegistration response means, and what to do.  The response has no
// message of its own.
std::string cause_of_refusal(wire::ErrorCode code, NodeId broker, std::string_view cluster_id);

// Returns for the operator why a process stops whose registration the cluster no longer has.  `role` is "broker" or
// "controller".
std::string lost_registration_message(std::string_view role, NodeId node);

}  // namespace muir::server
