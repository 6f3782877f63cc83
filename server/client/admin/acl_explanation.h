#pragma once

#include <string>
#include <vector>

#include "auth/acl/acl.h"
#include "auth/acl/authorizer.h"
#include "server/client/connection/broker_client.h"

namespace muir::server {

// Asks whether a principal may do an operation to a resource from a host.
struct AclQuery {
  auth::Principal principal;
  std::string host;
  auth::Operation operation{};
  auth::ResourceType type{};
  std::string name;

  // Parses texts such as User:alice, Read and topic:orders.  An error message begins with the name of the argument.
  static ClientResult<AclQuery> parse(const std::string& principal, const std::string& operation,
                                      const std::string& resource, const std::string& host);

  auth::Subject subject() const { return {principal, host}; }
  auth::Resource resource() const { return {type, name}; }
};

// The decision about an AclQuery, in words.
struct AclExplanation {
  struct Candidate {
    std::string acl;
    std::string why_not;  // Empty if the ACL applies.
  };

  bool is_allowed = false;
  std::string reason;
  std::vector<Candidate> acls;  // All ACLs that match the resource, in alphabetical order.
};

// Reads the ACLs of the resource from `broker`, and lets `authorizer` decide with them.
ClientResult<AclExplanation> explain_access(BrokerClient& broker, const auth::Authorizer& authorizer,
                                            const AclQuery& query);

}  // namespace muir::server
