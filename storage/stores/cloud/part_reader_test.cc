#include "storage/stores/cloud/part_reader.h"

#include <gtest/gtest.h>

namespace muir::storage {
namespace {

TEST(PartReader, FillsEachPartAndEndsWithoutAnEmptyOne) {
  for (const auto& [text, expected] :
       {std::pair{"", "|"}, {"abcd", "abcd|"}, {"abcde", "abcd|e|"}, {"abcdefgh", "abcd|efgh|"}}) {
    for (const std::size_t piece_bytes : {1, 3, 4, 9}) {
      std::string_view rest = text;
      const ObjectStore::Source source = [&] {
        const std::string_view piece = rest.substr(0, piece_bytes);
        rest.remove_prefix(piece.size());
        return as_bytes(piece);
      };
      PartReader parts(source, 4);
      std::string joined;
      do {
        ASSERT_TRUE(parts.advance());
        joined += std::string(as_text(parts.part())) + "|";
      } while (!parts.is_last());
      EXPECT_EQ(joined, expected);
    }
  }
}

}  // namespace
}  // namespace muir::storage
