#pragma once

#include "server/config/files/config_error.h"
#include "server/metadata/image/metadata_image.h"
#include "server/tenancy/tenant/tenant_settings.h"

namespace muir::server {

// Returns an image with the ACLs, SCRAM users and client quotas of the keys `acl.LABEL`, `scram.LABEL` and
// `quota.LABEL` (docs/features/proxy.md).  Other keys are ignored.  The same keys always give the same image.
// Hashes each password, which takes some milliseconds.  An error begins with its key, and never contains a password.
ConfigResult<MetadataImage> read_access_rules(const ConfigMap& keys);

// Fails if the tenant has a setting that only a broker can enforce.
ConfigResult<> check_enforceable_in_proxy(const TenantSettings& settings);

}  // namespace muir::server
