# The Kerberos library is loaded when GSSAPI is first used: only its headers are needed here.
find_path(GSSAPI_HEADERS gssapi/gssapi_ext.h REQUIRED)
dohle_module(NAME security DEPS base runtime http LIBS fmt::fmt OpenSSL::Crypto ${CMAKE_DL_LIBS})
target_include_directories(dohle_security SYSTEM PRIVATE ${GSSAPI_HEADERS})
dohle_optimize_for_size(jaas/*.cc options/*.cc patterns/*.cc sasl/*.cc sasl/*/*.cc)
