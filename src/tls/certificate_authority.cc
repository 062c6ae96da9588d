#include <tls/certificate_authority.h>

#include <utility>

#include <fmt/core.h>
#include <openssl/bn.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "key_store.h"
#include "openssl_handles.h"

namespace dohle::tls {
namespace {

using ExtensionTexts = std::vector<std::pair<int, std::string>>;  // in OpenSSL's notation, by NID

void free_extension_stack(STACK_OF(X509_EXTENSION) * stack) { sk_X509_EXTENSION_pop_free(stack, X509_EXTENSION_free); }
void free_certificate_stack(STACK_OF(X509) * stack) { sk_X509_free(stack); }

Result<> check_openssl(bool has_succeeded) {
  if (has_succeeded) return {};
  return fail(Errc::kInvalidConfig, "OpenSSL failed: " + take_openssl_error());
}

Result<std::string> to_pem_text(const auto& write) {
  const Owned<BIO, BIO_free> output(BIO_new(BIO_s_mem()));
  DOHLE_TRY(check_openssl(write(output.get()) == 1));
  std::string text(BIO_ctrl_pending(output.get()), '\0');
  BIO_read(output.get(), text.data(), static_cast<int>(text.size()));
  return text;
}

Result<OwnedKey> read_plain_key(std::string_view pem) {
  const Owned<BIO, BIO_free> input(BIO_new_mem_buf(pem.data(), static_cast<int>(pem.size())));
  const auto no_password = [](char* /*buffer*/, int /*size*/, int /*writes*/, void* /*data*/) { return -1; };
  OwnedKey key(PEM_read_bio_PrivateKey(input.get(), nullptr, no_password, nullptr));
  DOHLE_TRY(check_openssl(key != nullptr));
  return key;
}

Result<KeyEntry> read_key_entry(std::string_view pem) {
  DOHLE_ASSIGN(KeyStore store, parse_pem(pem, {.store_password = {}, .key_password = {}, .wants_keys = true}));
  if (store.keys.size() != 1) return fail(Errc::kMalformed, "expected one private key");
  return std::move(store.keys.front());
}

bool is_ip_host(const std::string& host) {
  return Owned<ASN1_OCTET_STRING, ASN1_OCTET_STRING_free>(a2i_IPADDRESS(host.c_str())) != nullptr;
}

ExtensionTexts leaf_extensions(const CertificateSubject& subject) {
  std::string names;
  for (const std::string& host : subject.hosts)
    names += fmt::format("{}{}:{}", names.empty() ? "" : ",", is_ip_host(host) ? "IP" : "DNS", host);
  return {{NID_basic_constraints, "critical,CA:FALSE"},
          {NID_key_usage, "critical,digitalSignature"},
          {NID_ext_key_usage, subject.is_client ? "serverAuth,clientAuth" : "serverAuth"},
          {NID_subject_alt_name, names}};
}

Result<> set_common_name(X509_NAME* name, const std::string& text) {
  return check_openssl(X509_NAME_add_entry_by_NID(name, NID_commonName, MBSTRING_UTF8, as_bytes(text).data(),
                                                  static_cast<int>(text.size()), -1, 0) == 1);
}

// Self-signed if `issuer` is null.
Result<std::string> sign_certificate(std::string_view key_pem, const std::string& name, ExtensionTexts extensions,
                                     const KeyEntry* issuer, Validity validity) {
  constexpr int kSerialBits = 127;
  DOHLE_ASSIGN(const OwnedKey key, read_plain_key(key_pem));
  const OwnedCertificate owned(X509_new());
  X509* certificate = owned.get();
  X509* signer = issuer != nullptr ? issuer->chain.front().get() : certificate;
  const Owned<BIGNUM, BN_free> serial(BN_new());
  DOHLE_TRY(set_common_name(X509_get_subject_name(certificate), name));
  DOHLE_TRY(check_openssl(X509_set_version(certificate, X509_VERSION_3) == 1 &&
                          BN_rand(serial.get(), kSerialBits, BN_RAND_TOP_ONE, BN_RAND_BOTTOM_ANY) == 1 &&
                          BN_to_ASN1_INTEGER(serial.get(), X509_get_serialNumber(certificate)) != nullptr &&
                          ASN1_TIME_set(X509_getm_notBefore(certificate), validity.not_before_ms / 1000) != nullptr &&
                          ASN1_TIME_set(X509_getm_notAfter(certificate), validity.not_after_ms / 1000) != nullptr &&
                          X509_set_pubkey(certificate, key.get()) == 1 &&
                          X509_set_issuer_name(certificate, X509_get_subject_name(signer)) == 1));
  X509V3_CTX context{};
  X509V3_set_ctx(&context, signer, certificate, nullptr, nullptr, 0);
  extensions.emplace_back(NID_subject_key_identifier, "hash");
  if (issuer != nullptr) extensions.emplace_back(NID_authority_key_identifier, "keyid");
  for (const auto& [nid, text] : extensions) {
    const Owned<X509_EXTENSION, X509_EXTENSION_free> made(X509V3_EXT_conf_nid(nullptr, &context, nid, text.c_str()));
    DOHLE_TRY(check_openssl(made && X509_add_ext(certificate, made.get(), -1) == 1));
  }
  DOHLE_TRY(check_openssl(X509_sign(certificate, issuer != nullptr ? issuer->key.get() : key.get(), EVP_sha256()) > 0));
  return to_pem_text([&](BIO* output) { return PEM_write_bio_X509(output, certificate); });
}

}  // namespace

Result<std::string> make_private_key() {
  const OwnedKey key(EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", "P-256"));
  DOHLE_TRY(check_openssl(key != nullptr));
  return to_pem_text(
      [&](BIO* output) { return PEM_write_bio_PrivateKey(output, key.get(), nullptr, nullptr, 0, nullptr, nullptr); });
}

Result<std::string> make_authority(std::string_view key, const std::string& name, Validity validity) {
  return sign_certificate(
      key, name, {{NID_basic_constraints, "critical,CA:TRUE"}, {NID_key_usage, "critical,keyCertSign,cRLSign"}},
      nullptr, validity);
}

Result<std::string> issue_certificate(std::string_view key, const CertificateSubject& subject,
                                      std::string_view authority, Validity validity) {
  DOHLE_ASSIGN(const KeyEntry issuer, read_key_entry(authority));
  return sign_certificate(key, subject.common_name, leaf_extensions(subject), &issuer, validity);
}

Result<std::string> make_signing_request(std::string_view key, const CertificateSubject& subject) {
  DOHLE_ASSIGN(const OwnedKey own_key, read_plain_key(key));
  const Owned<X509_REQ, X509_REQ_free> request(X509_REQ_new());
  DOHLE_TRY(set_common_name(X509_REQ_get_subject_name(request.get()), subject.common_name));
  const Owned<STACK_OF(X509_EXTENSION), free_extension_stack> extensions(sk_X509_EXTENSION_new_null());
  for (const auto& [nid, text] : leaf_extensions(subject)) {
    X509_EXTENSION* made = X509V3_EXT_conf_nid(nullptr, nullptr, nid, text.c_str());
    DOHLE_TRY(check_openssl(made != nullptr && sk_X509_EXTENSION_push(extensions.get(), made) > 0));
  }
  DOHLE_TRY(check_openssl(X509_REQ_set_pubkey(request.get(), own_key.get()) == 1 &&
                          X509_REQ_add_extensions(request.get(), extensions.get()) == 1 &&
                          X509_REQ_sign(request.get(), own_key.get(), EVP_sha256()) > 0));
  return to_pem_text([&](BIO* output) { return PEM_write_bio_X509_REQ(output, request.get()); });
}

Result<std::string> certificates_of(std::string_view pem) {
  DOHLE_ASSIGN(const KeyStore store, parse_pem(pem, {}));
  if (store.trusted.empty()) return fail(Errc::kMalformed, "there is no PEM certificate");
  std::string out;
  for (const OwnedCertificate& each : store.trusted) {
    DOHLE_ASSIGN(const std::string text,
                 to_pem_text([&](BIO* output) { return PEM_write_bio_X509(output, each.get()); }));
    out += text;
  }
  return out;
}

Result<> check_server_certificate(std::string_view store, const std::vector<std::string>& hosts,
                                  std::string_view trusted, std::int64_t now_ms) {
  DOHLE_ASSIGN(const KeyEntry entry, read_key_entry(store));
  DOHLE_ASSIGN(const KeyStore anchors, parse_pem(trusted, {}));
  X509* own = entry.chain.front().get();
  for (const std::string& host : hosts) {
    const int matches =
        is_ip_host(host) ? X509_check_ip_asc(own, host.c_str(), 0)
                         : X509_check_host(own, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, nullptr);
    if (matches != 1) return fail(Errc::kInvalidConfig, "the certificate lacks the alternative name " + host);
  }
  const Owned<X509_STORE, X509_STORE_free> authorities(X509_STORE_new());
  for (const OwnedCertificate& anchor : anchors.trusted) X509_STORE_add_cert(authorities.get(), anchor.get());
  const Owned<STACK_OF(X509), free_certificate_stack> chain(sk_X509_new_null());
  for (const OwnedCertificate& each : entry.chain) sk_X509_push(chain.get(), each.get());
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> context(X509_STORE_CTX_new());
  DOHLE_TRY(check_openssl(X509_STORE_CTX_init(context.get(), authorities.get(), own, chain.get()) == 1 &&
                          X509_STORE_CTX_set_purpose(context.get(), X509_PURPOSE_SSL_SERVER) == 1));
  X509_STORE_CTX_set_time(context.get(), 0, now_ms / 1000);
  if (X509_verify_cert(context.get()) == 1) return {};
  ERR_clear_error();
  return fail(Errc::kInvalidConfig,
              fmt::format("clients would reject the certificate: {}",
                          X509_verify_cert_error_string(X509_STORE_CTX_get_error(context.get()))));
}

}  // namespace dohle::tls
