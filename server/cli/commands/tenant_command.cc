#include "server/cli/commands/tenant_command.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include "server/cli/commands/deletion_verbs.h"
#include "server/cli/commands/report.h"
#include "server/cli/commands/terminal.h"
#include "server/cli/target/cluster_target.h"
#include "server/client/admin/tenant_client.h"
#include "server/client/admin/tenants.h"
#include "server/client/admin/time_argument.h"
#include "server/config/files/config_text.h"
#include "server/config/name_flaws.h"
#include "server/config/tenant_resource.h"
#include "server/kraft/quorum/format/scram_argument.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/base/read_file.h"
#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server {
namespace {

namespace json = boost::json;
using Changes = TenantClient::Changes;

constexpr std::chrono::milliseconds kPollInterval{200};
constexpr std::size_t kSaltBytes = 24;

ClientError wrong_tenant_option(std::string message) {
  return client_error(std::move(message), wire::ErrorCode::INVALID_REQUEST);
}

// Only the salted and hashed password leaves this process.
ClientResult<> add_user(const std::string& name, std::string_view password, Changes& changes) {
  if (password.ends_with('\r')) password.remove_suffix(1);
  if (name.empty() || password.empty()) {
    return wrong_tenant_option(
        "--user needs NAME:PASSWORD, or NAME and the password as a line of the standard input or of --password-file");
  }
  if (const auto why = flaw_of_scram_user(name); !why.empty())
    return wrong_tenant_option(fmt::format("The user '{}' is not set: {}", name, why));
  for (const auth::ScramMechanism mechanism : auth::kScramMechanisms) {
    const InitialScramUser user{
        mechanism, name,
        auth::scram_credential(mechanism, password, auth::random_bytes(kSaltBytes), auth::kScramIterationsMin)};
    changes.emplace_back(fmt::format("{}{}", kTenantCredentialKey, changes.size()), wire::to_base64(user.record()));
  }
  return {};
}

// A certificate has line breaks, and is also accepted with spaces in their place.
void print_keys(const ConfigMap& keys, std::string_view beginning = "") {
  for (const auto& [key, value] : keys) {
    std::string line = fmt::format("{}={}", key, value);
    std::ranges::replace_if(line, [](char c) { return c == '\n' || c == '\r'; }, ' ');
    if (key.starts_with(beginning)) fmt::print("{}\n", line);
  }
}

void print_tenant_json(const json::object& result) { fmt::print("{}\n", escape_controls(json::serialize(result))); }

bool changes_address(const Changes::value_type& change) {
  return change.first == "server.names" || change.first == "advertised.host" || change.first.starts_with("ssl.");
}

void print_findings(TenantClient& client, const std::string& name, const Changes& changes) {
  const auto keys = client.describe_existing(name);
  if (!keys) return;
  for (const char* const kind : {"problem", "warning"})
    if (keys->contains(kind) && std::ranges::any_of(changes, changes_address))
      fmt::print(stderr, "muir tenant: {}: {}\n", kind, escape_controls(keys->at(kind)));
}

void print_period(const json::object& period) {
  for (const char* const key : {"from", "to", "is_final"}) fmt::print("{}={}\n", key, json::serialize(period.at(key)));
  for (const json::value& tenant : period.at("tenants").as_array()) {
    std::string line = fmt::format("{} cluster.id={} is_deleted={}", tenant.at("name").as_string().c_str(),
                                   tenant.at("cluster_id").as_string().c_str(), tenant.at("is_deleted").as_bool());
    for (const auto& figure : tenant.at("usage").as_object())
      line += fmt::format(" {}={}", figure.key_c_str(), json::serialize(figure.value()));
    fmt::print("{}\n", escape_controls(line));
  }
  for (const json::value& warning : period.at("warnings").as_array())
    fmt::print(stderr, "muir tenant: {}\n", warning.as_string().c_str());
}

ClientResult<std::string> setting_in_file(const std::string& path) {
  constexpr std::string_view kUtf8Mark = "\xEF\xBB\xBF";
  const FileText text = read_named_file(path);
  if (!text) return wrong_tenant_option(text.error().message);
  if (is_utf_16(*text) || !wire::is_valid_utf8(*text))
    return wrong_tenant_option(path + " is not text in UTF-8. Certificates and keys must be in the PEM format");
  if (trim(*text).empty()) return wrong_tenant_option(path + " is empty");
  return text->substr(text->starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0);
}

}  // namespace

struct TenantCommand::Options {
  ClusterOptions cluster;
  std::optional<ClusterTarget> target;  // Set before an action runs.
  std::string name;
  std::vector<std::string> set;
  std::vector<std::string> set_from_files;
  std::vector<std::string> unset;
  std::vector<std::string> users;
  std::vector<std::string> password_files;
  std::string from;
  std::string to;
  std::optional<std::string> grace;
  bool adds_recommended = false;
  bool is_confirmed = false;
  bool prints_json = false;

  ClientResult<> create() const { return change({{std::string(kCreateTenantKey), ""}}, "Created"); }
  ClientResult<> alter() const;
  ClientResult<> suspend() const { return change({{"state", "suspended"}}, "Suspended"); }
  ClientResult<> resume() const { return change({{"state", "active"}}, "Resumed"); }
  ClientResult<> remove() const;
  ClientResult<> list() const;
  ClientResult<> describe() const;
  ClientResult<> usage() const;

 private:
  ClientResult<TenantClient> connect() const;
  ClientResult<> add_settings(Changes& changes) const;
  ClientResult<> add_users(Changes& changes) const;
  void print_deletion(const ConfigMap& last, bool is_complete) const;
  ClientResult<> change(Changes changes, std::string_view done) const;
};

TenantCommand::TenantCommand(const Command& program)
    : options_(std::make_unique<Options>()), command_(program.add_command("tenant", "Manage virtual clusters")) {
  Options& options = *options_;
  command_.require_command();
  const Command create = add_verb("create", "Create a tenant", &Options::create);
  const Command alter = add_verb("alter", "Change the settings or users of a tenant", &Options::alter);
  for (const Command& verb : {create, alter}) {
    verb.add("--set", options.set, "KEY=VALUE, a setting of the tenant; may be repeated").take_one_value();
    verb.add("--set-file", options.set_from_files, "KEY=PATH, a setting whose value is in a file; may be repeated")
        .take_one_value();
    verb.add_flag("--recommended", options.adds_recommended,
                  "Add the recommended rules and limits that the tenant does not have");
    verb.add("--user", options.users,
             "NAME of a SCRAM user, whose password is read from the terminal, the standard input or a file; or "
             "NAME:PASSWORD")
        .take_one_value();
    verb.add("--password-file", options.password_files,
             "File whose first line is the password; one for each --user NAME")
        .take_one_value()
        .not_empty();
  }
  alter.add("--unset", options.unset, "KEY, a setting that gets its default again; may be repeated").take_one_value();
  create.set_example("muir tenant create acme --set server.names=acme.example.com --set max.topics=100 --user admin");
  alter.set_example("muir tenant alter acme --set max.stored.bytes=10000000000 --unset max.topics");
  add_verb("suspend", "Refuse the clients of a tenant, and keep its data", &Options::suspend);
  add_verb("resume", "Serve a suspended tenant again", &Options::resume);
  const Command removal = add_verb("delete", "Remove a tenant with all its topics, groups and users", &Options::remove);
  removal.add("--grace", options.grace, "Suspend it first for a period such as 12h or 7d, in which `resume` saves it");
  removal.add_flag("--yes", options.is_confirmed, "Do it; without this, only say what would be removed");
  add_verb("describe", "Print the settings and the usage of a tenant", &Options::describe);
  const Command usage = add_verb("usage", "Print what one tenant or all have used in a period", &Options::usage);
  usage.add("NAME", options.name, "Name of the tenant; default: all, also deleted ones").not_empty();
  usage.add("--from", options.from, "Date in UTC, ISO 8601 time or milliseconds; default: the first reading")
      .not_empty();
  usage.add("--to", options.to, "End of the period; default: now").not_empty();
  usage.set_example("muir tenant usage --from 2027-01-01 --to 2027-02-01");
  add_verb("list", "Print each tenant and its state", &Options::list);
}

TenantCommand::~TenantCommand() = default;

Command TenantCommand::add_verb(const std::string& name, const std::string& description, Action action) {
  const Command verb = command_.add_command(name, description);
  if (action != &Options::list && action != &Options::usage)
    verb.add("NAME", options_->name, "Name of the tenant").required();
  options_->cluster.add_to(verb);
  add_output_option(verb, options_->prints_json);
  verb.set_action([this, action] { return run(action); });
  return verb;
}

int TenantCommand::run(Action action) const {
  const bool is_for_all = action == &Options::list || (action == &Options::usage && options_->name.empty());
  const auto named = is_for_all ? ConfigResult<>() : check_tenant_name(options_->name);
  auto target = ClusterTarget::resolve_and_warn(options_->cluster);
  if (target) options_->target.emplace(std::move(*target));
  const auto done = named && target ? (*options_.*action)()
                                    : wrong_tenant_option(named ? target.error().message : named.error().message);
  if (done) return 0;
  if (options_->prints_json) {
    const operations::OperationError error = operations::operation_error(done.error());
    json::object result;
    result["error"] = json::object{{"name", error.name()}, {"message", error.message}};
    print_tenant_json(result);
  }
  fmt::print(stderr, "muir tenant: {}\n", done.error().message);
  return 1;
}

ClientResult<TenantClient> TenantCommand::Options::connect() const {
  auto broker = BrokerClient::connect_to_any(target->bootstrap_servers(), target->dialer());
  if (!broker) return broker.error();
  return TenantClient(std::move(*broker));
}

ClientResult<> TenantCommand::Options::add_settings(Changes& changes) const {
  for (const bool is_file : {false, true}) {
    for (const std::string& setting : is_file ? set_from_files : set) {
      const std::size_t equals = setting.find('=');
      if (equals == std::string::npos || setting.starts_with('@')) {
        return wrong_tenant_option(
            fmt::format("{}, not {}", is_file ? "--set-file needs KEY=PATH" : "--set needs KEY=VALUE", setting));
      }
      const std::string key = setting.substr(0, equals), text = setting.substr(equals + 1);
      if (key == "state") return wrong_tenant_option("Use suspend, resume or delete to change the state");
      const auto value = is_file ? setting_in_file(text) : ClientResult<std::string>(text);
      if (!value) return value.error();
      if (std::ranges::count(changes, key, &Changes::value_type::first) > 0)
        fmt::print(stderr, "muir tenant: warning: {} is given twice, and only one value applies\n",
                   escape_controls(key));
      changes.emplace_back(key, *value);
    }
  }
  for (const std::string& key : unset) {
    if (key.starts_with('@')) return wrong_tenant_option("--unset needs the key of a setting, not " + key);
    changes.emplace_back(key, std::nullopt);
  }
  if (adds_recommended) changes.emplace_back(kRecommendedSettingsKey, "");
  return {};
}

ClientResult<> TenantCommand::Options::add_users(Changes& changes) const {
  const auto lacks_password = [](const std::string& user) { return user.find(':') == std::string::npos; };
  if (!password_files.empty() && std::ssize(password_files) != std::ranges::count_if(users, lacks_password))
    return wrong_tenant_option("Give one --password-file for each --user NAME, in the same order");
  std::size_t files_read = 0;
  for (const std::string& user : users) {
    const std::size_t colon = user.find(':');
    auto password = lacks_password(user) ? read_password(password_files.empty() ? "" : password_files[files_read++])
                                         : operations::OperationResult<std::string>(user.substr(colon + 1));
    if (!password) return wrong_tenant_option(password.error().message);
    auto added = add_user(user.substr(0, colon), *password, changes);
    auth::wipe(*password);
    if (!added) return added;
  }
  return {};
}

ClientResult<> TenantCommand::Options::change(Changes changes, std::string_view done) const {
  if (auto added = add_settings(changes); !added) return added;
  if (auto added = add_users(changes); !added) return added;
  auto client = connect();
  if (!client) return client.error();
  if (auto altered = client->alter(name, changes); !altered) return altered;
  if (prints_json) {
    print_tenant_json(operations::changed_tenant_json(*client, name));
    return {};
  }
  fmt::print("{} the tenant {}.\n", done, name);
  print_findings(*client, name, changes);
  return {};
}

ClientResult<> TenantCommand::Options::alter() const {
  if (set.empty() && set_from_files.empty() && unset.empty() && users.empty() && !adds_recommended)
    return wrong_tenant_option("alter needs --set, --unset or --user, or else --set-file or --recommended");
  return change({}, "Changed");
}

// The brokers finish the deletion also if this command is interrupted.
ClientResult<> TenantCommand::Options::remove() const {
  const auto grace_ms = grace ? parse_period(*grace) : std::nullopt;
  if (grace && !grace_ms) return wrong_tenant_option("--grace takes a period such as 12h or 7d");
  if (auto printed = target->print_identity(); !printed) return printed;
  auto client = connect();
  if (!client) return client.error();
  auto last = client->describe_existing(name);
  if (!last) return last.error();
  if (!is_confirmed) {
    return wrong_tenant_option(fmt::format("This would remove {} topics with {} bytes for good{}. Add --yes to do it",
                                           (*last)["usage.topics"], (*last)["usage.stored.bytes"],
                                           grace ? " after " + *grace : ""));
  }
  if (grace_ms) {
    const std::int64_t now_ms = std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds{1};
    return change({{"state", "suspended"}, {"delete.at.ms", std::to_string(now_ms + *grace_ms)}},
                  fmt::format("Suspended for {}, and will then delete,", *grace));
  }
  if (auto altered = client->alter(name, {{"state", "deleted"}}); !altered) return altered;
  bool is_complete = false;
  for (std::string waiting_for;; std::this_thread::sleep_for(kPollInterval)) {
    auto keys = client->describe(name);
    if (!keys) return keys.error();
    is_complete = !*keys || (**keys)["state"] != "deleted";
    if (is_complete) break;
    *last = std::move(**keys);
    if (last->contains("stopped.brokers")) break;
    const std::string& now = (*last)["waiting.for"];
    if (!now.empty() && std::exchange(waiting_for, now) != now) fmt::print(stderr, "Waiting for {}\n", now);
  }
  print_deletion(*last, is_complete);
  return {};
}

void TenantCommand::Options::print_deletion(const ConfigMap& last, bool is_complete) const {
  if (is_complete && !prints_json) fmt::print("Deleted the tenant {}. ", name);
  if (!is_complete) {
    fmt::print(prints_json ? stderr : stdout,
               "The deletion of the tenant {} is NOT complete: these stopped brokers may still have its files: {}.\n"
               "It finishes when they return or are unregistered. Until then the tenant has the state deleted.\n",
               name, last.at("stopped.brokers"));
  }
  if (prints_json) return print_tenant_json(operations::deletion_json(name, last, is_complete));
  fmt::print("Its last reported totals:\n");
  for (const char* const total : {"usage.cpu", "usage.fetched", "usage.produced", "usage.requests", "usage.written"})
    print_keys(last, total);
}

ClientResult<> TenantCommand::Options::list() const {
  auto client = connect();
  if (!client) return client.error();
  const auto states = client->list();
  if (!states) return states.error();
  const auto described = client->describe(kTenantsWithProblems);
  if (!described) return described.error();
  const ConfigMap problems = described->value_or(ConfigMap());
  json::object result;
  json::array& tenants = result["tenants"].emplace_array();
  for (const auto& [tenant, state] : *states) {
    json::object& row = tenants.emplace_back(json::object{{"name", tenant}, {"state", state}}).as_object();
    std::string remark;
    if (state != "active" || problems.contains(tenant)) {
      const auto keys = client->describe(tenant);
      if (!keys) return keys.error();
      const json::value status =
          operations::tenant_json(tenant, keys->value_or(ConfigMap{{"state", state}})).at("status");
      if (status.at("state") != json::string(state) && state != "deleted") {
        row["status"] = status;
        remark = escape_controls(fmt::format("{}: {}", cell_text(status.at("state")), reason_text(status)));
      }
    }
    if (!prints_json) fmt::print("{}\t{}{}{}\n", tenant, state, remark.empty() ? "" : "\t", remark);
  }
  if (prints_json) print_tenant_json(result);
  return {};
}

ClientResult<> TenantCommand::Options::usage() const {
  const auto given = [](const std::string& text) { return text.empty() ? std::nullopt : std::optional(text); };
  auto client = connect();
  if (!client) return client.error();
  const auto period = operations::usage_in_period(*client, {given(from), given(to), given(name)});
  if (!period) return period.error();
  prints_json ? print_tenant_json(*period) : print_period(*period);
  return {};
}

ClientResult<> TenantCommand::Options::describe() const {
  auto client = connect();
  if (!client) return client.error();
  const auto keys = client->describe_existing(name);
  if (!keys) return keys.error();
  const json::object tenant = operations::tenant_json(name, *keys);
  if (prints_json) {
    print_tenant_json(tenant);
    return {};
  }
  print_keys(*keys);
  const json::value& status = tenant.at("status");
  if (status.at("level") != "ok")
    fmt::print(stderr, "muir tenant: {}: {}\n", cell_text(status.at("state")), escape_controls(reason_text(status)));
  return {};
}

}  // namespace muir::server
