#include <console/config.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <utility>

#include <base/ascii.h>
#include <base/config_keys.h>
#include <base/loopback.h>
#include <base/property_lists.h>
#include <client/client_config.h>
#include <client/unused_settings.h>
#include <fmt/format.h>
#include <http/rest_options.h>
#include <re2/re2.h>
#include <security/setting_names.h>

#include "core/field_path.h"
#include "core/oidc_rules.h"
#include "core/requests.h"

namespace dohle::console {
namespace {

constexpr std::string_view kMetricsPrefix = "metrics.url.";
constexpr std::int64_t kMaxIntervalMs = std::int64_t{365} * 86'400'000;

std::unexpected<Error> invalid(std::string message) { return fail(Errc::kInvalidConfig, std::move(message)); }

Result<std::map<std::int32_t, http::Url>> read_metrics(const PropertyMap& settings) {
  std::map<std::int32_t, http::Url> urls;
  for (const auto& [key, value] : settings) {
    if (!key.starts_with("metrics.url")) continue;
    const auto broker = key.starts_with(kMetricsPrefix)
                            ? parse_number<std::int32_t>(std::string_view(key).substr(kMetricsPrefix.size()))
                            : std::nullopt;
    if (!broker) return invalid(fmt::format("{}: write metrics.url.<broker id>, one setting for each broker", key));
    auto url = http::parse_url(value, http::UrlForm::kSchemeOptional);
    if (!url) return invalid(fmt::format("{}: {}", key, url.error().message));
    if (url->path.empty()) url->path = "/metrics";
    urls[*broker] = std::move(*url);
  }
  return urls;
}

// Nobody means "any number of dashes" by payments-*, so a star after a plain character also stands for any text.
std::string with_wildcards(std::string pattern) {
  static const re2::RE2 kStar(R"((^|[|(]|(?:^|[^\\])[\w-])\*)");
  re2::RE2::GlobalReplace(&pattern, kStar, R"(\1.*)");
  return pattern;
}

// `prefix` is "mask.NAME.".
Result<MaskConfig> read_mask(const PropertyMap& settings, const std::string& prefix) {
  const std::string pattern(setting_text(settings, prefix + "topics", ".*"));
  MaskConfig mask{prefix.substr(0, prefix.size() - 1), with_wildcards(pattern),
                  list_items(setting_text(settings, prefix + "fields"))};
  static const re2::RE2 kRepetition(R"(\{\d*,\d*\})");
  static const re2::RE2 kNotInTopicNames(R"([ ,;#"'/[:^ascii:]]|(?:^|\|)(?:\w+|\*):)");  // or a grant's TYPE:
  std::string outside_braces = pattern;
  re2::RE2::GlobalReplace(&outside_braces, kRepetition, "");
  if (pattern.empty() || re2::RE2::PartialMatch(outside_braces, kNotInTopicNames) ||
      !re2::RE2(mask.topics, re2::RE2::Quiet).ok()) {
    return invalid(prefix + "topics must be one regular expression, such as orders|payments-.*");
  }
  if (mask.topics != pattern && re2::RE2(pattern, re2::RE2::Quiet).ok()) mask.topics += '|' + pattern;
  if (mask.fields.empty()) return invalid(prefix + "fields is empty; list the fields, or write value to hide all");
  for (const std::string& field : mask.fields) {
    const auto path = parse_field_path(field, PathUse::kMask);
    if (!path) return invalid(fmt::format("{}fields: {}: {}", prefix, field, path.error().message));
    // Text from a web page or a word processor has no-break spaces and other quotes and commas. Text from macOS can
    // have decomposed accents and Hangul, which look like the letters in records but differ from them.
    static const re2::RE2 kUnquotedSymbol(
        R"(^[^"']*(?:[^[:ascii:]\pL\pM\pN]|[\x{300}-\x{36F}\x{1100}-\x{11FF}\x{3099}\x{309A}]))");
    if (!re2::RE2::PartialMatch(field, kUnquotedSymbol)) continue;
    return invalid(fmt::format("{}fields: {} has a symbol or an invisible or decomposed character; retype or quote it",
                               prefix, field));
  }
  return mask;
}

// A typing error must not leave a field unmasked, so every setting under mask. is checked.
Result<std::vector<MaskConfig>> read_masks(const PropertyMap& settings) {
  std::vector<MaskConfig> masks;
  for (const auto& [key, value] : settings) {
    if (!key.starts_with("mask.")) continue;
    const std::string prefix = key.substr(0, key.rfind('.') + 1);
    if (key == prefix + "topics" && settings.contains(prefix + "fields")) continue;
    if (key != prefix + "fields")
      return invalid(key + ": a mask has mask.<name>.fields, and may have mask.<name>.topics");
    DOHLE_ASSIGN(masks.emplace_back(), read_mask(settings, prefix));
  }
  return masks;
}

// Empty without SASL.
std::string sasl_mechanism(const PropertyMap& settings) {
  const bool has_sasl = ascii_upper(setting_text(settings, "security.protocol")).starts_with("SASL_");
  return has_sasl ? ascii_upper(setting_text(settings, "sasl.mechanism")) : "";
}

Result<std::map<std::string, Role>> read_roles(const PropertyMap& settings) {
  constexpr std::array kRoles{Role::kViewer, Role::kOperator, Role::kAdministrator};
  std::map<std::string, Role> roles;
  for (const auto& [name, values] : settings_under(settings, "oidc.role.")) {
    const auto* const role = std::ranges::find(kRoles, name, [](Role one) { return to_string(one); });
    if (role == kRoles.end())
      return invalid(fmt::format("oidc.role.{}: the roles are viewer, operator and administrator", name));
    static const re2::RE2 kStrayText(
        R"(\s#\s[^"]*$|[\x{A0}\x{200B}](?:,|\s*$)|^[^"]*[\x{300}-\x{36F}\x{1100}-\x{11FF}])");
    if (re2::RE2::PartialMatch(values, kStrayText)) {
      return invalid(fmt::format("oidc.role.{} has a comment, or an invisible or decomposed character", name));
    }
    for (const std::string& value : parse_group_names(values)) roles[value] = std::max(roles[value], *role);
  }
  return roles;
}

// `settings` are the cluster's own over all of the console's.
Result<security::Grants> read_cluster_grants(PropertyMap settings, LoginKind login) {
  constexpr std::array kTypes{security::kTopicType, security::kGroupType, security::kSubjectType,
                              security::kConnectorType};
  // A cluster that has its own bootstrap.servers may be left out of `clusters`. Any other prefix is rejected.
  std::vector<std::string> clusters = list_items(setting_text(settings, "clusters", "local"));
  for (const auto& [key, value] : settings) {
    if (key.substr(key.find('.') + 1) == "bootstrap.servers") clusters.push_back(key.substr(0, key.find('.')));
  }
  std::erase_if(settings, [&clusters](const auto& entry) {
    const std::string prefix = entry.first.substr(0, entry.first.find('.'));
    return prefix != "authorization" && std::ranges::count(clusters, prefix) > 0;
  });
  DOHLE_ASSIGN(security::Grants grants, security::read_grants(settings, kTypes));
  for (security::Grant& grant : grants) {
    if (login == LoginKind::kOidc) std::ranges::transform(grant.members, grant.members.begin(), canonical_group_name);
  }
  if (grants.empty() || login != LoginKind::kNone) return grants;
  return fail(Errc::kInvalidConfig, "authorization.* needs a login: set password.file or oidc.issuer.url");
}

// `console_login` applies unless users log in with their Kafka passwords.
Result<> read_login(const PropertyMap& settings, LoginKind console_login, ClusterConfig& cluster) {
  const std::string mechanism = sasl_mechanism(settings);
  const bool takes_passwords = mechanism == "PLAIN" || mechanism.starts_with("SCRAM-");
  const bool takes_tokens = mechanism == "OAUTHBEARER" && console_login == LoginKind::kOidc;
  cluster.has_kafka_login = console_login == LoginKind::kOidc ? takes_tokens : takes_passwords;
  DOHLE_TRY(read_keys(settings, {config_key("kafka.login", cluster.has_kafka_login, "Users connect as themselves.")},
                      kKafkaWording));
  if (cluster.has_kafka_login && !takes_passwords && !takes_tokens) {
    return invalid(
        "kafka.login needs a SASL security.protocol, and sasl.mechanism PLAIN or SCRAM, or OAUTHBEARER with "
        "oidc.issuer.url");
  }
  cluster.login = cluster.has_kafka_login && takes_passwords ? LoginKind::kKafka : console_login;
  DOHLE_ASSIGN(cluster.roles, read_roles(settings));
  DOHLE_ASSIGN(cluster.grants, read_cluster_grants(settings, cluster.login));
  if (cluster.login == LoginKind::kOidc && cluster.roles.empty() && cluster.grants.empty()) {
    return invalid("no user has a role; set oidc.role.viewer, oidc.role.operator or oidc.role.administrator");
  }
  if (cluster.login != LoginKind::kOidc && !cluster.roles.empty()) {
    return invalid("oidc.role.* has no effect without oidc.issuer.url, or where users log in with Kafka passwords");
  }
  return {};
}

constexpr auto kConsoleNames = std::to_array<std::string_view>(
    {"allow.remote.access.without.login", "base.path", "clusters", "listeners", "login.timeout.ms", "password.file"});

ConfigKeys cluster_keys(ClusterConfig& cluster) {
  return {
      config_key("read.only", cluster.is_read_only, "Rejects all changes."),
      config_key("refresh.interval.ms", cluster.refresh_interval_ms, 100, kMaxIntervalMs, "Time between samples."),
      config_key("hanging.transaction.ms", cluster.hanging_transaction_ms, 100, kMaxIntervalMs,
                 "Age at which an open transaction is reported."),
      config_key("lag.warning.ms", cluster.lag_warning_ms, 100, kMaxIntervalMs, "Lag at which a group is reported.")};
}

std::vector<std::string_view> own_setting_names(const ConfigKeys& of_cluster) {
  std::vector<std::string_view> names(kConsoleNames.begin(), kConsoleNames.end());
  for (const ConfigKey& key : of_cluster) names.push_back(key.name);
  names.emplace_back("kafka.login");
  return names;
}

// The readers of oidc.* and audit.log.* reject the names that they do not know.
bool is_console_setting(std::string_view key) {
  if (key.starts_with("listeners.https.ssl.")) {
    const auto names = security::setting_names(security::OptionScope::Program::kRestServer);
    return std::ranges::count(names, key.substr(key.find("ssl."))) > 0;
  }
  return std::ranges::count(kConsoleNames, key) > 0 || key.starts_with("oidc.") || key.starts_with("audit.log.") ||
         (http::is_rest_setting(key) && key != "rest.password.file");
}

// Nothing for a setting of a cluster or of its Kafka clients. Otherwise the reason or the nearest name, if there is
// one.
std::optional<std::string> why_not_cluster_setting(const std::string& key) {
  // The readers of these check the rest of the name.
  static const re2::RE2 kGroups(R"((?:mask|authorization|oidc\.role|ssl|sasl|config\.providers)\..*|metrics\.url.*|)"
                                R"((?:schema\.registry|connect|metrics(?:\.mirror|\.backup)?)\.)"
                                R"((?:url|ssl\..*|basic\.auth\.(?:user\.info|credentials\.source)))");
  if (re2::RE2::FullMatch(key, kGroups)) return std::nullopt;
  if (is_console_setting(key)) return "it applies to the whole console, and takes no prefix";
  // A client would leave these to a Schema Registry client.
  if (key.starts_with("schema.registry.") || key.contains(".auth.")) return "";
  ClusterConfig cluster;
  return client::why_unused(key, {}, client::ClientKind::kAny, own_setting_names(cluster_keys(cluster)));
}

// The console and its Kafka clients share one namespace. `keys` are the console's settings for a cluster.
Result<> check_unused_settings(PropertyMap settings, const ConfigKeys& keys) {
  std::vector<std::string> prefixes = list_items(setting_text(settings, "clusters", "local"));
  prefixes.insert(prefixes.end(), {"audit.log", "authorization", "connect", "listeners", "mask", "metrics", "oidc"});
  std::erase_if(settings, [&prefixes](const auto& setting) {
    const auto is_prefix = [&setting](const std::string& prefix) { return setting.first.starts_with(prefix + "."); };
    return http::is_rest_setting(setting.first) || std::ranges::any_of(prefixes, is_prefix);
  });
  return client::check_unused(settings, client::ClientKind::kAny, own_setting_names(keys));
}

Result<ClusterConfig> read_cluster(std::string name, PropertyMap settings, LoginKind console_login) {
  ClusterConfig cluster{.name = std::move(name)};
  if (!settings.contains("bootstrap.servers")) return invalid("bootstrap.servers is not set");
  DOHLE_TRY(read_login(settings, console_login, cluster));
  const ConfigKeys keys = cluster_keys(cluster);
  DOHLE_TRY(read_keys(settings, keys, kKafkaWording));
  DOHLE_ASSIGN(cluster.registry, read_service(settings, "schema.registry"));
  DOHLE_ASSIGN(cluster.connect, read_service(settings, "connect"));
  DOHLE_ASSIGN(cluster.metrics_service, read_service(settings, "metrics"));
  DOHLE_ASSIGN(cluster.mirrors, read_service(settings, "metrics.mirror"));
  DOHLE_ASSIGN(cluster.backups, read_service(settings, "metrics.backup"));
  DOHLE_ASSIGN(cluster.metrics, read_metrics(settings));
  DOHLE_ASSIGN(cluster.masks, read_masks(settings));
  // A person is waiting for each request.
  settings.insert({{"client.id", "dohle-console"},
                   {"request.timeout.ms", std::to_string(kDefaultRequestTimeoutMs)},
                   {"default.api.timeout.ms", "10000"},
                   {"socket.connection.setup.timeout.ms", "3000"}});
  DOHLE_TRY(check_unused_settings(settings, keys));
  cluster.client = std::move(settings);
  PropertyMap effective = cluster.has_kafka_login ? without_sasl(cluster) : cluster.client;
  if (cluster.login == LoginKind::kKafka) effective = with_credentials(cluster, "user", "password");
  DOHLE_TRY(client::ClientConfig::from(effective));
  return cluster;
}

// Settings without a cluster's prefix apply to all clusters.
PropertyMap settings_of(const PropertyMap& all, const std::string& name) {
  PropertyMap settings = settings_under(all, name + ".");
  settings.insert(all.begin(), all.end());
  return settings;
}

// The password file is shared, so a team's login for one cluster also opens the others.
Result<> check_grants_cover_clusters(const std::vector<ClusterConfig>& clusters) {
  const auto has_grants = [](const ClusterConfig& cluster) { return !cluster.grants.empty(); };
  if (std::ranges::none_of(clusters, has_grants)) return {};
  for (const ClusterConfig& cluster : clusters) {
    if (cluster.login != LoginKind::kPasswordFile || has_grants(cluster)) continue;
    return invalid(
        fmt::format("cluster {0} has no grants, although another cluster has, so every user of password.file would be "
                    "its administrator. Add {0}.authorization.NAME.members, .role and .resources; with *, "
                    "administrator and * every user may do everything.",
                    cluster.name));
  }
  return {};
}

Result<std::vector<ClusterConfig>> read_clusters(const PropertyMap& settings, LoginKind console_login) {
  std::vector<ClusterConfig> clusters;
  for (const std::string& name : list_items(setting_text(settings, "clusters", "local"))) {
    if (!std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) || c == '-' || c == '_'; })) {
      return invalid(fmt::format("clusters: the name '{}' may only have letters, digits, '-' and '_'", name));
    }
    if (std::ranges::count(clusters, name, &ClusterConfig::name) > 0) {
      return invalid(fmt::format("clusters: '{}' is listed twice", name));
    }
    auto cluster = read_cluster(name, settings_of(settings, name), console_login);
    if (!cluster) return invalid(fmt::format("cluster {}: {}", name, cluster.error().message));
    clusters.push_back(std::move(*cluster));
  }
  if (clusters.empty()) return invalid("clusters is empty");
  DOHLE_TRY(check_grants_cover_clusters(clusters));
  return clusters;
}

Result<std::string> read_base_path(const PropertyMap& settings) {
  std::string path(setting_text(settings, "base.path", "/"));
  if (!path.ends_with('/')) path += '/';
  if (!path.starts_with('/') || path.starts_with("//") || http::encode_percent(path, "/") != path) {
    return invalid("base.path must be a path such as /kafka");
  }
  return path;
}

Result<std::optional<OidcConfig>> read_oidc(const PropertyMap& settings, const std::string& base_path) {
  OidcConfig oidc{.parameters = settings_under(settings, "oidc.parameter.")};
  const ConfigKeys keys{
      config_key("oidc.issuer.url", oidc.issuer, "The provider."),
      config_key("oidc.client.id", oidc.client_id, "The console's name at the provider."),
      password_key("oidc.client.secret", oidc.client_secret, "Its secret."),
      config_key("oidc.redirect.uri", oidc.redirect_uri, "Where the provider sends the browser back to."),
      config_key("oidc.scope", oidc.scope, "The scopes to request."),
      config_key("oidc.user.claim", oidc.user_claim, "The claim with the user's name."),
      config_key("oidc.roles.claim", oidc.roles_claim, "The claim with the user's groups or roles."),
      config_key("oidc.allow.http", oidc.allows_http, "Permits a provider without TLS."),
      config_key("oidc.refresh.interval.ms", oidc.refresh_interval_ms, 100, kMaxIntervalMs,
                 "Time between checks of a user.")};
  for (const auto& [key, value] : settings) {
    if (!key.starts_with("oidc.")) continue;
    const bool is_known = defines_key(keys, key) || key.starts_with("oidc.role.") || key.starts_with("oidc.ssl.") ||
                          key.starts_with("oidc.parameter.");
    if (!is_known) return invalid(fmt::format("{} is not a setting of the console", key));
    if (setting_text(settings, "oidc.issuer.url").empty()) return invalid(fmt::format("{} needs oidc.issuer.url", key));
  }
  DOHLE_TRY(read_keys(settings, keys, kKafkaWording));
  if (oidc.issuer.empty()) return std::nullopt;
  const auto issuer = parse_oidc_endpoint(oidc.issuer, oidc.allows_http);
  if (!issuer) return invalid("oidc.issuer.url: " + issuer.error().message);
  DOHLE_ASSIGN(oidc.provider, read_service(settings, "oidc"));
  oidc.provider.urls = {issuer->server};
  if (oidc.client_id.empty()) return invalid("oidc.client.id is not set");
  const std::string callback = base_path + "api/v1/oidc/callback";
  if (const auto url = http::parse_url(oidc.redirect_uri); !url || url->path != callback) {
    return invalid(fmt::format("oidc.redirect.uri must be the console's public URL with the path {}", callback));
  }
  std::ranges::replace(oidc.scope, ',', ' ');
  if (!(' ' + oidc.scope + ' ').contains(" openid ")) oidc.scope.insert(0, "openid ");
  return oidc;
}

Result<> check_exposure(const ConsoleConfig& config, const PropertyMap& settings) {
  constexpr std::string_view kSetting = "allow.remote.access.without.login";
  const auto asks_for_certificates = [](const PropertyMap& ssl) {
    return std::ranges::any_of(std::array{"ssl.client.auth", "ssl.client.authentication"}, [&ssl](const char* key) {
      const std::string mode = ascii_upper(setting_text(ssl, key));
      return !mode.empty() && mode != "NONE" && mode != "FALSE";
    });
  };
  if (!config.listener.is_https && asks_for_certificates(config.https)) {
    return invalid("listeners.https.ssl.client.auth would have no effect: listeners does not begin with https://");
  }
  // Without HTTPS, the setting has been copied from a broker's file.
  if (config.listener.is_https && asks_for_certificates(settings) && !asks_for_certificates(config.https) &&
      !config.https.contains("ssl.client.auth")) {
    return invalid("ssl.client.auth would have no effect: use listeners.https.ssl.client.auth");
  }
  bool is_allowed = false;
  DOHLE_TRY(read_keys(settings, {config_key(kSetting, is_allowed, "Skips this check.")}, kKafkaWording));
  if (is_allowed || is_loopback(config.listener.host)) return {};
  const auto open = std::ranges::find(config.clusters, LoginKind::kNone, &ClusterConfig::login);
  if (open == config.clusters.end()) return {};
  return invalid(
      fmt::format("listeners is not a loopback address, and anyone who reaches it could manage the cluster {}. "
                  "Set password.file or oidc.issuer.url, or {}=true.",
                  open->name, kSetting));
}

std::string jaas_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out += c == '"' || c == '\\' || c == '$' || byte < ' ' ? fmt::format("\\{:03o}", byte) : std::string(1, c);
  }
  return out + '"';
}

}  // namespace

Result<> check_setting_names(const PropertyMap& settings, const PropertyMap& client_settings) {
  const std::vector<std::string> clusters = list_items(setting_text(settings, "clusters", "local"));
  for (const auto& [key, value] : settings) {
    if (client_settings.contains(key) || is_console_setting(key) || !why_not_cluster_setting(key)) continue;
    const std::string prefix = key.substr(0, key.find('.'));
    const bool is_listed = std::ranges::count(clusters, prefix) > 0;
    if (!is_listed && settings.contains(prefix + ".bootstrap.servers")) continue;
    const std::string name = key.substr(std::min(prefix.size() + 1, key.size()));
    auto why = why_not_cluster_setting(name);
    if (!is_listed) why = why ? why_not_cluster_setting(key) : fmt::format("clusters does not list '{}'", prefix);
    if (why) return invalid(fmt::format("{} is not a setting of the console{}{}", key, why->empty() ? "" : "; ", *why));
  }
  return {};
}

Result<ServiceConfig> read_service(const PropertyMap& settings, const std::string& prefix) {
  ServiceConfig service;
  service.ssl = settings_under(settings, prefix + ".");
  std::erase_if(service.ssl, [](const auto& entry) { return !entry.first.starts_with("ssl."); });
  service.user_info = setting_text(settings, prefix + ".basic.auth.user.info");
  for (const std::string& text : list_items(setting_text(settings, prefix + ".url"))) {
    auto url = http::parse_url(text, http::UrlForm::kSchemeOptional);
    if (!url) return invalid(fmt::format("{}.url: {}", prefix, url.error().message));
    if (service.user_info.empty()) service.user_info = url->user_info;
    service.urls.push_back(std::move(*url));
  }
  return service;
}

PropertyMap with_credentials(const ClusterConfig& cluster, std::string_view user, std::string_view password) {
  PropertyMap settings = cluster.client;
  const bool is_plain = ascii_upper(settings["sasl.mechanism"]) == "PLAIN";
  settings.erase("sasl.username");
  settings.erase("sasl.password");
  settings["sasl.jaas.config"] = fmt::format("org.apache.kafka.common.security.{} required username={} password={};",
                                             is_plain ? "plain.PlainLoginModule" : "scram.ScramLoginModule",
                                             jaas_string(user), jaas_string(password));
  return settings;
}

PropertyMap without_sasl(const ClusterConfig& cluster) {
  PropertyMap settings = cluster.client;
  std::erase_if(settings, [](const auto& entry) { return entry.first.starts_with("sasl."); });
  settings["security.protocol"] =
      ascii_upper(setting_text(settings, "security.protocol")).ends_with("SSL") ? "SSL" : "PLAINTEXT";
  return settings;
}

Result<ConsoleConfig> ConsoleConfig::from(const PropertyMap& settings) {
  ConsoleConfig config;
  const std::string listener(setting_text(settings, "listeners", "127.0.0.1:9000"));
  auto url = http::parse_url(listener.contains("://") ? listener : "http://" + listener, http::UrlForm::kListener);
  if (!url) return invalid("listeners: " + url.error().message);
  config.https = settings_under(settings, "listeners.https.");
  config.listener = std::move(*url);
  DOHLE_ASSIGN(config.server, http::rest_options(settings, config.listener.host));
  DOHLE_ASSIGN(config.base_path, read_base_path(settings));
  const ConfigKeys keys{config_key("password.file", config.password_file, "The users who may log in."),
                        config_key("login.timeout.ms", config.session_timeout_ms, 1000, kMaxIntervalMs,
                                   "Idle time that ends a session.")};
  DOHLE_TRY(read_keys(settings, keys, kKafkaWording));
  DOHLE_ASSIGN(config.oidc, read_oidc(settings, config.base_path));
  LoginKind login = config.password_file.empty() ? LoginKind::kNone : LoginKind::kPasswordFile;
  if (config.oidc) {
    if (login != LoginKind::kNone)
      return invalid("password.file cannot be combined with oidc.issuer.url: its users have no roles");
    login = LoginKind::kOidc;
    const auto public_url = http::parse_url(config.oidc->redirect_uri);
    if (public_url && config.server.guard) {
      config.server.guard->allowed_hosts.push_back(public_url->host);
      config.server.guard->allowed_hosts.push_back(public_url->authority());
    }
  }
  DOHLE_ASSIGN(config.clusters, read_clusters(settings, login));
  DOHLE_TRY(check_exposure(config, settings));
  return config;
}

security::Rights rights_in(const ClusterConfig& cluster, const std::vector<std::string>& names) {
  const bool has_roles = cluster.login == LoginKind::kOidc || !cluster.grants.empty();
  security::Rights rights = security::granted_rights(cluster.grants, names);
  rights.permissions.push_back({has_roles ? role_for(cluster, names) : Role::kAdministrator});
  return rights;
}

}  // namespace dohle::console
