#include "server/process/migration/remedies.h"

#include <utility>

#include <fmt/format.h>

#include "server/config/listeners/sasl_strimzi.h"

namespace muir::server::migration {
namespace {

constexpr std::string_view kReporters =
    "Set muir.admin.listener, and scrape /metrics with Prometheus. The reporters of Cruise Control and Strimzi are "
    "built in.";
constexpr std::string_view kOwnTokens =
    "Use Kafka's OAuthBearerLoginCallbackHandler or Strimzi's JaasClientOauthLoginCallbackHandler, which are built in, "
    "with client credentials. Or let your own program write the token to a file, and name it by a file: URL in "
    "sasl.oauthbearer.token.endpoint.url.";
constexpr std::string_view kOwnValidator =
    "Muir verifies tokens by sasl.oauthbearer.jwks.endpoint.url, sasl.oauthbearer.expected.issuer and "
    "sasl.oauthbearer.expected.audience, and passwords by the JAAS settings, SCRAM or muir.sasl.plain.verifier. "
    "For other checks use Strimzi's JaasServerOauthValidatorCallbackHandler, which is built in, with "
    "oauth.custom.claim.check or oauth.introspection.endpoint.uri.";
constexpr std::string_view kOpenSsl = "TLS is done by the system's OpenSSL. Keys must be in JKS, PKCS12 or PEM files.";

// By a part of the key.  The first match counts.
constexpr std::pair<std::string_view, std::string_view> kRemedies[] = {
    {"authorizer.class.name",
     "Express the rules as ACLs and super.users, and switch the cluster to Kafka's StandardAuthorizer first. "
     "Rules that do not fit ACLs can be a policy for org.openpolicyagent.kafka.OpaAuthorizer, which is built in. Do "
     "not "
     "remove the key: every client could then do everything."},
    {"principal.builder.class",
     "Get the same principals from ssl.principal.mapping.rules, sasl.kerberos.principal.to.local.rules or Strimzi's "
     "oauth.username.claim, or change the ACLs and quotas to the default names."},
    {".policy.class.name",
     "The policy is no longer enforced. Express it as the rules muir.topic.min.KEY, muir.topic.max.KEY and "
     "muir.topic.fixed.KEY on Muir's controllers, and limit names with ACLs."},
    {"client.quota.callback.class",
     "The limits of the class no longer apply. Set quotas with `muir quota set`, or use "
     "io.strimzi.kafka.quotas.StaticQuotaCallback, which is built in, for rates of the whole broker and free disk "
     "space."},
    {"remote.log.",
     "Correct the setting as the message says. Muir reads only the objects of Aiven's plug-in. With another one, keep "
     "this cluster on Apache Kafka, or set remote.storage.enable=false and remote.log.delete.on.disable=true on each "
     "tiered topic, which deletes its remote data."},
    {"remote.storage.enable", "Apache Kafka ignores this key in the file of a broker."},
    {"sasl.server.callback.handler.class", kOwnValidator},
    {"jwt.validator.class", kOwnValidator},
    {"sasl.oauthbearer.", kOwnTokens},
    {"oauthbearer.sasl.", kOwnTokens},
    {"sasl.", "A node logs in to others with the user and password, or the keytab, of its JAAS settings."},
    {"ssl.", kOpenSsl},
    {"security.providers", kOpenSsl},
    {"assignors", "Muir uses its built-in assignors. Remove the class, and its name from the settings of clients."},
    {"replica.selector.class",
     "Consumers read from the leader. To read from a replica in their rack, use Kafka's RackAwareReplicaSelector."},
    {"topology.description", "Use Kafka's in-memory plug-in, or do without descriptions of topologies."},
    {"zookeeper.connect",
     "Copy the running cluster with `muir link` (docs/start/move-by-link.md). Or migrate it to KRaft with Kafka 3.9, "
     "and run this check again."},
    {"process.roles", "Name the file that the Java node was started with."},
};

constexpr KeyFamily kFamilies[] = {
    {"metric.reporters", Level::needs_change, "A reporter in this list is not built in, and is ignored.", kReporters},
    {"kafka.metrics.reporters", Level::needs_change, "A reporter in this list is not built in, and is ignored.",
     kReporters},
    {"confluent.tier.", Level::needs_change, "Muir cannot read segments in Confluent's tiered storage.",
     "Do not replace this node while a topic has tiered segments."},
    {"confluent.", Level::needs_change,
     "These are keys of Confluent Platform. Its features, such as RBAC, schema validation, audit logs and cluster "
     "links, do not exist in Muir.",
     "Make sure that nothing relies on them. Muir is tested with the data of Apache Kafka only."},
    {"group.share.enable", Level::needs_change, "As in Kafka 4.4, only the feature share.version enables share groups.",
     "If clients use share groups, run `kafka-features upgrade --feature share.version=1` first."},
    {"log.message.timestamp.difference.max.ms", Level::needs_change,
     "Kafka 4 has removed this limit on timestamps. Muir reads it from the file, but not as a stored dynamic setting.",
     "Set log.message.timestamp.after.max.ms and log.message.timestamp.before.max.ms."},
    {"log.message.downconversion.enable", Level::no_effect, "Muir always converts records for old consumers.", "None."},
    {"log.message.format.version", Level::no_effect, "Kafka 4 has removed this key.", "None."},
    {"inter.broker.protocol.version", Level::no_effect, "A KRaft node uses metadata.version instead.", "None."},
    {"zookeeper.metadata.migration.enable", Level::needs_change,
     "Muir writes nothing to ZooKeeper, and cannot take part in a migration from it.",
     "Finalize the migration to KRaft first, and remove the key."},
    {"zookeeper.", Level::no_effect, "A KRaft node does not use ZooKeeper.", "None."},
    {"cruise.control.", Level::no_effect,
     "These keys belong to the reporter of Cruise Control, which this node does not run.", "None."},
    {"rsm.config.", Level::no_effect, "Tiered storage is off, or does not need these keys in Muir.", "None."},
    {"rlmm.config.", Level::no_effect, "Tiered storage is off, or does not need these keys in Muir.", "None."},
};

}  // namespace

std::string remedy_for_key(std::string_view key) {
  for (const auto& [part, remedy] : kRemedies)
    if (key.find(part) != std::string_view::npos) return std::string(remedy);
  return "Remove the key.";
}

std::string remedy_for_mechanism(const std::string& mechanism, const ListenerKeys& listener) {
  const std::string removal =
      fmt::format("If no client uses {}, leave it out of {}.", mechanism, listener.name("sasl.enabled.mechanisms"));
  if (names_strimzi_handler(listener, mechanism)) {
    return fmt::format(
        "Correct the option of Strimzi's handler as the message says. Give Muir and this check the OAUTH_* variables "
        "of the Java process. {}",
        removal);
  }
  if (mechanism == "OAUTHBEARER") {
    return fmt::format(
        "Set sasl.oauthbearer.jwks.endpoint.url, sasl.oauthbearer.expected.issuer and "
        "sasl.oauthbearer.expected.audience. Of the JAAS options, only ssl.truststore.* are read. {}",
        removal);
  }
  return fmt::format(
      "Give the mechanism Kafka's own login module: in its sasl.jaas.config, or in the file that "
      "KAFKA_OPTS=-Djava.security.auth.login.config=FILE names for Muir and for this check. {}",
      removal);
}

std::span<const KeyFamily> key_families() { return kFamilies; }

}  // namespace muir::server::migration
