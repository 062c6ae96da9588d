// The users who may log in to an HTTP server, and the check of their passwords.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include <base/result.h>
#include <http/password_hash.h>
#include <runtime/io_thread.h>
#include <runtime/sync.h>
#include <runtime/task.h>

namespace dohle::http {

class PasswordFile {
 public:
  enum class Format : std::uint8_t {
    kPlain,  // `user: password`, as Connect's PropertyFileLoginModule reads it and htpasswd writes it
    kJetty,  // `user: password,role,role`
  };

  // A password may be a hash. Fails with kInvalidConfig, and never quotes a password. No I/O.
  [[nodiscard]] static Result<PasswordFile> parse(std::string_view text, Format format = Format::kPlain);
  // Removes the users who have none of these roles.
  void keep_roles(const std::vector<std::string>& roles);
  // Changes with the user's password. Empty for an unknown user.
  [[nodiscard]] std::string_view hash_of(std::string_view name) const {
    const auto found = users_.find(name);
    return found == users_.end() ? std::string_view() : found->second.hash.value;
  }

 private:
  friend class PasswordVerifier;
  struct User {
    PasswordHash hash;
    std::vector<std::string> roles;
  };
  std::map<std::string, User, std::less<>> users_;
  PasswordHash decoy_;  // checked for an unknown user, so that the time taken does not reveal who exists
};

// Computes slow hashes on its own thread, one at a time, and remembers which password each has accepted. On one shard.
class PasswordVerifier {
 public:
  // The arguments outlive the task.
  [[nodiscard]] runtime::Task<bool> matches(const PasswordFile& file, std::string_view user, std::string_view password);
  // Checks that would need the thread fail from now on. For shutdown.
  void cancel() { is_cancelled_ = true; }

 private:
  std::map<std::string, PasswordHash> accepted_;  // a fast hash of the password, by the value of its slow hash
  runtime::Mutex turn_;
  std::unique_ptr<runtime::IoThread> thread_;
  bool is_cancelled_ = false;
};

}  // namespace dohle::http
