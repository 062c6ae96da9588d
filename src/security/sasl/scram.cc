#include "sasl/scram.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/base64.h>
#include <fmt/format.h>

#include "ascii.h"
#include "sasl/gs2_header.h"

namespace dohle::security {
namespace {

// Reads "name=value" attributes in order. After the first mismatch, is_valid() stays false.
class ScramAttributes {
 public:
  explicit ScramAttributes(std::string_view message) : is_valid_(message.size() <= kMaxScramMessageBytes) {
    if (is_valid_) fields_ = split_fields(message, ',');
  }

  std::string_view text(std::string_view prefix) {
    std::string_view field = next_ < fields_.size() ? fields_[next_++] : std::string_view();
    is_valid_ = take_prefix(field, prefix) && !field.empty() && is_valid_;
    return field;
  }

  std::string nonce() {
    const std::string_view value = text("r=");
    is_valid_ = is_valid_ && std::ranges::all_of(value, [](char c) { return c > ' ' && c <= '~'; });
    return std::string(value);
  }

  std::string binary(std::string_view prefix) {
    const auto bytes = base64_decode(text(prefix));
    is_valid_ = is_valid_ && bytes && !bytes->empty();
    return is_valid_ ? std::string(as_text(*bytes)) : std::string();
  }

  // Consumes all attributes except the last `keep`. Returns whether "tokenauth=true" is among them.
  bool extensions(std::size_t keep = 0) {
    bool is_token = false;
    while (next_ + keep < fields_.size()) {
      std::string_view field = fields_[next_++];
      const auto name = consume_until(field, '=');
      is_valid_ = is_valid_ && name && is_ascii_word(*name) && !field.empty();
      if (name == "tokenauth") is_token = ascii_lower(field) == "true";
    }
    return is_token;
  }

  [[nodiscard]] bool is_valid() const { return is_valid_; }

 private:
  bool is_valid_;
  std::vector<std::string_view> fields_;
  std::size_t next_ = 0;
};

std::unexpected<Error> malformed_scram(std::string_view which) {
  return fail(Errc::kMalformed, fmt::format("malformed SCRAM {} message", which));
}

}  // namespace

Result<ScramClientFirst> parse_scram_client_first(std::string_view message) {
  std::string_view bare = message;
  auto authorization_id = consume_gs2_header(bare);
  ScramAttributes attributes(bare);
  auto user = unescape_sasl_name(attributes.text("n="));
  std::string nonce = attributes.nonce();
  const bool is_token = attributes.extensions();
  if (!authorization_id || !user || !attributes.is_valid()) return malformed_scram("client-first");
  return ScramClientFirst{.gs2_header = std::string(message.substr(0, message.size() - bare.size())),
                          .bare = std::string(bare),
                          .authorization_id = std::move(*authorization_id),
                          .user = std::move(*user),
                          .nonce = std::move(nonce),
                          .is_token = is_token};
}

Result<ScramServerFirst> parse_scram_server_first(std::string_view message) {
  ScramAttributes attributes(message);
  ScramServerFirst out{.nonce = attributes.nonce(), .salt = attributes.binary("s=")};
  out.iterations = parse_number<std::int32_t>(attributes.text("i=")).value_or(0);
  attributes.extensions();
  if (!attributes.is_valid() || out.iterations <= 0) return malformed_scram("server-first");
  return out;
}

Result<ScramClientFinal> parse_scram_client_final(std::string_view message) {
  ScramAttributes attributes(message);
  ScramClientFinal out{.channel_binding = attributes.binary("c="), .nonce = attributes.nonce()};
  attributes.extensions(1);
  out.proof = attributes.binary("p=");
  if (!attributes.is_valid()) return malformed_scram("client-final");
  out.without_proof = message.substr(0, message.rfind(','));
  return out;
}

Result<std::string> parse_scram_server_final(std::string_view message) {
  if (take_prefix(message, "e=")) {
    return fail(Errc::kPermissionDenied,
                fmt::format("the server rejected the SCRAM login: {}", message.substr(0, 200)));
  }
  ScramAttributes attributes(message);
  std::string signature = attributes.binary("v=");
  attributes.extensions();
  if (!attributes.is_valid()) return malformed_scram("server-final");
  return signature;
}

HashAlgorithm scram_hash(SaslMechanism mechanism) {
  return mechanism == SaslMechanism::kScramSha256 ? HashAlgorithm::kSha256 : HashAlgorithm::kSha512;
}

ScramKeys derive_scram_keys(HashAlgorithm hash, std::string_view password, std::string_view salt,
                            std::int32_t iterations) {
  const std::string salted_password = pbkdf2_of(hash, password, salt, iterations);
  ScramKeys keys{.client_key = hmac_of(hash, salted_password, "Client Key"),
                 .server_key = hmac_of(hash, salted_password, "Server Key")};
  keys.stored_key = hash_of(hash, keys.client_key);
  return keys;
}

std::string xor_client_signature(HashAlgorithm hash, std::string_view stored_key, std::string_view auth_message,
                                 std::string_view value) {
  std::string out = hmac_of(hash, stored_key, auth_message);
  if (out.size() != value.size()) return {};
  for (std::size_t i = 0; i < out.size(); ++i) out[i] = static_cast<char>(out[i] ^ value[i]);
  return out;
}

std::string make_scram_nonce(runtime::Random& random) {
  const std::uint64_t high = random.next();
  return fmt::format("{:016x}{:016x}", high, random.next());
}

}  // namespace dohle::security
