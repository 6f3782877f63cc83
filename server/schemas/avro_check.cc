#include <utility>

#include "server/schemas/avro_schema.h"
#include "wire/codec/reader.h"
#include "wire/codec/utf8.h"

namespace muir::server {

namespace {

// Reads a payload without keeping anything.  It is stricter than the decoder, which shows what it can.
class AvroCheck {
 public:
  explicit AvroCheck(ByteView payload) : in_(payload), budget_(StepBudget::for_payload(payload.size())) {}

  void check_all(const AvroType& type) {
    check(type, {});
    if (in_.remaining() > 0) reject_schema("the record is longer than its schema describes");
  }

 private:
  using Kind = AvroType::Kind;

  std::size_t read_size() { return static_cast<std::size_t>(in_.read_varlong()); }

  void check(const AvroType& type, const FieldPath& path) {
    budget_.spend();
    const bool fits = read(type, path);
    if (!in_.ok()) path.reject("the record ends early, or has a malformed number");
    if (!fits) path.reject("the value is not a valid {}", type.label());
  }

  bool read(const AvroType& type, const FieldPath& path) {
    switch (type.kind) {
      case Kind::null:
        break;
      case Kind::boolean:
        return static_cast<std::uint8_t>(in_.read_int8()) <= 1;
      case Kind::int32:
        return std::in_range<std::int32_t>(in_.read_varlong());
      case Kind::int64:
        in_.read_varlong();
        break;
      case Kind::float32:
        in_.read_int32();
        break;
      case Kind::float64:
        in_.read_int64();
        break;
      case Kind::bytes:
        in_.read_view(read_size());
        break;
      case Kind::fixed:
        in_.read_view(type.size);
        break;
      case Kind::string:
        return read_string();
      case Kind::enumeration:
        return read_size() < type.symbols.size();
      case Kind::record:
        for (const AvroField& member : type.fields) check(*member.type, path / member.name);
        break;
      case Kind::array:
      case Kind::map:
        return read_blocks(type, path / "*");
      case Kind::choice: {
        const std::size_t index = read_size();
        if (index >= type.parts.size()) return false;
        check(*type.parts[index], path / "");
      }
    }
    return true;
  }

  bool read_string() {
    const std::string_view text = in_.read_text(read_size());
    return wire::is_ascii(text) || wire::is_valid_utf8(text);
  }

  bool read_blocks(const AvroType& type, const FieldPath& path) {
    for (std::int64_t count = in_.read_varlong(); count != 0; count = in_.read_varlong()) {
      const bool has_size = count < 0;
      const std::size_t size = has_size ? read_size() : 0, before = in_.remaining();
      for (; count != 0; count += has_size ? 1 : -1) {
        if (type.kind == Kind::map && !read_string()) return false;
        check(*type.parts.front(), path);
      }
      if (has_size && before - in_.remaining() != size) return false;
    }
    return true;
  }

  wire::Reader in_;
  StepBudget budget_;
};

}  // namespace

// Confluent's serializers write a value of the schema "bytes" without its length.
void AvroSchema::validate(ByteView payload) const {
  if (root_->kind != AvroType::Kind::bytes) AvroCheck(payload).check_all(*root_);
}

}  // namespace muir::server
