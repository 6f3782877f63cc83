#include "compat-tests/faults/simulation/formatted_disk.h"

#include <string>
#include <vector>

#include "compat-tests/faults/simulation/cluster.h"
#include "server/kraft/quorum/snapshot_file.h"

namespace muir::simulation {
namespace {

constexpr const char* kDirectory = "/data/__cluster_metadata-0";

storage::Voter voter_of(std::size_t machine) {
  return {{node_of(machine), Uuid::from_halves(1, machine + 1)}, {{"CONTROLLER", "host", 9093}}, {0, 1}};
}

}  // namespace

server::MetadataQuorum::Params quorum_params(std::size_t machine, std::uint64_t seed) {
  server::MetadataQuorum::Params params;
  params.log.directory = kDirectory;
  params.log.segment_bytes = 4000;
  params.log.max_retention_bytes = 8000;
  params.log.max_record_bytes_between_snapshots = 6000;
  params.quorum.local = voter_of(machine).key;
  params.quorum.local_endpoints = voter_of(machine).endpoints;
  params.quorum.seed = seed;
  return params;
}

std::unique_ptr<storage::FaultyDisk> formatted_disk(std::size_t nodes, std::uint64_t seed, const Clock& clock) {
  auto disk = std::make_unique<storage::FaultyDisk>(seed, clock);
  std::vector<storage::Voter> voters;
  voters.reserve(nodes);
  for (std::size_t i = 0; i < nodes; ++i) voters.push_back(voter_of(i));
  const server::Snapshot snapshot{clock.wall_ms(), std::int16_t{1}, storage::VoterSet(std::move(voters)), {}};
  OwnedBytes bytes;
  for (const auto& batch : *server::build_snapshot(snapshot, storage::kBootstrapSnapshotId, clock.wall_ms()))
    bytes.insert(bytes.end(), batch.begin(), batch.end());
  disk->put(std::string(kDirectory) + "/" + server::snapshot_file_name(storage::kBootstrapSnapshotId),
            std::move(bytes));
  return disk;
}

}  // namespace muir::simulation
