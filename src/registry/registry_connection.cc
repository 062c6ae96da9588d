#include <registry/registry_connection.h>

#include <algorithm>
#include <optional>
#include <ranges>

#include <base/base64.h>
#include <base/json.h>
#include <base/property_lists.h>
#include <fmt/format.h>
#include <http/client.h>
#include <security/http_client_factory.h>
#include <security/rest_security.h>

#include "registry_response.h"
#include "subject.h"

namespace dohle::registry {

using http::encode_percent;
using runtime::Task;
using enum ResponseShape;

namespace {

constexpr const char* kContentType = "application/vnd.schemaregistry.v1+json";
constexpr std::size_t kMaxReferences = 1000;

// An unqualified reference lies in the context of the schema that has it.
std::optional<std::vector<SchemaReference>> qualified_references(const Json& answer) {
  auto references = read_references(answer);
  if (!references) return references;
  const std::string context = Subject::parse(answer.text_of("subject")).context;
  for (SchemaReference& one : *references) {
    if (!one.subject.starts_with(":.")) one.subject = Subject{context, one.subject}.qualified();
  }
  return references;
}

Result<std::int32_t> id_in(const Json& answer) {
  const std::int64_t id = answer.integer_of("id", -1);
  if (id < 0 || id > INT32_MAX) return fail(Errc::kInvalidRequest, "the Schema Registry's response has no id");
  return static_cast<std::int32_t>(id);
}

}  // namespace

PropertyMap registry_ssl_settings(const PropertyMap& settings) {
  PropertyMap ssl = settings_under(settings, "schema.registry.");
  std::erase_if(ssl, [](const auto& entry) { return !entry.first.starts_with("ssl."); });
  return ssl;
}

Result<RegistryConnection> RegistryConnection::open(runtime::Shard& shard, const std::string& urls,
                                                    const std::string& login, const PropertyMap& ssl) {
  std::vector<http::Url> servers;
  std::string named = login;
  for (const auto part : std::views::split(urls, ',')) {
    std::string text(part.begin(), part.end());
    std::erase(text, ' ');
    auto url = http::parse_url(text);
    if (!url) {
      return fail(Errc::kInvalidConfig,
                  fmt::format("schema.registry.url: {}; http://host:port is expected", url.error().message));
    }
    if (named.empty()) named = url->user_info;
    servers.push_back(std::move(*url));
  }
  if (servers.empty()) return fail(Errc::kInvalidConfig, "schema.registry.url is empty");
  http::ClientOptions options;
  const bool uses_tls = std::ranges::any_of(servers, &http::Url::is_https);
  if (!ssl.empty() || uses_tls) {
    auto tls = security::load_https_client_settings(ssl, shard.files());
    if (!tls) return fail(tls.error().code, "schema.registry.ssl.*: " + tls.error().message);
    options.tls = std::move(*tls);
  }
  DOHLE_ASSIGN(auto client, security::HttpClientFactory(std::move(options), shard.files()).make(uses_tls));
  return RegistryConnection(std::move(client), std::move(servers),
                            named.empty() ? "" : "Basic " + base64_encode(as_bytes(named)));
}

Result<RegistryConnection> RegistryConnection::open(runtime::Shard& shard, const PropertyMap& settings) {
  const std::string_view source = setting_text(settings, "basic.auth.credentials.source", "URL");
  std::string login;
  if (source == "USER_INFO") {
    login =
        setting_text(settings, "basic.auth.user.info", setting_text(settings, "schema.registry.basic.auth.user.info"));
  } else if (source != "URL") {
    return fail(Errc::kInvalidConfig,
                fmt::format("basic.auth.credentials.source is {}; URL and USER_INFO are supported", source));
  }
  return open(shard, std::string(setting_text(settings, "schema.registry.url", "http://localhost:8081")), login,
              registry_ssl_settings(settings));
}

RegistryConnection RegistryConnection::with_timeout(runtime::Duration timeout) const {
  RegistryConnection copy = *this;
  copy.timeout_ = timeout;
  return copy;
}

Task<Result<Json>> RegistryConnection::ask(ResponseShape shape, std::string target, std::string body) {
  Error last;
  std::optional<Error> failed_login;
  const std::size_t first = *first_server_;
  for (std::size_t attempt = 0; attempt < servers_.size(); ++attempt) {
    const std::size_t index = (first + attempt) % servers_.size();
    http::ClientRequest request;
    request.method = body.empty() ? "GET" : "POST";
    request.server = servers_[index];
    request.target = target;
    request.headers = {{"Accept", kContentType}};
    if (!body.empty()) request.headers.push_back({"Content-Type", kContentType});
    if (!login_.empty()) request.headers.push_back({"Authorization", login_});
    request.body = body;
    request.timeout = timeout_;
    request.max_response_bytes = std::size_t{64} << 20U;
    const auto response = co_await client_->send_on_shard(std::move(request));
    if (!response) {
      last = {Errc::kClosed, response.error().message};
      continue;
    }
    Result<Json> json = read_registry_response(response->status, response->body, shape);
    if (response->status == 401) {  // possibly from a gateway in front of this URL only
      failed_login = json.error();
      continue;
    }
    if (json || (json.error().code != Errc::kClosed && json.error().code != Errc::kWouldBlock)) {
      *first_server_ = index;
      co_return json;
    }
    last = json.error();
  }
  if (failed_login) co_return fail(*failed_login);
  co_return fail(last.code, "the Schema Registry is unavailable: " + last.message);
}

Task<Result<std::pair<std::int32_t, std::string>>> RegistryConnection::locate(serde::SchemaTag tag,
                                                                              std::string subject) {
  if (!tag.is_guid()) co_return std::pair(tag.number(), std::move(subject));
  DOHLE_CO_ASSIGN(const Json listed, co_await ask(kList, fmt::format("/schemas/guids/{}/ids", tag.text())));
  const auto& ids = listed.items();
  if (ids.empty()) co_return fail(Errc::kNotFound, "the Schema Registry has no schema with the GUID " + tag.text());
  const auto context_of = [](const Json& entry) { return entry.text_of("context", "."); };
  auto chosen = std::ranges::find(ids, Subject::parse(subject).context, context_of);
  if (chosen == ids.end()) chosen = ids.begin();
  DOHLE_CO_ASSIGN(const std::int32_t id, id_in(*chosen));
  co_return std::pair(id, Subject{context_of(*chosen), ""}.qualified());
}

Task<Result<RegisteredText>> RegistryConnection::text_of(serde::SchemaTag tag, std::string subject) {
  DOHLE_CO_ASSIGN(const auto located, co_await locate(tag, std::move(subject)));
  const auto& [id, scope] = located;
  const std::string query = scope.empty() ? "" : "?subject=" + encode_percent(scope);
  DOHLE_CO_ASSIGN(Json answer, co_await ask(kSchema, fmt::format("/schemas/ids/{}{}", id, query)));
  co_return co_await with_references(id, std::move(answer));
}

Task<Result<bool>> RegistryConnection::has_version_in(serde::SchemaTag tag, std::string subject) {
  DOHLE_CO_ASSIGN(const auto located, co_await locate(tag, subject));
  const auto& [id, scope] = located;
  const std::string query = scope.empty() ? "" : "&subject=" + encode_percent(scope);
  const std::string target = fmt::format("/schemas/ids/{}/subjects?deleted=true{}", id, query);
  DOHLE_CO_ASSIGN(const Json subjects, co_await ask(kList, target));
  const std::string name = Subject::parse(subject).name;
  co_return std::ranges::any_of(subjects.items(),
                                [&name](const Json& each) { return Subject::parse(each.as_string()).name == name; });
}

Task<Result<bool>> RegistryConnection::is_in_subject(serde::SchemaTag tag, std::string subject) {
  const Result<bool> direct = co_await has_version_in(tag, subject);
  if (direct ? *direct : direct.error().code != Errc::kNotFound) co_return direct;
  const auto config = co_await ask(kObject, "/config/" + encode_percent(subject));
  if (!config && (config.error().code == Errc::kNotFound || config.error().code == Errc::kInvalidRequest)) {
    co_return false;
  }
  // A schema's list of subjects omits those that the user may not see, so after a denial only an unknown id is a miss.
  if (!config && config.error().code == Errc::kPermissionDenied && !direct) co_return false;
  if (!config) co_return fail(config.error());
  std::string alias = config->text_of("alias");
  if (alias.empty()) co_return false;
  const Result<bool> aliased = co_await has_version_in(tag, std::move(alias));
  if (!aliased && aliased.error().code == Errc::kNotFound) co_return false;
  co_return aliased;
}

Task<Result<std::vector<NamedText>>> RegistryConnection::referenced_texts(std::vector<SchemaReference> references) {
  std::vector<NamedText> texts;
  SeenReferences seen;
  DOHLE_CO_TRY(co_await add_referenced(std::move(references), seen, texts));
  co_return texts;
}

Task<Result<>> RegistryConnection::add_referenced(std::vector<SchemaReference> references, SeenReferences& seen,
                                                  std::vector<NamedText>& texts) {
  for (const SchemaReference& one : references) {
    if (!seen.emplace(one.name + "\n" + one.subject, one.version).second) continue;
    if (seen.size() > kMaxReferences) co_return fail(Errc::kInvalidRequest, "a schema refers to too many others");
    const auto target = fmt::format("/subjects/{}/versions/{}?deleted=true", encode_percent(one.subject), one.version);
    DOHLE_CO_ASSIGN(const Json found, co_await ask(kSchema, target));
    if (auto inner = qualified_references(found)) DOHLE_CO_TRY(co_await add_referenced(std::move(*inner), seen, texts));
    texts.push_back({one.name, found.text_of("schema")});
  }
  co_return Result<>();
}

Task<Result<RegisteredText>> RegistryConnection::version_text_of(std::string subject, std::string version) {
  DOHLE_CO_ASSIGN(Json answer,
                  co_await ask(kSchema, fmt::format("/subjects/{}/versions/{}", encode_percent(subject), version)));
  DOHLE_CO_ASSIGN(const std::int32_t id, id_in(answer));
  co_return co_await with_references(id, std::move(answer));
}

Task<Result<RegisteredText>> RegistryConnection::with_references(std::int32_t id, Json answer) {
  const auto references = qualified_references(answer);
  if (!references) co_return fail(Errc::kInvalidRequest, "the Schema Registry returned invalid references");
  DOHLE_CO_ASSIGN(std::vector<NamedText> texts, co_await referenced_texts(*references));
  RegisteredText text{id, answer.text_of("schemaType", "AVRO"), answer.text_of("schema"), std::move(texts)};
  for (const Json::Member& list : answer.member("ruleSet").members()) {
    for (const Json& rule : list.value.items()) {
      if (rule.text_of("kind") != "CONDITION" && rule.text_of("mode").starts_with("WRITE") &&
          !rule.member("disabled").as_bool()) {
        text.write_rule = fmt::format("'{}' ({})", rule.text_of("name"), rule.text_of("type"));
      }
    }
  }
  co_return text;
}

Result<> check_no_write_rule(std::int32_t id, const std::string& write_rule) {
  if (write_rule.empty()) return {};
  return fail(Errc::kInvalidRequest,
              fmt::format("schema {} has the rule {}, which Dohle cannot execute; write with a serializer that can, "
                          "or disable the rule", id, write_rule));
}

Task<Result<std::int32_t>> RegistryConnection::ask_id(std::string target, Question question) {
  Json body = Json::object();
  body.add("schema", question.text);
  if (question.type != "AVRO") body.add("schemaType", question.type);
  if (!question.references.empty()) body.add("references", to_json(question.references));
  if (!question.metadata.is_null()) body.add("metadata", question.metadata);
  if (question.normalize) target += "?normalize=true";
  DOHLE_CO_ASSIGN(const Json answer, co_await ask(kId, std::move(target), body.dump()));
  co_return id_in(answer);
}

Task<Result<std::int32_t>> RegistryConnection::register_schema(Question question) {
  std::string target = fmt::format("/subjects/{}/versions", encode_percent(question.subject));
  co_return co_await ask_id(std::move(target), std::move(question));
}

Task<Result<std::int32_t>> RegistryConnection::look_up(Question question) {
  std::string target = fmt::format("/subjects/{}", encode_percent(question.subject));
  co_return co_await ask_id(std::move(target), std::move(question));
}

Task<Result<std::int32_t>> RegistryConnection::version_of(std::string subject, std::int32_t id) {
  DOHLE_CO_ASSIGN(const Json answer,
                  co_await ask(kList, fmt::format("/schemas/ids/{}/versions?subject={}", id, encode_percent(subject))));
  for (const Json& place : answer.items()) {
    if (Subject::parse(place.text_of("subject")).name != Subject::parse(subject).name) continue;
    co_return static_cast<std::int32_t>(place.integer_of("version", 0));
  }
  co_return 0;
}

}  // namespace dohle::registry
