#include "schema_registry/schema_store.h"

#include <algorithm>
#include <array>

#include <base/collections.h>
#include <base/log.h>
#include <base/trim.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <http/url.h>

#include <connect/connector.h>

#include "data/converter_rows.h"

namespace dohle::connect {

using registry::RegisteredSchema;
using registry::RegistryClient;
using runtime::Task;

namespace {

// Those that SchemaStore reads outside its table, and some that only Java's client needs.
constexpr std::array<std::string_view, 13> kCommon = {
    "schema.registry.url",         "latest.compatibility.strict",
    "id.compatibility.strict",     "key.subject.name.strategy",
    "value.subject.name.strategy", "basic.auth.credentials.source",
    "basic.auth.user.info",        "schema.registry.basic.auth.user.info",
    "max.schemas.per.subject",     "latest.cache.size",
    "latest.cache.ttl.sec",        "schemas.cache.config",
    "schemas.cache.size"};
constexpr std::size_t kMaxChosen = 10'000;

// What a registry refuses will not be taken later: it is the record that is wrong.
Error explained(Error error, std::string_view what) {
  if (!is_worth_another_try(error) && error.code != Errc::kPermissionDenied) error.code = Errc::kMalformed;
  error.message = fmt::format("{}: {}", what, error.message);
  return error;
}

template <typename T>
Task<void> keep(Task<Result<T>> task, std::optional<Result<T>>* into) {
  *into = co_await std::move(task);
}

}  // namespace

Result<SchemaStore> SchemaStore::from(const PropertyMap& settings, bool is_key, const ConfigKeys& own) {
  Config config;
  config.is_key = is_key;
  config.urls = find_or(settings, "schema.registry.url");
  if (config.urls.empty())
    return fail(Errc::kInvalidConfig, "schema.registry.url is missing: expected http://host:port");
  // Here, so that a wrong one is told before a record comes.
  if (const auto url = http::parse_url(trimmed(config.urls.substr(0, config.urls.find(',')))); !url) {
    return fail(Errc::kInvalidConfig,
                fmt::format("schema.registry.url: {}; expected http://host:port", url.error().message));
  }
  const ConfigKeys keys{
      config_key("auto.register.schemas", config.registers), config_key("normalize.schemas", config.normalizes),
      config_key("use.latest.version", config.takes_latest), converter_number_key("use.schema.id", config.fixed_id)};
  DOHLE_TRY(read_keys(settings, keys, kUntrimmed));
  const char* strict = config.fixed_id >= 0 ? "id.compatibility.strict" : "latest.compatibility.strict";
  DOHLE_TRY(read_keys(settings, {config_key(strict, config.is_strict)}, kUntrimmed));
  const std::string strategy = find_or(settings, is_key ? "key.subject.name.strategy" : "value.subject.name.strategy");
  if (!strategy.empty()) {
    DOHLE_ASSIGN(config.subjects, serde::read_subject_name_strategy(strategy));
  }
  if (find_or(settings, "basic.auth.credentials.source") == "USER_INFO") {
    config.login = find_or(settings, "basic.auth.user.info");
    if (config.login.empty()) config.login = find_or(settings, "schema.registry.basic.auth.user.info");
  }
  config.ssl = registry::registry_ssl_settings(settings);
  for (const auto& [key, value] : settings) {
    if (key.starts_with("schema.registry.ssl.")) continue;
    const bool is_common = defines_key(keys, key) || std::ranges::find(kCommon, key) != kCommon.end();
    if (!is_common && !defines_key(own, key)) config.without_effect.push_back(key);
  }
  return SchemaStore(std::move(config));
}

Result<> SchemaStore::open() {
  if (connection_) return {};
  if (!config_.without_effect.empty()) {
    log::warn("connect", "Settings of a converter that have no effect: {}", fmt::join(config_.without_effect, ", "));
  }
  auto connection = std::make_unique<Connection>();
  connection->guest.run([&] {
    connection->client = RegistryClient::open(connection->guest.shard(), config_.urls, config_.login, config_.ssl);
  });
  if (!connection->client) return fail(connection->client.error());
  connection_ = std::move(connection);
  return {};
}

template <typename Ask>
auto SchemaStore::wait_for(Ask ask) {
  using Answer = typename decltype(ask(std::declval<RegistryClient&>()))::value_type;
  std::optional<Answer> answer;
  if (const auto opened = open(); !opened) return Answer(std::unexpected(opened.error()));
  connection_->guest.run([&] { runtime::spawn(keep(ask(*connection_->client), &answer)); });
  connection_->guest.work_until([&] { return answer.has_value(); }, std::nullopt);
  return std::move(*answer);
}

Result<RegisteredSchema> SchemaStore::by_id(std::string_view topic, const serde::SchemaTag& tag) {
  // The subject selects the context of the id. Strategies that need a record name give none.
  const std::string subject = serde::subject_name(config_.subjects, topic, config_.is_key, "").value_or("");
  auto found = wait_for([&](RegistryClient& client) { return client.schema(tag, subject); });
  if (!found) return fail(explained(found.error(), "schema " + tag.text()));
  return found;
}

Result<std::int32_t> SchemaStore::version(std::string_view topic, const RegisteredSchema& schema) {
  const auto subject = serde::subject_name(config_.subjects, topic, config_.is_key, schema.parsed->name());
  if (!subject) return 0;
  auto found = wait_for([&](RegistryClient& client) { return client.version_of(*subject, schema.id); });
  if (!found) return fail(explained(found.error(), "subject " + *subject));
  return found;
}

Result<RegisteredSchema> SchemaStore::to_write(std::string_view topic, const std::vector<Parsed>& forms) {
  const Parsed& schema = forms.front();
  auto subject = serde::subject_name(config_.subjects, topic, config_.is_key, schema->name());
  if (!subject) return fail(Errc::kMalformed, subject.error().message);
  std::pair place(std::move(*subject), schema->text(false));
  if (const auto known = chosen_.find(place); known != chosen_.end()) return known->second;
  const Parsed* registered = nullptr;
  for (std::size_t i = 0; forms.size() > 1 && i < forms.size() && registered == nullptr; ++i) {
    DOHLE_ASSIGN(const bool is_known, is_registered(place.first, forms[i]));
    if (is_known) registered = &forms[i];
  }
  auto chosen = choose(place.first, registered != nullptr ? *registered : schema);
  for (std::size_t i = 1; i < forms.size() && !chosen && !is_worth_another_try(chosen.error()); ++i) {
    if (auto other = choose(place.first, forms[i]); other || is_worth_another_try(other.error())) chosen = std::move(other);
  }
  if (!chosen) return fail(explained(chosen.error(), "subject " + place.first));
  // A version that is registered without rules inherits those of its subject, so only the registry knows them.
  const std::string prefix = serde::id_prefix(chosen->id);
  const auto stored = wait_for([&](RegistryClient& client) { return client.text_of({.id = prefix}, place.first); });
  const Result<> writable = stored ? registry::check_no_write_rule(chosen->id, stored->write_rule) : fail(stored.error());
  if (!writable) return fail(explained(writable.error(), "subject " + place.first));
  if (chosen_.size() == kMaxChosen) chosen_.clear();
  return chosen_.emplace(std::move(place), std::move(*chosen)).first->second;
}

Result<bool> SchemaStore::is_registered(const std::string& subject, const Parsed& schema) {
  const RegistryClient::Question question{subject, std::string(schema->type()), schema->text(config_.normalizes),
                                          config_.normalizes};
  const auto id = wait_for([&](RegistryClient& client) { return client.look_up(question); });
  if (!id && (is_worth_another_try(id.error()) || id.error().code == Errc::kPermissionDenied)) {
    return fail(explained(id.error(), "subject " + subject));
  }
  return id.has_value();
}

Result<RegisteredSchema> SchemaStore::choose(const std::string& subject, const Parsed& schema) {
  const RegistryClient::Question question{subject, std::string(schema->type()), schema->text(config_.normalizes),
                                          config_.normalizes};
  if (config_.registers || (!config_.takes_latest && config_.fixed_id < 0)) {
    DOHLE_ASSIGN(const std::int32_t id, wait_for([&](RegistryClient& client) {
                   return config_.registers ? client.register_schema(question) : client.look_up(question);
                 }));
    return RegisteredSchema{id, schema};
  }
  DOHLE_ASSIGN(const RegisteredSchema other, wait_for([&](RegistryClient& client) {
                 return config_.fixed_id < 0 ? client.latest(subject)
                                             : client.schema(static_cast<std::int32_t>(config_.fixed_id), subject);
               }));
  if (other.parsed->type() != schema->type()) {
    return fail(Errc::kMalformed,
                fmt::format("schema {} is of type {}, not {}", other.id, other.parsed->type(), schema->type()));
  }
  if (config_.is_strict) {
    DOHLE_ASSIGN(const auto conflicts, other.parsed->find_conflicts(*schema));
    if (!conflicts.empty()) {
      const registry::Conflict& first = conflicts.front();
      return fail(
          Errc::kMalformed,
          fmt::format("schema {} is incompatible with the record's schema: {}: {}: it has {}, the record's has {}",
                      other.id, first.rule, first.place, first.reader, first.writer));
    }
  }
  return other;
}

}  // namespace dohle::connect
