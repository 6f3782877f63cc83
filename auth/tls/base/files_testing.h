#pragma once

#include <fstream>
#include <iterator>
#include <string>

namespace muir::auth {

// For tests: the paths and passwords of the files in testdata, which its make-stores wrote.
inline constexpr const char* kStorePassword = "store-secret";
inline constexpr const char* kKeyPassword = "key-secret";

inline std::string test_path(const std::string& name) { return "auth/tls/testdata/" + name; }

inline std::string test_file(const std::string& name) {
  std::ifstream file(test_path(name), std::ios::binary);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace muir::auth
