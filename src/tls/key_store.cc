#include "key_store.h"

#include <algorithm>

#include <openssl/pkcs12.h>
#include <openssl/provider.h>
#include <openssl/x509v3.h>

#include <base/text_encoding.h>

namespace dohle::tls {

Result<KeyStore> parse_key_store(Bytes bytes, const StoreAccess& access) {
  const std::string_view text = as_text(bytes);
  if (text.empty()) return fail(Errc::kMalformed, "it is empty");
  if (text.starts_with("\xFE\xED\xFE\xED")) return parse_jks(bytes, access);
  if (text.starts_with("\xCE\xCE\xCE\xCE")) {
    return fail(Errc::kMalformed, "it is a JCEKS store; convert it with keytool -importkeystore -deststoretype PKCS12");
  }
  if (text.contains("-----BEGIN ")) return parse_pem(skip_byte_order_mark(text), access);
  if (text.contains(std::string_view("-\0B\0E\0G\0I\0N", 11))) return fail(utf8_text(text).error());
  return parse_pkcs12(bytes, access);
}

OSSL_LIB_CTX* legacy_algorithms() {
  static OSSL_LIB_CTX* const library = [] {
    OSSL_LIB_CTX* made = OSSL_LIB_CTX_new();
    OSSL_PROVIDER_load(made, "default");
    OSSL_PROVIDER_load(made, "legacy");
    return made;
  }();
  return library;
}

OwnedKey decrypt_private_key(const X509_SIG& encrypted, std::string_view password) {
  const auto decrypt = [&](OSSL_LIB_CTX* library) {
    return Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free>(
        PKCS8_decrypt_ex(&encrypted, password.data(), static_cast<int>(password.size()), library, nullptr));
  };
  auto info = decrypt(nullptr);
  if (!info) info = decrypt(legacy_algorithms());
  return OwnedKey(info ? EVP_PKCS82PKEY(info.get()) : nullptr);
}

Result<KeyEntry> with_chain(OwnedKey key, const std::vector<OwnedCertificate>& certificates) {
  auto next = std::ranges::find_if(
      certificates, [&](const OwnedCertificate& each) { return X509_check_private_key(each.get(), key.get()) == 1; });
  if (next == certificates.end()) return fail(Errc::kMalformed, "no certificate matches the private key");
  KeyEntry out{.key = std::move(key)};
  while (next != certificates.end()) {
    out.chain.push_back(share(**next));
    next = std::ranges::find_if(certificates, [&](const OwnedCertificate& each) {
      const auto same = [&](const OwnedCertificate& used) { return X509_cmp(used.get(), each.get()) == 0; };
      return X509_check_issued(each.get(), out.chain.back().get()) == X509_V_OK &&
             std::ranges::none_of(out.chain, same);
    });
  }
  return out;
}

}  // namespace dohle::tls
