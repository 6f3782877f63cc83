// Every request at every version, with the names of a tenant in each place that names something: no response contains
// $MUIR_HIDDEN_TEXT, which begins every stored name (RawConnection checks it).
#include <cstring>
#include <limits>
#include <memory>

#include <fmt/format.h>

#include "compat-tests/clients/every_version.h"
#include "compat-tests/clients/raw_transaction.h"
#include "wire/codec/any_message.h"
#include "wire/codec/interpreter.h"
#include "wire/schema/list_transactions_request.h"
#include "wire/schema/txn_offset_commit_request.h"
#include "wire/schema/write_txn_markers_request.h"

namespace muir::compat {
namespace {

using wire::EntityKind;
using wire::FieldTable;
using wire::FieldType;

// Fills requests: one element in each array, and a name that exists wherever there is a name.
class Filler {
 public:
  Filler(std::int16_t version, const Uuid& topic_id, std::int8_t resource_type, const RawTransaction& transaction)
      : version_(version), topic_id_(topic_id), resource_type_(resource_type), transaction_(transaction) {}

  void fill(const wire::StructTable& table, void* object) const {
    for (const FieldTable& field : table.fields) {
      if (!field.versions.contains(version_)) continue;
      if (field.name == "state_filters" || field.name == "duration_filter") continue;  // They would hide transactions.
      void* place = static_cast<std::byte*>(object) + field.offset;
      if (field.optional) place = field.optional->emplace(place);
      fill_value(field, field.array ? field.array->resize(place, 1) : place);
    }
  }

 private:
  void fill_value(const FieldTable& field, void* value) const {
    if (field.type == FieldType::structure) return fill(*field.structure, value);
    if (field.type == FieldType::string) *static_cast<std::string_view*>(value) = text_of(field);
    if (field.type == FieldType::uuid && field.kind == EntityKind::topic_id) *static_cast<Uuid*>(value) = topic_id_;
    if (field.name == "resource_type" || field.name == "resource_type_filter")
      *static_cast<std::int8_t*>(value) = resource_type_;
    if (field.name.starts_with("pattern_type") || field.name == "resource_pattern_type")
      *static_cast<std::int8_t*>(value) = 3;  // Literal.
    if (field.name == "operation" || field.name == "permission_type") *static_cast<std::int8_t*>(value) = 3;
    if (transaction_.producer_id < 0) return;
    if (field.kind == EntityKind::producer_id) *static_cast<std::int64_t*>(value) = transaction_.producer_id;
    if (field.name.ends_with("producer_epoch")) *static_cast<std::int16_t*>(value) = transaction_.epoch;
    if (field.name == "transaction_timeout_ms") *static_cast<std::int32_t*>(value) = RawTransaction::kTimeoutMs;
  }

  static std::string_view text_of(const FieldTable& field) {
    switch (field.kind) {
      case EntityKind::opaque:
        return "opaque";
      case EntityKind::principal:
        return "User:alice";
      case EntityKind::acl_host:
        return "*";
      default:
        return kTopic;  // The group and the transactional id are called as the topic.
    }
  }

  const std::int16_t version_;
  const Uuid topic_id_;
  const std::int8_t resource_type_;
  const RawTransaction& transaction_;
};

class HiddenNames : public EveryVersion {
 protected:
  // Returns the response, or nothing if the broker has closed the connection.
  std::optional<ByteView> send(const wire::MessageTable& table, std::int16_t version, std::int8_t resource_type = 0) {
    wire::AnyMessage message(table);
    Filler(version, topic_id, resource_type, transaction_).fill(*table.body, message.get());
    wire::Writer writer = connection_->begin(static_cast<wire::ApiKey>(table.api_key), version);
    EXPECT_TRUE(encode(table, writer, version, message.get())) << table.name << " version " << version;
    return connection_->call(writer);
  }

  // Sends each version of the request during an open transaction that has the topic and the group.  The responses of
  // versions below `named_below` have to contain the client's name.
  template <class Request>
  void send_in_transaction(std::int16_t named_below) {
    for_each_version<Request>([&](std::int16_t version) {
      SCOPED_TRACE(fmt::format("{} version {}", Request::kName, version));
      ASSERT_EQ(transaction_.init(), ErrorCode::NONE);
      ASSERT_EQ(transaction_.add_partition(kTopic), ErrorCode::NONE);
      ASSERT_EQ(transaction_.add_offsets(kTopic), ErrorCode::NONE);
      const auto response = send(*wire::find_request(Request::kApiKey), version);
      ASSERT_TRUE(response);
      EXPECT_EQ(as_text(*response).find(kTopic) != std::string_view::npos, version < named_below);
    });
  }

  void send_all(const wire::MessageTable& table, std::int16_t version) {
    // Topic and group for ACLs; topic and group for configurations.
    for (const std::int8_t resource_type : std::initializer_list<std::int8_t>{2, 3, 32}) {
      if (send(table, version, resource_type)) {
        ++responses_;
      } else {
        connection_ = std::make_unique<RawConnection>();
      }
    }
  }

  std::unique_ptr<RawConnection> connection_ = std::make_unique<RawConnection>();
  RawTransaction transaction_{connection, std::string(kTopic)};
  int responses_ = 0;
};

TEST_F(HiddenNames, ResponsesAboutATransactionHaveTheNamesOfTheClient) {
  constexpr std::int16_t kNever = 0;
  constexpr std::int16_t kAlways = std::numeric_limits<std::int16_t>::max();
  ASSERT_EQ(transaction_.find_coordinator(RawTransaction::kGroupKey, kTopic), ErrorCode::NONE);
  send_in_transaction<wire::InitProducerIdRequest>(kNever);
  send_in_transaction<wire::AddPartitionsToTxnRequest>(kAlways);
  send_in_transaction<wire::AddOffsetsToTxnRequest>(kNever);
  send_in_transaction<wire::TxnOffsetCommitRequest>(6);  // Then topics have ids.
  send_in_transaction<wire::EndTxnRequest>(kNever);
  send_in_transaction<wire::WriteTxnMarkersRequest>(kAlways);
  send_in_transaction<wire::DescribeTransactionsRequest>(kAlways);
  send_in_transaction<wire::ListTransactionsRequest>(kAlways);
}

TEST_F(HiddenNames, NoResponseContainsAStoredName) {
  ASSERT_NE(std::getenv("MUIR_HIDDEN_TEXT"), nullptr);
  int requests = 0;
  for (const auto& api : advertised.api_keys) {
    const wire::MessageTable* const table = wire::find_request(static_cast<wire::ApiKey>(api.api_key));
    ASSERT_NE(table, nullptr);
    for (std::int16_t version = std::max(api.min_version, table->versions.min); version <= api.max_version; ++version) {
      send_all(*table, version);
      requests += 3;
    }
    SetUp();  // Creates the topic again if the API has deleted it.
  }
  EXPECT_GT(responses_, requests / 2) << "of " << requests;
}

}  // namespace
}  // namespace muir::compat
