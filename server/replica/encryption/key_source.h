#pragma once

#include <stop_token>
#include <string>
#include <vector>

#include "server/config/encryption_settings.h"
#include "storage/encryption/key_slot.h"

namespace muir::server {

// The keys that a source lists for a tenant, one on each line.  The last is the current one.
using KeyList = std::vector<storage::TenantKeyPtr>;

// The result of reading keys.  An empty list means that the source has none.  An error means that the source has
// failed, and may still have the key; its message never contains anything that was read.
using KeyReading = ConfigResult<KeyList>;

// Returns the path of a tenant's file in the key directory.
std::string key_file_of(const EncryptionSettings& settings, const std::string& tenant);

// Reads the keys of a file.  A missing or empty file has none.  Blocks.
KeyReading read_key_file(const std::string& path);

// Reads the keys of a tenant from its file, or from the output of the command.  Blocks.  The command and its process
// group are killed after the time-out, or when `stop` is requested.
KeyReading read_tenant_keys(const EncryptionSettings& settings, const std::string& tenant,
                            const std::stop_token& stop = {});

}  // namespace muir::server
