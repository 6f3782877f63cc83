#pragma once

#include <string>

#include "server/config/tiering/store_options.h"
#include "storage/stores/cloud/azure_store.h"

namespace muir::server {

struct AzureOptions {
  // Reads the keys of Aiven's AzureBlobStorage.
  static ConfigResult<AzureOptions> read(const StoreOptions& options);

  storage::CloudSettings cloud;
  std::string sas_token;
};

}  // namespace muir::server
