#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>

#include <boost/intrusive/list.hpp>
#include <boost/smart_ptr/intrusive_ptr.hpp>

#include "server/net/limit_part.h"
#include "server/runtime/shard.h"
#include "wire/base/task.h"

namespace muir::server {

// Limits the memory that the requests of one shard's connections use: of all requests
// (`queued.max.request.bytes`) and of each principal (`muir.queued.principal.request.max.bytes`).  Bytes are charged
// when they arrive, not when the frame size announces them, so a client that announces a large request and sends
// nothing uses no memory of others.  As in Kafka, connections are read while any memory is left.  After that they are
// not read, and their peers' writes block.
// To prevent a deadlock between partly received requests, one request at a time may exceed each limit (ADR 102).
// Owner: the connections of a shard; used only on that shard, and outlives all that refer to it.
class RequestMemory final : private TurnEnd, private Timer {
 public:
  struct Limits {
    std::int64_t bytes_max = 0;            // For all requests; 0: no limit.
    std::int64_t principal_bytes_max = 0;  // For one principal; 0: no limit.
  };

  // The limits of a process, and what its shards have borrowed of them.  May be used on any thread.
  class Common {
   public:
    Common(Limits limits, std::size_t shards) : limits_(limits), shards_(shards) {}

   private:
    friend class RequestMemory;
    std::shared_ptr<LimitPart::Borrowed> borrowed_by(const std::string& principal);
    void forget_unless_used(const std::string& principal);

    const Limits limits_;
    const std::size_t shards_;
    const std::shared_ptr<LimitPart::Borrowed> borrowed_ = std::make_shared<LimitPart::Borrowed>();
    std::mutex mutex_;
    std::map<std::string, std::weak_ptr<LimitPart::Borrowed>> borrowed_by_principal_;
  };

  // The memory used by the requests of one principal.  All unauthenticated clients together count as one principal.
  class Account;
  using AccountRef = boost::intrusive_ptr<Account>;

  // The memory used by one request.  The destructor releases it.
  class Lease {
   public:
    Lease() = default;
    Lease(Lease&& other) noexcept { *this = std::move(other); }
    Lease& operator=(Lease&& other) noexcept {
      account_.swap(other.account_);
      std::swap(bytes_, other.bytes_);
      std::swap(goes_past_, other.goes_past_);
      return *this;
    }
    ~Lease();

    std::int64_t bytes() const { return bytes_; }

    // Splits off the `bytes` of a complete request from the received bytes.
    Lease split(std::int64_t bytes);

    // Charges `bytes` more than have arrived.  Does nothing if the lease has no account.
    void grow(std::int64_t bytes);

    // Returns the account of this lease, or `other` if nothing has been charged yet.
    const AccountRef& account_or(const AccountRef& other) const { return bytes_ > 0 ? account_ : other; }

   private:
    friend class RequestMemory;
    enum Bound : std::uint8_t { of_principal = 1, of_all = 2 };
    AccountRef account_;
    std::int64_t bytes_ = 0;
    std::uint8_t goes_past_ = 0;  // The limits that this request may exceed.
  };

  // `co_await Wait(memory, lease, account)` returns true when more may be read for `lease`, and false after cancel().
  class Wait : public boost::intrusive::list_base_hook<> {
   public:
    Wait(RequestMemory& memory, Lease& lease, const AccountRef& account);
    bool await_ready() const noexcept { return false; }
    void await_suspend(std::coroutine_handle<> awaiter) noexcept { awaiter_ = awaiter; }
    bool await_resume() const noexcept { return is_granted_; }
    void cancel();  // The wait ends at the end of the loop turn.

   private:
    friend class RequestMemory;
    RequestMemory& memory_;
    Lease& lease_;
    AccountRef account_;
    std::coroutine_handle<> awaiter_;
    bool is_granted_ = false;
    bool is_cancelled_ = false;
  };

  class Account : public boost::intrusive::list_base_hook<> {
   public:
    Account(RequestMemory& memory, std::string principal);
    std::int64_t used() const { return part_.used(); }

    friend void intrusive_ptr_add_ref(Account* account) { ++account->references_; }
    friend void intrusive_ptr_release(Account* account) {
      if (--account->references_ == 0) account->forget();
    }

   private:
    friend class RequestMemory;
    void forget();
    RequestMemory& memory_;
    const std::string principal_;
    std::size_t references_ = 0;
    LimitPart part_;
    bool has_joined_ = false;   // It joins the other shards when it first borrows, because that takes a lock.
    bool is_one_past_ = false;  // A request exceeds principal_bytes_max.
    boost::intrusive::list<Wait, boost::intrusive::constant_time_size<false>> waits_;
  };

  explicit RequestMemory(Limits limits) : RequestMemory(std::make_shared<Common>(limits, 1)) {}  // For the only shard.
  explicit RequestMemory(std::shared_ptr<Common> common)
      : common_(std::move(common)), all_(common_->limits_.bytes_max, common_->shards_, common_->borrowed_) {}
  RequestMemory(const RequestMemory&) = delete;
  RequestMemory& operator=(const RequestMemory&) = delete;
  ~RequestMemory() override;

  AccountRef account_of(std::string_view principal);

  // Returns whether more may be read for `lease` now.  A lease without an account belongs to `account`.  If it returns
  // false, use Wait.
  bool admits(Lease& lease, const AccountRef& account);

  // Charges `bytes` that have been read for `lease`.
  void charge(Lease& lease, const AccountRef& account, std::int64_t bytes);

  // Returns whether enough memory is left to read ahead.
  bool has_plenty() const { return all_.has_reserve_left(); }

  std::int64_t used() const { return all_.used(); }

 private:
  void release(Lease& lease);
  void end_waits_soon();
  Wait* next_grantable();
  void turn_ended() override;
  void watch_other_shards();
  void fired() override { end_waits_soon(); }

  using Accounts = boost::intrusive::list<Account, boost::intrusive::constant_time_size<false>>;
  using Waits = boost::intrusive::list<Wait, boost::intrusive::constant_time_size<false>>;

  const std::shared_ptr<Common> common_;
  LimitPart all_;
  bool is_one_past_ = false;  // A request exceeds bytes_max.
  std::map<std::string, Account*, std::less<>> accounts_;
  Accounts waiting_;  // The accounts with waiting connections, in order of their turns.
  Waits cancelled_;
  Shard* shard_ = nullptr;  // Set when the first wait has to end.
};

}  // namespace muir::server
