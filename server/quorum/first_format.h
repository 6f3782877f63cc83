#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/config/config_error.h"
#include "storage/disk/disk.h"
#include "wire/base/clock.h"

namespace muir::server {

// What a new cluster begins with besides the configuration.
struct NewCluster {
  std::optional<std::string> id;       // None: a random one.
  std::vector<std::string> add_scram;  // Users, as in FormatOptions.
};

// Formats the log directories of `config` before the first start of a node, as `muir format --standalone` does, for a
// new cluster.  Returns its id, or nothing if every directory is formatted already.  Blocking.
//
// A directory with data is never formatted: if any log directory holds more than `format` writes, and another one is
// not formatted, this fails and changes nothing.  A format that a crash has interrupted is completed under its cluster
// id. With controller.quorum.voters it is `muir format` without --standalone, because the voters are in the
// configuration.  A controller whose bootstrap servers are several is not formatted: if it has lost its disk, it would
// create a second quorum beside theirs.  A node without a controller needs `cluster.id`.
ConfigResult<std::optional<std::string>> format_before_first_start(storage::Disk& disk, const BrokerConfig& config,
                                                                   const Clock& clock, const NewCluster& cluster = {});

}  // namespace muir::server
