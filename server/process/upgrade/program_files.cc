#include "server/process/upgrade/program_files.h"

#include <array>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <openssl/provider.h>
#include <sys/auxv.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "auth/sasl/cyrus_library.h"
#include "server/process/upgrade/launcher_contract.h"
#include "wire/base/process_singleton.h"

namespace muir::server {
namespace {

constexpr const char* kOwnExecutable = "/proc/self/exe";  // Also after its file was deleted.

// The archive's libraries know only Debian's place.
constexpr std::array kSystemCertificates{
    "/etc/ssl/certs/ca-certificates.crt",  // Debian, Ubuntu, Arch
    "/etc/pki/tls/certs/ca-bundle.crt",    // RHEL, Amazon Linux
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem",
    "/etc/ssl/ca-bundle.pem",  // SUSE
    "/etc/ssl/cert.pem",       // Alpine
};

// Both are empty without a launcher.
struct Launched {
  std::string started;
  std::string prefix;
};

// Removes the variable, so that a program that this one starts does not take it for its own.
std::string take_variable(const char* name) {
  const char* const found = std::getenv(name);
  std::string value = found != nullptr ? found : "";
  ::unsetenv(name);
  return value;
}

std::string path_of_program() {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the kernel passes the pointer as a number.
  const auto* const started = reinterpret_cast<const char*>(::getauxval(AT_EXECFN));
  std::error_code error;
  if (started != nullptr && std::filesystem::equivalent(started, kOwnExecutable, error))
    return std::filesystem::absolute(started, error);
  return std::filesystem::read_symlink(kOwnExecutable, error);
}

std::vector<std::string> arguments_of_process() {
  std::ifstream file("/proc/self/cmdline");
  std::vector<std::string> arguments;
  for (std::string argument; std::getline(file, argument, '\0');) arguments.push_back(argument);
  return arguments;
}

}  // namespace

void adopt_launcher() {
  auto& launched = process_singleton<Launched>();
  launched = {take_variable(launcher::kStartedVariable), take_variable(launcher::kPrefixVariable)};
  if (launched.prefix.empty()) return;
  ::prctl(PR_SET_NAME, "muir");  // The kernel has named the process after the loader.
  // These two are not set as variables, because a key source's command has to load the system's plug-ins.
  const std::string libraries = launched.prefix + launcher::kLibraries;
  if (std::getenv("SASL_PATH") == nullptr) auth::cyrus::set_plugin_directory(libraries + "/sasl2");
  if (std::getenv("OPENSSL_MODULES") == nullptr)
    ::OSSL_PROVIDER_set_default_search_path(nullptr, (libraries + "/ossl-modules").c_str());
  for (const char* file : kSystemCertificates)
    if (::access(file, R_OK) == 0) ::setenv("SSL_CERT_FILE", file, 0);
}

ProgramFiles program_files() {
  const auto& launched = process_singleton<Launched>();
  std::vector<std::string> arguments = arguments_of_process();
  if (launched.prefix.empty()) return {path_of_program(), kOwnExecutable, std::move(arguments)};
  if (arguments.size() > launcher::kLoaderArguments)
    arguments.erase(arguments.begin() + 1, arguments.begin() + 1 + launcher::kLoaderArguments);
  return {launched.started, launched.prefix + launcher::kLauncher, std::move(arguments)};
}

}  // namespace muir::server
