#include "server/config/tiering/tiered_store.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "server/config/keys/key_table.h"
#include "server/config/keys/tiered_keys.h"
#include "server/config/keys/tiered_retention.h"
#include "server/config/tiering/azure_options.h"
#include "server/config/tiering/google_options.h"
#include "server/config/tiering/s3_options.h"
#include "server/config/tiering/sealed_state.h"
#include "server/config/tiering/segment_options.h"
#include "server/config/topics/topic_values.h"
#include "storage/stores/file_store.h"
#include "storage/stores/rate_limited_store.h"
#include "wire/base/uuid.h"

namespace muir::server {
namespace {

ConfigResult<> check_manager_classes(const BrokerConfig& config) {
  constexpr const char* kStorage = "remote.log.storage.manager.class.name";
  constexpr const char* kMetadata = "remote.log.metadata.manager.class.name";
  if (!config.value(kStorage))
    return invalid_config(fmt::format("Tiered storage needs muir.tiered.url or {}", kStorage));
  const std::pair<const char*, std::string_view> classes[] = {{kStorage, kAivenStorageManager},
                                                              {kMetadata, find_broker_key(kMetadata)->default_text}};
  for (const auto& [key, built_in] : classes)
    if (const std::string name = config.value(key).value_or(""); name != built_in)
      return invalid_config(fmt::format("{}={} is not supported: only {} is built in", key, name, built_in));
  return {};
}

ConfigResult<> check_metadata_topic(const BrokerConfig& config) {
  constexpr ConfigKey kKeys[] = {{"num.partitions", ConfigType::INT, kNull, at_least(1), Importance::LOW},
                                 {"replication.factor", ConfigType::SHORT, kNull, at_least(1), Importance::LOW},
                                 {"min.isr", ConfigType::SHORT, kNull, at_least(1), Importance::LOW},
                                 {"retention.ms", ConfigType::LONG, kNull, at_least(-1), Importance::LOW}};
  const std::string prefix = *config.value("remote.log.metadata.manager.impl.prefix");
  for (ConfigKey key : kKeys) {
    const auto at = config.given().find(fmt::format("{}remote.log.metadata.topic.{}", prefix, key.name));
    if (at == config.given().end()) continue;
    key.name = at->first;
    if (const auto value = parse_value(key, at->second); !value) return value.error();
  }
  return {};
}

// Apache Kafka checks these defaults at its start too, under the names of the topic keys.
ConfigResult<> check_default_retention(const BrokerConfig& config) {
  const auto defaults = KeyValues::parse(topic_keys(), topic_layers({}, config));
  if (!defaults) return defaults.error();
  for (const std::string_view unit : {"bytes", "ms"})
    if (auto checked = TieredLimits::of_topic(*defaults, unit).check_local_retention(); !checked) return checked;
  return {};
}

ConfigResult<TieredStore> described(storage::StoreResult<std::shared_ptr<storage::ObjectStore>> objects,
                                    const StoreOptions& options, std::string_view scheme, std::string_view place_key) {
  if (!objects) return invalid_config("Failed to open the tiered store: " + objects.error().message);
  const std::string prefix = options.text("key.prefix");
  return TieredStore{std::move(*objects), nullptr, prefix,
                     fmt::format("{}://{}/{}", scheme, options.text(place_key), prefix)};
}

std::string problem_of_cache(const std::string& directory) {
  if (directory.empty() || ::access((directory + "/.").c_str(), W_OK) == 0) return "";
  return fmt::format("cannot write to {}: {}", directory, last_system_error().message());
}

// Leaves `segments` null.
ConfigResult<TieredStore> open_backend(const StoreOptions& options, std::chrono::milliseconds call_timeout_max) {
  const std::string backend = options.text("storage.backend.class");
  if (const bool is_gcs = backend == kAivenGcsBackend; is_gcs || backend == kAivenS3Backend) {
    auto s3 = is_gcs ? read_gcs_options(options) : S3Options::read(options);
    if (!s3) return s3.error();
    s3->cloud.call_timeout = std::min(s3->cloud.call_timeout, call_timeout_max);
    auto store = described(storage::open_s3_store(s3->cloud, s3->s3), options, is_gcs ? "gs" : "s3",
                           is_gcs ? "storage.gcs.bucket.name" : "storage.s3.bucket.name");
    if (store) store->credentials_problem = s3->credentials_problem;
    return store;
  }
  if (backend == kAivenAzureBackend) {
    auto azure = AzureOptions::read(options);
    if (!azure) return azure.error();
    azure->cloud.call_timeout = std::min(azure->cloud.call_timeout, call_timeout_max);
    return described(storage::open_azure_store(azure->cloud, azure->sas_token), options, "azure",
                     "storage.azure.container.name");
  }
  if (!options.given.contains("storage.root")) return options.error("storage.root", "must name a directory");
  return described(storage::open_file_store(options.text("storage.root")), options, "file", "storage.root");
}

}  // namespace

bool is_tiering_enabled(const BrokerConfig& config) {
  return config.value("remote.log.storage.system.enable") == "true";
}

ConfigResult<TieredStore> open_tiered_store(const BrokerConfig& config, std::chrono::milliseconds call_timeout_max) {
  for (const auto check : {check_manager_classes, check_metadata_topic, check_default_retention})
    if (auto checked = check(config); !checked) return checked.error();
  const auto options = StoreOptions::read(config);
  if (!options) return options.error();
  const auto settings = read_object_settings(*options, config);
  if (!settings) return settings.error();
  auto store = open_backend(*options, call_timeout_max);
  if (!store) return store;
  if (constexpr const char* kRate = "upload.rate.limit.bytes.per.second"; options->given.contains(kRate))
    store->objects = storage::with_upload_rate(store->objects, options->values.int32(kRate));
  auto segments = storage::open_segment_store(store->objects, *settings);
  if (!segments) return invalid_config("Failed to open the tiered store: " + segments.error().message);
  store->segments = std::move(*segments);
  store->key_pair_id = settings->key_pair_id;
  // open_segment_store() has checked the pairs.
  store->objects = with_sealed_state(store->objects, store->key_prefix + std::string(kClusterFolders),
                                     *storage::KeyPairRing::parse(settings->key_pairs), settings->key_pair_id);
  store->cache_problem = problem_of_cache(settings->disk_cache_path);
  return store;
}

}  // namespace muir::server
