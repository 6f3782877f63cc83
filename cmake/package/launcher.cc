// bin/muir of the archive and the RPM: runs the program with the libraries beside it (ADR 134).  It is
// linked statically.  A shell script would drop variables whose names have a dash, and unblock signals during an
// upgrade.

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <string_view>
#include <vector>

#include <sys/auxv.h>
#include <unistd.h>

#include "server/process/upgrade/launcher_contract.h"

namespace {

using namespace muir::server::launcher;

constexpr const char* kProgram = "/lib/muir/program/muir";
constexpr const char* kGlibc = "/lib/muir/runtime/glibc";
#ifdef __aarch64__
constexpr const char* kSystemLoader = "/lib/ld-linux-aarch64.so.1";
#else
constexpr const char* kSystemLoader = "/lib64/ld-linux-x86-64.so.2";
#endif

[[noreturn]] void fail(const std::string& message) {
  std::fprintf(stderr, "muir: %s\n", message.c_str());
  std::exit(1);
}

std::string resolved(const std::string& path) {
  std::string result(PATH_MAX, '\0');
  if (::realpath(path.c_str(), result.data()) == nullptr) fail("failed to find " + path + ": " + std::strerror(errno));
  return result.c_str();
}

// The modules of such a system's name service do not load with the archive's glibc.  The loader has its version as
// text.
bool system_has_newer_glibc() {
  constexpr std::size_t kLoaderBytesMax = 1 << 20;
  constexpr std::string_view kBeforeMinor = " release version 2.";
  std::FILE* const file = std::fopen(kSystemLoader, "rb");
  if (file == nullptr) return false;
  std::string text(kLoaderBytesMax, '\0');
  text.resize(std::fread(text.data(), 1, text.size(), file));
  std::fclose(file);
  const std::size_t at = text.find(kBeforeMinor);
  return at != std::string::npos && std::strtol(&text[at + kBeforeMinor.size()], nullptr, 10) > __GLIBC_MINOR__;
}

}  // namespace

int main(int argc, char** argv) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the pointer as a number.
  std::string started = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  if (!started.starts_with('/')) started = resolved(".") + "/" + started;
  const std::string file = resolved(started);
  const std::string prefix = resolved(file.substr(0, file.rfind('/')) + "/..");
  if (prefix.find_first_of(":;$") != std::string::npos)
    fail("cannot load libraries from " + prefix + ": move it to a path without a colon, semicolon or dollar sign");

  std::string option = "--library-path";
  std::string libraries = prefix + kLibraries;
  std::string loader = kSystemLoader;
  if (!system_has_newer_glibc()) {
    libraries += ":" + prefix + kGlibc;
    loader = prefix + kGlibc + std::strrchr(kSystemLoader, '/');
  }
  std::string program = prefix + kProgram;
  if (::access(program.c_str(), F_OK) != 0) {
    fail("failed to find " + program + ": " + std::strerror(errno) + ". " + file +
         " needs the rest of its archive. To have it elsewhere, make a symbolic link instead of a copy");
  }
  std::vector<char*> arguments{argv[0], option.data(), libraries.data(), program.data()};
  arguments.insert(arguments.end(), argv + 1, argv + argc);
  arguments.push_back(nullptr);
  ::setenv(kStartedVariable, started.c_str(), 1);
  ::setenv(kPrefixVariable, prefix.c_str(), 1);
  ::execv(loader.c_str(), arguments.data());
  fail("failed to execute " + loader + ": " + std::strerror(errno));
}
