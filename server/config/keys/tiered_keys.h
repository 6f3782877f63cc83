#pragma once

#include <span>
#include <string>
#include <string_view>

#include "server/config/files/config_error.h"
#include "server/config/keys/config_key.h"

// The names of Aiven's plug-in for tiered storage, which is built in.
namespace muir::server {

inline constexpr const char* kAivenStorageManager = "io.aiven.kafka.tieredstorage.RemoteStorageManager";
inline constexpr const char* kAivenFileBackend = "io.aiven.kafka.tieredstorage.storage.filesystem.FileSystemStorage";
inline constexpr const char* kAivenS3Backend = "io.aiven.kafka.tieredstorage.storage.s3.S3Storage";
inline constexpr const char* kAivenAzureBackend = "io.aiven.kafka.tieredstorage.storage.azure.AzureBlobStorage";

// Returns the keys of the plug-in, without their prefix and without those of key pairs.
std::span<const ConfigKey> storage_manager_keys();

// Returns the prefix of these keys: `rsm.config.`, unless `given` has another.
std::string storage_manager_prefix(const ConfigMap& given);

// Returns Fate::honoured or Fate::no_meaning for a key of the storage manager or the metadata manager.  Returns
// Fate::waiting for all other keys, and if tiered storage is off.
Fate fate_in_tiered_storage(const ConfigMap& given, std::string_view name);

}  // namespace muir::server
