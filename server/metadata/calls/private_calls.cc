#include "server/metadata/calls/private_calls.h"

#include "server/config/tenant_resource.h"
#include "server/runtime/metrics/traffic_history.h"
#include "server/runtime/troubles.h"

namespace muir::server {

std::span<const PrivateCall> private_calls() {
  using enum PrivateCall::Carrier;
  using enum auth::Operation;
  using Kind = PrivateCall::Kind;
  constexpr bool kLogged = true, kTenants = true, kChecksTopics = true;
  static constexpr PrivateCall kCalls[] = {
      {describe_broker, kTrafficKey, Kind::traffic, DESCRIBE_CONFIGS},
      {describe_broker, kTroublesKey, Kind::troubles, DESCRIBE_CONFIGS},
      {describe_topic, kTrafficKey, Kind::traffic, DESCRIBE_CONFIGS},
      {alter_tenant, kDelegationKeys.front(), Kind::delegation, CLUSTER_ACTION},
      {alter_tenant, "", Kind::tenant, ALTER},  // A broker accepts DESCRIBE for an @request that only reads.
      {alter_link, "list", Kind::list, DESCRIBE_CONFIGS},
      {alter_link, "status", Kind::status, DESCRIBE_CONFIGS},
      {alter_link, "report", Kind::report, DESCRIBE_CONFIGS},
      {alter_link, "state", Kind::state, DESCRIBE_CONFIGS},
      {alter_link, "losses", Kind::state, DESCRIBE_CONFIGS},
      {alter_link, "create", Kind::setup, ALTER, kLogged},
      {alter_link, "check", Kind::setup, ALTER, kLogged},
      {alter_link, "reverse", Kind::setup, ALTER, kLogged},
      {alter_link, "alter", Kind::command, ALTER, kLogged},
      {alter_link, "pause", Kind::command, ALTER, kLogged},
      {alter_link, "resume", Kind::command, ALTER, kLogged},
      {alter_link, "switch", Kind::command, ALTER, kLogged},
      {alter_link, "cancel", Kind::command, ALTER, kLogged},
      {alter_link, "failover", Kind::command, ALTER, kLogged},
      {alter_link, "drill", Kind::command, ALTER, kLogged},
      {alter_link, "end-drill", Kind::command, ALTER, kLogged},
      {alter_link, "source", Kind::source, ALTER, kLogged},
      {alter_link, "reopen", Kind::source, ALTER, kLogged},
      {alter_link, "hand-over", Kind::hand_over, ALTER, kLogged},
      {alter_link, "delete", Kind::deletion, ALTER, kLogged},
      {alter_link, "poll", Kind::poll, ALTER},
      {alter_link, "salt", Kind::salt, ALTER},
      {alter_link, "survey", Kind::survey, CLUSTER_ACTION},
      {alter_link, "import.", Kind::import_step, CLUSTER_ACTION},
      {alter_link, "driver.", Kind::driver, CLUSTER_ACTION},
      {alter_link, "deleted", Kind::undo, UNKNOWN, !kLogged, kTenants, kChecksTopics},
      {alter_link, "undelete", Kind::undo, UNKNOWN, kLogged, kTenants, kChecksTopics},
      {alter_link, "protected", Kind::undo, UNKNOWN, !kLogged, kTenants, kChecksTopics},
      {alter_link, "purge", Kind::undo, ALTER, kLogged, kTenants, kChecksTopics},
      {alter_link, "protect", Kind::undo, ALTER, kLogged, kTenants},
      {alter_link, "unprotect", Kind::undo, ALTER, kLogged, kTenants},
      {alter_link, "registry", Kind::registry, UNKNOWN, !kLogged, kTenants, kChecksTopics},
      {alter_link, "registry.write", Kind::registry, CLUSTER_ACTION},
      {alter_link, "undo.survey", Kind::kept_logs, CLUSTER_ACTION},
      {alter_link, "undo.join", Kind::kept_logs, CLUSTER_ACTION},
      {alter_link, "undo.read", Kind::kept_logs, CLUSTER_ACTION},
      {alter_link, "undo.change", Kind::change, CLUSTER_ACTION},
      {alter_link, "change", Kind::change, CLUSTER_ACTION},
  };
  return kCalls;
}

PrivateCall find_private_call(PrivateCall::Carrier carrier, std::string_view key) {
  for (const PrivateCall& one : private_calls()) {
    const bool is_prefix = one.key.empty() || one.key.ends_with('.');
    if (one.carrier == carrier && (is_prefix ? key.starts_with(one.key) : key == one.key)) return one;
  }
  return {};
}

}  // namespace muir::server
