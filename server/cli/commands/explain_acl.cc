#include "server/cli/commands/explain_acl.h"

#include <fmt/format.h>

#include "server/cli/commands/verbs.h"
#include "server/cli/target/cluster_target.h"
#include "server/client/admin/acl_explanation.h"
#include "server/client/admin/json_values.h"
#include "server/config/authorizer_config.h"
#include "server/process/start/authorizer_of.h"
#include "server/process/start/configuration_file.h"

namespace muir::server {
namespace {

constexpr int kAllowed = 0, kDenied = 1, kUnknown = 2;

boost::json::object explanation_as_json(const AclExplanation& explanation, bool knows_settings) {
  using operations::json_text;
  boost::json::array acls;
  for (const auto& [acl, why_not] : explanation.acls)
    acls.push_back(
        boost::json::object{{"acl", json_text(acl)}, {"applies", why_not.empty()}, {"why_not", json_text(why_not)}});
  return {{"is_allowed", explanation.is_allowed},
          {"reason", json_text(explanation.reason)},
          {"knows_super_users", knows_settings},
          {"acls", std::move(acls)}};
}

void print_explanation(const AclExplanation& explanation, bool knows_settings, const AclQuery& query) {
  fmt::print("{}: {} {} {} {}:{} from host {}{}\n", explanation.is_allowed ? "ALLOWED" : "DENIED",
             query.principal.to_string(), explanation.is_allowed ? "may" : "may not", name(query.operation),
             name(query.type), query.name, query.host,
             explanation.is_allowed || knows_settings ? "" : ", unless it is a super user");
  fmt::print("because: {}\n", explanation.reason);
  if (!knows_settings)
    fmt::print(
        "not asked: super.users and allow.everyone.if.no.acl.found, which --config reads from a broker's file\n");
  fmt::print("ACLs for the resource: {}\n", explanation.acls.size());
  for (const auto& [acl, why_not] : explanation.acls)
    fmt::print("  {} - {}\n", acl, why_not.empty() ? "applies" : why_not);
}

}  // namespace

int explain_acl(const ExplainArguments& arguments) {
  const auto fail_unknown = [&](const std::string& why,
                                decltype(&operations::unreachable) error = operations::invalid_argument) {
    Verbs::print_error(error(why), arguments.is_json);
    return kUnknown;
  };
  const auto query = AclQuery::parse(arguments.principal, arguments.operation, arguments.resource, arguments.host);
  if (!query) return fail_unknown("--" + query.error().message);
  BrokerConfig config;
  if (arguments.config_file) {
    const auto file = read_settings_file(*arguments.config_file);
    if (!file) return fail_unknown(file.error().message);
    print_warnings(file->warnings);
    if (const auto read = read_authorizer(file->keys, config); !read) return fail_unknown(read.error().message);
  }
  config.has_standard_authorizer = true;  // A broker without an authorizer reports that itself.
  const auto target = ClusterTarget::resolve_and_warn(arguments.cluster);
  if (!target) return fail_unknown(target.error().message);
  auto client = BrokerClient::connect_to_any(target->bootstrap_servers(), target->dialer());
  if (!client) return fail_unknown(client.error().message, operations::unreachable);
  const auto explanation = explain_access(*client, authorizer_of(config), *query);
  if (!explanation) return fail_unknown(explanation.error().message);
  const bool knows_settings = arguments.config_file.has_value();
  if (!arguments.is_json)
    print_explanation(*explanation, knows_settings, *query);
  else if (Verbs::print_result(explanation_as_json(*explanation, knows_settings), true, nullptr) != Verbs::kDone)
    return kUnknown;
  return explanation->is_allowed ? kAllowed : kDenied;
}

}  // namespace muir::server
