#include <security/secret_names.h>

#include <algorithm>
#include <array>
#include <string>

#include <base/ascii.h>

namespace dohle::security {
namespace {

std::string lower_case_letters(std::string_view name) {
  std::string letters = ascii_lower(name);
  std::erase_if(letters, [](char c) { return c < 'a' || c > 'z'; });
  return letters;
}

}  // namespace

bool is_secret_name(std::string_view name) {
  // basic.auth.user.info is NAME:PASSWORD for a Schema Registry.
  constexpr auto kEnds = std::to_array<std::string_view>(
      {"password",    "passwd",     "pwd",         "passphrase",      "secret",     "token",
       "jaasconfig",  "credential", "credentials", "credentialsjson", "userinfo",   "authorization",
       "signature",   "keyfile",    "apikey",      "accesskey",       "secretkey",  "privatekey",
       "keystorekey", "accountkey", "customerkey", "encryptionkey",   "licensekey", "saskey",
       "sharedkey",   "masterkey",  "signingkey",  "secretkeyid",     "keypem"});
  const std::string text = "." + ascii_lower(name);
  if (text == ".sig" || text.ends_with(".pass") || text.ends_with("_pass")) return true;
  const std::string letters = lower_case_letters(name);
  return std::ranges::any_of(kEnds, [&](std::string_view end) { return letters.ends_with(end); });
}

bool may_be_secret_name(std::string_view name) {
  constexpr auto kWords = std::to_array<std::string_view>(
      {"password", "passwd", "passphrase", "secret", "jaasconfig", "userinfo", "apikey", "privatekey", "keystorekey"});
  const std::string letters = lower_case_letters(name);
  return is_secret_name(name) ||
         std::ranges::any_of(kWords, [&](std::string_view word) { return letters.contains(word); });
}

}  // namespace dohle::security
