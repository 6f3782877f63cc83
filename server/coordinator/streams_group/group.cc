#include "server/coordinator/streams_group/group.h"

#include <algorithm>
#include <utility>

namespace muir::server::streams {
namespace {

std::size_t hash_of_process(std::string_view process_id) { return std::hash<std::string_view>()(process_id); }

}  // namespace

const Member* Members::find(std::string_view member_id) const {
  const auto found = members_.find(member_id);
  return found == members_.end() ? nullptr : &found->second;
}

const std::string* Members::id_of_instance(std::string_view instance_id) const { return instances_.find(instance_id); }

std::size_t Members::holders_in_process(const TaskInRole& task, std::string_view process_id) const {
  const auto found = holders_.find(task);
  return found == holders_.end() ? 0 : found->second.count(hash_of_process(process_id));
}

void Members::set_metadata(const std::string& member_id, MemberMetadata metadata) {
  Member& member = members_[member_id];
  unindex(member_id, member);
  member.metadata = std::move(metadata);
  index(member_id, member);
}

void Members::set_current(const std::string& member_id, CurrentAssignment current) {
  Member& member = members_[member_id];
  unindex(member_id, member);
  member.current = std::move(current);
  index(member_id, member);
}

void Members::erase(const std::string& member_id) {
  const auto found = members_.find(member_id);
  if (found == members_.end()) return;
  unindex(member_id, found->second);
  members_.erase(found);
}

void Members::index(const std::string& member_id, const Member& member) {
  if (member.metadata.instance_id) instances_.add(*member.metadata.instance_id, member_id);
  const std::size_t process = hash_of_process(member.metadata.process_id);
  for (const Tasks* tasks : {&member.current.assigned, &member.current.revoking}) {
    for (const auto& [task, epoch] : *tasks) holders_[task].insert(process);
  }
}

void Members::unindex(const std::string& member_id, const Member& member) {
  if (member.metadata.instance_id) instances_.remove(*member.metadata.instance_id, member_id);
  const std::size_t process = hash_of_process(member.metadata.process_id);
  for (const Tasks* tasks : {&member.current.assigned, &member.current.revoking}) {
    for (const auto& [task, epoch] : *tasks) {
      const auto holders = holders_.find(task);
      holders->second.erase(holders->second.find(process));
      if (holders->second.empty()) holders_.erase(holders);
    }
  }
}

std::size_t TransientState::memory_bytes() const {
  std::size_t bytes = creation_errors.size() + (shutdown_requester ? shutdown_requester->size() : 0);
  for (const auto& [id, one] : reported)
    bytes += Reported::kBytesPerOffset * (one.offsets.size() + one.end_offsets.size());
  return bytes;
}

const Tasks& Group::target_of(std::string_view member_id) const {
  static const Tasks kNone;
  const auto found = targets.find(member_id);
  return found == targets.end() ? kNone : found->second;
}

std::string_view Group::state() const {
  if (is_empty()) return "Empty";
  if (topology == nullptr || topology->epoch() != metadata.validated_topology_epoch) return "NotReady";
  if (metadata.epoch > target_epoch) return "Assigning";
  const auto is_reconciled = [this](const auto& member) {
    return member.second.current.is_reconciled_to(target_epoch);
  };
  return std::ranges::all_of(members.all(), is_reconciled) ? "Stable" : "Reconciling";
}

}  // namespace muir::server::streams
