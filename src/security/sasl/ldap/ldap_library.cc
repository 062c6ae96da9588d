#include "sasl/ldap/ldap_library.h"

#include <optional>

namespace dohle::security {
namespace {

std::optional<LdapLibrary> load_ldap_library(const char* name) {
  LdapLibrary out(name);  // liblber is found as its dependency
  if (!out.is_complete()) return std::nullopt;
  // The first call initializes the library, which is not thread-safe.
  int version = 0;
  out.get_option(nullptr, LDAP_OPT_PROTOCOL_VERSION, &version);
  return out;
}

}  // namespace

Result<const LdapLibrary*> ldap_library() {
  static const std::optional<LdapLibrary> kLibrary = [] {
    const auto of_debian_12 = load_ldap_library("libldap-2.5.so.0");
    return of_debian_12 ? of_debian_12 : load_ldap_library("libldap.so.2");
  }();
  if (kLibrary) return &*kLibrary;
  return fail(Errc::kUnsupported, "LDAP needs libldap-2.5.so.0 (Debian package libldap-2.5-0), which is not installed");
}

}  // namespace dohle::security
