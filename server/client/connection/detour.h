#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "server/client/connection/client_error.h"

namespace muir::server {

class BrokerClient;

// Makes a BrokerClient reach the brokers at other addresses than the advertised ones, on behalf of a user who must not
// learn them.  No error names such an address, and no other address is used.
struct Detour {
  std::map<std::string, std::string> addresses;  // By the advertised address.
  // Runs first on each connection.  The user sees its error only if that is POLICY_VIOLATION.
  std::function<ClientResult<>(BrokerClient&)> introduce;
  std::function<void(std::string_view)> on_failure;  // Gets the real reason why a connection was not established.
  std::chrono::steady_clock::time_point deadline;    // All requests fail after it.
};

}  // namespace muir::server
