#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "storage/stores/cloud/cloud_request.h"
#include "storage/stores/cloud/credential_cache.h"

namespace muir::storage {

std::string sha256_hex(ByteView bytes);

// Returns the value of Content-MD5.  Empty if OpenSSL has no MD5, as in its FIPS mode.
std::string md5_base64(ByteView bytes);

// Signature Version 4, for any service of AWS.  It owns none of its members.
struct SigV4Signer {
  const CloudCredentials& credentials;
  std::string_view region;
  std::string_view service;
  std::int64_t now_ms = 0;

  // Adds the headers that authenticate the request, and signs all headers.  Signs the body too, unless the request has
  // x-amz-content-sha256.
  void sign(CloudRequest& request) const;
  // Returns the signature of the request as it is.  A presigned URL has it in its query.
  std::string signature_of(const CloudRequest& request) const;
  std::string scope() const;
  std::string timestamp() const;
};

// Returns a time as HTTP's Date has it.
std::string http_date(std::int64_t now_ms);

// Adds the header of Azure Storage's Shared Key.  `key` has the decoded bytes.
void sign_with_shared_key(CloudRequest& request, const std::string& account, std::string_view key);

}  // namespace muir::storage
