#include "auth/tls/trust/peer_trust.h"

#include <gtest/gtest.h>

#include "auth/tls/base/certificates_testing.h"

// The expected results are those of Java 17.
namespace muir::auth {
namespace {

using Options = TestCertificateOptions;
using Extensions = decltype(Options::extensions);

const Options kAuthority = {.extensions = {{NID_basic_constraints, "critical,CA:TRUE"}}};

Options authority_with(Extensions more) {
  Options options = kAuthority;
  options.extensions.insert(options.extensions.end(), more.begin(), more.end());
  return options;
}

int verify(const std::vector<const TestCertificate*>& trusted, const std::vector<const TestCertificate*>& sent,
           Strength strength = Strength::java) {
  std::vector<CertificatePtr> anchors;
  anchors.reserve(trusted.size());
  for (const TestCertificate* one : trusted) anchors.push_back(share(one->certificate.get()));
  std::vector<X509*> chain;
  chain.reserve(sent.size());
  for (const TestCertificate* one : sent) chain.push_back(one->certificate.get());
  return PeerTrust(std::move(anchors), strength).verify(chain);
}

TEST(PeerTrust, TriesEveryAuthorityOfTheSameName) {
  const TestCertificate old = make_certificate("ca", nullptr, kAuthority),
                        renewed = make_certificate("ca", nullptr, kAuthority);
  const TestCertificate unknown = make_certificate("ca", nullptr, kAuthority);
  const TestCertificate of_old = make_certificate("a", &old), of_renewed = make_certificate("b", &renewed);
  for (const auto& trusted : {std::vector{&old, &renewed}, std::vector{&renewed, &old}}) {
    EXPECT_EQ(verify(trusted, {&of_old}), X509_V_OK);
    EXPECT_EQ(verify(trusted, {&of_renewed}), X509_V_OK);
  }
  const TestCertificate of_unknown = make_certificate("c", &unknown);
  EXPECT_EQ(verify({&old, &renewed}, {&of_unknown}), X509_V_ERR_CERT_SIGNATURE_FAILURE);
  EXPECT_EQ(verify({&old, &renewed}, {&of_unknown, &unknown}), X509_V_ERR_CERT_SIGNATURE_FAILURE);
}

// Of an anchor the name and the key count, and that it does not deny to be an authority.
TEST(PeerTrust, TakesAnAuthorityWhateverElseItSaysOfItself) {
  const KeyPtr key = make_ec_key();
  const auto trusts = [&](const Options& options) {
    const TestCertificate root = make_certificate("ca", nullptr, options, share(key));
    const TestCertificate middle = make_certificate("middle", &root, kAuthority);
    const TestCertificate client = make_certificate("client", &middle);
    return verify({&root}, {&client, &middle}) == X509_V_OK;
  };
  Options expired = kAuthority, future = kAuthority, version_1;
  expired.from_days = -9, expired.to_days = -1;
  future.from_days = 5;
  version_1.version = 1;
  EXPECT_TRUE(trusts(expired));
  EXPECT_TRUE(trusts(future));
  EXPECT_TRUE(trusts(version_1));
  EXPECT_TRUE(trusts({.extensions = {{NID_basic_constraints, "CA:TRUE,pathlen:0"}}}));
  EXPECT_TRUE(trusts(authority_with({{NID_ext_key_usage, "serverAuth"}})));
  EXPECT_TRUE(trusts(authority_with({{NID_name_constraints, "critical,permitted;DNS:elsewhere.org"}})));
  EXPECT_TRUE(trusts(authority_with({{NID_netscape_comment, "critical,unknown to us"}})));
  EXPECT_FALSE(trusts({.extensions = {{NID_basic_constraints, "CA:FALSE"}}}));
  EXPECT_FALSE(trusts({.extensions = {{NID_ext_key_usage, "clientAuth"}}}));
  EXPECT_FALSE(trusts(authority_with({{NID_key_usage, "digitalSignature"}})));
}

TEST(PeerTrust, TakesAClientsOwnCertificateWhateverItSaysOfItself) {
  const Options odd = {
      .extensions = {{NID_ext_key_usage, "serverAuth"}, {NID_netscape_comment, "critical,unknown to us"}},
      .from_days = -9,
      .to_days = -1};
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority);
  const TestCertificate own = make_certificate("client", nullptr, odd), issued = make_certificate("client", &root, odd);
  EXPECT_EQ(verify({&own}, {&own}), X509_V_OK);
  EXPECT_EQ(verify({&issued}, {&issued}), X509_V_OK);
  const TestCertificate impostor = make_certificate("client", nullptr);
  EXPECT_NE(verify({&own}, {&impostor}), X509_V_OK);
  const TestCertificate below = make_certificate("below", &own);
  EXPECT_NE(verify({&own}, {&below}), X509_V_OK);
}

TEST(PeerTrust, ASubjectLikeItsIssuersDoesNotMakeACertificateSelfSigned) {
  const TestCertificate root = make_certificate("acme", nullptr, kAuthority);
  const TestCertificate client = make_certificate("acme", &root);
  EXPECT_EQ(verify({&root}, {&client}), X509_V_OK);
  EXPECT_EQ(verify({&root}, {&client, &root}), X509_V_OK);
  const TestCertificate middle = make_certificate("acme", &root, kAuthority),
                        below = make_certificate("client", &middle);
  EXPECT_EQ(verify({&root}, {&below, &middle}), X509_V_OK);
  const TestCertificate stranger = make_certificate("acme", nullptr);
  EXPECT_NE(verify({&root}, {&stranger}), X509_V_OK);
}

TEST(PeerTrust, ChecksTheCertificatesBetween) {
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority);
  const auto error = [&](const Options& options, Extensions of_client = {}) {
    const TestCertificate middle = make_certificate("middle", &root, options);
    const TestCertificate client = make_certificate("client", &middle, {.extensions = std::move(of_client)});
    return verify({&root}, {&client, &middle});
  };
  Options expired = kAuthority, future = kAuthority, version_1;
  expired.from_days = -9, expired.to_days = -1;
  future.from_days = 5;
  version_1.version = 1;
  EXPECT_EQ(error(kAuthority), X509_V_OK);
  EXPECT_EQ(error(expired), X509_V_ERR_CERT_HAS_EXPIRED);
  EXPECT_EQ(error(future), X509_V_ERR_CERT_NOT_YET_VALID);
  EXPECT_EQ(error(version_1), X509_V_ERR_INVALID_CA);
  EXPECT_EQ(error({}), X509_V_ERR_INVALID_CA);
  EXPECT_EQ(error({.extensions = {{NID_basic_constraints, "CA:FALSE"}}}), X509_V_ERR_INVALID_CA);
  EXPECT_EQ(error(authority_with({{NID_key_usage, "digitalSignature"}})), X509_V_ERR_INVALID_CA);
  EXPECT_EQ(error(authority_with({{NID_ext_key_usage, "serverAuth"}})), X509_V_OK);
  EXPECT_EQ(error(authority_with({{NID_netscape_comment, "critical,unknown"}})),
            X509_V_ERR_UNHANDLED_CRITICAL_EXTENSION);

  const Options of_acme = authority_with({{NID_name_constraints, "critical,permitted;DNS:acme.com"}});
  EXPECT_EQ(error(of_acme, {{NID_subject_alt_name, "DNS:a.acme.com"}}), X509_V_OK);
  EXPECT_EQ(error(of_acme, {{NID_subject_alt_name, "DNS:a.other.org"}}), X509_V_ERR_PERMITTED_VIOLATION);
  const Options with_policy = authority_with(
      {{NID_certificate_policies, "1.2.3"}, {NID_policy_constraints, "critical,requireExplicitPolicy:0"}});
  EXPECT_EQ(error(with_policy, {{NID_certificate_policies, "1.2.3"}}), X509_V_OK);
  EXPECT_EQ(error(with_policy, {{NID_certificate_policies, "1.2.4"}}), X509_V_ERR_NO_EXPLICIT_POLICY);
  EXPECT_EQ(error(with_policy), X509_V_ERR_NO_EXPLICIT_POLICY);
}

TEST(PeerTrust, AnAuthorityMayLimitWhatIsBelowIt) {
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority);
  for (const auto& [length, expected] : {std::pair{"0", X509_V_ERR_PATH_LENGTH_EXCEEDED}, std::pair{"1", X509_V_OK}}) {
    const TestCertificate upper = make_certificate(
        "upper", &root, {.extensions = {{NID_basic_constraints, std::string("CA:TRUE,pathlen:") + length}}});
    const TestCertificate lower = make_certificate("lower", &upper, kAuthority);
    const TestCertificate client = make_certificate("client", &lower);
    EXPECT_EQ(verify({&root}, {&client, &lower, &upper}), expected) << length;
  }
}

TEST(PeerTrust, ChecksWhatAClientsCertificateIsFor) {
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority);
  const auto error = [&](int extension, const char* value) {
    const TestCertificate client = make_certificate("client", &root, {.extensions = {{extension, value}}});
    return verify({&root}, {&client});
  };
  EXPECT_EQ(error(NID_ext_key_usage, "clientAuth"), X509_V_OK);
  EXPECT_EQ(error(NID_ext_key_usage, "anyExtendedKeyUsage"), X509_V_OK);
  EXPECT_EQ(error(NID_ext_key_usage, "serverAuth"), X509_V_ERR_INVALID_PURPOSE);
  EXPECT_EQ(error(NID_key_usage, "digitalSignature"), X509_V_OK);
  EXPECT_EQ(error(NID_key_usage, "keyEncipherment"), X509_V_ERR_INVALID_PURPOSE);
  EXPECT_EQ(error(NID_key_usage, "keyAgreement"), X509_V_ERR_INVALID_PURPOSE);
  EXPECT_EQ(error(NID_netscape_cert_type, "client"), X509_V_OK);
  EXPECT_EQ(error(NID_netscape_cert_type, "server"), X509_V_ERR_INVALID_PURPOSE);
  EXPECT_EQ(error(NID_basic_constraints, "CA:TRUE"), X509_V_OK);
}

TEST(PeerTrust, ChecksWhatAServersCertificateIsFor) {
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority);
  const auto error = [&](int extension, const char* value) {
    const TestCertificate server = make_certificate("server", &root, {.extensions = {{extension, value}}});
    std::vector<CertificatePtr> anchors;
    anchors.push_back(share(root.certificate.get()));
    return PeerTrust(std::move(anchors), Strength::java, Peer::server).verify(std::vector{server.certificate.get()});
  };
  EXPECT_EQ(error(NID_ext_key_usage, "serverAuth"), X509_V_OK);
  EXPECT_EQ(error(NID_ext_key_usage, "anyExtendedKeyUsage"), X509_V_OK);
  EXPECT_EQ(error(NID_ext_key_usage, "clientAuth"), X509_V_ERR_INVALID_PURPOSE);
  EXPECT_EQ(error(NID_key_usage, "keyEncipherment"), X509_V_OK);
  EXPECT_EQ(error(NID_key_usage, "keyCertSign"), X509_V_ERR_INVALID_PURPOSE);
  EXPECT_EQ(error(NID_netscape_cert_type, "server"), X509_V_OK);
  EXPECT_EQ(error(NID_netscape_cert_type, "client"), X509_V_ERR_INVALID_PURPOSE);
}

TEST(PeerTrust, FindsTheIssuersInAnyOrder) {
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority),
                        other = make_certificate("x", nullptr, kAuthority);
  const TestCertificate upper = make_certificate("upper", &root, kAuthority);
  const TestCertificate lower = make_certificate("lower", &upper, kAuthority);
  const TestCertificate namesake = make_certificate("lower", &other, kAuthority);
  const TestCertificate client = make_certificate("client", &lower);
  EXPECT_EQ(verify({&root}, {&client, &lower, &upper, &root}), X509_V_OK);
  EXPECT_EQ(verify({&root}, {&client, &upper, &lower}), X509_V_OK);
  EXPECT_EQ(verify({&root}, {&client, &other, &namesake, &upper, &lower}), X509_V_OK);
  EXPECT_NE(verify({&root}, {&client, &upper}), X509_V_OK);
  EXPECT_EQ(verify({&lower}, {&client}), X509_V_OK);
}

// The authority was renewed with its key, and only the new certificate is trusted.
TEST(PeerTrust, HeedsTheIdentifiersOfTheIssuer) {
  const auto with_id = [](long serial) {
    Options options = authority_with({{NID_subject_key_identifier, "hash"}});
    options.serial = serial;
    return options;
  };
  const TestCertificate old = make_certificate("ca", nullptr, with_id(1));
  const TestCertificate renewed = make_certificate("ca", nullptr, with_id(2), share(old.key));
  const TestCertificate by_key =
      make_certificate("a", &old, {.extensions = {{NID_authority_key_identifier, "keyid:always"}}});
  const TestCertificate by_serial =
      make_certificate("b", &old, {.extensions = {{NID_authority_key_identifier, "issuer:always"}}});
  EXPECT_EQ(verify({&renewed}, {&by_key}), X509_V_OK);
  EXPECT_NE(verify({&renewed}, {&by_serial}), X509_V_OK);
  EXPECT_EQ(verify({&renewed, &old}, {&by_serial}), X509_V_OK);
  // The client sends the old certificate of its authority too, which stands for the new one.
  EXPECT_EQ(verify({&renewed}, {&by_key, &old}), X509_V_OK);
}

TEST(PeerTrust, OldAlgorithmsCountOnlyWhereTheyAreAllowed) {
  const auto rsa = [](unsigned bits) { return KeyPtr(::EVP_RSA_gen(bits)); };
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority, rsa(2048));
  const auto outcome = [&](const TestCertificate& client) {
    return std::pair{verify({&root}, {&client}), verify({&root}, {&client}, Strength::strict)};
  };
  EXPECT_EQ(outcome(make_certificate("client", &root)), std::pair(X509_V_OK, X509_V_OK));
  EXPECT_EQ(outcome(make_certificate("client", &root, {.digest = ::EVP_sha1()})),
            std::pair(X509_V_OK, X509_V_ERR_CA_MD_TOO_WEAK));
  EXPECT_EQ(outcome(make_certificate("client", &root, {.digest = ::EVP_md5()})),
            std::pair(X509_V_ERR_CA_MD_TOO_WEAK, X509_V_ERR_CA_MD_TOO_WEAK));
  EXPECT_EQ(outcome(make_certificate("client", &root, {}, rsa(1024))),
            std::pair(X509_V_OK, X509_V_ERR_EE_KEY_TOO_SMALL));
  EXPECT_EQ(outcome(make_certificate("client", &root, {}, rsa(1016))),
            std::pair(X509_V_ERR_EE_KEY_TOO_SMALL, X509_V_ERR_EE_KEY_TOO_SMALL));
}

TEST(PeerTrust, AWeakKeyIsRefusedAlsoInATrustedCertificate) {
  const TestCertificate own = make_certificate("client", nullptr, {}, KeyPtr(::EVP_RSA_gen(1024)));
  EXPECT_EQ(verify({&own}, {&own}), X509_V_OK);
  EXPECT_EQ(verify({&own}, {&own}, Strength::strict), X509_V_ERR_EE_KEY_TOO_SMALL);
}

// Certificates of one name and key, each of which could have issued each other: there are more ways than can be tried.
TEST(PeerTrust, ASearchWithoutEndIsGivenUp) {
  const TestCertificate root = make_certificate("ca", nullptr, kAuthority);
  const TestCertificate first = make_certificate("loop", nullptr, kAuthority);
  std::vector<TestCertificate> loop;
  for (long serial = 2; serial < 10; ++serial) {
    Options options = kAuthority;
    options.serial = serial;
    loop.push_back(make_certificate("loop", &first, options, share(first.key)));
  }
  const TestCertificate client = make_certificate("client", &first);
  std::vector<const TestCertificate*> sent = {&client};
  for (const TestCertificate& one : loop) sent.push_back(&one);
  EXPECT_NE(verify({&root}, sent), X509_V_OK);
  sent.insert(sent.end(), 2, &first);
  EXPECT_EQ(verify({&root}, sent), X509_V_ERR_CERT_CHAIN_TOO_LONG);
}

}  // namespace
}  // namespace muir::auth
