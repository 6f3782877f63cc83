#pragma once

#include <algorithm>
#include <string>

#include "storage/stores/object_store.h"

namespace muir::storage {

// Rejects a name that could lead out of a directory or a bucket.  Names also come from the metadata topic.
inline StoreResult<> check_object_name(const std::string& name) {
  const std::string path = "/" + name + "/";
  if (path.ends_with("//") || path.find("/../") != std::string::npos || path.find("/./") != std::string::npos ||
      std::ranges::any_of(name, [](unsigned char letter) { return letter < ' '; })) {
    return StoreError{StoreError::Kind::rejected,
                      "the name of an object is empty, or has a control character or a part that is . or .."};
  }
  return {};
}

}  // namespace muir::storage
