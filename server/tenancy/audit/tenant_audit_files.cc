#include "server/tenancy/audit/tenant_audit_files.h"

#include <algorithm>
#include <utility>

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <pthread.h>

#include "server/runtime/log.h"
#include "server/runtime/troubles.h"
#include "server/tenancy/tenant/tenant.h"

namespace muir::server {
namespace {

// Lines are collected for this long, so that a file is not opened for each of them.
constexpr std::chrono::milliseconds kWriteInterval{100};

// Only requests that are in progress during a deletion add lines after it.
constexpr std::size_t kRemovedMax = 100;

constexpr std::string_view kAccessEnding = "log", kChangesEnding = "changes.log";
constexpr const char* kOperatorStem = "_operator.";  // No name of a tenant has an underscore.

// The result begins a safe file name: tenant names and cluster ids contain no dots and no slashes.
std::string file_stem(const Tenant& tenant) { return fmt::format("{}.{}.", tenant.name(), tenant.cluster_id()); }

}  // namespace

TenantAuditFiles::TenantAuditFiles(const Clock& clock, std::filesystem::path directory, RotationLimits limits)
    : clock_(clock), directory_(std::move(directory)), limits_(limits), writer_([this] { write_until_stopped(); }) {}

TenantAuditFiles::~TenantAuditFiles() {
  {
    const std::lock_guard lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_one();
  writer_.join();
}

// The time is in UTC, because tenants do not know the time zone of the machine.
std::string TenantAuditFiles::with_time(std::string_view line) const {
  const std::int64_t now_ms = clock_.wall_ms();
  return fmt::format("[{:%Y-%m-%d %H:%M:%S},{:03}] {}\n", fmt::gmtime(static_cast<std::time_t>(now_ms / 1000)),
                     now_ms % 1000, line);
}

// Returns null if the tenant has been removed.  The caller holds mutex_.
TenantAuditFiles::Queued* TenantAuditFiles::queue_of(const std::string& stem, std::string_view ending) {
  std::string name = stem + std::string(ending);
  if (const auto found = queued_.find(name); found != queued_.end()) return &found->second;
  if (std::ranges::find(removed_, stem) != removed_.end()) return nullptr;
  if (queued_.empty()) changed_.notify_one();
  return &queued_[std::move(name)];
}

void TenantAuditFiles::append(const Tenant& tenant, std::string_view line) {
  enqueue(file_stem(tenant), kAccessEnding, line);
}

void TenantAuditFiles::append_change(const Tenant* tenant, std::string_view line) {
  enqueue(tenant == nullptr ? kOperatorStem : file_stem(*tenant), kChangesEnding, line);
}

void TenantAuditFiles::enqueue(const std::string& stem, std::string_view ending, std::string_view line) {
  const std::string text = with_time(line);
  const std::lock_guard lock(mutex_);
  Queued* const queue = queue_of(stem, ending);
  if (queue == nullptr) return;
  // The lines that any client can cause leave half of the memory to the others.
  const bool is_change = ending == kChangesEnding;
  const bool has_room = queued_bytes_ < (is_change ? kAllQueuedBytesMax : kAllQueuedBytesMax / 2);
  const std::size_t bytes_max = !has_room ? kQueuedBytesMin : is_change ? kQueuedChangeBytesMax : kQueuedBytesMax;
  if (queue->lines.size() + text.size() > bytes_max) {
    ++queue->dropped;
    return;
  }
  queue->lines += text;
  queued_bytes_ += text.size();
}

void TenantAuditFiles::count_dropped(const Tenant& tenant) {
  const std::lock_guard lock(mutex_);
  if (Queued* const queue = queue_of(file_stem(tenant), kAccessEnding)) ++queue->dropped;
}

void TenantAuditFiles::write_until_stopped() {
  ::pthread_setname_np(::pthread_self(), "tenant-audit");
  for (bool is_last = false; !is_last;) {
    {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return is_stopping_ || !queued_.empty(); });
      is_last = changed_.wait_for(lock, kWriteInterval, [this] { return is_stopping_; });
    }
    write_queued();
  }
}

void TenantAuditFiles::write_queued() {
  const std::lock_guard disk(disk_mutex_);
  Batch batch;
  {
    const std::lock_guard lock(mutex_);
    batch.swap(queued_);
    queued_bytes_ = 0;
  }
  std::error_code ignored;  // The writes below report it.
  if (!batch.empty()) std::filesystem::create_directories(directory_, ignored);
  for (auto& [name, queue] : batch) {
    if (queue.dropped > 0)
      queue.lines += with_time(fmt::format("WARN Dropped audit log lines: too many at once count={}", queue.dropped));
    const Troubles::Attempt attempt(Job::audit_log, name);
    const auto written = append_rotating(directory_ / name, queue.lines, limits_);
    troubles().set(Job::audit_log, name, written ? "" : written.error().message());
    if (written || !failures_limiter_.admits(clock_.now())) continue;
    log_error("Failed to write the audit log of a tenant: its lines are lost",
              field("file", (directory_ / name).string()), field("error", written.error().message()),
              field("not_logged_before", failures_limiter_.left_out()));
  }
}

Result<> TenantAuditFiles::remove(const Tenant& tenant) {
  const std::string name = file_stem(tenant);
  const std::lock_guard disk(disk_mutex_);
  {
    const std::lock_guard lock(mutex_);
    std::erase_if(queued_, [&name](const auto& entry) { return entry.first.starts_with(name); });
    if (std::ranges::find(removed_, name) == removed_.end()) removed_.push_back(name);
    if (removed_.size() > kRemovedMax) removed_.pop_front();
  }
  // It lists the directory, because files_max may have been larger before.
  std::error_code error;
  for (std::filesystem::directory_iterator at(directory_, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename().string().starts_with(name)) std::filesystem::remove(at->path(), error);
    if (error) break;
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return Error(error.value(), boost::system::system_category());
  return ok();
}

}  // namespace muir::server
