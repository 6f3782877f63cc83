#include "auth/tls/stores/java_object.h"

#include <optional>
#include <vector>

namespace muir::auth {
namespace {

// The names are those of the Java Object Serialization Specification, section 6.
constexpr std::uint16_t kStreamMagic = 0xACED;
constexpr std::uint16_t kStreamVersion = 5;
constexpr std::uint32_t kBaseWireHandle = 0x7E0000;
constexpr std::uint8_t kSerializable = 2;  // SC_SERIALIZABLE alone: the class writes its fields and nothing else.
constexpr int kDepthMax = 8;
constexpr std::size_t kHandlesMax = 1000;

enum Tag : std::uint8_t {
  TC_NULL = 0x70,
  TC_REFERENCE = 0x71,
  TC_CLASSDESC = 0x72,
  TC_OBJECT = 0x73,
  TC_STRING = 0x74,
  TC_ARRAY = 0x75,
  TC_ENDBLOCKDATA = 0x78,
};

class Skipper {
 public:
  explicit Skipper(StoreCursor& cursor) : cursor_(cursor) {}

  void object(int depth = 0) {
    if (depth == kDepthMax) return cursor_.fail();
    switch (cursor_.byte()) {
      case TC_NULL:
        return;
      case TC_REFERENCE:
        return cursor_.skip(4);
      case TC_STRING:
        add_handle();
        return static_cast<void>(cursor_.text());
      case TC_ARRAY:
        return array(depth);
      case TC_OBJECT: {
        const std::optional<std::size_t> type = class_description(depth);
        add_handle();
        return fields_of(type, depth);
      }
      default:
        return cursor_.fail();
    }
  }

 private:
  struct Class {
    std::string name;
    std::string field_types;  // A letter each, as in a class file.
    std::optional<std::size_t> super;
  };

  std::size_t add_handle() {
    if (handles_.size() == kHandlesMax) cursor_.fail();
    if (!cursor_.has_failed()) handles_.emplace_back();
    return handles_.size() - 1;
  }

  // Of bytes only, which is what keys consist of.
  void array(int depth) {
    const std::optional<std::size_t> type = class_description(depth);
    add_handle();
    if (!type || handles_[*type].name != "[B") return cursor_.fail();
    cursor_.sized_bytes();
  }

  // Returns the handle of the class; nothing for null.
  std::optional<std::size_t> class_description(int depth) {
    const std::uint8_t tag = cursor_.byte();
    if (tag == TC_REFERENCE) {
      const std::size_t handle = cursor_.number() - kBaseWireHandle;
      if (handle < handles_.size()) return handle;
      cursor_.fail();
    }
    if (tag == TC_CLASSDESC) return new_class(depth);
    if (tag != TC_NULL) cursor_.fail();
    return std::nullopt;
  }

  std::optional<std::size_t> new_class(int depth) {
    Class type{cursor_.text(), {}, {}};
    cursor_.skip(8);  // serialVersionUID
    const std::size_t handle = add_handle();
    if (cursor_.byte() != kSerializable || depth == kDepthMax) cursor_.fail();
    const std::uint16_t fields = cursor_.short_number();
    for (std::uint16_t i = 0; i < fields && !cursor_.has_failed(); ++i) {
      type.field_types.push_back(static_cast<char>(cursor_.byte()));
      cursor_.text();
      if (is_reference(type.field_types.back())) object(depth + 1);  // The name of the field's class.
    }
    if (cursor_.byte() != TC_ENDBLOCKDATA) cursor_.fail();
    if (!cursor_.has_failed()) type.super = class_description(depth + 1);
    if (cursor_.has_failed()) return std::nullopt;
    handles_[handle] = std::move(type);
    return handle;
  }

  static bool is_reference(char type) { return type == 'L' || type == '['; }

  static std::size_t size_of(char type) {
    switch (type) {
      case 'J':
      case 'D':
        return 8;
      case 'I':
      case 'F':
        return 4;
      case 'S':
      case 'C':
        return 2;
      default:
        return 1;
    }
  }

  // Those of the class that is inherited from come first.
  void fields_of(std::optional<std::size_t> type, int depth) {
    if (!type || cursor_.has_failed()) return;
    if (depth == kDepthMax) return cursor_.fail();
    fields_of(handles_[*type].super, depth + 1);
    for (std::size_t i = 0; i < handles_[*type].field_types.size() && !cursor_.has_failed(); ++i) {
      const char field = handles_[*type].field_types[i];
      if (is_reference(field))
        object(depth + 1);
      else
        cursor_.skip(size_of(field));
    }
  }

  StoreCursor& cursor_;
  std::vector<Class> handles_;
};

}  // namespace

void skip_java_object(StoreCursor& cursor) {
  if (cursor.short_number() != kStreamMagic || cursor.short_number() != kStreamVersion) return cursor.fail();
  Skipper(cursor).object();
}

}  // namespace muir::auth
