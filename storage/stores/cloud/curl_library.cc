#include "storage/stores/cloud/curl_library.h"

#include <dlfcn.h>
#include <fmt/format.h>

namespace muir::storage {
namespace {

CurlLibrary load_curl() {
  CurlLibrary curl;
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr) {
    curl.error = fmt::format("failed to load libcurl, which is in the package libcurl4: {}", ::dlerror());
    return curl;
  }
  const auto find = [&]<class Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    if (function == nullptr) curl.error = fmt::format("libcurl has no function {}", name);
  };
  decltype(&curl_global_init) global_init = nullptr;
  find(global_init, "curl_global_init");
  find(curl.init, "curl_easy_init");
  find(curl.reset, "curl_easy_reset");
  find(curl.setopt, "curl_easy_setopt");
  find(curl.perform, "curl_easy_perform");
  find(curl.cleanup, "curl_easy_cleanup");
  find(curl.describe, "curl_easy_strerror");
  find(curl.append, "curl_slist_append");
  find(curl.free_list, "curl_slist_free_all");
  if (curl.error.empty() && global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) curl.error = "failed to initialize libcurl";
  return curl;
}

}  // namespace

const CurlLibrary& CurlLibrary::get() {
  static const CurlLibrary kLibrary = load_curl();
  return kLibrary;
}

}  // namespace muir::storage
