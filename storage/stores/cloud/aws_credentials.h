#pragma once

#include <cstdint>
#include <string>

#include "storage/stores/cloud/credential_service.h"

namespace muir::storage {

enum class AwsProvider : std::uint8_t {
  first_configured,  // The first of the following that has settings.  If that one fails, no other identity is tried.
  environment,
  web_identity,
  profile,
  container,
  instance,
};

// Returns a source that reads the same variables and files as the SDKs of AWS.  `region` selects the endpoint of STS.
CredentialSource aws_credential_source(AwsProvider provider, const std::string& region);

// An identity that settings name.  A profile takes precedence over a role, and without either the default applies.
struct AwsIdentity {
  std::string profile;
  CloudFields role;       // The parameters of AssumeRole.
  CloudCredentials keys;  // These assume the role, if they have an id.
};
CredentialSource aws_credential_source(const AwsIdentity& identity, const std::string& region);

// Returns the region of the environment or the profile, or else us-east-1.
std::string default_aws_region();

// Returns whether the environment, the shared files or a container's service are set up to supply keys.
bool has_aws_keys();

// Returns whether a container's token may be sent to this URL: by TLS, or to the agent of ECS or EKS on this host.
bool is_safe_container_url(const CloudUrl& url);

}  // namespace muir::storage
