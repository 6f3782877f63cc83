#pragma once

#include <cstdint>
#include <filesystem>
#include <limits>
#include <string>

#include "server/cli/dump/record_decoders.h"

namespace muir::server {

// What to print.  Each member has the name of its flag in kafka-dump-log.
struct DumpOptions {
  bool deep_iteration = false;
  bool print_data_log = false;
  bool skip_record_metadata = false;
  bool verify_index_only = false;
  bool index_sanity_check = false;
  std::int32_t max_bytes = std::numeric_limits<std::int32_t>::max();
  std::int32_t max_message_size = 5 << 20;
  RecordDecoders decoders;
};

// What is inconsistent in the files, in the lines that kafka-dump-log prints at its end.
struct DumpFindings {
  std::string index_mismatches;
  std::string timestamp_mismatches;
  std::string timestamps_out_of_order;
  std::string offsets_not_found;
  std::string offset_gaps;
};

// One file to print on standard output.  The functions below fail if it cannot be read to its end.
struct FileDump {
  std::filesystem::path path;
  const DumpOptions& options;
  DumpFindings& findings;

  // Returns the offset in the name of the file.
  DumpResult<std::int64_t> base_offset() const;
};

DumpResult<> dump_segment(const FileDump& dump);
DumpResult<> dump_metadata_snapshot(const FileDump& dump);
DumpResult<> dump_offset_index(const FileDump& dump);
DumpResult<> dump_time_index(const FileDump& dump);
DumpResult<> dump_transaction_index(const FileDump& dump);
DumpResult<> dump_producer_snapshot(const FileDump& dump);

}  // namespace muir::server
