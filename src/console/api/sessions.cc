#include "api/sessions.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <base/log.h>
#include <base/trim.h>
#include <fmt/format.h>

namespace dohle::console {

using client::Answer;
using protocol::ErrorCode;
using runtime::Task;

namespace {

// A Kafka login holds connections and a snapshot.
constexpr std::size_t kMaxLogins = 128;
constexpr std::ptrdiff_t kMaxLoginsPerUser = 8;
constexpr std::size_t kMaxKeptHistories = 32;
// The attempts for one user take turns, so the delay bounds how fast a password can be guessed, and delays no other
// user.
constexpr std::int64_t kMaxAttemptsPerUser = 8;
constexpr std::chrono::seconds kFailedLoginDelay{1};

// One login with the password file is valid for all clusters that use it.
std::string cookie_name(const ClusterConfig& cluster) {
  return cluster.has_kafka_login ? "dohle_login_" + cluster.name : "dohle_login";
}

std::string_view cookie_value(const http::Request& request, const std::string& name) {
  const std::string* header = request.find_header("Cookie");
  for (std::string_view left = header == nullptr ? std::string_view() : *header; !left.empty();) {
    const std::string_view cookie = left.substr(0, left.find(';'));
    left.remove_prefix(std::min(cookie.size() + 1, left.size()));
    if (trimmed(cookie).starts_with(name + "=")) return trimmed(cookie).substr(name.size() + 1);
  }
  return {};
}

}  // namespace

Sessions::Sessions(runtime::Shard& shard, const ConsoleConfig& config) : shard_(&shard), config_(&config) {}

Result<> Sessions::start() {
  for (const ClusterConfig& cluster : config_->clusters) {
    if (cluster.has_kafka_login) continue;
    DOHLE_ASSIGN(auto client_config, client::ClientConfig::from(cluster.client));
    shared_monitors_[cluster.name] =
        std::make_shared<Monitor>(*shard_, cluster, std::move(client_config), throttles_[cluster.name]);
    shared_monitors_[cluster.name]->start();
  }
  runtime::spawn(expire_logins(gate_.enter()));
  return {};
}

Task<void> Sessions::close() {
  stop_.stop();
  while (!logins_.empty()) end(logins_.begin());
  for (auto& [name, monitor] : std::exchange(shared_monitors_, {}))
    runtime::spawn(close_monitor(monitor, gate_.enter()));
  co_await gate_.wait_empty();
}

// A throttle can only be removed with the credentials that set it, so its monitor outlives the login.
Task<void> Sessions::close_monitor(std::shared_ptr<Monitor> monitor, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  Throttles& throttles = monitor->throttles();
  const std::chrono::milliseconds interval(monitor->config().refresh_interval_ms);
  while (throttles.is_owned_by(monitor->admin()) && co_await runtime::sleep_for(interval, &stop_)) {
    co_await throttles.restore_if_finished(monitor->admin());
  }
  if (throttles.is_owned_by(monitor->admin())) {
    log::warn("console", "Replication throttles remain set in cluster {}; remove them when the reassignment has ended",
              monitor->config().name);
  }
  co_await monitor->close();
}

bool Sessions::needs_login(const ClusterConfig& cluster) const {
  return cluster.has_kafka_login || !config_->password_file.empty();
}

bool Sessions::has_expired(const Login& login) const {
  return shard_->clock().now() - login.last_used > std::chrono::milliseconds(config_->session_timeout_ms);
}

Sessions::Logins::iterator Sessions::find(const ClusterConfig& cluster, const http::Request& request) {
  const std::string name = cookie_name(cluster);
  const auto login = logins_.find(cookie_value(request, name));
  const bool is_valid = login != logins_.end() && login->second.cookie_name == name && !has_expired(login->second);
  return is_valid ? login : logins_.end();
}

std::optional<Access> Sessions::access(const ClusterConfig& cluster, const http::Request& request) {
  if (stop_.stopped()) return std::nullopt;
  if (!needs_login(cluster)) return Access{shared_monitors_.at(cluster.name)};
  const auto found = find(cluster, request);
  if (found == logins_.end()) return std::nullopt;
  Login& login = found->second;
  login.last_used = shard_->clock().now();
  return Access{cluster.has_kafka_login ? login.monitor : shared_monitors_.at(cluster.name), login.user};
}

Task<Answer<std::shared_ptr<Monitor>>> Sessions::authenticate(const ClusterConfig& cluster, const std::string& user,
                                                              const std::string& password) {
  const auto rejected = client::failure(ErrorCode::kSaslAuthenticationFailed, "The user name or password is wrong.");
  if (!cluster.has_kafka_login) {
    if (config_->passwords && config_->passwords->matches(user, password)) co_return nullptr;
    co_return rejected;
  }
  auto client_config = client::ClientConfig::from(with_credentials(cluster, user, password));
  if (!client_config) co_return rejected;
  auto monitor = std::make_shared<Monitor>(*shard_, cluster, std::move(*client_config), throttles_[cluster.name]);
  const auto reached = co_await monitor->admin().refresh_metadata(std::vector<std::string>{});
  if (reached && !stop_.stopped()) co_return monitor;
  co_await monitor->close();
  if (reached || reached.error().code == ErrorCode::kSaslAuthenticationFailed) co_return rejected;
  co_return std::unexpected(reached.error());
}

std::shared_ptr<Monitor> Sessions::share_or_start(const Principal& principal, const std::string& password,
                                                  std::shared_ptr<Monitor> authenticated) {
  for (const auto& [token, login] : logins_) {
    if (Principal(login.cookie_name, login.user) != principal || login.password != password) continue;
    runtime::spawn(close_monitor(std::move(authenticated), gate_.enter()));
    return login.monitor;
  }
  auto kept = histories_.extract(principal);
  authenticated->start(kept ? std::move(kept.mapped()) : History());
  return authenticated;
}

Task<Answer<http::Header>> Sessions::log_in(const ClusterConfig& cluster, std::string user, std::string password,
                                            bool is_https) {
  const Principal principal(cookie_name(cluster), user);
  std::erase_if(attempts_, [](const auto& entry) { return entry.second.use_count() == 1; });
  const auto turns = attempts_.try_emplace(principal, std::make_shared<runtime::Mutex>()).first->second;
  if (turns.use_count() - 1 > kMaxAttemptsPerUser) {
    co_return client::failure(ErrorCode::kThrottlingQuotaExceeded, "Too many logins of this user are in progress.");
  }
  const auto pass = gate_.enter();
  const auto turn = co_await turns->lock();
  auto monitor = co_await authenticate(cluster, user, password);
  if (!monitor) {
    co_await runtime::sleep_for(kFailedLoginDelay, &stop_);
    co_return std::unexpected(monitor.error());
  }
  make_room(user);
  Login login{.cookie_name = principal.first, .user = std::move(user), .last_used = shard_->clock().now()};
  if (*monitor != nullptr) {
    login.monitor = share_or_start(principal, password, std::move(*monitor));
    login.password = std::move(password);
  }
  runtime::Random& random = shard_->random();
  const std::string token = fmt::format("{:016x}{:016x}{:016x}", random.next(), random.next(), random.next());
  logins_[token] = std::move(login);
  co_return http::Header{"Set-Cookie", fmt::format("{}={}; Path={}; HttpOnly; SameSite=Strict{}", cookie_name(cluster),
                                                   token, config_->base_path, is_https ? "; Secure" : "")};
}

http::Header Sessions::log_out(const ClusterConfig& cluster, const http::Request& request) {
  if (const auto login = find(cluster, request); login != logins_.end()) end(login);
  return {"Set-Cookie", fmt::format("{}=; Path={}; Max-Age=0", cookie_name(cluster), config_->base_path)};
}

void Sessions::end(Logins::iterator login) {
  const Login ended = std::move(logins_.extract(login).mapped());
  const auto shares_monitor = [&ended](const auto& entry) { return entry.second.monitor == ended.monitor; };
  if (ended.monitor == nullptr || std::ranges::any_of(logins_, shares_monitor)) return;
  histories_[{ended.cookie_name, ended.user}] = ended.monitor->history().paused();
  if (histories_.size() > kMaxKeptHistories) {
    histories_.erase(std::ranges::min_element(histories_, {}, [](const auto& entry) {
      return entry.second.times().empty() ? 0 : entry.second.times().back();
    }));
  }
  runtime::spawn(close_monitor(ended.monitor, gate_.enter()));
}

// Ends the least recently used login: the user's own, if they have many.
void Sessions::make_room(const std::string& user) {
  const auto is_own = [&user](const auto& entry) { return entry.second.user == user; };
  const bool has_many = std::ranges::count_if(logins_, is_own) >= kMaxLoginsPerUser;
  if (!has_many && logins_.size() < kMaxLogins) return;
  end(std::ranges::min_element(
      logins_, {}, [&](const auto& entry) { return std::pair(has_many && !is_own(entry), entry.second.last_used); }));
}

Task<void> Sessions::expire_logins(runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  while (co_await runtime::sleep_for(std::chrono::minutes(1), &stop_)) {
    for (auto login = logins_.begin(); login != logins_.end();) {
      if (const auto current = login++; has_expired(current->second)) end(current);
    }
  }
}

}  // namespace dohle::console
