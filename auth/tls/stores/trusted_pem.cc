#include "auth/tls/stores/trusted_pem.h"

#include <openssl/pem.h>

#include "auth/tls/stores/stores.h"

namespace muir::auth {

TlsResult<std::string> read_trusted_pem(const TlsSettings::Store& store) {
  TlsSettings settings;
  settings.truststore = store;
  const auto contents = load_trust_store(settings);
  if (!contents) return contents.error();
  if (!*contents) return std::string();
  const std::unique_ptr<BIO, FreeWith<BIO_free>> output(::BIO_new(::BIO_s_mem()));
  for (const CertificatePtr& certificate : (*contents)->trusted)
    if (!output || ::PEM_write_bio_X509(output.get(), certificate.get()) != 1)
      return TlsError{"failed to convert a trusted certificate: " + openssl_reason()};
  char* text = nullptr;
  const auto size = static_cast<std::size_t>(BIO_get_mem_data(output.get(), &text));
  return std::string(text, size);
}

}  // namespace muir::auth
