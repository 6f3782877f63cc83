#pragma once

#include <vector>

#include "server/proxy/client_activity.h"
#include "wire/codec/any_message.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// What one request of a listener with a link uses and writes.  Only what the broker has allowed counts.  It sees the
// messages as the broker does.  Pure.  Owner: the request.
struct RequestActivity {
  struct Write {
    std::string topic;
    std::int32_t partition = 0;
    std::int64_t count = 0;  // Zero if it is unknown.
    std::optional<WrittenRange> offsets;
    bool is_rejected = false;
  };

  static bool needs_request(wire::ApiKey api);
  static bool needs_response(wire::ApiKey api);

  // Both may run on any thread.  `version` is that of the decoded message.
  void read_request(wire::AnyMessage& request, std::int16_t version);
  void read_response(wire::AnyMessage& response, std::int16_t version);

  std::vector<ClientUse> requested;
  std::vector<ClientUse> uses;
  std::vector<Write> writes;               // Sorted.
  std::vector<std::int64_t> producer_ids;  // -1 stands for batches without one.
  std::vector<std::pair<Uuid, std::string>> topic_names;
};

// Returns the login of the first message of a SASL client.  Its user is known for PLAIN and SCRAM.
ClientUse login_in(std::string mechanism, std::string_view message);

}  // namespace muir::server
