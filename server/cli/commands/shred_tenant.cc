#include "server/cli/commands/shred_tenant.h"

#include <filesystem>

#include <fmt/format.h>

#include "server/replica/encryption/key_files.h"
#include "server/replica/encryption/readability.h"
#include "server/replica/encryption/shred_requests.h"
#include "server/replica/encryption/transit_client.h"
#include "server/tenancy/tenant/tenant_settings.h"
#include "storage/disk/posix_disk.h"

namespace muir::server {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kBrokerWait{20};  // In addition to two runs of the key command.
constexpr std::size_t kOverwrittenBytes = 4096;

// Overwrites a file and removes it, both durably.
Result<void> destroy_file(storage::Disk& disk, const std::string& path) {
  const auto file = disk.open(path, storage::OpenMode::read_write).get();
  if (!file) return file.error();
  const OwnedBytes zeros(kOverwrittenBytes);
  const ByteView whole = zeros;
  auto done = (*file)->write(0, {&whole, 1}).get();
  if (done) done = (*file)->sync_data().get();
  if (done) done = disk.remove(path).get();
  if (done) done = disk.sync_directory(storage::parent_directory(path)).get();
  return done;
}

// Returns whether there was a file.
ConfigResult<bool> delete_key_file(storage::Disk& disk, const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::symlink_status(path, error);
  if (status.type() == fs::file_type::not_found) return false;
  if (error) return invalid_config(fmt::format("Cannot delete {}: {}", path, error.message()));
  // Another name of the file may be the key of another tenant.
  if (!fs::is_regular_file(status) || fs::hard_link_count(path, error) != 1)
    return invalid_config(fmt::format("{} is a link: delete it and what it refers to, and run shred again", path));
  if (status.permissions() != (status.permissions() | fs::perms::owner_write))
    fs::permissions(path, fs::perms::owner_write, fs::perm_options::add, error);
  const auto destroyed = destroy_file(disk, path);
  if (!destroyed) return invalid_config(fmt::format("Cannot delete {}: {}", path, destroyed.error().message()));
  fmt::print("Deleted the key file {}.\n", path);
  return true;
}

ConfigResult<> check_no_transit_key(const EncryptionSettings& settings, const std::string& tenant) {
  if (!settings.transit) return {};
  const auto generated = TransitClient(*settings.transit).generate(tenant, {});
  if (generated) {
    return invalid_config(fmt::format("The transit engine still has the key {}{}: delete it there, and run shred again",
                                      settings.transit->key_prefix, tenant));
  }
  if (generated.error().kind == TransitError::Kind::no_key) return {};
  return invalid_config("Cannot tell whether the key is deleted: " + generated.error().message);
}

ConfigResult<> check_source_has_no_key(const EncryptionSettings& settings, const std::string& tenant) {
  const KeyReading reading = read_tenant_keys(settings, tenant);
  if (!reading) return invalid_config("Cannot tell whether the key is deleted: " + reading.error().message);
  if (!reading->empty())
    return invalid_config("The key source still gives the key: delete it there, and run shred again");
  fmt::print("The key source has no key for tenant {}.\n", tenant);
  return {};
}

// Returns every key in the key directory, under any name, because one may be a copy of the deleted key.
ConfigResult<std::vector<storage::TenantKeyPtr>> remaining_keys(storage::Disk& disk, const std::string& key_dir) {
  std::vector<storage::TenantKeyPtr> keys;
  if (key_dir.empty()) return keys;
  const auto names = disk.list(key_dir).get();
  if (!names) return invalid_config(fmt::format("Cannot list {}: {}", key_dir, names.error().message()));
  for (const std::string& name : *names) {
    const KeyReading reading = read_key_file(fmt::format("{}/{}", key_dir, name));
    if (reading) keys.insert(keys.end(), reading->begin(), reading->end());
  }
  return keys;
}

ConfigResult<Readability> try_segments(storage::Disk& disk, const BrokerConfig& config, const std::string& key_dir,
                                       const std::string& tenant) {
  auto keys = remaining_keys(disk, key_dir);
  if (!keys) return keys.error();
  const WrappedKeys wrapped = KeyFiles(disk, config.log_dirs, tenant).load();
  for (storage::TenantKeyPtr& key : *keys) key = with_earlier_keys(*key, wrapped);
  Readability found;
  for (const std::string& dir : config.log_dirs) {
    const auto checked = check_readability(disk, dir, tenant_prefix(tenant, true), *keys, found);
    if (!checked) return invalid_config(fmt::format("Cannot read {}: {}", dir, checked.error().message()));
  }
  fmt::print(
      "partitions={} segments={} keys_tried={} unreadable_batches={} plain_batches={} decryptable_batches={} "
      "unknown_bytes={}\n",
      found.partitions, found.segments, keys->size(), found.unreadable_batches, found.plain_batches,
      found.decryptable_batches, found.unknown_bytes);
  return found;
}

ConfigResult<> shred(const BrokerConfig& config, const EncryptionSettings& settings, const std::string& tenant) {
  if (const auto deleted = check_no_transit_key(settings, tenant); !deleted) return deleted;
  storage::PosixDisk disk;
  ConfigResult<bool> had_file = false;
  if (!settings.key_dir.empty()) had_file = delete_key_file(disk, key_file_of(settings, tenant));
  if (!had_file) return had_file.error();
  if (const auto deleted = check_source_has_no_key(settings, tenant); !deleted) return deleted;

  const auto is_running = request_key_drop(config.log_dirs, tenant, kBrokerWait + 2 * settings.command_timeout);
  if (!is_running) return is_running.error();
  fmt::print("{}\n", *is_running ? "The running broker has no copy of the key." : "No broker is running.");

  const auto found = try_segments(disk, config, settings.key_dir, tenant);
  if (!found) return found.error();
  if (!found->is_unreadable())
    return invalid_config(
        fmt::format("Records of tenant {} may still be read, first in {}", tenant, found->first_finding));
  if (found->partitions == 0 && !*had_file) {
    return invalid_config(
        fmt::format("Nothing was shredded: this broker has no key and no encrypted partition of tenant {}", tenant));
  }
  fmt::print("No record of tenant {} can be read on this broker.\n", tenant);
  return {};
}

}  // namespace

ShredCommand::ShredCommand(const Command& tenant)
    : command_(
          tenant.add_command("shred", "Delete a tenant's encryption key here, and check that no record is readable")) {
  command_.add("NAME", tenant_, "Name of the tenant").required();
  const Command settings = command_.add_group("Settings of the broker on this machine", 1, 2);
  settings.add("-c,--config", source_.file, "Its server.properties");
  settings.add("--env-config", source_.env_config, "Its environment variables: {apache,confluent,bitnami,auto}");
  command_.add("--override", source_.overrides, "KEY=VALUE, as given to the broker; may be repeated").take_one_value();
  command_.add_flag("--yes", is_confirmed_, "Confirm that the records are lost for ever");
  command_.set_example("muir tenant shred acme --config server.properties --yes");
  command_.set_action([this] { return run(); });
}

int ShredCommand::run() const {
  if (const auto checked = check_tenant_name(tenant_); !checked) return fail(checked.error().message);
  const auto loaded = load_configuration(source_);
  if (!loaded) return fail(loaded.error().message);
  const auto settings = EncryptionSettings::from(loaded->config);
  if (!settings) return fail(settings.error().message);
  if (!*settings)
    return fail(
        "The broker has no muir.encryption.key.dir and no muir.encryption.key.command, and no "
        "muir.encryption.transit.url");
  if (!is_confirmed_) return fail(fmt::format("All records of tenant {} would be lost for ever: add --yes", tenant_));
  const auto shredded = shred(loaded->config, **settings, tenant_);
  return shredded ? 0 : fail(shredded.error().message);
}

}  // namespace muir::server
