#include "server/broker/telemetry/otlp.h"

#include <utility>

#include <protozero/exception.hpp>
#include <protozero/pbf_reader.hpp>

#include "wire/record/compression.h"

namespace muir::server {
namespace {

using protozero::pbf_reader;
using protozero::tag_and_type;
using Type = protozero::pbf_wire_type;
using Points = std::vector<ClientDataPoint>;

constexpr std::size_t kTextBytesMax = 256;
constexpr std::size_t kAttributesMax = 8;

// Field numbers of opentelemetry/proto/metrics/v1.
constexpr protozero::pbf_tag_type kResourceMetrics = 1, kScopeMetrics = 2, kMetrics = 2;
constexpr protozero::pbf_tag_type kName = 1, kGauge = 5, kSum = 7, kDataPoints = 1, kTemporality = 2;
constexpr protozero::pbf_tag_type kAsDouble = 4, kAsInt = 6, kAttributes = 7, kKey = 1, kValue = 2, kStringValue = 1;
constexpr std::int32_t kDelta = 1;

// Returns the last field with this number, or an empty view.
protozero::data_view field_of(pbf_reader message, protozero::pbf_tag_type number) {
  protozero::data_view found;
  while (message.next(number, Type::length_delimited)) found = message.get_view();
  return found;
}

// Returns whether the point is within the limits.
bool read_point(pbf_reader message, ClientDataPoint& point) {
  while (message.next()) {
    if (message.tag_and_type() == tag_and_type(kAsDouble, Type::fixed64)) {
      point.value = message.get_double();
    } else if (message.tag_and_type() == tag_and_type(kAsInt, Type::fixed64)) {
      point.value = static_cast<double>(message.get_sfixed64());
    } else if (message.tag_and_type() == tag_and_type(kAttributes, Type::length_delimited)) {
      const pbf_reader attribute = message.get_message();
      const auto key = field_of(attribute, kKey);
      const auto value = field_of(pbf_reader(field_of(attribute, kValue)), kStringValue);
      if (key.size() > kTextBytesMax || value.size() > kTextBytesMax || point.attributes.size() == kAttributesMax)
        return false;
      if (!key.empty() && !value.empty()) point.attributes[key.to_string()] = value.to_string();
    } else {
      message.skip();
    }
  }
  return true;
}

bool is_delta(pbf_reader sum) { return sum.next(kTemporality, Type::varint) && sum.get_enum() == kDelta; }

void read_metric(const pbf_reader& metric, std::size_t points_max, Points& points) {
  const auto name = field_of(metric, kName);
  if (name.empty() || name.size() > kTextBytesMax) return;
  const auto sum = field_of(metric, kSum);
  const bool has_deltas = is_delta(pbf_reader(sum));
  pbf_reader data(sum.empty() ? field_of(metric, kGauge) : sum);
  while (points.size() < points_max && data.next(kDataPoints, Type::length_delimited)) {
    ClientDataPoint point{.name = name.to_string(), .is_delta = has_deltas};
    if (read_point(data.get_message(), point)) points.push_back(std::move(point));
  }
}

}  // namespace

std::optional<Points> read_metrics_data(ByteView bytes, std::size_t points_max) {
  Points points;
  try {
    for (pbf_reader data(reinterpret_cast<const char*>(bytes.data()), bytes.size());
         data.next(kResourceMetrics, Type::length_delimited);) {
      for (pbf_reader resource = data.get_message(); resource.next(kScopeMetrics, Type::length_delimited);) {
        for (pbf_reader scope = resource.get_message(); scope.next(kMetrics, Type::length_delimited);)
          read_metric(scope.get_message(), points_max, points);
      }
    }
  } catch (const protozero::exception&) {
    return std::nullopt;
  }
  return points;
}

std::optional<Points> read_pushed_metrics(wire::CompressionType type, ByteView bytes, std::size_t bytes_max,
                                          std::size_t points_max) {
  wire::Decompressor decompressor;
  const auto data = decompressor.read_all(type, bytes, bytes_max);
  return data ? read_metrics_data(*data, points_max) : std::nullopt;
}

}  // namespace muir::server
