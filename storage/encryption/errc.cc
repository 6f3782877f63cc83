#include "storage/encryption/errc.h"

#include <string>

namespace muir::storage {
namespace {

const char* text_of(EncryptionErrc errc) {
  switch (errc) {
    case EncryptionErrc::key_missing:
      return "the encryption key of the tenant is missing";
    case EncryptionErrc::wrong_key:
      return "the encryption key of the tenant is not the one that its records were written with";
    case EncryptionErrc::not_authentic:
      return "a batch was not written with the encryption key of the tenant";
    case EncryptionErrc::no_key_source:
      return "the log is encrypted: set muir.encryption.key.dir or muir.encryption.key.command or "
             "muir.encryption.transit.url";
  }
  return "unknown encryption error";
}

class EncryptionCategory final : public boost::system::error_category {
 public:
  const char* name() const noexcept override { return "muir.encryption"; }
  std::string message(int value) const override { return text_of(static_cast<EncryptionErrc>(value)); }
};

}  // namespace

Error make_error_code(EncryptionErrc errc) {
  static const EncryptionCategory category;
  return {static_cast<int>(errc), category};
}

bool is_key_unavailable(const Error& error) {
  return error == EncryptionErrc::key_missing || error == EncryptionErrc::wrong_key;
}

}  // namespace muir::storage
