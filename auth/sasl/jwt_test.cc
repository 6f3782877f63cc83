#include "auth/sasl/jwt.h"

#include <memory>

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/rsa.h>

#include "auth/sasl/oauth_bearer_exchange.h"
#include "wire/codec/base64.h"

namespace muir::auth {
namespace {

constexpr std::int64_t kNow = 1'700'000'000;  // Seconds.

std::string base64url(ByteView bytes) {
  std::string text = wire::to_base64(bytes);
  while (text.ends_with('=')) text.pop_back();
  for (char& c : text) c = c == '+' ? '-' : c == '/' ? '_' : c;
  return text;
}

std::string number_of(EVP_PKEY* key, const char* name, int size = 0) {
  BIGNUM* number = nullptr;
  EVP_PKEY_get_bn_param(key, name, &number);
  OwnedBytes bytes(static_cast<std::size_t>(size > 0 ? size : BN_num_bytes(number)));
  BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  BN_free(number);
  return base64url(bytes);
}

// An issuer with one key.
struct Issuer {
  Issuer(std::string key_id, bool is_rsa, std::size_t bits = 2048) : id(std::move(key_id)) {
    EVP_PKEY* made = is_rsa ? EVP_RSA_gen(bits) : EVP_EC_gen("P-256");
    key = {made, EVP_PKEY_free};
    if (is_rsa)
      jwk = fmt::format(R"({{"kty":"RSA","kid":"{}","n":"{}","e":"{}"}})", id, number_of(made, OSSL_PKEY_PARAM_RSA_N),
                        number_of(made, OSSL_PKEY_PARAM_RSA_E));
    else
      jwk = fmt::format(R"({{"kty":"EC","crv":"P-256","kid":"{}","x":"{}","y":"{}"}})", id,
                        number_of(made, OSSL_PKEY_PARAM_EC_PUB_X, 32), number_of(made, OSSL_PKEY_PARAM_EC_PUB_Y, 32));
  }

  OwnedBytes signature(std::string_view algorithm, std::string_view text) const {
    EVP_MD_CTX* context = EVP_MD_CTX_new();
    EVP_PKEY_CTX* key_context = nullptr;
    EVP_DigestSignInit(context, &key_context, EVP_sha256(), nullptr, key.get());
    if (algorithm == "PS256") {
      EVP_PKEY_CTX_set_rsa_padding(key_context, RSA_PKCS1_PSS_PADDING);
      EVP_PKEY_CTX_set_rsa_pss_saltlen(key_context, RSA_PSS_SALTLEN_DIGEST);
    }
    std::size_t size = 1024;
    OwnedBytes out(size);
    EVP_DigestSign(context, reinterpret_cast<unsigned char*>(out.data()), &size,
                   reinterpret_cast<const unsigned char*>(text.data()), text.size());
    EVP_MD_CTX_free(context);
    out.resize(size);
    return algorithm == "ES256" ? side_by_side(out) : out;
  }

  static OwnedBytes side_by_side(const OwnedBytes& der) {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    ECDSA_SIG* pair = d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size()));
    OwnedBytes out(64);
    BN_bn2binpad(ECDSA_SIG_get0_r(pair), reinterpret_cast<unsigned char*>(out.data()), 32);
    BN_bn2binpad(ECDSA_SIG_get0_s(pair), reinterpret_cast<unsigned char*>(out.data()) + 32, 32);
    ECDSA_SIG_free(pair);
    return out;
  }

  std::string token(std::string_view claims, std::string_view algorithm, std::string_view header_more = "") const {
    const std::string header = fmt::format(R"({{"alg":"{}","kid":"{}"{}}})", algorithm, id, header_more);
    const std::string text = base64url(as_bytes(header)) + "." + base64url(as_bytes(claims));
    return text + "." + base64url(signature(algorithm, text));
  }

  std::string id;
  std::shared_ptr<EVP_PKEY> key;
  std::string jwk;
};

const Issuer& rsa() {
  static const Issuer issuer("rsa-1", true);
  return issuer;
}
const Issuer& ec() {
  static const Issuer issuer("ec-1", false);
  return issuer;
}

std::string with(std::string jwk, std::string_view member) {
  return jwk.insert(jwk.size() - 1, fmt::format(",{}", member));
}

JsonWebKeys keys() {
  return *JsonWebKeys::parse(
      fmt::format(R"({{"keys":[{},{},{{"kty":"oct","kid":"secret","k":"AAAA"}}]}})", rsa().jwk, ec().jwk));
}

std::string claims(std::string_view more = "", std::int64_t expires = kNow + 60) {
  return fmt::format(R"({{"sub":"alice","iss":"https://issuer","aud":["kafka","x"],"iat":{},"exp":{}{}}})", kNow,
                     expires, more);
}

JwtRules rules() {
  JwtRules rules;
  rules.audiences = {"kafka"};
  rules.issuer = "https://issuer";
  return rules;
}

bool is_taken(std::string_view token, const JwtRules& by = rules(), std::int64_t now_s = kNow) {
  return verify_jwt(token, keys(), by, now_s * 1000).has_value();
}

TEST(Jwt, SignedTokenIsTaken) {
  for (const std::string_view algorithm : {"RS256", "PS256"}) {
    const auto found = verify_jwt(rsa().token(claims(), algorithm), keys(), rules(), kNow * 1000);
    ASSERT_TRUE(found) << algorithm << found.error();
    EXPECT_EQ(found->subject, "alice");
    EXPECT_EQ(found->expires_at_ms, (kNow + 60) * 1000);
  }
  EXPECT_TRUE(is_taken(ec().token(claims(), "ES256")));
}

// CVE-2026-33557: unsigned, signed by somebody else, or with the public key as a shared secret.
TEST(Jwt, UnsignedAndForeignTokensAreRefused) {
  const std::string unsigned_text = base64url(as_bytes(R"({"alg":"none"})")) + "." + base64url(as_bytes(claims()));
  EXPECT_FALSE(is_taken(unsigned_text + "."));
  EXPECT_FALSE(is_taken(unsigned_text));

  const Issuer other("rsa-1", true);
  EXPECT_FALSE(is_taken(other.token(claims(), "RS256")));

  const std::string text =
      base64url(as_bytes(R"({"alg":"HS256","kid":"rsa-1"})")) + "." + base64url(as_bytes(claims()));
  OwnedBytes mac(32);
  HMAC(EVP_sha256(), rsa().jwk.data(), static_cast<int>(rsa().jwk.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), reinterpret_cast<unsigned char*>(mac.data()),
       nullptr);
  EXPECT_FALSE(is_taken(text + "." + base64url(mac)));
}

TEST(Jwt, KeyIsOnlyForItsOwnKindOfSignature) {
  const JsonWebKeys all = keys();
  EXPECT_TRUE(all.candidates("rsa-1", JwsAlgorithm::ES256).empty());
  EXPECT_TRUE(all.candidates("ec-1", JwsAlgorithm::RS256).empty());
  EXPECT_TRUE(all.candidates("ec-1", JwsAlgorithm::ES384).empty());
  EXPECT_EQ(all.candidates("", JwsAlgorithm::RS256).size(), 1u);
  EXPECT_EQ(all.size(), 2u) << "a shared secret is no public key";
}

// As in Apache Kafka, whose jose4j uses `alg` only to choose between keys: some issuers publish "RSA-OAEP" there.
TEST(Jwt, KeyThatWasMadeForTheAlgorithmIsTriedFirst) {
  const Issuer other("rsa-1", true);
  const auto set = *JsonWebKeys::parse(
      fmt::format(R"({{"keys":[{},{}]}})", with(other.jwk, R"("alg":"PS256")"), with(rsa().jwk, R"("alg":"RS256")")));
  EXPECT_TRUE(set.candidates("rsa-1", JwsAlgorithm::RS256).front()->is_made_for(JwsAlgorithm::RS256));
  EXPECT_TRUE(set.candidates("rsa-1", JwsAlgorithm::PS256).front()->is_made_for(JwsAlgorithm::PS256));
  for (const char* alg : {"RS512", "RSA-OAEP", "unknown", ""}) {
    const auto only =
        *JsonWebKeys::parse(fmt::format(R"({{"keys":[{}]}})", with(rsa().jwk, fmt::format(R"("alg":"{}")", alg))));
    EXPECT_TRUE(verify_jwt(rsa().token(claims(), "RS256"), only, rules(), kNow * 1000)) << alg;
  }
}

// A token without a key id must not make the broker try every key of a large set.
TEST(Jwt, FewKeysAreTried) {
  std::string many = rsa().jwk;
  for (int i = 0; i < 50; ++i) many += "," + rsa().jwk;
  const auto set = *JsonWebKeys::parse(fmt::format(R"({{"keys":[{}]}})", many));
  EXPECT_EQ(set.size(), 51u);
  EXPECT_EQ(set.candidates("", JwsAlgorithm::RS256).size(), JsonWebKeys::kCandidatesMax);
}

TEST(Jwt, TamperedTokenIsRefused) {
  std::string token = rsa().token(claims(), "RS256");
  const auto payload = token.find('.') + 1;
  token.replace(payload, token.find('.', payload) - payload, base64url(as_bytes(claims(R"(,"admin":true)"))));
  EXPECT_FALSE(is_taken(token));
  for (const std::string_view rubbish : {"", ".", "..", "...", "a.b.c", "e30.e30.e30", "e30.e30.!"})
    EXPECT_FALSE(is_taken(rubbish)) << rubbish;
  EXPECT_FALSE(is_taken(rsa().token(claims(), "RS256", R"(,"crit":["exp"])")));
}

// Users in thousands of groups have large tokens.  Before the signature is verified, only the header is parsed.
TEST(Jwt, ClaimsMayBeLargeAndTheHeaderMayNot) {
  const std::string groups = fmt::format(R"(,"groups":"{}")", std::string(300'000, 'g'));
  EXPECT_TRUE(is_taken(rsa().token(claims(groups), "RS256")));
  const std::string extra = fmt::format(R"(,"x5c":"{}")", std::string(kJwtHeaderBytesMax / 2, 'x'));
  EXPECT_TRUE(is_taken(rsa().token(claims(), "RS256", extra)));
  EXPECT_EQ(jwt_key_id(rsa().token(claims(), "RS256", extra)), "rsa-1");
  const std::string too_much = fmt::format(R"(,"x5c":"{}")", std::string(kJwtHeaderBytesMax, 'x'));
  EXPECT_FALSE(is_taken(rsa().token(claims(), "RS256", too_much)));
  EXPECT_EQ(jwt_key_id(rsa().token(claims(), "RS256", too_much)), "");
}

std::string subject_of(std::string_view sub) {
  const std::string text =
      fmt::format(R"({{"sub":"{}","iss":"https://issuer","aud":"kafka","iat":{},"exp":{}}})", sub, kNow, kNow + 60);
  const auto found = verify_jwt(rsa().token(text, "RS256"), keys(), rules(), kNow * 1000);
  return found ? found->subject : "refused";
}

TEST(Jwt, SubjectIsTrimmedAsJavaDoesIt) {
  EXPECT_EQ(subject_of(" alice "), "alice");
  EXPECT_EQ(subject_of(R"(\t\nal ice\u0001)"), "al ice");
  EXPECT_EQ(subject_of("\u00a0alice"), "\u00a0alice");
  EXPECT_EQ(subject_of(""), "refused");
  EXPECT_EQ(subject_of(R"( \r\n)"), "refused");
}

TEST(Jwt, ExpiryAndIssueAreLookedAtWithSomeSkew) {
  const std::string token = rsa().token(claims(), "RS256");
  EXPECT_TRUE(is_taken(token, rules(), kNow + 89));
  EXPECT_FALSE(is_taken(token, rules(), kNow + 90));
  EXPECT_FALSE(is_taken(rsa().token(R"({"sub":"a","iss":"https://issuer","aud":"kafka","exp":1900000000})", "RS256")));
  EXPECT_FALSE(is_taken(rsa().token(R"({"sub":"a","iss":"https://issuer","aud":"kafka","iat":1})", "RS256")));
  EXPECT_FALSE(is_taken(rsa().token(claims(fmt::format(R"(,"nbf":{})", kNow + 31)), "RS256")));
  EXPECT_TRUE(is_taken(rsa().token(claims(fmt::format(R"(,"nbf":{})", kNow + 29)), "RS256")));
}

TEST(Jwt, IssuerAudienceSubjectAndScopeMustFit) {
  const std::string token = rsa().token(claims(), "RS256");
  JwtRules other = rules();
  other.issuer = "https://other";
  EXPECT_FALSE(is_taken(token, other));
  other = rules();
  other.audiences = {"other"};
  EXPECT_FALSE(is_taken(token, other));
  other.audiences = {};
  EXPECT_FALSE(is_taken(token, other)) << "for somebody, and nobody here said that it is us";
  other.any_audience = true;
  EXPECT_TRUE(is_taken(token, other));
  other.issuer.reset();
  EXPECT_TRUE(is_taken(token, other));
  other = rules();
  other.subject_claim = "name";
  EXPECT_FALSE(is_taken(token, other));
  EXPECT_TRUE(is_taken(rsa().token(claims(R"(,"name":"bob")"), "RS256"), other));
  for (const char* scope : {R"(["a","a"])", R"(["a"," a"])", "[1]"})
    EXPECT_FALSE(is_taken(rsa().token(claims(fmt::format(R"(,"scope":{})", scope)), "RS256"))) << scope;
  for (const char* scope : {R"("a b")", R"(["a","b"])", "[]", "1", "null", R"("")", R"(" ")", R"([""])", R"(["a",""])"})
    EXPECT_TRUE(is_taken(rsa().token(claims(fmt::format(R"(,"scope":{})", scope)), "RS256"))) << scope;
}

TEST(JsonWebKeys, UnusableKeysAreIgnoredAndNamed) {
  const Issuer weak("weak", true, 1024);
  const std::string n(400, 'B');
  const auto found = JsonWebKeys::parse(fmt::format(
      R"({{"keys":[{},1,{{}},{{"kty":"RSA","kid":"no e","n":"AQAB"}},{{"kty":"EC","crv":"P-256","x":"AA","y":"AA"}},
          {{"kty":"EC","crv":"secp256k1"}},{{"kty":"OKP","crv":"Ed25519","x":"AA"}},{{"kty":"OKP","crv":"X25519"}},
          {{"kty":"RSA","use":"enc","n":"{}","e":"AQAB"}},{{"kty":"RSA","key_ops":["sign"],"n":"{}","e":"AQAB"}},
          {{"kty":"oct","kid":"secret","k":"AAAA"}},{}]}})",
      weak.jwk, n, n, rsa().jwk));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->size(), 1u);
  const std::vector<JsonWebKeys::IgnoredKey> ignored{
      {"weak", "it has 1024 bits, fewer than 2048"},
      {"", "it is not a JSON object"},
      {"", "its type is `kty`=, not one of RSA, EC and OKP"},
      {"no e", "it has no `n` or no `e`"},
      {"", "its `x` or `y` is not a coordinate of its curve"},
      {"", "its curve is `crv`=secp256k1, not one of P-256, P-384 and P-521"},
      {"", "OpenSSL rejects its numbers"},
      {"", "its curve is `crv`=X25519, neither Ed25519 nor Ed448"},
      {"", "it is not for signatures: `use`=enc"},
      {"", "it is not for signatures: `key_ops` has no `verify`"},
      {"secret", "its type is `kty`=oct, not one of RSA, EC and OKP"},
  };
  EXPECT_EQ(found->ignored(), ignored);
  for (const std::string_view text : {"", "{", "[]", "{}", R"({"keys":1})"})
    EXPECT_FALSE(JsonWebKeys::parse(text)) << text;
}

// Scripts write JWK sets in every base64 that there is.
TEST(JsonWebKeys, NumbersAreReadFromAnyBase64) {
  const std::string token = rsa().token(claims(), "RS256"), n = number_of(rsa().key.get(), OSSL_PKEY_PARAM_RSA_N);
  std::string standard = n;
  for (char& c : standard) c = c == '-' ? '+' : c == '_' ? '/' : c;
  const std::string with_zero = base64url([&] {
    OwnedBytes bytes = wire::from_base64url(n);
    bytes.insert(bytes.begin(), std::byte{0});
    return bytes;
  }());
  for (const std::string& text :
       {n, n + "==", standard, standard + "==", n.substr(0, 64) + R"(\r\n)" + n.substr(64), " " + n + " ", with_zero}) {
    const auto set =
        JsonWebKeys::parse(fmt::format(R"({{"keys":[{{"kty":"RSA","kid":"rsa-1","n":"{}","e":"AQAB"}}]}})", text));
    ASSERT_TRUE(set);
    EXPECT_TRUE(verify_jwt(token, *set, rules(), kNow * 1000)) << text;
  }
}

TEST(JsonWebKeys, CoordinatesMayHaveAnotherLength) {
  const std::string x = number_of(ec().key.get(), OSSL_PKEY_PARAM_EC_PUB_X, 40);
  const std::string y = number_of(ec().key.get(), OSSL_PKEY_PARAM_EC_PUB_Y);  // Without leading zeros.
  const auto set = JsonWebKeys::parse(
      fmt::format(R"({{"keys":[{{"kty":"EC","crv":"P-256","kid":"ec-1","x":"{}","y":"{}"}}]}})", x, y));
  ASSERT_TRUE(set);
  EXPECT_TRUE(verify_jwt(ec().token(claims(), "ES256"), *set, rules(), kNow * 1000));
}

// The example of RFC 8037, appendix A.
TEST(JsonWebKeys, EdwardsCurvesVerify) {
  const auto set = JsonWebKeys::parse(
      R"({"keys":[{"kty":"OKP","crv":"Ed25519","x":"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo"}]})");
  ASSERT_TRUE(set);
  const auto keys = set->candidates("", JwsAlgorithm::EdDSA);
  ASSERT_EQ(keys.size(), 1u);
  const std::string_view text = "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc";
  OwnedBytes signature =
      wire::from_base64url("hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg");
  EXPECT_TRUE(keys.front()->verifies(JwsAlgorithm::EdDSA, as_bytes(text), signature));
  EXPECT_FALSE(keys.front()->verifies(JwsAlgorithm::EdDSA, as_bytes(text.substr(1)), signature));
  EXPECT_FALSE(keys.front()->fits(JwsAlgorithm::ES256));
  EXPECT_TRUE(keys.front()->fits(*parse_jws_algorithm("EdDSA")));
}

TEST(OAuthBearerMessage, IsReadAsKafkaReadsIt) {
  const auto message = parse_oauth_bearer_message(
      "n,a=b=2Cc,\x01"
      "auth=Bearer  a.b-c_d\x01"
      "traceId=1 2\x01\x01");
  ASSERT_TRUE(message);
  EXPECT_EQ(message->authorization_id, "b,c");
  EXPECT_EQ(message->token, "a.b-c_d");
  EXPECT_EQ(parse_oauth_bearer_message("n,,\x01"
                                       "auth=Bearer a+b/c~d==\x01\x01")
                ->token,
            "a+b/c~d==");
  for (const std::string_view text : {"", "n,,", "n,,\x01", "n,,\x01\x01",
                                      "y,,\x01"
                                      "auth=Bearer a\x01\x01",
                                      "n,,\x01"
                                      "auth=Basic a\x01\x01",
                                      "n,,\x01"
                                      "auth=Bearer \x01\x01",
                                      "n,,\x01"
                                      "auth=Bearer a\x01",
                                      "n,,\x01"
                                      "auth=Bearer a!\x01\x01",
                                      "n,,\x01"
                                      "auth=Bearer ==\x01\x01",
                                      "n,,\x01"
                                      "auth=Bearer a=b\x01\x01",
                                      "n,,\x01"
                                      "auth=Bearer a\x01"
                                      "auth=Bearer b\x01\x01",
                                      "n,,\x01"
                                      "auth=Bearer a\x01\x01x",
                                      "n,x,\x01"
                                      "auth=Bearer a\x01\x01"})
    EXPECT_FALSE(parse_oauth_bearer_message(text)) << text;
}

TEST(OAuthBearerExchange, RefusalIsToldBeforeItFails) {
  OAuthBearerExchange refused(
      [](std::string_view) -> BasicResult<JwtClaims, std::string> { return std::string("because"); });
  const SaslStep first =
      refused.evaluate(as_bytes("n,,\x01"
                                "auth=Bearer a\x01\x01"));
  EXPECT_EQ(first.verdict, SaslStep::Verdict::challenge);
  EXPECT_EQ(first.answer, R"({"status":"invalid_token"})");
  const SaslStep last = refused.evaluate(as_bytes("\x01"));
  EXPECT_EQ(last.verdict, SaslStep::Verdict::failure);
  EXPECT_EQ(last.message, R"({"status":"invalid_token"})");
  EXPECT_EQ(last.reason, "because");
}

// CVE-2017-12610.
TEST(OAuthBearerExchange, NobodyBecomesAnother) {
  for (const auto& [authzid, verdict] :
       {std::pair("a=alice", SaslStep::Verdict::success), std::pair("", SaslStep::Verdict::success),
        std::pair("a=admin", SaslStep::Verdict::failure)}) {
    OAuthBearerExchange exchange(
        [](std::string_view) -> BasicResult<JwtClaims, std::string> { return JwtClaims{99, "alice"}; });
    const std::string message = std::string("n,") + authzid +
                                ",\x01"
                                "auth=bearer a\x01\x01";
    EXPECT_EQ(exchange.evaluate(as_bytes(message)).verdict, verdict) << authzid;
    if (verdict == SaslStep::Verdict::success) {
      EXPECT_EQ(exchange.identity().authorization_id, "alice");
      EXPECT_EQ(exchange.identity().expires_at_ms, 99);
    }
  }
}

}  // namespace
}  // namespace muir::auth
