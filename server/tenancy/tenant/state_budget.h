#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>

// The memory that a broker holds for a tenant: docs/features/tenant-limits.md.
namespace muir::server {

class Tenant;
struct TenantLimits;
struct TenantUsage;

inline constexpr std::int64_t kStateBytesDefaultMin = std::int64_t{8} << 20;

// Returns max.state.bytes, or its default, which follows from the other limits and the memory of this process.
std::int64_t state_bytes_max(const TenantLimits& limits);
// Returns what this broker admits of it now.  See TenantLimits::stands_in.
std::int64_t state_bytes_here(const TenantLimits& limits);

// The purpose of more state.  Each value is the percentage of max.state.bytes up to which it is admitted.
enum class StateUse : std::uint8_t {
  cache = 50,          // Clients also work without it.
  creation = 100,      // A new group, transactional id or producer.
  growth = 125,        // An existing one needs more.
  small_growth = 150,  // The same for a small one, which a large one must not block.
};

// Returns whether a tenant whose state_bytes_here() is `bytes_max` may have `bytes` more.  Its producers count up to
// three quarters of that, because the idle ones are about to be removed.
bool has_room_for_state(const TenantUsage& usage, std::int64_t bytes_max, std::int64_t bytes, StateUse use);

// Returns whether it may have so many more producers of one partition each.  Other state leaves them a quarter.
bool has_room_for_producers(const Tenant& tenant, std::size_t count, StateUse use = StateUse::creation);

// Counts the memory of one object in the state of a tenant, until it is destroyed.  One thread at a time uses it.
class StateCharge {
 public:
  StateCharge() = default;
  StateCharge(StateCharge&& other) noexcept;
  StateCharge& operator=(StateCharge&& other) noexcept;
  ~StateCharge() { set(0); }

  // Changes the size, unless it grows and the tenant has no room.  Without a tenant it counts nothing and succeeds.
  bool try_set(const Tenant* tenant, std::size_t bytes, StateUse use);

  // Changes the size for the tenant of the last try_set(), also beyond its limit.
  void set(std::size_t bytes);

 private:
  std::shared_ptr<TenantUsage> usage_;
  std::int64_t bytes_ = 0;
};

}  // namespace muir::server
