// Java's JKS format: magic, version, count, entries, and a SHA-1 digest over the password and all of that.
// An entry is a trusted certificate, or a protected private key with its certificate chain.
#include <algorithm>
#include <array>
#include <initializer_list>

#include <openssl/crypto.h>
#include <openssl/pkcs12.h>

#include <base/reader.h>

#include "key_store.h"

namespace dohle::tls {
namespace {

constexpr std::size_t kSha1Bytes = 20;
constexpr std::uint32_t kJksKeyEntry = 1;
constexpr std::uint32_t kJksTrustedEntry = 2;
using Sha1 = std::array<std::uint8_t, kSha1Bytes>;

std::unexpected<Error> corrupt_jks() { return fail(Errc::kMalformed, "the JKS store is truncated or corrupt"); }

Sha1 sha1_of(std::initializer_list<Bytes> parts) {
  Sha1 out{};
  const Owned<EVP_MD_CTX, EVP_MD_CTX_free> digest(EVP_MD_CTX_new());
  if (EVP_DigestInit(digest.get(), EVP_sha1()) != 1) return out;
  for (const Bytes part : parts) EVP_DigestUpdate(digest.get(), part.data(), part.size());
  EVP_DigestFinal(digest.get(), out.data(), nullptr);
  return out;
}

bool has_sha1(Bytes expected, std::initializer_list<Bytes> parts) {
  return CRYPTO_memcmp(sha1_of(parts).data(), expected.data(), kSha1Bytes) == 0;
}

// UTF-16BE, as Java's characters enter the digests.
std::vector<std::uint8_t> java_characters(const std::string& password) {
  int length = 0;
  std::uint8_t* wide = OPENSSL_utf82uni(password.data(), static_cast<int>(password.size()), nullptr, &length);
  if (wide == nullptr) return {};
  std::vector<std::uint8_t> out(wide, wide + length - 2);  // without the terminator
  OPENSSL_clear_free(wide, static_cast<std::size_t>(length));
  return out;
}

// The protected key is salt, ciphertext, and a digest of password and plaintext. The key stream is a chain of digests
// that starts at the salt.
Result<OwnedKey> recover_jks_key(Bytes der, const std::string& password) {
  const Owned<X509_SIG, X509_SIG_free> info(from_der(d2i_X509_SIG, der));
  if (!info) return corrupt_jks();
  const ASN1_OCTET_STRING* content = nullptr;
  X509_SIG_get0(info.get(), nullptr, &content);
  const Bytes all = bytes_of(content);
  if (all.size() <= 2 * kSha1Bytes) return corrupt_jks();
  const std::vector<std::uint8_t> secret = java_characters(password);
  std::vector<std::uint8_t> plain(all.begin() + kSha1Bytes, all.end() - kSha1Bytes);
  Sha1 stream{};
  std::ranges::copy(all.first(kSha1Bytes), stream.begin());
  for (std::size_t i = 0; i < plain.size(); ++i) {
    if (i % kSha1Bytes == 0) stream = sha1_of({secret, stream});
    plain[i] ^= stream[i % kSha1Bytes];
  }
  if (!has_sha1(all.last(kSha1Bytes), {secret, plain})) return fail(Errc::kAuthenticationFailed);
  OwnedKey key(from_der(d2i_AutoPrivateKey, plain));
  OPENSSL_cleanse(plain.data(), plain.size());
  if (!key) return corrupt_jks();
  return key;
}

Result<OwnedCertificate> read_jks_certificate(Reader& reader, std::uint32_t version) {
  if (version == 2) reader.read_bytes(reader.read<std::uint16_t>());  // its type, "X.509"
  OwnedCertificate certificate(from_der(d2i_X509, reader.read_bytes(reader.read<std::uint32_t>())));
  if (!certificate) return corrupt_jks();
  return certificate;
}

Result<KeyEntry> read_jks_key(Reader& reader, std::uint32_t version, const StoreAccess& access) {
  const Bytes protected_key = reader.read_bytes(reader.read<std::uint32_t>());
  KeyEntry entry;
  for (auto left = reader.read<std::uint32_t>(); left > 0; --left) {
    DOHLE_ASSIGN(entry.chain.emplace_back(), read_jks_certificate(reader, version));
  }
  if (entry.chain.empty()) return corrupt_jks();
  if (access.wants_keys) {
    DOHLE_ASSIGN(entry.key, recover_jks_key(protected_key, access.key_password.value_or("")));
  }
  return entry;
}

}  // namespace

Result<KeyStore> parse_jks(Bytes bytes, const StoreAccess& access) {
  if (bytes.size() < kSha1Bytes) return corrupt_jks();
  const Bytes content = bytes.first(bytes.size() - kSha1Bytes);
  // The format prescribes the fixed text.
  if (access.store_password && !has_sha1(bytes.last(kSha1Bytes), {java_characters(*access.store_password),
                                                                  as_bytes("Mighty Aphrodite"), content})) {
    return fail(Errc::kPermissionDenied);
  }
  Reader reader(content);
  reader.read<std::uint32_t>();  // magic
  const auto version = reader.read<std::uint32_t>();
  if (version != 1 && version != 2) return corrupt_jks();
  KeyStore out;
  for (auto left = reader.read<std::uint32_t>(); left > 0; --left) {
    const auto tag = reader.read<std::uint32_t>();
    reader.read_bytes(reader.read<std::uint16_t>());  // alias
    reader.read<std::int64_t>();                      // creation time
    if (tag == kJksKeyEntry) {
      DOHLE_ASSIGN(out.keys.emplace_back(), read_jks_key(reader, version, access));
    } else if (tag == kJksTrustedEntry) {
      DOHLE_ASSIGN(out.trusted.emplace_back(), read_jks_certificate(reader, version));
    } else {
      return corrupt_jks();
    }
  }
  if (!reader.ok()) return corrupt_jks();
  return out;
}

}  // namespace dohle::tls
