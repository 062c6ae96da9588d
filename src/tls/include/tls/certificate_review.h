// Finds certificates that Java accepts and the system's OpenSSL rejects, for the check before a migration.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include <base/properties.h>
#include <base/result.h>
#include <runtime/file_system.h>

namespace dohle::tls {

struct CertificateReview {
  std::size_t certificates = 0;       // how many were examined
  std::vector<std::string> problems;  // each names the store and the subject
};

// Examines the key store and the trust store of the ssl.* `settings`. Blocks. kInvalidConfig if one cannot be read.
[[nodiscard]] Result<CertificateReview> review_stores(const PropertyMap& settings, runtime::FileSystem& files,
                                                      std::int64_t now_ms);
// The same for a PEM file with a peer's certificate, followed by those of its issuers.
[[nodiscard]] Result<CertificateReview> review_certificate_file(const std::string& path, runtime::FileSystem& files);

}  // namespace dohle::tls
