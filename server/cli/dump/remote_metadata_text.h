#pragma once

#include <string>

#include "wire/record/record.h"

namespace muir::server {

// Returns what kafka-dump-log prints for a record of __remote_log_metadata (KIP-1057).
std::string remote_metadata_text(const wire::RecordView& record);

}  // namespace muir::server
