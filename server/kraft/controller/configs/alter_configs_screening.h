#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "server/errors/api_error.h"
#include "server/kraft/controller/configs/alter_config_resource.h"
#include "server/kraft/controller/state/decision.h"
#include "wire/base/ids.h"
#include "wire/schema/alter_configs_request.h"
#include "wire/schema/alter_configs_response.h"
#include "wire/schema/incremental_alter_configs_request.h"
#include "wire/schema/incremental_alter_configs_response.h"

// What a broker answers of an (Incremental)AlterConfigs by itself, before the rest goes to the controller.  Kafka has
// these two halves, and their checks and sentences differ.
namespace muir::server {

// Whether this broker could work with the settings that the operations lead to; only it can tell.
using BrokerCheck = std::function<std::optional<ApiError>(const ConfigResource&, const ConfigOperations&)>;

// Whether the client may alter the settings of brokers.  Asked first, so that no other check tells a client that may
// not what the settings are.
using BrokerPermission = std::function<bool()>;

// Changes the levels of this broker's loggers, which no controller knows of.  Only IncrementalAlterConfigs can.
using LoggerChange = std::function<ApiError(const wire::IncrementalAlterConfigsRequest::AlterConfigsResource&)>;

// The request less what is answered, and the answers, one place a resource of the request.
template <class Request>
struct Screened {
  Request remaining;
  std::vector<std::optional<ApiError>> answers;
};

// Screens one request in steps of a microsecond or so, between which its caller may do other things.  A check of broker
// settings takes some 200.  `Request` is an (Incremental)AlterConfigsRequest; AlterConfigs has no `change_loggers`.
template <class Request>
class Screening {
 public:
  // `request` outlives it.
  Screening(const Request& request, NodeId this_node, BrokerPermission may_alter_brokers, BrokerCheck check,
            LoggerChange change_loggers = {});

  // False when nothing is left to do.
  bool take_step();
  Screened<Request> take() { return std::move(screened_); }

 private:
  using Resource = typename decltype(Request::resources)::value_type;

  std::optional<ApiError> answer_of(const Resource& resource) const;
  std::optional<ApiError> answer_of_loggers(const Resource& resource) const;

  const Request& request_;
  const NodeId this_node_;
  const BrokerPermission may_alter_brokers_;
  const BrokerCheck check_;
  const LoggerChange change_loggers_;
  std::map<std::pair<std::int8_t, std::string_view>, int> count_;  // By resource: none may appear twice.
  std::size_t counted_ = 0;
  Screened<Request> screened_;
};

extern template class Screening<wire::IncrementalAlterConfigsRequest>;
extern template class Screening<wire::AlterConfigsRequest>;

// Answers what was to be done to this node's own settings with `problem` after all.
void refuse_own(Screened<wire::IncrementalAlterConfigsRequest>& screened,
                const wire::IncrementalAlterConfigsRequest& request, NodeId this_node, const ApiError& problem);
void refuse_own(Screened<wire::AlterConfigsRequest>& screened, const wire::AlterConfigsRequest& request,
                NodeId this_node, const ApiError& problem);

// Both halves in the order of the request.  Strings view the request, `controller` and `texts`.
wire::IncrementalAlterConfigsResponse reassemble(const wire::IncrementalAlterConfigsRequest& request,
                                                 const std::vector<std::optional<ApiError>>& answers,
                                                 const wire::IncrementalAlterConfigsResponse& controller,
                                                 KeptTexts& texts);
wire::AlterConfigsResponse reassemble(const wire::AlterConfigsRequest& request,
                                      const std::vector<std::optional<ApiError>>& answers,
                                      const wire::AlterConfigsResponse& controller, KeptTexts& texts);

}  // namespace muir::server
