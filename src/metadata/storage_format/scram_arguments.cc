// Parses the --add-scram option.
#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <base/ascii.h>
#include <base/base64.h>
#include <base/collections.h>
#include <image/record_codec.h>
#include <metadata/scram.h>
#include <protocol/messages/user_scram_credential_record.h>
#include <storage_format/format_plan.h>

namespace dohle::metadata {
namespace {

using Parts = std::map<std::string, std::string>;

Result<Parts> parse_parts(std::string_view text) {
  Parts out;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, text.find(','));
    text.remove_prefix(part.size() == text.size() ? part.size() : part.size() + 1);
    const auto equals = part.find('=');
    if (equals == std::string_view::npos) return refuse("No equals sign found in SCRAM component: {}", part);
    std::string_view value = part.substr(equals + 1);
    if (value.size() >= 2 && value.front() == '"' && value.back() == '"') value = value.substr(1, value.size() - 2);
    out[std::string(part.substr(0, equals))] = value;
  }
  return out;
}

std::optional<std::string> take(Parts& parts, const std::string& name) {
  const auto node = parts.extract(name);
  return node.empty() ? std::nullopt : std::optional(node.mapped());
}

Result<std::int32_t> parse_iterations(const std::optional<std::string>& text, std::string_view mechanism) {
  if (!text) return kMinScramIterations;
  const auto out = parse_number<std::int32_t>(*text);
  if (!out) {
    return refuse("Failed to parse iterations count: {}", *text);
  }
  std::string constant(mechanism);
  std::ranges::replace(constant, '-', '_');
  if (*out < kMinScramIterations) {
    return refuse("The 'iterations' value must be >= {} for add-scram using {}", kMinScramIterations, constant);
  }
  if (*out > kMaxScramIterations) {
    return refuse("The 'iterations' value must be <= {} for add-scram using {}", kMaxScramIterations, constant);
  }
  return *out;
}

}  // namespace

Result<EncodedRecord> scram_record(std::string_view argument, runtime::Random& random) {
  const auto equals = argument.find('=');
  if (equals == std::string_view::npos) return refuse("Failed to find equals sign in SCRAM argument '{}'", argument);
  const std::string_view name = argument.substr(0, equals);
  std::string_view rest = argument.substr(equals + 1);
  const auto mechanism = scram_named(name);
  if (!mechanism) return refuse("The add-scram mechanism {} is not supported.", name);
  if (!rest.starts_with('[')) return refuse("Expected configuration string to start with [");
  if (!rest.ends_with(']')) return refuse("Expected configuration string to end with ]");
  DOHLE_ASSIGN(Parts parts, parse_parts(rest.substr(1, rest.size() - 2)));

  const auto user = take(parts, "name");
  if (!user) return refuse("You must supply 'name' to add-scram");
  const auto salt_text = take(parts, "salt");
  const auto iterations_text = take(parts, "iterations");
  const auto password = take(parts, "password");
  const auto salted_text = take(parts, "saltedpassword");
  std::vector<std::uint8_t> salt = make_salt(random);
  if (salt_text) {
    auto decoded = base64_decode(*salt_text);
    if (!decoded) return refuse("Failed to decode given salt: {}", *salt_text);
    salt = std::move(*decoded);
  }
  if (!password && !salted_text) return refuse("You must supply one of 'password' or 'saltedpassword' to add-scram");
  if (!password && !salt_text) return refuse("You must supply 'salt' with 'saltedpassword' to add-scram");
  if (!parts.empty()) return refuse("Unknown SCRAM configurations: {}", fmt::join(map_keys(parts), ", "));
  DOHLE_ASSIGN(const std::int32_t iterations, parse_iterations(iterations_text, name));
  std::vector<std::uint8_t> salted;
  if (password) {
    salted = salt_password(*mechanism, *password, salt, iterations);
  } else {
    auto decoded = base64_decode(*salted_text);
    if (!decoded || decoded->empty()) return refuse("Failed to decode given saltedPassword: {}", *salted_text);
    salted = std::move(*decoded);
  }
  return encode_record(to_record(*user, *mechanism, make_credential(*mechanism, salted, salt, iterations)), 0);
}

}  // namespace dohle::metadata
