#pragma once

#include <array>
#include <cstdint>
#include <optional>

#include <openssl/ssl.h>

#include "wire/base/bytes.h"

namespace muir::auth {

// The key, IV and sequence number that encrypt the next records of one side of a TLS 1.3 connection, for example in the
// kernel.  The destructor erases the key and the IV.
struct SendKey {
  enum class Cipher { aes_128_gcm, aes_256_gcm, chacha20_poly1305 };

  Cipher cipher = Cipher::aes_128_gcm;
  std::array<unsigned char, 32> key{};  // AES-128 uses the first half.
  std::array<unsigned char, 12> iv{};
  std::uint64_t sequence = 0;  // The number of the next record.

  ~SendKey();
};

// Keeps the secret from which the server's SendKey is derived.  OpenSSL tells it only to a callback, during the
// handshake.
// Owner: a TlsFilter.  It stays at its address until the handshake has ended.
class SendSecret {
 public:
  // Makes the connections of `context` report their secrets.
  static void install(SSL_CTX* context);

  explicit SendSecret(SSL* connection);
  SendSecret(const SendSecret&) = delete;
  SendSecret& operator=(const SendSecret&) = delete;
  ~SendSecret();

  // Counts the records that the server has sent after the handshake: its session tickets.
  void count_records(ByteView records);

  // Returns nothing for TLS 1.2, and for a cipher that SendKey does not name.
  std::optional<SendKey> derive_key() const;

 private:
  static void secret_reported(const SSL* connection, const char* line);

  SSL* const connection_;
  std::array<unsigned char, EVP_MAX_MD_SIZE> secret_{};
  std::size_t secret_bytes_ = 0;
  std::uint64_t records_ = 0;
};

}  // namespace muir::auth
