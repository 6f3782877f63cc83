#pragma once

#include <functional>

#include "server/registry/parsed_schemas.h"
#include "server/registry/registry_error.h"

namespace muir::server {

// A permission on a subject.  The empty subject stands for the whole registry.
enum class SubjectAccess : std::uint8_t { list, read, write, remove, configure };

// The permissions and the context of the caller.
struct RegistryCaller {
  std::function<bool(SubjectAccess, const std::string& subject)> may;  // Empty: everything is allowed.
  std::string_view cluster_id;
  std::uint32_t losses = 0;  // See sum_of_schema_losses().
  bool is_on_shard = false;  // It gives up a call that would take more than some 100 microseconds.
};

struct RegistryDecision {
  RegistryReply reply;  // Valid once the records are committed.
  std::vector<RegistryRecord> records;
  bool needs_thread = false;  // It has given up, and the rest is empty.
  bool is_unknown_id = false;
  bool only_removes = false;
};

// Serves one call of Confluent's REST API.  Pure.
RegistryDecision decide_registry_call(const RegistryView& view, const RegistryCall& call, const RegistryCaller& caller);

// Returns whether a successful response to this call stays right, so that it needs no recent view.
bool has_lasting_response(const RegistryCall& call);

}  // namespace muir::server
