#pragma once

#include <memory>
#include <string>

#include "storage/stores/object_store.h"

namespace muir::storage {

// Returns a store whose objects are the files below `root`.  Several processes may share it.
// The store never creates `root`: a missing one may be a file system that is not mounted.
std::shared_ptr<ObjectStore> open_file_store(std::string root);

}  // namespace muir::storage
