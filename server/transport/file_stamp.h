#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "auth/tls/base/tls_settings.h"

namespace muir::server {

// Identifies the version of a file, to detect a change without reading the file again.
struct FileStamp {
  std::string path;
  std::int64_t modified_ns = -1;  // -1: stat() failed.
  std::uint64_t inode = 0;
  std::int64_t size_bytes = 0;

  bool operator==(const FileStamp&) const = default;
};

// Returns the current stamps of the key store and trust store files that `settings` name.
std::vector<FileStamp> stamps_of(const auth::TlsSettings& settings);

}  // namespace muir::server
