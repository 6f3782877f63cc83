#pragma once

#include <cstdint>
#include <string_view>

#include <boost/json/value.hpp>

#include "wire/codec/reader.h"
#include "wire/codec/table.h"

// The records of Kafka's internal topics, in Kafka's JSON form.
namespace muir::server::internal_records {

inline constexpr std::string_view kOffsets = "__consumer_offsets", kTransactions = "__transaction_state",
                                  kShareState = "__share_group_state", kRemoteLog = "__remote_log_metadata";

// Returns the message for the key or the value of a record type of `topic`, or null.
const wire::MessageTable* find_message(std::string_view topic, wire::MessageType part, std::int64_t type);

// Reads the body of a message.  It names the state of a transaction, and decodes the subscriptions and assignments of
// a classic consumer group.
Result<boost::json::value> read_json(const wire::MessageTable& table, wire::Reader& reader, std::int16_t version);

}  // namespace muir::server::internal_records
