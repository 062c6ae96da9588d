# libcurl and libcrypt are loaded on first use: only their headers are needed here.
find_path(LIBCURL_HEADERS curl/curl.h REQUIRED)
dohle_module(NAME http DEPS base runtime tls LIBS fmt::fmt)
target_include_directories(dohle_http SYSTEM PRIVATE ${LIBCURL_HEADERS})
