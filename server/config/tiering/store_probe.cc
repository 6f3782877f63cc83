#include <fmt/format.h>

#include "server/config/tiering/tiered_store.h"
#include "server/runtime/log.h"

namespace muir::server {
namespace {

constexpr std::chrono::seconds kProbeCallTimeout{5};
constexpr std::size_t kProbeBytesMax = 1000;

storage::StoreError probe_failure(std::string_view action, const storage::StoreError& error) {
  return {error.kind, fmt::format("failed to {} an object: {}", action, error.message)};
}

// A broker needs no list.  But it has to learn that the store has no owner yet, or to become one conditionally.
storage::StoreResult<> try_missing_object(const TieredStore& store, const std::string& name) {
  using enum storage::StoreError::Kind;
  if (const auto read = store.objects->get(name, kProbeBytesMax); !read && read.error().kind == rejected) {
    auto created = store.objects->create(name, muir::as_bytes(name));
    if (created) created = store.objects->remove(name);
    if (!created)
      return storage::StoreError{
          created.error().kind,
          fmt::format(
              "allow it to list the bucket (s3:ListBucket), because it reports a missing object as forbidden, and {}",
              created.error().message)};
  }
  const auto listed = store.objects->list(name, [](const storage::ObjectInfo&) {});
  if (!listed && listed.error().kind == rejected)
    log_warn("`muir tiered check` and `muir tiered restore` need the permission to list the bucket (s3:ListBucket)",
             field("error", listed.error().message));
  return {};
}

storage::StoreResult<> write_read_and_delete(const TieredStore& store) {
  const std::string content = "muir-probe-" + Uuid::random().to_string();
  const std::string name = store.key_prefix + content;
  ByteView rest = muir::as_bytes(content);
  const auto written = store.objects->put(name, [&] { return std::exchange(rest, {}); });
  if (!written) return probe_failure("write", written.error());
  OwnedBytes range(content.size() - 1);
  const auto read = store.objects->read(name, 1, range);
  const auto removed = store.objects->remove(name);
  if (!read) return probe_failure("read", read.error());
  if (as_text(range) != content.substr(1))
    return probe_failure("read", {storage::StoreError::Kind::damaged, "the bytes are not those that were written"});
  if (!removed) return probe_failure("delete", removed.error());
  return try_missing_object(store, name);
}

}  // namespace

ConfigResult<std::string> probe_tiered_store(const BrokerConfig& config) {
  const auto store = open_tiered_store(config, kProbeCallTimeout);
  if (!store) return store.error();
  const auto probed = write_read_and_delete(*store);
  if (probed) return std::string();
  const storage::StoreError& error = probed.error();
  if (error.kind == storage::StoreError::Kind::unavailable) return error.message;
  return invalid_config(fmt::format("The tiered store {} cannot be used: {}", store->description, error.message));
}

}  // namespace muir::server
