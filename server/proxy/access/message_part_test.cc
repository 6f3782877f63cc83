#include "server/proxy/access/message_part.h"

#include <gtest/gtest.h>

#include "wire/codec/interpreter.h"
#include "wire/codec/sample_message_testing.h"
#include "wire/schema/delete_groups_request.h"
#include "wire/schema/registry.h"

namespace muir::server {
namespace {

TEST(MessagePart, CopiesEveryMessage) {
  wire::SampleMessages samples(1);
  for (const wire::MessageTable* table : wire::all_messages()) {
    if (table->type != wire::MessageType::response) continue;
    for (int i = 0; i < 20; ++i) {
      wire::JsonStorage texts;
      wire::AnyMessage message(*table);
      samples.fill(*table, table->versions.max, texts, message.get());
      EXPECT_TRUE(wire::detail::equal(*table->body, copy_of(message).get(), message.get())) << table->name;
    }
  }
}

TEST(PartList, RemovesElementsAndKeepsTheOrder) {
  wire::AnyMessage message(wire::DeleteGroupsRequest::table());
  auto& names = message.as<wire::DeleteGroupsRequest>()->groups_names;
  names = {"a", "b", "c", "d", "e"};
  const PartList list = MessagePart(message, 0).list();
  list.remove(std::vector<std::size_t>{1, 2, 4});
  EXPECT_EQ(names, (std::vector<std::string_view>{"a", "d"}));
  EXPECT_EQ(list[1].text(wire::EntityKind::group), "d");
}

}  // namespace
}  // namespace muir::server
