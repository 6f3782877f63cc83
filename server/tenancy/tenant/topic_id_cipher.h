#pragma once

#include <memory>

#include "wire/base/bytes.h"
#include "wire/base/uuid.h"

struct evp_cipher_ctx_st;

namespace muir::server {

// Translates between stored topic ids and those that a tenant sees, by AES on the 16 bytes.  The translation needs no
// table, and a tenant cannot compute the id that stands for another tenant's topic.  The zero id stays zero.
// Owner: one connection.
class TopicIdCipher {
 public:
  // `key` has 32 bytes.
  explicit TopicIdCipher(ByteView key);

  Uuid to_stored(const Uuid& client_id);
  Uuid to_client(const Uuid& stored_id);

 private:
  struct Free {
    void operator()(evp_cipher_ctx_st* context) const;
  };
  using Context = std::unique_ptr<evp_cipher_ctx_st, Free>;

  Context encryption_;
  Context decryption_;
  // The last pair, because most connections name the same topic in each request and response.
  Uuid stored_id_;
  Uuid client_id_;
};

}  // namespace muir::server
