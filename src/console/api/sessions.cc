#include "api/sessions.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <base/log.h>
#include <base/tokens.h>
#include <base/trim.h>
#include <client/security_config.h>
#include <fmt/format.h>
#include <http/password_file.h>
#include <runtime/file_system.h>
#include <security/openid.h>

#include "core/requests.h"

namespace dohle::console {

using client::Answer;
using protocol::ErrorCode;
using runtime::Task;

namespace {

// A Kafka login holds connections and a snapshot.
constexpr std::size_t kMaxKafkaLogins = 128;
constexpr std::size_t kMaxLogins = 4'096;
constexpr std::ptrdiff_t kMaxLoginsPerUser = 8;
constexpr std::size_t kMaxKeptHistories = 32;
// The attempts for one user take turns, so the delay bounds how fast a password can be guessed, and delays no other
// user.
constexpr std::int64_t kMaxAttemptsPerUser = 8;
constexpr std::chrono::seconds kFailedLoginDelay{1};

constexpr std::chrono::seconds kMinVerificationInterval{1};
// One login with the password file or the provider is valid for all clusters that use it.
constexpr std::string_view kSharedCookie = "dohle_login";

std::string cookie_name(const ClusterConfig& cluster) {
  return std::string(kSharedCookie) + (cluster.login == LoginKind::kKafka ? "_" + cluster.name : "");
}

runtime::MonotonicTime earlier_by(runtime::MonotonicTime time, runtime::Duration by) { return {time.since_start - by}; }

// How long ago the person at the page last did something.
runtime::Duration idle_time(const http::Request& request, const ConsoleConfig& config) {
  const std::string* header = request.find_header("X-Idle-Ms");
  const auto stated = header == nullptr ? 0 : parse_number<std::int64_t>(*header).value_or(INT64_MAX);
  return std::chrono::milliseconds(std::clamp<std::int64_t>(stated, 0, config.session_timeout_ms));
}

std::unexpected<client::KafkaError> login_required() {
  return client::failure(ErrorCode::kSaslAuthenticationFailed, "Log in to this cluster first.");
}

std::unexpected<client::KafkaError> wrong_credentials() {
  return client::failure(ErrorCode::kSaslAuthenticationFailed, "The user name or password is wrong.");
}

}  // namespace

std::string_view cookie_value(const http::Request& request, std::string_view name) {
  const std::string prefix = std::string(name) + "=";
  const std::string* header = request.find_header("Cookie");
  for (std::string_view left = header == nullptr ? std::string_view() : *header; !left.empty();) {
    const std::string_view cookie = take_until(left, ';');
    if (trimmed(cookie).starts_with(prefix)) return trimmed(cookie).substr(prefix.size());
  }
  return {};
}

std::string random_token(runtime::Random& random) {
  return fmt::format("{:016x}{:016x}{:016x}", random.next(), random.next(), random.next());
}

Sessions::Sessions(runtime::Shard& shard, const ConsoleConfig& config) : shard_(&shard), config_(&config) {
  if (config.oidc) oidc_ = std::make_unique<OidcClient>(*config.oidc, shard);
}

Result<> Sessions::start() {
  for (const ClusterConfig& cluster : config_->clusters) {
    if (cluster.has_kafka_login) continue;
    DOHLE_ASSIGN(auto client_config, client::ClientConfig::from(cluster.client));
    shared_monitors_[cluster.name] =
        std::make_shared<Monitor>(*shard_, cluster, std::move(client_config), throttles_[cluster.name]);
    shared_monitors_[cluster.name]->start();
  }
  runtime::spawn(maintain_logins(gate_.enter()));
  return {};
}

Task<void> Sessions::close() {
  stop_.stop();
  verifier_.cancel();
  while (!logins_.empty()) end(logins_.begin()->second);
  if (oidc_ != nullptr) oidc_->cancel();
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

bool Sessions::has_expired(const Login& login) const {
  return shard_->clock().now() - login.last_used > std::chrono::milliseconds(config_->session_timeout_ms);
}

Sessions::LoginRef Sessions::find(const ClusterConfig& cluster, const http::Request& request) const {
  const std::string name = cookie_name(cluster);
  const auto login = logins_.find(cookie_value(request, name));
  const bool is_valid = login != logins_.end() && login->second->cookie_name == name && !has_expired(*login->second);
  return is_valid ? login->second : nullptr;
}

Identity Sessions::identity_of(const ClusterConfig& cluster, const Login& login) {
  if (login.kind != LoginKind::kOidc) return {login.user, rights_in(cluster, {login.user})};
  return {login.oidc->name, rights_in(cluster, login.oidc->roles.values())};
}

std::optional<Identity> Sessions::identify(const ClusterConfig& cluster, const http::Request& request) {
  if (cluster.login == LoginKind::kNone) return Identity{"", rights_in(cluster, {})};
  const LoginRef login = find(cluster, request);
  return login == nullptr ? std::nullopt : std::optional(identity_of(cluster, *login));
}

Task<Answer<Access>> Sessions::access(const ClusterConfig& cluster, const http::Request& request, Effect effect) {
  if (stop_.stopped()) co_return login_required();
  if (cluster.login == LoginKind::kNone)
    co_return Access{{"", rights_in(cluster, {})}, shared_monitors_.at(cluster.name)};
  const LoginRef login = find(cluster, request);
  if (login == nullptr) co_return login_required();
  const runtime::MonotonicTime now = shard_->clock().now();
  const runtime::Duration idle = effect == Effect::kChanges ? runtime::Duration{} : idle_time(request, *config_);
  if (now - login->last_used > idle) login->last_used = earlier_by(now, idle);

  const bool has_expired_token = login->oidc != nullptr && shard_->clock().wall_ms() >= login->oidc->expires_at_ms;
  const bool is_token_due = has_expired_token || needs_new_token(*login);
  const auto not_before =
      earlier_by(now, is_token_due ? kMinVerificationInterval : verification_interval(cluster, *login, effect));
  // While a cluster or provider is down, the pages keep showing what is known, and do not wait for each attempt.
  const bool tolerates_failure =
      effect == Effect::kReads && !has_expired_token && login->kind != LoginKind::kPasswordFile;
  if (login->verification || !tolerates_failure) {
    co_await verify(login, not_before, gate_.enter());
  } else if (!login->verifying.is_held()) {
    runtime::spawn(verify(login, not_before, gate_.enter()));
  }
  if (!logins_.contains(login->token)) co_return login_required();
  if (!login->verification && !tolerates_failure) co_return std::unexpected(login->verification.error());
  Access access{identity_of(cluster, *login)};
  if (access.identity.rights.highest_role() == Role::kNone) co_return access;
  DOHLE_CO_ASSIGN(access.monitor, monitor_for(cluster, *login));
  co_return access;
}

runtime::Duration Sessions::verification_interval(const ClusterConfig& cluster, const Login& login,
                                                  Effect effect) const {
  using std::chrono::milliseconds;
  constexpr std::int64_t kMaxOidcAgeForChangesMs = 5'000;  // providers limit the rate of requests
  constexpr std::int64_t kMaxKafkaAgeMs = 10'000;
  if (login.kind == LoginKind::kOidc) {
    return milliseconds(std::min(oidc_->config().refresh_interval_ms,
                                 effect == Effect::kChanges ? kMaxOidcAgeForChangesMs : INT64_MAX));
  }
  if (effect == Effect::kChanges) return {};
  if (login.kind == LoginKind::kPasswordFile) return kMinVerificationInterval;
  return milliseconds(std::min(cluster.refresh_interval_ms, kMaxKafkaAgeMs));
}

bool Sessions::needs_new_token(const Login& login) const {
  return login.oidc != nullptr && !login.oidc->refresh_token.empty() &&
         shard_->clock().wall_ms() >= login.oidc->renew_at_ms;
}

Task<void> Sessions::verify(LoginRef login, runtime::MonotonicTime not_before, runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  const auto turn = co_await login->verifying.lock();
  if (login->verified_at > not_before || !logins_.contains(login->token)) co_return;
  login->verified_at = shard_->clock().now();
  if (login->kind == LoginKind::kKafka) {
    login->verification = co_await check_kafka_login(*login);
  } else if (login->kind == LoginKind::kOidc) {
    login->verification = co_await check_oidc_login(*login);
  } else {
    login->verification = co_await check_password_file(*login);
  }
  if (login->verification || login->verification.error().is_retriable()) co_return;
  log::info("console", "Ended a session of user {}: {}", Json(login->user).dump(), login->verification.error().message);
  end(login);
}

Task<Answer<>> Sessions::check_password_file(const Login& login) {
  // load_password_file() would repeat its warnings for each request.
  const auto text = runtime::read_file(shard_->files(), config_->password_file);
  const auto users = text ? http::PasswordFile::parse(*text) : fail(text.error());
  if (users)
    co_return co_await verifier_.matches(*users, login.user, login.password) ? Answer<>() : wrong_credentials();
  log::warn("console", "cannot load the password file {}: {}", config_->password_file, users.error().message);
  co_return client::failure(ErrorCode::kNetworkException, "The console cannot read its password file.");
}

// Only a new connection authenticates again.
Task<Answer<>> Sessions::check_kafka_login(const Login& login) {
  constexpr std::int64_t kTimeoutMs = 3'000;
  const client::Cluster& connected = login.monitors.begin()->second->cluster();
  client::ClientConfig config = connected.config();
  config.request_timeout_ms = std::min<std::int64_t>(config.request_timeout_ms, scaled_timeout_ms(config, kTimeoutMs));
  for (const auto& [id, node] : connected.metadata().nodes) config.bootstrap_servers.push_back(node.endpoint);
  client::Cluster probe(*shard_, std::move(config));
  auto cancellation = stop_.on_stop([&probe] { probe.cut(); });
  auto reached = co_await probe.refresh_metadata(std::vector<std::string>{});
  cancellation.reset();
  co_await probe.close();
  co_return reached;
}

Task<Answer<>> Sessions::check_oidc_login(Login& login) {
  const bool had_expired = shard_->clock().wall_ms() >= login.oidc->expires_at_ms;
  auto renewed = co_await oidc_->renew(*login.oidc);
  if (!renewed && renewed.error().is_retriable()) log::warn("console", "{}", renewed.error().message);
  for (const auto& [name, monitor] : login.monitors) {
    if (renewed && had_expired) monitor->invalidate();
  }
  co_return renewed;
}

Answer<std::shared_ptr<Monitor>> Sessions::monitor_for(const ClusterConfig& cluster, Login& login) {
  if (!cluster.has_kafka_login) return shared_monitors_.at(cluster.name);
  if (const auto found = login.monitors.find(cluster.name); found != login.monitors.end()) return found->second;
  auto config = client::ClientConfig::from(without_sasl(cluster));
  if (!config) return client::failure(ErrorCode::kUnknownServerError, config.error().message);
  auto secured = config->security ? *config->security : client::SecurityConfig();
  secured.sasl = security::bearer_token_login([user = login.oidc] { return user->access_token; });
  config->security = std::make_shared<const client::SecurityConfig>(std::move(secured));
  auto monitor = std::make_shared<Monitor>(*shard_, cluster, std::move(*config), throttles_[cluster.name]);
  start_monitor(*monitor, login);
  return login.monitors[cluster.name] = std::move(monitor);
}

void Sessions::start_monitor(Monitor& monitor, const Login& login) {
  auto kept = histories_.extract({monitor.config().name, login.user});
  monitor.start(kept ? std::move(kept.mapped()) : History());
}

Task<Answer<>> Sessions::authenticate(const ClusterConfig& cluster, Login& login) {
  if (cluster.login == LoginKind::kPasswordFile) co_return co_await check_password_file(login);
  if (cluster.login != LoginKind::kKafka) co_return wrong_credentials();
  auto client_config = client::ClientConfig::from(with_credentials(cluster, login.user, login.password));
  if (!client_config) co_return wrong_credentials();
  auto monitor = std::make_shared<Monitor>(*shard_, cluster, std::move(*client_config), throttles_[cluster.name]);
  const auto reached = co_await monitor->admin().refresh_metadata(std::vector<std::string>{});
  if (!reached || stop_.stopped()) {
    co_await monitor->close();
    if (reached || reached.error().code == ErrorCode::kSaslAuthenticationFailed) co_return wrong_credentials();
    co_return reached;
  }
  for (const auto& [token, other] : logins_) {
    if (other->cookie_name != login.cookie_name || other->user != login.user || other->password != login.password)
      continue;
    login.monitors = other->monitors;
    runtime::spawn(close_monitor(std::move(monitor), gate_.enter()));
    co_return Answer<>{};
  }
  start_monitor(*monitor, login);
  login.monitors[cluster.name] = std::move(monitor);
  co_return Answer<>{};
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
  const auto login = std::make_shared<Login>(cluster.login, principal.first, std::move(user), std::move(password));
  if (const auto authenticated = co_await authenticate(cluster, *login); !authenticated) {
    co_await runtime::sleep_for(kFailedLoginDelay, &stop_);
    co_return std::unexpected(authenticated.error());
  }
  co_return admit(login, is_https);
}

std::optional<http::Header> Sessions::log_in(OidcUser user) {
  const auto has_role = [&user](const ClusterConfig& cluster) {
    return rights_in(cluster, user.roles.values()).highest_role() != Role::kNone;
  };
  if (stop_.stopped() || std::ranges::none_of(config_->clusters, has_role)) return std::nullopt;
  const auto login = std::make_shared<Login>(LoginKind::kOidc, std::string(kSharedCookie), user.subject);
  login->oidc = std::make_shared<OidcUser>(std::move(user));
  return admit(login, oidc_->config().redirect_uri.starts_with("https:"));
}

http::Header Sessions::admit(const LoginRef& login, bool is_https) {
  login->token = random_token(shard_->random());
  login->last_used = login->verified_at = shard_->clock().now();
  logins_[login->token] = login;
  make_room(login->user);
  return {"Set-Cookie", fmt::format("{}={}; Path={}; HttpOnly; SameSite=Strict{}", login->cookie_name, login->token,
                                    config_->base_path, is_https ? "; Secure" : "")};
}

http::Header Sessions::log_out(const ClusterConfig& cluster, const http::Request& request) {
  if (const LoginRef login = find(cluster, request)) end(login);
  return {"Set-Cookie", fmt::format("{}=; Path={}; Max-Age=0", cookie_name(cluster), config_->base_path)};
}

void Sessions::end(const LoginRef& login) {
  const auto ended = logins_.extract(login->token);  // keeps `login` valid if it refers to the entry
  if (!ended) return;
  for (const auto& own : login->monitors) {
    const auto shares_monitor = [&own](const auto& entry) {
      return std::ranges::count(entry.second->monitors, own) > 0;
    };
    if (std::ranges::any_of(logins_, shares_monitor)) continue;
    histories_[{own.first, login->user}] = own.second->history().paused();
    if (histories_.size() > kMaxKeptHistories) {
      histories_.erase(std::ranges::min_element(histories_, {}, [](const auto& entry) {
        return entry.second.times().empty() ? 0 : entry.second.times().back();
      }));
    }
    runtime::spawn(close_monitor(own.second, gate_.enter()));
  }
}

// Ends the least recently used login: the user's own, if they have many.
void Sessions::make_room(const std::string& user) {
  const auto is_own = [&user](const auto& entry) { return entry.second->user == user; };
  const bool has_many = std::ranges::count_if(logins_, is_own) > kMaxLoginsPerUser;
  const bool has_monitors = std::ranges::any_of(config_->clusters, &ClusterConfig::has_kafka_login);
  if (!has_many && logins_.size() <= (has_monitors ? kMaxKafkaLogins : kMaxLogins)) return;
  end(std::ranges::min_element(logins_, {}, [&](const auto& entry) {
        return std::pair(has_many && !is_own(entry), entry.second->last_used);
      })->second);
}

// A user's monitors need a valid token also while no page is open.
Task<void> Sessions::maintain_logins(runtime::Gate::Pass pass) {
  const auto inside = std::move(pass);
  while (co_await runtime::sleep_for(std::chrono::seconds(5), &stop_)) {
    const auto logins = logins_;
    for (const auto& [token, login] : logins) {
      if (has_expired(*login)) {
        end(login);
      } else if (!login->monitors.empty() && needs_new_token(*login) && !login->verifying.is_held()) {
        runtime::spawn(verify(login, shard_->clock().now(), gate_.enter()));
      }
    }
  }
}

}  // namespace dohle::console
