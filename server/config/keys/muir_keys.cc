#include "server/config/keys/key_table.h"

namespace muir::server {
namespace {

using enum ConfigType;
using enum Importance;
using enum Scope;
using enum Fate;

// Columns: name, type, default, rule, importance, scope, fate, note, sample, internal.
constexpr ConfigKey kMuirKeys[] = {
    {"muir.admin.allow.insecure.console", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured,
     "Whether `muir.admin.listener` serves everything on any address as it does on loopback, without TLS or without "
     "authentication. It is for a container whose port only its host or a reverse proxy reaches."},
    {"muir.admin.allow.insecure.metrics", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured,
     "Whether `muir.admin.listener` may have another address than loopback without TLS and authentication. It then "
     "serves only the metrics and the health checks. The metrics name all topics and groups."},
    {"muir.admin.billing.principals", STRING, kNull, any_value(), LOW, read_only, honoured,
     "Like `muir.admin.principals`, for client certificates with the role `billing`."},
    {"muir.admin.console.client.config", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A file with the settings of a Kafka client, with which the console connects to the cluster. It needs "
     "`muir.admin.users.file` or `muir.admin.principals`. Without a value the console is an anonymous client of this "
     "node's plaintext listener."},
    {"muir.admin.console.login.config", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A file with the settings of a Kafka client for a listener with PLAIN or SCRAM, without a password. The users of "
     "that listener may then log in to the console, and act under their own ACLs."},
    {"muir.admin.console.name", STRING, kNull, any_value(), LOW, read_only, honoured,
     "The name of the cluster on every screen of the console. Without a value the console shows the cluster's id."},
    {"muir.admin.console.schema.registry.basic.auth.user.info", PASSWORD, kNull, any_value(), LOW, read_only, honoured,
     "`USER:PASSWORD` for the console's schema registry."},
    {"muir.admin.console.schema.registry.bearer.auth.token", PASSWORD, kNull, any_value(), LOW, read_only, honoured,
     "A bearer token for the console's schema registry, instead of a password."},
    {"muir.admin.console.schema.registry.ssl.ca.location", STRING, kNull, any_value(), LOW, read_only, honoured,
     "A PEM file with the authorities of the schema registry's certificate. The default is those of the system."},
    {"muir.admin.console.schema.registry.timeout.ms", INT, "3000", at_least(1), LOW, read_only, honoured,
     "How long the console waits for one schema with its references, at each URL of the registry."},
    {"muir.admin.console.schema.registry.url", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "The URLs of a schema registry with Confluent's API, separated by commas. The console then decodes Avro, Protobuf "
     "and JSON Schema records, except for tenants."},
    {"muir.admin.console.writable", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured,
     "Whether the console and `/api/v1` may change topics, groups, users, ACLs, quotas and tenants, and write "
     "records."},
    {"muir.admin.listener", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "Where metrics, health checks and the console are served: `[http://|https://][HOST:]PORT`. The default host is "
     "127.0.0.1. Without a value nothing is served, and nothing is measured."},
    {"muir.admin.load.balancers", LIST, "", any_value(), LOW, read_only, honoured,
     "The IP addresses and networks whose connections to `muir.admin.listener` must begin with a header of the PROXY "
     "protocol. Each of them can claim to be any client."},
    {"muir.admin.metrics.partitions.enable", BOOLEAN, "true", any_value(), LOW, read_only, honoured,
     "Whether `/metrics` has series for each partition. Without them it still has the sums for topics and groups."},
    {"muir.admin.metrics.principals", STRING, kNull, any_value(), LOW, read_only, honoured,
     "Like `muir.admin.principals`, for client certificates with the role `metrics`."},
    {"muir.admin.principals", STRING, kNull, any_value(), LOW, read_only, honoured,
     "The principals of the client certificates that may use `muir.admin.listener`, separated by semicolons as in "
     "`super.users`."},
    {"muir.admin.reverse.proxies", LIST, "", any_value(), LOW, read_only, honoured,
     "The IP addresses and networks of the proxies before `muir.admin.listener` that add the client's address to "
     "`X-Forwarded-For`. Each of them can claim to be any client."},
    {"muir.admin.tenants.enable", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured,
     "Whether the SCRAM users of tenants may log in to `muir.admin.listener` as `USER@TENANT`. They see only their "
     "virtual cluster. It needs `muir.admin.users.file` or `muir.admin.principals`."},
    {"muir.admin.users.file", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A file with a line `NAME=PASSWORD` for each user who may use `muir.admin.listener` by HTTP basic "
     "authentication. `NAME:ROLE=PASSWORD` gives the role `viewer`, `billing` or `metrics` instead of `admin`."},
    {"muir.admin.viewer.principals", STRING, kNull, any_value(), LOW, read_only, honoured,
     "Like `muir.admin.principals`, for client certificates with the role `viewer`."},
    {"muir.authentication.timeout.ms", INT, "10000", at_least(0), MEDIUM, read_only, honoured,
     "How long a new connection may take for the TLS handshake and the login together. 0 sets no limit."},
    {"muir.balancer.batch.size", INT, "10", between(1, 200), LOW, read_only, honoured,
     "How many partitions the balancer copies at the same time."},
    {"muir.balancer.disk.max.percent", INT, "85", between(1, 100), LOW, read_only, honoured,
     "The balancer fills no disk beyond this percentage, and moves replicas away from a fuller one."},
    {"muir.balancer.enable", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured,
     "Whether replicas and leaders are moved until the brokers have equal shares. Of the running brokers with this "
     "setting, the one with the lowest id does it."},
    {"muir.balancer.interval.ms", INT, "300000", at_least(100), LOW, read_only, honoured,
     "How long the balancer waits before it looks at the cluster, after the start and after each plan."},
    {"muir.balancer.throttle.bytes.per.second", LONG, "52428800", at_least(1024), MEDIUM, read_only, honoured,
     "How fast each broker sends and receives the replicas that the balancer moves. It must be higher than the rate "
     "at which producers write to these partitions."},
    {"muir.balancer.tolerance.min.bytes", LONG, "67108864", at_least(0), LOW, read_only, honoured,
     "A broker whose bytes differ from its share by less than this is balanced, whatever the percentage."},
    {"muir.balancer.tolerance.percent", INT, "10", between(1, 100), LOW, read_only, honoured,
     "How far the bytes and the leaders of a broker may differ from the mean before the balancer moves anything."},
    {"muir.client.telemetry.enable", BOOLEAN, "false", any_value(), LOW, read_only, honoured,
     "Whether clients may push the metrics that subscriptions ask for (KIP-714). `muir.admin.listener` exports them."},
    {"muir.connections.close.on.removal", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured,
     "Whether a connection is closed when the password, delegation token, CA or token issuer that has admitted it is "
     "removed or replaced. Kafka keeps it. Listeners with tenants always close it, and those of controllers never. "
     "The connections of a deleted user are closed without this key."},
    {"muir.decoded.request.max.bytes", LONG, kNull, at_least(65536), MEDIUM, read_only, honoured,
     "How much memory the arrays of one request may use after decoding. Without a value it is a sixteenth of the "
     "memory that the process may have. Responses may use four times as much while they are built."},
    {"muir.decompressed.batch.max.bytes", LONG, kNull, at_least(1024), MEDIUM, read_only, honoured,
     "The largest size of all records of one compressed batch together, after decompression. Without a value it is an "
     "eighth of the memory that the process may have, at most 256 MiB, but at least `max.decompressed.message.bytes` "
     "if that is set."},
    {"muir.election.replica.wait.ms", INT, "30000", at_least(0), LOW, read_only, honoured,
     "After a crash of all in-sync replicas, how long the controller waits for a stopped replica that may have the "
     "best log."},
    {"muir.encryption.allow.old.plaintext", BOOLEAN, "true", any_value(), LOW, read_only, honoured,
     "Whether records are served that a topic of an encrypted tenant had before it was encrypted. They cannot be "
     "authenticated."},
    {"muir.encryption.key.command", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A program and its arguments, separated by spaces, that gets the name of a tenant as its last argument and prints "
     "that tenant's encryption key, or nothing if there is none. No shell is used."},
    {"muir.encryption.key.command.timeout.ms", INT, "10000", at_least(1), LOW, read_only, honoured,
     "How long `muir.encryption.key.command` may run before it is killed."},
    {"muir.encryption.key.dir", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A directory with the encryption key of each encrypted tenant, as 64 hexadecimal digits in the file `NAME.key`."},
    {"muir.encryption.key.refresh.ms", INT, "60000", at_least(100), LOW, read_only, honoured,
     "How often the broker reads the encryption keys that it uses again. A missing or wrong key is read at least every "
     "5 seconds."},
    {"muir.encryption.transit.auth.method", STRING, "token", one_of("token,approle,kubernetes"), MEDIUM, read_only,
     honoured, "How the broker gets its token for the transit engine. `token` reads it from a file."},
    {"muir.encryption.transit.auth.path", STRING, kNull, any_value(), LOW, read_only, honoured,
     "Where that method is enabled, below `/v1/` and with any namespace. The default is `auth/` and the method."},
    {"muir.encryption.transit.auth.role", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "The role id for `approle`, or the name of the role for `kubernetes`."},
    {"muir.encryption.transit.auth.secret.file", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A file with the secret id for `approle`, or with the token of the service account for `kubernetes`, where the "
     "default is that of the pod. It is read for each login."},
    {"muir.encryption.transit.ca.file", STRING, kNull, any_value(), LOW, read_only, honoured,
     "A PEM file with the authorities that may certify `muir.encryption.transit.url`, instead of the system's."},
    {"muir.encryption.transit.key.prefix", STRING, "muir-", any_value(), LOW, read_only, honoured,
     "The name of a tenant's transit key is this prefix and the name of the tenant."},
    {"muir.encryption.transit.timeout.ms", INT, "5000", at_least(1), LOW, read_only, honoured,
     "How long one request to the transit engine may take."},
    {"muir.encryption.transit.token.file", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A file with the token for the transit engine. It is read for each request."},
    {"muir.encryption.transit.url", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "The transit engine of Vault or OpenBao that wraps the keys of encrypted tenants, such as "
     "`https://vault.example.com:8200/v1/transit`."},
    {"muir.fast.failure.detection", BOOLEAN, "true", any_value(), MEDIUM, read_only, honoured,
     "Whether a node is replaced at once when its connections were reset and its listener refuses new ones. Otherwise "
     "this takes `broker.session.timeout.ms` for a broker and `controller.quorum.fetch.timeout.ms` for the active "
     "controller, as in Kafka."},
    {"muir.held.response.max.bytes", LONG, kNull, at_least(1), MEDIUM, read_only, honoured,
     "How much memory responses may use that their clients do not read. As it fills up, Fetch responses have "
     "fewer records in memory. Beyond it the connections that have waited longest are closed. Without a value it is an "
     "eighth of the memory that the process may have."},
    {"muir.links.allowed.urls", LIST, "", any_value(), LOW, read_only, honoured,
     "The token endpoints, and the token files as `file:` URLs, that the settings of a link may name."},
    {"muir.links.aws.credentials.enable", BOOLEAN, "false", any_value(), LOW, read_only, honoured,
     "Allows links to authenticate to Amazon MSK with the AWS credentials of this broker."},
    {"muir.log.remains.max.bytes", LONG, "1073741824", at_least(0), LOW, read_only, honoured,
     "The space of a broker for records that its replicas give up because their leader lacks them. 0 keeps none. If it "
     "is set, it also limits what is kept of deletions."},
    {"muir.log.remains.retention.ms", LONG, "604800000", at_least(0), LOW, read_only, honoured,
     "How long a broker keeps the records that its replicas give up."},
    {"muir.log.scrub.bytes.per.second", LONG, "4194304", at_least(0), LOW, read_only, honoured,
     "How fast a broker reads its old segments to find and repair damage. 0 turns that off."},
    {"muir.log.scrub.interval.ms", LONG, "86400000", at_least(100), LOW, read_only, honoured,
     "The pause before each round of scrubbing. A round reads the segments that have not changed for as long."},
    {"muir.metrics.listener", STRING, kNull, any_value(), LOW, read_only, honoured,
     "A port that serves only `/metrics`, without TLS and authentication, as the JMX exporter does: "
     "`http://[HOST]:PORT`. Without a host it is on all interfaces. The metrics name all topics and groups."},
    {"muir.old.clients.enable", BOOLEAN, "true", any_value(), MEDIUM, read_only, honoured,
     "Whether the request versions, the SCRAM logins and the settings are accepted that Kafka 3.9 accepts and Kafka 4 "
     "rejects. Give all nodes the same value."},
    {"muir.properties.encoding", STRING, "ISO-8859-1", one_of_ignoring_case("ISO-8859-1,UTF-8"), MEDIUM, read_only,
     honoured, "How letters in this file that are not ASCII are read. Kafka reads ISO-8859-1."},
    {"muir.proxy.protocol.listeners", LIST, "", any_value(), MEDIUM, read_only, honoured,
     "The listeners on which every connection must begin with a header of the PROXY protocol, version 1 or 2, before "
     "TLS. The address in the header is the client's for ACLs, limits, quotas and logs."},
    {"muir.proxy.protocol.timeout.ms", INT, "5000", at_least(1), LOW, read_only, honoured,
     "How long a new connection may take to send its header of the PROXY protocol."},
    {"muir.proxy.protocol.trusted.networks", LIST, "127.0.0.0/8,::1", any_value(), MEDIUM, read_only, honoured,
     "The IP addresses and networks of the load balancers that may connect to `muir.proxy.protocol.listeners`. Each of "
     "them can claim to be any client host."},
    {"muir.queued.principal.request.max.bytes", LONG, kNull, at_least(1), MEDIUM, read_only, honoured,
     "How much of `queued.max.request.bytes` the requests of one principal may use, and those of all clients together "
     "that have not logged in. Without a value it is a quarter."},
    {"muir.request.progress.timeout.ms", INT, "30000", at_least(0), MEDIUM, read_only, honoured,
     "A client that has begun to send a request has to send another 16 KiB, or the rest, within each period of this "
     "length, or its connection is closed. 0 sets no limit."},
    {"muir.response.progress.timeout.ms", INT, "360000", at_least(0), MEDIUM, read_only, honoured,
     "A client that has begun to read a response has to read another 16 KiB, or the rest, within each period of this "
     "length, or its connection is closed. The default is longer than that of `max.poll.interval.ms`, in which a "
     "consumer need not read. 0 sets no limit."},
    {"muir.sasl.plain.verifier", STRING, "none", one_of("none,saslauthd,sasldb"), MEDIUM, read_only, honoured,
     "The verifier of Cyrus SASL that checks the passwords of PLAIN users who are not in the JAAS configuration. This "
     "key and those that begin with it can be set for one listener."},
    {"muir.sasl.plain.verifier.path", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "The socket of saslauthd, such as `/run/saslauthd/mux`, or the file of sasldb. Required with a verifier."},
    {"muir.sasl.plain.verifier.probe.password", PASSWORD, kNull, any_value(), MEDIUM, read_only, honoured,
     "The password of `muir.sasl.plain.verifier.probe.user`."},
    {"muir.sasl.plain.verifier.probe.user", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "An account that the verifier accepts whenever it works. It is tried after each refusal. If it is refused too, "
     "the client is told to try again, and not that its password is wrong."},
    {"muir.sasl.plain.verifier.realm", STRING, kNull, any_value(), LOW, read_only, honoured,
     "The realm of user names without `@`. Without a value saslauthd gets none, and sasldb uses the host name."},
    {"muir.sasl.plain.verifier.service", STRING, "kafka", any_value(), LOW, read_only, honoured,
     "The service name that saslauthd gets. With PAM it names the file in `/etc/pam.d`."},
    {"muir.sasl.plain.verifier.timeout.ms", LONG, "4000", between(1, 3600000), LOW, read_only, honoured,
     "How long a login waits for the verifier before the client is told to try again. Keep it below "
     "`muir.authentication.timeout.ms` and the time-outs of saslauthd."},
    {"muir.sasl.plain.verifier.user.pattern", STRING, "[a-z0-9_][a-z0-9._-]*", any_value(), MEDIUM, read_only, honoured,
     "A regular expression for the whole of each user name that is given to the verifier. It should allow one spelling "
     "for each account: a directory may ignore case and realm, but ACLs do not."},
    {"muir.schema.registry.enable", BOOLEAN, "false", any_value(), HIGH, read_only, honoured,
     "Whether the listeners for clients also serve the HTTP API of a schema registry, and topics may ask for "
     "validation. Set it on all brokers and controllers."},
    {"muir.schema.registry.group.id", STRING, "schema-registry", any_value(), LOW, read_only, honoured,
     "The group of another registry on the topic `_schemas`. Muir does not write schemas while it has members."},
    {"muir.schema.registry.max.bytes", LONG, "268435456", between(1024, 1e12), LOW, read_only, honoured,
     "The memory for the schemas of one registry. That of a tenant is also limited to a quarter of its "
     "`max.state.bytes`."},
    {"muir.shards", INT, kNull, between(1, 1024), MEDIUM, read_only, honoured,
     "The number of threads that serve connections and partitions. Without a value it is one less than the processors "
     "that the process may use, at most one for each 256 MiB of its memory, and at least one."},
    {"muir.shards.placement", LIST, "", any_value(), LOW, read_only, honoured,
     "Puts partitions on given shards, to separate busy ones. Each entry is `topic id:partition:shard`, and shards "
     "count from 0. Other partitions are spread by a hash."},
    {"muir.shards.share.threads", BOOLEAN, "true", any_value(), LOW, read_only, honoured,
     "Whether shards with little load do each other's work instead of waking each other, and share one connection "
     "to each leader."},
    {"muir.shutdown.drain.timeout.ms", INT, "5000", at_least(0), LOW, read_only, honoured,
     "How long a node that stops, or is upgraded in place, waits for the requests in progress to end and for clients "
     "to read their responses. It closes the connections that are still busy afterwards."},
    {"muir.ssl.allow.legacy.algorithms", BOOLEAN, "true", any_value(), MEDIUM, read_only, honoured,
     "Whether TLS listeners accept what Java 17 still accepts from old clients and private authorities: certificates "
     "and TLS 1.2 handshakes signed with SHA-1, RSA keys from 1024 bits, and key exchange by DHE. Without it SHA-1 and "
     "RSA keys below 2048 bits are refused."},
    {"muir.ssl.crl.location", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A PEM file with lists of revoked client certificates, for the listeners that request certificates. It may have "
     "the prefix of a listener. A changed file is read again like a trust store, and closes the revoked connections."},
    {"muir.ssl.files.check.interval.ms", LONG, "30000", at_least(0), MEDIUM, read_only, honoured,
     "How often the broker checks whether the files of `ssl.keystore.location` and `ssl.truststore.location` have "
     "changed, and reads them again if so. 0 reads them only when settings are altered, as Kafka does."},
    {"muir.ssl.kernel.enable", BOOLEAN, "true", any_value(), LOW, read_only, honoured,
     "Whether the kernel encrypts what TLS 1.3 listeners send, if it has the module `tls`. Records then go from the "
     "page cache to the socket without a copy through the broker."},
    {"muir.ssl.named.groups", LIST, "", any_value(), LOW, read_only, honoured,
     "The groups that TLS may use for its key exchange, such as `x25519,secp256r1`. It may have the prefix of a "
     "listener. Empty allows all that OpenSSL offers."},
    {"muir.strimzi.agent.config", STRING, kNull, any_value(), LOW, read_only, honoured,
     "The settings file of Strimzi's agent. With it the node reports its state on port 8443, and on port 8080 of "
     "loopback. The image for Strimzi sets it."},
    {"muir.tenants.adopting", LIST, "", any_value(), LOW, read_only, honoured,
     "The tenants that may be created although topics with their prefix exist, as after `muir tiered restore`. They "
     "become the owners of these topics."},
    {"muir.tenants.audit.allowed", BOOLEAN, "false", any_value(), LOW, read_only, honoured,
     "Whether the audit files of tenants also have a line for each access that their ACLs allow."},
    {"muir.tenants.audit.dir", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "The directory in which each tenant gets files with its changes, denials and logins. Each process needs its own, "
     "outside of `log.dirs`. Without a value there are no such files."},
    {"muir.tenants.audit.file.max.bytes", LONG, "16777216", at_least(4096), LOW, read_only, honoured,
     "The size at which the audit file of a tenant is renamed, and a new one begins."},
    {"muir.tenants.audit.lines.per.second", INT, "100", between(1, 10000), LOW, read_only, honoured,
     "How many denials, allowed accesses, logins and failed logins each go to the audit file of one tenant in a "
     "second. Further ones are counted."},
    {"muir.tenants.audit.max.files", INT, "5", between(1, 1000), LOW, read_only, honoured,
     "How many audit files a tenant has, with the current one. The oldest is removed."},
    {"muir.tenants.listeners", LIST, "", any_value(), MEDIUM, read_only, honoured,
     "The listeners whose clients belong to tenants. A client there that no tenant admits is refused. All other "
     "listeners are the operator's. Without a value there are no tenants."},
    {"muir.tenants.usage.interval.ms", LONG, "5000", at_least(100), LOW, read_only, honoured,
     "How often the broker stores the usage figures of its tenants. `max.stored.bytes` takes effect with these "
     "figures, "
     "and a crash loses those of the last interval."},
    {"muir.tenants.usage.resolution.ms", LONG, "3600000", between(100, 86400000), LOW, read_only, honoured,
     "The time between two readings in the history of usage. Give all brokers the same value."},
    {"muir.tiered.orphan.delay.ms", LONG, "86400000", at_least(0), LOW, read_only, honoured,
     "How long a broker waits before it deletes the remote segments of a topic that it has not seen since its start."},
    {"muir.tiered.roll.ms", LONG, "3600000", at_least(1), MEDIUM, read_only, honoured,
     "The active segment of a tiered topic is closed for its upload when its first record is this old, also without an "
     "append. A lower `segment.ms` applies instead."},
    {"muir.tiered.secrets.key.file", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "A file with at least 32 random characters. Users and tenants are encrypted with it and uploaded to the tiered "
     "store, for a restore. Without it they are not uploaded."},
    {"muir.tiered.url", STRING, kNull, any_value(), MEDIUM, read_only, honoured,
     "Turns tiered storage on and names its store: `s3://BUCKET/PREFIX`, `gs://BUCKET/PREFIX`, "
     "`azure://CONTAINER/PREFIX` or `file:///PATH`. `muir config --tiered URL` prints the keys that it stands for."},
    {"muir.unauthenticated.request.max.bytes", INT, "524288", at_least(1), MEDIUM, read_only, honoured,
     "The largest request that a connection may send before its client has logged in."},
    {"muir.undelete.retention.ms", LONG, "0", at_least(0), MEDIUM, read_only, honoured,
     "How long `muir topic undelete` can undo a deletion. 0 keeps nothing. Set it on all brokers and controllers."},
};

constexpr ConfigKey kPluginKeys[] = {
    {"allow.everyone.if.no.acl.found", BOOLEAN, "false", any_value(), MEDIUM, read_only, honoured},
    {"password.encoder.secret", PASSWORD, kNull, any_value(), MEDIUM, read_only, no_meaning,
     "passwords are not encrypted in the metadata, as in every KRaft cluster"},
    {"remote.storage.enable", BOOLEAN, "false", any_value(), MEDIUM, read_only, protects,
     "it is a key of topics; remove it, and set it on each topic that is to be tiered", "true"},
    {"super.users", STRING, kNull, any_value(), MEDIUM, read_only, honoured},
};

}  // namespace

std::span<const ConfigKey> muir_keys() { return kMuirKeys; }
std::span<const ConfigKey> plugin_keys() { return kPluginKeys; }

}  // namespace muir::server
