#pragma once

#include <string_view>

namespace muir::server {

// Returns whether a file in a log directory can hold credentials.  SCRAM keys, delegation tokens and passwords of
// dynamic settings are records of the metadata log.  They are in its segments, in its snapshots, and in
// `bootstrap.checkpoint`, where `format --add-scram` writes them.  Temporary files of the same names count too.
bool holds_credentials(std::string_view path);

}  // namespace muir::server
