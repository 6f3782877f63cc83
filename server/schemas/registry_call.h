#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe/class.hpp>

namespace muir::server {

inline constexpr std::string_view kRegistryContent = "application/vnd.schemaregistry.v1+json";
inline constexpr std::string_view kRegistryVerb = "registry";  // The private call that carries a RegistryCall.

// One request of Confluent's REST API.  It travels by HTTP, or in a private call.
struct RegistryCall {
  std::string method = "GET";
  std::vector<std::string> path;  // The decoded segments.
  std::map<std::string, std::string, std::less<>> query;
  std::string body;
  // If this is the prefix of a tenant's stored names, the operator reads the registry of that tenant.  HTTP has none.
  std::string prefix{};
};
BOOST_DESCRIBE_STRUCT(RegistryCall, (), (method, path, query, body, prefix))

struct RegistryReply {
  int status = 200;
  std::string body;
};
BOOST_DESCRIBE_STRUCT(RegistryReply, (), (status, body))

}  // namespace muir::server
