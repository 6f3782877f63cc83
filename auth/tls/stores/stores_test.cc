#include "auth/tls/stores/stores.h"

#include <sstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "auth/tls/base/distinguished_name.h"
#include "auth/tls/base/files_testing.h"
#include "auth/tls/stores/alias_order.h"
#include "auth/tls/stores/jks.h"
#include "auth/tls/stores/pem.h"
#include "auth/tls/stores/pkcs12.h"

namespace muir::auth {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::string subject(const CertificatePtr& certificate) {
  return distinguished_name(::X509_get_subject_name(certificate.get()));
}

void expect_the_broker(const StoreContents& store) {
  ASSERT_EQ(store.keys.size(), 1u);
  const KeyEntry& entry = store.keys.front();
  ASSERT_EQ(entry.chain.size(), 2u);
  EXPECT_EQ(subject(entry.chain[0]), "CN=broker,OU=Ops,O=Test");
  EXPECT_EQ(subject(entry.chain[1]), "CN=authority,O=Test");
  EXPECT_EQ(::X509_check_private_key(entry.chain[0].get(), entry.key.get()), 1);
}

TlsSettings key_store(const std::string& type, const std::string& file) {
  TlsSettings settings;
  settings.keystore.type = type;
  settings.keystore.location = test_path(file);
  if (type != "PEM") settings.keystore.password = kStorePassword;
  return settings;
}

TlsSettings trust_store(const std::string& type, const std::string& file) {
  TlsSettings settings;
  settings.truststore.type = type;
  settings.truststore.location = test_path(file);
  if (type != "PEM") settings.truststore.password = kStorePassword;
  return settings;
}

// Every form in which keytool and openssl keep the same key.
TEST(KeyStore, ReadsJksWithAKeyPasswordOfItsOwn) {
  TlsSettings settings = key_store("JKS", "broker.jks");
  settings.key_password = kKeyPassword;
  const auto store = load_key_store(settings);
  ASSERT_TRUE(store) << store.error().message;
  expect_the_broker(**store);
}

TEST(KeyStore, ReadsPkcs12OfTodayAndOfYesterday) {
  for (const std::string file : {"broker.p12", "legacy.p12"}) {
    const auto store = load_key_store(key_store("PKCS12", file));
    ASSERT_TRUE(store) << file << ": " << store.error().message;
    expect_the_broker(**store);
  }
}

// Java compares types without regard to letter case, and reads each of these formats for each of these types.
TEST(KeyStore, TypeAndContentMayDifferAsInJava) {
  const std::pair<const char*, const char*> readable[] = {
      {"JKS", "broker.p12"},     {"jks", "broker.p12"},  {"pkcs12", "broker.p12"},       {"Pkcs12", "broker.jks"},
      {"PKCS12", "broker.jks"},  {"jks", "broker.jks"},  {"CaseExactJKS", "broker.jks"}, {"JCEKS", "broker.jceks"},
      {"jceks", "broker.jceks"}, {"JCEKS", "broker.jks"}};
  for (const auto& [type, file] : readable) {
    TlsSettings settings = key_store(type, file);
    if (!std::string_view(file).ends_with(".p12")) settings.key_password = kKeyPassword;
    const auto store = load_key_store(settings);
    ASSERT_TRUE(store) << type << ": " << store.error().message;
    expect_the_broker(**store);
  }
}

TEST(KeyStore, WhatJavaDoesNotReadIsNamed) {
  const auto refusal = [](const char* type, const char* file) {
    const auto store = load_key_store(key_store(type, file));
    return store ? "accepted" : store.error().message;
  };
  EXPECT_THAT(refusal("JKS", "broker.jceks"), HasSubstr("it is a JCEKS store: set ssl.keystore.type=JCEKS"));
  EXPECT_THAT(refusal("JCEKS", "broker.p12"), HasSubstr("neither a JCEKS nor a JKS store"));
  EXPECT_THAT(refusal("pem", "broker.p12"), HasSubstr("PEM (in capital letters)"));
  EXPECT_THAT(refusal("BKS", "broker.p12"), HasSubstr("SSL keystore type BKS is not supported"));
}

// OpenSSL and keytool do not agree about the bytes of an empty password; one store needs none at all.
TEST(KeyStore, APasswordMayBeEmpty) {
  for (const char* file : {"no-password.p12", "open.p12"}) {
    TlsSettings settings = key_store("PKCS12", file);
    settings.keystore.password = "";
    const auto store = load_key_store(settings);
    ASSERT_TRUE(store) << file << ": " << store.error().message;
    expect_the_broker(**store);
  }
  TlsSettings settings = key_store("PKCS12", "broker.p12");
  settings.keystore.password = "";
  EXPECT_FALSE(load_key_store(settings));
}

// The line of a template that nobody has filled in.
TEST(KeyStore, AnEmptyPasswordIsIgnoredWhereNoneIsNeeded) {
  TlsSettings settings;
  settings.keystore = {"PEM", std::nullopt, "", test_file("chain.pem")};
  settings.key = test_file("key.pem");
  settings.truststore = {"JKS", test_path("trust.jks"), "", std::nullopt};
  EXPECT_TRUE(load_key_store(settings));
  EXPECT_TRUE(load_trust_store(settings));
  settings.truststore = {"JKS", std::nullopt, "", std::nullopt};
  EXPECT_TRUE(load_trust_store(settings));
}

// Of several keys of one kind the first one here is served.
TEST(KeyStore, KeysStandInTheOrderOfJavasKeyManager) {
  for (const char* file : {"several.p12", "several.jks"}) {
    const auto store = load_key_store(key_store("JKS", file));
    ASSERT_TRUE(store) << store.error().message;
    std::vector<std::string> aliases;
    for (const KeyEntry& entry : (*store)->keys) aliases.push_back(entry.alias);
    EXPECT_THAT(aliases, ElementsAre("new", "old", "broker")) << file;
  }
}

// The orders were printed by Java 17.
TEST(AliasOrder, IsThatOfJavasHashTables) {
  const auto split = [](const std::string& text) {
    std::vector<std::string> words;
    std::istringstream in(text);
    for (std::string word; std::getline(in, word, ',');) words.push_back(word);
    return words;
  };
  struct Case {
    const char *put, *hashtable, *hash_map;
  };
  const Case cases[] = {
      {"broker,old,new", "old,broker,new", "new,old,broker"},
      {"b,a,c,\u00fc", "\u00fc,b,a,c", "a,b,c,\u00fc"},
      {"aa,bb,q,aq,a1,cc", "a1,aq,q,aa,bb,cc", "aa,bb,aq,a1,cc,q"},
      {"AaAa,BBBB,AaBB", "AaBB,BBBB,AaAa", "AaAa,BBBB,AaBB"},  // One hash code.
      {"kafka-1,kafka-2,kafka-3,kafka-4,kafka-5,kafka-6,kafka-7,kafka-8,kafka-9,kafka-10,kafka-11,kafka-12,kafka-13",
       "kafka-7,kafka-6,kafka-5,kafka-4,kafka-3,kafka-2,kafka-1,kafka-13,kafka-12,kafka-11,kafka-10,kafka-9,kafka-8",
       "kafka-7,kafka-8,kafka-9,kafka-13,kafka-12,kafka-1,kafka-2,kafka-3,kafka-4,kafka-5,kafka-11,kafka-6,kafka-10"}};
  for (const Case& one : cases) {
    EXPECT_EQ(hashtable_order(split(one.put)), split(one.hashtable));
    EXPECT_EQ(hash_map_order(split(one.put)), split(one.hash_map));
  }
}

TEST(KeyStore, ReadsPemWithAndWithoutLines) {
  std::string chain = test_file("chain.pem"), key = test_file("encrypted-key.pem");
  for (int round = 0; round < 2; ++round) {
    TlsSettings settings;
    settings.keystore.type = "PEM";
    settings.keystore.certificates = chain;
    settings.key = key;
    settings.key_password = kKeyPassword;
    const auto store = load_key_store(settings);
    ASSERT_TRUE(store) << store.error().message;
    expect_the_broker(**store);
    std::ranges::replace(chain, '\n', ' ');
    std::ranges::replace(key, '\n', ' ');
  }
  const auto plain = read_pem_key(test_file("chain.pem"), test_file("key.pem"), std::nullopt);
  EXPECT_TRUE(plain) << plain.error().message;
}

TEST(KeyStore, WrongPasswordsAreToldApart) {
  const std::string jks = test_file("broker.jks"), p12 = test_file("broker.p12");
  const auto tampered = read_jks(as_bytes(jks), "wrong", kKeyPassword);
  ASSERT_FALSE(tampered);
  EXPECT_THAT(tampered.error().message, HasSubstr("password is wrong"));
  const auto key = read_jks(as_bytes(jks), kStorePassword, "wrong");
  ASSERT_FALSE(key);
  EXPECT_THAT(key.error().message, HasSubstr("key 'broker' cannot be decrypted"));
  EXPECT_FALSE(read_pkcs12(as_bytes(p12), "wrong", "wrong"));
  EXPECT_FALSE(read_pkcs12(as_bytes(p12), kStorePassword, "wrong"));
  EXPECT_FALSE(read_pem_key(test_file("chain.pem"), test_file("encrypted-key.pem"), "wrong"));
  EXPECT_FALSE(read_pem_key(test_file("chain.pem"), test_file("encrypted-key.pem"), std::nullopt));
}

TEST(KeyStore, NoSecretIsInAnyMessage) {
  for (TlsSettings settings :
       {key_store("JKS", "broker.jks"), key_store("PKCS12", "broker.p12"), key_store("BCFKS", "x")}) {
    settings.keystore.password = "a-secret";
    settings.key_password = "a-secret";
    const auto store = load_key_store(settings);
    ASSERT_FALSE(store);
    EXPECT_THAT(store.error().message, ::testing::Not(HasSubstr("secret")));
  }
}

TEST(KeyStore, OldFormsOfKeysAreNamed) {
  const auto store = read_pem_key(test_file("chain.pem"), test_file("old-key.pem"), std::nullopt);
  ASSERT_FALSE(store);
  EXPECT_THAT(store.error().message, HasSubstr("'EC PRIVATE KEY' is not supported: convert it to PKCS#8"));
}

// Kafka's rules about what goes together, each once.
TEST(KeyStore, ContradictionsAreRefused) {
  const auto refused = [](auto change) {
    TlsSettings settings = key_store("PKCS12", "broker.p12");
    change(settings);
    const auto store = load_key_store(settings);
    return store ? "accepted" : store.error().message;
  };
  EXPECT_THAT(refused([](auto& s) { s.keystore.password.reset(); }), HasSubstr("password is not specified"));
  EXPECT_THAT(refused([](auto& s) { s.keystore.location.reset(); }), HasSubstr("key store is not specified"));
  EXPECT_THAT(refused([](auto& s) { s.key = "x"; }), HasSubstr("only for PEM"));
  EXPECT_THAT(refused([](auto& s) { s.keystore.certificates = "x"; }), HasSubstr("private key is not specified"));
  EXPECT_THAT(refused([](auto& s) { s.keystore.type = "PEM"; }), HasSubstr("only key password"));
  EXPECT_THAT(refused([](auto& s) { s.keystore.location = "/nowhere"; }),
              HasSubstr("/nowhere of type PKCS12: cannot read /nowhere: No such file"));
  EXPECT_THAT(refused([](auto& s) { s.keystore.location = test_path("trust.p12"); }),
              HasSubstr("no key with a certificate"));
}

TEST(TrustStore, ReadsEveryForm) {
  const std::pair<std::string, std::string> forms[] = {
      {"JKS", "trust.jks"}, {"PKCS12", "trust.p12"}, {"PEM", "ca.pem"}};
  for (const auto& [type, file] : forms) {
    const auto store = load_trust_store(trust_store(type, file));
    ASSERT_TRUE(store) << store.error().message;
    ASSERT_EQ((*store)->trusted.size(), 1u) << file;
    EXPECT_EQ(subject((*store)->trusted.front()), "CN=authority,O=Test");
  }
}

// Java: without its password a JKS store is read unchecked; of a PKCS12 store nothing is seen.
TEST(TrustStore, WithoutAPasswordOnlyJksIsRead) {
  TlsSettings settings = trust_store("JKS", "trust.jks");
  settings.truststore.password.reset();
  EXPECT_TRUE(load_trust_store(settings));
  settings = trust_store("PKCS12", "trust.p12");
  settings.truststore.password.reset();
  EXPECT_FALSE(load_trust_store(settings));
  const auto allowed = load_trust_store(settings, true);
  ASSERT_TRUE(allowed);
  EXPECT_TRUE((*allowed)->trusted.empty());
}

// Of a key store used as a trust store, the key's own certificate is trusted and its issuer is not.
TEST(TrustStore, TrustsNoMoreThanJavaDoes) {
  const auto store = load_trust_store(trust_store("PKCS12", "broker.p12"));
  ASSERT_TRUE(store) << store.error().message;
  ASSERT_EQ((*store)->trusted.size(), 1u);
  EXPECT_EQ(subject((*store)->trusted.front()), "CN=broker,OU=Ops,O=Test");
  EXPECT_FALSE(load_trust_store(trust_store("PKCS12", "unmarked.p12")));
}

// A cut-off store is refused wherever the cut is, and never read past its end.
TEST(Jks, EveryPrefixIsRefused) {
  const std::string whole = test_file("broker.jks");
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_FALSE(read_jks(as_bytes(whole.substr(0, size)), std::nullopt, kKeyPassword)) << size;
}

TEST(Jks, EveryFlippedBitIsNoticed) {
  const std::string whole = test_file("trust.jks");
  for (std::size_t bit = 0; bit < whole.size() * 8; ++bit) {
    std::string flipped = whole;
    flipped[bit / 8] = static_cast<char>(flipped[bit / 8] ^ (1 << bit % 8));
    EXPECT_FALSE(read_jks(as_bytes(flipped), kStorePassword, std::nullopt)) << bit;
  }
}

TEST(Jks, AKeyThatIsTooShortIsNone) {
  const OwnedBytes short_key(39);
  EXPECT_TRUE(unprotect_jks_key(short_key, "password").empty());
}

TEST(Jceks, IsRefusedWhenItIsCutOffOrThePasswordIsWrong) {
  const std::string whole = test_file("broker.jceks");
  EXPECT_TRUE(read_jks(as_bytes(whole), kStorePassword, kKeyPassword));
  EXPECT_FALSE(read_jks(as_bytes(whole), "wrong", kKeyPassword));
  EXPECT_FALSE(read_jks(as_bytes(whole), kStorePassword, "wrong"));
  for (std::size_t size = 0; size < whole.size(); size += 7)
    EXPECT_FALSE(read_jks(as_bytes(whole.substr(0, size)), std::nullopt, std::nullopt)) << size;
}

}  // namespace
}  // namespace muir::auth
