#pragma once

#include "server/config/tiering/store_options.h"
#include "storage/stores/cloud/s3_store.h"

namespace muir::server {

struct S3Options {
  // Reads the keys of Aiven's S3Storage.  The environment has the defaults of the region and the endpoint.
  static ConfigResult<S3Options> read(const StoreOptions& options);

  storage::CloudSettings cloud;
  storage::S3Settings s3;
  std::string credentials_problem;
};

}  // namespace muir::server
