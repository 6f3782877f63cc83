#pragma once

#include <optional>
#include <string>
#include <vector>

#include "server/config/broker_config.h"
#include "server/config/files/config_error.h"
#include "storage/disk/disk.h"
#include "wire/base/clock.h"

namespace muir::server {

// What the first format of a node needs besides the configuration.
struct NewCluster {
  std::optional<std::string> id;
  std::vector<std::string> add_scram;              // Users, as in FormatOptions.
  std::optional<std::string> initial_controllers;  // As in FormatOptions.  Ignored with controller.quorum.voters.
  std::optional<std::string> default_id;           // Takes the place of `id`, with controller.quorum.voters only.
  bool has_default_quorum = false;                 // The settings of the quorum are Muir's own for a single node.
};

// What format_before_first_start() has done.
struct FirstFormat {
  std::string cluster_id;
  bool is_only_node = false;  // The node has founded a cluster by itself.
  bool must_join = false;     // It is a controller that needs a quorum of others.
};

// Formats the log directories of `config` before the first start of a node.  Returns nothing if every directory is
// formatted already.  Blocking.
//
// The node founds a cluster, with a random id if none is given, only if its settings allow no other node: it is a
// broker and a controller, and they name no controller but itself.  Every other node needs the id of its cluster.  A
// controller becomes a voter only if the settings or `cluster` say who the voters are.  Otherwise it joins the quorum
// of its bootstrap servers, or this fails and says what is missing: after the loss of its disk, it must not create a
// second quorum beside that of the others.
//
// A directory with data is never formatted: if any log directory holds more than `format` writes, and another one is
// not formatted, this fails and changes nothing.  A format that a crash has interrupted is completed under its cluster
// id.
ConfigResult<std::optional<FirstFormat>> format_before_first_start(storage::Disk& disk, const BrokerConfig& config,
                                                                   const Clock& clock, const NewCluster& cluster = {});

// Returns why a format of the unformatted directories could hide records, and what to do instead.  Blocking.
std::optional<std::string> why_not_to_format(storage::Disk& disk, const BrokerConfig& config);

// Returns what to do about an unformatted directory of this node: how to format it, if that is safe.  Blocking.
std::string advice_to_format(storage::Disk& disk, const BrokerConfig& config);

}  // namespace muir::server
