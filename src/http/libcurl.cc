#include "libcurl.h"

#include <optional>
#include <string_view>

namespace dohle::http {
namespace {

std::optional<LibCurl> load_libcurl(const char* name) {
  LibCurl out(name);
  if (!out.is_complete() || out.global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK) return std::nullopt;
  const char* const tls_library = out.version_info(CURLVERSION_NOW)->ssl_version;
  out.shares_openssl = tls_library != nullptr && std::string_view(tls_library).starts_with("OpenSSL/3.");
  return out;
}

}  // namespace

const LibCurl* libcurl() {
  static const std::optional<LibCurl> kLibrary = [] {
    const auto with_openssl = load_libcurl("libcurl.so.4");
    return with_openssl ? with_openssl : load_libcurl("libcurl-gnutls.so.4");
  }();
  return kLibrary ? &*kLibrary : nullptr;
}

}  // namespace dohle::http
