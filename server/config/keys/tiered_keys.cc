#include "server/config/keys/tiered_keys.h"

#include <algorithm>

#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

using enum ConfigType;
using enum Importance;
using enum Scope;
using enum Fate;

constexpr Rule kSomeText = rule(Rule::Kind::non_empty_string);
// Objects in GLACIER and DEEP_ARCHIVE cannot be read.  The remaining classes need other kinds of buckets.
constexpr std::string_view kReadableStorageClasses =
    "STANDARD,REDUCED_REDUNDANCY,STANDARD_IA,ONEZONE_IA,INTELLIGENT_TIERING,GLACIER_IR";

// Columns: name, type, default, rule, importance, scope, fate.
constexpr ConfigKey kStorageManagerKeys[] = {
    {"chunk.size", INT, "4194304", between(1, 1073741823), LOW},
    {"compression.enabled", BOOLEAN, "false", any_value(), LOW},
    {"compression.heuristic.enabled", BOOLEAN, "false", any_value(), LOW},
    {"custom.metadata.fields.include", LIST, "", list_of("REMOTE_SIZE,OBJECT_PREFIX,OBJECT_KEY"), LOW},
    {"encryption.enabled", BOOLEAN, "false", any_value(), LOW},
    {"encryption.key.pair.id", STRING, "", any_value(), LOW},
    {"encryption.key.pairs", LIST, "", any_value(), LOW},
    {"fetch.chunk.cache.class", STRING, kNull, any_value(), LOW},
    {"fetch.chunk.cache.get.timeout.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.chunk.cache.path", STRING, kNull, any_value(), LOW},
    {"fetch.chunk.cache.prefetch.max.size", INT, "134217728", at_least(0), LOW},
    {"fetch.chunk.cache.retention.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.chunk.cache.size", LONG, "-1", at_least(-1), LOW},
    {"fetch.chunk.cache.thread.pool.size", INT, "0", between(0, 1024), LOW},
    {"fetch.indexes.cache.get.timeout.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.indexes.cache.retention.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.indexes.cache.size", LONG, "-1", at_least(-1), LOW},
    {"fetch.indexes.cache.thread.pool.size", INT, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.manifest.cache.get.timeout.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.manifest.cache.retention.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.manifest.cache.size", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"fetch.manifest.cache.thread.pool.size", INT, kNull, any_value(), LOW, read_only, no_meaning},
    {"key.prefix", STRING, "", any_value(), LOW},
    {"key.prefix.mask", BOOLEAN, "false", any_value(), LOW},
    {"metrics.num.samples", INT, kNull, any_value(), LOW, read_only, no_meaning},
    {"metrics.recording.level", STRING, kNull, any_value(), LOW, read_only, no_meaning},
    {"metrics.sample.window.ms", LONG, kNull, any_value(), LOW, read_only, no_meaning},
    {"segment.format", STRING, "kafka", one_of_ignoring_case("KAFKA"), LOW},
    {"storage.aws.access.key.id", PASSWORD, kNull, any_value(), LOW},
    {"storage.aws.certificate.check.enabled", BOOLEAN, "true", any_value(), LOW},
    {"storage.aws.checksum.check.enabled", BOOLEAN, "false", any_value(), LOW},
    {"storage.aws.credentials.file", STRING, kNull, kSomeText, LOW},
    {"storage.aws.credentials.provider.class", STRING, kNull, kSomeText, LOW},
    {"storage.aws.secret.access.key", PASSWORD, kNull, any_value(), LOW},
    {"storage.aws.session.token", PASSWORD, kNull, any_value(), LOW},
    {"storage.azure.account.key", PASSWORD, kNull, any_value(), LOW},
    {"storage.azure.account.name", STRING, kNull, kSomeText, LOW},
    {"storage.azure.connection.string", PASSWORD, kNull, any_value(), LOW},
    {"storage.azure.container.name", STRING, kNull, kSomeText, LOW},
    {"storage.azure.endpoint.url", STRING, kNull, kSomeText, LOW},
    {"storage.azure.sas.token", PASSWORD, kNull, any_value(), LOW},
    {"storage.azure.upload.block.size", INT, "26214400", at_least(102400), LOW},
    {"storage.backend.class", STRING, kNull, kSomeText, LOW},
    {"storage.gcs.bucket.name", STRING, kNull, kSomeText, LOW},
    {"storage.gcs.credentials.default", BOOLEAN, "true", any_value(), LOW},
    {"storage.gcs.credentials.json", PASSWORD, kNull, any_value(), LOW},
    {"storage.gcs.credentials.path", STRING, kNull, kSomeText, LOW},
    {"storage.gcs.endpoint.url", STRING, kNull, kSomeText, LOW},
    {"storage.gcs.resumable.upload.chunk.size", INT, "26214400", at_least(262144), LOW},
    {"storage.overwrite.enabled", BOOLEAN, kNull, any_value(), LOW, read_only, no_meaning},
    {"storage.root", STRING, kNull, kSomeText, LOW},
    {"storage.s3.api.call.attempt.timeout", LONG, "300000", at_least(1), LOW},
    {"storage.s3.api.call.timeout", LONG, "600000", at_least(1), LOW},
    {"storage.s3.bucket.name", STRING, kNull, kSomeText, LOW},
    {"storage.s3.endpoint.url", STRING, kNull, kSomeText, LOW},
    {"storage.s3.legacy.md5.plugin.enabled", BOOLEAN, kNull, any_value(), LOW, read_only, no_meaning},
    {"storage.s3.multipart.upload.part.size", INT, "26214400", at_least(5242880), LOW},
    {"storage.s3.path.style.access.enabled", BOOLEAN, kNull, any_value(), LOW},
    {"storage.s3.region", STRING, kNull, kSomeText, LOW},
    {"storage.s3.sse.algorithm", STRING, "aws:kms", one_of("AES256,aws:kms,aws:kms:dsse"), LOW},
    {"storage.s3.sse.kms.key.id", STRING, kNull, kSomeText, LOW},
    {"storage.s3.storage.class", STRING, "STANDARD", one_of(kReadableStorageClasses), LOW},
    {"upload.rate.limit.bytes.per.second", INT, "1000000000", between(1048576, 1000000000), LOW},
};

}  // namespace

std::span<const ConfigKey> storage_manager_keys() { return kStorageManagerKeys; }

std::string storage_manager_prefix(const ConfigMap& given) {
  return setting_or(given, "remote.log.storage.manager.impl.prefix", "rsm.config.");
}

Fate fate_in_tiered_storage(const ConfigMap& given, std::string_view name) {
  if (to_lower(setting_or(given, "remote.log.storage.system.enable", "")) != "true") return waiting;
  if (const std::string prefix = storage_manager_prefix(given); name.starts_with(prefix)) {
    const auto* const key = std::ranges::find(kStorageManagerKeys, name.substr(prefix.size()), &ConfigKey::name);
    return key == std::end(kStorageManagerKeys) ? honoured : key->fate;  // Opening the store rejects unknown keys.
  }
  const std::string prefix = setting_or(given, "remote.log.metadata.manager.impl.prefix", "rlmm.config.");
  if (!name.starts_with(prefix)) return waiting;
  for (const char* const key : {"num.partitions", "replication.factor", "retention.ms", "min.isr"})
    if (name == prefix + "remote.log.metadata.topic." + key) return honoured;
  for (const char* const part : {".ssl.", ".sasl."})
    if (name.find(part) != std::string_view::npos) return honoured;
  return no_meaning;
}

}  // namespace muir::server
