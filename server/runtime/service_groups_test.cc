#include "server/runtime/service_groups.h"

#include <gtest/gtest.h>

namespace muir::server {
namespace {

template <ServiceSlot kSlot>
struct FakeServices {
  static constexpr ServiceSlot kServiceSlot = kSlot;
};

TEST(ServiceGroups, FindsEachGroupByItsType) {
  FakeServices<ServiceSlot::node> node;
  FakeServices<ServiceSlot::proxy> proxy;
  auto groups = ServiceGroups::of(node);
  EXPECT_FALSE(groups.has<decltype(proxy)>());
  groups.add(proxy);
  EXPECT_EQ(&groups.get<decltype(node)>(), &node);
  EXPECT_EQ(&groups.get<decltype(proxy)>(), &proxy);
}

}  // namespace
}  // namespace muir::server
