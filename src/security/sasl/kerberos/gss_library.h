// The functions of MIT Kerberos that GSSAPI uses. The library is loaded on first use, so that programs do not link it.
#pragma once

#include <base/library_functions.h>
#include <base/result.h>
#include <gssapi/gssapi.h>
#include <gssapi/gssapi_ext.h>
#include <krb5.h>

namespace dohle::security {

struct GssLibrary : LibraryFunctions {
  using LibraryFunctions::LibraryFunctions;

  decltype(&gss_import_name) import_name = symbol("gss_import_name");
  decltype(&gss_display_name) display_name = symbol("gss_display_name");
  decltype(&gss_release_name) release_name = symbol("gss_release_name");
  decltype(&gss_acquire_cred_from) acquire_cred_from = symbol("gss_acquire_cred_from");
  decltype(&gss_release_cred) release_cred = symbol("gss_release_cred");
  decltype(&gss_init_sec_context) init_sec_context = symbol("gss_init_sec_context");
  decltype(&gss_accept_sec_context) accept_sec_context = symbol("gss_accept_sec_context");
  decltype(&gss_delete_sec_context) delete_sec_context = symbol("gss_delete_sec_context");
  decltype(&gss_wrap) wrap = symbol("gss_wrap");
  decltype(&gss_unwrap) unwrap = symbol("gss_unwrap");
  decltype(&gss_display_status) display_status = symbol("gss_display_status");
  decltype(&gss_release_buffer) release_buffer = symbol("gss_release_buffer");
  decltype(&krb5_init_context) init_context = symbol("krb5_init_context");
  decltype(&krb5_free_context) free_context = symbol("krb5_free_context");
  decltype(&krb5_get_default_realm) get_default_realm = symbol("krb5_get_default_realm");
  decltype(&krb5_free_default_realm) free_default_realm = symbol("krb5_free_default_realm");
  decltype(&krb5_cc_resolve) cc_resolve = symbol("krb5_cc_resolve");
  decltype(&krb5_cc_destroy) cc_destroy = symbol("krb5_cc_destroy");
};

// kUnsupported if the library is not installed. It stays loaded for the life of the process. Thread-safe.
[[nodiscard]] Result<const GssLibrary*> gss_library();

}  // namespace dohle::security
