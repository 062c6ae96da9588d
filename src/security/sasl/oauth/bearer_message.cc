#include "sasl/oauth/bearer_message.h"

#include <algorithm>
#include <utility>

#include <base/ascii.h>
#include <fmt/format.h>

#include "ascii.h"
#include "sasl/gs2_header.h"

namespace dohle::security {

Result<BearerMessage> parse_bearer_message(std::string_view message) {
  const auto malformed = [] { return fail(Errc::kMalformed, "malformed OAUTHBEARER message"); };
  auto authorization_id = consume_gs2_header(message);
  if (!authorization_id || !take_prefix(message, "\x01")) return malformed();
  std::string_view auth;
  while (message != "\x01") {
    auto pair = consume_until(message, '\x01');
    const auto name = pair ? consume_until(*pair, '=') : std::nullopt;
    if (!name) return malformed();
    if (*name == "auth" && auth.empty()) {
      auth = *pair;
    } else if (!is_valid_bearer_extension(*name, *pair)) {
      return malformed();
    }
  }
  const auto scheme = consume_until(auth, ' ');
  auth.remove_prefix(std::min(auth.find_first_not_of(' '), auth.size()));
  if (!scheme || ascii_lower(*scheme) != "bearer" || !is_valid_bearer_token(auth)) return malformed();
  return BearerMessage{std::move(*authorization_id), std::string(auth)};
}

std::string format_bearer_message(std::string_view token, const PropertyMap& extensions) {
  std::string out = fmt::format("n,,\001auth=Bearer {}\001", token);
  for (const auto& [name, value] : extensions) out += fmt::format("{}={}\001", name, value);
  return out + '\x01';
}

bool is_valid_bearer_token(std::string_view token) {
  while (token.ends_with('=')) token.remove_suffix(1);
  return !token.empty() && std::ranges::all_of(token, [](char c) {
    return is_ascii_word({&c, 1}) || std::string_view("0123456789-._~+/").contains(c);
  });
}

bool is_valid_bearer_extension(std::string_view name, std::string_view value) {
  return is_ascii_word(name) && name != "auth" && !value.empty() && std::ranges::all_of(value, [](char c) {
           return (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n';
         });
}

}  // namespace dohle::security
