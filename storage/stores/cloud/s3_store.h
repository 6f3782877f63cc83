#pragma once

#include <memory>
#include <string>

#include "storage/stores/cloud/cloud_store.h"

namespace muir::storage {

struct S3Settings {
  std::string region;
  std::string storage_class = "STANDARD";
  bool signs_uploads = false;  // By SHA-256, in addition to their signed MD5.
};

// Returns a bucket of S3 or of a compatible store.  Does not contact it.
StoreResult<std::shared_ptr<ObjectStore>> open_s3_store(CloudSettings cloud, S3Settings s3);

}  // namespace muir::storage
