#include "server/cli/tiered/cluster_backup.h"

#include <algorithm>
#include <sstream>

#include <fmt/format.h>

#include "server/metadata/image/metadata_changes.h"
#include "server/metadata/image/topic_rules.h"
#include "storage/objects/segment_manifest.h"
#include "wire/base/java_integer.h"

namespace muir::server {
namespace {

// Returns false if the entry is invalid.
bool add_to_backup(ClusterBackup& backup, const std::string& key, const std::string& value) {
  if (constexpr std::string_view kTenant = "tenant/"; key.starts_with(kTenant))
    backup.tenants.emplace_back(key.substr(kTenant.size()), value);
  if (key == "record") {
    MetadataChanges changes;
    return backup.image.apply(as_bytes(value), changes).has_value();
  }
  if (key != "topic" && key != "log") return true;
  std::istringstream fields(value);
  std::string id_text;
  std::int32_t number = 0;
  fields >> id_text >> number;
  const auto id = Uuid::parse(id_text);
  if (!id || number < 0 || number > ClusterBackup::kPartitionsMax) return false;
  if (ClusterBackup::Topic topic{.partitions = number}; key == "topic") {
    fields >> topic.epoch.value >> topic.name;
    return fields && number > 0 && !topic_name_problem(topic.name) && topic.epoch.value <= ClusterBackup::kEpochMax &&
           backup.topics.emplace(*id, topic).second;
  }
  Offset start, end;
  if (!(fields >> start.value >> end.value) || end < start) return false;
  ClusterBackup::Extent& known = backup.logs[{*id, PartitionId{number}}];
  known = {std::max(known.start, start), std::max(known.end, end)};
  return true;
}

// An object that is missing or damaged counts as a loss, and has no entries.
storage::StoreResult<StateEntries> load_into(ClusterBackup& backup, const TieredStore& store, const std::string& object,
                                             const storage::ChunkKey* key = nullptr) {
  const std::string name = StoreClaim{backup.lineage}.folder(store) + object;
  auto entries = StateEntries::load(*store.objects, name, key);
  if (!entries && !storage::is_lost_object(entries.error())) return entries;
  if (!entries) {
    backup.losses.push_back(entries.error().message + ".");
    return StateEntries();
  }
  for (const auto& [kind, value] : *entries)
    if (!add_to_backup(backup, kind, value)) backup.losses.push_back(fmt::format("{} has an invalid {}.", name, kind));
  return entries;
}

}  // namespace

storage::StoreResult<std::vector<ClusterBackup>> ClusterBackup::find_all(const TieredStore& store) {
  const std::string prefix = store.key_prefix + std::string(kClusterFolders);
  std::map<std::string, std::set<std::string>> folders;
  const auto listed = store.objects->list(prefix, [&](const storage::ObjectInfo& object) {
    const std::string path = object.name.substr(prefix.size());
    const std::string folder = path.substr(0, path.find('/'));
    if (folder != path && Uuid::parse(folder)) folders[folder].insert(path.substr(folder.size() + 1));
  });
  if (!listed) return listed.error();
  std::vector<ClusterBackup> all;
  for (const auto& [folder, names] : folders) {
    ClusterBackup& backup = all.emplace_back();
    backup.lineage = folder;
    backup.objects = names;
    for (const std::string& name : names) backup.chains.add(name);
    const auto implies_summary = [](const std::string& name) {
      return name == "cluster" || name.starts_with("secrets-");
    };
    if (std::ranges::none_of(names, implies_summary)) continue;
    auto loaded = load_into(backup, store, "cluster");
    if (!loaded) return loaded.error();
    backup.summary = std::move(*loaded);
  }
  return all;
}

storage::StoreResult<> ClusterBackup::load_details(const TieredStore& store, const std::string& key_file) {
  constexpr std::string_view kOffsets = "offsets-";
  for (const std::string& name : objects) {
    const auto index =
        name.starts_with(kOffsets) ? parse_java_integer<std::int32_t>(name.substr(kOffsets.size())) : std::nullopt;
    if (!index && !name.starts_with("logs-")) continue;
    auto loaded = load_into(*this, store, name);
    if (!loaded) return loaded.error();
    if (index) offsets[*index] = std::move(*loaded);
  }
  const auto owner = StateEntries::load(*store.objects, StoreClaim{lineage}.folder(store) + "owner");
  if (!owner && !storage::is_lost_object(owner.error())) return owner.error();
  if (owner && owner->text("place").empty())
    losses.emplace_back("This store was released for a move. Another one may have newer records.");
  const std::string newest = summary.text("secrets");
  const auto read = key_file.empty() ? SecretsKey() : SecretsKey::read(key_file);
  if (!read) return read.error();
  key = *read;
  if (objects.contains(key.object)) {
    if (const auto loaded = load_into(*this, store, key.object, &key.key); !loaded) return loaded.error();
    if (!newest.empty() && newest != key.object)
      losses.emplace_back("Users and tenants may be old: the last upload did not use this key.");
  } else if (newest.starts_with("secrets-")) {
    losses.emplace_back(newest == key.object
                            ? "Users and tenants are missing in the store."
                            : "Users and tenants need the old cluster's muir.tiered.secrets.key.file.");
  }
  return {};
}

}  // namespace muir::server
