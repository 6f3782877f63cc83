#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/coordinator/machine/effects.h"

namespace muir::server {

// Texts of any size in the topic of a link.  A new text is written beside the old one, and its last record replaces
// that.  Pure.
class LinkDocuments {
 public:
  static constexpr std::size_t kChunkBytes = 1 << 20;

  // Returns the records that replace a document.  They need not be in one batch.
  std::vector<CoordinatorRecord> records_for(const std::string& name, std::string_view text) const;

  // Applies a committed record.  Returns false if it is not that of a document.
  bool replay(ByteView key, std::optional<ByteView> value);

  std::optional<std::string> find(const std::string& name) const;

 private:
  ByteView head_of(const std::string& name) const;

  std::map<std::string, std::string> values_;  // By the key of the record.
};

}  // namespace muir::server
