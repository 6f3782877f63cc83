#include "server/config/listeners/sasl_listener.h"

#include <algorithm>

#include <gtest/gtest.h>

#include "server/config/sasl_checks.h"

namespace muir::server {
namespace {

constexpr std::string_view kPlain = "org.apache.kafka.common.security.plain.PlainLoginModule required ";

ConfigMap sasl_settings_with(ConfigMap more) {
  auto given = BrokerConfig::embedded_default();
  given["listeners"] = "PLAINTEXT://127.0.0.1:9092,OUT://127.0.0.1:9094,CONTROLLER://127.0.0.1:9093";
  given["listener.security.protocol.map"] = "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,OUT:SASL_PLAINTEXT";
  for (auto& [key, value] : more) given[key] = std::move(value);
  return given;
}

std::string sasl_refusal(ConfigMap more) {
  const auto config = BrokerConfig::load(sasl_settings_with(std::move(more)));
  return config ? "" : config.error().message;
}

TEST(SaslListener, ReadsMechanismsAndUsersOfItsOwnKeys) {
  const auto config = BrokerConfig::load(sasl_settings_with({
      {"sasl.enabled.mechanisms", "SCRAM-SHA-256"},
      {"listener.name.out.sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-512"},
      {"listener.name.out.plain.sasl.jaas.config",
       std::string(kPlain) + "username=x password=y user_a=1 user_b=\"2\";"},
      {"connections.max.reauth.ms", "1000"},
      {"listener.name.out.plain.connections.max.reauth.ms", "2000"},
  }));

  ASSERT_TRUE(config) << config.error().message;
  EXPECT_EQ(config->sasl_of_listener.size(), 1u);
  const SaslListenerConfig& listener = *config->sasl_of_listener.at("OUT");
  EXPECT_EQ(listener.enabled, (std::vector<std::string>{"PLAIN", "SCRAM-SHA-512"}));
  EXPECT_EQ(listener.plain_users, (auth::PlainUsers{{"a", "1"}, {"b", "2"}}));
  EXPECT_EQ(listener.find("PLAIN")->max_reauth.count(), 2000);
  EXPECT_EQ(listener.find("SCRAM-SHA-512")->max_reauth.count(), 1000);
  EXPECT_EQ(listener.find("SCRAM-SHA-256"), nullptr);
  EXPECT_EQ(listener.failure_delay.count(), 100);
}

TEST(SaslListener, MechanismThatIsNotThereStopsTheStart) {
  EXPECT_NE(sasl_refusal({{"sasl.enabled.mechanisms", "SCRAM-SHA-1"}}).find("SCRAM-SHA-1"), std::string::npos);
  EXPECT_NE(sasl_refusal({{"sasl.enabled.mechanisms", ""}}), "");
}

TEST(SaslListener, TicketsNeedAKeytabAndAServiceName) {
  constexpr auto kJaas = "listener.name.out.gssapi.sasl.jaas.config";
  const std::string module = "com.sun.security.auth.module.Krb5LoginModule required ";
  const std::string whole = module + "useKeyTab=true storeKey=true keyTab=\"/k\" principal=\"kafka/h@R\"";
  EXPECT_NE(sasl_refusal({{"sasl.kerberos.service.name", "kafka"}}).find(kJaas), std::string::npos);
  for (const std::string& options :
       {std::string("useKeyTab=true storeKey=true keyTab=\"/k\""), std::string("useTicketCache=true"),
        std::string("useKeyTab=true keyTab=\"/k\" principal=\"kafka/h@R\""),
        std::string("useKeyTab=true storeKey=true keyTab=\"/k\" principal=\"*\"")})
    EXPECT_NE(sasl_refusal({{"sasl.kerberos.service.name", "kafka"}, {kJaas, module + options + ";"}}).find(kJaas),
              std::string::npos)
        << options;
  EXPECT_NE(sasl_refusal({{kJaas, whole + ";"}}).find("No serviceName defined"), std::string::npos);
  EXPECT_NE(sasl_refusal({{kJaas, whole + " serviceName=\"other\";"}, {"sasl.kerberos.service.name", "kafka"}})
                .find("Conflicting serviceName values"),
            std::string::npos);
  EXPECT_EQ(sasl_refusal({{kJaas, whole + " serviceName=\"kafka\";"}}), "");
  EXPECT_NE(sasl_refusal({{kJaas, whole + ";"},
                          {"listener.name.out.sasl.kerberos.service.name", "kafka"},
                          {"sasl.kerberos.principal.to.local.rules", "RULE:[1:$1"}})
                .find("Invalid rule: RULE:[1:$1"),
            std::string::npos);
}

TEST(SaslListener, TicketsAreReadAsTheListenerSays) {
  const auto config = BrokerConfig::load(sasl_settings_with(
      {{"listener.name.out.gssapi.sasl.jaas.config",
        "com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=TRUE isInitiator=false "
        "keyTab=\"FILE:/etc/k\" principal=\"kafka/h@R\";"},
       {"listener.name.out.sasl.kerberos.service.name", "kafka"},
       {"listener.name.out.sasl.kerberos.principal.to.local.rules", "RULE:[1:$1](b.*)/U, RULE:[2:$2]"}}));
  ASSERT_TRUE(config) << config.error().message;
  const auto& kerberos = *config->sasl_of_listener.at("OUT")->kerberos;
  EXPECT_EQ(kerberos.acceptor->principal(), "kafka/h@R");
  EXPECT_EQ(kerberos.names->user_of("bob@R"), "BOB");
  EXPECT_EQ(kerberos.names->user_of("bob/x@R"), "x");
  EXPECT_EQ(kerberos.names->user_of("carol@R"), std::nullopt);
}

TEST(SaslListener, TokensNeedTheKeysOfAnIssuer) {
  EXPECT_NE(sasl_refusal({{"sasl.enabled.mechanisms", "OAUTHBEARER"}}).find("sasl.oauthbearer.jwks.endpoint.url"),
            std::string::npos);
  EXPECT_NE(
      sasl_refusal({{"sasl.enabled.mechanisms", "OAUTHBEARER"}, {"sasl.oauthbearer.jwks.endpoint.url", "ftp://x/y"}}),
      "");
  const auto config = BrokerConfig::load(sasl_settings_with({
      {"sasl.enabled.mechanisms", "OAUTHBEARER"},
      {"listener.name.out.oauthbearer.sasl.server.callback.handler.class",
       "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler"},
      {"listener.name.out.oauthbearer.sasl.jaas.config",
       "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;"},
      {"sasl.oauthbearer.jwks.endpoint.url", "file:///etc/keys.json"},
      {"listener.name.out.sasl.oauthbearer.expected.audience", "kafka,other"},
      {"listener.name.out.oauthbearer.sasl.oauthbearer.expected.issuer", "https://issuer.example"},
      {"sasl.oauthbearer.sub.claim.name", "name"},
  }));
  ASSERT_TRUE(config) << config.error().message;
  const auto& oauth = *config->sasl_of_listener.at("OUT")->oauth;
  EXPECT_EQ(oauth.jwks_url, "file:///etc/keys.json");
  EXPECT_EQ(oauth.rules.audiences, (std::vector<std::string>{"kafka", "other"}));
  EXPECT_EQ(oauth.rules.issuer, "https://issuer.example");
  EXPECT_EQ(oauth.rules.subject_claim, "name");
}

constexpr std::string_view kHandler = "listener.name.out.oauthbearer.sasl.server.callback.handler.class";
constexpr std::string_view kExpectedAudience = "sasl.oauthbearer.expected.audience";
constexpr std::string_view kExpectedIssuer = "sasl.oauthbearer.expected.issuer";
constexpr std::string_view kAnyAudience = "sasl.oauthbearer.allow.unverified.audience";
constexpr std::string_view kAnyIssuer = "sasl.oauthbearer.allow.unverified.issuer";

ConfigMap with_validator(ConfigMap more) {
  more["sasl.enabled.mechanisms"] = "OAUTHBEARER";
  more["sasl.oauthbearer.jwks.endpoint.url"] = "file:///etc/keys.json";
  more[std::string(kHandler)] = "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler";
  return more;
}

bool names(const std::string& text, std::string_view key) { return text.find(key) != std::string::npos; }

std::string claims_refusal(ConfigMap more) {
  const auto checked = check_token_claims(BrokerConfig::load(sasl_settings_with(std::move(more))).value());
  return checked ? "" : checked.error().message;
}

// As Apache Kafka does it: the validator's class decides, and the keys may have a prefix.
TEST(SaslListener, ValidatorNeedsAnAudienceAndAnIssuer) {
  const std::string neither = claims_refusal(with_validator({}));
  for (const auto key : {kHandler, kExpectedAudience, kAnyAudience, kExpectedIssuer, kAnyIssuer})
    EXPECT_TRUE(names(neither, key)) << key << neither;
  const std::string no_issuer = claims_refusal(with_validator({{std::string(kExpectedAudience), "kafka"}}));
  EXPECT_TRUE(names(no_issuer, kExpectedIssuer) && !names(no_issuer, kExpectedAudience)) << no_issuer;
  const std::string no_audience = claims_refusal(with_validator({{std::string(kExpectedIssuer), "i"}}));
  EXPECT_TRUE(names(no_audience, kExpectedAudience) && !names(no_audience, kExpectedIssuer)) << no_audience;
  EXPECT_NE(
      claims_refusal(with_validator({{std::string(kExpectedAudience), "kafka"}, {std::string(kExpectedIssuer), " "}})),
      "");
  EXPECT_NE(claims_refusal(with_validator({{std::string(kAnyAudience), "true"}, {std::string(kAnyIssuer), "false"}})),
            "");

  for (const std::string prefix : {"", "listener.name.out.", "listener.name.out.oauthbearer."}) {
    EXPECT_EQ(claims_refusal(with_validator(
                  {{prefix + std::string(kExpectedAudience), "kafka"}, {prefix + std::string(kExpectedIssuer), "i"}})),
              "");
    EXPECT_EQ(claims_refusal(with_validator(
                  {{prefix + std::string(kAnyAudience), "true"}, {prefix + std::string(kAnyIssuer), "true"}})),
              "");
  }
}

// The level of the cluster decides whether such a node starts, so the settings load.
TEST(SaslListener, ValidatorWithoutClaimsWarnsAndVerifiesAsTheFirstRelease) {
  const auto config = BrokerConfig::load(sasl_settings_with(with_validator({})));
  ASSERT_TRUE(config) << config.error().message;
  const auth::JwtRules& rules = config->sasl_of_listener.at("OUT")->oauth->rules;
  EXPECT_TRUE(rules.audiences.empty() && !rules.any_audience && !rules.issuer);
  EXPECT_TRUE(std::ranges::any_of(config->warnings(), [](const std::string& warning) {
    return names(warning, kExpectedAudience) && names(warning, kExpectedIssuer) && names(warning, "4.4-IV0");
  }));
  const auto blank = BrokerConfig::load(sasl_settings_with(with_validator({{std::string(kExpectedIssuer), " "}})));
  EXPECT_EQ(blank->sasl_of_listener.at("OUT")->oauth->rules.issuer, "");
}

TEST(SaslListener, UnverifiedAudienceCountsOnlyWithoutAnExpectedOne) {
  const auto rules = [](ConfigMap more) {
    return BrokerConfig::load(sasl_settings_with(with_validator(std::move(more))))
        ->sasl_of_listener.at("OUT")
        ->oauth->rules;
  };
  EXPECT_TRUE(rules({{std::string(kAnyAudience), "true"}, {std::string(kAnyIssuer), "true"}}).any_audience);
  const auto both = rules({{std::string(kAnyAudience), "true"},
                           {std::string(kExpectedAudience), "kafka"},
                           {std::string(kAnyIssuer), "true"},
                           {std::string(kExpectedIssuer), "i"}});
  EXPECT_FALSE(both.any_audience);
  EXPECT_EQ(both.audiences, std::vector<std::string>{"kafka"});
  EXPECT_EQ(both.issuer, "i");
}

// Files of earlier versions: Apache Kafka starts on them too.
TEST(SaslListener, WithoutTheValidatorItIsAWarning) {
  const auto config = BrokerConfig::load(sasl_settings_with(
      {{"sasl.enabled.mechanisms", "OAUTHBEARER"}, {"sasl.oauthbearer.jwks.endpoint.url", "file:///etc/keys.json"}}));
  ASSERT_TRUE(config) << config.error().message;
  EXPECT_FALSE(config->sasl_of_listener.at("OUT")->oauth->rules.any_audience);
  const bool is_warned = std::ranges::any_of(config->warnings(), [](const std::string& warning) {
    return names(warning, kExpectedAudience) && names(warning, kExpectedIssuer);
  });
  EXPECT_TRUE(is_warned);
}

// CVE-2025-27817: no client leads the broker to a URL.
TEST(SaslListener, DynamicSettingsDoNotNameAnIssuer) {
  const auto config = BrokerConfig::load(sasl_settings_with(
      {{"sasl.enabled.mechanisms", "OAUTHBEARER"}, {"sasl.oauthbearer.jwks.endpoint.url", "file:///etc/keys.json"}}));
  ASSERT_TRUE(config);
  const auto changed = config->with_dynamic(
      {}, {{"listener.name.out.oauthbearer.sasl.oauthbearer.jwks.endpoint.url", "http://other.example/"},
           {"listener.name.out.sasl.oauthbearer.jwks.endpoint.url", "http://other.example/"}});
  ASSERT_TRUE(changed) << changed.error().message;
  EXPECT_EQ(changed->sasl_of_listener.at("OUT")->oauth->jwks_url, "file:///etc/keys.json");
}

TEST(SaslListener, JaasMustFitItsMechanismAndIsNotShown) {
  EXPECT_NE(sasl_refusal({{"sasl.enabled.mechanisms", "PLAIN"}}).find("listener.name.out.plain.sasl.jaas.config"),
            std::string::npos);
  for (const std::string line :
       {"com.example.Evil required password=hunter2;", "broken hunter2",
        "org.apache.kafka.common.security.plain.PlainLoginModule required password=hunter2;"}) {
    const std::string why = sasl_refusal(
        {{"sasl.enabled.mechanisms", "SCRAM-SHA-256"}, {"listener.name.out.scram-sha-256.sasl.jaas.config", line}});
    EXPECT_NE(why, "") << line;
    EXPECT_EQ(why.find("hunter2"), std::string::npos) << why;
  }
}

TEST(SaslListener, BrokersMustBeAbleToLogInToEachOther) {
  EXPECT_NE(sasl_refusal({{"inter.broker.listener.name", "OUT"}, {"sasl.enabled.mechanisms", "SCRAM-SHA-256"}})
                .find("sasl.mechanism.inter.broker.protocol must be included in sasl.enabled.mechanisms"),
            std::string::npos);
  EXPECT_EQ(sasl_refusal({{"inter.broker.listener.name", "OUT"},
                          {"sasl.mechanism.inter.broker.protocol", "SCRAM-SHA-256"},
                          {"sasl.enabled.mechanisms", "SCRAM-SHA-256"}}),
            "");
}

}  // namespace
}  // namespace muir::server
