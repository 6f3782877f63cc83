#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "wire/base/bytes.h"
#include "wire/base/result.h"

namespace muir::storage {

struct StoreError {
  enum class Kind : std::uint8_t {
    unavailable,  // The store failed, did not respond in time, or the call was cancelled.  A write may still arrive.
    rejected,     // The credentials, the permissions or the bucket are wrong.
    not_found,    // The object does not exist.
    damaged,      // The bytes are not those that were written.
    no_key,       // The key for encrypted bytes is missing.
    busy,         // A limit of memory is reached.  The caller tries again later.
  };

  Kind kind = Kind::unavailable;
  std::string message;       // For the operator.  Has no secret.
  std::int64_t offset = -1;  // The first offset that is damaged in a local segment, if that is the cause.
};

template <class T = void>
using StoreResult = BasicResult<T, StoreError>;

struct ObjectInfo {
  std::string name;
  std::uint64_t size_bytes = 0;
  std::int64_t modified_ms = 0;
  bool is_archived = false;  // Its storage class or tier cannot be read at once.
};

// A bucket, a container or a directory.  Any thread but a shard may call it.  Each call blocks, retries a few times,
// and has a deadline and bounded memory.
class ObjectStore {
 public:
  // Returns the next bytes of an object, which stay valid until the next call.  An empty view is the end.
  using Source = std::function<StoreResult<ByteView>()>;

  virtual ~ObjectStore() = default;

  // Writes an object durably, and returns its size.  The object appears whole or not at all.
  virtual StoreResult<std::uint64_t> put(const std::string& name, const Source& source) = 0;
  // Writes a small object only if it does not exist.  Without the permission to list, S3 rejects a read of a missing
  // object as it rejects a forbidden one.  Only S3 is asked.
  virtual StoreResult<> create(const std::string&, ByteView) {
    return StoreError{StoreError::Kind::rejected, "the store has no conditional writes"};
  }
  // Fills `into` from `position` on.  Fails with `damaged` if the object ends before.
  virtual StoreResult<> read(const std::string& name, std::uint64_t position, MutableByteView into) = 0;
  // Returns a whole object.  Fails with `damaged` if it is larger than `bytes_max`.
  virtual StoreResult<OwnedBytes> get(const std::string& name, std::size_t bytes_max) = 0;
  // Removes an object and the remains of an unfinished put().  Succeeds if there is neither.
  virtual StoreResult<> remove(const std::string& name) = 0;
  // Visits each object whose name begins with `prefix`, in no particular order.
  virtual StoreResult<> list(const std::string& prefix, const std::function<void(const ObjectInfo&)>& visit) = 0;
  // Returns whether the bucket keeps the bytes of deleted objects.  Only S3 and Google Cloud Storage are asked.
  virtual StoreResult<bool> is_versioned() { return false; }

  // Makes running and later calls fail soon.  Does not block.
  virtual void cancel() = 0;
  // Returns whether reads are so quick that a cache and read-ahead would only cost time.
  virtual bool is_local() const = 0;
};

}  // namespace muir::storage
