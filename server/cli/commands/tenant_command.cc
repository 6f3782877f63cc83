#include "server/cli/commands/tenant_command.h"

#include <algorithm>
#include <chrono>
#include <iostream>
#include <thread>

#include <fmt/format.h>

#include "server/client/admin/tenant_client.h"
#include "server/config/tenant_resource.h"
#include "server/kraft/quorum/scram_argument.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "wire/codec/base64.h"

namespace muir::server {
namespace {

using Changes = TenantClient::Changes;

constexpr std::chrono::milliseconds kPollInterval{200};
constexpr std::size_t kSaltBytes = 24;

// Only the salted and hashed password leaves this process.
ClientResult<> add_user(const std::string& argument, Changes& changes) {
  const std::size_t colon = argument.find(':');
  const std::string name = argument.substr(0, colon);
  std::string password = colon == std::string::npos ? "" : argument.substr(colon + 1);
  if (colon == std::string::npos) std::getline(std::cin, password);
  if (password.ends_with('\r')) password.pop_back();
  if (name.empty() || password.empty())
    return client_error("--user needs NAME:PASSWORD, or NAME and the password as a line of the standard input");
  for (const auth::ScramMechanism mechanism : auth::kScramMechanisms) {
    const InitialScramUser user{
        mechanism, name,
        auth::scram_credential(mechanism, password, auth::random_bytes(kSaltBytes), auth::kScramIterationsMin)};
    changes.emplace_back(fmt::format("{}{}", kTenantCredentialKey, changes.size()), wire::to_base64(user.record()));
  }
  return {};
}

void print_keys(const ConfigMap& keys, std::string_view beginning = "") {
  for (const auto& [key, value] : keys)
    if (key.starts_with(beginning)) fmt::print("{}={}\n", key, value);
}

}  // namespace

struct TenantCommand::Options {
  std::string bootstrap_server = "localhost:9092";
  std::string command_config;
  std::string name;
  std::vector<std::string> set;
  std::vector<std::string> unset;
  std::vector<std::string> users;
  bool is_confirmed = false;

  ClientResult<> create() const { return change({{std::string(kCreateTenantKey), ""}}, "Created"); }
  ClientResult<> alter() const;
  ClientResult<> suspend() const { return change({{"state", "suspended"}}, "Suspended"); }
  ClientResult<> resume() const { return change({{"state", "active"}}, "Resumed"); }
  ClientResult<> remove() const;
  ClientResult<> list() const;
  ClientResult<> describe() const;

 private:
  ClientResult<> change(Changes changes, std::string_view done) const;
  ClientResult<ConfigMap> describe_existing(TenantClient& client) const;
};

TenantCommand::TenantCommand(const Command& program)
    : options_(std::make_unique<Options>()), command_(program.add_command("tenant", "Manage virtual clusters")) {
  Options& options = *options_;
  command_.require_command();
  const Command create = add_verb("create", "Create a tenant", &Options::create);
  const Command alter = add_verb("alter", "Change the settings or users of a tenant", &Options::alter);
  for (const Command& verb : {create, alter}) {
    verb.add("--set", options.set, "KEY=VALUE, a setting of the tenant; may be repeated").take_one_value();
    verb.add("--user", options.users,
             "NAME:PASSWORD, a SCRAM user of the tenant; with NAME only, the password is read from the standard input")
        .take_one_value();
  }
  alter.add("--unset", options.unset, "KEY, a setting that gets its default again; may be repeated").take_one_value();
  create.set_example("muir tenant create acme --set server.names=acme.example.com --set max.topics=100 --user admin");
  alter.set_example("muir tenant alter acme --set max.stored.bytes=10000000000 --unset max.topics");
  add_verb("suspend", "Refuse the clients of a tenant, and keep its data", &Options::suspend);
  add_verb("resume", "Serve a suspended tenant again", &Options::resume);
  add_verb("delete", "Remove a tenant with all its topics, groups and users", &Options::remove)
      .add_flag("--yes", options.is_confirmed, "Do it; without this, only say what would be removed");
  add_verb("describe", "Print the settings and the usage of a tenant", &Options::describe);
  add_verb("list", "Print each tenant and its state", &Options::list);
}

TenantCommand::~TenantCommand() = default;

Command TenantCommand::add_verb(const std::string& name, const std::string& description, Action action) {
  const Command verb = command_.add_command(name, description);
  if (action != &Options::list) verb.add("NAME", options_->name, "Name of the tenant").required();
  verb.add("-b,--bootstrap-server", options_->bootstrap_server, "Listeners of the operator: HOST:PORT,...")
      .show_default();
  verb.add("--command-config", options_->command_config, "File with Kafka's client settings, for TLS and SASL");
  verb.set_action([this, action] { return run(action); });
  return verb;
}

int TenantCommand::run(Action action) const {
  const auto named = action == &Options::list ? ConfigResult<>() : check_tenant_name(options_->name);
  const auto done = named ? (*options_.*action)() : client_error(named.error().message);
  if (done) return 0;
  fmt::print(stderr, "muir tenant: {}\n", done.error().message);
  return 1;
}

ClientResult<> TenantCommand::Options::change(Changes changes, std::string_view done) const {
  for (const std::string& setting : set) {
    const std::size_t equals = setting.find('=');
    if (equals == std::string::npos) return client_error(fmt::format("--set needs KEY=VALUE, not {}", setting));
    changes.emplace_back(setting.substr(0, equals), setting.substr(equals + 1));
    if (changes.back().first == "state") return client_error("Use suspend, resume or delete to change the state");
  }
  for (const std::string& key : unset) changes.emplace_back(key, std::nullopt);
  for (const std::string& user : users)
    if (auto added = add_user(user, changes); !added) return added;
  auto client = TenantClient::connect(bootstrap_server, command_config);
  if (!client) return client.error();
  if (auto altered = client->alter(name, changes); !altered) return altered;
  fmt::print("{} the tenant {}.\n", done, name);
  return {};
}

ClientResult<> TenantCommand::Options::alter() const {
  if (set.empty() && unset.empty() && users.empty()) return client_error("alter needs --set, --unset or --user");
  return change({}, "Changed");
}

ClientResult<ConfigMap> TenantCommand::Options::describe_existing(TenantClient& client) const {
  auto keys = client.describe(name);
  if (!keys) return keys.error();
  if (!*keys) return client_error(fmt::format("The tenant {} does not exist", name));
  return std::move(**keys);
}

// The brokers finish the deletion also if this command is interrupted.
ClientResult<> TenantCommand::Options::remove() const {
  auto client = TenantClient::connect(bootstrap_server, command_config);
  if (!client) return client.error();
  auto last = describe_existing(*client);
  if (!last) return last.error();
  if (!is_confirmed) {
    return client_error(fmt::format("This would remove {} topics with {} bytes for good. Add --yes to do it",
                                    (*last)["usage.topics"], (*last)["usage.stored.bytes"]));
  }
  if (auto altered = client->alter(name, {{"state", "deleted"}}); !altered) return altered;
  for (std::string waiting_for;; std::this_thread::sleep_for(kPollInterval)) {
    auto keys = client->describe(name);
    if (!keys) return keys.error();
    if (!*keys || (**keys)["state"] != "deleted") break;
    *last = std::move(**keys);
    const std::string& now = (*last)["waiting.for"];
    if (!now.empty() && std::exchange(waiting_for, now) != now) fmt::print(stderr, "Waiting for {}\n", now);
  }
  fmt::print("Deleted the tenant {}. Its last reported totals:\n", name);
  for (const char* const total : {"usage.cpu", "usage.fetched", "usage.produced", "usage.requests"})
    print_keys(*last, total);
  return {};
}

ClientResult<> TenantCommand::Options::list() const {
  auto client = TenantClient::connect(bootstrap_server, command_config);
  if (!client) return client.error();
  const auto states = client->list();
  if (!states) return states.error();
  for (const auto& [tenant, state] : *states) fmt::print("{}\t{}\n", tenant, state);
  return {};
}

ClientResult<> TenantCommand::Options::describe() const {
  auto client = TenantClient::connect(bootstrap_server, command_config);
  if (!client) return client.error();
  const auto keys = describe_existing(*client);
  if (!keys) return keys.error();
  print_keys(*keys);
  return {};
}

}  // namespace muir::server
