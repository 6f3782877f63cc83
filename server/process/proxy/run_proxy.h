#pragma once

#include <string>
#include <vector>

namespace muir::server {

struct ProxyArguments {
  std::string file;
  std::vector<std::string> overrides;  // key=value; they override the file, also after a reload.
};

// `muir proxy FILE [--override key=value ...]`: starts a proxy, reloads its file on SIGHUP and when it has changed, and
// stops on SIGTERM or SIGINT.  Returns the exit code: 0 after a clean stop, 1 if it could not start, with the reason in
// one line on stderr.
int run_proxy(const ProxyArguments& arguments);

}  // namespace muir::server
