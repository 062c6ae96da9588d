# The Kerberos and LDAP libraries are loaded on first use: only their headers are needed here.
find_path(GSSAPI_HEADERS gssapi/gssapi_ext.h REQUIRED)
find_path(LDAP_HEADERS openldap.h REQUIRED)
dohle_module(NAME security DEPS base runtime http tls LIBS fmt::fmt OpenSSL::Crypto ${CMAKE_DL_LIBS})
target_include_directories(dohle_security SYSTEM PRIVATE ${GSSAPI_HEADERS} ${LDAP_HEADERS})
dohle_optimize_for_size(audit/*.cc aws/*.cc grants/*.cc jaas/*.cc options/*.cc patterns/*.cc rest/rest_security.cc sasl/*.cc sasl/*/*.cc)
dohle_server_sources(acl/*.cc aes_gcm.cc grants/connector_uses.cc grants/grant_reloader.cc patterns/*.cc sasl/ldap/*.cc sasl/server/*.cc)
# It has a thread-local variable, and the client library may be linked into a shared library.
set_source_files_properties(grants/grants.cc PROPERTIES COMPILE_OPTIONS -fPIC SKIP_PRECOMPILE_HEADERS ON
                            SKIP_UNITY_BUILD_INCLUSION ON)
if(DOHLE_TESTS)
  target_link_libraries(security_test PRIVATE dohle_tls_testing)
endif()
