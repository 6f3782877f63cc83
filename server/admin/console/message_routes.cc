#include <algorithm>
#include <charconv>
#include <deque>
#include <functional>
#include <limits>
#include <numeric>

#include <fmt/format.h>

#include "server/admin/console/api_call.h"
#include "server/client/records/record_page.h"
#include "server/client/records/record_sender.h"
#include "server/config/config_text.h"
#include "wire/base/clock.h"
#include "wire/codec/base64.h"
#include "wire/codec/utf8.h"

namespace muir::server::console {
namespace {

using operations::JsonResult;
using operations::OperationResult;

constexpr std::int64_t kMessagesDefault = 50, kMessagesMax = 500;
// These limit the size of a key, of a value, and of all headers together.
constexpr std::int64_t kFieldBytesDefault = 64 << 10, kFieldBytesMax = 1 << 20;
constexpr std::size_t kPageBytesMax = 4 << 20;  // A page ends after the message that exceeds it.
constexpr std::size_t kHeadersMax = 100;
constexpr std::int32_t kCursorPartitionsMax = 256;  // So that the cursor fits into the target of a request.
constexpr std::int32_t kIndexMax = std::numeric_limits<std::int32_t>::max();

// Returns at most `bytes_max` of `text`, without a part of a UTF-8 sequence at the end.
std::string_view beginning_of(std::string_view text, std::size_t bytes_max) {
  if (text.size() <= bytes_max) return text;
  std::size_t end = bytes_max;
  while (end > 0 && end + 3 > bytes_max && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end);
}

bool is_readable(std::string_view text) {
  const auto is_control = [](unsigned char c) { return c < ' ' && c != '\t' && c != '\n' && c != '\r'; };
  return std::ranges::none_of(text, is_control) && wire::is_valid_utf8(text);
}

// Collects the messages of one page as JSON.
class MessagePage {
 public:
  explicit MessagePage(std::size_t field_bytes_max) : field_bytes_max_(field_bytes_max) {}

  // Returns false if the page is full.
  bool add(std::int32_t partition, const wire::RecordView& record) {
    if (bytes_ >= kPageBytesMax) return false;
    partitions_[partition].push_back(json::object{{"partition", partition},
                                                  {"offset", record.offset.value},
                                                  {"timestamp", record.timestamp},
                                                  {"key", data_of(record.key, field_bytes_max_)},
                                                  {"value", data_of(record.value, field_bytes_max_)},
                                                  {"header_count", record.headers.size()},
                                                  {"headers", headers_of(record)}});
    return true;
  }

  // Merges the partitions by timestamp, and keeps the order within each.
  json::array take_merged() {
    const auto next_time = [](const auto& entry) { return entry.second.front().at("timestamp").get_int64(); };
    json::array messages;
    while (!partitions_.empty()) {
      const auto oldest = std::ranges::min_element(partitions_, {}, next_time);
      messages.push_back(std::move(oldest->second.front()));
      oldest->second.pop_front();
      if (oldest->second.empty()) partitions_.erase(oldest);
    }
    return messages;
  }

 private:
  json::value data_of(wire::NullableBytes bytes, std::size_t bytes_max) {
    if (!bytes) return nullptr;
    const std::string_view text = beginning_of(as_text(*bytes), bytes_max);
    json::object data{{"size", bytes->size()}, {"truncated", bytes->size() > bytes_max}};
    if (is_readable(text))
      data["text"] = text;
    else
      data["base64"] = wire::to_base64(bytes->first(std::min(bytes->size(), bytes_max)));
    bytes_ += text.size();
    return data;
  }

  json::array headers_of(const wire::RecordView& record) {
    const std::size_t bytes_end = bytes_ + field_bytes_max_;
    json::array headers;
    for (const wire::RecordHeader& header : record.headers) {
      if (headers.size() == kHeadersMax || bytes_ + header.key.size() > bytes_end) break;
      bytes_ += header.key.size();
      headers.push_back(json::object{{"key", header.key}, {"value", data_of(header.value, bytes_end - bytes_)}});
    }
    return headers;
  }

  std::size_t field_bytes_max_;
  std::size_t bytes_ = 0;
  std::map<std::int32_t, std::deque<json::object>> partitions_;
};

// A cursor is PARTITION:OFFSET,...
ByPartition read_cursor(ApiArguments& arguments) {
  ByPartition cursor;
  const auto text = arguments.text("cursor");
  if (!text) return cursor;
  for (const std::string& entry : split_list(*text)) {
    const char* const end = entry.data() + entry.size();
    std::int32_t partition = 0;
    auto read = std::from_chars(entry.data(), end, partition);
    const bool has_partition = read.ec == std::errc() && read.ptr != end && *read.ptr == ':';
    if (has_partition) read = std::from_chars(read.ptr + 1, end, cursor[partition]);
    if (!has_partition || read.ec != std::errc() || read.ptr != end)
      arguments.reject("cursor", "must be that of an earlier response");
  }
  return cursor;
}

std::string cursor_text(const ByPartition& cursor) {
  std::vector<std::string> entries;
  entries.reserve(cursor.size());
  for (const auto& [partition, offset] : cursor) entries.push_back(fmt::format("{}:{}", partition, offset));
  return join(entries, ",");
}

PageRequest read_page_request(ApiArguments& arguments) {
  PageRequest request{.cursor = read_cursor(arguments)};
  request.records_max = arguments.integer("limit", 1, kMessagesMax).value_or(kMessagesDefault);
  const std::string offset = arguments.text("offset").value_or(request.cursor.empty() ? "newest" : "beginning");
  request.prefers_newest = offset == "newest";
  const auto start = OffsetChoice::parse(request.prefers_newest ? "beginning" : offset);
  if (start && start->kind != OffsetChoice::Kind::stored)
    request.start = *start;
  else
    arguments.reject("offset", "must be newest, beginning, end, OFFSET, -COUNT or s@MILLISECONDS");
  return request;
}

std::optional<std::int32_t> read_partition(ApiArguments& arguments) {
  const auto index = arguments.integer("partition", 0, kIndexMax);
  return index ? std::optional(static_cast<std::int32_t>(*index)) : std::nullopt;
}

OperationResult<TopicClient> connect_to_topic(ApiCall& call, std::optional<std::int32_t> partition) {
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  const auto deadline = std::chrono::steady_clock::now() + kRetryMax;
  auto topic = TopicClient::connect(call.settings.bootstrap_servers, call.dialer, call.name, false, deadline);
  if (!topic) return operation_error(topic.error());
  if (partition && *partition >= topic->partition_count())
    return operation_error({fmt::format("topic {} has no partition {}", call.name, *partition),
                            wire::ErrorCode::UNKNOWN_TOPIC_OR_PARTITION});
  return std::move(*topic);
}

JsonResult read_messages(ApiCall& call) {
  PageRequest request = read_page_request(call.arguments);
  const auto partition = read_partition(call.arguments);
  const std::int64_t field_bytes = call.arguments.integer("bytes", 1, kFieldBytesMax).value_or(kFieldBytesDefault);
  auto topic = connect_to_topic(call, partition);
  if (!topic) return topic.error();
  if (!partition && topic->partition_count() > kCursorPartitionsMax)
    return operations::invalid_argument(
        fmt::format("topic {} has more than {} partitions: choose one partition", call.name, kCursorPartitionsMax));
  request.partitions.resize(partition ? 1 : static_cast<std::size_t>(topic->partition_count()));
  std::iota(request.partitions.begin(), request.partitions.end(), partition.value_or(0));
  MessagePage page(static_cast<std::size_t>(field_bytes));
  const auto end = read_page(*topic, request, std::bind_front(&MessagePage::add, &page));
  if (!end) return operation_error(end.error());
  json::object result{{"cursor", cursor_text(end->cursor)}, {"has_more", end->has_more}, {"skipped", end->skipped}};
  result["messages"] = page.take_merged();
  return result;
}

// The record in the body of a request.  Its views refer to this object and to the arguments.
class RequestedRecord {
 public:
  explicit RequestedRecord(ApiArguments& arguments) : arguments_(arguments) {
    record_.timestamp = system_clock().wall_ms();
    record_.key = bytes_of("key", arguments.find("key"));
    record_.value = bytes_of("value", arguments.find("value"));
    if (const json::value* headers = arguments.find("headers"); headers != nullptr && !read_headers(*headers))
      arguments.reject("headers", R"(must be a list of {"key": TEXT, "value": DATA})");
    record_.headers = headers_;
  }

  const wire::NewRecord& record() const { return record_; }

 private:
  wire::NullableBytes bytes_of(std::string_view name, const json::value* data) {
    if (data == nullptr || data->is_null()) return std::nullopt;
    if (data->is_string()) return as_bytes(data->get_string());
    const json::value* encoded = data->is_object() ? data->get_object().if_contains("base64") : nullptr;
    if (encoded != nullptr && encoded->is_string())
      if (auto bytes = wire::from_base64(encoded->get_string())) return decoded_.emplace_back(std::move(*bytes));
    arguments_.reject(name, R"(must be a string, null or {"base64": TEXT})");
    return std::nullopt;
  }

  bool read_headers(const json::value& headers) {
    if (!headers.is_array()) return false;
    for (const json::value& header : headers.get_array()) {
      const json::value* key = header.is_object() ? header.get_object().if_contains("key") : nullptr;
      if (key == nullptr || !key->is_string()) return false;
      headers_.push_back(
          {key->get_string(), bytes_of("the value of a header", header.get_object().if_contains("value"))});
    }
    return true;
  }

  ApiArguments& arguments_;
  std::deque<OwnedBytes> decoded_;
  std::vector<wire::RecordHeader> headers_;
  wire::NewRecord record_;
};

JsonResult produce(ApiCall& call) {
  const RequestedRecord requested(call.arguments);
  // An empty body must not write a record.
  if (!requested.record().key && !requested.record().value) call.arguments.reject("key or value", "is required");
  auto partition = read_partition(call.arguments);
  auto topic = connect_to_topic(call, partition);
  if (!topic) return topic.error();
  // A new sender would write every record without a key to the first partition.
  if (!partition && !requested.record().key && topic->partition_count() > 0)
    partition = static_cast<std::int32_t>(requested.record().timestamp % topic->partition_count());
  auto sender = RecordSender::create(std::move(*topic), {.partition = partition});
  if (!sender) return operation_error(sender.error());
  if (auto added = sender->add(requested.record()); !added) return operation_error(added.error());
  if (auto sent = sender->flush(); !sent) return operation_error(sent.error());
  return json::object{{"partition", sender->last_batch().partition}, {"offset", sender->last_batch().offset}};
}

constexpr ApiRoute kMessageRoutes[] = {
    {"GET", "topics/*/messages", read_messages},
    {"POST", "topics/*/messages", produce},
};

}  // namespace

std::span<const ApiRoute> message_routes() { return kMessageRoutes; }

}  // namespace muir::server::console
