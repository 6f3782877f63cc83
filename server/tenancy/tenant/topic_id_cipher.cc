#include "server/tenancy/tenant/topic_id_cipher.h"

#include <cstring>

#include <openssl/evp.h>

#include "wire/base/check.h"

namespace muir::server {
namespace {

EVP_CIPHER_CTX* new_context(ByteView key, bool encrypts) {
  EVP_CIPHER_CTX* const context = EVP_CIPHER_CTX_new();
  const auto* const key_bytes = reinterpret_cast<const unsigned char*>(key.data());
  CHECK(context != nullptr && key.size() == 32);
  CHECK(EVP_CipherInit_ex(context, EVP_aes_256_ecb(), nullptr, key_bytes, nullptr, encrypts ? 1 : 0) == 1);
  EVP_CIPHER_CTX_set_padding(context, 0);
  return context;
}

Uuid transform(EVP_CIPHER_CTX* context, const Uuid& in) {
  Uuid out;
  int size = static_cast<int>(in.bytes.size());
  CHECK(EVP_CipherUpdate(context, reinterpret_cast<unsigned char*>(out.bytes.data()), &size,
                         reinterpret_cast<const unsigned char*>(in.bytes.data()), size) == 1);
  return out;
}

// Uuid's own comparison takes a hundred instructions, because it goes byte by byte.
bool is_same(const Uuid& a, const Uuid& b) { return std::memcmp(a.bytes.data(), b.bytes.data(), a.bytes.size()) == 0; }

}  // namespace

void TopicIdCipher::Free::operator()(EVP_CIPHER_CTX* context) const { EVP_CIPHER_CTX_free(context); }

TopicIdCipher::TopicIdCipher(ByteView key)
    : encryption_(new_context(key, true)), decryption_(new_context(key, false)) {}

Uuid TopicIdCipher::to_stored(const Uuid& client_id) {
  if (is_same(client_id, client_id_)) return stored_id_;
  if (client_id.is_zero()) return client_id;
  client_id_ = client_id;
  stored_id_ = transform(decryption_.get(), client_id);
  return stored_id_;
}

Uuid TopicIdCipher::to_client(const Uuid& stored_id) {
  if (is_same(stored_id, stored_id_)) return client_id_;
  if (stored_id.is_zero()) return stored_id;
  stored_id_ = stored_id;
  client_id_ = transform(encryption_.get(), stored_id);
  return client_id_;
}

}  // namespace muir::server
