#pragma once

#include <cstdint>
#include <string_view>

#include "auth/acl/authorizer.h"

namespace muir::server {

// A call that Muir carries in one of Kafka's requests about settings (docs/internals/formats/private-calls.md).
struct PrivateCall {
  enum class Carrier : std::uint8_t { describe_broker, describe_topic, alter_tenant, alter_link };
  // Selects the function that serves the call.
  enum class Kind : std::uint8_t {
    unknown,
    traffic,
    troubles,
    delegation,
    tenant,
    list,
    status,
    report,
    setup,
    command,
    hand_over,
    source,
    deletion,
    poll,
    salt,
    state,
    survey,
    import_step,
    driver,
    change,
    undo,
    kept_logs,
    registry
  };

  Carrier carrier{};
  std::string_view key;  // If it is empty or ends with a dot, it is a prefix.
  Kind kind = Kind::unknown;
  auth::Operation operation = auth::Operation::CLUSTER_ACTION;  // On the described topic, or else on the cluster.
  bool is_logged = false;
};

// Returns a call of the kind `unknown` if the table has none.
PrivateCall find_private_call(PrivateCall::Carrier carrier, std::string_view key);

}  // namespace muir::server
