#include "server/net/request_memory.h"

#include "wire/base/check.h"

namespace muir::server {

RequestMemory::Lease::~Lease() {
  if (account_) account_->memory_.release(*this);
}

// The complete request keeps the permission to exceed a limit until its response is sent; no other request gets it
// before.
RequestMemory::Lease RequestMemory::Lease::split(std::int64_t bytes) {
  CHECK(bytes <= bytes_);
  Lease part;
  part.account_ = account_;
  part.bytes_ = bytes;
  part.goes_past_ = std::exchange(goes_past_, std::uint8_t{0});
  bytes_ -= bytes;
  return part;
}

void RequestMemory::Lease::grow(std::int64_t bytes) {
  if (account_) account_->memory_.charge(*this, account_, bytes);
}

// A partly received request is queued before those that have not begun, because its completion may release the memory
// that all others wait for.
RequestMemory::Wait::Wait(RequestMemory& memory, Lease& lease, const AccountRef& account)
    : memory_(memory), lease_(lease), account_(lease.account_or(account)) {
  if (account_->waits_.empty()) memory_.waiting_.push_back(*account_);
  if (lease_.bytes_ > 0) {
    account_->waits_.push_front(*this);
  } else {
    account_->waits_.push_back(*this);
  }
  memory_.watch_other_shards();
}

void RequestMemory::Wait::cancel() {
  if (std::exchange(is_cancelled_, true)) return;
  account_->waits_.erase(account_->waits_.iterator_to(*this));
  if (account_->waits_.empty()) memory_.waiting_.erase(memory_.waiting_.iterator_to(*account_));
  memory_.cancelled_.push_back(*this);
  memory_.end_waits_soon();
}

std::shared_ptr<LimitPart::Borrowed> RequestMemory::Common::borrowed_by(const std::string& principal) {
  const std::lock_guard lock(mutex_);
  std::weak_ptr<LimitPart::Borrowed>& known = borrowed_by_principal_[principal];
  auto borrowed = known.lock();
  if (!borrowed) known = borrowed = std::make_shared<LimitPart::Borrowed>();
  return borrowed;
}

void RequestMemory::Common::forget_unless_used(const std::string& principal) {
  const std::lock_guard lock(mutex_);
  const auto known = borrowed_by_principal_.find(principal);
  if (known != borrowed_by_principal_.end() && known->second.expired()) borrowed_by_principal_.erase(known);
}

RequestMemory::Account::Account(RequestMemory& memory, std::string principal)
    : memory_(memory),
      principal_(std::move(principal)),
      part_(memory.common_->limits_.principal_bytes_max, memory.common_->shards_) {}

RequestMemory::~RequestMemory() {
  CHECK(used() == 0);
  if (shard_ != nullptr) shard_->forget(*this);
}

RequestMemory::AccountRef RequestMemory::account_of(std::string_view principal) {
  const auto found = accounts_.find(principal);
  if (found != accounts_.end()) return found->second;
  auto* const account = new Account(*this, std::string(principal));  // The last reference deletes it.
  accounts_.emplace(principal, account);
  return account;
}

void RequestMemory::Account::forget() {
  Common& common = *memory_.common_;
  const auto entry = memory_.accounts_.extract(principal_);
  const bool has_joined = has_joined_;
  delete this;
  if (has_joined) common.forget_unless_used(entry.key());
}

bool RequestMemory::admits(Lease& lease, const AccountRef& new_account) {
  Account* const account = lease.account_or(new_account).get();
  const bool has_begun = lease.bytes_ > 0;
  const auto may_exceed = [&](Lease::Bound bound, bool is_one_past) {
    return has_begun && ((lease.goes_past_ & bound) != 0 || !is_one_past);
  };
  const bool is_principals_full = account->part_.is_full();
  const bool is_all_full = all_.is_full();
  if (is_principals_full && !may_exceed(Lease::of_principal, account->is_one_past_)) return false;
  if (is_all_full && !may_exceed(Lease::of_all, is_one_past_)) return false;
  if (is_principals_full) {
    lease.goes_past_ |= Lease::of_principal;
    account->is_one_past_ = true;
  }
  if (is_all_full) {
    lease.goes_past_ |= Lease::of_all;
    is_one_past_ = true;
  }
  return true;
}

void RequestMemory::charge(Lease& lease, const AccountRef& account, std::int64_t bytes) {
  lease.account_ = lease.account_or(account);
  lease.bytes_ += bytes;
  Account& payer = *lease.account_;
  if (payer.part_.would_borrow(bytes) && !std::exchange(payer.has_joined_, true))
    payer.part_.join(common_->borrowed_by(payer.principal_));
  payer.part_.add(bytes);
  all_.add(bytes);
}

void RequestMemory::release(Lease& lease) {
  Account& account = *lease.account_;
  account.part_.add(-lease.bytes_);
  all_.add(-lease.bytes_);
  if ((lease.goes_past_ & Lease::of_principal) != 0) account.is_one_past_ = false;
  if ((lease.goes_past_ & Lease::of_all) != 0) is_one_past_ = false;
  if (!waiting_.empty()) end_waits_soon();
}

void RequestMemory::end_waits_soon() {
  shard_ = Shard::current();
  shard_->at_turn_end(*this);
}

// Returns the next wait that can end, or null.  Principals take turns; each principal's waits end in order.
RequestMemory::Wait* RequestMemory::next_grantable() {
  for (Account& account : waiting_) {
    Wait& wait = account.waits_.front();
    if (!admits(wait.lease_, wait.account_)) continue;
    waiting_.erase(waiting_.iterator_to(account));
    account.waits_.pop_front();
    if (!account.waits_.empty()) waiting_.push_back(account);
    return &wait;
  }
  return nullptr;
}

// A resumed reader charges what it reads before it waits again, so the next check sees the memory that is left.
void RequestMemory::turn_ended() {
  while (!cancelled_.empty()) {
    Wait& wait = cancelled_.front();
    cancelled_.pop_front();
    wait.awaiter_.resume();
  }
  while (Wait* const wait = next_grantable()) {
    wait->is_granted_ = true;
    wait->awaiter_.resume();
  }
  watch_other_shards();
}

// Another shard does not tell this one when it releases borrowed memory.
void RequestMemory::watch_other_shards() {
  constexpr std::chrono::milliseconds kCheckInterval{10};
  if (waiting_.empty()) return Timer::cancel();
  if (common_->shards_ > 1 && !is_armed())
    Shard::current()->timers().arm(*this, Shard::current()->clock().now() + kCheckInterval);
}

}  // namespace muir::server
