#include "sasl/ldap/ldap_library.h"

#include <optional>

namespace dohle::security {

Result<const LdapLibrary*> ldap_library() {
  static const std::optional<LdapLibrary> kLibrary = []() -> std::optional<LdapLibrary> {
    for (const char* name : {"libldap-2.5.so.0", "libldap.so.2"}) {
      LdapLibrary library(name);  // liblber is found as its dependency
      if (!library.is_complete()) continue;
      // The first call initializes the library, which is not thread-safe.
      int version = 0;
      library.get_option(nullptr, LDAP_OPT_PROTOCOL_VERSION, &version);
      return library;
    }
    return std::nullopt;
  }();
  if (kLibrary) return &*kLibrary;
  return fail(Errc::kUnsupported, "LDAP needs libldap-2.5.so.0 (Debian package libldap-2.5-0), which is not installed");
}

}  // namespace dohle::security
