#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

#include "server/kraft/quorum/metadata_quorum.h"
#include "storage/disk/faulty_disk_testing.h"

namespace muir::simulation {

// How a node opens its metadata log.  Files are small, so that it needs snapshots soon.
server::MetadataQuorum::Params quorum_params(std::size_t machine, std::uint64_t seed);

// A disk as `muir format --initial-controllers` leaves it.
std::unique_ptr<storage::FaultyDisk> formatted_disk(std::size_t nodes, std::uint64_t seed, const Clock& clock);

}  // namespace muir::simulation
