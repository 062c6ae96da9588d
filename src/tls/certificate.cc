#include "certificate.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <openssl/x509v3.h>

#include <base/bytes.h>
#include <base/hex.h>

#include "openssl_handles.h"

namespace dohle::tls {
namespace {

// Other attributes, the e-mail address among them, are written as an OID and the encoded value in hexadecimal.
constexpr std::array<std::pair<int, std::string_view>, 9> kNameKeywords{{{NID_commonName, "CN"},
                                                                         {NID_countryName, "C"},
                                                                         {NID_localityName, "L"},
                                                                         {NID_stateOrProvinceName, "ST"},
                                                                         {NID_organizationName, "O"},
                                                                         {NID_organizationalUnitName, "OU"},
                                                                         {NID_streetAddress, "STREET"},
                                                                         {NID_domainComponent, "DC"},
                                                                         {NID_userId, "UID"}}};
constexpr std::array kNameStringTypes{V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING,
                                      V_ASN1_GENERALSTRING,   V_ASN1_BMPSTRING, V_ASN1_UTF8STRING};

std::string escaped_attribute(std::string_view value) {
  const std::size_t first = value.find_first_not_of(" \r");
  const std::size_t last = value.find_last_not_of(" \r");
  std::string out;
  for (std::size_t i = 0; i < value.size(); ++i) {
    if (value[i] == '\0') {
      out += "\\00";
      continue;
    }
    if (i < first || i > last || std::string_view(",=+<>#;\"\\").contains(value[i])) out += '\\';
    out += value[i];
  }
  return out;
}

std::string attribute_text(const X509_NAME_ENTRY* entry) {
  const ASN1_OBJECT* type = X509_NAME_ENTRY_get_object(entry);
  const ASN1_STRING* value = X509_NAME_ENTRY_get_data(entry);
  const auto* keyword = std::ranges::find(kNameKeywords, OBJ_obj2nid(type), &std::pair<int, std::string_view>::first);
  const bool has_keyword = keyword != kNameKeywords.end();
  std::uint8_t* data = nullptr;
  if (has_keyword && std::ranges::find(kNameStringTypes, ASN1_STRING_type(value)) != kNameStringTypes.end()) {
    const int length = ASN1_STRING_to_UTF8(&data, value);
    if (length >= 0) return fmt::format("{}={}", keyword->second, escaped_attribute(take_openssl_text(data, length)));
  }
  std::array<char, 256> oid{};
  OBJ_obj2txt(oid.data(), oid.size(), type, 1);
  const int length = i2d_ASN1_PRINTABLE(value, &data);
  const std::string encoded = take_openssl_text(data, length);
  return fmt::format("{}=#{}", has_keyword ? keyword->second : oid.data(), hex_encode(encoded));
}

std::string alternative_name_text(const GENERAL_NAME& name) {
  if (name.type == GEN_DNS) return fmt::format("DNS:{}", as_text(bytes_of(name.d.dNSName)));
  if (name.type == GEN_URI) return fmt::format("URI:{}", as_text(bytes_of(name.d.uniformResourceIdentifier)));
  if (name.type == GEN_EMAIL) return fmt::format("email:{}", as_text(bytes_of(name.d.rfc822Name)));
  if (name.type != GEN_IPADD) return {};
  const Bytes address = bytes_of(name.d.iPAddress);
  if (address.size() == 4) return fmt::format("IP:{}", fmt::join(address, "."));
  std::vector<std::uint16_t> groups;
  for (std::size_t i = 0; i + 1 < address.size(); i += 2) groups.push_back(load_be<std::uint16_t>(&address[i]));
  return fmt::format("IP:{:x}", fmt::join(groups, ":"));
}

}  // namespace

std::string distinguished_name(const X509_NAME& name) {
  std::vector<std::string> parts;  // one for each relative distinguished name
  int previous = -1;
  for (int i = 0; i < X509_NAME_entry_count(&name); ++i) {
    const X509_NAME_ENTRY* entry = X509_NAME_get_entry(&name, i);
    const int set = X509_NAME_ENTRY_set(entry);
    if (std::exchange(previous, set) == set) {
      parts.back() += "+" + attribute_text(entry);
    } else {
      parts.push_back(attribute_text(entry));
    }
  }
  return fmt::format("{}", fmt::join(parts.rbegin(), parts.rend(), ","));
}

CertificateInfo describe_certificate(const X509& certificate) {
  CertificateInfo out{.subject = distinguished_name(*X509_get_subject_name(&certificate))};
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(&certificate, NID_subject_alt_name, nullptr, nullptr)));
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    std::string text = alternative_name_text(*sk_GENERAL_NAME_value(names.get(), i));
    if (!text.empty()) out.alternative_names.insert(std::move(text));
  }
  out.not_before_ms = epoch_ms(*X509_get0_notBefore(&certificate));
  out.not_after_ms = epoch_ms(*X509_get0_notAfter(&certificate));
  return out;
}

std::int64_t epoch_ms(const ASN1_TIME& time) {
  const Owned<ASN1_TIME, ASN1_TIME_free> epoch(ASN1_TIME_set(nullptr, 0));
  int days = 0;
  int seconds = 0;
  ASN1_TIME_diff(&days, &seconds, epoch.get(), &time);
  return ((std::int64_t{days} * 86'400) + seconds) * 1000;
}

Result<std::string> select_alternative_name(const CertificateInfo& certificate, std::string_view pattern) {
  const std::size_t star = pattern.find('*');
  std::vector<std::string> found;
  for (const std::string& name : certificate.alternative_names) {
    const bool matches = star == std::string_view::npos
                             ? name == pattern
                             : name.size() >= pattern.size() && name.starts_with(pattern.substr(0, star)) &&
                                   name.ends_with(pattern.substr(star + 1));
    if (matches) found.push_back(name.substr(name.find(':') + 1));
  }
  const auto is_visible = [](char c) { return c > ' ' && c <= '~'; };
  if (found.size() == 1 && std::ranges::all_of(found.front(), is_visible)) return found.front();
  return fail(Errc::kAuthenticationFailed,
              fmt::format("the certificate of '{}' has {} that matches ssl.principal.alternative.name",
                          certificate.subject, found.size() > 1 ? "more than one name" : "no valid name"));
}

}  // namespace dohle::tls
