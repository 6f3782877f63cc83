#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "server/client/connection/client_error.h"
#include "wire/record/batch_builder.h"

namespace muir::server {

// Converts a line of text to a record.
struct RecordLine {
  std::optional<std::string> key;            // The key of every record that has none.
  std::optional<std::string> key_delimiter;  // Its first occurrence separates key and value.
  bool empty_is_null = false;

  // Returns a record with views of `line` and this object.  The caller sets its timestamp and headers.
  wire::NewRecord read(std::string_view line) const;
};

// Parses a header: NAME=VALUE, or NAME alone for a null value.  The result has views of `text`.
ClientResult<wire::RecordHeader> read_header(std::string_view text);

}  // namespace muir::server
