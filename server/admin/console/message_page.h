#pragma once

#include <chrono>
#include <deque>
#include <map>

#include <boost/json/value.hpp>

#include "server/client/pages/page_selection.h"
#include "server/client/schemas/record_decoder.h"

namespace muir::server::console {

// Collects the messages of one response as JSON (docs/reference/http-api.md).
class MessagePage {
 public:
  static constexpr std::size_t kHeadersMax = 100;
  // The decoded texts of a page have a budget of their own.  Beyond it only so much of each is included.
  static constexpr std::size_t kPreviewBytes = 1024;
  static constexpr std::chrono::seconds kDecodingMax{8};  // A slow registry must not hide the records.

  // `decoder` outlives the page.
  MessagePage(const PageLimits& limits, const RecordDecoder& decoder) : limits_(limits), decoder_(decoder) {}

  void add(std::int32_t partition, const wire::RecordView& record);
  bool is_empty() const { return count_ == 0; }

  // Merges the partitions by timestamp, and keeps the order within each.
  boost::json::array take_merged();

 private:
  using Decode = DecodedField (RecordDecoder::*)(const wire::RecordView&) const;

  boost::json::value field_of(const wire::RecordView& record, wire::NullableBytes bytes, Decode decode);
  boost::json::array headers_of(const wire::RecordView& record) const;

  PageLimits limits_;
  const RecordDecoder& decoder_;
  std::int64_t count_ = 0;
  std::size_t decoded_bytes_ = 0;
  std::chrono::nanoseconds decoding_time_{};
  std::map<std::int32_t, std::deque<boost::json::object>> partitions_;
};

}  // namespace muir::server::console
