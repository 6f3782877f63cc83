#pragma once

#include <memory>
#include <string>

#include "storage/stores/cloud/cloud_store.h"

namespace muir::storage {

// Returns a container of Azure Blob Storage.  Does not contact it.  Requests are authenticated by `sas_token` unless it
// is empty.  Otherwise the credentials have a bearer token, or the account's name and its decoded key.
StoreResult<std::shared_ptr<ObjectStore>> open_azure_store(CloudSettings cloud, std::string sas_token);

}  // namespace muir::storage
