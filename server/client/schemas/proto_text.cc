#include <algorithm>
#include <cctype>
#include <charconv>
#include <utility>

#include <fmt/format.h>

#include "server/client/schemas/proto_file.h"

namespace muir::server {
namespace {

// In the order of ProtoField::Kind.
constexpr std::string_view kProtoScalars[] = {"",        "double",   "float",    "int64",  "uint64", "int32", "fixed64",
                                              "fixed32", "bool",     "string",   "",       "",       "bytes", "uint32",
                                              "",        "sfixed32", "sfixed64", "sint32", "sint64"};

// Splits a file into words, strings and single characters.  After the end or a failure every token is empty.
class ProtoTokens {
 public:
  explicit ProtoTokens(std::string_view text) : text_(text) { take(); }

  std::string_view peek() const { return next_; }
  const std::string& error() const { return error_; }

  std::string_view take() {
    skip_space();
    const std::size_t begin = std::exchange(at_, token_end());
    return std::exchange(next_, text_.substr(begin, at_ - begin));
  }

  bool accept(std::string_view token) { return next_ == token && !take().empty(); }

  void expect(std::string_view token) {
    if (!accept(token)) fail(fmt::format("expected {}", token));
  }

  void fail(std::string_view why) {
    if (error_.empty()) error_ = fmt::format("line {}: {}", std::ranges::count(text_.substr(0, at_), '\n') + 1, why);
    at_ = text_.size();
    next_ = {};
  }

 private:
  void skip_space() {
    for (;;) {
      at_ = std::min(text_.find_first_not_of(" \t\r\n\f\v", at_), text_.size());
      const std::string_view opening = text_.substr(at_, 2);
      if (opening != "//" && opening != "/*") return;
      const std::string_view closing = opening == "//" ? "\n" : "*/";
      at_ = std::min(text_.find(closing, at_ + 2), text_.size()) + closing.size();
    }
  }

  std::size_t token_end() const {
    const auto is_in_word = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.'; };
    if (at_ == text_.size()) return at_;
    const char first = text_[at_];
    std::size_t end = at_ + 1;
    if (first == '"' || first == '\'') {
      while (end < text_.size() && text_[end] != first) end += text_[end] == '\\' ? 2 : 1;
      return std::min(end + 1, text_.size());
    }
    while (is_in_word(first) && end < text_.size() && is_in_word(text_[end])) ++end;
    return end;
  }

  std::string_view text_;
  std::size_t at_ = 0;
  std::string_view next_;
  std::string error_;
};

class ProtoTextParser {
 public:
  ProtoTextParser(std::string_view text, ProtoTypes& types) : in_(text), types_(types) {}

  ClientResult<const ProtoType*> read_file() {
    ProtoType& file = types_.add_file();
    while (!in_.peek().empty()) {
      if (read_type(file, 0)) continue;
      if (in_.accept("package"))
        file.name = in_.take();
      else if (in_.accept("syntax") && in_.accept("="))
        is_proto3_ = in_.take().find("proto3") == 1;
      skip_statement();
    }
    if (!in_.error().empty()) return client_error(in_.error());
    return &file;
  }

 private:
  // Skips to the next semicolon, or over the next block.
  void skip_statement() {
    for (int open = 0;;) {
      const std::string_view token = in_.take();
      if (token.empty()) return in_.fail("the file ends within a statement");
      if (token == "{" || token == "[") ++open;
      if (token == "}" || token == "]") --open;
      if (open <= 0 && (token == ";" || token == "}")) return;
    }
  }

  // Skips statements without meaning for decoding.  Returns false at the end of the block.
  bool find_member(ProtoType& type) {
    constexpr std::string_view kSkipped[] = {";", "option", "reserved", "extensions", "extend"};
    while (std::ranges::find(kSkipped, in_.peek()) != std::end(kSkipped)) {
      if (in_.accept("option") && in_.accept("map_entry") && in_.accept("=")) type.is_map_entry = in_.accept("true");
      skip_statement();
    }
    if (!in_.peek().empty() && in_.peek() != "}") return true;
    in_.expect("}");
    return false;
  }

  // Reads "= NUMBER [OPTIONS];".
  std::uint32_t read_number() {
    in_.expect("=");
    const bool is_negative = in_.accept("-");
    std::string_view digits = in_.take();
    const bool is_hex = digits.starts_with("0x") || digits.starts_with("0X");
    const int base = is_hex ? 16 : digits.starts_with('0') ? 8 : 10;
    if (is_hex) digits.remove_prefix(2);
    std::uint32_t number = 0;
    if (std::from_chars(digits.data(), digits.data() + digits.size(), number, base).ec != std::errc())
      in_.fail("expected a number");
    skip_statement();
    return is_negative ? 0 - number : number;
  }

  // Returns false if the next statement is neither a message nor an enum.
  bool read_type(ProtoType& parent, int depth) {
    if (!in_.accept("export")) in_.accept("local");
    const bool is_enum = in_.accept("enum");
    if (!is_enum && !in_.accept("message")) return false;
    if (depth >= kSchemaDepthMax) in_.fail("the messages are nested too deeply");
    if (types_.is_full()) in_.fail("there are too many types");
    ProtoType& type = is_enum ? types_.add_enum(parent) : types_.add_message(parent);
    type.name = in_.take();
    in_.expect("{");
    while (find_member(type)) {
      if (is_enum) {
        const std::string_view symbol = in_.take();
        type.symbols.emplace(static_cast<std::int32_t>(read_number()), symbol);
      } else if (in_.accept("oneof")) {
        in_.take();
        in_.expect("{");
        while (find_member(type)) read_field(type, true);
      } else if (!read_type(type, depth + 1)) {
        read_field(type, !is_proto3_);
      }
    }
    return true;
  }

  ProtoField read_field_type() {
    const std::string_view name = in_.take();
    const auto* const scalar = std::ranges::find(kProtoScalars, name);
    if (scalar == std::end(kProtoScalars)) return {.type_name = std::string(name)};
    return {.kind = static_cast<ProtoField::Kind>(scalar - kProtoScalars)};
  }

  void read_field(ProtoType& message, bool has_presence) {
    const bool is_repeated = in_.accept("repeated");
    const bool has_label = in_.accept("optional") || in_.accept("required");
    ProtoField member = read_field_type();
    member.is_repeated = is_repeated;
    member.has_presence = has_presence || has_label;
    if (member.type_name == "map" && in_.accept("<")) {
      ProtoType& entry = types_.add_message(message);
      entry.is_map_entry = member.is_repeated = true;
      entry.fields[1] = read_field_type();
      in_.expect(",");
      entry.fields[2] = read_field_type();
      in_.expect(">");
      entry.name = member.type_name = fmt::format("<{}>", in_.peek());
    }
    member.name = in_.take();
    message.fields[read_number()] = std::move(member);
  }

  ProtoTokens in_;
  ProtoTypes& types_;
  bool is_proto3_ = false;
};

}  // namespace

ClientResult<const ProtoType*> read_proto_text(std::string_view text, ProtoTypes& types) {
  return ProtoTextParser(text, types).read_file();
}

}  // namespace muir::server
