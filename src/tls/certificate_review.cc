#include <tls/certificate_review.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <utility>

#include <base/property_lists.h>
#include <fmt/format.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "certificate.h"
#include "key_store.h"

namespace dohle::tls {
namespace {

enum class ChainPosition : std::uint8_t { kEndEntity, kIntermediate, kAnchor };

// Of the system's security level; see SSL_CTX_set_security_level(3).
int min_security_bits() {
  constexpr std::array kBits = {0, 80, 112, 128, 192, 256};
  const Owned<SSL_CTX, SSL_CTX_free> context(SSL_CTX_new(TLS_method()));
  return kBits.at(std::clamp(SSL_CTX_get_security_level(context.get()), 0, 5));
}

class CertificateReviewer {
 public:
  [[nodiscard]] const CertificateReview& result() const { return review_; }

  void review_chain(const std::vector<OwnedCertificate>& chain, const std::string& source) {
    for (const OwnedCertificate& certificate : chain) {
      const bool is_first = certificate == chain.front();
      review_one(*certificate, is_first ? ChainPosition::kEndEntity : ChainPosition::kIntermediate, source);
    }
  }

  void review_anchors(const std::vector<OwnedCertificate>& anchors, const std::string& source, std::time_t now) {
    for (const OwnedCertificate& anchor : anchors) {
      review_one(*anchor, ChainPosition::kAnchor, source);
      const auto is_valid_copy = [&](const OwnedCertificate& other) {
        return X509_subject_name_cmp(anchor.get(), other.get()) == 0 &&
               EVP_PKEY_eq(X509_get0_pubkey(anchor.get()), X509_get0_pubkey(other.get())) == 1 &&
               X509_cmp_time(X509_get0_notBefore(other.get()), &now) < 0 &&
               X509_cmp_time(X509_get0_notAfter(other.get()), &now) > 0;
      };
      if (std::ranges::none_of(anchors, is_valid_copy)) {
        report(*anchor, source, "it has expired or is not valid yet, which Java ignores for a trusted certificate");
      }
    }
  }

 private:
  void review_one(X509& certificate, ChainPosition position, const std::string& source) {
    ++review_.certificates;
    const EVP_PKEY* key = X509_get0_pubkey(&certificate);
    if (key != nullptr && EVP_PKEY_get_security_bits(key) < min_bits_) {
      report(certificate, source, fmt::format("its key of {} bits is too short", EVP_PKEY_get_bits(key)));
    }
    int digest = NID_undef;
    int signature_bits = 0;
    const bool is_root = position == ChainPosition::kAnchor || X509_self_signed(&certificate, 0) == 1;
    if (!is_root && X509_get_signature_info(&certificate, &digest, nullptr, &signature_bits, nullptr) == 1 &&
        signature_bits < min_bits_) {
      report(certificate, source, fmt::format("its signature uses {}, which is too weak", OBJ_nid2sn(digest)));
    }
    const std::uint32_t usage = X509_get_extended_key_usage(&certificate);
    const bool allows_both_sides = (usage & XKU_SSL_CLIENT) != 0 && (usage & XKU_SSL_SERVER) != 0;
    const bool is_authority = X509_check_ca(&certificate) != 0;
    // A trusted certificate with alternative names is usually that of a peer, and issues nothing.
    const bool is_peer = position == ChainPosition::kEndEntity ||
                         (!is_authority && X509_get_ext_by_NID(&certificate, NID_subject_alt_name, -1) >= 0);
    if (is_peer) {
      if (!allows_both_sides && (usage & XKU_ANYEKU) != 0) {
        report(certificate, source, "anyExtendedKeyUsage does not count as clientAuth or serverAuth");
      }
    } else if (!is_authority) {
      report(certificate, source, "it lacks CA:TRUE or keyCertSign, so the certificates that it issued are rejected");
    } else if (!allows_both_sides) {
      report(certificate, source, "its extended key usage also limits the certificates that it issued");
    }
    ERR_clear_error();
  }

  void report(const X509& certificate, const std::string& source, std::string_view problem) {
    review_.problems.push_back(
        fmt::format("{} in {}: {}", distinguished_name(*X509_get_subject_name(&certificate)), source, problem));
  }

  CertificateReview review_;
  int min_bits_ = min_security_bits();
};

// `text` is PEM; it is used if `path` is empty.
Result<KeyStore> read_certificates(const std::string& path, std::string text, const StoreAccess& access,
                                   runtime::FileSystem& files) {
  constexpr std::uint64_t kMaxBytes = 16U << 20U;
  if (path.empty() && text.empty()) return KeyStore();
  auto content = path.empty() ? Result<std::string>(std::move(text)) : runtime::read_file(files, path, kMaxBytes);
  auto store = content ? parse_key_store(as_bytes(*content), access) : fail(content.error());
  ERR_clear_error();
  if (store) return store;
  return fail(Errc::kInvalidConfig, fmt::format("cannot read the certificates in {}: {}",
                                                path.empty() ? "a setting" : path, store.error().message));
}

}  // namespace

Result<CertificateReview> review_stores(const PropertyMap& settings, runtime::FileSystem& files, std::int64_t now_ms) {
  CertificateReviewer reviewer;
  const auto text = [&settings](const std::string& key) { return std::string(setting_text(settings, key)); };
  for (const std::string store : {"ssl.keystore", "ssl.truststore"}) {
    const bool is_key_store = store == "ssl.keystore";
    const std::string inline_key = store + (is_key_store ? ".certificate.chain" : ".certificates");
    const std::string path = text(store + ".location");
    StoreAccess access{.wants_keys = is_key_store && !path.empty()};
    if (!text(store + ".password").empty()) access.store_password = text(store + ".password");
    access.key_password = text("ssl.key.password").empty() ? access.store_password : text("ssl.key.password");
    DOHLE_ASSIGN(KeyStore content, read_certificates(path, text(inline_key), access, files));
    const std::string& source = path.empty() ? inline_key : path;
    if (is_key_store) {
      for (const KeyEntry& entry : content.keys) reviewer.review_chain(entry.chain, source);
      if (content.keys.empty()) reviewer.review_chain(content.trusted, source);
    } else {
      for (KeyEntry& entry : content.keys) content.trusted.push_back(std::move(entry.chain.front()));
      reviewer.review_anchors(content.trusted, source, now_ms / 1000);
    }
  }
  return reviewer.result();
}

Result<CertificateReview> review_certificate_file(const std::string& path, runtime::FileSystem& files) {
  DOHLE_ASSIGN(const KeyStore content, read_certificates(path, "", {}, files));
  CertificateReviewer reviewer;
  for (const KeyEntry& entry : content.keys) reviewer.review_chain(entry.chain, path);
  reviewer.review_chain(content.trusted, path);
  if (reviewer.result().certificates == 0) return fail(Errc::kInvalidConfig, path + " has no certificate");
  return reviewer.result();
}

}  // namespace dohle::tls
