#include <tls/store_expiry.h>

#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

namespace dohle::tls {
namespace {

// A larger trust store is a bundle of public authorities, of which some are always about to expire.
constexpr std::size_t kMaxPrivateAuthorities = 64;

// Of several certificates with one subject, the one that is valid longest has replaced the others.
void add_certificates(const std::vector<CertificateInfo>& certificates, const std::string& source,
                      std::vector<Expiry>& out) {
  std::map<std::string, const CertificateInfo*> by_subject;
  for (const CertificateInfo& certificate : certificates) {
    const CertificateInfo*& latest = by_subject[certificate.subject];
    if (latest == nullptr || latest->not_after_ms < certificate.not_after_ms) latest = &certificate;
  }
  for (const auto& [subject, latest] : by_subject) {
    out.push_back(Expiry::of_lifetime("certificate", source, latest->not_before_ms, latest->not_after_ms));
    out.back().subject = subject;
  }
}

}  // namespace

ExpiryWatch watch_stores(const TlsContextRef& context) {
  if (context == nullptr) return nullptr;
  std::vector<Expiry> certificates;
  add_certificates(context->own_certificates(), context->key_source(), certificates);
  add_certificates(context->own_issuers(), context->key_source(), certificates);
  if (context->trusted_certificates().size() <= kMaxPrivateAuthorities) {
    add_certificates(context->trusted_certificates(), context->trust_source(), certificates);
  }
  return watch_expiries([certificates = std::move(certificates), revocation = context->revocation()] {
    std::vector<Expiry> all = revocation == nullptr ? std::vector<Expiry>() : revocation->refresh();
    all.insert(all.end(), certificates.begin(), certificates.end());
    return all;
  });
}

TlsContextRef with_watched_stores(const TlsContextRef& context) {
  return {std::make_shared<std::pair<TlsContextRef, ExpiryWatch>>(context, watch_stores(context)), context.get()};
}

}  // namespace dohle::tls
