#include "server/admin/http/admin_credentials.h"

#include <utility>

#include <fmt/format.h>

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "wire/base/read_file.h"

namespace muir::server {

ConfigResult<> AdminCredentials::load_users(Loaded& next) const {
  if (users_file_.empty()) return {};
  const FileText text = read_named_file(users_file_, std::chrono::seconds(1));
  if (!text) return invalid_config("Failed to read muir.admin.users.file: " + text.error().message);
  auto users = AdminUsers::parse(*text, &next.users);
  if (!users)
    return invalid_config(fmt::format("Failed to read the users in {}: {}", users_file_, users.error().message));
  if (users->warnings() != next.users.warnings()) {
    for (const std::string& warning : users->warnings())
      log_warn("Read the users of the admin listener", field("file", users_file_), field("warning", warning));
  }
  next.users = std::move(*users);
  return {};
}

ConfigResult<> AdminCredentials::load_tls(Loaded& next) const {
  if (!tls_) return {};
  auto context = auth::TlsContext::create(*tls_, "MUIR_ADMIN", clock_);
  if (!context) return invalid_config("Failed to set up TLS for muir.admin.listener: " + context.error().message);
  next.tls = std::move(*context);
  return {};
}

ConfigResult<> AdminCredentials::open() {
  Loaded first;
  if (auto loaded = load_users(first); !loaded) return loaded;
  if (auto loaded = load_tls(first); !loaded) return loaded;
  loaded_ = std::make_shared<const Loaded>(std::move(first));
  loaded_at_ = tls_loaded_at_ = clock_.now();
  return {};
}

std::shared_ptr<const AdminCredentials::Loaded> AdminCredentials::get() {
  const std::lock_guard lock(mutex_);
  if (clock_.now() - loaded_at_ < kAgeMax) return loaded_;
  Loaded next = *loaded_;
  const auto warn = [](const ConfigError& error) {
    log_warn("Kept the old credentials of the admin listener", field("why", error.message));
  };
  const auto users = load_users(next);
  troubles().set(Job::unapplied_file, users_file_, users ? "" : users.error().message);
  if (!users && log_limiter_.admits(clock_.now())) warn(users.error());
  if (clock_.now() - tls_loaded_at_ >= kTlsAgeMax) {
    if (const auto loaded = load_tls(next); !loaded) warn(loaded.error());
    tls_loaded_at_ = clock_.now();
  }
  loaded_ = std::make_shared<const Loaded>(std::move(next));
  loaded_at_ = clock_.now();
  return loaded_;
}

}  // namespace muir::server
