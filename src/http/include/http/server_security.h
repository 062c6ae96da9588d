// HTTPS and basic authentication (RFC 7617) of a server.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <base/expiry.h>
#include <base/properties.h>
#include <base/result.h>
#include <http/message.h>
#include <http/password_file.h>
#include <runtime/clock.h>
#include <runtime/file_system.h>

namespace dohle::tls {
class StoreReloader;
}  // namespace dohle::tls

namespace dohle::http {

// The users of a password file, which follow its changes. On one shard.
class PasswordFileReloader {
 public:
  struct Source {
    std::string path;
    PasswordFile::Format format = PasswordFile::Format::kPlain;
    std::vector<std::string> roles = {};  // unless it is empty, a user needs one of them
  };
  // Blocks. The error names the file.
  [[nodiscard]] static Result<std::shared_ptr<PasswordFileReloader>> load(Source source, runtime::FileSystem& files);

  // Reads the file at most once a second, which blocks. If that fails, the previous users stay until ten seconds after
  // the last successful read, so that a rewrite interrupts nobody. Then there are none.
  [[nodiscard]] std::shared_ptr<const PasswordFile> current(runtime::FileSystem& files, runtime::MonotonicTime now);

 private:
  [[nodiscard]] Result<> reload(runtime::FileSystem& files);

  Source source_;
  std::shared_ptr<const PasswordFile> users_;
  runtime::MonotonicTime next_read_;
  runtime::MonotonicTime valid_until_;
  std::string last_error_;
};

struct BasicAuthentication {
  std::shared_ptr<PasswordFileReloader> users;
  std::string realm = "Dohle";
  std::vector<std::string> open_paths;  // need no login; one that ends with /* stands for all below it

  struct Verdict {
    bool is_admitted = false;
    std::optional<std::string> user;  // as the request gives it; none without credentials, or on an open path
  };
  [[nodiscard]] bool needs_login(const Request& request) const;
  // The arguments outlive the task.
  [[nodiscard]] runtime::Task<Verdict> check(const Request& request, const PasswordFile& file,
                                             PasswordVerifier& verifier) const;
  // For the 401 response.
  [[nodiscard]] Header challenge() const;
};

struct Login {
  std::string_view user;  // may be empty in a failure
  std::string_view address;
  std::string_view mechanism;     // "SSL" or "BASIC"
  std::string_view failure = {};  // the cause; empty in a success
};

// For the audit log. Called on the server's shard.
class AccessObserver {
 public:
  virtual ~AccessObserver() = default;
  // Every failure, and a success once for each connection and user.
  virtual void on_login(const Login& login) = 0;
  // Every request that could be parsed, except one with wrong credentials.
  virtual void on_response(const Request& request, int status) = 0;
};

struct ServerSecurity {
  std::shared_ptr<tls::StoreReloader> keys;  // needed for HTTPS
  std::optional<BasicAuthentication> basic;
  std::shared_ptr<AccessObserver> observer;  // may be null
};

// Blocks. The error names the file.
[[nodiscard]] Result<PasswordFile> load_password_file(const std::string& path, PasswordFile::Format format,
                                                      runtime::FileSystem& files);

}  // namespace dohle::http
