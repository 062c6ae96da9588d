# libcurl and libcrypt are loaded on first use: only their headers are needed here.
find_path(LIBCURL_HEADERS curl/curl.h REQUIRED)
dohle_module(NAME http DEPS base runtime tls LIBS fmt::fmt)
dohle_optimize_for_size(crl_download.cc libcurl.cc password_file.cc rest_options.cc server_security.cc transfer.cc)
target_include_directories(dohle_http SYSTEM PRIVATE ${LIBCURL_HEADERS})
