#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "server/request/request_context.h"
#include "wire/base/bytes.h"
#include "wire/base/task.h"
#include "wire/schema/api_key.h"

namespace muir::server {

// The second half of a request.  Returns the response, or the reason why the connection must close.
using PendingResponse = Task<Result<EncodedResponse>>;

// The listeners on which an API is served.
enum class Listeners { broker, controller, all };

// One API that this process serves.  Defined in the file of its handler.
struct Api {
  wire::ApiKey key;
  std::int16_t version_min;  // As Kafka 4 advertises and accepts them.
  std::int16_t version_max;
  Listeners listeners;
  bool before_authentication = false;  // Served before the client has authenticated.
  bool has_unstable_version = false;  // The version after version_max is served if unstable.api.versions.enable is set.

  // Decodes the body and does the part that must not overlap with later requests of the connection.  The request's
  // frame and context outlive the PendingResponse.
  Task<Result<PendingResponse>> (*begin)(RequestContext& ctx, ByteView body) = nullptr;
  // The same for the versions below version_min, on the listeners of a broker.  Null if those are not served.
  Task<Result<PendingResponse>> (*begin_old)(RequestContext& ctx, ByteView body) = nullptr;

  bool is_on_broker() const { return listeners != Listeners::controller; }
  bool is_on_controller() const { return listeners != Listeners::broker; }
  bool is_served_on(const Session& session) const {
    return session.is_controller_listener ? is_on_controller() : is_on_broker();
  }
  std::int16_t oldest_version_on(const Session& session) const {
    return begin_old != nullptr && !session.is_controller_listener ? std::int16_t{0} : version_min;
  }
};

// All APIs of a process, in the order of their keys.
class ApiTable {
 public:
  explicit ApiTable(std::vector<Api> apis, bool with_unstable_versions = false);

  std::span<const Api> all() const { return apis_; }

  // Returns the API with this key, or null if it is not served.
  const Api* find(std::int16_t key) const;

 private:
  std::vector<Api> apis_;
};

}  // namespace muir::server
