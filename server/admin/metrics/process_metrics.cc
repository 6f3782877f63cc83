#include <filesystem>
#include <fstream>
#include <map>

#include <fmt/format.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "server/admin/metrics/writers.h"
#include "server/config/machine/memory_share.h"

namespace muir::server {
namespace {

const std::chrono::duration<double> kStartTime = std::chrono::system_clock::now().time_since_epoch();

double seconds_in(const timeval& time) {
  return seconds_of(std::chrono::seconds(time.tv_sec) + std::chrono::microseconds(time.tv_usec));
}

std::ptrdiff_t count_open_files() {
  std::error_code error;
  std::ptrdiff_t count = 0;
  for (std::filesystem::directory_iterator file("/proc/self/fd", error), end; !error && file != end;
       file.increment(error))
    ++count;
  return count;
}

void write_memory(Exposition& out) {
  std::uint64_t virtual_pages = 0, resident_pages = 0;
  std::ifstream("/proc/self/statm") >> virtual_pages >> resident_pages;
  const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  out.gauge("process_virtual_memory_bytes", "Virtual memory of the process.", virtual_pages * page_bytes);
  out.gauge("process_resident_memory_bytes", "Resident memory of the process, without the page cache.",
            resident_pages * page_bytes);
  out.gauge("muir_memory_limit_bytes", "The memory of the machine, or the limit of the control group.",
            memory_of_this_process());
}

void write_io(Exposition& out, std::string_view server) {
  std::map<std::string, std::uint64_t> counts;
  std::ifstream file("/proc/self/io");
  std::string key;
  for (std::uint64_t count = 0; std::getline(file >> std::ws, key, ':') && file >> count;) counts[key] = count;
  for (const char* const name :
       {"read_bytes", "write_bytes", "cancelled_write_bytes", "rchar", "wchar", "syscr", "syscw"})
    out.gauge(fmt::format("kafka_server_{}_linux_disk_{}", server, name),
              fmt::format("The count {} of /proc/self/io.", name), counts[name]);
}

void write_disk_space(Exposition& out, const std::vector<std::string>& dirs) {
  if (!out.wants("muir_log_dir_")) return;
  auto& size = out.gauge("muir_log_dir_size_bytes", "Size of the file system of a log directory.");
  auto& usable = out.gauge("muir_log_dir_usable_bytes", "Free space in the file system of a log directory.");
  for (const std::string& dir : dirs) {
    struct statvfs space{};
    if (::statvfs(dir.c_str(), &space) != 0) continue;
    size.add({{"dir", dir}}, space.f_blocks * space.f_frsize);
    usable.add({{"dir", dir}}, space.f_bavail * space.f_frsize);
  }
}

}  // namespace

void write_process_metrics(Exposition& out, const BrokerConfig* node) {
  rusage usage{};
  rlimit files{};
  ::getrusage(RUSAGE_SELF, &usage);
  ::getrlimit(RLIMIT_NOFILE, &files);
  out.counter("process_cpu_seconds_total", "Processor time of the process.",
              seconds_in(usage.ru_utime) + seconds_in(usage.ru_stime));
  out.gauge("process_start_time_seconds", "When the program started, in seconds since 1970.", kStartTime.count());
  out.gauge("process_max_fds", "The limit of open files and sockets.", files.rlim_cur);
  if (out.wants("process_open_fds")) out.gauge("process_open_fds", "Open files and sockets.", count_open_files());
  write_memory(out);
  if (node == nullptr) return;
  if (node->is_broker) write_io(out, "kafkaserver");
  if (node->is_controller) write_io(out, "controllerserver");
  write_disk_space(out, node->log_dirs);
}

}  // namespace muir::server
