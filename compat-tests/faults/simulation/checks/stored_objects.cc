#include "compat-tests/faults/simulation/checks/stored_objects.h"

#include <set>

#include <fmt/format.h>

#include "compat-tests/faults/simulation/system/journal.h"

namespace muir::simulation {
namespace {

constexpr Duration kObjectRemovalMax = 120s;

std::string folder_in_store(const Uuid& id, const server::TopicImage& topic) {
  return fmt::format("{}-{}", topic.name.name, id.to_string());
}

// Returns an empty text if there is none.  A fault during the check of the store at a start can leave its probe.
std::string find_orphan(const Cluster& cluster) {
  std::set<std::string> folders;
  for (const auto& [id, topic] : cluster.image->topics.by_id()) folders.insert(folder_in_store(id, *topic));
  for (const auto& [path, file] : cluster.layout.store->files()) {
    // Only the writer knows of an object that it has created after the deletion of its segment.
    if (file->late_creator != nullptr && !file->late_creator->is_running()) continue;
    if (path.starts_with("muir-clusters/") || path.find("muir-probe-") != std::string::npos) continue;
    if (!folders.contains(path.substr(0, path.find('/')))) return path;
  }
  return {};
}

}  // namespace

void check_deletion_of_objects(Cluster& cluster, Random random) {
  ClusterClient client(cluster.broker_addresses(), random.branch("client"));
  const server::MetadataImagePtr image = cluster.image;
  const std::size_t before = cluster.layout.store->files().size();
  for (const auto& [id, topic] : image->topics.by_id()) {
    if (!cluster.layout.store->find(folder_in_store(id, *topic)) || random.percent(50)) continue;
    client.insist("delete " + topic->name.name,
                  [&client, &name = topic->name.name] { return client.try_delete_topic(name); });
  }
  sleep_for(1s);
  if (!wait_until([&] { return find_orphan(cluster).empty(); }, now() + kObjectRemovalMax, 1s))
    violation("object is left", find_orphan(cluster));
  note_in_timeline(fmt::format("the store had {} objects, and has {}", before, cluster.layout.store->files().size()));
}

}  // namespace muir::simulation
