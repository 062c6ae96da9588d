#include "secrets.h"

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <utility>

#include <base/base64.h>
#include <base/collections.h>
#include <base/hex.h>
#include <base/property_lists.h>
#include <base/property_text.h>
#include <fmt/core.h>
#include <openssl/sha.h>
#include <security/digest.h>

namespace dohle::init {
namespace {

constexpr std::size_t kPasswordDigits = 32;

std::string random_hex(runtime::Random& random, std::size_t digits) {
  std::string out;
  while (out.size() < digits) out += fmt::format("{:016x}", random.next());
  return out;
}

// Safe in a file name, a JAAS entry and YAML.
bool is_plain_token(std::string_view text) {
  constexpr std::size_t kMaxBytes = 200;
  const auto is_allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c >= 0x80 || std::string_view("-_.@+=").contains(static_cast<char>(c));
  };
  return !text.empty() && text.size() <= kMaxBytes && !text.starts_with('.') && std::ranges::all_of(text, is_allowed);
}

bool is_api_user(std::string_view name) { return std::ranges::count(kApiUsers, name) > 0; }

Result<> start_rotation(UserSecret& user, const Request& request, runtime::Random& random) {
  if (user.is_rotating && !request.is_password_stale) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{0} still has two passwords. Finish that rotation with --retire {0}.", user.name));
  }
  if (request.mechanisms.size() == 1) {
    user.mechanism = *request.mechanisms.begin();
  } else if (user.password.empty() || request.is_password_stale) {
    return fail(Errc::kInvalidConfig,
                fmt::format("{0} has passwords for both SCRAM mechanisms that this folder does not know, and its "
                            "clients may use either. First delete the one that is not their sasl.mechanism:\n"
                            "  dohle configs --alter --user {0} --delete-config MECHANISM",
                            user.name));
  }
  user.mechanism = user.other_mechanism();
  user.previous = std::exchange(user.password, random_hex(random, kPasswordDigits));
  user.is_rotating = true;
  return {};
}

}  // namespace

std::string_view UserSecret::other_mechanism() const { return mechanism == kScramSha512 ? kScramSha256 : kScramSha512; }

ApiLogin UserSecret::api_login(std::string_view api) const {
  return {mechanism == kScramSha512 ? name : name + "-2",
          hex_encode(security::hmac_of(security::HashAlgorithm::kSha256, password, api)).substr(0, kPasswordDigits)};
}

std::string UserSecret::password_lines(std::string_view api) const {
  const ApiLogin login = api_login(api);
  // A slow or salted hash would add nothing to a random password of 128 bits.
  std::array<std::uint8_t, SHA_DIGEST_LENGTH> digest{};
  SHA1(as_bytes(login.password).data(), login.password.size(), digest.data());
  std::string lines = fmt::format("{}: {{SHA}}{}\n", login.name, base64_encode(digest));
  if (!previous.empty()) lines += UserSecret{name, previous, std::string(other_mechanism())}.password_lines(api);
  return lines;
}

bool is_built_in_user(std::string_view name) { return is_api_user(name) || std::ranges::count(kKafkaUsers, name) > 0; }

Secrets make_secrets(runtime::Random& random) {
  Secrets out{.backup_key = random_hex(random, 2 * kPasswordDigits), .users = {}};
  const auto add = [&](std::string_view name) {
    out.users[std::string(name)] = {std::string(name), random_hex(random, kPasswordDigits)};
  };
  std::ranges::for_each(kKafkaUsers, add);
  std::ranges::for_each(kApiUsers, add);
  return out;
}

Result<Secrets> parse_secrets(std::string_view text) {
  DOHLE_ASSIGN(const PropertyMap settings, parse_java_properties(text));
  Secrets out{.backup_key = find_or(settings, "backup.key"), .users = {}};
  if (out.backup_key.empty()) return fail(Errc::kMalformed, "backup.key is missing.");
  for (const auto& [name, password] : settings_under(settings, "password.")) {
    const std::string* previous = find_or_null(settings, "previous." + name);
    UserSecret user{name, password, find_or(settings, "mechanism." + name), previous != nullptr,
                    previous != nullptr ? *previous : ""};
    if (!is_plain_token(name) || !is_plain_token(password) ||
        (user.mechanism != kScramSha256 && user.mechanism != kScramSha512)) {
      return fail(Errc::kMalformed, fmt::format("The name, password or mechanism of the user {} is invalid.", name));
    }
    out.users[name] = std::move(user);
  }
  if (std::ranges::count_if(map_keys(out.users), is_built_in_user) != kKafkaUsers.size() + kApiUsers.size())
    return fail(Errc::kMalformed, "A password is missing.");
  return out;
}

std::string format_secrets(const Secrets& secrets) {
  std::string out = "# The secrets from which dohle init generates this folder.\n";
  out += property_line("backup.key", secrets.backup_key);
  for (const auto& [name, user] : secrets.users) {
    out += "\n" + property_line("password." + name, user.password) + property_line("mechanism." + name, user.mechanism);
    if (user.is_rotating) out += property_line("previous." + name, user.previous);
  }
  return out;
}

Result<std::optional<ScramPassword>> change_password(Secrets& secrets, const Request& request,
                                                     runtime::Random& random) {
  if (!request.rotate && !request.retire) return std::nullopt;
  const std::string& name = request.rotate ? *request.rotate : *request.retire;
  if (!is_plain_token(name))
    return fail(Errc::kInvalidConfig, "The user's name may have only letters, digits and -_.@+=");
  if (is_api_user(name) && !request.mechanisms.empty())
    return fail(Errc::kInvalidConfig, fmt::format("{} is both a SCRAM user and a login of the HTTP APIs.", name));
  // A deleted service user needs a new password before `dohle apply` creates it again.
  if (!is_built_in_user(name) && request.mechanisms.empty() && request.rotate)
    return fail(Errc::kNotFound, fmt::format("The cluster has no SCRAM user {}.", name));
  UserSecret& user = secrets.users[name];
  user.name = name;
  if (request.rotate) {
    DOHLE_TRY(start_rotation(user, request, random));
  } else if (!user.is_rotating) {
    return fail(Errc::kInvalidConfig, fmt::format("{0} has no old password; --rotate {0} creates a new one.", name));
  } else if (request.is_password_stale) {
    return fail(Errc::kInvalidConfig,
                fmt::format("Another command has replaced the password of {0} since --rotate, and --retire would "
                            "restore it. Nothing was changed. --rotate {0} starts a new rotation.",
                            name));
  } else {
    user.is_rotating = false;
    user.previous.clear();
  }
  // Retiring must not bring back a user that has been deleted in the meantime.
  if (request.mechanisms.empty()) return std::nullopt;
  return ScramPassword{name, request.rotate ? user.mechanism : std::string(user.other_mechanism()), user.password};
}

}  // namespace dohle::init
