// Sessions: who is logged in, and through which monitor each sees a cluster. Lives on the console's shard.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <console/config.h>
#include <http/message.h>

#include "monitor/monitor.h"

namespace dohle::console {

// A request's way to a cluster.
struct Access {
  std::shared_ptr<Monitor> monitor;
  std::string user;  // empty without a login
};

class Sessions {
 public:
  // `config` outlives this object.
  Sessions(runtime::Shard& shard, const ConsoleConfig& config);
  // Starts the monitors of the clusters that do not depend on a user's credentials.
  [[nodiscard]] Result<> start();
  [[nodiscard]] runtime::Task<void> close();

  [[nodiscard]] bool needs_login(const ClusterConfig& cluster) const;
  // Nothing if the request's cookie is not that of a valid login to this cluster.
  [[nodiscard]] std::optional<Access> access(const ClusterConfig& cluster, const http::Request& request);
  // The Set-Cookie header of the new login. Fails with kSaslAuthenticationFailed for wrong credentials.
  [[nodiscard]] runtime::Task<client::Answer<http::Header>> log_in(const ClusterConfig& cluster, std::string user,
                                                                   std::string password, bool is_https);
  [[nodiscard]] http::Header log_out(const ClusterConfig& cluster, const http::Request& request);

 private:
  struct Login {
    std::string cookie_name;
    std::string user;
    // Only of a Kafka login. Logins with the same credentials share the monitor.
    std::shared_ptr<Monitor> monitor;
    std::string password;
    runtime::MonotonicTime last_used;
  };
  using Logins = std::map<std::string, Login, std::less<>>;  // by token
  using Principal = std::pair<std::string, std::string>;     // the cookie's name and the user

  [[nodiscard]] runtime::Task<client::Answer<std::shared_ptr<Monitor>>> authenticate(const ClusterConfig& cluster,
                                                                                     const std::string& user,
                                                                                     const std::string& password);
  [[nodiscard]] Logins::iterator find(const ClusterConfig& cluster, const http::Request& request);
  // The monitor for a login whose credentials `authenticated` has just proved.
  [[nodiscard]] std::shared_ptr<Monitor> share_or_start(const Principal& principal, const std::string& password,
                                                        std::shared_ptr<Monitor> authenticated);
  [[nodiscard]] runtime::Task<void> close_monitor(std::shared_ptr<Monitor> monitor, runtime::Gate::Pass pass);
  void end(Logins::iterator login);
  void make_room(const std::string& user);
  [[nodiscard]] runtime::Task<void> expire_logins(runtime::Gate::Pass pass);
  [[nodiscard]] bool has_expired(const Login& login) const;

  runtime::Shard* shard_;
  const ConsoleConfig* config_;
  std::map<std::string, Throttles> throttles_;  // by cluster
  std::map<std::string, std::shared_ptr<Monitor>> shared_monitors_;
  Logins logins_;
  std::map<Principal, History> histories_;                         // of users who have logged out
  std::map<Principal, std::shared_ptr<runtime::Mutex>> attempts_;  // each attempt in progress holds a reference
  runtime::StopSource stop_;
  runtime::Gate gate_;
};

}  // namespace dohle::console
