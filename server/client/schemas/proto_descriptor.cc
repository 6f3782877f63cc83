#include <protozero/exception.hpp>

#include "server/client/schemas/proto_file.h"
#include "server/client/schemas/proto_wire.h"

namespace muir::server {
namespace {

// Reads the messages of google/protobuf/descriptor.proto.  The constants are the numbers of their fields.
class ProtoDescriptorParser {
 public:
  explicit ProtoDescriptorParser(ProtoTypes& types) : types_(types) {}

  ClientResult<const ProtoType*> read_file(const ProtoWire& in) {
    constexpr std::uint32_t kPackage = 2, kMessages = 4, kEnums = 5, kSyntax = 12;
    is_proto3_ = in.last(kSyntax).bytes == "proto3";
    ProtoType& file = types_.add_file();
    file.name = in.last(kPackage).bytes;
    if (read_types(in.all(kMessages), in.all(kEnums), file, 0)) return &file;
    return client_error("it has too many types, or they are nested too deeply");
  }

 private:
  static constexpr std::uint32_t kName = 1;

  bool read_types(ProtoValues messages, ProtoValues enums, ProtoType& parent, int depth) {
    if (depth > kSchemaDepthMax || types_.is_full() || enums.size() > ProtoTypes::kTypesAndFieldsMax) return false;
    for (const ProtoValue& one : enums) read_enum(ProtoWire(one), types_.add_enum(parent));
    for (const ProtoValue& one : messages)
      if (!read_message(ProtoWire(one), types_.add_message(parent), depth)) return false;
    return true;
  }

  static void read_enum(const ProtoWire& in, ProtoType& type) {
    constexpr std::uint32_t kSymbols = 2, kNumber = 2;
    type.name = in.last(kName).bytes;
    for (const ProtoValue& one : in.all(kSymbols)) {
      const ProtoWire symbol(one);
      type.symbols.emplace(static_cast<std::int32_t>(symbol.last(kNumber).bits), symbol.last(kName).bytes);
    }
  }

  bool read_message(const ProtoWire& in, ProtoType& type, int depth) {
    constexpr std::uint32_t kFields = 2, kMessages = 3, kEnums = 4, kOptions = 7, kMapEntry = 7;
    type.name = in.last(kName).bytes;
    type.is_map_entry = ProtoWire(in.all(kOptions)).last(kMapEntry).bits != 0;
    for (const ProtoValue& one : in.all(kFields)) read_field(ProtoWire(one), type);
    return read_types(in.all(kMessages), in.all(kEnums), type, depth + 1);
  }

  void read_field(const ProtoWire& in, ProtoType& message) const {
    using Kind = ProtoField::Kind;
    constexpr std::uint32_t kNumber = 3, kLabel = 4, kType = 5, kTypeName = 6, kOneof = 9, kLabelRepeated = 3;
    const std::uint64_t code = in.last(kType).bits;
    const Kind kind = code <= static_cast<std::uint64_t>(Kind::sint64) ? static_cast<Kind>(code) : Kind::unknown;
    const bool is_named = kind == Kind::message || kind == Kind::enumeration || kind == Kind::group;
    message.fields[static_cast<std::uint32_t>(in.last(kNumber).bits)] = {
        .name = std::string(in.last(kName).bytes),
        .kind = is_named ? Kind::unknown : kind,
        .type_name = std::string(in.last(kTypeName).bytes),
        .is_repeated = in.last(kLabel).bits == kLabelRepeated,
        .has_presence = !is_proto3_ || !in.all(kOneof).empty()};
  }

  ProtoTypes& types_;
  bool is_proto3_ = false;
};

}  // namespace

ClientResult<const ProtoType*> read_proto_descriptor(std::string_view bytes, ProtoTypes& types) {
  try {
    return ProtoDescriptorParser(types).read_file(ProtoWire(ProtoValue{.bytes = bytes}));
  } catch (const protozero::exception&) {
    return client_error("it is base64, but not a FileDescriptorProto");
  }
}

}  // namespace muir::server
