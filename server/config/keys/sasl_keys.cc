#include "server/config/keys/key_table.h"

namespace muir::server::detail {
namespace {

using enum ConfigType;
using enum Importance;
using enum Scope;
using enum Fate;

constexpr std::string_view kNoTicket = "the broker gets a ticket with its keytab when it needs one";
constexpr std::string_view kNoHandler =
    "classes other than Kafka's OAuthBearerValidatorCallbackHandler and Strimzi's OAuth handlers are not loaded; "
    "remove the key";
constexpr std::string_view kNoClass = "classes are not loaded; remove the key";

// SASL.  Columns: name, type, default, rule, importance, scope, fate, note, sample, internal.
constexpr ConfigKey kSaslKeys[] = {
    {"sasl.client.callback.handler.class", CLASS, kNull, any_value(), MEDIUM, read_only, protects, kNoClass,
     "com.example.Handler"},
    {"sasl.enabled.mechanisms", LIST, "GSSAPI", distinct_list(), MEDIUM, per_broker, honoured,
     "Muir has GSSAPI, SCRAM-SHA-256, SCRAM-SHA-512, OAUTHBEARER and PLAIN."},
    {"sasl.jaas.config", PASSWORD, kNull, any_value(), MEDIUM, per_broker, honoured,
     "Muir loads no modules, it reads the options of Kafka's own."},
    {"sasl.kerberos.kinit.cmd", STRING, "/usr/bin/kinit", any_value(), MEDIUM, per_broker, no_meaning, kNoTicket},
    {"sasl.kerberos.min.time.before.relogin", LONG, "60000", any_value(), MEDIUM, per_broker, no_meaning, kNoTicket},
    {"sasl.kerberos.principal.to.local.rules", LIST, "DEFAULT", distinct_list(), MEDIUM, per_broker, honoured,
     "Patterns with look-around or back-references are refused."},
    {"sasl.kerberos.service.name", STRING, kNull, any_value(), MEDIUM, per_broker, honoured,
     "GSSAPI needs it, here or as `serviceName` in `sasl.jaas.config`."},
    {"sasl.kerberos.ticket.renew.jitter", DOUBLE, "0.05", any_value(), MEDIUM, per_broker, no_meaning, kNoTicket},
    {"sasl.kerberos.ticket.renew.window.factor", DOUBLE, "0.8", any_value(), MEDIUM, per_broker, no_meaning, kNoTicket},
    {"sasl.login.callback.handler.class", CLASS, kNull, any_value(), MEDIUM, read_only, protects,
     "only the OAuth login handlers of Kafka and Strimzi are built in; remove the key", "com.example.Handler"},
    {"sasl.login.class", CLASS, kNull, any_value(), MEDIUM, read_only, protects, kNoClass, "com.example.Login"},
    {"sasl.login.connect.timeout.ms", INT, kNull, any_value(), LOW, read_only, honoured},
    {"sasl.login.read.timeout.ms", INT, kNull, any_value(), LOW, read_only, honoured},
    {"sasl.login.refresh.buffer.seconds", SHORT, "300", any_value(), MEDIUM, per_broker, honoured},
    {"sasl.login.refresh.min.period.seconds", SHORT, "60", any_value(), MEDIUM, per_broker, honoured},
    {"sasl.login.refresh.window.factor", DOUBLE, "0.8", any_value(), MEDIUM, per_broker, honoured},
    {"sasl.login.refresh.window.jitter", DOUBLE, "0.05", any_value(), MEDIUM, per_broker, honoured},
    {"sasl.login.retry.backoff.max.ms", LONG, "10000", any_value(), LOW, read_only, honoured},
    {"sasl.login.retry.backoff.ms", LONG, "100", any_value(), LOW, read_only, honoured},
    {"sasl.mechanism.inter.broker.protocol", STRING, "GSSAPI", any_value(), MEDIUM, per_broker, honoured},
    {"sasl.server.callback.handler.class", CLASS, kNull, any_value(), MEDIUM, read_only, protects, kNoHandler,
     "com.example.Handler"},
    {"sasl.server.max.receive.size", INT, "524288", any_value(), MEDIUM, read_only, honoured},
};

}  // namespace

std::span<const ConfigKey> sasl_keys() { return kSaslKeys; }

}  // namespace muir::server::detail
