// PEM (RFC 7468). The blocks are located here and not by OpenSSL, which needs the line breaks that a properties file
// removes.
#include <cctype>

#include <openssl/pem.h>

#include <base/base64.h>

#include "key_store.h"

namespace dohle::tls {
namespace {

struct PemBlock {
  std::string_view label;
  std::string_view body;
  std::string_view whole;
};

Result<std::vector<PemBlock>> find_pem_blocks(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN ";
  constexpr std::string_view kDashes = "-----";
  std::vector<PemBlock> out;
  for (auto begin = text.find(kBegin); begin != std::string_view::npos; begin = text.find(kBegin)) {
    text.remove_prefix(begin);
    const auto label_end = text.find(kDashes, kBegin.size());
    const std::string_view label = text.substr(kBegin.size(), label_end - kBegin.size());
    const std::string footer = "-----END " + std::string(label) + "-----";
    const auto end = label_end == std::string_view::npos ? label_end : text.find(footer, label_end + kDashes.size());
    if (end == std::string_view::npos) return fail(Errc::kMalformed, "a PEM block has no END line");
    const std::size_t body = label_end + kDashes.size();
    out.push_back({label, text.substr(body, end - body), text.substr(0, end + footer.size())});
    text.remove_prefix(end + footer.size());
  }
  return out;
}

Result<std::vector<std::uint8_t>> decode_pem_body(std::string_view body) {
  std::string digits(body);
  std::erase_if(digits, [](unsigned char c) { return std::isspace(c) != 0; });
  auto bytes = base64_decode(digits);
  if (!bytes) return fail(Errc::kMalformed, "a PEM block is not valid Base64");
  return bytes;
}

// OpenSSL's traditional format, which has its cipher in header lines.
Result<OwnedKey> read_traditional_key(std::string_view block, std::string password) {
  const Owned<BIO, BIO_free> input(BIO_new_mem_buf(block.data(), static_cast<int>(block.size())));
  OwnedKey key(PEM_read_bio_PrivateKey(input.get(), nullptr, nullptr, password.data()));
  if (!key) return fail(Errc::kAuthenticationFailed);
  return key;
}

Result<OwnedKey> read_pem_key(const PemBlock& block, const std::string& password) {
  if (block.body.contains("Proc-Type:")) return read_traditional_key(block.whole, password);
  DOHLE_ASSIGN(const auto der, decode_pem_body(block.body));
  OwnedKey key;
  if (block.label != "ENCRYPTED PRIVATE KEY") {
    key.reset(from_der(d2i_AutoPrivateKey, der));
  } else if (const Owned<X509_SIG, X509_SIG_free> info{from_der(d2i_X509_SIG, der)}) {
    key = decrypt_private_key(*info, password);
    if (!key) return fail(Errc::kAuthenticationFailed);
  }
  if (!key) return fail(Errc::kMalformed, "the PEM private key is corrupt");
  return key;
}

}  // namespace

Result<KeyStore> parse_pem(std::string_view text, const StoreAccess& access) {
  DOHLE_ASSIGN(const auto blocks, find_pem_blocks(text));
  KeyStore out;
  std::vector<OwnedKey> keys;
  for (const PemBlock& block : blocks) {
    if (block.label.ends_with("CERTIFICATE")) {
      DOHLE_ASSIGN(const auto der, decode_pem_body(block.body));
      out.trusted.emplace_back(from_der(d2i_X509, der));
      if (!out.trusted.back()) return fail(Errc::kMalformed, "a PEM certificate is corrupt");
    } else if (block.label.ends_with("PRIVATE KEY") && access.wants_keys) {
      DOHLE_ASSIGN(keys.emplace_back(), read_pem_key(block, access.key_password.value_or("")));
    }
  }
  for (OwnedKey& key : keys) {
    DOHLE_ASSIGN(out.keys.emplace_back(), with_chain(std::move(key), out.trusted));
  }
  return out;
}

}  // namespace dohle::tls
