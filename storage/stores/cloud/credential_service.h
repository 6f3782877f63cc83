#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "storage/stores/cloud/cloud_transport.h"
#include "storage/stores/cloud/credential_cache.h"

namespace muir::storage {

// The steps that the sources of credentials share.

// Fetches credentials.  Blocks.
using CredentialSource = std::function<CredentialResult(CloudTransport&)>;

inline constexpr std::chrono::seconds kCredentialTimeout{5};

// Returns a variable of the environment, or `otherwise` if it is missing or empty.
std::string cloud_variable(const char* name, const std::string& otherwise = "");

// Returns the URL in a variable of the environment.
StoreResult<CloudUrl> url_in_variable(const char* name, const std::string& otherwise);

// Returns whether an optional file is absent.  A broken link, or a file in a folder without access, is not.  A folder
// that is itself hidden, as by systemd's ProtectHome, counts as empty.
bool is_absent_file(const std::string& path);

// Returns the token in a file, without its line end.  The platform replaces such files, so callers keep no copy.
StoreResult<std::string> read_token_file(const std::string& path);

// Returns a POST request.  `form` must outlive it.
CloudRequest form_request(CloudUrl url, const std::string& form);

enum class CredentialService : std::uint8_t {
  configured,
  guessed,          // No response means that this machine has no such service, which is a rejection.
  guessed_or_late,  // The same, but it may begin to listen some seconds after a container has started.
};

// Returns the body of a successful response.  Repeats the request for some seconds while the service is busy.
StoreResult<std::string> ask_service(CloudTransport& transport, CloudRequest request, CredentialService service,
                                     std::chrono::milliseconds timeout = kCredentialTimeout);

// Adds to a rejection where credentials were looked for.
CredentialResult as_last_source(CredentialResult result, std::string_view places);

CredentialResult ask_for_credentials(CloudTransport& transport, const CloudRequest& request,
                                     std::optional<CloudCredentials> (*parse)(std::string_view),
                                     CredentialService service = CredentialService::configured);

// Returns the bearer token in a response of Microsoft or Google.
CredentialResult ask_for_token(CloudTransport& transport, const CloudRequest& request,
                               CredentialService service = CredentialService::configured);

inline StoreError store_rejection(std::string message) { return {StoreError::Kind::rejected, std::move(message)}; }

}  // namespace muir::storage
