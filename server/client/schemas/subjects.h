#pragma once

#include "server/client/schemas/registry_client.h"

namespace muir::server {

// The registry operations of the command line and the console.

// {"subjects": [{"subject", "version", "id", "type", "is_deleted"}]}, with the latest version of each.
operations::JsonResult list_subjects(const RegistryClient& registry, bool with_deleted);

// {"subject", "version", "id", "type", "schema", "references", "is_deleted", "versions": [NUMBER], "compatibility"}
operations::JsonResult describe_subject(const RegistryClient& registry, const std::string& subject,
                                        const std::string& version);

// Fails for a new subject whose name has a space at an end: it would not be checked against the one without it.
operations::OperationResult<> check_subject_name(const RegistryClient& registry, const std::string& subject);

// {"subject", "versions": [NUMBER]}.  An empty `version` means all.
operations::JsonResult delete_versions(const RegistryClient& registry, const std::string& subject,
                                       const std::string& version, bool is_permanent);

// Copies all versions with their ids, and the levels of compatibility.  It writes nothing if an id or a version has
// another schema in `to`.  May be repeated.  {"subject_count", "version_count", "added_count"}
operations::JsonResult import_schemas(const RegistryClient& from, const RegistryClient& to,
                                      const std::function<void(std::string_view)>& on_progress);

}  // namespace muir::server
