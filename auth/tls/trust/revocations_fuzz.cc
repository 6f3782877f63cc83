// Any bytes as PEM text and as the DER of a revocation list: reading ends, and no list counts without a trusted CA.
#include <cstdlib>
#include <string>

#include "auth/tls/trust/revocations.h"
#include "wire/base/bytes.h"
#include "wire/codec/base64.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using muir::auth::Revocations;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const std::string list =
      "-----BEGIN X509 CRL-----\n" + muir::wire::to_base64(muir::as_bytes(bytes)) + "\n-----END X509 CRL-----\n";
  if (Revocations::read(bytes, {}) || Revocations::read(list, {})) std::abort();
  return 0;
}
