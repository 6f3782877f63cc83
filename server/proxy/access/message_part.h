#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "wire/base/uuid.h"
#include "wire/codec/any_message.h"
#include "wire/codec/error_code.h"

namespace muir::server {

class PartList;

// A view of one struct of a message, or of one element of an array of strings or numbers.  It finds fields by their
// kind or name, so the same code handles every API.  Fields of other versions do not count.
class MessagePart {
 public:
  MessagePart(wire::AnyMessage& message, std::int16_t version)
      : MessagePart(nullptr, message.table().body, message.get(), version) {}

  // Both return null if there is no such field.  They find no arrays.
  const wire::FieldTable* field(std::string_view name) const;
  const wire::FieldTable* field(wire::EntityKind kind) const;

  // These return nothing if the field does not exist, or is null.
  std::optional<std::string_view> text(wire::EntityKind kind) const;
  std::optional<std::string_view> text(std::string_view name) const;
  std::optional<Uuid> topic_id() const;
  std::optional<std::int64_t> number(std::string_view name) const;
  std::optional<std::int64_t> partition_index() const;

  // These do nothing if the field does not exist.  A text that cannot be null becomes empty.
  void set_text(wire::EntityKind kind, std::optional<std::string_view> text) const;
  void set_topic_id(const Uuid& id) const;
  void set_number(std::string_view name, std::int64_t number) const;
  void set_partition_index(std::int64_t index) const;

  bool has_error_code() const { return !error_code_name().empty(); }
  wire::ErrorCode error_code() const;
  void set_error_code(wire::ErrorCode error) const { set_number(error_code_name(), static_cast<std::int16_t>(error)); }

  // Returns the first array.  In a request that is the list of its topics, groups or partitions.
  PartList list() const;
  PartList list(std::string_view name) const;
  // Returns the first array of structs.  In a response that is the list of the results for them.
  PartList results() const;

  // Makes this a deep copy of a part of the same type.  Texts and records remain views.
  void assign(const MessagePart& other) const;

 private:
  friend class PartList;

  MessagePart(const wire::FieldTable* array, const wire::StructTable* table, void* object, std::int16_t version)
      : array_(array), table_(table), object_(object), version_(version) {}

  template <class Predicate>
  const wire::FieldTable* find(Predicate matches) const;
  void* value_of(const wire::FieldTable* field) const;
  std::string_view error_code_name() const;
  std::string_view partition_index_name() const;

  const wire::FieldTable* array_;   // The array of which this is an element; null for a whole message.
  const wire::StructTable* table_;  // Null for a string or a number.
  void* object_;
  std::int16_t version_;
};

// A view of an array of a message.  An array that is null or does not exist is empty.
class PartList {
 public:
  bool exists() const { return field_ != nullptr; }
  std::size_t size() const;
  MessagePart operator[](std::size_t index) const;

  // Replaces the elements by `count` elements with default values.  The array must exist.
  void reset(std::size_t count) const;

  // Replaces the elements by copies of those of two other arrays of the same type.  Each element of `second` goes to
  // the first free index from its entry of `places` on, or without an entry to the end.
  void assign(const PartList& first, const PartList& second, std::span<const std::size_t> places = {}) const;

  // `indexes` are in ascending order.
  void remove(std::span<const std::size_t> indexes) const;

 private:
  friend class MessagePart;

  PartList(const wire::FieldTable* field, void* object, std::int16_t version)
      : field_(field), object_(object), version_(version) {}

  void* vector() const;

  const wire::FieldTable* field_;
  void* object_;  // The struct that has the array.
  std::int16_t version_;
};

// Returns a deep copy.  Texts and records remain views.
wire::AnyMessage copy_of(wire::AnyMessage& message);

}  // namespace muir::server
