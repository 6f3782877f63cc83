#include "server/config/tiering/segment_options.h"

#include <algorithm>

#include <fmt/format.h>

#include "server/config/machine/memory_share.h"
#include "storage/stores/object_name.h"
#include "wire/base/read_file.h"

namespace muir::server {
namespace {

ConfigResult<> read_key_pairs(const StoreOptions& options, storage::ObjectSettings& settings) {
  const bool encrypts = options.values.boolean("encryption.enabled");
  if (options.given.contains("encryption.key.pair.id") && !options.given.contains("encryption.enabled"))
    return options.error("encryption.enabled", "must be true or false, because encryption.key.pair.id is set");
  for (const std::string& id : options.values.list("encryption.key.pairs")) {
    const std::string stem = "encryption.key.pairs." + id;
    const auto public_key = read_named_file(options.text(stem + ".public.key.file"));
    const auto private_key = read_named_file(options.text(stem + ".private.key.file"));
    // Without encryption the plug-in ignores these keys.  Pairs that exist still serve older segments.
    if (public_key && private_key) {
      settings.key_pairs[id] = {*public_key, *private_key};
    } else if (encrypts) {
      return options.error(stem + (public_key ? ".private.key.file" : ".public.key.file"),
                           "must name a PEM file: " + (public_key ? private_key : public_key).error().message);
    }
  }
  if (!encrypts) return {};
  settings.key_pair_id = options.text("encryption.key.pair.id");
  if (!settings.key_pair_id.empty() && settings.key_pairs.contains(settings.key_pair_id)) return {};
  return options.error("encryption.key.pair.id", "must be one of encryption.key.pairs");
}

ConfigResult<> read_caches(const StoreOptions& options, const BrokerConfig& config, storage::ObjectSettings& settings) {
  const std::string package = "io.aiven.kafka.tieredstorage.fetch.cache.";
  const std::string cache = options.text("fetch.chunk.cache.class");
  const bool is_on_disk = cache == package + "DiskChunkCache";
  if (!cache.empty() && !is_on_disk && cache != package + "MemoryChunkCache")
    return options.error("fetch.chunk.cache.class",
                         fmt::format("must be {0}MemoryChunkCache or {0}DiskChunkCache", package));
  const auto memory = static_cast<std::size_t>(memory_of_this_process());
  settings.chunk_cache_bytes = std::min(settings.chunk_cache_bytes, memory / 8);
  settings.returned_bytes_max = std::min(settings.returned_bytes_max, memory / 8);
  settings.index_cache_bytes = std::min({settings.index_cache_bytes, memory / 16,
                                         std::stoul(*config.value("remote.log.index.file.cache.total.size.bytes"))});
  const KeyValues& values = options.values;
  if (is_on_disk) settings.disk_cache_path = options.text("fetch.chunk.cache.path");
  if (const auto size = values.int64("fetch.chunk.cache.size"); size >= 0)
    (is_on_disk ? settings.disk_cache_bytes : settings.chunk_cache_bytes) = size;
  if (const auto size = values.int64("fetch.indexes.cache.size"); size >= 0) settings.index_cache_bytes = size;
  if (const auto count = values.int32("fetch.chunk.cache.thread.pool.size"); count > 0)
    settings.read_ahead_threads = count;
  settings.read_ahead_bytes = values.int32("fetch.chunk.cache.prefetch.max.size");
  return {};
}

}  // namespace

ConfigResult<storage::ObjectSettings> read_object_settings(const StoreOptions& options, const BrokerConfig& config) {
  const KeyValues& values = options.values;
  storage::ObjectSettings settings;
  settings.key_prefix = options.text("key.prefix");
  if (const auto valid = storage::check_object_name(settings.key_prefix + "topic"); !valid)
    return options.error("key.prefix", "is invalid: " + valid.error().message);
  settings.chunk_bytes = values.int32("chunk.size");
  settings.compresses = values.boolean("compression.enabled");
  settings.skips_compressed_segments = values.boolean("compression.heuristic.enabled");
  if (settings.skips_compressed_segments && !settings.compresses)
    return options.error("compression.heuristic.enabled", "needs compression.enabled=true");
  const auto& fields = values.list("custom.metadata.fields.include");
  settings.includes_remote_size = std::ranges::count(fields, "REMOTE_SIZE") > 0;
  settings.includes_object_prefix = std::ranges::count(fields, "OBJECT_PREFIX") > 0;
  settings.includes_object_key = std::ranges::count(fields, "OBJECT_KEY") > 0;
  settings.custom_metadata_bytes_max = std::stoul(*config.value("remote.log.metadata.custom.metadata.max.bytes"));
  if (auto keys = read_key_pairs(options, settings); !keys) return keys.error();
  if (auto caches = read_caches(options, config, settings); !caches) return caches.error();
  return settings;
}

}  // namespace muir::server
