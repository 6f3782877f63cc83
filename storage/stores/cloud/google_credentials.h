#pragma once

#include <string>
#include <string_view>

#include "storage/stores/cloud/credential_service.h"

namespace muir::storage {

inline constexpr std::size_t kGoogleKeyBytesMax = 64 << 10;

// Returns the source that a JSON file of Google describes: the key of a service account, a federated workload identity
// with its token in a file, or a plain access_token.  Contacts nothing.
StoreResult<CredentialSource> parse_google_key(std::string_view json);

// Reads such a file.  Without a path it uses GOOGLE_APPLICATION_CREDENTIALS, the file of gcloud, or the metadata
// server.
StoreResult<CredentialSource> find_google_source(std::string path);

}  // namespace muir::storage
