#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "server/metadata/image/metadata_version.h"
#include "wire/base/bytes.h"

// Finds metadata that only a newer release can apply.  The results are messages for the operator, with the remedy.
namespace muir::server {

// Returns why this release cannot serve a cluster that has finalized `level` of `feature`.
std::optional<std::string> unsupported_level(std::string_view feature, FeatureLevel level);

// Describes the first of `records` whose frame version, type, version or metadata.version is unknown.  As in Kafka,
// only a controller also checks the levels of other features: those of a broker are checked when it registers.
std::optional<std::string> unsupported_record(std::span<const ByteView> records, bool is_controller);

}  // namespace muir::server
