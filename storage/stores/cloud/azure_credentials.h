#pragma once

#include "storage/stores/cloud/credential_service.h"

namespace muir::storage {

// Fetches a token for Azure Storage with a client secret, a workload identity or a managed identity.  The variables of
// Azure's SDKs select one of them.
CredentialResult fetch_azure_token(CloudTransport& transport);

}  // namespace muir::storage
