#pragma once

#include "server/config/container/container_files.h"

namespace muir::server {

// Files with these texts by path, and no others.
inline ContainerFiles fake_files(const ConfigMap& texts = {}) {
  return {[texts](const std::string& path) { return texts.contains(path); },
          [texts](const std::string& path) -> FileText {
            const auto at = texts.find(path);
            if (at == texts.end()) return FileError{path + ": No such file"};
            return FileText(at->second);
          }};
}

}  // namespace muir::server
