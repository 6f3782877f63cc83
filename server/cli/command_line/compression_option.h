#pragma once

#include <map>
#include <string>

#include "server/cli/command_line/command_line.h"
#include "wire/record/compression_type.h"

namespace muir::server {

// Returns the values of Kafka's compression.type.
inline std::map<std::string, wire::CompressionType> compression_names() {
  using enum wire::CompressionType;
  return {{"none", none}, {"gzip", gzip}, {"snappy", snappy}, {"lz4", lz4}, {"zstd", zstd}};
}

// Adds the option -z.  `compression` is a wire::CompressionType, or an optional one.
template <class Variable>
void add_compression_option(const Command& command, Variable& compression) {
  command.add_choice<wire::CompressionType>("-z,--compression", compression, compression_names(),
                                            "{none,gzip,snappy,lz4,zstd}", "Codec; default: none");
}

}  // namespace muir::server
