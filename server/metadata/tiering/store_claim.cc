#include "server/metadata/tiering/store_claim.h"

#include <algorithm>

#include <sys/stat.h>

#include "server/metadata/state/state_catalog.h"
#include "storage/disk/posix_disk.h"
#include "storage/stores/file_store.h"
#include "storage/tiering/remote_records.h"

namespace muir::server {
namespace {

constexpr const char* kKnownStoreFile = "muir-tiered-store";

// Brokers may reach one bucket by different endpoints.
std::string place_of_store(const TieredStore& store) {
  return store.description.substr(store.description.find("://") + 3);
}

// They may also mount one directory in different places.  So it is a copy only if this machine has the original too.
bool is_copy_of(const std::string& place, const TieredStore& store, const std::string& lineage) {
  const std::string own = place_of_store(store), folder = std::string(kClusterFolders) + lineage;
  if (own == place || !store.objects->is_local() || !place.starts_with('/')) return own != place;
  struct stat first{}, second{};
  return ::stat((place + folder).c_str(), &first) == 0 && ::stat((own + folder).c_str(), &second) == 0 &&
         (first.st_dev != second.st_dev || first.st_ino != second.st_ino);
}

}  // namespace

StoreClaim StoreClaim::of(const Uuid& metadata_topic_id, std::string_view restored_mark) {
  const std::size_t slash = restored_mark.find('/');
  if (slash == std::string_view::npos) return {metadata_topic_id.to_string(), metadata_topic_id.to_string()};
  return {std::string(restored_mark.substr(0, slash)), std::string(restored_mark.substr(slash + 1))};
}

std::optional<StoreClaim> StoreClaim::of(const MetadataImage& image) {
  const TopicImage* const topic = image.topics.find(StoredTopicView(storage::kRemoteLogMetadataTopic));
  if (topic == nullptr) return std::nullopt;
  const ConfigMap& marks = image.configs.of({ConfigResourceType::TOPIC, std::string(kRestoredMark)});
  return of(topic->id, marks.empty() ? "" : marks.begin()->second);
}

storage::StoreResult<StoreClaim::Verdict> StoreClaim::check(const TieredStore& store) const {
  using enum storage::StoreError::Kind;
  constexpr const char* kRestored = "this cluster is restored, and another one owns the objects";
  const auto stored = StateEntries::load(*store.objects, folder(store) + "owner");
  if (!stored && stored.error().kind == damaged) return Verdict{Standing::reader, stored.error().message};
  if (!stored && stored.error().kind != not_found) return stored.error();
  if (!stored && is_restored())
    return Verdict{Standing::reader, "this cluster is restored, and the store names no owner", true};
  if (!stored) return Verdict{Standing::unmarked, "the store lacks the objects of this cluster"};
  const std::string owner = stored->text("owner"), place = stored->text("place");
  if (owner != name)
    return Verdict{Standing::reader, is_restored() ? kRestored : "a restored cluster has taken the objects over", true};
  if (place.empty())
    return Verdict{.standing = Standing::reader,
                   .reason = "the objects were released by `muir tiered release`",
                   .is_released = true};
  if (is_copy_of(place, store, lineage))
    return Verdict{Standing::reader, "the objects are a copy of those in " + place};
  return Verdict{Standing::owner};
}

storage::StoreResult<> StoreClaim::take(const TieredStore& store, bool is_released) const {
  return StateEntries{{"owner", name}, {"place", is_released ? "" : place_of_store(store)}}.store(
      *store.objects, folder(store) + "owner");
}

storage::StoreResult<> StoreClaim::take_if_unmarked(const TieredStore& store) const {
  return store.objects->create(folder(store) + "owner",
                               StateEntries{{"owner", name}, {"place", place_of_store(store)}}.encode());
}

storage::StoreResult<> remember_store(const std::string& folder, const TieredStore& store) {
  const auto files = storage::open_file_store(folder);
  auto stored = StateEntries::load(*files, kKnownStoreFile);
  StateEntries known = stored ? std::move(*stored) : StateEntries();
  if (!known.text(store.description).empty()) return {};
  known.emplace_back(store.description, "used");
  return known.store(*files, kKnownStoreFile);
}

// Apache Kafka and earlier releases leave no such file.
bool knows_store(const BrokerConfig& config, const TieredStore& store) {
  if (const auto known = StateEntries::load(*storage::open_file_store(config.metadata_log_dir), kKnownStoreFile))
    return !known->text(store.description).empty();
  storage::PosixDisk disk;
  return std::ranges::any_of(config.log_dirs, [&disk](const std::string& dir) {
    const auto names = disk.list(dir).get();
    return names && std::ranges::any_of(*names, [](const std::string& one) {
             return one.starts_with(storage::kRemoteLogMetadataTopic);
           });
  });
}

}  // namespace muir::server
