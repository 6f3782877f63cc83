#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>

#include <boost/intrusive/list.hpp>

#include "server/proxy/client_activity.h"
#include "server/proxy/gate_state.h"
#include "server/runtime/shard.h"

namespace muir::server {

class UpstreamConnection;

// The facts about the clients of a listener that the driver of a link needs.
struct GateFindings {
  static constexpr std::size_t kProducerIdsMax = 50'000;
  static constexpr std::size_t kOldClientsMax = 100;
  static constexpr std::size_t kAddressesMax = 32;
  static constexpr std::chrono::hours kOldClientLifetime{1};

  void add_producer_id(std::int64_t id);  // Keeps one more than the limit, which shows the overflow.
  void add_old_client(const std::string& line, Instant seen_at);
  void add_address(const std::string& address);
  void expire(Instant now);

  std::set<std::int64_t> producer_ids;
  std::map<std::string, Instant> old_clients;
  std::set<std::string> addresses;  // The proxy's own, on its connections to brokers.
  ClientActivity activity;
};

// Holds the requests of one listener during the switch of a link, and counts its writes in flight.  A listener without
// a link has one too, because a reload can add the link.  Owner: one shard.
class SwitchGate {
  using Hook = boost::intrusive::list_base_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

 public:
  // A request that waits longer closes its connection.  The proxy cannot always see that its client has left.
  static constexpr std::chrono::minutes kWaitMax{2};
  // A write whose connection has failed counts for this long.  The broker may still have it in a queue.
  static constexpr std::chrono::seconds kDoubtTime{1};
  static constexpr std::size_t kAbandonedMax = 1024;

  class GateClient : public Hook {
   public:
    // Called when the gate begins to watch or to hold.
    virtual void account_for_silent_writes() = 0;
    // Called when the side has changed, before the waiting requests continue.
    virtual void turn() = 0;

   protected:
    ~GateClient() = default;
  };

  // A sleep that ends at the next change of the state.
  struct GateWait : Hook {
    explicit GateWait(Instant deadline) : sleep(Shard::current()->timers(), deadline) {}
    Sleep sleep;
  };

  const GateState& state() const { return state_; }
  // Resumes the waiting requests, oldest first.
  void set(GateState next);
  // Begins anew for another link, or for none.  Connections stay as they are.
  void reset(GateMode mode);

  // The destructor of the argument removes it.
  void add(GateClient& client) { clients_.push_back(client); }
  void add(GateWait& wait) { waits_.push_back(wait); }

  void begin_write() { ++writes_; }
  void end_write(bool is_resolved);
  bool is_drained() const { return writes_ == 0 && Shard::current()->clock().now() >= doubt_until_; }

  // Counts a write until the broker has handled the requests without a response that were sent on the connection.
  void prove(std::shared_ptr<UpstreamConnection> connection);
  // Takes the connection of a client that has left, and closes it when the broker has handled all its requests.
  void adopt(std::shared_ptr<UpstreamConnection> connection);
  // Closes the adopted connections, also later ones.
  void stop();

  GateFindings findings;

 private:
  template <class T>
  using List = boost::intrusive::list<T, boost::intrusive::constant_time_size<false>>;

  Task<void> settle(std::shared_ptr<UpstreamConnection> connection, bool is_abandoned);
  void close_abandoned();

  GateState state_;
  List<GateClient> clients_;
  List<GateWait> waits_;
  std::int64_t writes_ = 0;
  Instant doubt_until_{};
  std::vector<std::shared_ptr<UpstreamConnection>> abandoned_;
  bool is_stopping_ = false;
};

}  // namespace muir::server
