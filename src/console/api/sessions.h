// Sessions: who is logged in, with which role, and through which monitor each sees a cluster. A login is verified again
// while it is used, because brokers keep the connections of a deleted user open. Lives on the console's shard.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <console/config.h>
#include <http/message.h>
#include <http/password_file.h>

#include "api/rights.h"
#include "core/oidc_client.h"
#include "monitor/monitor.h"

namespace dohle::console {

struct Identity {
  std::string user;  // empty without a login
  security::Rights rights;
};

// A request's way to a cluster.
struct Access {
  Identity identity;
  std::shared_ptr<Monitor> monitor;  // null if the user has no role
};

// The value of a cookie; empty if the request has none of that name.
[[nodiscard]] std::string_view cookie_value(const http::Request& request, std::string_view name);
// 192 random bits as 48 characters.
[[nodiscard]] std::string random_token(runtime::Random& random);

class Sessions {
 public:
  // `config` outlives this object.
  Sessions(runtime::Shard& shard, const ConsoleConfig& config);
  // Starts the monitors of the clusters that do not depend on a user's credentials.
  [[nodiscard]] Result<> start();
  [[nodiscard]] runtime::Task<void> close();

  // Nothing if the request's cookie is not that of a login to this cluster. Neither verifies nor prolongs the login.
  [[nodiscard]] std::optional<Identity> identify(const ClusterConfig& cluster, const http::Request& request);
  // Fails with kSaslAuthenticationFailed without a valid login, and retriably if it cannot be verified. A request
  // counts as use now, or as long ago as its header X-Idle-Ms says.
  [[nodiscard]] runtime::Task<client::Answer<Access>> access(const ClusterConfig& cluster, const http::Request& request,
                                                             Effect effect);
  // The Set-Cookie header of the new login. Fails with kSaslAuthenticationFailed for wrong credentials.
  [[nodiscard]] runtime::Task<client::Answer<http::Header>> log_in(const ClusterConfig& cluster, std::string user,
                                                                   std::string password, bool is_https);
  // The same for a user whom the provider has authenticated. Nothing if the user has no role in any cluster.
  [[nodiscard]] std::optional<http::Header> log_in(OidcUser user);
  [[nodiscard]] http::Header log_out(const ClusterConfig& cluster, const http::Request& request);

  // Null without the setting oidc.issuer.url.
  [[nodiscard]] OidcClient* oidc() { return oidc_.get(); }
  [[nodiscard]] runtime::Random& random() { return shard_->random(); }

 private:
  struct Login {
    LoginKind kind = LoginKind::kNone;
    std::string cookie_name;
    std::string user;  // the subject of an OIDC login, whose name need not be unique
    std::string password;
    std::string token;
    std::shared_ptr<OidcUser> oidc;
    // By cluster, where the user has connections of their own. Kafka logins with the same credentials share theirs.
    std::map<std::string, std::shared_ptr<Monitor>> monitors;
    runtime::MonotonicTime last_used;
    runtime::MonotonicTime verified_at;  // when the last verification began
    client::Answer<> verification;       // its result
    runtime::Mutex verifying;
  };
  using LoginRef = std::shared_ptr<Login>;
  using Principal = std::pair<std::string, std::string>;  // a cookie's or cluster's name, and the user

  [[nodiscard]] runtime::Task<client::Answer<>> authenticate(const ClusterConfig& cluster, Login& login);
  [[nodiscard]] runtime::Task<client::Answer<>> check_password_file(const Login& login);
  [[nodiscard]] runtime::Task<client::Answer<>> check_kafka_login(const Login& login);
  [[nodiscard]] runtime::Task<client::Answer<>> check_oidc_login(Login& login);
  // Unless a verification has begun since `not_before`. Ends a login that is no longer valid.
  [[nodiscard]] runtime::Task<void> verify(LoginRef login, runtime::MonotonicTime not_before, runtime::Gate::Pass pass);
  [[nodiscard]] runtime::Duration verification_interval(const ClusterConfig& cluster, const Login& login,
                                                        Effect effect) const;
  [[nodiscard]] bool needs_new_token(const Login& login) const;
  [[nodiscard]] LoginRef find(const ClusterConfig& cluster, const http::Request& request) const;
  [[nodiscard]] static Identity identity_of(const ClusterConfig& cluster, const Login& login);
  [[nodiscard]] client::Answer<std::shared_ptr<Monitor>> monitor_for(const ClusterConfig& cluster, Login& login);
  void start_monitor(Monitor& monitor, const Login& login);
  [[nodiscard]] runtime::Task<void> close_monitor(std::shared_ptr<Monitor> monitor, runtime::Gate::Pass pass);
  [[nodiscard]] http::Header admit(const LoginRef& login, bool is_https);
  void end(const LoginRef& login);
  void make_room(const std::string& user);
  [[nodiscard]] runtime::Task<void> maintain_logins(runtime::Gate::Pass pass);
  [[nodiscard]] bool has_expired(const Login& login) const;

  runtime::Shard* shard_;
  const ConsoleConfig* config_;
  std::unique_ptr<OidcClient> oidc_;
  http::PasswordVerifier verifier_;
  std::map<std::string, Throttles> throttles_;  // by cluster
  std::map<std::string, std::shared_ptr<Monitor>> shared_monitors_;
  std::map<std::string, LoginRef, std::less<>> logins_;            // by token
  std::map<Principal, History> histories_;                         // of users who have logged out
  std::map<Principal, std::shared_ptr<runtime::Mutex>> attempts_;  // each attempt in progress holds a reference
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::console
