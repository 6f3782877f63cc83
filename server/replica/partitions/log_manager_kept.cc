#include <fmt/format.h>

#include "server/replica/partitions/log_manager.h"
#include "server/runtime/log.h"
#include "storage/log/kept_logs.h"

namespace muir::server {

void LogManager::keep_loaded(const std::function<std::string(const Uuid&, const std::string&)>& kept_as) {
  for (auto* const logs : {&loaded_, &futures_}) {
    std::erase_if(*logs, [&](const auto& entry) {
      storage::Log& log = *entry.second.log;
      const std::string directory = log.directory();
      const std::string topic = kept_as(entry.first.topic_id, partition_of(directory).topic);
      if (topic.empty()) return false;
      log.set_high_watermark(entry.second.high_watermark);
      Result<std::string> renamed = std::string();
      if (logs == &futures_ || !log.keep(topic, false).run_inline()) {
        log_warn("Cannot keep a deleted partition", field("dir", directory));
        renamed = log.mark_deleted().run_inline();
      }
      deleted(directory, renamed ? *renamed : "", clock_.now());
      return true;
    });
  }
}

// After a failure the log is kept again, so that the next attempt finds it.
Task<Result<std::optional<OpenedLog>>> LogManager::restore(Pool& pool, TopicIdPartition id, std::string topic,
                                                           storage::LogConfig config) {
  for (Managed& managed : dirs_) {
    if (!managed.open) continue;
    const std::string path = storage::kept_log_path(managed.dir.path, topic, id.key.partition, id.key.topic_id);
    const auto read = [&] { return storage::read_kept_mark(disk_, path).run_inline(); };
    const auto mark = co_await pool.run(read);
    if (!mark) continue;
    const auto forgotten = co_await forget_former_log(managed, id);
    if (!forgotten) co_return forgotten.error();
    const std::string live =
        managed.dir.path + "/" + storage::partition_directory_name(id.topic.name, id.key.partition);
    const auto open = [&]() -> Result<std::unique_ptr<storage::Log>> {
      auto done = disk_.rename(path, live).get();
      if (done) done = disk_.sync_directory(managed.dir.path).get();
      if (!done) return done.error();
      auto log = open_log({.directory = live,
                           .config = config,
                           .topic_id = id.key.topic_id,
                           .recovery_point = mark->end,
                           .log_start_offset = mark->start,
                           .keeps_synced_records = true},
                          id.topic.name);
      done =
          log ? disk_.remove(fmt::format("{}/{}", live, storage::kRemainsFile)).get() : disk_.rename(live, path).get();
      return log;
    };
    auto log = co_await pool.run(open);
    if (!log) co_return log.error();
    ++managed.partitions;
    co_return std::optional(OpenedLog{std::move(*log), mark->high_watermark});
  }
  co_return std::optional<OpenedLog>();
}

}  // namespace muir::server
