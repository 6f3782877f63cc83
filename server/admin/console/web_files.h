#pragma once

#include <span>
#include <string_view>

namespace muir::server {

struct WebFile {
  std::string_view name;
  std::string_view content;
};

// Returns the files of the folder web/.  cmake/embed_files.cmake generates the definition.
std::span<const WebFile> web_files();

}  // namespace muir::server
