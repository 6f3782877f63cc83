#include "server/request/authorizers/opa_messages.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/config/files/config_text.h"
#include "server/request/request_context.h"
#include "wire/codec/json_members.h"
#include "wire/schema/registry.h"

namespace muir::server {

namespace json = boost::json;

std::string opa_query(RequestContext& ctx, const OpaAction& action) {
  const Session& session = ctx.session();
  const auto header_version = wire::request_header_version(ctx.api_key, ctx.api_version);
  const json::object header{{"clientId", ctx.client_id},
                            {"correlationId", ctx.correlation_id},
                            {"requestApiKey", static_cast<int>(ctx.api_key)},
                            {"requestApiVersion", ctx.api_version}};
  const json::object pattern{{"resourceType", auth::name(action.resource.type)},
                             {"name", action.resource.name},
                             {"patternType", auth::name(action.pattern)},
                             {"unknown", false}};
  json::object query;
  json::object& input = query["input"].emplace_object();
  input["requestContext"] = json::object{
      {"clientAddress", "/" + session.client_host},
      {"clientInformation", json::object{{"softwareName", session.client_software_name},
                                         {"softwareVersion", session.client_software_version}}},
      {"connectionId", fmt::format(":{}-{}-{}", session.local_port, session.client(), session.connection_id)},
      {"header", json::object{{"name", header}, {"headerVersion", header_version ? *header_version : 0}}},
      {"listenerName", session.listener_name},
      {"principal", json::object{{"principalType", session.principal.type}, {"name", session.principal.name}}},
      {"securityProtocol", to_text(session.security_protocol)}};
  input["action"] = json::object{{"resourcePattern", pattern},
                                 {"operation", auth::name(action.operation)},
                                 {"resourceReferenceCount", action.pattern == auth::PatternType::LITERAL ? 1 : 0},
                                 {"logIfAllowed", true},
                                 {"logIfDenied", true}};
  return json::serialize(query);
}

OpaResult opa_result(std::string_view body) {
  if (trim(body).empty()) return OpaResult::undefined;
  boost::system::error_code error;
  const json::value document = json::parse(body, error);
  if (error) return OpaResult::not_json;
  const json::value* const result = json_members::find(document, "result");
  if (result == nullptr) return OpaResult::undefined;
  // The plug-in also converts strings and integers.
  const bool is_allowed = *result == true || (result->is_string() && trim(result->get_string()) == "true") ||
                          (result->is_int64() && result->get_int64() != 0);
  return is_allowed ? OpaResult::allowed : OpaResult::denied;
}

}  // namespace muir::server
