#include "server/kraft/quorum/log/quorum_state_file.h"

#include <boost/json.hpp>
#include <fmt/format.h>

#include "server/errors/quorum_errc.h"
#include "storage/disk/atomic_file.h"
#include "wire/codec/json_members.h"
#include "wire/record/crc32c.h"

namespace muir::server {
namespace {

namespace json = boost::json;

constexpr std::string_view kQuorumStateFileName = "/quorum-state";
constexpr std::int32_t kNone = -1;  // No leader, no vote.
// Apache Kafka ignores this member, and does not write it.
constexpr std::string_view kChecksumMember = "muirCrc32c";

// Covers the values and not the text, because operators edit `currentVoters` and reformat the file.
std::uint32_t election_checksum(std::int32_t leader, std::int32_t epoch, std::int32_t voted, const Uuid& directory) {
  return wire::crc32c(as_bytes(fmt::format("{} {} {} {}", leader, epoch, voted, directory.to_string())));
}

// Absent in version 0, and then not known.
Result<Uuid> voted_directory(const json::value& object, std::int16_t version) {
  const json::value* value = json_members::find(object, "votedDirectoryId");
  if (value == nullptr && version == 0) return Uuid{};
  if (value == nullptr || !value->is_string()) return QuorumErrc::malformed_quorum_state;
  const auto id = Uuid::parse(value->get_string());
  if (!id) return QuorumErrc::malformed_quorum_state;
  return *id;
}

}  // namespace

Result<storage::ElectionState> parse_quorum_state(std::string_view text) {
  // Kafka reads the first line only.
  const json::value object = json_members::parse_or_null(text.substr(0, text.find('\n')));
  const auto version = json_members::integer<std::int16_t>(object, "data_version");
  if (!version) return QuorumErrc::malformed_quorum_state;
  if (*version < 0 || 1 < *version) return QuorumErrc::unsupported_quorum_state;

  const auto leader = json_members::integer<std::int32_t>(object, "leaderId");
  const auto epoch = json_members::integer<std::int32_t>(object, "leaderEpoch");
  const auto voted = json_members::integer<std::int32_t>(object, "votedId");
  const auto directory = voted_directory(object, *version);
  if (!leader || !epoch || !voted || !directory) return QuorumErrc::malformed_quorum_state;
  if (*epoch < 0 || *leader < kNone || *voted < kNone) return QuorumErrc::malformed_quorum_state;
  if (json_members::find(object, kChecksumMember) != nullptr &&
      json_members::integer<std::int64_t>(object, kChecksumMember) !=
          election_checksum(*leader, *epoch, *voted, *directory))
    return QuorumErrc::malformed_quorum_state;

  storage::ElectionState election{.epoch = Epoch{*epoch}};
  if (*leader != kNone) election.leader_id = NodeId{*leader};
  if (*voted != kNone) election.voted = storage::ReplicaKey{NodeId{*voted}, *directory};
  return election;
}

std::string format_quorum_state(const storage::ElectionState& election, std::int16_t kraft_version,
                                const storage::VoterSet& voters) {
  const std::int32_t leader = election.leader_id.value_or(NodeId{kNone}).value;
  const std::int32_t voted = election.voted ? election.voted->id.value : kNone;
  const Uuid directory = election.voted && kraft_version != 0 ? election.voted->directory_id : Uuid{};
  json::object object;
  if (kraft_version == 0) object["clusterId"] = "";
  object["leaderId"] = leader;
  object["leaderEpoch"] = election.epoch.value;
  object["votedId"] = voted;
  if (kraft_version == 0) {
    object["appliedOffset"] = 0;
    json::array& current = object["currentVoters"].emplace_array();
    for (const NodeId id : voters.ids()) current.push_back(json::object{{"voterId", id.value}});
  } else {
    object["votedDirectoryId"] = directory.to_string();
  }
  object["data_version"] = kraft_version == 0 ? 0 : 1;
  object[kChecksumMember] = election_checksum(leader, election.epoch.value, voted, directory);
  return json::serialize(object);
}

Task<Result<std::optional<storage::ElectionState>>> read_quorum_state(storage::Disk& disk, std::string directory) {
  const auto bytes = co_await storage::read_file(disk, directory.append(kQuorumStateFileName), kQuorumStateBytesMax);
  if (!bytes) co_return bytes.error();
  if (!*bytes) co_return std::optional<storage::ElectionState>{};
  const auto election = parse_quorum_state(as_text(**bytes));
  if (!election) co_return election.error();
  co_return std::optional{*election};
}

Task<Result<void>> write_quorum_state(storage::Disk& disk, std::string directory, std::string text) {
  const ByteView bytes = as_bytes(text);
  co_return co_await storage::write_atomically(disk, directory.append(kQuorumStateFileName),
                                               OwnedBytes(bytes.begin(), bytes.end()));
}

}  // namespace muir::server
