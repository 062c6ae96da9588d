// The functions of OpenLDAP's libldap that logins use. It is loaded on first use, so that programs do not link it.
#pragma once

#include <base/library_functions.h>
#include <base/result.h>
#include <ldap.h>
#include <openldap.h>

namespace dohle::security {

struct LdapLibrary : LibraryFunctions {
  using LibraryFunctions::LibraryFunctions;

  decltype(&ldap_init_fd) init_fd = symbol("ldap_init_fd");
  decltype(&ldap_destroy) destroy = symbol("ldap_destroy");
  decltype(&ldap_get_option) get_option = symbol("ldap_get_option");
  decltype(&ldap_set_option) set_option = symbol("ldap_set_option");
  decltype(&ldap_sasl_bind) sasl_bind = symbol("ldap_sasl_bind");
  decltype(&ldap_search_ext) search_ext = symbol("ldap_search_ext");
  decltype(&ldap_extended_operation) extended_operation = symbol("ldap_extended_operation");
  decltype(&ldap_result) result = symbol("ldap_result");
  decltype(&ldap_parse_result) parse_result = symbol("ldap_parse_result");
  decltype(&ldap_msgtype) msgtype = symbol("ldap_msgtype");
  decltype(&ldap_msgfree) msgfree = symbol("ldap_msgfree");
  decltype(&ldap_get_dn) get_dn = symbol("ldap_get_dn");
  decltype(&ldap_get_values_len) get_values_len = symbol("ldap_get_values_len");
  decltype(&ldap_value_free_len) value_free_len = symbol("ldap_value_free_len");
  decltype(&ldap_memfree) memfree = symbol("ldap_memfree");
  decltype(&ldap_err2string) err2string = symbol("ldap_err2string");
  decltype(&ber_sockbuf_add_io) sockbuf_add_io = symbol("ber_sockbuf_add_io");
  decltype(&ber_sockbuf_ctrl) sockbuf_ctrl = symbol("ber_sockbuf_ctrl");
};

// kUnsupported if the library is not installed. The first call blocks, since the library reads its own configuration.
// Thread-safe.
[[nodiscard]] Result<const LdapLibrary*> ldap_library();

}  // namespace dohle::security
