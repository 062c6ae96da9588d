#include <tls/issuer_selection.h>

#include <algorithm>

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "key_store.h"

namespace dohle::tls {
namespace {

// The slot that marks an anchor whose name is not unique.
int ambiguous_anchor_index() {
  static const int index = X509_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return index;
}

// With kOnlyMarked, only marked anchors cost a signature check, so a peer cannot multiply the work with certificates of
// its own.
template <bool kOnlyMarked>
int is_issued_by(X509_STORE_CTX* /*verification*/, X509* certificate, X509* issuer) {
  // The key usage of an issuer is checked later, with a better error.
  const int result = X509_check_issued(issuer, certificate);
  if (result != X509_V_OK && result != X509_V_ERR_KEYUSAGE_NO_CERTSIGN) return 0;
  if (kOnlyMarked && X509_get_ex_data(issuer, ambiguous_anchor_index()) == nullptr) return 1;
  ERR_set_mark();
  const bool is_signed = X509_verify(certificate, X509_get0_pubkey(issuer)) == 1;
  ERR_pop_to_mark();
  return is_signed ? 1 : 0;
}

}  // namespace

void distinguish_anchors_by_key(X509_STORE& store, const std::vector<OwnedCertificate>& anchors) {
  for (const OwnedCertificate& anchor : anchors) {
    const auto has_same_name = [&anchor](const OwnedCertificate& other) {
      return X509_subject_name_cmp(anchor.get(), other.get()) == 0;
    };
    if (std::ranges::count_if(anchors, has_same_name) == 1) continue;
    X509_set_ex_data(anchor.get(), ambiguous_anchor_index(), anchor.get());
    X509_STORE_set_check_issued(&store, is_issued_by<true>);
  }
}

void select_issuers_by_signature(ssl_ctx_st& context) {
  X509_STORE_set_check_issued(SSL_CTX_get_cert_store(&context), is_issued_by<false>);
}

}  // namespace dohle::tls
