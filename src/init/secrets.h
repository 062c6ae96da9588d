// The passwords and the backup's key, as secrets.properties stores them.
//
// A user has a credential for each of the two SCRAM mechanisms, and its clients use one of them. A rotation sets a new
// password for the other one, so that both passwords work while the clients switch. Retiring the old password
// overwrites it with the new one. An HTTP API has one password for each name, so there the name alternates instead.
#pragma once

#include <array>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include <init/folder.h>

namespace dohle::init {

inline constexpr std::string_view kScramSha256 = "SCRAM-SHA-256";
inline constexpr std::string_view kScramSha512 = "SCRAM-SHA-512";

// The users that each folder has. Those of the second list log in only to HTTP APIs.
inline constexpr auto kKafkaUsers = std::to_array<std::string_view>({"admin", "backup", "connect", "registry", "rest"});
inline constexpr auto kApiUsers = std::to_array<std::string_view>({"applications", "console", "prometheus"});

struct ApiLogin {
  std::string name;
  std::string password;
};

struct UserSecret {
  std::string name;
  std::string password;
  std::string mechanism = std::string(kScramSha512);
  bool is_rotating = false;
  std::string previous = {};  // while it is rotating; empty for a user that another command has created

  [[nodiscard]] std::string_view other_mechanism() const;
  // The password is derived, so that one server cannot use it for another, or for Kafka.
  [[nodiscard]] ApiLogin api_login(std::string_view api) const;
  // The lines of that server's password file, with hashes.
  [[nodiscard]] std::string password_lines(std::string_view api) const;
};

struct Secrets {
  std::string backup_key;
  std::map<std::string, UserSecret, std::less<>> users;

  // One of kKafkaUsers or kApiUsers.
  [[nodiscard]] const UserSecret& user(std::string_view name) const { return users.find(name)->second; }
};

[[nodiscard]] Secrets make_secrets(runtime::Random& random);
[[nodiscard]] Result<Secrets> parse_secrets(std::string_view text);
[[nodiscard]] std::string format_secrets(const Secrets& secrets);

[[nodiscard]] bool is_built_in_user(std::string_view name);

// Carries out request.rotate or request.retire, if either is set. Returns what the cluster must store for it.
[[nodiscard]] Result<std::optional<ScramPassword>> change_password(Secrets& secrets, const Request& request,
                                                                   runtime::Random& random);

}  // namespace dohle::init
