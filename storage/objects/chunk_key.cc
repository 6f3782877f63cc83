#include "storage/objects/chunk_key.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/rsa.h>

namespace muir::storage {
namespace {

using RsaKey = std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)>;
using GcmContext = std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)>;

unsigned char* output_of(MutableByteView bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }
const unsigned char* input_of(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }
int length_of(ByteView bytes) { return static_cast<int>(bytes.size()); }

void fill_randomly(MutableByteView bytes) { CHECK(RAND_bytes(output_of(bytes), length_of(bytes)) == 1); }

bool run_gcm(const ChunkKey& key, bool encrypts, MutableByteView piece, MutableByteView output) {
  const GcmContext owner(EVP_CIPHER_CTX_new(), EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const context = owner.get();
  const ByteView input = ChunkKey::body_of(piece);
  const MutableByteView tag = piece.last(ChunkKey::kTagBytes);
  int size = 0;
  return context != nullptr &&
         EVP_CipherInit_ex(context, EVP_aes_256_gcm(), nullptr, input_of(key.secret), input_of(piece),
                           encrypts ? 1 : 0) == 1 &&
         EVP_CipherUpdate(context, nullptr, &size, input_of(key.aad), length_of(key.aad)) == 1 &&
         EVP_CipherUpdate(context, output_of(output), &size, input_of(input), length_of(input)) == 1 &&
         (encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, length_of(tag), tag.data()) == 1) &&
         EVP_CipherFinal_ex(context, output_of(tag), &size) == 1 &&
         (!encrypts || EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_GET_TAG, length_of(tag), tag.data()) == 1);
}

// Returns no bytes after a failure.
OwnedBytes run_oaep(const RsaKey& key, bool encrypts, ByteView input) {
  const std::unique_ptr<EVP_PKEY_CTX, decltype(&EVP_PKEY_CTX_free)> owner(EVP_PKEY_CTX_new(key.get(), nullptr),
                                                                          EVP_PKEY_CTX_free);
  EVP_PKEY_CTX* const context = owner.get();
  OwnedBytes output(static_cast<std::size_t>(EVP_PKEY_get_size(key.get())));
  std::size_t size = output.size();
  const auto start = encrypts ? EVP_PKEY_encrypt_init : EVP_PKEY_decrypt_init;
  const auto run = encrypts ? EVP_PKEY_encrypt : EVP_PKEY_decrypt;
  const bool is_done = context != nullptr && start(context) > 0 &&
                       EVP_PKEY_CTX_set_rsa_padding(context, RSA_PKCS1_OAEP_PADDING) > 0 &&
                       EVP_PKEY_CTX_set_rsa_oaep_md(context, EVP_sha3_512()) > 0 &&
                       EVP_PKEY_CTX_set_rsa_mgf1_md(context, EVP_sha3_512()) > 0 &&
                       run(context, output_of(output), &size, input_of(input), input.size()) > 0;
  ERR_clear_error();
  output.resize(is_done ? size : 0);
  return output;
}

// The plug-in ignores the label of a PEM block, so this does too.
RsaKey parse_rsa_key(const std::string& pem, decltype(&d2i_PUBKEY) decode) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())),
                                                       BIO_free);
  char* label = nullptr;
  char* header = nullptr;
  unsigned char* der = nullptr;
  long size = 0;
  RsaKey key(nullptr, EVP_PKEY_free);
  if (text && PEM_read_bio(text.get(), &label, &header, &der, &size) == 1) {
    const unsigned char* at = der;
    key.reset(decode(nullptr, &at, size));
    OPENSSL_free(label);
    OPENSSL_free(header);
    OPENSSL_clear_free(der, static_cast<std::size_t>(size));
  }
  ERR_clear_error();
  return key;
}

StoreError key_pair_error(StoreError::Kind kind, const std::string& id, std::string_view problem) {
  return {kind, fmt::format("the key pair {:?} {}", id.substr(0, 100), problem)};
}

StoreError unknown_key_pair(const std::string& id) {
  return key_pair_error(StoreError::Kind::no_key, id, "is not in rsm.config.encryption.key.pairs");
}

}  // namespace

ChunkKey ChunkKey::random() {
  ChunkKey key;
  key.aad.resize(32);
  fill_randomly(key.secret);
  fill_randomly(key.aad);
  return key;
}

void ChunkKey::encrypt(MutableByteView piece) const {
  fill_randomly(piece.first(kIvBytes));
  CHECK(run_gcm(*this, true, piece, body_of(piece)));
}

bool ChunkKey::decrypt(MutableByteView piece, MutableByteView plain) const {
  return piece.size() == plain.size() + kOverheadBytes && run_gcm(*this, false, piece, plain);
}

struct KeyPairRing::Pair {
  RsaKey public_key;
  RsaKey private_key;
};

StoreResult<KeyPairRing> KeyPairRing::parse(const std::map<std::string, KeyPairText>& texts) {
  constexpr auto kRejected = StoreError::Kind::rejected;
  KeyPairRing ring;
  for (const auto& [id, text] : texts) {
    if (id.find(':') != std::string::npos) return key_pair_error(kRejected, id, "must not have a colon in its id");
    Pair pair{parse_rsa_key(text.public_key, d2i_PUBKEY), parse_rsa_key(text.private_key, d2i_AutoPrivateKey)};
    if (!pair.public_key) return key_pair_error(kRejected, id, "needs a public key in PEM (X.509)");
    if (!pair.private_key) return key_pair_error(kRejected, id, "needs a private key in PEM (PKCS#8, no password)");
    ring.pairs_[id] = std::make_shared<const Pair>(std::move(pair));
    const auto wrapped = ring.wrap(id, ChunkKey{});
    if (!wrapped) return StoreError{kRejected, wrapped.error().message};
    if (!ring.unwrap(*wrapped))
      return key_pair_error(kRejected, id, "has a private key that does not match its public key");
  }
  return ring;
}

StoreResult<WrappedChunkKey> KeyPairRing::wrap(const std::string& key_pair_id, const ChunkKey& key) const {
  const auto pair = pairs_.find(key_pair_id);
  if (pair == pairs_.end()) return unknown_key_pair(key_pair_id);
  OwnedBytes wrapped = run_oaep(pair->second->public_key, true, key.secret);
  if (wrapped.empty())
    return key_pair_error(StoreError::Kind::no_key, key_pair_id, "cannot encrypt: use RSA with 2048 bits or more");
  return WrappedChunkKey{key_pair_id, std::move(wrapped), key.aad};
}

StoreResult<ChunkKey> KeyPairRing::unwrap(const WrappedChunkKey& wrapped) const {
  const auto pair = pairs_.find(wrapped.key_pair_id);
  if (pair == pairs_.end()) return unknown_key_pair(wrapped.key_pair_id);
  const OwnedBytes secret = run_oaep(pair->second->private_key, false, wrapped.key);
  ChunkKey key{.aad = wrapped.aad};
  if (secret.size() != key.secret.size()) {
    return key_pair_error(StoreError::Kind::no_key, wrapped.key_pair_id, "does not decrypt the segment's key");
  }
  std::ranges::copy(secret, key.secret.begin());
  return key;
}

}  // namespace muir::storage
