#include "sasl/ldap/ldap_directory.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include <base/ascii.h>
#include <fmt/format.h>
#include <http/crl_download.h>
#include <runtime/shard.h>
#include <security/ldap_stores.h>
#include <tls/store_expiry.h>
#include <tls/tls_context.h>

#include "sasl/ldap/ldap_connection.h"

namespace dohle::security {
namespace {

using runtime::Task;
using std::chrono::milliseconds;

constexpr std::size_t kMaxActiveLdapLogins = 16;
constexpr std::size_t kMaxWaitingLdapLogins = 1000;
constexpr std::size_t kMaxLdapUserBytes = 256;
constexpr std::size_t kMaxLdapPasswordBytes = 4096;
constexpr std::chrono::seconds kLdapStoreCheckInterval{2};

Result<LdapEntry> single_ldap_entry(std::vector<LdapEntry> entries) {
  if (entries.size() == 1) return std::move(entries.front());
  return fail(Errc::kAuthenticationFailed, entries.empty() ? "no entry matches" : "more than one entry matches");
}

Task<Result<std::string>> search_then_bind(LdapConnection& connection, const LdapSettings& settings,
                                           const LdapServer& server, std::string_view user, std::string_view password) {
  if (!settings.search_dn.empty()) {
    if (const auto bound = co_await connection.bind(settings.search_dn, settings.search_password); !bound) {
      co_return fail(Errc::kIo, "as ldap.java.naming.security.principal, " + bound.error().message);
    }
  }
  const bool has_both = !settings.search_base.empty() && !server.base_dn.empty();
  const LdapSearch wanted{settings.search_base + (has_both ? "," : "") + server.base_dn, settings.search_scope,
                          ldap_user_filter(settings, user), settings.name_attribute};
  DOHLE_CO_ASSIGN(auto entries, co_await connection.search(wanted));
  DOHLE_CO_ASSIGN(const LdapEntry entry, single_ldap_entry(std::move(entries)));
  DOHLE_CO_TRY(co_await connection.bind(entry.dn, std::string(password)));
  co_return ldap_principal(settings, user, entry.values);
}

// The user then reads its own entry, unless no setting depends on it.
Task<Result<std::string>> bind_directly(LdapConnection& connection, const LdapSettings& settings, std::string_view user,
                                        std::string_view password) {
  const std::string dn = ldap_user_dn(settings, user);
  DOHLE_CO_TRY(co_await connection.bind(dn, std::string(password)));
  if (!settings.needs_exact_name && !settings.takes_name_from_directory && settings.search_filter.empty() &&
      settings.object_class.empty()) {
    co_return std::string(user);
  }
  const LdapSearch wanted{dn, LDAP_SCOPE_BASE, ldap_user_filter(settings, user), settings.name_attribute};
  auto entries = co_await connection.search(wanted);
  if (!entries && entries.error().code == Errc::kNotFound) {
    co_return fail(Errc::kAuthenticationFailed, "the user may not read its own entry");
  }
  if (!entries) co_return fail(entries.error());
  DOHLE_CO_ASSIGN(const LdapEntry entry, single_ldap_entry(std::move(*entries)));
  co_return ldap_principal(settings, user, entry.values);
}

Task<Result<>> secure_ldap(LdapConnection& connection, const LdapServer& server, tls::TlsContextRef context,
                           std::int64_t now_ms) {
  DOHLE_CO_TRY(connection.open());
  if (server.transport == LdapTransport::kPlaintext) co_return Result<>();
  if (server.transport == LdapTransport::kStartTls) DOHLE_CO_TRY(co_await connection.request_start_tls());
  tls::TlsOptions options{.host = server.endpoint.host, .now_ms = now_ms};
  co_return co_await connection.encrypt(std::move(context), std::move(options));
}

// Loads libldap, and checks that it can encode the filter. Blocks.
Result<const LdapLibrary*> load_ldap_library(const LdapSettings& settings) {
  DOHLE_ASSIGN(const LdapLibrary* library, ldap_library());
  if (LdapConnection::is_valid_filter(*library, ldap_user_filter(settings, "user"))) return library;
  return fail(Errc::kInvalidConfig,
              "ldap.user.search.filter is invalid; each part has the form (attribute=value), and "
              "a backslash in a value is written as \\5c");
}

// Null if no server uses TLS. Blocks.
Result<tls::TlsContextRef> load_ldap_tls(const LdapSettings& settings, runtime::FileSystem& files) {
  const auto is_plaintext = [](const LdapServer& server) { return server.transport == LdapTransport::kPlaintext; };
  if (std::ranges::all_of(settings.servers, is_plaintext)) return nullptr;
  auto context = tls::TlsContext::load(settings.ssl, tls::TlsRole::kClient, files, http::download_crl);
  if (!context) return fail(Errc::kInvalidConfig, "ldap.ssl.*: " + context.error().message);
  return tls::with_watched_stores(*context);
}

}  // namespace

Result<> check_ldap_stores(const PropertyMap& settings, const JavaEnvironment& java, std::string_view listener,
                           runtime::FileSystem& files) {
  const SettingLookup lookup = lookup_in(settings);
  const MechanismSettings plain(lookup, java, SaslMechanism::kPlain, listener);
  const bool has_plain = ascii_lower(plain.text("sasl.enabled.mechanisms")).contains("plain");
  if (!has_plain || plain.scoped_text("sasl.server.callback.handler.class") != kLdapHandlerClass) return {};
  DOHLE_ASSIGN(const LdapSettings ldap, read_ldap_settings(plain));
  DOHLE_TRY(load_ldap_library(ldap));
  DOHLE_TRY(load_ldap_tls(ldap, files));
  return {};
}

LdapDirectory::LdapDirectory(const LdapSettings& settings, const SaslRuntime& runtime)
    : settings_(settings), shard_(*runtime.shard), blocking_(runtime, "sasl-ldap") {}

Result<LdapDirectory::Loaded> LdapDirectory::load(Loaded previous) const {
  if (previous.library == nullptr) {
    DOHLE_ASSIGN(previous.library, load_ldap_library(settings_));
  }
  std::string digest = tls::store_files_digest(settings_.ssl, shard_.files());
  if (previous.tls != nullptr && digest == previous.stores_digest) return previous;
  DOHLE_ASSIGN(auto context, load_ldap_tls(settings_, shard_.files()));
  return Loaded{previous.library, std::move(context), std::move(digest)};
}

Task<Result<>> LdapDirectory::prepare() {
  const runtime::Mutex::Hold hold = co_await loading_.lock();
  if (loaded_at_ && shard_.clock().now() - *loaded_at_ < kLdapStoreCheckInterval) co_return Result<>();
  const auto reload = [this] { return load(loaded_); };
  DOHLE_CO_ASSIGN(loaded_, co_await blocking_.run(reload));
  loaded_at_ = shard_.clock().now();
  co_return Result<>();
}

Task<bool> LdapDirectory::wait_for_slot() {
  if (active_logins_ < kMaxActiveLdapLogins) {
    ++active_logins_;
    co_return true;
  }
  // All wait for the same time, so those that gave up are at the front.
  while (!waiting_.empty() && waiting_.front().is_set()) waiting_.pop_front();
  if (waiting_.size() >= kMaxWaitingLdapLogins) co_return false;
  runtime::Promise<bool> granted = waiting_.emplace_back();
  const auto timer = shard_.executor().start_timer(milliseconds(settings_.read_timeout_ms),
                                                   [granted]() mutable { granted.try_set(false); });
  const bool has_slot = co_await granted.future();
  shard_.executor().cancel_timer(timer);
  co_return has_slot;
}

void LdapDirectory::release_slot() {
  while (!waiting_.empty()) {
    const bool is_passed_on = waiting_.front().try_set(true);
    waiting_.pop_front();
    if (is_passed_on) return;
  }
  --active_logins_;
}

Task<Result<std::string>> LdapDirectory::authenticate(std::string_view user, std::string_view password) {
  if (user.size() > kMaxLdapUserBytes || password.size() > kMaxLdapPasswordBytes) {
    co_return fail(Errc::kAuthenticationFailed, "the name or password is too long for LDAP");
  }
  if (!co_await wait_for_slot()) co_return fail(Errc::kTimedOut, "too many logins wait for the LDAP server");
  auto principal = co_await ask_servers(user, password);
  release_slot();
  co_return principal;
}

Task<Result<std::string>> LdapDirectory::ask_servers(std::string_view user, std::string_view password) {
  DOHLE_CO_TRY(co_await prepare());
  std::string causes;
  const std::size_t first = preferred_server_;
  for (std::size_t i = 0; i < settings_.servers.size() && !stop_.stopped(); ++i) {
    const std::size_t index = (first + i) % settings_.servers.size();
    const LdapServer& server = settings_.servers[index];
    auto principal = co_await ask(server, user, password);
    if (principal || principal.error().code == Errc::kAuthenticationFailed) {
      preferred_server_ = index;
      co_return principal;
    }
    causes +=
        fmt::format("{}LDAP server {}: {}", i == 0 ? "" : "; ", server.endpoint.to_string(), principal.error().message);
  }
  co_return fail(Errc::kClosed, stop_.stopped() ? "the node is stopping" : std::move(causes));
}

Task<Result<std::string>> LdapDirectory::ask(const LdapServer& server, std::string_view user,
                                             std::string_view password) {
  DOHLE_CO_ASSIGN(auto socket,
                  co_await shard_.network().connect(server.endpoint, milliseconds(settings_.connect_timeout_ms)));
  LdapConnection connection(*loaded_.library, std::move(socket));
  bool is_late = false;
  const auto timer = shard_.executor().start_timer(milliseconds(settings_.read_timeout_ms), [&] {
    is_late = true;
    connection.close();
  });
  const auto cancellation = stop_.on_stop([&connection] { connection.close(); });
  Result<std::string> principal;
  if (auto secured = co_await secure_ldap(connection, server, loaded_.tls, shard_.clock().wall_ms()); !secured) {
    principal = fail(Errc::kIo, std::move(secured).error().message);
  } else if (settings_.dn_template.empty()) {
    principal = co_await search_then_bind(connection, settings_, server, user, password);
  } else {
    principal = co_await bind_directly(connection, settings_, user, password);
  }
  shard_.executor().cancel_timer(timer);
  if (!principal && is_late) co_return fail(Errc::kTimedOut, "it did not respond in time");
  co_return principal;
}

}  // namespace dohle::security
