#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "auth/acl/authorizer.h"

namespace muir::server {

// A call that Muir carries in one of Kafka's requests about settings (server/metadata/calls/private-calls.md).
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
  // On the described topic, or else on the cluster.  UNKNOWN means that it needs none.
  auth::Operation operation = auth::Operation::CLUSTER_ACTION;
  bool is_logged = false;
  bool serves_tenants = false;  // Only on a broker.
  // The broker also checks permissions on the topics or subjects that it finds.  A proxy does not know those, so it
  // passes the call on only for its super users.
  bool checks_topics = false;
};

std::span<const PrivateCall> private_calls();

// Returns a call of the kind `unknown` if the table has none.
PrivateCall find_private_call(PrivateCall::Carrier carrier, std::string_view key);

}  // namespace muir::server
