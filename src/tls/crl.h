// Certificate revocation lists, and what they say about a certificate (RFC 5280, section 6.3). No I/O.
// OpenSSL's own check selects one list by name, which fails when two authorities share a name.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>

#include "openssl_handles.h"

namespace dohle::tls {

// A certificate of a verified chain, other than its trust anchor.
struct ChainLink {
  std::shared_ptr<X509> certificate;
  std::shared_ptr<X509> issuer;
  std::string issuer_id;  // a digest of the issuer's certificate
  bool may_issuer_sign_lists = false;
  std::set<std::string> point_names;  // of its distribution points, or else of its issuer; DER-encoded
  std::vector<std::string> urls;      // the HTTP and HTTPS URLs of its distribution points, in order
  // Those of points for some reasons, or with a CRL issuer. Their lists can revoke, but not show that it is valid.
  std::set<std::string> partial_urls;
};

struct PeerChain {
  std::vector<ChainLink> links;  // the peer's own certificate first
};

// `verified` ends with the trust anchor.
[[nodiscard]] PeerChain describe_chain(const STACK_OF(X509) & verified);

// Any thread may use it.
class Crl {
 public:
  explicit Crl(Owned<X509_CRL, X509_CRL_free> list);

  // Whether the link's issuer has signed this list. The other questions presuppose that.
  [[nodiscard]] bool is_from_issuer_of(const ChainLink& link) const;
  // Whether is_from_issuer_of() would have to hash a large list, which a shard must leave to another thread.
  [[nodiscard]] bool is_slow_to_verify(const ChainLink& link) const;
  [[nodiscard]] bool revokes(const ChainLink& link) const;
  // Whether the certificate would be listed for any reason. Not so for a delta CRL, or for another partition.
  [[nodiscard]] bool covers(const ChainLink& link) const;
  [[nodiscard]] bool is_current(std::int64_t now_ms) const;
  [[nodiscard]] std::int64_t this_update_ms() const { return this_update_ms_; }
  [[nodiscard]] std::int64_t next_update_ms() const { return next_update_ms_; }

 private:
  void read_scope();
  [[nodiscard]] bool may_be_from_issuer_of(const ChainLink& link) const;

  Owned<X509_CRL, X509_CRL_free> list_;
  std::int64_t this_update_ms_;
  std::int64_t next_update_ms_ = 0;
  bool is_delta_ = false;
  bool covers_users_ = true;
  bool covers_authorities_ = true;
  std::optional<std::set<std::string>> point_names_;  // nothing: it is not partitioned
  mutable std::atomic<int> lock_ = 0;
  mutable std::map<std::string, bool> signed_by_;  // by ChainLink::issuer_id
};

using CrlSet = std::vector<std::shared_ptr<const Crl>>;

// One list in DER, or at least one in PEM. kMalformed otherwise.
[[nodiscard]] Result<CrlSet> parse_crls(std::string_view content);

}  // namespace dohle::tls
