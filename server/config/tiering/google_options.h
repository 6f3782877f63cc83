#pragma once

#include <string>

#include "server/config/tiering/s3_options.h"

namespace muir::server {

inline constexpr const char* kGoogleEndpoint = "https://storage.googleapis.com";
inline constexpr storage::RetryPolicy kGoogleRetries{6, std::chrono::seconds(1), std::chrono::seconds(1)};

// Returns kGoogleEndpoint, unless STORAGE_EMULATOR_HOST has another URL.
std::string default_google_endpoint();

// Returns whether a key under gcs.credentials. is set.
bool names_google_credentials(const StoreOptions& options);

// Sets the credentials of a store that has its bucket.
ConfigResult<> read_google_credentials(const StoreOptions& options, S3Options& store);

// Reads the keys of Aiven's GcsStorage.  Google's XML API has the requests of S3.
ConfigResult<S3Options> read_gcs_options(const StoreOptions& options);

}  // namespace muir::server
