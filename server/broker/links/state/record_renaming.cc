#include "server/broker/links/state/record_renaming.h"

#include <string>
#include <utility>

#include "server/broker/links/state/group_record_types.h"
#include "server/coordinator/share_state/share_state_record.h"
#include "server/coordinator/transaction/transaction_record.h"
#include "server/metadata/image/topic_rules.h"
#include "server/metadata/state/internal_topics.h"
#include "server/tenancy/tenant/member_metadata.h"
#include "server/tenancy/tenant/name_pattern.h"
#include "server/tenancy/tenant/tenant.h"
#include "server/tenancy/tenant/unknown_tags.h"
#include "wire/base/kept_texts.h"
#include "wire/codec/any_message.h"
#include "wire/codec/typed_record.h"
#include "wire/codec/valid_text.h"
#include "wire/schema/consumer_group_regular_expression_value.h"
#include "wire/schema/share_group_state_partition_metadata_value.h"
#include "wire/schema/share_snapshot_key.h"
#include "wire/schema/share_snapshot_value.h"
#include "wire/schema/share_update_key.h"
#include "wire/schema/share_update_value.h"
#include "wire/schema/transaction_log_key.h"
#include "wire/schema/transaction_log_value.h"

namespace muir::server {
namespace {

using wire::EntityKind;

constexpr std::size_t kDecodedBytesMax = 4 * kStateValueBytesMax;
constexpr int kPatternsPerRecordMax = 1'000;  // Each is compiled.

// Renames one key or value.
class MessageRenamer final : public wire::EntityVisitor {
 public:
  MessageRenamer(const LinkNames& names, const wire::MessageTable& table) : names_(names), table_(table) {}

  // Returns an empty text if the bytes are not valid, or if the result would be too large.
  std::string rename(ByteView bytes) {
    wire::Reader reader(bytes, kDecodedBytesMax);
    const std::int16_t head = reader.read_int16();
    const std::int16_t version = is_key() ? std::int16_t{0} : head;
    if (!reader.ok() || bytes.size() > kStateValueBytesMax || !table_.versions.contains(version)) return {};
    wire::AnyMessage message(table_);
    wire::ReplacedTexts replaced;
    if (!wire::decode(table_, reader, version, message.get()) ||
        !wire::replace_invalid_text(table_, message.get(), replaced, kDecodedBytesMax))
      return {};
    drop_unknown_tags(table_, message.get());
    wire::visit_entities(table_, version, message.get(), *this);
    // The version is an offset in the source's metadata log.  A high one would hide new topics from the group.
    if (auto* const regex = message.as<wire::ConsumerGroupRegularExpressionValue>()) regex->version = 0;
    wire::Writer writer;
    writer.write_int16(is_key() ? table_.api_key : version);
    if (is_too_large() || !wire::encode(table_, writer, version, message.get()) ||
        writer.bytes().size() > kStateValueBytesMax)
      return {};
    return std::string(as_text(writer.bytes()));
  }

  // Returns whether the message had a name that is not in the link's scope.
  bool has_dropped() const { return has_dropped_; }

 private:
  bool is_key() const { return table_.type == wire::MessageType::coordinator_key; }
  bool is_too_large() const { return kept_bytes_ > kDecodedBytesMax || patterns_ > kPatternsPerRecordMax; }

  std::string_view keep(std::string text) {
    kept_bytes_ += sizeof(std::string) + text.size();
    return texts_.keep(std::move(text));
  }

  void text(const wire::Entity& entity, std::string_view& value) override {
    if (is_too_large()) return;
    if (entity.kind == EntityKind::group) filter(entity, value, names_.group(value));
    if (entity.kind == EntityKind::transactional_id) filter(entity, value, names_.transactional_id(value));
    if (entity.kind == EntityKind::topic_name) topic(entity, value);
    if (entity.kind == EntityKind::topic_regex && !value.empty() && !names_.prefix().empty()) pattern(value);
  }

  void filter(const wire::Entity& entity, std::string_view& value, std::optional<std::string> stored) {
    if (stored) value = keep(std::move(*stored));
    if (!stored) entity.drop();
    has_dropped_ |= !stored;
  }

  // A client may subscribe to any name, and expects its own subscription back.  Other records name existing topics.
  void topic(const wire::Entity& entity, std::string_view& name) {
    const bool is_transaction = &table_ == &wire::TransactionLogValue::table();
    if (is_transaction && name == kOffsetsTopic.name) return;
    if (is_key() || is_transaction || &table_ == &wire::ConsumerGroupRegularExpressionValue::table() ||
        &table_ == &wire::ShareGroupStatePartitionMetadataValue::table())
      return filter(entity, name, name.size() > kTopicNameBytesMax ? std::nullopt : names_.topic(name));
    if (names_.prefix().empty() || is_invalid_name(name)) return;
    if (name.starts_with(names_.source_prefix())) name.remove_prefix(names_.source_prefix().size());
    name = keep(names_.prefix() + std::string(name));
  }

  void pattern(std::string_view& value) {
    ++patterns_;
    const std::string own = names_.source_prefix().empty() ? "" : to_client_pattern(names_.source_prefix(), value);
    value = keep(to_stored_pattern(names_.prefix(), own.empty() ? value : own));
  }

  void uuid(const wire::Entity& entity, Uuid& value) override {
    if (entity.kind == EntityKind::topic_id) value = names_.topic_id(value);
  }

  void bytes(const wire::Entity& entity, ByteView& value) override {
    if (names_.prefix().empty() || entity.selector.text.value_or("consumer") != "consumer") return;
    if (auto renamed = translate_member_metadata(entity.kind, value, *this))
      value = as_bytes(keep(std::move(*renamed)));
  }

  void number(const wire::Entity& /*entity*/, std::int64_t& /*value*/) override {}
  void null(const wire::Entity& /*entity*/) override {}

  const LinkNames& names_;
  const wire::MessageTable& table_;
  KeptTexts texts_;
  std::size_t kept_bytes_ = 0;
  int patterns_ = 0;
  bool has_dropped_ = false;
};

// Returns the tables of the key and the value, or nulls.
std::pair<const wire::MessageTable*, const wire::MessageTable*> tables_of(FollowedTopic topic, std::int16_t type) {
  if (topic == FollowedTopic::transactions && type == wire::TransactionLogKey::kApiKey)
    return {&wire::TransactionLogKey::table(), &wire::TransactionLogValue::table()};
  if (topic == FollowedTopic::shares && type == wire::ShareSnapshotKey::kApiKey)
    return {&wire::ShareSnapshotKey::table(), &wire::ShareSnapshotValue::table()};
  if (topic == FollowedTopic::shares && type == wire::ShareUpdateKey::kApiKey)
    return {&wire::ShareUpdateKey::table(), &wire::ShareUpdateValue::table()};
  const GroupRecordType* const found = topic == FollowedTopic::groups ? find_group_record_type(type) : nullptr;
  if (found == nullptr) return {};
  return {found->key, found->value};
}

StateChange pending_change(const EntryKey& key, std::string_view value, ProducerIdAndEpoch producer, Offset offset) {
  return {EntryKey{key.name, EntryKey::kPendingOffset, key.rest}.text() + big_endian_text(producer.id.value),
          StateEntry{PendingValue{producer.id.value, producer.epoch, value}.text(), offset.value}};
}

// Each partition takes four bytes here, and a copy of its topic's name when it is decoded.
std::string transaction_entry(std::string_view key, const std::string& value, bool is_incomplete) {
  constexpr std::size_t kTransactionBytesMax = 256 << 10;
  if (value.size() > kTransactionBytesMax || !parse_transaction_record(as_bytes(key), as_bytes(value))) return {};
  return static_cast<char>(is_incomplete) + value;
}

}  // namespace

std::optional<StateChange> rename_state_record(const LinkNames& names, FollowedTopic topic,
                                               const wire::RecordView& record, ProducerIdAndEpoch transaction) {
  wire::Reader head(record.key.value_or(ByteView()));
  const auto [key_table, value_table] = tables_of(topic, head.read_int16());
  const std::string_view source_name = head.read_text(head.read_uint16());
  if (!head.ok() || key_table == nullptr || !source_name.starts_with(names.source_prefix())) return std::nullopt;
  const bool is_pending = topic == FollowedTopic::groups && key_table->api_key == EntryKey::kOffset &&
                          transaction.id.value >= 0 && record.value;
  MessageRenamer key_renamer(names, *key_table);
  const std::string key = key_renamer.rename(*record.key);
  if (key.empty() || key_renamer.has_dropped()) {
    if (!is_pending) return std::nullopt;
    return pending_change({}, {}, transaction, record.offset);  // The transaction must not commit without it.
  }
  const EntryKey parts = EntryKey::of_record(as_bytes(key));
  if (!record.value) return StateChange{parts.text(), std::nullopt};
  MessageRenamer value_renamer(names, *value_table);
  std::string value = value_renamer.rename(*record.value);
  if (is_pending) return pending_change(parts, value, transaction, record.offset);
  if (topic == FollowedTopic::transactions) value = transaction_entry(key, value, value_renamer.has_dropped());
  return StateChange{parts.text(), StateEntry{std::move(value), record.timestamp}};
}

std::optional<StateChange> other_offset_of(const LinkNames& names, const wire::RecordView& record) {
  constexpr std::size_t kRestBytesMax = sizeof(std::int16_t) + kTopicNameBytesMax + sizeof(std::int32_t);
  wire::Reader key(record.key.value_or(ByteView()));
  const std::int16_t type = key.read_int16();
  if (type < 0 || type > EntryKey::kOffset) return std::nullopt;
  const std::string_view source_group = key.read_text(key.read_uint16());
  const std::string_view rest = key.read_text(key.remaining());
  wire::Reader partition(as_bytes(rest));
  const std::string_view topic = partition.read_text(partition.read_uint16());
  if (!key.ok() || !partition.ok() || rest.size() > kRestBytesMax || is_never_copied(topic) || names.topic(topic))
    return std::nullopt;
  const auto group = names.group(source_group);
  if (!group || !topic.starts_with(names.to_source(names.prefix()))) return std::nullopt;
  StateChange change{EntryKey{*group, EntryKey::kOtherOffset, rest}.text(), std::nullopt};
  if (record.value) change.entry = StateEntry{"1"};
  return change;
}

void undo_producer_alias(StateChange& change, std::int64_t salt) {
  if (salt == 0 || !change.entry || EntryKey::of(change.key).type != EntryKey::kPendingOffset) return;
  PendingValue value = PendingValue::of(change.entry->value);
  if (!is_producer_alias(value.producer_id)) return;
  value.producer_id = (value.producer_id ^ salt) & (kProducerAliasBit - 1);
  change.entry->value = value.text();
}

}  // namespace muir::server
