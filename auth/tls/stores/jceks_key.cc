#include "auth/tls/stores/jceks_key.h"

#include <algorithm>
#include <array>

#include <openssl/crypto.h>
#include <openssl/err.h>

#include "auth/tls/base/openssl_handles.h"
#include "auth/tls/base/unicode.h"

namespace muir::auth {
namespace {

constexpr std::size_t kKeySaltBytes = 8;
constexpr std::size_t kMd5Bytes = 16;
constexpr std::size_t kKeyBytes = 24;       // Of the two digests; the initialization vector follows.
constexpr long kIterationsMax = 5'000'000;  // As Java's.

using Salt = std::array<std::byte, kKeySaltBytes>;
using Derived = std::array<std::byte, 2 * kMd5Bytes>;
using ParametersPtr = std::unique_ptr<PBEPARAM, FreeWith<PBEPARAM_free>>;

// Java has no characters above 127 in a password of this kind.
OwnedBytes low_bits(std::string_view password) {
  const OwnedBytes units = to_utf16(password);
  OwnedBytes bytes;
  for (std::size_t i = 1; i < units.size(); i += 2) bytes.push_back(units[i] & std::byte{0x7F});
  return bytes;
}

// Each half of the salt is hashed together with the password, over and over.
Derived derive(Salt salt, ByteView password, long iterations) {
  const auto half = salt.begin() + kKeySaltBytes / 2;
  if (std::equal(salt.begin(), half, half)) std::reverse(salt.begin(), half);
  const std::unique_ptr<EVP_MD_CTX, FreeWith<EVP_MD_CTX_free>> context(::EVP_MD_CTX_new());
  Derived derived{};
  for (std::size_t i = 0; i < 2; ++i) {
    std::byte* const digest = derived.data() + i * kMd5Bytes;
    ByteView hashed(salt.data() + i * kKeySaltBytes / 2, kKeySaltBytes / 2);
    for (long round = 0; round < iterations; ++round) {
      ::EVP_DigestInit_ex(context.get(), ::EVP_md5(), nullptr);
      ::EVP_DigestUpdate(context.get(), hashed.data(), hashed.size());
      ::EVP_DigestUpdate(context.get(), password.data(), password.size());
      ::EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(digest), nullptr);
      hashed = {digest, kMd5Bytes};
    }
  }
  return derived;
}

OwnedBytes decrypt(const Derived& derived, ByteView encrypted) {
  const std::unique_ptr<EVP_CIPHER_CTX, FreeWith<EVP_CIPHER_CTX_free>> context(::EVP_CIPHER_CTX_new());
  const auto* key = reinterpret_cast<const unsigned char*>(derived.data());
  OwnedBytes plain(encrypted.size() + EVP_MAX_BLOCK_LENGTH);
  auto* const out = reinterpret_cast<unsigned char*>(plain.data());
  int size = 0, rest = 0;
  const bool is_right =
      ::EVP_DecryptInit_ex(context.get(), ::EVP_des_ede3_cbc(), nullptr, key, key + kKeyBytes) == 1 &&
      ::EVP_DecryptUpdate(context.get(), out, &size, reinterpret_cast<const unsigned char*>(encrypted.data()),
                          static_cast<int>(encrypted.size())) == 1 &&
      ::EVP_DecryptFinal_ex(context.get(), out + size, &rest) == 1;
  ::ERR_clear_error();
  plain.resize(is_right ? static_cast<std::size_t>(size + rest) : 0);
  return plain;
}

}  // namespace

OwnedBytes unprotect_jceks_key(const X509_ALGOR& algorithm, ByteView encrypted, std::string_view password) {
  const ParametersPtr parameters(
      static_cast<PBEPARAM*>(::ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(PBEPARAM), algorithm.parameter)));
  ::ERR_clear_error();
  if (!parameters || ::ASN1_STRING_length(parameters->salt) != static_cast<int>(kKeySaltBytes)) return {};
  const long iterations = ::ASN1_INTEGER_get(parameters->iter);
  if (iterations < 1 || iterations > kIterationsMax) return {};
  Salt salt{};
  std::copy_n(reinterpret_cast<const std::byte*>(::ASN1_STRING_get0_data(parameters->salt)), kKeySaltBytes,
              salt.begin());
  Derived derived = derive(salt, low_bits(password), iterations);
  OwnedBytes plain = decrypt(derived, encrypted);
  ::OPENSSL_cleanse(derived.data(), derived.size());
  return plain;
}

}  // namespace muir::auth
