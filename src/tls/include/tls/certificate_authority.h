// Creates keys, signing requests and certificates, as PEM texts. Keys are ECDSA P-256. No I/O; any thread.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

namespace dohle::tls {

struct CertificateSubject {
  std::string common_name;         // at most 64 characters
  std::vector<std::string> hosts;  // DNS names and IP addresses, without commas
  bool is_client = false;          // may also authenticate a client
};

struct Validity {
  std::int64_t not_before_ms = 0;  // since 1970
  std::int64_t not_after_ms = 0;
};

// PKCS #8, not encrypted.
[[nodiscard]] Result<std::string> make_private_key();

// A self-signed certificate that may sign others.
[[nodiscard]] Result<std::string> make_authority(std::string_view key, const std::string& name, Validity validity);

// The certificate of `key`. `authority` has the issuer's key and certificate.
[[nodiscard]] Result<std::string> issue_certificate(std::string_view key, const CertificateSubject& subject,
                                                    std::string_view authority, Validity validity);

// PKCS #10, with the extensions that issue_certificate() would add.
[[nodiscard]] Result<std::string> make_signing_request(std::string_view key, const CertificateSubject& subject);

// Only the certificates of a PEM text. Fails if it has none.
[[nodiscard]] Result<std::string> certificates_of(std::string_view pem);

// Fails unless `store` has a key with a certificate that a client who trusts `trusted` accepts for each of the hosts.
[[nodiscard]] Result<> check_server_certificate(std::string_view store, const std::vector<std::string>& hosts,
                                                std::string_view trusted, std::int64_t now_ms);

}  // namespace dohle::tls
