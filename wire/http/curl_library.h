#pragma once

#include <string>

#include <curl/curl.h>

#include "wire/base/result.h"

namespace muir {

// The functions of libcurl.  It is loaded at its first use, because it brings about 30 other libraries (ADR 130).
struct CurlLibrary {
  // Any thread may call it.  The next call tries again after a failure, which may be a lack of file descriptors.
  static BasicResult<CurlLibrary, std::string> load();

  decltype(&curl_easy_init) init = nullptr;
  decltype(&curl_easy_setopt) setopt = nullptr;
  decltype(&curl_easy_getinfo) getinfo = nullptr;
  decltype(&curl_easy_cleanup) cleanup = nullptr;
  decltype(&curl_easy_strerror) describe = nullptr;
  decltype(&curl_multi_init) multi_init = nullptr;
  decltype(&curl_multi_setopt) multi_setopt = nullptr;
  decltype(&curl_multi_add_handle) add = nullptr;
  decltype(&curl_multi_perform) perform = nullptr;
  decltype(&curl_multi_poll) poll = nullptr;
  decltype(&curl_multi_wakeup) wake_up = nullptr;
  decltype(&curl_multi_info_read) next_message = nullptr;
  decltype(&curl_multi_cleanup) multi_cleanup = nullptr;
  decltype(&curl_share_init) share_init = nullptr;
  decltype(&curl_share_setopt) share_setopt = nullptr;
  decltype(&curl_share_cleanup) share_cleanup = nullptr;
  decltype(&curl_slist_append) append = nullptr;
  decltype(&curl_slist_free_all) free_list = nullptr;
};

}  // namespace muir
