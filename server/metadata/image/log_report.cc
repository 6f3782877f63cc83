#include "server/metadata/image/log_report.h"

#include "wire/codec/reader.h"
#include "wire/codec/writer.h"

namespace muir::server {

OwnedBytes encode_log_reports(std::span<const LogReport> reports) {
  wire::Writer writer;
  for (const LogReport& report : reports) {
    writer.write_uuid(report.partition.topic_id);
    writer.write_int32(report.partition.partition.value);
    writer.write_int32(report.leader_epoch.value);
    writer.write_int64(report.end_offset.value);
    writer.write_int64(report.committed_end.value);
    writer.write_uint16(static_cast<std::uint16_t>(report.epochs.size()));
    for (const auto& [epoch, offset] : report.epochs) {
      writer.write_int32(epoch.value);
      writer.write_int64(offset.value);
    }
  }
  return writer.take();
}

std::optional<std::vector<LogReport>> decode_log_reports(ByteView bytes) {
  wire::Reader reader(bytes);
  std::vector<LogReport> reports;
  while (reader.remaining() > 0) {
    LogReport& report = reports.emplace_back();
    report.partition = {reader.read_uuid(), PartitionId{reader.read_int32()}};
    report.leader_epoch = Epoch{reader.read_int32()};
    report.end_offset = Offset{reader.read_int64()};
    report.committed_end = Offset{reader.read_int64()};
    const std::size_t epochs = reader.read_uint16();
    if (epochs > LogReport::kEpochsMax || reports.size() > kLogReportsPerRequestMax) return std::nullopt;
    while (report.epochs.size() < epochs)
      report.epochs.push_back({Epoch{reader.read_int32()}, Offset{reader.read_int64()}});
  }
  if (!reader.ok()) return std::nullopt;
  return reports;
}

}  // namespace muir::server
