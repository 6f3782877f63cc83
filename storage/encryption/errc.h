#pragma once

#include <cstdint>
#include <type_traits>

#include "wire/base/result.h"

namespace muir::storage {

// Why the records of an encrypted log cannot be written or read.  None of these says anything about the disk.
enum class EncryptionErrc : std::uint8_t {
  key_missing = 1,  // The broker does not have the tenant's key now.  The caller tries again later.
  wrong_key,        // The broker has another key than the one that the records were written with.  The same.
  not_authentic,    // A batch was changed, moved or added by somebody without the key.  It is treated as damage.
  no_key_source,    // The log is encrypted, and was to be opened without keys.  Nothing in it was touched.
};

Error make_error_code(EncryptionErrc errc);

// Returns whether the error is key_missing or wrong_key.
bool is_key_unavailable(const Error& error);

}  // namespace muir::storage

template <>
struct boost::system::is_error_code_enum<muir::storage::EncryptionErrc> : std::true_type {};
