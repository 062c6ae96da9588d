#include "crl.h"

#include <algorithm>
#include <array>
#include <utility>

#include <base/ascii.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include <base/bytes.h>

#include "certificate.h"
#include "short_lock.h"

namespace dohle::tls {
namespace {

constexpr std::size_t kMaxUrlsOfCertificate = 8;
constexpr std::size_t kMaxRememberedIssuers = 1024;
constexpr int kMaxEntriesOfSmallList = 2000;
constexpr std::int64_t kMaxIssuerClockLeadMs = std::int64_t{15} * 60'000;  // as in Java

std::string encoded_general_name(const GENERAL_NAME& name) {
  std::uint8_t* data = nullptr;
  const int length = i2d_GENERAL_NAME(&name, &data);
  return take_openssl_text(data, length);
}

// Null for a name that is relative to the issuer.
const GENERAL_NAMES* full_names_of(const DIST_POINT_NAME* point) {
  return point != nullptr && point->type == 0 ? point->name.fullname : nullptr;
}

std::optional<std::string> http_url_of(const GENERAL_NAME& name) {
  if (name.type != GEN_URI) return std::nullopt;
  std::string url(as_text(bytes_of(name.d.uniformResourceIdentifier)));
  const std::string lower = ascii_lower(url);
  const bool is_printable = std::ranges::all_of(url, [](char c) { return c >= ' ' && c <= '~'; });
  if (!is_printable || (!lower.starts_with("http://") && !lower.starts_with("https://"))) return std::nullopt;
  return url;
}

void read_distribution_points(ChainLink& link) {
  const Owned<CRL_DIST_POINTS, CRL_DIST_POINTS_free> points(static_cast<CRL_DIST_POINTS*>(
      X509_get_ext_d2i(link.certificate.get(), NID_crl_distribution_points, nullptr, nullptr)));
  if (points == nullptr) {
    GENERAL_NAME issuer{};
    issuer.type = GEN_DIRNAME;
    issuer.d.directoryName = X509_get_issuer_name(link.certificate.get());
    link.point_names.insert(encoded_general_name(issuer));
  }
  for (int i = 0; i < sk_DIST_POINT_num(points.get()); ++i) {
    const DIST_POINT* point = sk_DIST_POINT_value(points.get(), i);
    const bool is_partial = point->reasons != nullptr || point->CRLissuer != nullptr;
    const GENERAL_NAMES* names = full_names_of(point->distpoint);
    for (int k = 0; k < sk_GENERAL_NAME_num(names); ++k) {
      const GENERAL_NAME& name = *sk_GENERAL_NAME_value(names, k);
      if (!is_partial) link.point_names.insert(encoded_general_name(name));
      auto url = http_url_of(name);
      if (!url || link.urls.size() == kMaxUrlsOfCertificate) continue;
      if (!is_partial) link.partial_urls.erase(*url);
      if (std::ranges::count(link.urls, *url) > 0) continue;
      if (is_partial) link.partial_urls.insert(*url);
      link.urls.push_back(std::move(*url));
    }
  }
}

bool has_unknown_critical_extension(const X509_CRL& list) {
  constexpr std::array kKnown{NID_issuing_distribution_point, NID_authority_key_identifier, NID_crl_number};
  for (int i = 0; i < X509_CRL_get_ext_count(&list); ++i) {
    X509_EXTENSION* extension = X509_CRL_get_ext(&list, i);
    const int type = OBJ_obj2nid(X509_EXTENSION_get_object(extension));
    if (X509_EXTENSION_get_critical(extension) != 0 && std::ranges::count(kKnown, type) == 0) return true;
  }
  return false;
}

// RFC 5280, section 5.3: such a list cannot show that any certificate is valid.
bool has_unknown_critical_entry(X509_CRL& list) {
  const STACK_OF(X509_REVOKED)* entries = X509_CRL_get_REVOKED(&list);
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    const X509_REVOKED* entry = sk_X509_REVOKED_value(entries, i);
    for (int at = -1; (at = X509_REVOKED_get_ext_by_critical(entry, 1, at)) >= 0;) {
      const int type = OBJ_obj2nid(X509_EXTENSION_get_object(X509_REVOKED_get_ext(entry, at)));
      if (type != NID_certificate_issuer && type != NID_crl_reason) return true;
    }
  }
  return false;
}

bool has_broken_digest(const X509_CRL& list) {
  int digest = NID_undef;
  OBJ_find_sigid_algs(X509_CRL_get_signature_nid(&list), &digest, nullptr);
  return digest == NID_md2 || digest == NID_md4 || digest == NID_md5;
}

}  // namespace

PeerChain describe_chain(const STACK_OF(X509) & verified) {
  PeerChain chain;
  for (int i = 0; i + 1 < sk_X509_num(&verified); ++i) {
    ChainLink link{.certificate = share(*sk_X509_value(&verified, i)),
                   .issuer = share(*sk_X509_value(&verified, i + 1))};
    std::array<std::uint8_t, 32> digest{};
    X509_digest(link.issuer.get(), EVP_sha256(), digest.data(), nullptr);
    link.issuer_id = as_text(digest);
    // As in Java, the key usage of a trust anchor does not count.
    link.may_issuer_sign_lists =
        i + 2 == sk_X509_num(&verified) || (X509_get_key_usage(link.issuer.get()) & KU_CRL_SIGN) != 0;
    read_distribution_points(link);
    chain.links.push_back(std::move(link));
  }
  return chain;
}

Crl::Crl(Owned<X509_CRL, X509_CRL_free> list)
    : list_(std::move(list)), this_update_ms_(epoch_ms(*X509_CRL_get0_lastUpdate(list_.get()))) {
  if (const ASN1_TIME* next = X509_CRL_get0_nextUpdate(list_.get())) next_update_ms_ = epoch_ms(*next);
  read_scope();
  // The first lookup would do this, on a shard.
  sk_X509_REVOKED_sort(X509_CRL_get_REVOKED(list_.get()));
}

void Crl::read_scope() {
  int found = 0;
  const Owned<ISSUING_DIST_POINT, ISSUING_DIST_POINT_free> scope(static_cast<ISSUING_DIST_POINT*>(
      X509_CRL_get_ext_d2i(list_.get(), NID_issuing_distribution_point, &found, nullptr)));
  const bool is_partial = scope ? scope->onlysomereasons != nullptr || scope->onlyattr > 0 : found != -1;
  is_delta_ = X509_CRL_get_ext_by_NID(list_.get(), NID_delta_crl, -1) >= 0;
  const bool is_complete =
      !is_partial && !is_delta_ && !has_unknown_critical_extension(*list_) && !has_unknown_critical_entry(*list_);
  covers_users_ = is_complete && (!scope || scope->onlyCA <= 0);
  covers_authorities_ = is_complete && (!scope || scope->onlyuser <= 0);
  if (!scope || scope->distpoint == nullptr) return;
  std::set<std::string>& own = point_names_.emplace();
  const GENERAL_NAMES* names = full_names_of(scope->distpoint);
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    own.insert(encoded_general_name(*sk_GENERAL_NAME_value(names, i)));
  }
}

bool Crl::may_be_from_issuer_of(const ChainLink& link) const {
  return link.may_issuer_sign_lists &&
         X509_NAME_cmp(X509_CRL_get_issuer(list_.get()), X509_get_subject_name(link.issuer.get())) == 0;
}

bool Crl::is_slow_to_verify(const ChainLink& link) const {
  if (sk_X509_REVOKED_num(X509_CRL_get_REVOKED(list_.get())) <= kMaxEntriesOfSmallList) return false;
  if (!may_be_from_issuer_of(link)) return false;
  const ShortLock lock(lock_);
  return !signed_by_.contains(link.issuer_id);
}

bool Crl::is_from_issuer_of(const ChainLink& link) const {
  if (!may_be_from_issuer_of(link)) return false;
  {
    const ShortLock lock(lock_);
    if (const auto known = signed_by_.find(link.issuer_id); known != signed_by_.end()) return known->second;
  }
  ERR_set_mark();
  const bool is_signed =
      !has_broken_digest(*list_) && X509_CRL_verify(list_.get(), X509_get0_pubkey(link.issuer.get())) == 1;
  ERR_pop_to_mark();
  const ShortLock lock(lock_);
  if (signed_by_.size() >= kMaxRememberedIssuers) signed_by_.clear();
  signed_by_.emplace(link.issuer_id, is_signed);
  return is_signed;
}

bool Crl::revokes(const ChainLink& link) const {
  X509_REVOKED* entry = nullptr;
  const int found = X509_CRL_get0_by_cert(list_.get(), &entry, link.certificate.get());
  // 2 is the reason removeFromCRL, which only a delta CRL may have (RFC 5280, section 5.3.1).
  return found == 1 || (found == 2 && !is_delta_);
}

bool Crl::covers(const ChainLink& link) const {
  const bool is_authority = (X509_get_extension_flags(link.certificate.get()) & EXFLAG_CA) != 0;
  if (!(is_authority ? covers_authorities_ : covers_users_)) return false;
  return !point_names_ ||
         std::ranges::any_of(*point_names_, [&link](const auto& name) { return link.point_names.contains(name); });
}

bool Crl::is_current(std::int64_t now_ms) const {
  return this_update_ms_ <= now_ms + kMaxIssuerClockLeadMs && now_ms < next_update_ms_;
}

Result<CrlSet> parse_crls(std::string_view content) {
  using OwnedList = Owned<X509_CRL, X509_CRL_free>;
  CrlSet lists;
  bool is_complete = false;
  ERR_clear_error();
  if (content.starts_with('\x30')) {
    const std::uint8_t* at = as_bytes(content).data();
    OwnedList list(d2i_X509_CRL(nullptr, &at, static_cast<long>(content.size())));
    is_complete = at == as_bytes(content).data() + content.size();
    if (list) lists.push_back(std::make_shared<const Crl>(std::move(list)));
  } else if (!content.empty()) {
    const Owned<BIO, BIO_free> input(BIO_new_mem_buf(content.data(), static_cast<int>(content.size())));
    const auto no_password = [](char*, int, int, void*) { return -1; };
    while (OwnedList list{PEM_read_bio_X509_CRL(input.get(), nullptr, no_password, nullptr)}) {
      lists.push_back(std::make_shared<const Crl>(std::move(list)));
    }
    is_complete = ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE;
  }
  ERR_clear_error();
  if (lists.empty() || !is_complete) return fail(Errc::kMalformed, "it is not a complete CRL in PEM or DER format");
  return lists;
}

}  // namespace dohle::tls
