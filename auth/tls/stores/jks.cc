#include "auth/tls/stores/jks.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/crypto.h>
#include <openssl/err.h>
#include <openssl/sha.h>

#include "auth/tls/base/unicode.h"
#include "auth/tls/stores/alias_order.h"
#include "auth/tls/stores/java_object.h"
#include "auth/tls/stores/jceks_key.h"
#include "auth/tls/stores/store_cursor.h"

namespace muir::auth {
namespace {

constexpr std::size_t kDigestBytes = SHA_DIGEST_LENGTH;
constexpr std::string_view kWhitener = "Mighty Aphrodite";
constexpr std::string_view kProtectorOid = "1.3.6.1.4.1.42.2.17.1.1";
constexpr std::uint32_t kKeyTag = 1;
constexpr std::uint32_t kCertificateTag = 2;
constexpr std::uint32_t kSecretKeyTag = 3;  // In JCEKS only: a serialized Java object.
constexpr std::uint32_t kEntriesMax = 100'000;
constexpr std::uint32_t kStoredChainMax = 1'000;

using StoreDigest = std::array<std::byte, kDigestBytes>;

// SHA-1 over pieces, one after the other.
StoreDigest sha1(std::initializer_list<ByteView> pieces) {
  StoreDigest digest{};
  const std::unique_ptr<EVP_MD_CTX, FreeWith<EVP_MD_CTX_free>> context(::EVP_MD_CTX_new());
  ::EVP_DigestInit_ex(context.get(), ::EVP_sha1(), nullptr);
  for (const ByteView piece : pieces) ::EVP_DigestUpdate(context.get(), piece.data(), piece.size());
  ::EVP_DigestFinal_ex(context.get(), reinterpret_cast<unsigned char*>(digest.data()), nullptr);
  return digest;
}

TlsError broken() { return {"the JKS store is truncated or damaged"}; }

// One certificate: from version 2 on its type stands before it.
TlsResult<CertificatePtr> read_certificate(StoreCursor& cursor, std::uint32_t version) {
  const std::string type = version == 2 ? cursor.text() : "X.509";
  const ByteView der = cursor.sized_bytes();
  if (cursor.has_failed()) return broken();
  if (type != "X.509")
    return TlsError{fmt::format("the JKS store contains a certificate of the unsupported type {}", type)};
  CertificatePtr certificate = parse_certificate(der);
  if (!certificate) return TlsError{"the JKS store contains an invalid certificate"};
  return certificate;
}

// The private key out of its EncryptedPrivateKeyInfo.
TlsResult<KeyPtr> open_key(ByteView der, std::string_view alias, std::string_view password) {
  const auto* at = reinterpret_cast<const unsigned char*>(der.data());
  const EncryptedKeyPtr encrypted(::d2i_X509_SIG(nullptr, &at, static_cast<long>(der.size())));
  ::ERR_clear_error();
  if (!encrypted) return TlsError{fmt::format("the key '{}' is damaged", alias)};
  const X509_ALGOR* algorithm = nullptr;
  const ASN1_OCTET_STRING* field = nullptr;
  ::X509_SIG_get0(encrypted.get(), &algorithm, &field);
  const ByteView bytes(reinterpret_cast<const std::byte*>(::ASN1_STRING_get0_data(field)),
                       static_cast<std::size_t>(::ASN1_STRING_length(field)));
  char oid[64] = {};
  ::OBJ_obj2txt(oid, sizeof oid, algorithm->algorithm, 1);
  if (oid != kProtectorOid && oid != kJceksProtectorOid)
    return TlsError{fmt::format("the key '{}' is protected by the unknown algorithm {}", alias, oid)};
  OwnedBytes plain =
      oid == kProtectorOid ? unprotect_jks_key(bytes, password) : unprotect_jceks_key(*algorithm, bytes, password);
  if (plain.empty()) return TlsError{fmt::format("the key '{}' cannot be decrypted: check the key password", alias)};
  KeyPtr key = parse_private_key(plain);
  ::OPENSSL_cleanse(plain.data(), plain.size());
  if (!key) return TlsError{fmt::format("the key '{}' has an unknown type", alias)};
  return key;
}

TlsResult<> read_key_entry(StoreCursor& cursor, std::uint32_t version, const Password& password, std::string alias,
                           StoreContents& contents) {
  KeyEntry entry;
  entry.alias = std::move(alias);
  const ByteView der = cursor.sized_bytes();
  const std::uint32_t count = cursor.number();
  if (cursor.has_failed() || count > kStoredChainMax) return broken();
  for (std::uint32_t i = 0; i < count; ++i) {
    auto certificate = read_certificate(cursor, version);
    if (!certificate) return certificate.error();
    entry.chain.push_back(std::move(*certificate));
  }
  if (entry.chain.empty()) return {};  // Java does not serve it.
  contents.trusted.push_back(share(entry.chain.front().get()));
  if (!password) return {};
  auto key = open_key(der, entry.alias, *password);
  if (!key) return key.error();
  entry.key = std::move(*key);
  contents.keys.push_back(std::move(entry));
  return {};
}

TlsResult<StoreContents> read_entries(ByteView body, const Password& key_password) {
  StoreCursor cursor(body);
  cursor.skip(4);  // The magic.
  const std::uint32_t version = cursor.number();
  const std::uint32_t entries = cursor.number();
  if (cursor.has_failed() || entries > kEntriesMax) return broken();
  if (version != 1 && version != 2)
    return TlsError{fmt::format("the JKS store has version {}: only versions 1 and 2 are supported", version)};
  StoreContents contents;
  std::vector<std::string> aliases;
  for (std::uint32_t i = 0; i < entries; ++i) {
    const std::uint32_t tag = cursor.number();
    const std::string& alias = aliases.emplace_back(cursor.text());
    cursor.skip(8);  // When it was made.
    if (tag == kKeyTag) {
      if (auto read = read_key_entry(cursor, version, key_password, alias, contents); !read) return read.error();
    } else if (tag == kCertificateTag) {
      auto certificate = read_certificate(cursor, version);
      if (!certificate) return certificate.error();
      contents.trusted.push_back(std::move(*certificate));
    } else if (tag == kSecretKeyTag) {
      skip_java_object(cursor);  // Nothing that TLS could use.
    } else {
      return broken();
    }
  }
  if (!cursor.is_at_end()) return broken();
  contents.keys = in_key_manager_order(std::move(contents.keys), hashtable_order(aliases));
  return contents;
}

bool begins_with(ByteView file, std::uint32_t magic) {
  return file.size() >= sizeof magic && load_big_endian<std::uint32_t>(file.data()) == magic;
}

}  // namespace

bool is_jks(ByteView file) { return begins_with(file, kJksMagic); }
bool is_jceks(ByteView file) { return begins_with(file, kJceksMagic); }

OwnedBytes unprotect_jks_key(ByteView protected_key, std::string_view password) {
  if (protected_key.size() < 2 * kDigestBytes) return {};
  const OwnedBytes secret = to_utf16(password);
  const ByteView encrypted = protected_key.subspan(kDigestBytes, protected_key.size() - 2 * kDigestBytes);
  StoreDigest block{};
  std::copy_n(protected_key.begin(), kDigestBytes, block.begin());  // The salt.
  OwnedBytes plain(encrypted.size());
  for (std::size_t i = 0; i < encrypted.size(); ++i) {
    if (i % kDigestBytes == 0) block = sha1({secret, block});
    plain[i] = encrypted[i] ^ block[i % kDigestBytes];
  }
  const StoreDigest check = sha1({secret, plain});
  if (::CRYPTO_memcmp(check.data(), protected_key.last(kDigestBytes).data(), kDigestBytes) != 0) return {};
  return plain;
}

TlsResult<StoreContents> read_jks(ByteView file, const Password& store_password, const Password& key_password) {
  if ((!is_jks(file) && !is_jceks(file)) || file.size() < 4 + kDigestBytes) return broken();
  const ByteView body = file.first(file.size() - kDigestBytes);
  if (store_password) {
    const StoreDigest digest = sha1({to_utf16(*store_password), as_bytes(kWhitener), body});
    if (::CRYPTO_memcmp(digest.data(), file.last(kDigestBytes).data(), kDigestBytes) != 0)
      return TlsError{"the JKS store was tampered with, or its password is wrong"};
  }
  return read_entries(body, key_password);
}

}  // namespace muir::auth
