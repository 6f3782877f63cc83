#include <algorithm>

#include <fmt/format.h>

#include "server/schemas/proto_file.h"
#include "server/schemas/proto_lexer.h"
#include "server/schemas/proto_options.h"

namespace muir::server {

namespace {

// A record names its message by indexes, so the text keeps the order of the nested messages, also that of the entries
// of maps.
class ProtoPrinter {
 public:
  ProtoPrinter(const ProtoType& file, const ProtoTypes& types, bool normalizes)
      : file_(file), types_(types), normalizes_(normalizes) {}

  std::string print() {
    line("{} = \"{}\";", file_.syntax.starts_with("proto") ? "syntax" : "edition", file_.syntax);
    if (!file_.name.empty()) line("package {};", file_.name);
    auto imports = file_.imports;
    if (normalizes_) std::ranges::sort(imports);
    separate();
    for (const auto& [path, is_public] : imports) line("import {}{};", is_public ? "public " : "", proto_literal(path));
    separate();
    print_body(file_);
    if (out_.ends_with("\n\n")) out_.pop_back();
    return std::move(out_);
  }

 private:
  using Role = ProtoType::Role;

  template <class... Arguments>
  void line(fmt::format_string<const Arguments&...> format, const Arguments&... arguments) {
    out_.append(2 * depth_, ' ').append(fmt::vformat(format, fmt::make_format_args(arguments...))) += '\n';
  }

  void separate() {
    if (!out_.ends_with("\n\n") && !out_.ends_with("{\n") && !out_.ends_with("}\n")) out_ += '\n';
  }

  void open(std::string_view head) {
    line("{} {{", head);
    ++depth_;
  }

  void close() {
    --depth_;
    line("}}");
  }

  std::vector<std::string> assignments(std::vector<ProtoOption> options, const ProtoType& owner,
                                       bool is_of_field) const {
    if (normalizes_) options = normalized_proto_options(options, owner, is_of_field, types_);
    if (normalizes_) std::ranges::stable_sort(options, {}, &ProtoOption::name);
    std::vector<std::string> texts;
    texts.reserve(options.size());
    for (const ProtoOption& option : options) texts.push_back(option.name + " = " + option.text);
    return texts;
  }

  std::string type_text(const ProtoField& member) const {
    if (!member.scalar_name().empty()) return std::string(member.scalar_name());
    return normalizes_ && member.type != nullptr ? '.' + member.type->name : member.type_name;
  }

  void print_block(std::string_view head, const ProtoType& type) {
    open(head);
    print_body(type);
    close();
  }

  void print_ranges(std::string_view word, std::vector<ProtoType::Range> ranges, std::int32_t max) {
    if (normalizes_) std::ranges::sort(ranges);
    for (const auto& [first, last] : ranges)
      line("{} {}{};", word, first, first == last ? "" : last == max ? " to max" : fmt::format(" to {}", last));
  }

  void print_body(const ProtoType& type) {
    for (const std::string& text : assignments(type.options.list, type, false)) line("option {};", text);
    print_ranges("reserved", type.reserved, type.role == Role::enumeration ? INT32_MAX : kProtoNumberMax);
    for (const std::string& name : type.reserved_names)
      line("reserved {};", file_.syntax.starts_with("proto") || !is_identifier(name) ? proto_literal(name) : name);
    print_ranges("extensions", type.extension_ranges, kProtoNumberMax);
    if (type.role == Role::method) return;
    print_fields(type);
    for (const ProtoField& member : type.extensions) {
      print_messages_before(member, type);
      open("extend " + (normalizes_ && member.extended != nullptr ? '.' + member.extended->name : member.extendee));
      print_field(member, type);
      close();
    }
    print_messages(type, nullptr);
    for (const Role role : {Role::enumeration, Role::service}) {
      for (const ProtoType* const child : type.children_of(role)) {
        separate();
        print_block((role == Role::service ? "service " : "enum ") + child->short_name, *child);
      }
    }
    const auto side = [this](const ProtoField& one) { return (one.is_repeated() ? "stream " : "") + type_text(one); };
    for (const ProtoType* const method : type.children_of(Role::method))
      print_block(
          fmt::format("rpc {} ({}) returns ({})", method->short_name, side(method->fields[0]), side(method->fields[1])),
          *method);
  }

  // Java's serializer counts the entry of a map only if the text spells it out.  So an entry that came in that form
  // keeps it if another message follows.
  void choose_inline_types(const ProtoType& type) {
    const auto last =
        std::find_if_not(type.messages.rbegin(), type.messages.rend(), std::mem_fn(&ProtoType::is_map_entry));
    const std::set<const ProtoType*> final_entries(type.messages.rbegin(), last);
    for (const auto* const members : {&type.fields, &type.extensions}) {
      for (const ProtoField& member : *members) {
        if (member.type == nullptr || member.type->parent != &type) continue;
        if (member.kind == ProtoField::Kind::group ||
            (member.is_map() && (normalizes_ || member.type->is_inline || final_entries.contains(member.type))))
          inline_types_.emplace(member.type, &member);
      }
    }
  }

  bool defines_type(const ProtoField& member) const {
    const auto found = inline_types_.find(member.type);
    return found != inline_types_.end() && found->second == &member;
  }

  void print_messages(const ProtoType& type, const ProtoType* until) {
    for (std::size_t& next = next_messages_[&type]; next < type.messages.size() && type.messages[next] != until;
         ++next) {
      if (inline_types_.contains(type.messages[next])) continue;
      separate();
      print_block("message " + type.messages[next]->short_name, *type.messages[next]);
    }
  }

  void print_messages_before(const ProtoField& member, const ProtoType& owner) {
    if (defines_type(member)) print_messages(owner, member.type);
  }

  void print_fields(const ProtoType& type) {
    choose_inline_types(type);
    std::vector<const ProtoField*> members;
    members.reserve(type.fields.size());
    for (const ProtoField& member : type.fields) members.push_back(&member);
    const bool order_matters =
        type.role == Role::enumeration ||
        (std::ranges::any_of(type.fields, [this](const auto& one) { return defines_type(one); }) &&
         !std::ranges::all_of(type.messages, &ProtoType::is_map_entry));
    if (normalizes_ && !order_matters) std::ranges::stable_sort(members, {}, &ProtoField::number);
    const auto oneofs = type.children_of(Role::oneof);
    std::map<int, std::vector<const ProtoField*>> choices;
    for (const ProtoField* const member : members) choices[member->oneof].push_back(member);
    for (const ProtoField* const member : members) {
      if (member->oneof < 0) {
        print_messages_before(*member, type);
        print_field(*member, type);
      } else if (const auto& choice = choices[member->oneof]; member == choice.front()) {
        for (const ProtoField* const one : choice) print_messages_before(*one, type);
        const ProtoType& oneof = *oneofs[static_cast<std::size_t>(member->oneof)];
        open("oneof " + oneof.short_name);
        print_body(oneof);
        for (const ProtoField* const one : choice) print_field(*one, type);
        close();
      }
    }
  }

  void print_field(const ProtoField& member, const ProtoType& owner) {
    constexpr std::string_view kLabels[] = {"", "optional ", "required ", "repeated "};
    const std::string_view label = kLabels[static_cast<int>(member.label)];
    std::vector<ProtoOption> options = member.options.list;
    std::erase_if(options, [&](const ProtoOption& one) {
      return one.name == "json_name" && one.text == proto_literal(camel_case(member.name));
    });
    std::string tail = fmt::format("= {}", member.number);
    if (!options.empty()) tail += fmt::format(" [{}]", fmt::join(assignments(std::move(options), owner, true), ", "));
    if (owner.role == Role::enumeration) return line("{} {};", member.name, tail);
    if (!defines_type(member)) return line("{}{} {} {};", label, type_text(member), member.name, tail);
    if (!member.is_map())
      return print_block(fmt::format("{}group {} {}", label, member.type->short_name, tail), *member.type);
    line("map<{}, {}> {} {};", type_text(member.type->fields[0]), type_text(member.type->fields[1]), member.name, tail);
  }

  const ProtoType& file_;
  const ProtoTypes& types_;
  const bool normalizes_;
  std::string out_;
  std::size_t depth_ = 0;
  std::map<const ProtoType*, const ProtoField*> inline_types_;  // With the fields that define them.
  std::map<const ProtoType*, std::size_t> next_messages_;
};

}  // namespace

std::string print_proto_text(const ProtoType& file, const ProtoTypes& types, bool normalizes) {
  return ProtoPrinter(file, types, normalizes).print();
}

}  // namespace muir::server
