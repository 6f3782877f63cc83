#pragma once

#include <cstdint>
#include <memory>

#include "wire/codec/message.h"
#include "wire/schema/api_key.h"

namespace muir::server {

class TenantSession;
struct TranslationState;

// Translates one request of a tenant's client, and its response.  Brokers and proxies both use it (ADR 110).
// It goes by the kinds of the fields in wire/schema, so it covers every message and version.  It refuses nothing: that
// is left to authorization, which sees the stored names.
// The translated messages have views of texts in this object, so it outlives them.  Any one thread at a time may use
// it.
class Translation {
 public:
  // For a client without a tenant: changes nothing.
  Translation() = default;
  // `session` has a tenant, and outlives this object.
  Translation(TenantSession& session, wire::ApiKey api, std::int16_t version)
      : session_(&session), api_(api), version_(version) {}

  bool is_needed() const { return session_ != nullptr; }

  // Replaces the names, ids and patterns of a request by the stored ones, and makes it unable to name anything else.
  void to_stored(const wire::MessageTable& table, void* request);

  // Replaces the stored names and ids of a response by the client's, and removes everything that is not the tenant's.
  void to_client(const wire::MessageTable& table, void* response);

  template <wire::Message Request>
  void to_stored(Request& request) {
    if (is_needed()) to_stored(Request::table(), &request);
  }
  template <wire::Message Response>
  void to_client(Response& response) {
    if (is_needed()) to_client(Response::table(), &response);
  }

 private:
  struct Delete {
    void operator()(TranslationState* state) const;
  };
  TranslationState& state();

  TenantSession* session_ = nullptr;
  wire::ApiKey api_{};
  std::int16_t version_ = 0;
  std::unique_ptr<TranslationState, Delete> state_;  // Created when it is first needed.
};

// Returns whether every field of the API's request and response has a kind that a Translation handles.  Other APIs are
// not advertised to tenants, unless the broker serves them from the tenant's own data.
bool is_translatable(wire::ApiKey api);

}  // namespace muir::server
