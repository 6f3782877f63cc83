#include "server/client/schemas/internal_records.h"

#include "wire/codec/any_message.h"
#include "wire/codec/base64.h"
#include "wire/codec/interpreter.h"
#include "wire/codec/json.h"
#include "wire/schema/registry.h"

namespace muir::server::internal_records {
namespace {

namespace json = boost::json;

std::string_view topic_of(std::string_view message) {
  if (message.starts_with("TransactionLog")) return kTransactions;
  if (message.starts_with("ShareSnapshot") || message.starts_with("ShareUpdate")) return kShareState;
  return message.starts_with("Remote") ? kRemoteLog : kOffsets;
}

// Replaces base64 by the JSON of `message`.  Bytes that are no such message stay as they are.
void expand(json::value& field, std::string_view message) {
  const auto bytes = wire::from_base64(field.as_string());
  if (!bytes) return;
  wire::Reader reader(*bytes);
  const std::int16_t version = reader.read_int16();
  if (auto expanded = read_json(*wire::find_message(message), reader, version)) field = std::move(*expanded);
}

void expand_consumer_members(json::object& group) {
  if (group.at("protocolType").as_string() != "consumer") return;
  for (json::value& member : group.at("members").as_array()) {
    expand(member.as_object().at("subscription"), "ConsumerProtocolSubscription");
    expand(member.as_object().at("assignment"), "ConsumerProtocolAssignment");
  }
}

void name_transaction_status(json::value& status) {
  constexpr std::string_view kNames[] = {"Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
                                         "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};
  const std::int64_t id = status.as_int64();
  if (id >= 0 && id < std::ssize(kNames)) status = kNames[id];
}

}  // namespace

const wire::MessageTable* find_message(std::string_view topic, wire::MessageType part, std::int64_t type) {
  for (const wire::MessageTable* table : wire::all_messages())
    if (table->type == part && table->api_key == type && topic_of(table->name) == topic) return table;
  return nullptr;
}

Result<json::value> read_json(const wire::MessageTable& table, wire::Reader& reader, std::int16_t version) {
  if (!reader.ok()) return reader.error();
  wire::AnyMessage message(table);
  const auto decoded = wire::decode(table, reader, version, message.get());
  if (!decoded) return decoded.error();
  auto data = wire::to_json(table, version, message.get());
  if (!data) return data;
  if (table.name == "GroupMetadataValue") expand_consumer_members(data->as_object());
  if (table.name == "TransactionLogValue") name_transaction_status(data->as_object().at("transactionStatus"));
  return data;
}

}  // namespace muir::server::internal_records
