#include "auth/tls/send_key.h"

#include <algorithm>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include <openssl/kdf.h>

#include "auth/tls/base/openssl_handles.h"

namespace muir::auth {
namespace {

constexpr std::string_view kSecretLabel = "SERVER_TRAFFIC_SECRET_0 ";
constexpr std::size_t kRecordHeaderBytes = 5;

std::optional<SendKey::Cipher> cipher_of(const SSL_CIPHER* suite) {
  switch (::SSL_CIPHER_get_id(suite)) {
    case TLS1_3_CK_AES_128_GCM_SHA256:
      return SendKey::Cipher::aes_128_gcm;
    case TLS1_3_CK_AES_256_GCM_SHA384:
      return SendKey::Cipher::aes_256_gcm;
    case TLS1_3_CK_CHACHA20_POLY1305_SHA256:
      return SendKey::Cipher::chacha20_poly1305;
    default:
      return std::nullopt;
  }
}

// HKDF-Expand-Label of RFC 8446, section 7.1, with an empty context.
bool expand_label(const EVP_MD* digest, std::span<const unsigned char> secret, std::string_view label,
                  std::span<unsigned char> into) {
  const std::string name = "tls13 " + std::string(label);
  const std::string info = std::string{0, static_cast<char>(into.size()), static_cast<char>(name.size())} + name + '\0';
  const std::unique_ptr<EVP_PKEY_CTX, FreeWith<EVP_PKEY_CTX_free>> hkdf(::EVP_PKEY_CTX_new_id(EVP_PKEY_HKDF, nullptr));
  std::size_t size = into.size();
  return hkdf && ::EVP_PKEY_derive_init(hkdf.get()) == 1 &&
         ::EVP_PKEY_CTX_set_hkdf_mode(hkdf.get(), EVP_PKEY_HKDEF_MODE_EXPAND_ONLY) == 1 &&
         ::EVP_PKEY_CTX_set_hkdf_md(hkdf.get(), digest) == 1 &&
         ::EVP_PKEY_CTX_set1_hkdf_key(hkdf.get(), secret.data(), static_cast<int>(secret.size())) == 1 &&
         ::EVP_PKEY_CTX_add1_hkdf_info(hkdf.get(), reinterpret_cast<const unsigned char*>(info.data()),
                                       static_cast<int>(info.size())) == 1 &&
         ::EVP_PKEY_derive(hkdf.get(), into.data(), &size) == 1;
}

int secret_index() {
  static const int index = ::SSL_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

}  // namespace

SendKey::~SendKey() {
  ::OPENSSL_cleanse(key.data(), key.size());
  ::OPENSSL_cleanse(iv.data(), iv.size());
}

void SendSecret::install(SSL_CTX* context) { ::SSL_CTX_set_keylog_callback(context, secret_reported); }

SendSecret::SendSecret(SSL* connection) : connection_(connection) {
  ::SSL_set_ex_data(connection, secret_index(), this);
}

SendSecret::~SendSecret() {
  ::SSL_set_ex_data(connection_, secret_index(), nullptr);
  ::OPENSSL_cleanse(secret_.data(), secret_.size());
}

// A line has a label, the client's random number and the secret, the last two in hexadecimal.
void SendSecret::secret_reported(const SSL* connection, const char* line) {
  auto* const self = static_cast<SendSecret*>(::SSL_get_ex_data(connection, secret_index()));
  const std::string_view text = line;
  if (self == nullptr || !text.starts_with(kSecretLabel)) return;
  const char* const digits = line + text.rfind(' ') + 1;
  if (::OPENSSL_hexstr2buf_ex(self->secret_.data(), self->secret_.size(), &self->secret_bytes_, digits, '\0') != 1)
    self->secret_bytes_ = 0;
}

void SendSecret::count_records(ByteView records) {
  for (; records.size() >= kRecordHeaderBytes; ++records_) {
    const std::size_t size = kRecordHeaderBytes + load_big_endian<std::uint16_t>(records.data() + 3);
    records = records.subspan(std::min(size, records.size()));
  }
}

std::optional<SendKey> SendSecret::derive_key() const {
  const SSL_CIPHER* const suite = ::SSL_get_current_cipher(connection_);
  const auto cipher = suite == nullptr ? std::nullopt : cipher_of(suite);
  if (!cipher || secret_bytes_ == 0) return std::nullopt;
  SendKey key{.cipher = *cipher, .sequence = records_};
  const EVP_MD* const digest = ::SSL_CIPHER_get_handshake_digest(suite);
  const auto secret = std::span(secret_).first(secret_bytes_);
  const auto key_bytes = static_cast<std::size_t>(::SSL_CIPHER_get_bits(suite, nullptr) / 8);
  if (!expand_label(digest, secret, "key", std::span(key.key).first(key_bytes)) ||
      !expand_label(digest, secret, "iv", key.iv))
    return std::nullopt;
  return key;
}

}  // namespace muir::auth
