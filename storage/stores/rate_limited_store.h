#pragma once

#include <cstdint>
#include <memory>

#include "storage/stores/object_store.h"

namespace muir::storage {

// Returns a store whose uploads to `store` share a rate.  The first second's worth after a pause is not delayed.
std::shared_ptr<ObjectStore> with_upload_rate(std::shared_ptr<ObjectStore> store, std::uint64_t bytes_per_second);

}  // namespace muir::storage
