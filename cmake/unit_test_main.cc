// The main function of each library's test program: LIBRARY_test [FOLDER] [--gtest_filter=...].  With a folder, it runs
// only the tests whose sources are directly in it.
#include <iostream>
#include <string>
#include <string_view>

#include <gmock/gmock.h>

namespace {

std::string filter_for(std::string_view folder) {
  std::string filter;
  const testing::UnitTest& all = *testing::UnitTest::GetInstance();
  for (int i = 0; i < all.total_test_suite_count(); ++i) {
    const testing::TestSuite& suite = *all.GetTestSuite(i);
    for (int j = 0; j < suite.total_test_count(); ++j) {
      std::string_view file = suite.GetTestInfo(j)->file();
      while (file.starts_with("../")) file.remove_prefix(3);  // The compiler cache makes paths relative to the build.
      if (file.substr(0, file.rfind('/')) != folder) continue;
      filter.append(suite.name()).append(".").append(suite.GetTestInfo(j)->name()).append(":");
    }
  }
  return filter;
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleMock(&argc, argv);
  if (argc > 1 && GTEST_FLAG_GET(filter) == "*") GTEST_FLAG_SET(filter, filter_for(argv[1]));
  if (!GTEST_FLAG_GET(filter).empty()) return RUN_ALL_TESTS();
  std::cerr << "This program has no tests of that folder.\n";
  return 1;
}
