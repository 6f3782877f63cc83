#include <deque>

#include <boost/json/serialize.hpp>
#include <fmt/core.h>

#include "server/admin/console/api_call.h"
#include "server/admin/console/message_query.h"
#include "server/admin/console/message_reading.h"
#include "server/client/records/record_sender.h"
#include "server/client/schemas/record_encoder.h"
#include "wire/base/clock.h"
#include "wire/codec/base64.h"
#include "wire/codec/json_members.h"

namespace muir::server::console {
namespace {

using operations::JsonResult;
using operations::OperationResult;

OperationResult<TopicClient> connect_to_topic(ApiCall& call, std::optional<std::int32_t> partition) {
  if (auto valid = call.arguments.finish(); !valid) return valid.error();
  const auto deadline = std::chrono::steady_clock::now() + kRetryMax;
  auto topic = TopicClient::connect(call.settings.bootstrap_servers, call.dialer, call.name, false, deadline);
  if (!topic) return operation_error(topic.error());
  if (partition && *partition >= topic->partition_count()) return no_such_partition(call.name, *partition);
  return std::move(*topic);
}

// The record in the body of a request.  Its views refer to this object and to the arguments.
class RequestedRecord {
 public:
  explicit RequestedRecord(ApiCall& call) : call_(call), arguments_(call.arguments) {
    ApiArguments& arguments = call.arguments;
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
    if ((name == "key" || name == "value") && json_members::find(*data, "json") != nullptr)
      return by_schema(name, *data);
    const json::value* encoded = data->is_object() ? data->get_object().if_contains("base64") : nullptr;
    if (encoded != nullptr && encoded->is_string())
      if (auto bytes = wire::from_base64(encoded->get_string())) return decoded_.emplace_back(std::move(*bytes));
    arguments_.reject(name, R"(must be a string, null or {"base64": TEXT})");
    return std::nullopt;
  }

  wire::NullableBytes by_schema(std::string_view name, const json::value& data) {
    const json::value* const named = json_members::find(data, "schema");
    const std::string schema = named == nullptr     ? "latest"
                               : named->is_string() ? std::string(named->get_string())
                                                    : json::serialize(*named);
    const auto encoder = RecordEncoder::open(*registry_of(call_), schema, call_.name, name);
    const auto bytes = encoder ? encoder->encode(json_members::text(data, "json"), json_members::text(data, "message"))
                               : client_error("has no schema: " + encoder.error().message);
    if (bytes) return decoded_.emplace_back(as_bytes(*bytes).begin(), as_bytes(*bytes).end());
    arguments_.reject(name, data.at("json").is_string() ? bytes.error().message : "needs its JSON as a string");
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

  ApiCall& call_;
  ApiArguments& arguments_;
  std::deque<OwnedBytes> decoded_;
  std::vector<wire::RecordHeader> headers_;
  wire::NewRecord record_;
};

// Chooses a partition that has a leader.  A new sender would write every record without a key to the same one.
std::optional<std::int32_t> any_partition(const TopicClient& topic, std::int64_t seed) {
  for (std::int32_t tried = 0; tried < topic.partition_count(); ++tried) {
    const auto index = static_cast<std::int32_t>((seed + tried) % topic.partition_count());
    if (!topic.leader_of(index).empty()) return index;
  }
  return std::nullopt;
}

JsonResult produce(ApiCall& call) {
  const RequestedRecord requested(call);
  // An empty body must not write a record.
  if (!requested.record().key && !requested.record().value) call.arguments.reject("key or value", "is required");
  auto partition = read_partition(call.arguments);
  auto topic = connect_to_topic(call, partition);
  if (!topic) return topic.error();
  if (!partition && !requested.record().key) partition = any_partition(*topic, requested.record().timestamp);
  auto sender = RecordSender::create(std::move(*topic), {.partition = partition});
  if (!sender) return operation_error(sender.error());
  if (auto added = sender->add(requested.record()); !added) return operation_error(added.error());
  if (auto sent = sender->flush(); !sent) return operation_error(sent.error());
  return json::object{{"partition", sender->last_batch().partition}, {"offset", sender->last_batch().offset}};
}

constexpr ApiRoute kMessageRoutes[] = {
    {"GET", "topics/*/messages", read_messages},
    {"POST", "topics/*/messages", produce},
    {"POST", "topics/*/search", read_messages, kOnlyReads},  // The cursors of many partitions do not fit into a URL.
};

}  // namespace

std::span<const ApiRoute> message_routes() { return kMessageRoutes; }

}  // namespace muir::server::console
