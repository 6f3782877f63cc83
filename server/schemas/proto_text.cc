#include <cctype>

#include "server/schemas/proto_file.h"
#include "server/schemas/proto_lexer.h"

namespace muir::server {

namespace {

class ProtoParser {
 public:
  ProtoParser(std::string_view text, ProtoTypes& types) : in_(text), types_(types) {}

  ProtoType& read_file() {
    ProtoType& file = types_.add(nullptr, Role::file, "");
    if (const bool is_edition = in_.accept("edition"); is_edition || in_.accept("syntax")) {
      in_.expect("=");
      file.syntax = in_.string();
      if (is_edition ? file.syntax != "2023" && file.syntax != "2024"
                     : file.syntax != "proto2" && file.syntax != "proto3")
        in_.fail("the syntax proto2 or proto3, or the edition 2023 or 2024");
      in_.expect(";");
    }
    while (!in_.peek().empty()) {
      if (read_option(file) || read_definition(file)) continue;
      if (in_.accept("service")) {
        read_block(types_.add(&file, Role::service, in_.identifier()), &ProtoParser::read_method);
        continue;
      }
      if (in_.accept("import")) {
        types_.count_element();
        const bool is_public = !in_.accept("weak") && !in_.accept("option") && in_.accept("public");
        file.imports.emplace_back(in_.string(), is_public);
      } else if (file.short_name.empty() && in_.accept("package") && in_.peek() != ".") {
        file.short_name = in_.dotted_name();
      } else {
        in_.fail("message, enum, service, import, option or one package");
      }
      in_.expect(";");
    }
    return file;
  }

 private:
  using Role = ProtoType::Role;
  using Label = ProtoField::Label;

  void read_block(ProtoType& type, void (ProtoParser::*read_member)(ProtoType&)) {
    for (in_.expect("{"); !in_.accept("}");)
      if (!read_option(type)) (this->*read_member)(type);
  }

  // Also accepts an empty statement.
  bool read_option(ProtoType& type) {
    if (!in_.accept("option")) return in_.accept(";");
    read_assignment(type.options);
    in_.expect(";");
    return true;
  }

  void read_assignment(ProtoOptions& options) {
    constexpr std::size_t kOptionsMax = 200;
    if (options.list.size() == kOptionsMax) in_.fail("at most 200 options");
    std::string name;
    do {
      if (!name.empty()) name += '.';
      const bool is_extension = in_.accept("(");
      name += is_extension ? '(' + in_.dotted_name() + ')' : in_.identifier();
      if (is_extension) in_.expect(")");
    } while (in_.accept("."));
    in_.expect("=");
    options.list.push_back({std::move(name), in_.option_value()});
  }

  ProtoOptions read_option_list() {
    ProtoOptions options;
    if (!in_.accept("[")) return options;
    do read_assignment(options);
    while (in_.accept(","));
    in_.expect("]");
    return options;
  }

  bool read_definition(ProtoType& parent) {
    const bool has_visibility = (in_.peek() == "export" || in_.peek() == "local") &&
                                (in_.is_followed_by("message") || in_.is_followed_by("enum"));
    if (has_visibility) in_.take();
    if (in_.accept("message")) {
      read_block(types_.add(&parent, Role::message, in_.identifier()), &ProtoParser::read_member);
    } else if (in_.accept("enum")) {
      read_block(types_.add(&parent, Role::enumeration, in_.identifier()), &ProtoParser::read_constant);
    } else if (in_.accept("extend")) {
      const std::string extendee = in_.dotted_name();
      in_.expect("{");
      do parent.extensions.emplace_back(read_field(parent)).extendee = extendee;
      while (!in_.accept("}"));
    } else {
      return false;
    }
    return true;
  }

  void read_member(ProtoType& message) {
    if (read_definition(message) || read_reserved(message, kProtoNumberMax)) return;
    if (in_.accept("extensions")) {
      read_ranges(message.extension_ranges, kProtoNumberMax);
      read_option_list();
      in_.expect(";");
    } else if (in_.accept("oneof")) {
      const int index = oneof_counts_[&message]++;
      ProtoType& oneof = types_.add(&message, Role::oneof, in_.identifier());
      for (in_.expect("{"); !in_.accept("}");)
        if (in_.peek() != "option" || !read_option(oneof))
          message.fields.emplace_back(read_field(message)).oneof = index;
    } else {
      message.fields.push_back(read_field(message));
    }
  }

  void read_ranges(std::vector<ProtoType::Range>& ranges, std::int32_t max) {
    do {
      types_.count_element();
      const std::int32_t first = in_.integer();
      ranges.emplace_back(first, !in_.accept("to") ? first : in_.accept("max") ? max : in_.integer());
    } while (in_.accept(","));
  }

  bool read_reserved(ProtoType& type, std::int32_t max) {
    if (!in_.accept("reserved")) return false;
    if (in_.is_at_string() || is_identifier(in_.peek())) {
      do type.reserved_names.insert(in_.is_at_string() ? in_.string() : in_.identifier());
      while (in_.accept(","));
    } else {
      read_ranges(type.reserved, max);
    }
    in_.expect(";");
    return true;
  }

  void read_type(ProtoField& member) {
    types_.count_element();
    member.type_name = in_.dotted_name();
    member.kind = ProtoField::kind_of(member.type_name);
  }

  void read_name_and_number(ProtoField& member) {
    member.name = in_.identifier();
    in_.expect("=");
    member.number = in_.integer();
    member.options = read_option_list();
  }

  ProtoField read_field(ProtoType& parent) {
    ProtoField member;
    member.label = in_.accept("optional")   ? Label::optional
                   : in_.accept("required") ? Label::required
                   : in_.accept("repeated") ? Label::repeated
                                            : Label::none;
    read_type(member);
    if (member.type_name == "map" && member.label == Label::none && in_.accept("<")) return read_map(parent);
    read_name_and_number(member);
    if (member.type_name != "group") {
      in_.expect(";");
      return member;
    }
    ProtoType& group = types_.add(&parent, Role::message, member.name);
    group.is_inline = true;
    member.kind = ProtoField::Kind::group;
    member.type_name = member.name;
    for (char& c : member.name) c = static_cast<char>(std::tolower(c));
    read_block(group, &ProtoParser::read_member);
    return member;
  }

  ProtoField read_map(ProtoType& parent) {
    ProtoField key{"key", 1}, value{"value", 2}, member{.label = Label::repeated};
    read_type(key);
    in_.expect(",");
    read_type(value);
    in_.expect(">");
    read_name_and_number(member);
    in_.expect(";");
    member.type_name = camel_case(member.name, true) + "Entry";
    ProtoType& entry = types_.add(&parent, Role::message, member.type_name);
    entry.is_inline = true;
    entry.fields = {key, value};
    entry.options.list.push_back({"map_entry", "true"});
    return member;
  }

  void read_constant(ProtoType& type) {
    if (read_reserved(type, INT32_MAX)) return;
    types_.count_element();
    read_name_and_number(type.fields.emplace_back());
    in_.expect(";");
  }

  void read_method(ProtoType& service) {
    in_.expect("rpc");
    ProtoType& method = types_.add(&service, Role::method, in_.identifier());
    for (const bool is_response : {false, true}) {
      if (is_response) in_.expect("returns");
      in_.expect("(");
      read_type(method.fields.emplace_back(ProtoField{.label = in_.accept("stream") ? Label::repeated : Label::none}));
      in_.expect(")");
    }
    if (in_.accept(";")) return;
    for (in_.expect("{"); !in_.accept("}");)
      if (!read_option(method)) in_.fail("option");
  }

  ProtoLexer in_;
  ProtoTypes& types_;
  std::map<const ProtoType*, int> oneof_counts_;
};

}  // namespace

ProtoType& read_proto_text(std::string_view text, ProtoTypes& types) { return ProtoParser(text, types).read_file(); }

}  // namespace muir::server
