#pragma once

#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "storage/disk/disk.h"
#include "wire/base/result.h"
#include "wire/base/uuid.h"

namespace muir::server {

// The formatted log directories of this node.
struct StorageDirectories {
  struct Dir {
    std::string path;
    Uuid id;
    bool is_unusable = false;  // It could not be read: it is offline from the start, with an unknown id.
  };
  std::string cluster_id;
  std::vector<Dir> dirs;       // log.dirs, in their order.
  Uuid metadata_directory_id;  // The id of metadata.log.dir.
};

// Reads and checks meta.properties of every log directory, and gives an id to a directory without one.  Marks a
// directory that cannot be read as unusable; metadata.log.dir must be readable.  On failure returns an error message
// for the operator: a directory is not formatted, or belongs to another node or another cluster.
ConfigResult<StorageDirectories> open_storage_directories(storage::Disk& disk, const BrokerConfig& config);

}  // namespace muir::server
