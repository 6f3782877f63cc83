#pragma once

#include <string>

#include <curl/curl.h>

namespace muir::storage {

// The functions of libcurl.  It is loaded at its first use, because it brings about 30 other libraries (ADR 130).
struct CurlLibrary {
  // Any thread may call it.  The functions may be called only if `error` is empty.
  static const CurlLibrary& get();

  std::string error;
  decltype(&curl_easy_init) init = nullptr;
  decltype(&curl_easy_reset) reset = nullptr;
  decltype(&curl_easy_setopt) setopt = nullptr;
  decltype(&curl_easy_perform) perform = nullptr;
  decltype(&curl_easy_cleanup) cleanup = nullptr;
  decltype(&curl_easy_strerror) describe = nullptr;
  decltype(&curl_slist_append) append = nullptr;
  decltype(&curl_slist_free_all) free_list = nullptr;
};

}  // namespace muir::storage
