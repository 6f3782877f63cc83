#include "server/process/upgrade/upgrade_state.h"

#include <set>

#include <fcntl.h>
#include <fmt/format.h>

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::server {
namespace {

using std::chrono::nanoseconds;

constexpr std::string_view kMagic = "MUIRUPGR";

class StateWriter : public wire::Writer {
 public:
  void text(std::string_view value) { write_bytes(as_bytes(value), false); }
  void instant(Instant time) { write_int64(std::chrono::duration_cast<nanoseconds>(time.time_since_epoch()).count()); }

  void connection(const PassedConnection& passed) {
    write_int32(passed.socket.get());
    text(passed.peer.host);
    write_uint16(passed.peer.port);
    text(as_text(passed.unread));
    text(passed.client_software_name);
    text(passed.client_software_version);
    instant(passed.muted_until);
    login(passed.sasl);
    text(passed.tenant_cluster_id);
    write_bool(passed.is_tenant_by_address);
    write_bool(passed.is_tenant_user);
  }

  void login(const SaslSession::Saved& sasl) {
    write_bool(sasl.were_versions_told);
    write_bool(sasl.principal.has_value());
    if (!sasl.principal) return;
    text(sasl.principal->type);
    text(sasl.principal->name);
    text(sasl.mechanism);
    write_bool(sasl.is_by_token);
    write_bool(sasl.expires_at.has_value());
    if (sasl.expires_at) instant(*sasl.expires_at);
  }

  void listener(const PassedListener& passed) {
    write_int32(passed.socket.get());
    text(passed.endpoint.listener_name);
    write_int16(static_cast<std::int16_t>(passed.endpoint.security_protocol));
    text(passed.endpoint.host);
    write_uint16(passed.endpoint.port);
    text(passed.admission);
    write_int32(static_cast<std::int32_t>(passed.connections.size()));
    for (const PassedConnection& one : passed.connections) connection(one);
  }
};

class UpgradeStateReader : public wire::Reader {
 public:
  using Reader::Reader;

  std::string text() { return std::string(read_text(read_uint32())); }
  Instant instant() { return Instant(nanoseconds(read_int64())); }

  OwnedFd descriptor() {
    const int fd = read_int32();
    if (!ok() || fd < 0) return {};
    if (taken_.insert(fd).second && ::fcntl(fd, F_SETFD, FD_CLOEXEC) == 0) return OwnedFd(fd);
    has_bad_descriptor = true;
    return {};
  }

  PassedConnection connection() {
    PassedConnection passed;
    passed.socket = descriptor();
    if (ok() && !passed.socket) has_bad_descriptor = true;
    passed.peer.host = text();
    passed.peer.port = read_uint16();
    const ByteView unread = read_view(read_uint32());
    passed.unread.assign(unread.begin(), unread.end());
    passed.client_software_name = text();
    passed.client_software_version = text();
    passed.muted_until = instant();
    passed.sasl = login();
    passed.tenant_cluster_id = text();
    passed.is_tenant_by_address = read_bool();
    passed.is_tenant_user = read_bool();
    return passed;
  }

  SaslSession::Saved login() {
    SaslSession::Saved sasl;
    sasl.were_versions_told = read_bool();
    if (!read_bool()) return sasl;
    sasl.principal.emplace().type = text();
    sasl.principal->name = text();
    sasl.mechanism = text();
    sasl.is_by_token = read_bool();
    if (read_bool()) sasl.expires_at = instant();
    return sasl;
  }

  PassedListener listener() {
    PassedListener passed;
    passed.socket = descriptor();
    passed.endpoint.listener_name = text();
    passed.endpoint.security_protocol = static_cast<SecurityProtocol>(read_int16());
    passed.endpoint.host = text();
    passed.endpoint.port = read_uint16();
    passed.admission = text();
    for (auto count = read_uint32(); count > 0 && ok(); --count) passed.connections.push_back(connection());
    return passed;
  }

  bool has_bad_descriptor = false;

 private:
  std::set<int> taken_;
};

void keep_open(const OwnedFd& fd) {
  if (fd) ::fcntl(fd.get(), F_SETFD, 0);
}

}  // namespace

OwnedBytes UpgradeState::encode() const {
  StateWriter writer;
  writer.write_view(as_bytes(kMagic));
  writer.write_int32(kVersion);
  writer.text(program);
  writer.text(failure);
  writer.write_int32(reports.get());
  writer.instant(handover.paused_at);
  writer.write_int32(handover.closed);
  writer.write_int32(static_cast<std::int32_t>(handover.listeners.size()));
  for (const PassedListener& listener : handover.listeners) writer.listener(listener);
  return writer.take();
}

ConfigResult<UpgradeState> UpgradeState::decode(ByteView bytes) {
  UpgradeStateReader reader(bytes);
  if (reader.read_text(kMagic.size()) != kMagic) return invalid_config("it is not the state of an upgrade");
  if (const std::int32_t version = reader.read_int32(); version != kVersion)
    return invalid_config(fmt::format("it has version {}, and this program reads version {}", version, kVersion));
  UpgradeState state;
  state.program = reader.text();
  state.failure = reader.text();
  state.reports = reader.descriptor();
  state.handover.paused_at = reader.instant();
  state.handover.closed = reader.read_int32();
  for (auto count = reader.read_uint32(); count > 0 && reader.ok(); --count)
    state.handover.listeners.push_back(reader.listener());
  if (!reader.ok() || reader.remaining() > 0) return invalid_config("it is malformed");
  if (reader.has_bad_descriptor) return invalid_config("it names a descriptor twice, or one that is not open");
  return state;
}

void UpgradeState::keep_open_on_exec() const {
  keep_open(reports);
  for (const PassedListener& listener : handover.listeners) {
    keep_open(listener.socket);
    for (const PassedConnection& connection : listener.connections) keep_open(connection.socket);
  }
}

}  // namespace muir::server
