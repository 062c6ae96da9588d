#include "sasl/kerberos/gss_library.h"

namespace dohle::security {

Result<const GssLibrary*> gss_library() {
  static const GssLibrary kLibrary("libgssapi_krb5.so.2");  // libkrb5 is found as its dependency
  if (kLibrary.is_complete()) return &kLibrary;
  return fail(Errc::kUnsupported,
              "GSSAPI needs libgssapi_krb5.so.2 (Debian package libgssapi-krb5-2), which is not installed");
}

}  // namespace dohle::security
