#include "compat-tests/faults/simulation/system/disk.h"

#include <algorithm>

#include "compat-tests/faults/simulation/system/process.h"

namespace muir::simulation {
namespace {

constexpr Duration kHangCheckInterval = 50ms;

void collect_files(const Inode& directory, const std::string& prefix, std::map<std::string, InodePtr>& files) {
  for (const auto& [name, inode] : directory.entries) {
    if (inode->is_directory) {
      collect_files(*inode, prefix + name + "/", files);
    } else {
      files.emplace(prefix + name, inode);
    }
  }
}

void put_entry(Inode& directory, const std::string& name, const InodePtr& inode) {
  if (inode) {
    directory.entries[name] = inode;
  } else {
    directory.entries.erase(name);
  }
}

}  // namespace

Disk::Disk() : root_(std::make_shared<Inode>()) { root_->is_directory = true; }

Outcome Disk::access(Access kind) {
  Random& random = scheduler().random;
  const bool is_sync = kind == Access::sync;
  if (kind == Access::change) truncations_and_renames.wake_all();
  allow_preemption();
  if (is_sync) sleep_for(random.between(50us, faults.slow > 0 ? 300ms : sync_time_max));
  if (faults.slow > 0 && random.percent(20)) sleep_for(random.between(1ms, 20ms));
  while ((is_sync && faults.hanging_syncs > 0) ||
         (kind == Access::read ? faults.hanging_reads : faults.hanging_writes) > 0)
    sleep_for(kHangCheckInterval);
  if (faults.failing > 0 && random.percent(30)) return -EIO;
  return kind == Access::grow && faults.full > 0 ? -ENOSPC : 0;
}

InodePtr Disk::find(std::string_view path) const {
  const InodePtr* inode = &root_;
  while (!path.empty()) {
    const std::string_view name = path.substr(0, path.find('/'));
    path.remove_prefix(std::min(path.size(), name.size() + 1));
    if (name.empty() || name == ".") continue;
    const auto entry = (*inode)->entries.find(name);
    if (entry == (*inode)->entries.end()) return nullptr;
    inode = &entry->second;
  }
  return *inode;
}

InodePtr Disk::parent_of(std::string_view path) const {
  const InodePtr parent = find(path.substr(0, path.rfind('/') + 1));
  return parent && parent->is_directory ? parent : nullptr;
}

void Disk::set_entry(std::string_view path, const InodePtr& inode) {
  const InodePtr directory = parent_of(path);
  const std::string name(path.substr(path.rfind('/') + 1));
  uncommitted_.push_back({last_change_, directory, name, find(path)});
  put_entry(*directory, name, inode);
  directory->last_change = last_change_;
}

Outcome Disk::create(std::string_view path, bool is_directory) {
  if (find(path)) return -EEXIST;
  if (!parent_of(path)) return -ENOENT;
  const auto inode = std::make_shared<Inode>();
  inode->is_directory = is_directory;
  if (current_thread != nullptr && missed_removals_.contains(path)) inode->late_creator = &this_process();
  inode->last_change = ++last_change_;
  set_entry(path, inode);
  return 0;
}

Outcome Disk::remove(std::string_view path, bool is_directory) {
  const InodePtr inode = find(path);
  if (!inode) {
    missed_removals_.emplace(path);
    return -ENOENT;
  }
  if (inode->is_directory != is_directory) return is_directory ? -ENOTDIR : -EISDIR;
  if (!inode->entries.empty()) return -ENOTEMPTY;
  ++last_change_;
  set_entry(path, nullptr);
  return 0;
}

Outcome Disk::rename(std::string_view from, std::string_view to) {
  const InodePtr inode = find(from);
  const InodePtr replaced = find(to);
  if (!inode || !parent_of(to)) return -ENOENT;
  if (replaced == inode) return 0;
  if (replaced && replaced->is_directory != inode->is_directory) return inode->is_directory ? -ENOTDIR : -EISDIR;
  if (replaced && !replaced->entries.empty()) return -ENOTEMPTY;
  ++last_change_;
  set_entry(to, inode);
  set_entry(from, nullptr);
  return 0;
}

void Disk::link_later(std::string_view from, std::string_view to) {
  scheduler().after(scheduler().random.between(0s, 2s), [this, inode = find(from), path = std::string(to)] {
    if (inode && parent_of(path)) set_entry(path, inode);
  });
}

Outcome Disk::store(const std::vector<InodePtr>& inodes, std::uint64_t last_change) {
  std::vector<FileContents::Changes> changes;
  changes.reserve(inodes.size());
  for (const InodePtr& inode : inodes) changes.push_back(inode->contents.unsynced_changes());
  if (const Outcome error = access(Access::sync)) return error;
  for (std::size_t i = 0; i < inodes.size(); ++i) inodes[i]->contents.store(changes[i]);
  while (!uncommitted_.empty() && uncommitted_.front().change <= last_change) uncommitted_.pop_front();
  return 0;
}

Outcome Disk::sync(const InodePtr& inode) { return store({inode}, inode->last_change); }

Outcome Disk::sync_all() {
  std::vector<InodePtr> dirty;
  for (const auto& [path, inode] : files())
    if (inode->contents.is_dirty()) dirty.push_back(inode);
  return store(dirty, last_change_);
}

InodePtr copy_of(const Inode& inode) {
  const auto copy = std::make_shared<Inode>();
  copy->is_directory = inode.is_directory;
  copy->modified = inode.modified;
  copy->contents.write(0, inode.contents.cached());
  copy->contents.store(copy->contents.unsynced_changes());
  for (const auto& [name, entry] : inode.entries) copy->entries[name] = copy_of(*entry);
  return copy;
}

void Disk::restore(const Inode& root) {
  root_ = copy_of(root);
  uncommitted_.clear();
}

void Disk::lose_power() {
  Random& random = scheduler().random;
  const std::uint64_t last_kept = uncommitted_.empty() ? 0 : random.pick(uncommitted_).change;
  const bool keeps_none = random.percent(30);
  for (; !uncommitted_.empty(); uncommitted_.pop_back()) {
    const Undo& undo = uncommitted_.back();
    if (keeps_none || undo.change > last_kept) put_entry(*undo.directory, undo.name, undo.former);
  }
  for (const auto& [path, inode] : files()) inode->contents.lose_power(random);
}

std::map<std::string, InodePtr> Disk::files() const {
  std::map<std::string, InodePtr> files;
  collect_files(*root_, "", files);
  return files;
}

}  // namespace muir::simulation
