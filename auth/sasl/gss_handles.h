#pragma once

#include <string>

#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>

namespace muir::auth {

// Owns an object that the GSS-API library fills in.  `value` is empty until then.
template <class T, auto release>
struct GssOwned {
  GssOwned() = default;
  GssOwned(const GssOwned&) = delete;
  GssOwned& operator=(const GssOwned&) = delete;
  ~GssOwned() {
    OM_uint32 ignored = 0;
    release(&ignored, &value);
  }

  T value{};
};

using GssName = GssOwned<gss_name_t, gss_release_name>;
using GssCredential = GssOwned<gss_cred_id_t, gss_release_cred>;

struct GssBuffer : GssOwned<gss_buffer_desc, gss_release_buffer> {
  std::string text() const { return {static_cast<const char*>(value.value), value.length}; }
};

}  // namespace muir::auth
