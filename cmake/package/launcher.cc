// bin/muir of the archive and the RPM: runs the program with the libraries and the loader beside it (ADR 134).  It is
// linked statically.  A shell script would drop variables whose names have a dash, and unblock signals during an
// upgrade.

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include <sys/auxv.h>
#include <unistd.h>

#include "server/process/launcher_contract.h"

namespace {

using namespace muir::server::launcher;

[[noreturn]] void fail(const std::string& message) {
  std::fprintf(stderr, "muir: %s\n", message.c_str());
  std::exit(1);
}

std::string resolved(const std::string& path) {
  std::string result(PATH_MAX, '\0');
  if (::realpath(path.c_str(), result.data()) == nullptr) fail("failed to find " + path + ": " + std::strerror(errno));
  return result.c_str();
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
  const std::string loader = prefix + kLoader;
  ::execv(loader.c_str(), arguments.data());
  fail("failed to execute " + loader + ": " + std::strerror(errno));
}
