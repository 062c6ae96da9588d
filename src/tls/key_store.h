// The content of a key store or trust store, in any of the three formats that Kafka reads.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/bytes.h>
#include <base/result.h>

#include "openssl_handles.h"

namespace dohle::tls {

struct KeyEntry {
  OwnedKey key;                         // null unless keys were asked for
  std::vector<OwnedCertificate> chain;  // the key's own certificate first; never empty
};

struct KeyStore {
  std::vector<KeyEntry> keys;
  std::vector<OwnedCertificate> trusted;  // certificates that belong to no key
};

struct StoreAccess {
  std::optional<std::string> store_password;  // none: the integrity of the store is not checked, as in Java
  std::optional<std::string> key_password;
  bool wants_keys = false;
};

// All fail with kMalformed, with kPermissionDenied for a wrong or missing store password, and with
// kAuthenticationFailed for a wrong or missing key password. Messages contain nothing of the input.
[[nodiscard]] Result<KeyStore> parse_jks(Bytes bytes, const StoreAccess& access);
[[nodiscard]] Result<KeyStore> parse_pkcs12(Bytes bytes, const StoreAccess& access);
// Line breaks may have become blanks, as in a value of a properties file.
[[nodiscard]] Result<KeyStore> parse_pem(std::string_view text, const StoreAccess& access);
// Recognizes the format by the content, so that the type JKS opens a PKCS12 file and the reverse, as in Java.
[[nodiscard]] Result<KeyStore> parse_key_store(Bytes bytes, const StoreAccess& access);

// Decrypts a PKCS #8 key, with a legacy algorithm if need be. Null if that fails.
[[nodiscard]] OwnedKey decrypt_private_key(const X509_SIG& encrypted, std::string_view password);
// The certificate of `key` and its issuers, in order, from `certificates`. kMalformed if the key has none there.
[[nodiscard]] Result<KeyEntry> with_chain(OwnedKey key, const std::vector<OwnedCertificate>& certificates);
// OpenSSL selects an issuer by name and key identifier, and does not try another if the signature is then wrong. This
// makes `store` select by signature among those of `anchors` that share a name. Call it before the store is used.
void distinguish_anchors_by_key(X509_STORE& store, const std::vector<OwnedCertificate>& anchors);
// Offers RC2 and DES, which old stores use. Separate from the default library context, so that TLS never does.
[[nodiscard]] OSSL_LIB_CTX* legacy_algorithms();

}  // namespace dohle::tls
