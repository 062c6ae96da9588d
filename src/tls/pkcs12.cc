// PKCS #12 as Java uses it. OpenSSL's PKCS12_parse does not do: it knows one key and one password.
#include <openssl/pkcs12.h>

#include "key_store.h"

namespace dohle::tls {
namespace {

constexpr long kMaxMacIterations = 5'000'000;  // Java's limit
constexpr const char* kJavaTrustedUsage = "2.16.840.1.113894.746875.1.1";

void free_safes(STACK_OF(PKCS7) * safes) { sk_PKCS7_pop_free(safes, PKCS7_free); }
void free_bags(STACK_OF(PKCS12_SAFEBAG) * bags) { sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free); }
using OwnedBags = Owned<STACK_OF(PKCS12_SAFEBAG), free_bags>;

std::unexpected<Error> corrupt_pkcs12() { return fail(Errc::kMalformed, "the PKCS12 store is corrupt"); }

struct Pkcs12Content {
  std::vector<OwnedKey> keys;
  bool has_keys = false;
  std::vector<OwnedCertificate> certificates;
  std::vector<OwnedCertificate> marked_trusted;  // by keytool, or the certificates of keys
};

Result<> check_pkcs12_mac(PKCS12& store, const std::optional<std::string>& password) {
  if (!password || PKCS12_mac_present(&store) != 1) return {};
  const ASN1_INTEGER* iterations = nullptr;
  PKCS12_get0_mac(nullptr, nullptr, nullptr, &iterations, &store);
  if (iterations != nullptr && ASN1_INTEGER_get(iterations) > kMaxMacIterations) return corrupt_pkcs12();
  if (PKCS12_verify_mac(&store, password->c_str(), static_cast<int>(password->size())) == 1) return {};
  if (password->empty() && PKCS12_verify_mac(&store, nullptr, 0) == 1) return {};
  return fail(Errc::kPermissionDenied);
}

Result<OwnedBags> open_safe(PKCS7* safe, const std::string& password) {
  if (PKCS7_type_is_data(safe)) {
    OwnedBags bags(PKCS12_unpack_p7data(safe));
    if (!bags) return corrupt_pkcs12();
    return bags;
  }
  if (!PKCS7_type_is_encrypted(safe) || safe->d.encrypted == nullptr) return corrupt_pkcs12();
  const PKCS7_ENC_CONTENT* content = safe->d.encrypted->enc_data;
  if (content->enc_data == nullptr) return corrupt_pkcs12();
  const auto decrypt = [&](OSSL_LIB_CTX* library) {
    return OwnedBags(static_cast<STACK_OF(PKCS12_SAFEBAG)*>(
        PKCS12_item_decrypt_d2i_ex(content->algorithm, ASN1_ITEM_rptr(PKCS12_SAFEBAGS), password.c_str(),
                                   static_cast<int>(password.size()), content->enc_data, 1, library, nullptr)));
  };
  OwnedBags bags = decrypt(nullptr);
  if (!bags) bags = decrypt(legacy_algorithms());
  if (!bags) return fail(Errc::kPermissionDenied);
  return bags;
}

Result<> read_bag(const PKCS12_SAFEBAG* bag, const StoreAccess& access, Pkcs12Content& into) {
  const int type = PKCS12_SAFEBAG_get_nid(bag);
  if (type == NID_keyBag || type == NID_pkcs8ShroudedKeyBag) {
    into.has_keys = true;
    if (!access.wants_keys) return {};
    OwnedKey key = type == NID_keyBag
                       ? OwnedKey(EVP_PKCS82PKEY(PKCS12_SAFEBAG_get0_p8inf(bag)))
                       : decrypt_private_key(*PKCS12_SAFEBAG_get0_pkcs8(bag), access.key_password.value_or(""));
    if (!key) return fail(Errc::kAuthenticationFailed);
    into.keys.push_back(std::move(key));
  } else if (type == NID_certBag && PKCS12_SAFEBAG_get_bag_nid(bag) == NID_x509Certificate) {
    OwnedCertificate certificate(PKCS12_SAFEBAG_get1_cert(bag));
    if (!certificate) return corrupt_pkcs12();
    const Owned<ASN1_OBJECT, ASN1_OBJECT_free> usage(OBJ_txt2obj(kJavaTrustedUsage, 1));
    if (X509at_get_attr_by_OBJ(PKCS12_SAFEBAG_get0_attrs(bag), usage.get(), -1) >= 0 ||
        PKCS12_SAFEBAG_get0_attr(bag, NID_localKeyID) != nullptr) {
      into.marked_trusted.push_back(share(*certificate));
    }
    into.certificates.push_back(std::move(certificate));
  }
  return {};
}

}  // namespace

Result<KeyStore> parse_pkcs12(Bytes bytes, const StoreAccess& access) {
  const Owned<PKCS12, PKCS12_free> store(from_der(d2i_PKCS12, bytes));
  if (!store) return fail(Errc::kMalformed, "it is not a JKS, PKCS12 or PEM store");
  DOHLE_TRY(check_pkcs12_mac(*store, access.store_password));
  const Owned<STACK_OF(PKCS7), free_safes> safes(PKCS12_unpack_authsafes(store.get()));
  if (!safes) return corrupt_pkcs12();
  Pkcs12Content content;
  for (int i = 0; i < sk_PKCS7_num(safes.get()); ++i) {
    DOHLE_ASSIGN(const auto bags, open_safe(sk_PKCS7_value(safes.get(), i), access.store_password.value_or("")));
    for (int k = 0; k < sk_PKCS12_SAFEBAG_num(bags.get()); ++k) {
      DOHLE_TRY(read_bag(sk_PKCS12_SAFEBAG_value(bags.get(), k), access, content));
    }
  }
  KeyStore out;
  for (OwnedKey& key : content.keys) {
    DOHLE_ASSIGN(out.keys.emplace_back(), with_chain(std::move(key), content.certificates));
  }
  // An authority that is only part of a key's chain is not trusted, as in Java.
  out.trusted = std::move(content.has_keys ? content.marked_trusted : content.certificates);
  return out;
}

}  // namespace dohle::tls
