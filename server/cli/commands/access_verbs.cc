#include "server/cli/commands/access_verbs.h"

#include <memory>

#include <fmt/format.h>

#include "auth/sasl/digest.h"
#include "server/cli/commands/config_verbs.h"
#include "server/cli/commands/terminal.h"
#include "server/client/admin/acls.h"
#include "server/client/admin/users.h"
#include "server/config/files/config_text.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using operations::AclFields;
using operations::ClusterConnection;
using operations::invalid_argument;
using operations::JsonResult;

struct AclOptions {
  AclFields fields;
  std::string resource;
  std::vector<std::string> operations;
  std::string accepted;
  bool is_confirmed = false;
};

// Splits the resource into its type and name.  An empty part is refused, because it would widen a filter.
operations::OperationResult<AclFields> fields_of(const AclOptions& options) {
  AclFields fields = options.fields;
  const std::size_t colon = options.resource.find(':');
  fields.resource_type = options.resource.substr(0, colon);
  if (colon == std::string::npos) return fields;
  fields.resource_name = options.resource.substr(colon + 1);
  if (fields.resource_type.empty() || fields.resource_name.empty())
    return invalid_argument(fmt::format("--resource needs TYPE:NAME, not '{}'.", options.resource));
  return fields;
}

JsonResult list(ClusterConnection& cluster, const AclOptions& options) {
  const auto filter = fields_of(options);
  if (!filter) return filter.error();
  return list_acls(cluster, *filter);
}

JsonResult add(ClusterConnection& cluster, const AclOptions& options) {
  const auto fields = fields_of(options);
  if (!fields) return fields.error();
  std::vector<AclFields> acls;
  for (const std::string& operation : options.operations) acls.emplace_back(*fields).operation = operation;
  return add_acls(cluster, acls, options.accepted);
}

JsonResult run_acl_removal(ClusterConnection& cluster, const AclOptions& options) {
  const auto filter = fields_of(options);
  if (!filter) return filter.error();
  if (options.is_confirmed) return remove_acls(cluster, *filter);
  const auto found = list_acls(cluster, *filter);
  if (!found) return found.error();
  return invalid_argument(fmt::format(
      "This would remove the ACLs that `muir acl list` shows with the same options: {} in all. Add --yes to do it.",
      found->at("acls").as_array().size()));
}

void show_acls(const json::value& result, Report& report) {
  report.add_table(result.at("acls"), {{"TYPE", "resource_type"},
                                       {"RESOURCE", "resource_name"},
                                       {"PATTERN", "pattern_type"},
                                       {"PRINCIPAL", "principal"},
                                       {"HOST", "host"},
                                       {"OPERATION", "operation"},
                                       {"PERMISSION", "permission"}});
}

void show_added(const json::value& result, Report& report) {
  report.add_sentence("Added these ACLs:");
  show_acls(result, report);
}

void show_removed(const json::value& result, Report& report) {
  if (result.at("acls").as_array().empty()) return report.add_sentence("No ACL matches.");
  report.add_sentence("Removed these ACLs:");
  show_acls(result, report);
}

void add_filter_options(const Command& command, AclOptions& options) {
  command.add("--principal", options.fields.principal, "Only this principal, for example User:alice").not_empty();
  command.add("--operation", options.fields.operation, "Only this operation: {Read,Write,Describe,All,...}")
      .not_empty();
  command.add("--resource", options.resource, "Only this TYPE or TYPE:NAME, for example topic:orders").not_empty();
  command
      .add("--pattern-type", options.fields.pattern_type,
           "Only literal or prefixed names; match selects all ACLs that apply to the resource")
      .not_empty();
  command.add("--host", options.fields.host, "Only ACLs that name this host").not_empty();
  command.add("--permission", options.fields.permission, "Only allow or deny").not_empty();
}

struct UserOptions {
  operations::ScramUser user;
  std::string password_file;
  std::int32_t iterations = operations::kDefaultScramIterations;
  bool keeps_other = false;
  bool removes_access = false;
};

JsonResult set_password(ClusterConnection& cluster, const UserOptions& options) {
  auto password = read_password(options.password_file);
  if (!password) return password.error();
  JsonResult result = set_user(cluster, options.user, *password, options.iterations, options.keeps_other);
  auth::wipe(*password);
  return result;
}

std::string credentials_text(const json::value& credentials) {
  std::vector<std::string> parts;
  for (const json::value& one : credentials.as_array())
    parts.push_back(fmt::format("{} ({} iterations)", cell_text(one.at("mechanism")), cell_text(one.at("iterations"))));
  return join(parts, ", ");
}

void show_users(const json::value& result, Report& report) {
  report.add_table(result.at("users"), {{"USER", "name"}, {"CREDENTIALS", "credentials", credentials_text}});
}

void show_set_user(const json::value& result, Report& report) {
  report.add_sentence(fmt::format("Set the password of the user {} for {}.", cell_text(result.at("name")),
                                  cell_text(result.at("mechanisms"))));
}

void show_deleted_user(const json::value& result, Report& report) {
  const std::string name = cell_text(result.at("name"));
  report.add_sentence(
      result.at("mechanisms").as_array().empty()
          ? fmt::format("The user {} has no password.", name)
          : fmt::format("Deleted the password of the user {} for {}.", name, cell_text(result.at("mechanisms"))));
  const json::value* const remaining = result.as_object().if_contains("remaining");
  const json::value* const access = remaining != nullptr ? remaining : result.as_object().if_contains("removed");
  if (access == nullptr) return;
  for (const auto& [key, noun, show] :
       {std::tuple("acls", "ACLs", &show_acls), std::tuple("quotas", "quotas", &show_quotas)}) {
    const json::array* const list = access->at(key).if_array();
    if (list != nullptr && list->empty()) continue;
    if (list == nullptr) {
      report.add_sentence(fmt::format("Its {} could not be read, and may remain.", noun));
      continue;
    }
    report.add_sentence(
        remaining == nullptr
            ? fmt::format("Removed these {}:", noun)
            : fmt::format(
                  "A later user of this name gets these {}. To remove them, repeat the command with --remove-access.",
                  noun));
    show(*access, report);
  }
}

}  // namespace

void add_acl_verbs(Verbs& verbs, const Command& acl) {
  const auto options = std::make_shared<AclOptions>();
  const Command listing = verbs.add(
      acl, {"list", "List all ACLs, or those that match", "muir acl list --resource topic:orders --pattern-type match",
            [options](ClusterConnection& cluster) { return list(cluster, *options); }, show_acls});
  add_filter_options(listing, *options);

  const Command addition =
      verbs.add(acl, {"add", "Add ACLs",
                      "muir acl add --principal User:alice --operation Read --operation Write --resource topic:orders",
                      [options](ClusterConnection& cluster) { return add(cluster, *options); }, show_added});
  addition.add("--principal", options->fields.principal, "Principal, for example User:alice").required();
  addition.add("--operation", options->operations, "Operation: {Read,Write,Describe,All,...}; may be repeated")
      .required()
      .take_one_value();
  addition.add("--resource", options->resource, "Resource: {topic:NAME,group:NAME,transactional-id:NAME,cluster,...}")
      .required();
  addition.add("--pattern-type", options->fields.pattern_type, "Whether NAME is literal or prefixed; default: literal")
      .not_empty();
  addition.add("--host", options->fields.host, "IP address of the client; default: all hosts").not_empty();
  addition.add("--permission", options->fields.permission, "allow or deny; default: allow").not_empty();
  addition.add("--accept", options->accepted, "never-matches: add an ACL although its names look like a mistake");

  const Command removal =
      verbs.add(acl, {"remove", "Remove the ACLs that match",
                      "muir acl remove --principal User:alice --resource topic:orders --yes",
                      [options](ClusterConnection& cluster) { return run_acl_removal(cluster, *options); },
                      show_removed, Verb::Effect::destructive});
  add_filter_options(removal.add_group("Filter", 1, 0), *options);
  removal.add_flag("--yes", options->is_confirmed, "Do it; without this, only say how many ACLs match");
}

void add_user_verbs(Verbs& verbs, const Command& user) {
  const auto options = std::make_shared<UserOptions>();
  const auto add_with_name = [&](Verb verb) {
    const Command command = verbs.add(user, std::move(verb));
    command.add("NAME", options->user.name, "Name of the user").required();
    command.add("--mechanism", options->user.mechanism, "SCRAM-SHA-256 or SCRAM-SHA-512; default: both").not_empty();
    return command;
  };
  verbs.add(user, {"list", "List the SCRAM users", "muir user list", operations::list_users, show_users});
  const Command set = add_with_name(
      {"set", "Create a user or change its password, which is read from the terminal, the standard input or a file",
       "muir user set alice --password-file alice.txt",
       [options](ClusterConnection& cluster) { return set_password(cluster, *options); }, show_set_user});
  set.add("--password-file", options->password_file, "File whose first line is the password").not_empty();
  set.add("--iterations", options->iterations, "How often the password is hashed, from 4096 to 16384").show_default();
  set.add_flag("--keep-other", options->keeps_other, "Let the other mechanism keep its old password");
  add_with_name(
      {"delete", "Delete the password of a user, and show the ACLs and quotas that stay", "muir user delete alice",
       [options](ClusterConnection& cluster) { return delete_user(cluster, options->user, options->removes_access); },
       show_deleted_user, Verb::Effect::destructive})
      .add_flag("--remove-access", options->removes_access, "Also remove its ACLs and quotas");
}

}  // namespace muir::server
