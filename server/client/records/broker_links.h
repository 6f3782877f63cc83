#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "server/client/connection/broker_client.h"
#include "server/client/connection/cluster_connection.h"
#include "wire/schema/metadata_response.h"

namespace muir::server {

// Returns when to repeat a request that began at `began` and has just failed.  The pause grows with the time that the
// failure took, so that a blocking client spends most of its time on brokers and partitions that work.
Instant next_attempt_after(Instant began);

// The connections of a producer or a consumer to its brokers.  A broker that fails gets no request for a while.
// Blocking; one thread.
class BrokerLinks {
 public:
  // The first wait for a response in a cluster of several brokers.  It doubles each time that it is too short.
  static constexpr std::chrono::milliseconds kFirstTimeout{5000};

  BrokerLinks(std::string bootstrap_servers, const Dialer& dialer)
      : cluster_(std::move(bootstrap_servers), dialer, {.timeout = BrokerClient::kTimeout}) {}

  // Sends `request`, and waits at least `timeout_min` for its response.  During the pause of a broker it returns the
  // last error at once.  The error has UNSUPPORTED_VERSION if the broker does not serve the API.
  template <class Response, class Request>
  ClientResult<operations::Received<Response>> call(const std::string& address, const Request& request,
                                                    std::chrono::milliseconds timeout_min = {}) {
    operations::Received<Response> received;
    auto frame = exchange(address, MessagePair(request, static_cast<Response&>(received)), timeout_min);
    if (!frame) return frame.error();
    received.frame = std::make_shared<const ResponseFrame>(std::move(*frame));
    links_[address].throttle = std::chrono::milliseconds(received.throttle_time_ms);
    return received;
  }

  // Requests the metadata of a topic from the broker that gave the last one, or else from any other.
  ClientResult<operations::Received<wire::MetadataResponse>> describe(const std::string& topic, bool creates_topic);

  // Returns whether the last request to this broker failed, and its pause has not been over for 30 s.
  bool has_failed_recently(const std::string& address) const;

  const std::string& last_address() const { return last_address_; }  // The receiver of the last request.
  const std::string& metadata_source() const { return metadata_source_; }
  void close_bootstrap_connection() { cluster_.disconnect(operations::kAnyBroker); }

 private:
  struct Link {
    std::chrono::milliseconds timeout = kFirstTimeout;
    std::chrono::milliseconds throttle{0};  // The broker reads no request for this long (KIP-219).
    Instant next_attempt;
    ClientError error;
  };

  ClientResult<ResponseFrame> exchange(const std::string& address, MessagePair messages,
                                       std::chrono::milliseconds timeout_min);

  operations::ClusterConnection cluster_;
  std::map<std::string, Link> links_;  // By address.
  std::vector<std::string> brokers_;   // The addresses in the last metadata.
  std::string metadata_source_;        // Empty: a bootstrap server.
  std::string last_address_;
};

}  // namespace muir::server
