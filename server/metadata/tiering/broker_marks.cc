#include "server/metadata/tiering/broker_marks.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>

#include "storage/stores/file_store.h"

namespace muir::server {
namespace {

constexpr const char* kBrokerMarkPrefix = "broker-";
constexpr const char* kLastMarkFile = "muir-tiered-mark";
constexpr const char* kUnconfirmedKey = "unconfirmed";
constexpr const char* kFolderKey = "folder";
constexpr std::ptrdiff_t kUnconfirmedMax = 64;

// Returns what a folder keeps over restarts, and loses when it is copied.  Some file systems renumber their inodes, so
// those count only without a time of birth.  A snapshot of a disk keeps both, but has another path or machine.
std::string identity_of(const std::string& folder) {
  struct statx status{};
  if (::statx(AT_FDCWD, folder.c_str(), 0, STATX_BTIME | STATX_INO, &status) != 0) return "";
  const auto birth = status.stx_btime;
  const std::string inode = (status.stx_mask & STATX_BTIME) != 0 ? fmt::format("{}.{}", birth.tv_sec, birth.tv_nsec)
                                                                 : std::to_string(status.stx_ino);
  std::string machine;
  std::ifstream("/etc/machine-id") >> machine;
  std::error_code ignored;
  return fmt::format("{} {} {}", inode, machine, std::filesystem::canonical(folder, ignored).string());
}

// Returns the node's file, or no entries if it is about another store or owner.
StateEntries load_last_mark(const std::string& folder, const TieredStore& store, const StoreClaim& claim) {
  auto last = StateEntries::load(*storage::open_file_store(folder), kLastMarkFile);
  if (!last || last->text("owner") != claim.name || last->text("store") != store.description) return {};
  return std::move(*last);
}

void store_last_mark(const std::string& folder, const StateEntries& entries) {
  const auto files = storage::open_file_store(folder);
  std::ignore = files->remove(std::string(kLastMarkFile) + ".part");
  std::ignore = entries.store(*files, kLastMarkFile);  // An older file only lets more copies pass.
}

}  // namespace

std::optional<BrokerMark> BrokerMark::of(const MetadataImage& image, NodeId broker) {
  const BrokerRegistration* const known = image.cluster.broker(broker);
  if (known == nullptr) return std::nullopt;
  return BrokerMark{{image.last_offset, image.last_epoch}, known->incarnation_id.to_string(), known->epoch};
}

// The second condition finds two clusters that have started from one copy, and whose epochs are equal.
bool BrokerMark::contradicts(const BrokerMark& stored, storage::OffsetAndEpoch epoch_end) const {
  const bool is_in_log = stored.last_record.epoch <= epoch_end.epoch && stored.last_record.offset < epoch_end.offset;
  return !is_in_log || (stored.incarnation != incarnation && broker_epoch <= stored.last_record.offset.value);
}

std::string BrokerMarks::name_of(NodeId broker) const {
  return claim_.folder(store_) + kBrokerMarkPrefix + std::to_string(broker.value);
}

storage::StoreResult<std::optional<BrokerMark>> BrokerMarks::load(NodeId broker) const {
  const auto stored = StateEntries::load(*store_.objects, name_of(broker));
  // Without the permission to list, S3 rejects the read of a missing object.
  if (!stored && !storage::is_lost_object(stored.error()) && stored.error().kind != storage::StoreError::Kind::rejected)
    return stored.error();
  if (!stored || stored->text("owner") != claim_.name) return std::optional<BrokerMark>();
  const storage::OffsetAndEpoch last_record{Offset{stored->number("offset")},
                                            Epoch{static_cast<std::int32_t>(stored->number("epoch"))}};
  return std::optional(BrokerMark{last_record, stored->text("incarnation")});
}

// A write that fails, or that a crash interrupts, may still take effect after a later one.  So the node notes it first.
storage::StoreResult<> BrokerMarks::store(NodeId broker, const BrokerMark& mark,
                                          const std::string& local_folder) const {
  const std::string offset = std::to_string(mark.last_record.offset.value);
  StateEntries entries{{"owner", claim_.name},
                       {"offset", offset},
                       {"epoch", std::to_string(mark.last_record.epoch.value)},
                       {"incarnation", mark.incarnation}};
  StateEntries last = load_last_mark(local_folder, store_, claim_);
  if (last.empty()) last = {{"owner", claim_.name}, {"store", store_.description}};
  if (std::ranges::count(last, kUnconfirmedKey, &StateEntries::value_type::first) >= kUnconfirmedMax)
    last.erase(std::ranges::find(last, kUnconfirmedKey, &StateEntries::value_type::first));
  std::erase_if(last, [](const auto& entry) { return entry.first == kFolderKey; });
  last.emplace_back(kFolderKey, identity_of(local_folder));
  last.emplace_back(kUnconfirmedKey, offset);
  store_last_mark(local_folder, last);
  if (auto stored = entries.store(*store_.objects, name_of(broker)); !stored) return stored;
  last.pop_back();
  // So may the first attempt of a write that the store's client has repeated.
  if (last.text("incarnation") == mark.incarnation) entries.emplace_back("previous", last.text("offset"));
  entries.emplace_back("store", store_.description);
  for (auto& entry : last)
    if (entry.first == kUnconfirmedKey || entry.first == kFolderKey) entries.push_back(std::move(entry));
  store_last_mark(local_folder, entries);
  return {};
}

bool BrokerMarks::is_outdated(const BrokerMark& stored, const std::string& local_folder) const {
  const StateEntries last = load_last_mark(local_folder, store_, claim_);
  const std::int64_t offset = stored.last_record.offset.value;
  const StateEntries::value_type as_unconfirmed(kUnconfirmedKey, std::to_string(offset));
  const std::int64_t oldest = last.number(last.text("previous").empty() ? "offset" : "previous");
  return offset < oldest && std::ranges::count(last, as_unconfirmed) == 0;
}

bool BrokerMarks::is_copied(const std::string& local_folder) const {
  const std::string marked_from = load_last_mark(local_folder, store_, claim_).text(kFolderKey);
  return !marked_from.empty() && marked_from != identity_of(local_folder);
}

bool BrokerMarks::has_used_other_store(const std::string& local_folder) const {
  const auto last = StateEntries::load(*storage::open_file_store(local_folder), kLastMarkFile);
  return last && last->text("owner") == claim_.name && last->text("store") != store_.description;
}

storage::StoreResult<> BrokerMarks::remove_all() const {
  std::vector<std::string> names;
  const std::string prefix = claim_.folder(store_) + kBrokerMarkPrefix;
  auto done = store_.objects->list(claim_.folder(store_), [&](const storage::ObjectInfo& one) {
    if (one.name.starts_with(prefix)) names.push_back(one.name);
  });
  for (const std::string& name : names)
    if (done) done = store_.objects->remove(name);
  return done;
}

}  // namespace muir::server
