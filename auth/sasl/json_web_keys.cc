#include "auth/sasl/json_web_keys.h"

#include <algorithm>
#include <array>
#include <utility>

#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <fmt/format.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>
#include <openssl/rsa.h>

#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"

namespace muir::auth {
namespace {

namespace json = boost::json;

constexpr int kRsaBitsMin = 2048;
constexpr std::size_t kModulusBytesMax = 2048;

enum class SignatureKind : std::uint8_t { rsa_pkcs1, rsa_pss, ecdsa, eddsa };

struct Algorithm {
  std::string_view name;
  SignatureKind kind;
  const EVP_MD* (*digest)();    // Null: a part of the algorithm.
  const char* curve;            // Of OpenSSL.
  std::string_view curve_name;  // Of a JWK.
  std::size_t coordinate_bytes;
};

// In the order of JwsAlgorithm.
constexpr std::array kAlgorithms{
    Algorithm{"RS256", SignatureKind::rsa_pkcs1, EVP_sha256, nullptr, "", 0},
    Algorithm{"RS384", SignatureKind::rsa_pkcs1, EVP_sha384, nullptr, "", 0},
    Algorithm{"RS512", SignatureKind::rsa_pkcs1, EVP_sha512, nullptr, "", 0},
    Algorithm{"PS256", SignatureKind::rsa_pss, EVP_sha256, nullptr, "", 0},
    Algorithm{"PS384", SignatureKind::rsa_pss, EVP_sha384, nullptr, "", 0},
    Algorithm{"PS512", SignatureKind::rsa_pss, EVP_sha512, nullptr, "", 0},
    Algorithm{"ES256", SignatureKind::ecdsa, EVP_sha256, "prime256v1", "P-256", 32},
    Algorithm{"ES384", SignatureKind::ecdsa, EVP_sha384, "secp384r1", "P-384", 48},
    Algorithm{"ES512", SignatureKind::ecdsa, EVP_sha512, "secp521r1", "P-521", 66},
    Algorithm{"EdDSA", SignatureKind::eddsa, nullptr, nullptr, "", 0},
};

const Algorithm& row(JwsAlgorithm algorithm) { return kAlgorithms[static_cast<std::size_t>(algorithm)]; }

template <auto Free>
struct Deleter {
  template <class T>
  void operator()(T* object) const {
    Free(object);
  }
};
template <class T, auto Free>
using Owned = std::unique_ptr<T, Deleter<Free>>;

using Number = Owned<BIGNUM, BN_free>;
using Context = Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free>;
using Params = Owned<OSSL_PARAM, OSSL_PARAM_free>;
using Builder = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;

const unsigned char* raw(ByteView bytes) { return reinterpret_cast<const unsigned char*>(bytes.data()); }

Number number(ByteView bytes) { return Number(BN_bin2bn(raw(bytes), static_cast<int>(bytes.size()), nullptr)); }

std::shared_ptr<EVP_PKEY> public_key(const char* type, OSSL_PARAM_BLD* builder) {
  const Params params(OSSL_PARAM_BLD_to_param(builder));
  const Context context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (!params || !context || EVP_PKEY_fromdata_init(context.get()) != 1) return nullptr;
  if (EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, params.get()) != 1) return nullptr;
  return {key, EVP_PKEY_free};
}

using Key = std::shared_ptr<EVP_PKEY>;
template <class T>
using OrReason = BasicResult<T, std::string>;

OrReason<Key> known(Key key) {
  if (key == nullptr) return std::string("OpenSSL rejects its numbers");
  return key;
}

OrReason<Key> rsa_key(const json::object& jwk) {
  const OwnedBytes n_bytes = wire::from_base64url(json_members::text(jwk, "n")),
                   e_bytes = wire::from_base64url(json_members::text(jwk, "e"));
  if (n_bytes.empty() || e_bytes.empty()) return std::string("it has no `n` or no `e`");
  if (n_bytes.size() > kModulusBytesMax || e_bytes.size() > sizeof(std::uint64_t))
    return std::string("its `n` or `e` is too long");
  const Number n = number(n_bytes), e = number(e_bytes);
  const Builder builder(OSSL_PARAM_BLD_new());
  if (!n || !e || !builder) return std::string("out of memory");
  if (BN_num_bits(n.get()) < kRsaBitsMin)
    return fmt::format("it has {} bits, fewer than {}", BN_num_bits(n.get()), kRsaBitsMin);
  if (BN_num_bits(e.get()) < 2) return std::string("its `e` is not a valid exponent");
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, n.get());
  OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, e.get());
  return known(public_key("RSA", builder.get()));
}

// Appends a coordinate of a point.  Some issuers drop leading zeros, others write one too many.
bool append_coordinate(std::string_view text, std::size_t size, OwnedBytes& point) {
  const OwnedBytes bytes = wire::from_base64url(text);
  const auto first = std::ranges::find_if(bytes, [](std::byte each) { return each != std::byte{0}; });
  const auto digits = static_cast<std::size_t>(bytes.end() - first);
  if (digits == 0 || digits > size) return false;
  point.insert(point.end(), size - digits, std::byte{0});
  point.insert(point.end(), first, bytes.end());
  return true;
}

OrReason<Key> ec_key(const json::object& jwk) {
  const std::string_view name = json_members::text(jwk, "crv");
  const auto curve = std::ranges::find(kAlgorithms, name, &Algorithm::curve_name);
  if (curve == kAlgorithms.end() || curve->kind != SignatureKind::ecdsa)
    return fmt::format("its curve is `crv`={}, not one of P-256, P-384 and P-521", name);
  OwnedBytes point{std::byte{POINT_CONVERSION_UNCOMPRESSED}};
  if (!append_coordinate(json_members::text(jwk, "x"), curve->coordinate_bytes, point) ||
      !append_coordinate(json_members::text(jwk, "y"), curve->coordinate_bytes, point))
    return std::string("its `x` or `y` is not a coordinate of its curve");
  const Builder builder(OSSL_PARAM_BLD_new());
  if (!builder) return std::string("out of memory");
  OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve->curve, 0);
  OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size());
  return known(public_key("EC", builder.get()));
}

// An octet key pair (RFC 8037).
OrReason<Key> okp_key(const json::object& jwk) {
  const std::string_view curve = json_members::text(jwk, "crv");
  const int type = curve == "Ed25519" ? EVP_PKEY_ED25519 : curve == "Ed448" ? EVP_PKEY_ED448 : EVP_PKEY_NONE;
  if (type == EVP_PKEY_NONE) return fmt::format("its curve is `crv`={}, neither Ed25519 nor Ed448", curve);
  const OwnedBytes x = wire::from_base64url(json_members::text(jwk, "x"));
  return known({EVP_PKEY_new_raw_public_key(type, nullptr, raw(x), x.size()), EVP_PKEY_free});
}

// Why a key may verify no signature, whatever its numbers; empty: it may.
std::string reason_of_use(const json::object& jwk, JsonWebKeys::Use use) {
  if (use == JsonWebKeys::Use::ignored) return {};
  if (use == JsonWebKeys::Use::required && !jwk.contains("use")) return "it has no `use`";
  if (jwk.contains("use") && json_members::text(jwk, "use") != "sig")
    return fmt::format("it is not for signatures: `use`={}", json_members::text(jwk, "use"));
  if (!jwk.contains("key_ops")) return {};
  const auto is_verify = [](const json::value& each) { return each.is_string() && each.get_string() == "verify"; };
  const bool verifies = std::ranges::any_of(json_members::list(jwk, "key_ops"), is_verify);
  return verifies ? std::string() : std::string("it is not for signatures: `key_ops` has no `verify`");
}

OrReason<Key> parse_key(const json::object& jwk, JsonWebKeys::Use use) {
  if (std::string reason = reason_of_use(jwk, use); !reason.empty()) return reason;
  const std::string_view type = json_members::text(jwk, "kty");
  if (type == "RSA") return rsa_key(jwk);
  if (type == "EC") return ec_key(jwk);
  if (type == "OKP") return okp_key(jwk);
  return fmt::format("its type is `kty`={}, not one of RSA, EC and OKP", type);
}

// A JWS has r and s side by side, OpenSSL wants them in DER.
std::optional<std::vector<unsigned char>> der_signature(ByteView signature, std::size_t coordinate_bytes) {
  if (signature.size() != 2 * coordinate_bytes) return std::nullopt;
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  Number r = number(signature.first(coordinate_bytes)), s = number(signature.last(coordinate_bytes));
  if (!pair || !r || !s || ECDSA_SIG_set0(pair.get(), r.get(), s.get()) != 1) return std::nullopt;
  static_cast<void>(r.release());  // The pair's now.
  static_cast<void>(s.release());
  const int size = i2d_ECDSA_SIG(pair.get(), nullptr);
  if (size <= 0) return std::nullopt;
  std::vector<unsigned char> der(static_cast<std::size_t>(size));
  unsigned char* at = der.data();
  i2d_ECDSA_SIG(pair.get(), &at);
  return der;
}

}  // namespace

std::optional<JwsAlgorithm> parse_jws_algorithm(std::string_view name) {
  const auto at = std::ranges::find(kAlgorithms, name, &Algorithm::name);
  if (at == kAlgorithms.end()) return std::nullopt;
  return static_cast<JwsAlgorithm>(at - kAlgorithms.begin());
}

JsonWebKey::JsonWebKey(std::shared_ptr<evp_pkey_st> key, std::string id, std::optional<JwsAlgorithm> algorithm)
    : key_(std::move(key)), id_(std::move(id)), algorithm_(algorithm) {}

bool JsonWebKey::fits(JwsAlgorithm algorithm) const {
  const Algorithm& wanted = row(algorithm);
  if (wanted.kind == SignatureKind::eddsa)
    return EVP_PKEY_is_a(key_.get(), "ED25519") == 1 || EVP_PKEY_is_a(key_.get(), "ED448") == 1;
  if (wanted.kind != SignatureKind::ecdsa) return EVP_PKEY_is_a(key_.get(), "RSA") == 1;
  char curve[32] = {};
  std::size_t size = 0;
  return EVP_PKEY_is_a(key_.get(), "EC") == 1 && EVP_PKEY_get_group_name(key_.get(), curve, sizeof curve, &size) == 1 &&
         std::string_view(curve) == wanted.curve;
}

bool JsonWebKey::verifies(JwsAlgorithm algorithm, ByteView signed_bytes, ByteView signature) const {
  const Algorithm& wanted = row(algorithm);
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> context(EVP_MD_CTX_new());
  const EVP_MD* const digest = wanted.digest == nullptr ? nullptr : wanted.digest();
  EVP_PKEY_CTX* key_context = nullptr;
  if (!context || EVP_DigestVerifyInit(context.get(), &key_context, digest, nullptr, key_.get()) != 1) return false;
  if (wanted.kind == SignatureKind::rsa_pss &&
      (EVP_PKEY_CTX_set_rsa_padding(key_context, RSA_PKCS1_PSS_PADDING) != 1 ||
       EVP_PKEY_CTX_set_rsa_pss_saltlen(key_context, RSA_PSS_SALTLEN_DIGEST) != 1))
    return false;
  std::optional<std::vector<unsigned char>> der;
  if (wanted.kind == SignatureKind::ecdsa) {
    der = der_signature(signature, wanted.coordinate_bytes);
    if (!der) return false;
  }
  return EVP_DigestVerify(context.get(), der ? der->data() : raw(signature), der ? der->size() : signature.size(),
                          raw(signed_bytes), signed_bytes.size()) == 1;
}

BasicResult<JsonWebKeys, std::string> JsonWebKeys::parse(std::string_view text, Use use) {
  boost::system::error_code error;
  const json::value root = json::parse(text, error);
  if (error) return std::string("it is not JSON");
  const json::value* list = json_members::find(root, "keys");
  const json::array* keys = list == nullptr ? nullptr : list->if_array();
  if (keys == nullptr) return std::string("it has no array `keys`");
  if (keys->size() > kKeysMax) return fmt::format("it has {} keys, more than {}", keys->size(), kKeysMax);
  JsonWebKeys parsed;
  for (const json::value& value : *keys) {
    const json::object* jwk = value.if_object();
    std::string id(jwk == nullptr ? std::string_view() : json_members::text(*jwk, "kid"));
    auto key = jwk == nullptr ? OrReason<Key>(std::string("it is not a JSON object")) : parse_key(*jwk, use);
    if (key)
      parsed.keys_.emplace_back(std::move(*key), std::move(id), parse_jws_algorithm(json_members::text(*jwk, "alg")));
    else
      parsed.ignored_.push_back({std::move(id), key.error()});
  }
  ERR_clear_error();  // Left behind by keys that OpenSSL has refused.
  return parsed;
}

std::vector<const JsonWebKey*> JsonWebKeys::candidates(std::string_view id, JwsAlgorithm algorithm) const {
  std::vector<const JsonWebKey*> found;
  for (const JsonWebKey& key : keys_)
    if ((id.empty() || key.id() == id) && key.fits(algorithm)) found.push_back(&key);
  std::ranges::stable_partition(found, [&](const JsonWebKey* key) { return key->is_made_for(algorithm); });
  if (found.size() > kCandidatesMax) found.resize(kCandidatesMax);
  return found;
}

const JsonWebKey* JsonWebKeys::find(std::string_view id) const {
  const auto at = std::ranges::find(keys_.rbegin(), keys_.rend(), id, &JsonWebKey::id);
  return at == keys_.rend() ? nullptr : &*at;
}

}  // namespace muir::auth
