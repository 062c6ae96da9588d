#include <http/password_hash.h>

#include <crypt.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <vector>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/check.h>
#include <base/hex.h>
#include <base/library_functions.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>

namespace dohle::http {
namespace {

constexpr std::string_view kCryptAlphabet = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
constexpr std::string_view kApr1Prefix = "$apr1$";

// The prefixes of crypt(5) that are accepted, with the length of the text after the last '$'.
struct CryptMethod {
  std::string_view prefix;
  std::size_t tail_size;
};
constexpr auto kCryptMethods = std::to_array<CryptMethod>(
    {{"$2a$", 53}, {"$2b$", 53}, {"$2y$", 53}, {"$1$", 22}, {kApr1Prefix, 22}, {"$5$", 43}, {"$6$", 86}, {"$y$", 43}});
constexpr std::size_t kDesCryptSize = 13;

// Null if libcrypt is not installed.
auto crypt_function() {
  struct Libcrypt : LibraryFunctions {
    decltype(&crypt_rn) hash = symbol("crypt_rn");
  };
  static const Libcrypt kLibrary{LibraryFunctions("libcrypt.so.1")};
  return kLibrary.hash;
}

std::string digest_bytes(const EVP_MD* algorithm, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned size = 0;
  DOHLE_CHECK(EVP_Digest(text.data(), text.size(), digest.data(), &size, algorithm, nullptr) == 1);
  return {digest.begin(), digest.begin() + size};
}

// htpasswd's default: MD5-crypt with another prefix, which neither libcrypt nor libcrypto offers.
std::string apr1_hash(const std::string& password, const std::string& salt) {
  const auto md5 = [](const std::string& text) { return digest_bytes(EVP_md5(), text); };
  std::string digest = md5(password + salt + password);
  std::string input = password + std::string(kApr1Prefix) + salt;
  for (std::size_t at = 0; at < password.size(); ++at) input += digest[at % digest.size()];
  for (std::size_t bits = password.size(); bits != 0; bits /= 2) input += bits % 2 == 1 ? '\0' : password.front();
  digest = md5(input);
  for (int round = 0; round < 1000; ++round) {
    input = round % 2 == 1 ? password : digest;
    if (round % 3 != 0) input += salt;
    if (round % 7 != 0) input += password;
    input += round % 2 == 1 ? digest : password;
    digest = md5(input);
  }
  // The bytes in this order form a little-endian number, which is written in digits of six bits.
  constexpr std::array<std::size_t, 16> kOrder{12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11};
  std::string text = std::string(kApr1Prefix) + salt + '$';
  unsigned pending = 0;
  unsigned count = 0;
  for (const std::size_t index : kOrder) {
    pending |= unsigned{static_cast<unsigned char>(digest[index])} << count;
    for (count += 8; count >= 6; count -= 6, pending >>= 6U) text += kCryptAlphabet[pending % 64];
  }
  return text + kCryptAlphabet[pending];
}

// What `hash.value` would be for `password`; empty if there is no such hash.
std::string hash_like(const PasswordHash& hash, const std::string& password) {
  using enum PasswordHash::Scheme;
  if (!hash.is_slow()) {
    const EVP_MD* older = hash.scheme == kSha1 ? EVP_sha1() : EVP_md5();
    return hex_encode(as_bytes(digest_bytes(hash.scheme == kSha256 ? EVP_sha256() : older, password)));
  }
  if (password.size() >= CRYPT_MAX_PASSPHRASE_SIZE || password.contains('\0')) return "";
  if (hash.scheme == kApr1) {
    const std::string rest = hash.value.substr(kApr1Prefix.size());
    return apr1_hash(password, rest.substr(0, rest.find('$')));
  }
  std::vector<char> memory(sizeof(crypt_data));
  const char* text = crypt_function()(password.c_str(), hash.value.c_str(), memory.data(), sizeof(crypt_data));
  return text == nullptr ? "" : text;
}

// Each byte is four digits in base 36, after a U if it is not ASCII.
Result<std::string> deobfuscated(std::string_view text) {
  std::string password;
  while (!text.empty()) {
    const bool is_high = text.starts_with('U');
    const std::string_view digits = text.substr(is_high ? 1 : 0, 4);
    unsigned number = 0;
    if (digits.size() != 4 || std::from_chars(digits.begin(), digits.end(), number, 36).ptr != digits.end()) {
      return fail(Errc::kInvalidConfig, "a password that begins with OBF: is not valid");
    }
    password += static_cast<char>(is_high ? number >> 8U : ((number >> 8U) + (number & 0xFFU) - 254) / 2);
    text.remove_prefix(is_high ? 5 : 4);
  }
  return password;
}

// `htpasswd -d` writes 13 digits of six bits without a prefix. The last two bits are zero.
bool looks_like_des_hash(std::string_view text) {
  constexpr std::string_view kDigits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
  constexpr std::size_t kHashSize = 13;
  return text.size() == kHashSize && text.find_first_not_of(kDigits) == std::string_view::npos &&
         kDigits.find(text.back()) % 4 == 0;
}

// {scheme}..., $id$...$..., and the forms of Django, Werkzeug and newer versions of Jetty.
bool looks_like_hash(std::string_view text) {
  const std::string lower = ascii_lower(text);
  const std::size_t end = lower.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.@", 1);
  if (end == std::string::npos) return false;
  if (text.starts_with('{')) return text[end] == '}' && end + 1 < text.size();
  if (text.starts_with('$')) return text[end] == '$' && text.rfind('$') > end;
  constexpr std::array<std::string_view, 7> kNames{"md", "sha", "crypt", "bcrypt", "scrypt", "pbkdf2", "argon2"};
  constexpr std::size_t kMinDigestSize = 13;
  return (text[end] == ':' || text[end] == '$') && text.size() > end + kMinDigestSize &&
         std::ranges::any_of(kNames, [&lower](std::string_view name) { return lower.starts_with(name); });
}

std::unexpected<Error> unknown_hash() {
  return fail(Errc::kInvalidConfig,
              "the password looks like a hash that is damaged or not supported; use htpasswd -B, or put {noop} in "
              "front of a plain password");
}

Result<PasswordHash> parse_crypt_hash(std::string_view text) {
  const auto* const method =
      std::ranges::find_if(kCryptMethods, [text](const CryptMethod& one) { return text.starts_with(one.prefix); });
  const std::string_view tail = text.substr(text.rfind('$') + 1);
  const bool is_complete =
      method == kCryptMethods.end() ? text.size() == kDesCryptSize && tail == text : tail.size() == method->tail_size;
  if (!is_complete || tail.find_first_not_of(kCryptAlphabet) != std::string_view::npos) return unknown_hash();
  if (text.starts_with(kApr1Prefix)) return PasswordHash{PasswordHash::Scheme::kApr1, std::string(text)};
  if (crypt_function() == nullptr) {
    return fail(Errc::kInvalidConfig, "this hash needs libcrypt.so.1 (Debian package libcrypt1)");
  }
  return PasswordHash{PasswordHash::Scheme::kCrypt, std::string(text)};
}

}  // namespace

PasswordHash PasswordHash::of_plain(std::string_view password) {
  return {Scheme::kSha256, hash_like({}, std::string(password))};
}

Result<PasswordHash> PasswordHash::parse(std::string_view text) {
  const auto take = [&text](std::string_view prefix) {
    const bool is_there = text.starts_with(prefix);
    if (is_there) text.remove_prefix(prefix.size());
    return is_there;
  };
  if (take("CRYPT:") || take("{bcrypt}") || take("{CRYPT}")) return parse_crypt_hash(text);
  if (take("MD5:")) {
    const std::string digest = ascii_lower(text);
    if (digest.size() != 32 || digest.find_first_not_of("0123456789abcdef") != std::string::npos) return unknown_hash();
    return PasswordHash{Scheme::kMd5, digest};
  }
  if (take("{SHA}")) {
    const auto digest = base64_decode(text);
    if (!digest || digest->size() != 20) return unknown_hash();
    return PasswordHash{Scheme::kSha1, hex_encode(*digest)};
  }
  std::string password(text);
  if (take("OBF:")) {
    DOHLE_ASSIGN(password, deobfuscated(text));
  } else if (take("{noop}")) {
    password = text;
  } else if (looks_like_hash(text)) {
    return parse_crypt_hash(text);
  } else if (looks_like_des_hash(text)) {
    return fail(Errc::kInvalidConfig,
                "put CRYPT: in front of a hash from htpasswd -d, or {noop} in front of a plain password like this one");
  }
  if (password.empty()) return fail(Errc::kInvalidConfig, "there is no password; write `user: password`");
  return of_plain(password);
}

bool PasswordHash::matches(std::string_view password) const {
  const std::string given = hash_like(*this, std::string(password));
  return !value.empty() && given.size() == value.size() && CRYPTO_memcmp(given.data(), value.data(), given.size()) == 0;
}

}  // namespace dohle::http
