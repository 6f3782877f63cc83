#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "server/cli/bench/lane.h"
#include "server/cli/bench/target_topic.h"
#include "server/transport/api_version_table.h"
#include "server/transport/request_frame.h"
#include "wire/codec/error_code.h"
#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::compat {

// The state that all members of the group under load share.  It outlives them.
struct TargetGroup {
  std::string id;
  server::TargetTopic topic;
  server::ApiVersionTable versions;
  std::int32_t session_timeout_ms = 0;  // For classic members.  The broker sets it for the others.
};

// One member of a group.  It has no timer: the load tells it when a heartbeat is due.  What a response asks for, such
// as to join again or to confirm an assignment, it sends at once.  It has one request in flight.
// Owner: a LoadConnection.
class GroupMember : public server::Lane {
 public:
  explicit GroupMember(const TargetGroup& group) : group_(group) {}

  wire::ApiKey api_key() const final { return api_key_; }
  std::int16_t version() const final { return group_.versions.of(api_key_); }
  ByteView next_request(std::int32_t correlation_id) final;
  server::ClientResult<server::LaneProgress> take_response(ByteView body) final;
  void begin_drain() final { is_committing_ = false; }

  // Each of these three makes a request due, and needs an idle member.  A heartbeat joins the group if necessary.
  virtual void heartbeat() = 0;
  virtual void leave() = 0;
  // Commits the offsets 1, 2, 3 and so on for all its partitions, until begin_drain().
  void begin_commits();

  bool is_idle() const { return is_idle_; }
  // True if the response comes only when the other members have sent their requests too.
  virtual bool waits_for_others() const { return false; }

  // The member epoch or the generation; 0 outside the group.
  std::int32_t epoch() const { return epoch_; }
  const std::vector<std::int32_t>& partitions() const { return partitions_; }
  std::int64_t commits() const { return commits_; }
  // How often the coordinator has removed this member without its request.
  std::int64_t removals() const { return removals_; }

 protected:
  static constexpr std::int32_t kRebalanceTimeoutMs = 300'000;  // The default of max.poll.interval.ms.

  // Handles the response to a request of the subclass.
  virtual server::ClientResult<> take_group_response(ByteView body) = 0;

  template <class Request>
  void send(const Request& request) {
    api_key_ = Request::kApiKey;
    writer_.clear();
    CHECK(server::begin_request_frame(writer_, api_key_, version(), 0, "bench"));
    CHECK(encode(writer_, version(), request));
    server::finish_request_frame(writer_);
    is_idle_ = false;
    is_unsent_ = true;
  }

  // Decodes a response and passes it to `take`, which returns the error code that it cannot handle, or NONE.
  template <class Response, class Take>
  server::ClientResult<> receive(ByteView body, Take take) {
    wire::Reader reader(body);
    Response response;
    if (!decode(reader, version(), response)) return server::client_error(std::string(Response::kName) + ": malformed");
    const wire::ErrorCode error = take(response);
    if (error == wire::ErrorCode::NONE) return {};
    return server::client_error(std::string(Response::kName) + ": " + std::string(name(error)));
  }

  void forget_membership();
  void join_after_removal();

  const TargetGroup& group_;
  std::string member_id_;
  std::int32_t epoch_ = 0;
  std::vector<std::int32_t> partitions_;

 private:
  void commit();
  server::ClientResult<> take_commit_response(ByteView body);

  wire::Writer writer_;
  wire::ApiKey api_key_ = wire::ApiKey::HEARTBEAT;
  std::int64_t commits_ = 0;
  std::int64_t removals_ = 0;
  bool is_idle_ = true;
  bool is_unsent_ = false;
  bool is_committing_ = false;
};

}  // namespace muir::compat
