#pragma once

#include <memory>
#include <string>

#include "storage/stores/cloud/cloud_store.h"

namespace muir::storage {

struct S3Settings {
  std::string region;
  std::string storage_class = "STANDARD";
  bool signs_uploads = false;  // By SHA-256, in addition to their signed MD5.
  std::string sse_algorithm;   // Empty: the default of the bucket.
  std::string sse_kms_key_id;
};

// Returns a bucket of S3 or of a compatible store.  Does not contact it.  Credentials without an id have a bearer token
// for the XML API of Google Cloud Storage, or are anonymous.
StoreResult<std::shared_ptr<ObjectStore>> open_s3_store(CloudSettings cloud, S3Settings s3);

}  // namespace muir::storage
