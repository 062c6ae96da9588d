// Owning pointers to OpenSSL's objects, and conversions of its buffers.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include <base/bytes.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/x509.h>

namespace dohle::tls {

template <auto Free>
struct FreeWith {
  template <typename T>
  void operator()(T* object) const {
    Free(object);
  }
};
template <typename T, auto Free>
using Owned = std::unique_ptr<T, FreeWith<Free>>;

using OwnedCertificate = Owned<X509, X509_free>;
using OwnedKey = Owned<EVP_PKEY, EVP_PKEY_free>;

[[nodiscard]] inline OwnedCertificate share(X509& certificate) {
  X509_up_ref(&certificate);
  return OwnedCertificate(&certificate);
}

// Decodes with one of OpenSSL's d2i functions. Null if that fails; otherwise the caller owns the result.
template <typename T>
[[nodiscard]] T* from_der(T* (*decode)(T**, const std::uint8_t**, long), Bytes der) {
  const std::uint8_t* at = der.data();
  return decode(nullptr, &at, static_cast<long>(der.size()));
}

[[nodiscard]] inline Bytes bytes_of(const ASN1_STRING* value) {
  return {ASN1_STRING_get0_data(value), static_cast<std::size_t>(ASN1_STRING_length(value))};
}

// Takes a buffer that OpenSSL has allocated.
[[nodiscard]] inline std::string take_openssl_text(std::uint8_t* data, int length) {
  std::string out(length > 0 ? as_text({data, static_cast<std::size_t>(length)}) : std::string_view());
  OPENSSL_free(data);
  return out;
}

// The reason of the oldest error in this thread's queue, which is emptied.
[[nodiscard]] inline std::string take_openssl_error() {
  const char* reason = ERR_reason_error_string(ERR_peek_error());
  ERR_clear_error();
  return reason != nullptr ? reason : "unknown error";
}

}  // namespace dohle::tls
