#pragma once

#include <optional>
#include <string>

#include "server/config/broker_config.h"
#include "storage/disk/disk.h"

namespace muir::server {

// A file by which a service remembers that it has had data.  Empty log directories are then a disk that is not mounted,
// or a wrong setting, and no new node.  It lies in the last folder of STATE_DIRECTORY, which systemd sets.
// All functions block.
class ServiceNote {
 public:
  // Both arguments outlive this object.  A process that is no service has no note.
  ServiceNote(storage::Disk& disk, const BrokerConfig& config);

  // Fails if the service has had data, and the directory of its metadata is not formatted.
  ConfigResult<> check_may_format() const;
  ConfigResult<> write() const;

 private:
  storage::Disk& disk_;
  const BrokerConfig& config_;
  std::optional<std::string> path_;
};

}  // namespace muir::server
