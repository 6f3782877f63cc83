#include "auth/tls/stores/pkcs12.h"

#include <algorithm>

#include <fmt/format.h>
#include <openssl/err.h>
#include <openssl/provider.h>

#include "auth/tls/stores/alias_order.h"

namespace muir::auth {
namespace {

constexpr std::string_view kTrustedKeyUsageOid = "2.16.840.1.113894.746875.1.1";  // Oracle's mark of a trusted one.
constexpr int kPasswordBytesMax = 1024;

using BagsPtr = std::unique_ptr<STACK_OF(PKCS12_SAFEBAG), decltype([](STACK_OF(PKCS12_SAFEBAG) * bags) {
                                  sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
                                })>;
using SafesPtr =
    std::unique_ptr<STACK_OF(PKCS7), decltype([](STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); })>;

struct Found {
  struct Key {
    KeyPtr key;
    std::string alias;
    std::string local_id;
  };
  struct Certificate {
    CertificatePtr certificate;
    std::string alias;
    std::string local_id;
    bool is_trusted = false;
  };
  std::vector<Key> keys;
  std::vector<Certificate> certificates;
};

// Stores of before 2020 are encrypted with RC2, which OpenSSL keeps in a provider of its own.  Loaded for good: what it
// adds is out of the reach of TLS, whose ciphers are named.  False if this machine does not have the provider.
bool allow_old_ciphers() {
  static OSSL_PROVIDER* const legacy = ::OSSL_PROVIDER_try_load(nullptr, "legacy", 1);
  ::ERR_clear_error();
  return legacy != nullptr;
}

// Whether only the legacy provider has the cipher.  It is named by the algorithm itself, or by a field of PBES2's.
bool is_old_cipher(const X509_ALGOR* algorithm) {
  switch (::OBJ_obj2nid(algorithm->algorithm)) {
    case NID_pbe_WithSHA1And40BitRC2_CBC:
    case NID_pbe_WithSHA1And128BitRC2_CBC:
    case NID_pbe_WithSHA1And40BitRC4:
    case NID_pbe_WithSHA1And128BitRC4:
    case NID_pbeWithMD5AndDES_CBC:
    case NID_pbeWithSHA1AndDES_CBC:
    case NID_pbeWithMD5AndRC2_CBC:
    case NID_pbeWithSHA1AndRC2_CBC:
      return true;
    default:
      return false;
  }
}

// Why something that `algorithm` encrypts cannot be opened, if a wrong password is not the likely reason.
std::optional<TlsError> missing_cipher(const X509_ALGOR* algorithm) {
  if (!is_old_cipher(algorithm) || allow_old_ciphers()) return std::nullopt;
  char name[80] = {};
  ::OBJ_obj2txt(name, sizeof name, algorithm->algorithm, 0);
  return TlsError{
      fmt::format("it is encrypted with {}, for which OpenSSL's legacy provider is needed, and that is not installed: "
                  "install it (legacy.so in OpenSSL's module directory), or write the store again with a newer cipher, "
                  "for example with keytool -importkeystore of Java 17",
                  name)};
}

std::string local_id_of(const PKCS12_SAFEBAG* bag) {
  const ASN1_TYPE* id = ::PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID);
  if (id == nullptr || id->type != V_ASN1_OCTET_STRING) return {};
  return {reinterpret_cast<const char*>(::ASN1_STRING_get0_data(id->value.octet_string)),
          static_cast<std::size_t>(::ASN1_STRING_length(id->value.octet_string))};
}

// In lower case, as Java keeps it.
std::string alias_of(PKCS12_SAFEBAG* bag) {
  char* const name = ::PKCS12_get_friendlyname(bag);
  std::string alias = name != nullptr ? name : "";
  ::OPENSSL_free(name);
  std::ranges::transform(alias, alias.begin(), [](char c) { return c >= 'A' && c <= 'Z' ? c + ('a' - 'A') : c; });
  return alias;
}

bool is_marked_trusted(const PKCS12_SAFEBAG* bag) {
  const STACK_OF(X509_ATTRIBUTE)* attributes = ::PKCS12_SAFEBAG_get0_attrs(bag);
  for (int i = 0; i < sk_X509_ATTRIBUTE_num(attributes); ++i) {
    char oid[64] = {};
    ::OBJ_obj2txt(oid, sizeof oid, ::X509_ATTRIBUTE_get0_object(sk_X509_ATTRIBUTE_value(attributes, i)), 1);
    if (oid == kTrustedKeyUsageOid) return true;
  }
  return false;
}

// Calls `attempt` with the password in OpenSSL's form, until it returns an object.  Programs disagree whether an empty
// password is no bytes or a NUL, and Java tries both.
template <class Attempt>
auto with_password(const std::string& password, Attempt attempt) {
  auto result = attempt(password.c_str(), static_cast<int>(password.size()));
  return result || !password.empty() ? std::move(result) : attempt(nullptr, 0);
}

TlsResult<KeyPtr> open_key_bag(const PKCS12_SAFEBAG* bag, const std::string& alias, const std::string& password) {
  if (::PKCS12_SAFEBAG_get_nid(bag) == NID_keyBag) {
    KeyPtr key(::EVP_PKCS82PKEY(::PKCS12_SAFEBAG_get0_p8inf(bag)));
    if (!key) return TlsError{fmt::format("the key '{}' has an unknown type", alias)};
    return key;
  }
  const KeyInfoPtr info = with_password(
      password, [&](const char* text, int size) { return KeyInfoPtr(::PKCS12_decrypt_skey(bag, text, size)); });
  KeyPtr key(info ? ::EVP_PKCS82PKEY(info.get()) : nullptr);
  if (key) return key;
  const X509_ALGOR* algorithm = nullptr;
  ::X509_SIG_get0(::PKCS12_SAFEBAG_get0_pkcs8(bag), &algorithm, nullptr);
  if (auto missing = missing_cipher(algorithm)) return std::move(*missing);
  return TlsError{fmt::format("the key '{}' cannot be decrypted: check the key password", alias)};
}

TlsResult<> take_bag(PKCS12_SAFEBAG* bag, const Password& key_password, Found& found) {
  const int kind = ::PKCS12_SAFEBAG_get_nid(bag);
  if (kind == NID_certBag) {
    CertificatePtr certificate(::PKCS12_SAFEBAG_get1_cert(bag));
    if (!certificate) return TlsError{"the PKCS12 store contains an invalid certificate"};
    found.certificates.push_back({std::move(certificate), alias_of(bag), local_id_of(bag), is_marked_trusted(bag)});
  } else if (kind == NID_pkcs8ShroudedKeyBag || kind == NID_keyBag) {
    std::string alias = alias_of(bag);
    if (alias.empty()) alias = std::to_string(found.keys.size() + 1);  // As Java names it.
    Found::Key key{nullptr, alias, local_id_of(bag)};
    if (key_password) {
      auto opened = open_key_bag(bag, alias, *key_password);
      if (!opened) return opened.error();
      key.key = std::move(*opened);
    }
    found.keys.push_back(std::move(key));
  }
  return {};
}

TlsResult<BagsPtr> open_encrypted(PKCS7* safe, const std::string& password) {
  BagsPtr bags = with_password(
      password, [&](const char* text, int size) { return BagsPtr(::PKCS12_unpack_p7encdata(safe, text, size)); });
  if (bags) return bags;
  const PKCS7_ENCRYPT* const encrypted = safe->d.encrypted;
  const bool is_whole = encrypted != nullptr && encrypted->enc_data != nullptr;
  if (auto missing = is_whole ? missing_cipher(encrypted->enc_data->algorithm) : std::nullopt)
    return std::move(*missing);
  return TlsError{
      fmt::format("a part of the PKCS12 store cannot be opened: check its password ({})", openssl_reason())};
}

TlsResult<Found> take_safes(PKCS12* store, const Password& store_password, const Password& key_password) {
  const SafesPtr safes(::PKCS12_unpack_authsafes(store));
  if (!safes) return TlsError{"the PKCS12 store is damaged"};
  Found found;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    PKCS7* const safe = sk_PKCS7_value(safes.get(), i);
    const bool is_encrypted = ::OBJ_obj2nid(safe->type) == NID_pkcs7_encrypted;
    if (is_encrypted && !store_password) continue;  // As Java: what is encrypted is not seen.
    auto bags = is_encrypted ? open_encrypted(safe, *store_password) : BagsPtr(::PKCS12_unpack_p7data(safe));
    if (!bags) return bags.error();
    if (!*bags) return TlsError{"a part of the PKCS12 store is damaged"};
    for (int j = 0; j < sk_PKCS12_SAFEBAG_num(bags->get()); ++j) {
      const auto taken = take_bag(sk_PKCS12_SAFEBAG_value(bags->get(), j), key_password, found);
      if (!taken) return taken.error();
    }
  }
  return found;
}

// From the key's own certificate up to where the store ends, or to one that signed itself.
std::vector<CertificatePtr> chain_from(const Found& found, X509* own) {
  std::vector<CertificatePtr> chain;
  chain.push_back(share(own));
  while (chain.size() <= found.certificates.size()) {
    X509* const last = chain.back().get();
    if (has_issued(last, last)) break;
    const auto issuer = std::ranges::find_if(
        found.certificates, [&](const auto& other) { return has_issued(other.certificate.get(), last); });
    if (issuer == found.certificates.end()) break;
    chain.push_back(share(issuer->certificate.get()));
  }
  return chain;
}

// The certificate of a key: the one with its identifier, or its name, or its public half.
const Found::Certificate* certificate_of(const Found& found, const Found::Key& key) {
  const auto find = [&](auto is_its_own) {
    const auto at = std::ranges::find_if(found.certificates, is_its_own);
    return at == found.certificates.end() ? nullptr : &*at;
  };
  const Found::Certificate* own = nullptr;
  if (!key.local_id.empty()) own = find([&](const auto& certificate) { return certificate.local_id == key.local_id; });
  if (own == nullptr && !key.local_id.empty())
    own = find([&](const auto& certificate) { return certificate.alias == key.alias; });
  if (own == nullptr && key.key)
    own = find([&](const auto& certificate) {
      return ::X509_check_private_key(certificate.certificate.get(), key.key.get()) == 1;
    });
  return own;
}

StoreContents assemble(Found found) {
  StoreContents contents;
  std::vector<std::string> aliases;
  for (Found::Key& key : found.keys) {
    const Found::Certificate* const own = certificate_of(found, key);
    if (own == nullptr) continue;
    contents.trusted.push_back(share(own->certificate.get()));
    aliases.push_back(key.alias);
    if (key.key) contents.keys.push_back({key.alias, std::move(key.key), chain_from(found, own->certificate.get())});
  }
  contents.keys = in_key_manager_order(std::move(contents.keys), aliases);
  for (Found::Certificate& certificate : found.certificates)
    if (certificate.is_trusted) contents.trusted.push_back(std::move(certificate.certificate));
  ::ERR_clear_error();
  return contents;
}

}  // namespace

TlsResult<StoreContents> read_pkcs12(ByteView file, const Password& store_password, const Password& key_password) {
  const auto* at = reinterpret_cast<const unsigned char*>(file.data());
  const Pkcs12Ptr store(::d2i_PKCS12(nullptr, &at, static_cast<long>(file.size())));
  if (!store) {
    ::ERR_clear_error();
    return TlsError{"the store is neither JKS nor PKCS12"};
  }
  allow_old_ciphers();
  const std::string password = store_password.value_or("");
  if (password.size() > kPasswordBytesMax) return TlsError{"the store's password is longer than 1024 bytes"};
  const auto has_right_mac = [&](const char* text, int size) {
    return ::PKCS12_verify_mac(store.get(), text, size) == 1;
  };
  if (store_password && ::PKCS12_mac_present(store.get()) != 0 && !with_password(password, has_right_mac))
    return TlsError{fmt::format("the PKCS12 store's password is wrong ({})", openssl_reason())};
  auto found = take_safes(store.get(), store_password, key_password);
  if (!found) return found.error();
  return assemble(std::move(*found));
}

}  // namespace muir::auth
