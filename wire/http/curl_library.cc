#include "wire/http/curl_library.h"

#include <mutex>

#include <dlfcn.h>
#include <fmt/format.h>

#include "wire/base/process_singleton.h"

namespace muir {
namespace {

BasicResult<CurlLibrary, std::string> load_curl() {
  void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
  if (library == nullptr)
    return fmt::format("failed to load libcurl, which is in the package libcurl4: {}", ::dlerror());
  CurlLibrary curl;
  const char* missing = nullptr;
  const auto find = [&]<class Function>(Function& function, const char* name) {
    function = reinterpret_cast<Function>(::dlsym(library, name));
    if (function == nullptr) missing = name;
  };
  decltype(&curl_global_init) global_init = nullptr;
  find(global_init, "curl_global_init");
  find(curl.init, "curl_easy_init");
  find(curl.setopt, "curl_easy_setopt");
  find(curl.getinfo, "curl_easy_getinfo");
  find(curl.cleanup, "curl_easy_cleanup");
  find(curl.describe, "curl_easy_strerror");
  find(curl.multi_init, "curl_multi_init");
  find(curl.multi_setopt, "curl_multi_setopt");
  find(curl.add, "curl_multi_add_handle");
  find(curl.perform, "curl_multi_perform");
  find(curl.poll, "curl_multi_poll");
  find(curl.wake_up, "curl_multi_wakeup");
  find(curl.next_message, "curl_multi_info_read");
  find(curl.multi_cleanup, "curl_multi_cleanup");
  find(curl.share_init, "curl_share_init");
  find(curl.share_setopt, "curl_share_setopt");
  find(curl.share_cleanup, "curl_share_cleanup");
  find(curl.append, "curl_slist_append");
  find(curl.free_list, "curl_slist_free_all");
  if (missing != nullptr) return fmt::format("libcurl has no function {}", missing);
  if (global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return std::string("failed to initialize libcurl");
  return curl;
}

}  // namespace

BasicResult<CurlLibrary, std::string> CurlLibrary::load() {
  struct Loaded {
    std::mutex mutex;
    BasicResult<CurlLibrary, std::string> library = std::string();
  };
  auto& loaded = process_singleton<Loaded>();
  const std::lock_guard lock(loaded.mutex);
  if (!loaded.library) loaded.library = load_curl();
  return loaded.library;
}

}  // namespace muir
