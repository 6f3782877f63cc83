#pragma once

#include <stop_token>
#include <string>

#include "server/config/encryption_settings.h"
#include "storage/encryption/key_slot.h"

namespace muir::server {

// The result of reading a key.  A null key means that the source has none.  An error means that the source has failed,
// and may still have the key; its message never contains anything that was read.
using KeyReading = ConfigResult<storage::TenantKeyPtr>;

// Returns the path of a tenant's file in the key directory.
std::string key_file_of(const EncryptionSettings& settings, const std::string& tenant);

// Reads a key from a file.  A missing or empty file has none.  Blocks.
KeyReading read_key_file(const std::string& path);

// Reads the key of a tenant from its file, or from the output of the command.  Blocks.  The command and its process
// group are killed after the time-out, or when `stop` is requested.
KeyReading read_tenant_key(const EncryptionSettings& settings, const std::string& tenant,
                           const std::stop_token& stop = {});

}  // namespace muir::server
